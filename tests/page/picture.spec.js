// The pictures in the README. `UPDATE_PICTURES=1 cargo xtask test page` updates them.

import { writeFile } from 'node:fs/promises';
import { fileURLToPath } from 'node:url';
import { button, expect, open, openTab, runPhases, test } from './scope.js';
import { animation, frameOf } from './webp.js';

/** The maximum size of the animation, so that the README loads quickly. */
const BYTES_MAX = 400_000;
const QUALITY = 0.4;
/** The stops of the story that it shows, and for how many milliseconds. */
/** @type {Record<string, number>} */
const STOPS = {
  hot: 2600,
  'propose-split': 2600,
  'apply-split': 2600,
  split: 2600,
  snapshot: 2200,
  promote: 2600,
  joint: 2600,
  destroy: 2600,
  'won-back': 4000,
};

/** @param {string} name */
const file = (name) => fileURLToPath(new URL(`../../docs/${name}`, import.meta.url));

test('the animation of the four phases stays small', { tag: '@nightly' }, async ({ page }) => {
  await page.emulateMedia({ colorScheme: 'light' });
  await page.setViewportSize({ width: 1080, height: 680 });
  await open(page, '?speed=1/50');
  const headline = page.locator('#headline');
  const frames = [];
  for (;;) {
    const stop = (await headline.getAttribute('data-caption')) ?? '';
    const ms = STOPS[stop];
    // Keys slide to their places, or fade.
    await page.waitForTimeout(1300);
    if (ms) frames.push({ frame: await frameOf(page, QUALITY), ms });
    if (stop === 'won-back') break;
    await page.keyboard.press('n');
    await expect(headline).not.toHaveAttribute('data-caption', stop);
    await expect(button(page, 'Play')).toBeVisible();
  }
  const picture = animation(frames);
  expect(frames.length).toBe(Object.keys(STOPS).length);
  expect(picture.length).toBeLessThan(BYTES_MAX);
  if (process.env.UPDATE_PICTURES) await writeFile(file('split.webp'), picture);
});

test('the screenshot shows the causes of an election', async ({ page }) => {
  await page.emulateMedia({ colorScheme: 'light' });
  await page.setViewportSize({ width: 1280, height: 800 });
  await open(page);
  await runPhases(page, 2);
  await openTab(page, 'Messages');
  const messages = page.getByRole('tabpanel', { name: 'Messages' });
  await messages.getByRole('button', { name: /leads shard_b/ }).press('Enter');
  await expect(messages.getByRole('listitem')).not.toHaveCount(0);
  if (process.env.UPDATE_PICTURES) {
    await page.screenshot({ path: file('messages.png'), animations: 'disabled' });
  }
});
