// Each stop of the story shows what its sentence says, with its evidence and its code, on a phone and with a clicker.

import { expectAccessible } from './axe.js';
import {
  button,
  expect,
  mapOf,
  nextStop,
  nodesWith,
  open,
  placement,
  reachPhase,
  runPhases,
  test,
  timeOf,
} from './scope.js';

/** @import { Page } from '@playwright/test' */

/** @typedef {(page: Page, sentence: string) => Promise<unknown>} Check */

/**
 * The chips of a shard, or its chip on one node.
 * @param {Page} page
 * @param {'a' | 'b'} shard
 */
const chips = (page, shard, node = 'n') =>
  page.locator(`.chip[aria-label^="shard_${shard} on ${node}"]`);
/** @param {string} sentence */
const nodeIn = (sentence) => /n\d/.exec(sentence)?.[0];
/** @param {Page} page */
const evidence = (page) => page.locator('#evidence');
/**
 * @param {Page} page
 * @param {RegExp} cells of shard_b in the placement table
 */
const expectRow = (page, cells) =>
  expect.poll(async () => (await placement(page)).shard_b).toMatch(cells);

/**
 * @param {Page} page
 * @param {RegExp[]} labels
 */
const expectQuorums = (page, labels) => expect(page.locator('.quorum')).toHaveText(labels);

/** What the picture has to show at each stop. */
/** @type {Record<string, Check>} */
const PICTURES = {
  async 'propose-split'(page) {
    await expect.poll(() => nodesWith(page, 'open', 'split at 101')).toEqual(['n1']);
    await expectQuorums(page, [/1 of 3.*2/]);
    await expect(page.locator('.parcel').first()).toContainText('split at 101');
    await expect(evidence(page)).toContainText('key: 101, child: shard_b, epoch: 1');
    await expect(chips(page, 'b')).toHaveCount(0);
  },
  async 'apply-split'(page, sentence) {
    await expect
      .poll(() => nodesWith(page, 'committed', 'split at 101'))
      .toEqual([nodeIn(sentence)]);
    await expect(chips(page, 'b')).toHaveCount(1);
    await expect(chips(page, 'b', nodeIn(sentence))).toBeVisible();
    await expectQuorums(page, [/of 3.*✓/]);
  },
  async split(page) {
    await expect(page.locator('[data-testid=keys][data-last="100"]')).toHaveCount(3);
    await expect(page.locator('[data-testid=keys][data-first="101"]')).toHaveCount(3);
    await expectRow(page, /^([LFC] ){3}– –$/);
  },
  async 'child-leads'(page) {
    await expectQuorums(page, [/of 3 votes.*✓/]);
    await expect(page.locator('.chip[data-receded]')).toHaveCount(3);
    await expectRow(page, /L/);
  },
  async 'write-passes'(page, sentence) {
    const client = page.getByTestId('client').nth(Number(/\d/.exec(sentence)?.[0]) - 1);
    await expect(client).not.toHaveAccessibleName(/try 2/);
    await expect(page.getByTestId('entry').first()).toBeVisible();
  },
  async refusal(page, sentence) {
    const client = /client (\d)/.exec(sentence)?.[1];
    await expect(mapOf(page, `c${client}`)).toHaveAccessibleName(
      /^shard_a, keys 1–200, .*outdated/,
    );
    await expect(mapOf(page, `c${client}`).locator('.outdated')).toBeVisible();
  },
  async 'stale-route'(page, sentence) {
    const client = /client \d/.exec(sentence.toLowerCase())?.[0];
    await expect(page.locator('.client[data-subject]')).toHaveAccessibleName(
      new RegExp(`${client}.*try 2`),
    );
    await expect(mapOf(page, `c${client?.at(-1)}`).last()).toHaveAccessibleName(
      /^shard_b.*epoch 2/,
    );
  },
  async 'two-shards'(page) {
    await expect
      .poll(() => placement(page))
      .toEqual({ shard_a: 'L F F – –', shard_b: 'L F F – –' });
    await expect(evidence(page)).toHaveText(/^No request failed.* \d\d\sms\.$/);
    await expect(page.locator('.scene .load')).toHaveText([
      /100% busy/,
      /\b\d\d% busy/,
      /\b\d\d% busy/,
    ]);
  },
  async room(page, sentence) {
    await expect(chips(page, 'b', nodeIn(sentence))).toHaveClass(/uninitialized/);
    await expect(page.locator(`[data-testid=entry][data-node=${nodeIn(sentence)}]`)).toHaveCount(0);
  },
  snapshot: (page) => expect(page.locator('.snapshot-copy').first()).toBeVisible(),
  async 'add-learner'(page) {
    await expect(chips(page, 'b').filter({ hasText: 'no vote' })).toHaveCount(2);
    await expectQuorums(page, [/3 of 3/]);
    await expectRow(page, /[NU] [NU]$/);
  },
  async 'caught-up'(page) {
    await expectRow(page, /N N$/);
    await expect(chips(page, 'b').filter({ hasText: 'caught up' })).toHaveCount(2);
  },
  promote: (page) => expectQuorums(page, [/old.*1 of 3.*2/, /new.*1 of 5.*3/]),
  joint: (page) => expectQuorums(page, [/old.*of 3.*✓/, /new.*of 5.*✓/]),
  'leave-joint': (page) => expectQuorums(page, [/of 5.*✓/]),
  async transfer(page) {
    await expect(chips(page, 'b', 'n1')).toContainText('transfer');
    await expect(page.locator('.parcel')).toHaveText('take over ▸ n4');
  },
  async remove(page) {
    await expect(chips(page, 'b').filter({ hasText: 'removed' })).toHaveCount(3);
    await expectQuorums(page, [/2 of 2/]);
  },
  async destroy(page) {
    await expect(page.getByTestId('tombstone')).toHaveCount(3);
    await expectRow(page, /^– – – /);
  },
  async 'won-back'(page) {
    await expect(evidence(page)).toContainText('requests/s');
    const [before = 0, now = 0, slow = 0, fast = 0] =
      ((await evidence(page).textContent()) ?? '').match(/\d+/g)?.map(Number) ?? [];
    expect(now).toBeGreaterThan(before * 1.6);
    expect(fast).toBeLessThan(slow * 0.8);
    await expect(page.getByRole('button', { name: /crash stops it.*third/ })).toBeVisible();
    // The two shards show the same throughput.
    const rates = await page.locator('.range text[text-anchor="end"]').allTextContents();
    expect(rates.reduce((sum, rate) => sum + Number.parseInt(rate, 10), 0)).toBe(now);
  },
};

