// The reader drags the cut, replicas and crowns, and changes the load: with a mouse, the keyboard and a finger.

import { expectAccessible } from './axe.js';
import {
  button,
  chipOf,
  digest,
  drag,
  expect,
  mapOf,
  open,
  placement,
  pointOf,
  reachPhase,
  runPhases,
  select,
  sharedLink,
  test,
} from './scope.js';

/** @import { Page } from '@playwright/test' */

/** @param {Page} page */
const cutOf = (page) => page.getByRole('slider', { name: 'Split at' });

/**
 * @param {Page} page
 * @param {string} cells of shard_a
 */
const expectCells = (page, cells) => expect.poll(() => placement(page)).toEqual({ shard_a: cells });

test('the phases continue from a dragged cut, and end with its result', async ({ page }) => {
  await open(page);
  const [from, to] = [
    await pointOf(cutOf(page)),
    await pointOf(page.locator('.range .bar'), 29 / 200),
  ];
  await page.mouse.move(from.x + 2, from.y);
  await page.mouse.down();
  await page.mouse.move(to.x, from.y, { steps: 4 });
  await expect(page.locator('#shares')).toHaveText(
    /keys 1–29: 1?\d requests\/s\s*keys 30–200: 1[34]\d requests/,
  );
  await page.mouse.up();
  await expectAccessible(page);
  await expect(button(page, 'Next phase')).toContainText('at key 30');
  await runPhases(page, 4);
  await expect(page.locator('#headline')).toContainText('n4 gets most of the requests');
  // The two replicas of shard_b alone gain 16 %.
  await expect(page.locator('#evidence')).toContainText(/→ 1[78]\d requests/);

  // The same cut repeats the story, and another one opens a branch.
  for (const [key, branches] of /** @type {const} */ ([
    [30, 0],
    [101, 2],
  ])) {
    await page.locator('#phases button').first().click();
    await reachPhase(page, 1);
    await cutOf(page).fill(String(key));
    await button(page, 'Next phase').click();
    await expect(mapOf(page).nth(1)).toContainText(`${key}–200`);
    await expect(page.getByTestId('branches').getByRole('listitem')).toHaveCount(branches);
  }
});

test('a split and two drags by hand complete the phases, and their link repeats them', {
  tag: '@nightly',
}, async ({ page }) => {
  await open(page);
  await cutOf(page).press('Enter');
  await reachPhase(page, 2);
  await page.keyboard.press('Escape');
  await drag(page, 'shard_b on n2', 5);
  await expect(page.locator('#evidence')).toContainText('Before → now');
  await drag(page, 'shard_b on n1', 4);
  await reachPhase(page, 4);
  await expect(page.locator('#evidence')).toContainText(/Before the split.*→ 2\d\d requests/s);
  await button(page, 'Play').waitFor();
  const shown = await digest(page);
  const { search, hash } = new URL(await sharedLink(page));
  await open(page, search + hash);
  expect([await digest(page), (await placement(page)).shard_b]).toEqual([shown, '– – F L F']);
});

test('possible targets light up, and an impossible one says why', async ({ page }) => {
  await open(page);
  await button(page, 'Crash n5').click();
  /** @type {(reason: string, targets: number) => () => Promise<void>} */
  const says = (reason, targets) => async () => {
    await expect(page.locator('#dragged')).toContainText(reason);
    await expect(page.locator('.target')).toHaveCount(targets);
  };
  await drag(page, 'shard_a on n2', 5, { beforeDrop: says('n5 is down', 1) });
  await drag(page, 'shard_a on n2', 3, { beforeDrop: says('n3 already has a replica', 1) });
  await drag(page, 'shard_a on n1', 4, { isCrown: true, beforeDrop: says('n4 has no replica', 2) });
  await expect(page.locator('#notice')).toContainText('cannot lead');
  await drag(page, 'shard_a on n2', 4, { beforeDrop: () => page.keyboard.press('Escape') });
  await drag(page, 'shard_a on n1', 3, { isCrown: true });
  await expectCells(page, 'F F L – –');
});

