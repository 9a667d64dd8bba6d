// The scene draws the keys that each replica holds, and shows how they are cut, carried, merged and deleted.

import { OUTCOMES } from '../../www/view/outcomes.js';
import { expectAccessible } from './axe.js';
import { allowMotion, button, expect, open, openTab, runPhases, stepUntil, test } from './scope.js';

/** @import { Page } from '@playwright/test' */

/**
 * Keeps the engine's last view, and notes which keys slide. The view counts a replica's values without the cells.
 * @param {Page} page
 */
function observe(page) {
  return page.addInitScript(() => {
    globalThis.Worker = class extends Worker {
      constructor(/** @type {ConstructorParameters<typeof Worker>} */ ...args) {
        super(...args);
        this.addEventListener('message', ({ data }) => {
          if (data.value?.view) Reflect.set(globalThis, 'lastView', data.value.view);
        });
      }
    };
    const slid = /** @type {(string | null)[]} */ ([]);
    const { animate } = Element.prototype;
    Element.prototype.animate = function (...args) {
      if (!this.closest('.client')) slid.push(this.getAttribute('data-node'));
      return animate.apply(this, args);
    };
    Reflect.set(globalThis, 'slid', slid);
  });
}

/**
 * The drawn ranges, such as `n1 shard_a 1–200`.
 * @param {Page} page
 */
function drawnKeys(page) {
  return page
    .getByTestId('keys')
    .evaluateAll((all) =>
      all.map(({ dataset: d }) => `${d.node} ${d.shard} ${d.first}–${d.last}`).sort(),
    );
}

/** Runs in the page, and lists what is wrong with the drawn keys. */
function mistakes() {
  /** @type {import('../../www/types.d.ts').View} */
  const { replicas, shards, keySpace } = Reflect.get(globalThis, 'lastView');
  const wrong = [];
  const blocks = /** @type {SVGElement[]} */ ([...document.querySelectorAll('[data-testid=keys]')]);
  const cells = (/** @type {Element} */ block, /** @type {string} */ paths) =>
    [...block.querySelectorAll(paths)].flatMap((path) => path.getAttribute('d')?.match(/M/g) ?? [])
      .length;
  for (const { node, shard, range, keys, role, sleeps } of replicas) {
    const name = shards.find(({ id }) => id === shard)?.name;
    const label = `${name} on n${node}`;
    // Rows that are scrolled out of sight are not drawn.
    const chip = document.querySelector(`.chip[aria-label^="${label},"]`);
    if (chip instanceof SVGElement && chip.style.display === 'none') continue;
    const block = blocks.find(({ dataset: d }) => d.node === `n${node}` && d.shard === name);
    const drawn = block ? `${block.dataset.first},${block.dataset.last}` : 'null';
    if (drawn !== String(range)) wrong.push(`${label}: ${drawn} instead of ${range}`);
    if (!block || !range || keySpace.last > 200) continue;
    if (cells(block, '.cells path') !== range[1] - range[0] + 1) wrong.push(`${label}: cells`);
    const hasValues = role !== 'asleep' && !sleeps && shards.length <= 16;
    if (hasValues && cells(block, '.cells :not(.shade-0)') !== keys) wrong.push(`${label}: values`);
  }
  return wrong;
}

