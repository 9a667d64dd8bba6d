// Off the main path, the page still tells each step, and answers whatever the user does.

import { expectAccessible } from './axe.js';
import {
  button,
  digest,
  expect,
  inject,
  nextStop,
  nodesWith,
  open,
  placement,
  reachPhase,
  runPhases,
  select,
  showEverything,
  test,
  timeOf,
} from './scope.js';

/** @import { Locator, Page } from '@playwright/test' */

/** @param {Page} page */
const headline = (page) => page.locator('#headline');
/** @param {Locator} element */
const boxOf = (element) => element.evaluate((it) => it.getBoundingClientRect().toJSON());

/**
 * Presses a button of the toolbar, and expects the run to pause at its answer.
 * @param {Page} page
 * @param {string} name
 * @param {RegExp} answer
 */
async function expectAnswer(page, name, answer) {
  await button(page, name).click();
  await expect(headline(page)).toHaveText(answer);
  await button(page, 'Play').waitFor();
  await expect(headline(page)).toHaveText(answer);
}

test('while the run is paused, a command plays up to its answer', async ({ page }) => {
  await open(page);
  await select(page, 'shard:1');
  await page.locator('#key').fill('59');
  await expectAnswer(page, 'Read', /^Key 59 is /);
  await expectAnswer(page, 'Split here', /^shard_a now has keys 1–58, and shard_b has 59–200/);
  await expectAnswer(page, 'Merge', /^shard_a now has the keys of shard_b/);
  await page.keyboard.press('Escape');
  await select(page, 'replica:1');
  await expectAnswer(page, 'Let n3 lead shard_a', /^n3 now leads shard_a/);
  expect(await placement(page)).toEqual({ shard_a: 'F F L – –' });
  // Each step has the evidence and the code of the same step in the phases.
  await page.getByRole('link', { name: /Placement orders a split: one entry/ }).click();
  await expect(page.locator('#evidence')).toContainText('key: 59, child: shard_b');
  await expect.poll(() => nodesWith(page, 'open', 'split at 59')).toEqual(['n1']);
  await expect(page.locator('#explain')).toContainText('Code: ');
});

test('a fault replaces an answer as the headline at once', async ({ page }) => {
  await open(page);
  await select(page, 'shard:1');
  await expectAnswer(page, 'Read', /^Key \d+ is /);
  await page.keyboard.press('Escape');
  await select(page, 'node:1');
  await inject(page, 'Crash');
  await expect(headline(page)).toHaveText(/cannot be written/);
});

test('a phase leaves a shard where the user has moved it', { tag: '@nightly' }, async ({
  page,
}) => {
  await open(page);
  await runPhases(page, 3);
  await select(page, 'replica:3');
  if (await button(page, 'More…').isVisible()) await button(page, 'More…').click();
  await expectAnswer(page, 'Remove', /^shard_a is now on n1 and n2/);
  await button(page, 'Next phase').click();
  await reachPhase(page, 4);
  expect((await placement(page)).shard_a).toBe('L F – – –');
});

test('a clicker goes through two crashes, and adds a third replica', { tag: '@nightly' }, async ({
  page,
}) => {
  await open(page, '?lecture&speed=1');
  await runPhases(page, 4);
  await button(page, 'Play').waitFor();
  const expectNext = async (/** @type {RegExp} */ sentence) => {
    await nextStop(page, () => page.keyboard.press('ArrowDown'));
    await expect(headline(page)).toHaveText(sentence);
  };
  await expectNext(/cannot be written.*n1, is down/);
  await expectNext(/no heartbeat/);
  await expect(page.locator('.chip.timing-out')).toHaveCount(2);
  await expectNext(/times out/);
  await expectNext(/as a candidate/);
  await expect(page.locator('.chip.candidate')).toHaveCount(1);
  await expectNext(/votes for/);
  await expectNext(/majority of the votes/);
  await expectNext(/could not be written.*took over/);
  // The run pauses only once n1 has caught up.
  await expectNext(/^n1 is back\.$/);
  await expectNext(/^Keys 101–200 cannot be written: n5 is down/);
  await expectNext(/two voters and needs both/);
  await expect(page.locator('.quorum')).toContainText(/1 of 2.*2/);
  // If all three clients of the shard wait for reads, no write measures the outage.
  await expectNext(/101–200 (could not be written|(repeatedly )?had no working leader|have had)/);
  await page.getByRole('button', { name: /^Add a third replica/ }).click();
  await expect(headline(page)).toHaveText(/^shard_b is now on n\d, n4 and n5/);
  await button(page, 'Play').waitFor();
  // The wall clock has chosen when n5 came back, and so who leads. The shard survives either way.
  await expect(button(page, 'Break something')).toContainText('Crash n5');
  await button(page, 'Break something').click();
  await expect(headline(page)).toHaveText(
    /^n5 is down, and no client|could not be written|no working leader|write outages/,
  );
  await button(page, 'Play').waitFor();
  await button(page, 'Fix it').click();
  await expect(button(page, 'Next lesson')).toBeVisible();
  await expect(button(page, 'Next sentence')).toBeDisabled();
  await expect(page.locator('#captions')).toContainText('took over');
  await expect(page.getByTestId('branches')).toBeHidden();
});

test('after a step back, a phase repeats itself on the same branch', { tag: '@nightly' }, async ({
  page,
}) => {
  await open(page);
  await runPhases(page, 2);
  const expected = await digest(page);
  for (const isPlayed of [true, false]) {
    await (isPlayed ? page.keyboard.press('1') : button(page, 'Reset').click());
    await page.getByRole('link', { name: /^Five nodes/ }).click();
    await page.getByRole('button', { name: /Split the shard$/ }).click();
    await reachPhase(page, 2);
    await expect(page.getByTestId('digest')).toHaveText(expected);
    await expect(page.getByTestId('branches')).toBeHidden();
  }
});