test('a drag during a move keeps that move', async ({ page }) => {
  await open(page);
  await drag(page, 'shard_a on n2', 4, { beforeDrop: () => page.keyboard.down('Shift') });
  await page.keyboard.up('Shift');
  await expect(page.locator('#headline')).toContainText('Placement will put');
  await drag(page, 'shard_a on n3', 5);
  await expectCells(page, 'L – – F F');
});

test('the keyboard moves a replica and a crown, and adds a replica', { tag: '@nightly' }, async ({
  page,
}) => {
  await open(page);
  await chipOf(page, 'shard_a on n3').press('Enter');
  await button(page, 'Move here: n4').waitFor();
  await expectAccessible(page);
  await page.keyboard.press('ArrowRight');
  await page.keyboard.press('Enter');
  await expectCells(page, 'L F – F –');
  await chipOf(page, 'shard_a on n1').press('Enter');
  await button(page, 'Play').waitFor();
  await expectAccessible(page);
  await button(page, 'Let n4 lead shard_a').press('Enter');
  await button(page, 'Add a replica of shard_a on n5').press('Enter');
  await button(page, 'Add voter here').press('Enter');
  await expectCells(page, 'F F – L F');
});

test('with a single hot key, no split helps', { tag: '@nightly' }, async ({ page }) => {
  await open(page);
  await select(page, 'shard:1');
  await button(page, 'Change the load…').click();
  await expect(page.getByRole('slider', { name: 'Clients' })).toHaveValue('6');
  await page.getByLabel('Hot keys').selectOption('a single key');
  await page.getByLabel('Position').fill('150');
  await page.getByRole('slider', { name: 'Clients' }).fill('10');
  await expect(page.locator('.client')).toHaveCount(10);
  await expectAccessible(page);
  await page.keyboard.press('Escape');
  const { search, hash } = new URL(await sharedLink(page));
  await open(page, search + hash);
  await runPhases(page, 4);
  await expect(page.locator('#headline')).toContainText('Every request is for key 150');
  await expect(page.locator('#evidence')).toContainText(/→ 1[67]\d requests/);
});

test.describe('on a phone', () => {
  test.use({ viewport: { width: 375, height: 667 }, hasTouch: true, isMobile: true });

  /**
   * @param {Page} page
   * @param {{ x: number, y: number }} from
   * @param {{ x: number, y: number }} to
   */
  async function swipe(page, from, to) {
    const browser = await page.context().newCDPSession(page);
    for (let i = 0; i <= 10; i += 1) {
      const point = {
        x: from.x + ((to.x - from.x) * i) / 10,
        y: from.y + ((to.y - from.y) * i) / 10,
      };
      await browser.send('Input.dispatchTouchEvent', {
        type: i === 0 ? 'touchStart' : 'touchMove',
        touchPoints: [point],
      });
    }
    await browser.send('Input.dispatchTouchEvent', { type: 'touchEnd', touchPoints: [] });
  }

  test('a finger drags a replica and the cut, and taps a target', async ({ page }) => {
    await open(page);
    await swipe(
      page,
      await pointOf(chipOf(page, 'shard_a on n2')),
      await pointOf(page.locator('.vacancy').last()),
    );
    await expectCells(page, 'L – F – F');
    await button(page, 'Play').waitFor();
    await chipOf(page, 'shard_a on n3').tap();
    await button(page, 'Move here: n2').tap();
    await expectCells(page, 'L F – – F');
    await button(page, 'Play').waitFor();
    const handle = await pointOf(cutOf(page));
    await swipe(page, handle, { ...handle, x: handle.x - 80 });
    await expect(cutOf(page)).toHaveValue(/^5\d$/);
  });

  test('a page that is taller than the screen still scrolls under a finger', async ({ page }) => {
    await open(page);
    await button(page, 'Show everything').tap();
    await chipOf(page, 'shard_a on n3').hover();
    const [from, before] = [
      await pointOf(chipOf(page, 'shard_a on n3')),
      await page.evaluate(() => scrollY),
    ];
    await swipe(page, from, { ...from, y: from.y - 120 });
    await expect.poll(() => page.evaluate(() => scrollY)).toBeGreaterThan(before + 50);
  });
});