const VIEWS = /** @type {const} */ ([
  ['a clicker', 1280, 720, 'light', '@nightly'],
  ['a phone', 375, 667, 'dark', []],
  ['a clicker', 1280, 720, 'dark', '@nightly'],
  ['a phone', 375, 667, 'light', '@nightly'],
  ['a keyboard', 1440, 900, 'light', '@nightly'],
  ['a keyboard', 1440, 900, 'dark', '@nightly'],
]);

for (const [device, width, height, colorScheme, tag] of VIEWS) {
  test(`with ${device}, each stop shows what its sentence says, ${colorScheme}`, {
    tag: [tag].flat(),
  }, async ({ page }) => {
    await page.setViewportSize({ width, height });
    await page.emulateMedia({ colorScheme });
    await open(page, device === 'a clicker' ? '?lecture&speed=1/50' : '?speed=1/50');
    const press = () =>
      device === 'a phone'
        ? button(page, 'Next sentence').click()
        : page.keyboard.press('ArrowDown');
    const seen = [];
    while (seen.at(-1) !== 'won-back') {
      const stop = await nextStop(page, press);
      seen.push(stop);
      const sentence = (await page.locator('#headline').textContent()) ?? '';
      await test.step(sentence, () => PICTURES[stop]?.(page, sentence));
      await expect(page.getByTestId('client').filter({ visible: true })).toHaveCount(6);
      // The story has no outage, so nothing is red.
      await expect(page.locator('.range .bad')).toHaveCount(0);
      const overflows = await evidence(page).evaluate(
        (p) =>
          p.clientHeight > (p.parentElement?.clientHeight ?? 0) || p.scrollWidth > p.clientWidth,
      );
      expect(overflows, sentence).toBe(false);
      if (device === 'a phone' || tag.length > 0) await expectAccessible(page);
    }
    expect(new Set(seen)).toEqual(new Set(Object.keys(PICTURES)));
    // One more click breaks something, and a click back returns to the moment before.
    await nextStop(page, press);
    await expect(button(page, 'Restart n1')).toBeVisible();
    expect(await nextStop(page, () => page.keyboard.press('PageUp'))).toBe('won-back');
    await expect(page.getByRole('button', { name: /^Restart/ })).toHaveCount(0);
  });
}

