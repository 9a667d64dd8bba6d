// Merges on the page: the scenario with its logs and code, and the button.

import { button, expect, open, select, test } from './scope.js';

test('the merge scenario shows each entry in the logs, with its code', async ({ page }) => {
  await open(page, '?speed=1/10#scenario=merge&at=90ms');
  const headline = page.locator('#headline');
  const next = async (/** @type {string} */ id) => {
    await page.keyboard.press('ArrowDown');
    await expect(headline).toHaveAttribute('data-caption', `merge-${id}`);
    await expect(headline).not.toHaveAttribute('aria-busy');
  };
  const rows = page.locator('table[data-testid="placement"] tbody tr');
  const entries = (/** @type {string} */ look, /** @type {string} */ hasText) =>
    page.locator(`.stage .entry.${look}`, { hasText });
  await next('start');
  await next('propose');
  await expect(entries('open', 'freeze')).toHaveCount(1);
  await next('freeze');
  await expect(entries('committed', 'freeze')).toHaveCount(1);
  await next('confirm');
  await expect(entries('committed', 'freeze')).toHaveCount(3);
  await next('decide');
  await expect(page.locator('.parcel').first()).toContainText('absorb shard_b');
  await expect(entries('open', 'absorb')).toHaveCount(1);
  await expect(rows).toHaveCount(2);
  await next('absorb');
  await expect(rows).toHaveCount(1);
  // The timeline keeps the band of the absorbed shard.
  await expect(page.locator('.bands .band')).toHaveCount(2);
  await button(page, 'Code: apply_absorb()').click();
  await expect(page.getByRole('dialog')).toContainText('fn apply_absorb');
});

test('a selected shard can be merged with its neighbour', async ({ page }) => {
  await open(page, '?shards=3&speed=1');
  await select(page, 'shard:3');
  await button(page, 'Merge').click();
  await expect(page.locator('.range')).toHaveCount(2);
});