for (const scenario of Object.keys(OUTCOMES)) {
  const tag = scenario === '' ? [] : '@nightly';
  test(`at each stop of ${scenario || 'the story'}, the drawn keys are those of the replicas`, {
    tag,
  }, async ({ page }) => {
    await observe(page);
    await open(page, `?speed=100${scenario && `#scenario=${scenario}`}`);
    if (!scenario) await runPhases(page, 4);
    await button(page, 'Play').waitFor();
    let stops = 0;
    for (const previous = button(page, 'Previous sentence'); ; stops += 1) {
      await expect(page.locator('#headline')).not.toHaveAttribute('aria-busy');
      await expect.poll(() => page.evaluate(mistakes)).toEqual([]);
      if (await previous.isDisabled()) break;
      await previous.click();
    }
    expect(stops).toBeGreaterThan(1);
    // With reduced motion, nothing slides.
    expect(await page.evaluate('slid')).toEqual([]);
  });
}

test('a split cuts the keys in place, first on the leader', async ({ page }) => {
  await observe(page);
  await allowMotion(page);
  await open(page, '?speed=1/100');
  const cellsOn = (/** @type {string} */ node) =>
    page.locator(`[data-node=${node}][data-shard=shard_a] .cells`).boundingBox();
  await page.locator('[data-node=n1] .written[d^=M]').waitFor();
  for (let i = 0; i < 2; i += 1) await button(page, 'Next sentence').click();
  await page.locator('#headline[data-caption=apply-split]:not([aria-busy])').waitFor();
  expect(await drawnKeys(page)).toEqual([
    'n1 shard_a 1–100',
    'n1 shard_b 101–200',
    'n2 shard_a 1–200',
    'n3 shard_a 1–200',
  ]);
  expect(await page.evaluate('slid[0]')).toBe('n1');
  await expect(page.locator('.seam[d^=M]')).toHaveCount(1);
  // The keys that stay are the upper half of those that n2 still has.
  await expect(async () => {
    const [n1, n2] = [await cellsOn('n1'), await cellsOn('n2')];
    expect(n1?.y).toBe(n2?.y);
    expect((n1?.height ?? 0) / (n2?.height ?? 1)).toBeCloseTo(0.5, 1);
  }).toPass();
});

test('a snapshot in flight carries the keys that its learner still lacks', {
  tag: '@nightly',
}, async ({ page }) => {
  await open(page, '?speed=1/50');
  await runPhases(page, 3);
  await page.getByRole('link', { name: /as a snapshot/ }).click();
  await expect(page.locator('#headline')).toHaveAttribute('data-caption', 'snapshot');
  const learners = page.getByTestId('keys').and(page.locator('[data-node=n4], [data-node=n5]'));
  await expect(learners).toHaveCount(0);
  const pattern = await page.locator('.snapshot-copy .cells').first().innerHTML();
  await expect(async () => {
    const before = (await page.locator('#steps').textContent()) ?? '';
    await button(page, 'Step forward').click();
    await expect(page.locator('#steps')).not.toHaveText(before);
    expect(await learners.count()).toBe(1);
  }).toPass({ intervals: [0] });
  expect(await learners.locator('.cells').innerHTML()).toBe(pattern);
});

test('in a merge, nodes keep the keys of the right shard until they absorb them', async ({
  page,
}) => {
  await open(page, '#scenario=merge&at=173.43183ms');
  expect(await drawnKeys(page)).toEqual([
    'n1 shard_a 1–200',
    'n2 shard_a 1–100',
    'n2 shard_b 101–200',
    'n3 shard_a 1–100',
    'n3 shard_b 101–200',
  ]);
  await expectAccessible(page);
});

test('a partition is one wall, and the followers behind it time out', { tag: '@nightly' }, async ({
  page,
}) => {
  await open(page);
  await expect(page.locator('.timing-out')).toHaveCount(0);
  await openTab(page, 'Script');
  await page
    .getByRole('textbox', { name: 'Script' })
    .fill('separate groups=n1,n4,n5/n2,n3\nwait 1 s');
  await button(page, 'Run it now').click();
  await expect(page.locator('.wall text')).toHaveText([
    '← 1 of 3: no majority',
    '2 of 3: majority →',
  ]);
  await expect(page.locator('.link')).toHaveCount(0);
  const leftToRight = () =>
    page.locator('.head .name, .wall path').evaluateAll((all) =>
      all
        .sort((a, b) => a.getBoundingClientRect().x - b.getBoundingClientRect().x)
        .map((part) => part.textContent || '|')
        .join(' '),
    );
  await expect.poll(leftToRight).toBe('n1 n4 n5 | n2 n3');
  await expect(page.locator('.timing-out')).toHaveText([/no heartbeat/, /no heartbeat/]);
  await expectAccessible(page);
});

test('a node that is down shows the values of the snapshot on its disk', {
  tag: '@nightly',
}, async ({ page }) => {
  await open(page, '?speed=100#scenario=why-atomic-split');
  const headline = page.locator('#headline');
  await stepUntil(page, async () => /power fails/.test((await headline.textContent()) ?? ''));
  const values = page.locator('.on-disk[data-node=n1][data-shard=shard_b] .value');
  await expect(values).toHaveText(['10', '']);
});
