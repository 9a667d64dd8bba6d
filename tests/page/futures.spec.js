// The Futures panel: reruns with other seeds, the moment that decided the outcome, and experiments.

import { button, columnOf, digest, expect, inject, open, openTab, select, test } from './scope.js';

/** @import { Page } from '@playwright/test' */

/** @param {Page} page */
async function crashLeaderAndRecover(page) {
  await button(page, 'Crash n1').click();
  await expect(page.locator('#headline')).toContainText('took over');
  await expect(button(page, 'Play')).toBeVisible();
}

/** @param {Page} page */
const futuresOf = (page) => page.getByTestId('futures');

/** @param {Page} page */
async function waitForReruns(page) {
  await expect(futuresOf(page)).toHaveAttribute('data-done', /^\d{2,3}$/);
}

/** @param {Page} page */
const cancel = (page) =>
  futuresOf(page)
    .getByRole('button', { name: /^Cancel/ })
    .click();

test('a run is repeated with other seeds, and any rerun can be opened', async ({ page }) => {
  await open(page);
  await crashLeaderAndRecover(page);
  const own = await digest(page);
  await openTab(page, 'Futures');
  const futures = futuresOf(page);
  await expect(futures).toHaveAttribute('data-done', '0');
  await button(page, 'From the start').click();
  await expect(futures).toHaveAttribute('data-asked', '200');
  // They arrive one by one, and the page stays usable meanwhile.
  await waitForReruns(page);
  await button(page, 'Step forward').click();
  await expect(page.getByTestId('digest')).not.toHaveText(own);
  await button(page, 'Step back').click();
  await expect(page.getByTestId('digest')).toHaveText(own);
  await cancel(page);
  await expect(futures.getByRole('status')).toContainText(
    /\d+ of \d+ reruns took longer than yours/,
  );
  const longest =
    /the longest took ([\d.]+\ss)/.exec((await futures.textContent()) ?? '')?.[1] ?? '';

  await button(page, 'Open the longest').click();
  await expect(page.locator('#headline')).toContainText(longest);
  await button(page, 'Back to your own run').click();
  await expect(page.getByTestId('digest')).toHaveText(own);
});

test('reruns from this moment on keep what was decided before', { tag: '@nightly' }, async ({
  page,
}) => {
  await open(page);
  await select(page, 'node:1');
  await inject(page, 'Crash');
  await openTab(page, 'Futures');
  await button(page, 'From here').click();
  await waitForReruns(page);
  await cancel(page);
  // The election timeouts were drawn before: all recover within a few hundredths of a second.
  const status = await futuresOf(page).getByRole('status').textContent();
  const [half = 0, longest = 0] = (status ?? '').match(/[\d.]+(?=\ss\b)/g)?.map(Number) ?? [];
  expect(half).toBeGreaterThan(1.5);
  expect(longest - half).toBeLessThan(0.1);
  // An opened rerun continues from this moment.
  await button(page, 'Open the longest').click();
  await expect(page.locator('#headline')).toContainText('took over');
  await expect(columnOf(page, 1)).toHaveText('n1 down');
});

test('two quick clicks run each seed once', async ({ page }) => {
  await page.addInitScript(() => {
    const seeds = /** @type {string[]} */ (Object.assign(globalThis, { seeds: [] }).seeds);
    const { postMessage } = Worker.prototype;
    Worker.prototype.postMessage = function (/** @type {any} */ message) {
      if (message.name === 'outcomeWithSeed') seeds.push(message.args[1]);
      postMessage.call(this, message);
    };
  });
  await open(page);
  await openTab(page, 'Futures');
  await button(page, 'From the start').dblclick();
  await expect(futuresOf(page)).not.toHaveAttribute('data-done', '0');
  await cancel(page);
  const seeds = await page.evaluate(() => /** @type {*} */ (globalThis).seeds);
  expect(new Set(seeds).size).toBe(seeds.length);
});

test('reruns belong to the run that they were made from', { tag: '@nightly' }, async ({ page }) => {
  await open(page);
  const start = await digest(page);
  await button(page, 'Crash n1').click();
  await openTab(page, 'Futures');
  await button(page, 'From the start').click();
  await waitForReruns(page);
  await cancel(page);
  // The second click comes while the old run is still shown.
  await page.evaluate(() => {
    const buttons = [...document.querySelectorAll('#panel-futures button')];
    const longest = buttons.find(({ textContent }) => textContent === 'Open the longest');
    document.getElementById('reset')?.click();
    /** @type {HTMLElement} */ (longest).click();
  });
  await expect(futuresOf(page)).toHaveAttribute('data-done', '0');
  await expect(button(page, 'Open the longest')).toBeHidden();
  await expect(columnOf(page, 1)).toHaveText('n1');
  // The answer to a later call comes after all earlier ones.
  await button(page, 'Step forward').click();
  await expect(page.getByTestId('digest')).not.toHaveText(start);
  await button(page, 'Step back').click();
  await expect(page.getByTestId('digest')).toHaveText(start);
});

test('a scenario can be repeated with other seeds, too', async ({ page }) => {
  await open(page, '?speed=100&scenario=leader-crash');
  await expect(button(page, 'Play')).toBeVisible();
  await openTab(page, 'Futures');
  await button(page, 'From the start').click();
  await waitForReruns(page);
  await button(page, 'Open the shortest').click();
  await expect(page.locator('#headline')).toHaveText(/^Another node took over/);
});

test('the panel finds the moment that decided the outcome, and what would have helped', {
  tag: '@nightly',
}, async ({ page }) => {
  await open(page);
  await crashLeaderAndRecover(page);
  await openTab(page, 'Futures');
  const futures = futuresOf(page);
  const status = futures.getByRole('status');
  await button(page, 'From the start').click();
  // There is nothing to ask before there are reruns.
  await expect(button(page, 'When was it decided?')).toBeHidden();
  await waitForReruns(page);
  await cancel(page);
  // Chance decides an unusual outcome, and the commands a usual one.
  await button(page, 'Open the longest').click();
  await expect(button(page, 'Back to your own run')).toBeVisible();
  await button(page, 'From the start').click();
  await waitForReruns(page);
  await cancel(page);

  await button(page, 'When was it decided?').click();
  await expect(status).toContainText('It was decided');
  await expect(futures.locator('.decided circle').first()).toBeVisible();

  // A new question replaces the one that is still running.
  await button(page, 'a leader transfer first').click();
  await expect(status).toContainText(/Of \d{2} seeds, 0 recover more slowly and \d+ faster/);
  const [duration = 0] =
    ((await status.textContent()) ?? '').match(/\d+(?=\sms instead)/g)?.map(Number) ?? [];
  expect(duration).toBeGreaterThan(0);
  await button(page, 'All 200').click();
  await expect(status).toContainText('reruns took longer than yours');
});
