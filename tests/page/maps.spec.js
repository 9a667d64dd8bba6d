// What placement, clients and replicas believe: three hard cases, each staged with a few clicks.

import { expectAccessible } from './axe.js';
import {
  button,
  chipOf,
  expect,
  mapOf,
  nextStop,
  open,
  openTab,
  placement,
  reachPhase,
  runPhases,
  select,
  stepUntil,
  test,
} from './scope.js';

/** @import { Page } from '@playwright/test' */

/** @type {(page: Page, words: RegExp) => import('@playwright/test').Locator} */
const sentence = (page, words) => page.getByRole('link', { name: words });
/** @param {Page} page */
const step = (page) => nextStop(page, () => page.keyboard.press('ArrowDown'));

/**
 * Plays a script, and waits for its end.
 * @param {Page} page
 * @param {string} lines
 * @param {string} [address]
 */
async function play(page, lines, address) {
  await open(page, address);
  await openTab(page, 'Script');
  await page.getByRole('textbox', { name: 'Script' }).fill(lines.replaceAll('; ', '\n'));
  await button(page, 'Run it now').click();
}

for (const [width, height, tag] of /** @type {const} */ ([
  [375, 667, []],
  [1440, 900, '@nightly'],
])) {
  test(`a follower that has missed the split is marked until it catches up, at ${width}`, {
    tag: [tag].flat(),
  }, async ({ page }) => {
    await page.setViewportSize({ width, height });
    await open(page);
    await button(page, 'Crash n3').click();
    await button(page, 'Play').waitFor();
    await runPhases(page, 2);
    await expect(page.locator('.chip.outdated')).toHaveAccessibleName(/on n3.*missed the split/);
    await expectAccessible(page);
    await button(page, 'Restart n3').click();
    await expect(page.locator('#headline')).toContainText(/split late|second snapshot/);
    await expect(chipOf(page, 'shard_b on n3')).toBeVisible();
    await expect(page.locator('.chip.outdated')).toHaveCount(0);
  });
}

test('the keyboard crashes placement during a move, which goes on after its restart', async ({
  page,
}) => {
  await open(page);
  await runPhases(page, 3);
  expect(await step(page)).toBe('promote');
  const plan = page.getByTestId('plan');
  await expect(plan).toHaveText(/Move shard_b.*✓ catch up.*▸ promote.*hand over.*destroy/);
  await page.locator('[role=button][data-pick="placement:0"]').focus();
  await page.keyboard.press('Enter');
  await page.keyboard.press('k');
  await expect(plan).toHaveText(/Move shard_b.*paused/);
  // The order that has left takes effect, and no other follows.
  await expect.poll(async () => (await placement(page)).shard_b).toBe('L F F F F');
  await expect(mapOf(page).last()).not.toHaveAttribute('data-leader');
  await expectAccessible(page);
  await page.keyboard.press('k');
  await reachPhase(page, 4);
  await expect(sentence(page, /finds the unfinished change of shard_b/)).toBeVisible();
  await expect(mapOf(page).last()).toHaveAttribute('data-leader', 'n4');
  await expect(page.getByTestId('tombstone')).toHaveCount(3);
});

test('an old route after a move is refused, looked up and retried', async ({ page }) => {
  await open(page);
  await runPhases(page, 4);
  await select(page, 'client:1');
  await expect(mapOf(page, 'c1').locator('.outdated')).toBeVisible();
  await button(page, 'Try its old route').click();
  await expect(page.locator('#headline')).toContainText(/^Key 150 is/);
  await expect(mapOf(page, 'c1').last()).toHaveAttribute('data-leader', 'n4');
  await sentence(page, /^n1 refuses client 1: key 150/).click();
  await expect(mapOf(page, 'c1').last()).toHaveAccessibleName(/^shard_a.*outdated/);
  // The client still believes in shard_a.
  await expect(page.locator('.client[data-subject]')).toHaveClass(/hue-0/);
  expect(await step(page)).toMatch(/^lookup/);
  await expect(page.locator('.dot[aria-label*="c1 to placement"]')).toBeVisible();
  expect(await step(page)).toMatch(/^located/);
  expect(await step(page)).toMatch(/^retry/);
  await expect(page.locator('.client[data-subject]')).toHaveClass(/hue-1/);
});

test('a replica that has missed its removal is told, and leaves a tombstone', {
  tag: '@nightly',
}, async ({ page }) => {
  await open(page);
  await runPhases(page, 3);
  await button(page, 'Crash n3').click();
  await button(page, 'Play').waitFor();
  await runPhases(page, 4);
  await expect(page.locator('.chip.outdated')).toHaveAccessibleName(/shard_b on n3.*removed/);
  await button(page, 'Restart n3').click();
  await sentence(page, /^n3 deletes its outdated replica/).click();
  await expect(page.locator('[data-testid=tombstone][data-node=n3]')).toContainText('tombstone');
});

test('an opened request shows what the replica has compared', async ({ page }) => {
  await open(page, '?speed=100#scenario=why-route');
  await stepUntil(page, async () => (await page.locator('.dot.refused').count()) > 0);
  await page.locator('.dot.refused').focus();
  await page.keyboard.press('Enter');
  await expect(page.locator('.layer-paper')).toContainText(
    /shard shard_a\s*epoch 1.*✕ key 3 is not in my keys 1–2/s,
  );
});

test('placement keeps its old map while it is down, and Messages has its lane', {
  tag: '@nightly',
}, async ({ page }) => {
  await play(page, 'split shard_a 101; when split_proposed crash_placement; wait 500 ms');
  await expect(page.locator('.range')).toHaveCount(2);
  await expect(mapOf(page)).toHaveAccessibleName(/^shard_a, keys 1–200, epoch 1, outdated/);
  await openTab(page, 'Messages');
  await expect(page.locator('.sequence .lines text')).toHaveText(
    'placement n1 n2 n3 n4 n5 clients'.split(' '),
  );
});

test('keys that no replica has turn red', { tag: '@nightly' }, async ({ page }) => {
  const nodes = ['n1', 'n2', 'n3'];
  await play(page, nodes.map((node) => `crash ${node}; lose_disk ${node}`).join('; '));
  await expect(page.locator('.broken-keys')).toHaveAccessibleName('no replica has keys 1–200');
});
