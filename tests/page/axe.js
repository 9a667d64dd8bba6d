// The accessibility check of a page, by axe-core.

import AxeBuilder from '@axe-core/playwright';
import { expect } from './scope.js';

/** @import { Page } from '@playwright/test' */

/** @param {Page} page */
export async function expectAccessible(page) {
  // On a narrow page the playback bar may cover an element until the user scrolls.
  await page.evaluate(() => scrollTo(0, 0));
  // Otherwise axe can measure the contrast of a notice while it fades out.
  await page.emulateMedia({ reducedMotion: 'reduce' });
  const tags = ['wcag2a', 'wcag2aa', 'wcag21a', 'wcag21aa', 'wcag22aa', 'best-practice'];
  // Without legacy mode, axe would open a second page for frames each time.
  const axe = new AxeBuilder({ page }).setLegacyMode().options({ resultTypes: ['violations'] });
  // The preview in Share is a second page in a frame, with the same landmarks.
  axe.exclude('#embed iframe');
  const { violations } = await axe.withTags(tags).analyze();
  const found = violations.map((v) => `${v.id}: ${v.nodes.map((n) => n.html).join(' | ')}`);
  expect(found).toEqual([]);
}
