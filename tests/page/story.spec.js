// The story at the reader's own pace: its sentences stay, lead to their moments, and have time to be read.

import {
  button,
  expect,
  inject,
  open,
  placement,
  reachPhase,
  runPhases,
  select,
  test,
  timeOf,
} from './scope.js';

/** @import { Page } from '@playwright/test' */

/** @param {Page} page */
const sentences = (page) => page.locator('#captions a');

test('the sentences of a phase stay, and each one leads to its moment', {
  tag: '@nightly',
}, async ({ page }) => {
  await open(page);
  await runPhases(page, 2);
  const [endNs, ends] = [await timeOf(page), await placement(page)];
  await expect(sentences(page)).toHaveCount(8);
  const [first, last] = [sentences(page).first(), sentences(page).last()];
  await expect(last).toHaveAttribute('aria-current', 'step');
  await first.click();
  await expect(page.locator('#headline')).toHaveText(
    'Placement orders a split: one entry (✂) in the log, like any write.',
  );
  await expect.poll(() => timeOf(page)).toBeLessThan(endNs);
  // The scene is at that moment, too, and nothing of the story is lost.
  await expect(page.locator('.range')).toHaveCount(1);
  await expect(sentences(page)).toHaveCount(8);
  await expect(first).toHaveAttribute('aria-current', 'step');
  await page.keyboard.press('ArrowDown');
  await expect(sentences(page).nth(1)).toBeFocused();
  await last.click();
  await expect(page.locator('.range')).toHaveCount(2);
  await expect.poll(() => placement(page)).toEqual(ends);
  await expect(page.locator('body')).toHaveAttribute('data-phase', '2');
});

test('arrow keys go through the story, and on into the next phase', { tag: '@nightly' }, async ({
  page,
}) => {
  await open(page);
  const headline = page.locator('#headline');
  const newest = (await headline.textContent()) ?? '';
  await page.keyboard.press('ArrowUp');
  await expect(headline).toContainText('two of three');
  await page.keyboard.press('ArrowDown');
  await expect(headline).toHaveText(newest);
  // There is no later sentence yet, so the run plays up to the next one.
  await page.keyboard.press('ArrowDown');
  await expect(headline).toHaveText(
    'Placement orders a split: one entry (✂) in the log, like any write.',
  );
  await expect(button(page, 'Play')).toBeVisible();
  await expect(page.locator('body')).toHaveAttribute('data-phase', 'busy');
  await button(page, 'Next phase').click();
  await reachPhase(page, 2);
});

test('a command in the past ends the story that followed', { tag: '@nightly' }, async ({
  page,
}) => {
  await open(page);
  await runPhases(page, 2);
  await sentences(page).first().click();
  await expect(page.locator('.range')).toHaveCount(1);
  await select(page, 'node:3');
  await inject(page, 'Isolate');
  await expect(sentences(page)).toHaveText([
    /^Placement orders a split: one entry/,
    /^n3 has lost contact/,
  ]);
});

test('every sentence can be read before the next one comes, even with late frames', {
  tag: '@nightly',
}, async ({ page }) => {
  await open(page, '');
  await page.evaluate(() => {
    const request = requestAnimationFrame;
    window.requestAnimationFrame = (draw) => window.setTimeout(() => request(draw), 150);
    const headline = document.getElementById('headline');
    const seen = /** @type {[number, string][]} */ ([]);
    Object.assign(globalThis, { seen });
    new MutationObserver(() => {
      const text = headline?.textContent?.trim() ?? '';
      if (seen.at(-1)?.[1] !== text) seen.push([performance.now(), text]);
    }).observe(/** @type {Node} */ (headline), {
      childList: true,
      subtree: true,
      characterData: true,
    });
  });
  await button(page, 'Next phase').click();
  await reachPhase(page, 2);
  expect(await page.evaluate('seen.length')).toBe(8);
  await page.waitForTimeout(3000);
  // The run is fast just before an election, and the main button does not offer to skip that.
  await button(page, 'Crash n1').click();
  await expect(page.locator('#next')).toContainText('Go on to the next sentence');
  await expect(page.locator('#headline')).toHaveText(/votes for/);
  const seen = await page.evaluate(() => /** @type {*} */ (globalThis).seen);
  for (let i = 1; i < seen.length; i += 1) {
    const [from, text] = seen[i - 1];
    const words = text.split(' ').length;
    expect((seen[i][0] - from) / words, text).toBeGreaterThan(180);
  }
});

test('Enter on the one button goes on, and a screen reader hears that the phase has ended', async ({
  page,
}) => {
  await open(page);
  await button(page, 'Next phase').focus();
  for (const phase of [2, 3]) {
    await page.keyboard.press('Enter');
    await reachPhase(page, phase);
    await expect(button(page, 'Next phase')).toBeFocused();
    await expect(page.locator('#announcer')).toContainText(`Phase ${phase} is complete.`);
  }
});
