// One click of the reader is one step of Undo.

import {
  button,
  drag,
  expect,
  open,
  openTab,
  PLACEMENT,
  placement,
  reachPhase,
  runPhases,
  test,
  timeOf,
} from './scope.js';

const NIGHTLY = { tag: '@nightly' };

test('one Undo takes back a phase with an own cut, and then nothing is left', async ({ page }) => {
  await open(page);
  await expect.soft(button(page, 'Undo')).toBeDisabled();
  await page.getByRole('slider', { name: 'Split at' }).fill('60');
  await runPhases(page, 2);
  await button(page, 'Undo').click();
  await reachPhase(page, 1);
  await expect(button(page, 'Undo')).toBeDisabled();
  await page.keyboard.press('Control+z');
  await page.getByRole('slider', { name: 'Split at' }).fill('140');
  await runPhases(page, 2);
  await expect(page.locator('[data-testid=keys][data-shard=shard_b]').first()).toHaveAttribute(
    'data-first',
    '140',
  );
  await expect(page.locator('#problem')).toBeHidden();
});

test('one Undo takes back all phases of one click', NIGHTLY, async ({ page }) => {
  await open(page);
  await page.keyboard.press('4');
  await reachPhase(page, 4);
  await page.reload();
  await reachPhase(page, 4);
  await button(page, 'Undo').click();
  await expect.poll(() => placement(page)).toEqual(PLACEMENT[1]);
});

test(
  'Undo of a dragged crown shows no sentence about the time before a split',
  NIGHTLY,
  async ({ page }) => {
    await open(page);
    await openTab(page, 'Script');
    await page.locator('#script-text').fill('split shard_a 60\nwait 3 s');
    await button(page, 'Run it now').click();
    await expect.poll(() => timeOf(page)).toBeGreaterThan(5e9);
    await expect(button(page, 'Play')).toBeVisible();
    await drag(page, 'shard_b on n1', 2, { isCrown: true });
    await expect.poll(async () => (await placement(page)).shard_b).toBe('F L F – –');
    await button(page, 'Play').waitFor();
    await button(page, 'Undo').click();
    await expect.poll(() => placement(page)).toEqual(PLACEMENT[2]);
    await expect(page.locator('#headline')).toContainText('n1 leads every shard');
  },
);

test(
  'Undo brings back a deleted branch, and so does Back after later commands',
  NIGHTLY,
  async ({ page }) => {
    await open(page);
    const branches = page.getByTestId('branches').locator('li');
    await button(page, 'Crash n2').click();
    await button(page, 'Play').waitFor();
    await button(page, 'Undo').click();
    await page.getByRole('button', { name: /^Original run/ }).click();
    await page.getByRole('button', { name: /^Delete Without/ }).click();
    await expect(page.getByTestId('branches')).toBeHidden();
    await button(page, 'Undo').click();
    await expect(page.getByRole('button', { name: /^Without “Crash n2” \(/ })).toBeVisible();
    await expect(branches.first()).toHaveAttribute('aria-current', 'true');

    await page.getByRole('button', { name: /^Delete Without/ }).click();
    await button(page, 'Restart n2').click();
    await button(page, 'Crash n2').waitFor();
    await page.goBack();
    await expect(branches).toHaveCount(2);
  },
);