test('on a phone, the first view says what this is, and each sentence opens its code', {
  tag: '@nightly',
}, async ({ page }) => {
  await page.setViewportSize({ width: 375, height: 667 });
  const loaded = /** @type {string[]} */ ([]);
  page.on('request', (request) => loaded.push(request.url()));
  await open(page, '?speed=1/50');
  await expect(evidence(page)).toHaveText(/ShardScope.*Raft/);
  expect(loaded.filter((url) => url.includes('excerpts'))).toEqual([]);
  await button(page, 'Tell me more').click();
  const dialog = page.getByRole('dialog');
  await expect(dialog).toContainText('async fn serve_queue');
  const [node, text] = [
    await page.locator('[data-pick="node:5"]').boundingBox(),
    await dialog.boundingBox(),
  ];
  expect((node?.y ?? 0) + (node?.height ?? 0)).toBeLessThan(text?.y ?? 0);
  await dialog.getByRole('button', { name: 'Next step' }).click();
  await expect(dialog).toContainText('Proposal::Split');
  await expect(page.locator('#headline')).not.toHaveAttribute('aria-busy');
  await dialog.getByRole('button', { name: 'Next step' }).click();
  await expect(dialog).toContainText('fn apply_split');
  await expect(dialog).toContainText('TiKV: exec_batch_split');
  await expectAccessible(page);
  await page.keyboard.press('Escape');
  await expect(page.locator('.range').last()).toHaveAccessibleName(/101–200/);
});

test('no click is lost, however quickly they come', { tag: '@nightly' }, async ({ page }) => {
  await open(page, '?lecture&speed=1/50');
  const headline = page.locator('#headline');
  for (let clicks = 0; clicks < 2; clicks += 1) await page.keyboard.press('ArrowDown');
  await expect(headline).toHaveAttribute('data-caption', 'apply-split');
  for (let clicks = 0; clicks < 2; clicks += 1) await page.keyboard.press('PageUp');
  await expect(headline).toHaveAttribute('data-caption', 'hot');
  // It is the first view again, and not the end of the first phase.
  await expect(page.getByText('next: split here')).toBeVisible();
  expect(await timeOf(page)).toBeGreaterThan(2e9);
});

test('the ending compares nothing that a fault has disturbed', { tag: '@nightly' }, async ({
  page,
}) => {
  await open(page);
  await runPhases(page, 3);
  await button(page, 'Crash n5').click();
  await button(page, 'Play').waitFor();
  await button(page, 'Next phase').click();
  await button(page, 'Fix it').click();
  await reachPhase(page, 4);
  await expect(evidence(page)).toContainText('cannot be compared');
});

test('Fix it completes the running phase, and starts no other', { tag: '@nightly' }, async ({
  page,
}) => {
  await open(page, '?speed=1');
  await runPhases(page, 2);
  await nextStop(page, () => page.keyboard.press('n'));
  await page.getByRole('link', { name: /empty replica/ }).click();
  await expect(page.locator('body')).toHaveAttribute('data-phase', 'busy');
  await button(page, 'Crash n4').click();
  await expect(button(page, 'Fix it')).toContainText('Restart n4 to finish this phase');
  await button(page, 'Fix it').click();
  await reachPhase(page, 3);
  await expect(button(page, 'Next phase')).toContainText('Move shard_b');
  await expect(button(page, 'Play')).toBeVisible();
});

test('on a phone, a tab opens in sight', async ({ page }) => {
  await page.setViewportSize({ width: 375, height: 667 });
  await open(page);
  await button(page, 'Show everything').click();
  await page
    .getByRole('tab', { name: 'Numbers' })
    .evaluate((tab) => tab.scrollIntoView({ block: 'end' }));
  await page.getByRole('tab', { name: 'Numbers' }).click();
  await expect(page.getByRole('table', { name: 'Phases' })).toBeInViewport();
});

test('with many shards, each replica names its shard, and all have leaders', async ({ page }) => {
  await open(page, '?shards=64');
  await expect(page.locator('#headline')).toHaveText(
    'No client has sent a request in the last second.',
  );
  await expect(page.locator('.chip.leader').first().locator('.line-1')).toContainText('shard_a');
});
