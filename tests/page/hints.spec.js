// The symbols in the scene and the timeline have hints that explain them in place.

import { expect, inject, open, select, test } from './scope.js';

test('what the pointer rests on is explained in one sentence', async ({ page }) => {
  await open(page);
  const hint = page.getByRole('tooltip');
  await page.locator('.chip.leader').first().hover();
  await expect(hint).toContainText('The crown');
  // The crash empties the queue, so every seed has a client whose request has not arrived.
  await select(page, 'node:1');
  await inject(page, 'Crash');
  await page.locator('.client.coming').first().hover();
  await expect(hint).toContainText('Dashed');
  await page.keyboard.press('Escape');
  await expect(hint).toBeHidden();
});

test('a tap explains, too, and the sentence stays until the next one', async ({
  browser,
  baseURL,
}) => {
  const context = await browser.newContext({
    hasTouch: true,
    viewport: { width: 375, height: 667 },
    baseURL,
  });
  const page = await context.newPage();
  await open(page);
  await page.locator('.chip.follower').first().tap();
  const hint = page.getByRole('tooltip');
  await expect(hint).toContainText('A follower stores the log');
  const box = await hint.boundingBox();
  expect((box?.x ?? 0) + (box?.width ?? 0)).toBeLessThanOrEqual(375);
  await context.close();
});

test('the tabs wait until the story has ended', async ({ page }) => {
  await open(page);
  const tabs = page.locator('.tabs');
  await expect(tabs).toHaveCSS('opacity', '0');
  await page.getByRole('tab', { name: 'Log' }).focus();
  await expect(tabs).toHaveCSS('opacity', '1');
  await page.reload();
  await expect(tabs).toHaveCSS('opacity', '0');
  await page.getByRole('tab', { name: 'Events' }).click();
  await expect(tabs).toHaveCSS('opacity', '1');
  await page.reload();
  await expect(tabs).toHaveCSS('opacity', '1');
});
