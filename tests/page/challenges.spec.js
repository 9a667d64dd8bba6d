// The challenges in the page: a failed test shows its moment, and a solution is a link.

import { expectAccessible } from './axe.js';
import {
  button,
  columnOf,
  digest,
  drag,
  expect,
  open,
  runPhases,
  sharedLink,
  test,
} from './scope.js';

test('the story fails the first challenge, and a solution passes it again from its link', {
  tag: '@nightly',
}, async ({ page }) => {
  const headline = page.locator('#headline');
  await open(page);
  await runPhases(page, 4);
  await page.getByRole('link', { name: /^Your turn/ }).click();
  await expect(headline).toContainText('more requests');
  const before = await digest(page);
  await button(page, 'Test my cluster').click();
  await expect(headline).toHaveText('Not yet. If n4 crashes, keys 101–200 stay unavailable.');
  await expect(columnOf(page, 4)).toHaveText('n4 down');
  await expect(page.locator('.range').nth(1)).toContainText('unavailable');
  await expectAccessible(page);
  await button(page, 'Back to my cluster').click();
  await expect(page.getByTestId('branches')).toBeHidden();
  expect(await digest(page)).toBe(before);

  await page.getByRole('slider', { name: 'Split at' }).fill('85');
  await button(page, 'Split here').click();
  await expect(headline).toContainText('shard_c has 85–100');
  await button(page, 'Add a replica of shard_b on n3').click();
  await button(page, 'Add voter here').click();
  await expect(page.locator('#evidence')).toContainText('Before → now');
  await drag(page, 'shard_c on n1', 2, { isCrown: true });
  await button(page, 'Test my cluster').click();
  await expect(headline).toContainText('Solved.');
  const checks = page.getByTestId('checks').getByRole('listitem');
  const results = await checks.allTextContents();
  expect(results).toHaveLength(6);
  const { search, hash } = new URL(await sharedLink(page));
  await open(page, search + hash);
  await expect(checks).toHaveText(results);
  await expect(headline).toContainText('Solved.');
});

test('a failed upgrade goes back to its outage, and offers to undo the crash', async ({ page }) => {
  await open(page, '?speed=100#scenario=challenge-upgrade');
  await button(page, 'Crash n1').click();
  await expect(page.locator('#headline')).toContainText(
    /could not be written|had no working leader/,
  );
  await button(page, 'Restart n1').click();
  await button(page, 'Test my cluster').click();
  await expect(page.locator('#headline')).toContainText(
    'Not yet. Keys 1–100 could not be written here',
  );
  await expect(columnOf(page, 1)).toHaveText('n1 down');
  await button(page, 'Undo this step').click();
  await expect(columnOf(page, 1)).toHaveText('n1');
  await button(page, 'Test my cluster').click();
  await expect(page.getByTestId('checks')).toContainText('No key had a write outage');
});

test('a change after a failed test goes to the reader’s cluster, and a test changes nothing', {
  tag: '@nightly',
}, async ({ page }) => {
  await open(page, '?speed=100#scenario=challenge-throughput');
  await button(page, 'Test my cluster').click();
  await expect(columnOf(page, 4)).toHaveText('n4 down');
  await button(page, 'Add a replica of shard_b on n3').click();
  await button(page, 'Add voter here').click();
  await expect(page.locator('#evidence')).toContainText('Before → now');
  await expect(columnOf(page, 4)).toHaveText('n4');
  await button(page, 'Play').waitFor();
  const before = await digest(page);
  await button(page, 'Test my cluster').click();
  await expect(page.locator('#headline')).toContainText(
    'Not yet. In the next three seconds, your layout',
  );
  expect(await digest(page)).toBe(before);
});