test('the timeline stretches the phases, and a click on it finds their moments', {
  tag: '@nightly',
}, async ({ page }) => {
  await open(page);
  await runPhases(page, 2);
  const splitNs = await timeOf(page);
  await runPhases(page, 4);
  await button(page, 'Play').waitFor();
  const endOf = (/** @type {number} */ phase) =>
    boxOf(page.locator('.mark.phase path').nth(phase - 1));
  const [second, last, whole] = [
    await endOf(2),
    await endOf(4),
    await boxOf(page.locator('#timeline')),
  ];
  expect((last.x - second.x) / whole.width).toBeGreaterThan(0.3);
  await page.mouse.click(second.x, second.bottom - 2);
  await expect.poll(async () => Math.abs((await timeOf(page)) - splitNs)).toBeLessThan(2e6);
});

test('neither the code nor the toolbar of Show everything covers the scene', {
  tag: '@nightly',
}, async ({ page }) => {
  await page.setViewportSize({ width: 1280, height: 720 });
  await open(page, '?speed=1/50');
  await button(page, 'Show the code').click();
  await page.keyboard.press('n');
  const [dialog, stage] = [page.getByRole('dialog'), page.locator('.stage')];
  await expect(dialog.locator('.rust-type', { hasText: 'Proposal' })).toBeVisible();
  expect((await boxOf(dialog)).right).toBeLessThan((await boxOf(stage)).left);
  await expectAccessible(page);
  await page.keyboard.press('Escape');
  await expect(dialog).toBeHidden();
  await showEverything(page);
  await expect(button(page, 'Isolate')).toBeVisible();
  expect((await boxOf(page.getByRole('toolbar'))).bottom).toBeLessThanOrEqual(
    (await boxOf(stage)).top,
  );
});

test('data locality draws its distance, and ends with its figures', { tag: '@nightly' }, async ({
  page,
}) => {
  await open(page, '?speed=100#scenario=data-locality');
  await expect(headline(page)).toHaveText(/client 3 went from \d+\sms to \d+\sms/);
  await expect(page.locator('.distance')).toHaveText(/40\sms away/);
});

test('five shards fit on a phone', async ({ page }) => {
  await page.setViewportSize({ width: 375, height: 667 });
  await open(page, '?shards=5');
  await expect(page.locator('.chip')).toHaveCount(15);
  for (const chip of await page.locator('.chip').all())
    await expect(chip).toBeInViewport({ ratio: 0.99 });
});

test('stepping never passes its sentence, so a crash opens no branch', { tag: '@nightly' }, async ({
  page,
}) => {
  await open(page, '?speed=10');
  const press = () => button(page, 'Next sentence').click();
  for (let i = 0; i < 2; i += 1) await nextStop(page, press);
  await button(page, 'Crash n1').click();
  // The two others complete the split.
  await reachPhase(page, 2);
  await button(page, 'Play').waitFor();
  for (let i = 0; i < 8; i += 1) await nextStop(page, press);
  await expect(button(page, 'Restart n1')).toBeVisible();
  await expect(page.getByTestId('branches')).toBeHidden();
});

test('Isolate plays through its effect, as Crash does', async ({ page }) => {
  await open(page, '?speed=10');
  await select(page, 'node:1');
  await expectAnswer(page, 'Isolate', /could not be written.*took over/);
});

test('a scenario keeps its question, continues with the big button, and ends on its answer', {
  tag: '@nightly',
}, async ({ page }) => {
  await open(page, '?speed=100#scenario=minority&at=1.6s');
  await page.getByRole('button', { name: /^Continue/ }).click();
  await expect(headline(page)).toHaveText(/^With no heartbeat/);
  await button(page, 'Play').click();
  await expect(headline(page)).toHaveText(/^The majority took over/);
  await expect(page.locator('#question')).toHaveText('What if the leader is cut off?');
  await page.getByRole('link', { name: /overwrites/ }).click();
  await expect.poll(() => nodesWith(page, 'committed', 'replaced')).toEqual(['n1', 'n1']);
  await expectAccessible(page);
});

test('a stale read shows the value on each replica, and what the client wrote', async ({
  page,
}) => {
  await open(page, '?speed=100#scenario=stale-lease-read');
  await expect(headline(page)).toHaveText(/the old value/);
  await expect(page.locator('.chip .line-2')).toHaveText([
    'key 42 = 1',
    'key 42 = 2',
    'key 42 = 2',
  ]);
  await expect(page.locator('.exchange .result')).toHaveText(['done', 'done', '1, not 2']);
  await expectAccessible(page);
});

test('the left column cuts off neither the inspector nor the details', async ({ page }) => {
  await open(page);
  const hidden = () =>
    page
      .locator('.aside, .phases')
      .evaluateAll((all) => all.map((it) => it.scrollHeight - it.clientHeight));
  for (const [width = 0, height = 0] of [
    [1440, 900],
    [1280, 720],
    [1280, 600],
  ]) {
    await page.setViewportSize({ width, height });
    await select(page, 'node:1');
    await expect(page.locator('#inspector')).toBeVisible();
    await expect.poll(hidden).toEqual([0, 0]);
    await page.keyboard.press('Escape');
    await page.locator('#more summary').click();
    await expect.poll(hidden).toEqual([0, 0]);
    await page.locator('#more summary').click();
  }
});
