// One "next": the main button, Page Down and the element's `next()`. element.spec.js has the element.

import {
  button,
  expect,
  inject,
  open,
  pointOf,
  reachPhase,
  runPhases,
  select,
  test,
} from './scope.js';
import { screenOf } from './screen.js';

/** @import { Page } from '@playwright/test' */

/** @param {Page} page */
async function comeToRest(page) {
  // A press takes effect once the worker has answered, and the page has drawn that.
  await expect(async () => {
    const before = await screenOf(page);
    await page.waitForTimeout(100);
    await expect(page.locator('#headline[aria-busy], #next[aria-disabled]')).toHaveCount(0);
    await expect(button(page, 'Play')).toBeVisible();
    expect(await screenOf(page)).toEqual(before);
  }).toPass({ intervals: [0] });
}

/**
 * Presses "next", and waits for its result. Every press must have one.
 * @param {Page} page
 * @param {() => Promise<unknown>} press
 */
async function goOn(page, press) {
  const before = await screenOf(page);
  await press();
  await expect.poll(() => screenOf(page), { intervals: [20] }).not.toEqual(before);
  await comeToRest(page);
}

test('Page Down alone leads through all units', { tag: '@nightly' }, async ({ page }) => {
  test.setTimeout(900_000);
  await open(page, '?speed=100#scenario=one-server');
  await comeToRest(page);
  const units = new Set();
  while (!(await page.getByLabel('Your name').isVisible())) {
    await goOn(page, () => page.keyboard.press('PageDown'));
    // The four phases show no place.
    units.add(
      Number(/(\d+) of 39/.exec((await page.locator('#place').textContent()) ?? '')?.[1] ?? 26),
    );
  }
  expect([...units]).toEqual(Array.from({ length: 39 }, (_, i) => i + 1));
});

test('Page Down and the main button go the same way through a lesson', { tag: '@nightly' }, async ({
  page,
}) => {
  const ways = [];
  for (const press of [
    () => page.keyboard.press('PageDown'),
    () => page.locator('#next').click(),
  ]) {
    await open(page, '?speed=100#scenario=why-majority');
    const headlines = [];
    while (!page.url().endsWith('-off')) {
      await goOn(page, press);
      headlines.push(await page.locator('#headline').textContent());
    }
    ways.push(headlines);
  }
  expect(ways[0]?.length).toBeGreaterThan(2);
  expect(ways[0]).toEqual(ways[1]);
});

test('Page Down goes forward after a click on the timeline', async ({ page }) => {
  await open(page);
  await runPhases(page, 2);
  const { x, y } = await pointOf(page.locator('#cursor'), 0.02);
  await page.mouse.click(x, y);
  await expect(page.locator('body')).not.toHaveAttribute('data-phase', '2');
  const timeNs = async () => Number((await screenOf(page)).timeNs);
  const clickedNs = await timeNs();
  await goOn(page, () => page.keyboard.press('PageDown'));
  expect(await timeNs()).toBeGreaterThan(clickedNs);
});

test('the wait for a phase that cannot end is given up', { tag: '@nightly' }, async ({ page }) => {
  await open(page);
  await runPhases(page, 2);
  await select(page, 'node:4');
  await inject(page, 'Crash');
  await page.locator('#phases button').nth(2).click();
  await expect(page.locator('body')).toHaveAttribute('data-phase', 'busy');
  await expect(button(page, 'Play')).toBeVisible();
  await expect(button(page, 'Fix it')).toBeVisible();
});

test('going back to phase 1 shows its steady load, not the initial fill', {
  tag: '@nightly',
}, async ({ page }) => {
  await open(page);
  const shares = page.locator('#shares');
  const cut = page.getByRole('slider', { name: 'Split at' });
  await cut.fill('100');
  await cut.fill('101');
  await expect(shares).toContainText(/keys 1–100: [1-9]\d requests/);
  const steady = (await shares.textContent()) ?? '';
  await runPhases(page, 2);
  await page.locator('#phases button').first().click();
  await reachPhase(page, 1);
  await cut.fill('100');
  await cut.fill('101');
  await expect(shares).toHaveText(steady);
});
