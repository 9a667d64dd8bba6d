// Lecture view: one sentence and the cluster, readable from the last row, and driven by a presenter's clicker.

import { button, expect, open, reachPhase, test } from './scope.js';

/** @import { Page } from '@playwright/test' */

/**
 * The texts that are smaller than 20 px on the page.
 * @param {Page} page
 */
function smallTexts(page) {
  return page.evaluate(() => {
    const shown = [...document.querySelectorAll('.scene text, #headline, #next *, button')].filter(
      (element) =>
        element.textContent?.trim() && element.checkVisibility({ visibilityProperty: true }),
    );
    const heightOf = (/** @type {Element} */ element) => {
      const { a = 1, b = 0 } =
        (element instanceof SVGGraphicsElement && element.getScreenCTM()) || {};
      return Number.parseFloat(getComputedStyle(element).fontSize) * Math.hypot(a, b);
    };
    return shown
      .filter((element) => heightOf(element) < 19.95)
      .map(({ textContent }) => textContent);
  });
}

test('in lecture view, all text has at least 20 px, and a clicker goes through the story', {
  tag: '@nightly',
}, async ({ page }) => {
  await page.setViewportSize({ width: 1280, height: 720 });
  await open(page, '');
  await button(page, 'Lecture view').click();
  await expect.poll(() => smallTexts(page)).toEqual([]);
  await expect(page.locator('.client:not(.idle)').first()).toBeInViewport();
  const headline = page.locator('#headline');
  await page.keyboard.press('ArrowDown');
  await expect(headline).toContainText('Placement orders a split: one entry');
  await expect(button(page, 'Play')).toBeVisible();
  await page.keyboard.press('ArrowRight');
  await expect(headline).toContainText('applies it and splits its replica');
  await expect.poll(() => smallTexts(page)).toEqual([]);
  await page.keyboard.press('PageUp');
  await expect(headline).toContainText('Placement orders a split: one entry');
  await button(page, 'Next phase').click();
  await reachPhase(page, 2);
  await page.keyboard.press('Escape');
  await expect(button(page, 'Leave lecture view')).toBeHidden();
  await expect(page.locator('.top')).toBeVisible();
});

test('a click in the enlarged scene selects what is there', async ({ page }) => {
  await page.setViewportSize({ width: 1280, height: 720 });
  await open(page, '?lecture&speed=100');
  await button(page, 'Crash n2').click();
  await expect(button(page, 'Restart n2')).toBeVisible();
  await page.locator('[data-pick="node:4"]').click();
  const [tools, node] = await Promise.all(
    ['#tools', '[data-pick="node:4"]'].map((part) => page.locator(part).boundingBox()),
  );
  expect(Math.abs((tools?.x ?? 0) - (node?.x ?? 0))).toBeLessThan(60);
});
