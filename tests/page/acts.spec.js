// Commands on the selection: keys, placement cells, links, nodes; and scripts.

import {
  button,
  columnOf,
  expect,
  inject,
  mapOf,
  open,
  openTab,
  placement,
  reachPhase,
  runPhases,
  select,
  showEverything,
  test,
} from './scope.js';

/** @import { Page } from '@playwright/test' */

/** @param {Page} page */
const playAtFullSpeed = (page) => button(page, 'Play').click();

test('the slider chooses a key, and the shard splits there', async ({ page }) => {
  await open(page);
  await select(page, 'shard:1');
  const key = page.locator('#key');
  await key.fill('51');
  await key.press('ArrowRight');
  await expect(key).toHaveAttribute('aria-valuetext', 'key 52 in shard_a');
  await button(page, 'Split here').click();
  await expect(mapOf(page).nth(1)).toContainText('keys 52–200');
  await key.fill('52');
  await expect(key).toHaveAttribute('aria-valuetext', 'key 52 in shard_b');
  await expect(button(page, 'Split here')).toBeDisabled();
});

test('a key can be written and read', async ({ page }) => {
  await open(page);
  await select(page, 'shard:1');
  await page.locator('#key').fill('17');
  await button(page, 'Write').click();
  await button(page, 'Read').click();
  await expect(page.getByRole('alert')).toBeHidden();
  await openTab(page, 'Script');
  await button(page, 'This run so far').click();
  await expect(page.locator('#script-text')).toHaveValue(/write 17 \d+\n.*read 17\n/);
});

test('a placement cell adds a learner, promotes it, and removes it', { tag: '@nightly' }, async ({
  page,
}) => {
  await open(page);
  await runPhases(page, 1);
  await showEverything(page);
  const cell = page.locator('[data-cell="place:1-4"]');
  await cell.click();
  await expect(page.locator('#inspector-title')).toHaveText('shard_a is not on n4');
  await button(page, 'Add learner here').click();
  await expect(cell).toHaveText('N');
  // The selection is still this place, so the tools are those for what is there now.
  await button(page, 'Make voter').click();
  await expect(cell).toHaveText('F');
  await button(page, 'Remove').click();
  await expect(cell).toHaveText('–');
  await expect(button(page, 'Add learner here')).toBeVisible();
  await expect(page.getByTestId('safety')).toHaveText(/^Safety holds/);
});

test('the selected leader offers its crown to the other voters', async ({ page }) => {
  await open(page);
  await runPhases(page, 1);
  await showEverything(page);
  await page.locator('[data-cell="place:1-1"]').click();
  await expect(button(page, 'Let n1 lead shard_a')).toBeHidden();
  await button(page, 'Let n3 lead shard_a').click();
  await expect.poll(() => placement(page)).toEqual({ shard_a: 'F F L – –' });
});

test('a node is frozen and resumed', async ({ page }) => {
  await open(page);
  await runPhases(page, 1);
  await select(page, 'node:2');
  await expect(button(page, 'Resume')).toBeHidden();
  await inject(page, 'Suspend');
  await expect(columnOf(page, 2)).toHaveText('n2 paused');
  await inject(page, 'Resume');
  await expect(columnOf(page, 2)).toHaveText('n2');
});

test('the button of a fault also ends it', { tag: '@nightly' }, async ({ page }) => {
  await open(page);
  await runPhases(page, 1);
  await select(page, 'node:2');
  await button(page, 'More…').click();
  for (const [begin, end] of [
    ['Hold disk', 'Release disk'],
    ['Fill disk', 'Free disk'],
    ['Slow disk', 'Normal disk'],
    ['Clock ahead', 'Correct clock'],
  ]) {
    await button(page, begin ?? '').focus();
    await page.keyboard.press('Enter');
    await expect(button(page, end ?? '')).toBeFocused();
    await page.keyboard.press('Enter');
    await expect(page.getByRole('alert')).toBeHidden();
    if (begin !== 'Clock ahead') await expect(button(page, begin ?? '')).toBeFocused();
  }
});

test('a node that lost its disk comes back with new replicas', async ({ page }) => {
  await open(page);
  await runPhases(page, 1);
  await select(page, 'node:3');
  await button(page, 'More…').click();
  await inject(page, 'Lose disk');
  await expect(columnOf(page, 3)).toHaveText('n3 down');
  await inject(page, 'Restart');
  await playAtFullSpeed(page);
  await openTab(page, 'Events');
  await expect(page.locator('#events')).toContainText('n3 joined with an empty disk');
  await expect(page.locator('#events')).toContainText('promote n3');
});

test('the keyboard alone cuts one direction of a link', async ({ page }) => {
  await open(page);
  await runPhases(page, 1);
  await select(page, 'node:1');
  const link = button(page, 'link n1 to n3');
  await link.focus();
  await page.keyboard.press('Enter');
  await expect(page.locator('#inspector-title')).toHaveText('Link n1 → n3');
  await button(page, 'Cut').focus();
  await page.keyboard.press('Enter');
  await expect(page.locator('#inspector')).toContainText('cut: all messages are lost');
  await expect(page.locator('.cut')).toHaveCount(1);
  await select(page, 'node:1');
  await inject(page, 'Heal');
  await expect(page.locator('.cut')).toHaveCount(0);
});

test('a slow or lossy link is described and drawn as such', async ({ page }) => {
  await open(page);
  await select(page, 'node:1');
  await button(page, 'link n1 to n3').click();
  const [drawn, described] = [page.locator('.link'), page.locator('#inspector')];
  await inject(page, 'Slow');
  await expect(described).toContainText('slow: messages take 20 ms longer');
  await expect(drawn).toHaveText('+20 ms');
  await inject(page, 'Lossy');
  await expect(described).toContainText('lossy: loses 33.3 % of messages');
  await expect(drawn).toHaveText('+20 ms −33.3 %');
  await expect(drawn).not.toHaveClass(/cut/);
  await inject(page, 'Hold');
  await expect(drawn).toHaveClass(/cut/);
  await inject(page, 'Heal link');
  await expect(described).toContainText('clean');
  await expect(drawn).toHaveCount(0);
});

test('the load of clients can be started only after it was stopped', async ({ page }) => {
  await open(page);
  await page.locator('.client:not(.idle)').first().click();
  await expect(button(page, 'Start load')).toBeDisabled();
  await inject(page, 'Stop load');
  await playAtFullSpeed(page);
  await inject(page, 'Start load');
  await expect(button(page, 'Start load')).toBeDisabled();
});

test('arrow keys move through the tools', async ({ page }) => {
  await open(page);
  await select(page, 'node:1');
  await button(page, 'Crash').focus();
  await page.keyboard.press('ArrowRight');
  await expect(button(page, 'Isolate')).toBeFocused();
  await page.keyboard.press('ArrowLeft');
  await expect(button(page, 'Crash')).toBeFocused();
});

test('the example script runs on a fresh page', async ({ page }) => {
  await open(page);
  await openTab(page, 'Script');
  await button(page, 'Run it now').click();
  const captions = page.locator('#captions');
  await expect(captions).toContainText('The old leader is back');
  // A script's last caption stands for all that happens until the script ends, as it does in the script's link.
  await expect(page.locator('#headline')).toHaveText('The leadership moves on');
  await expect(button(page, 'Play')).toBeVisible();
  await expect(page.getByRole('alert')).toBeHidden();
});

test('a script with an error names the line, and nothing runs', async ({ page }) => {
  await open(page);
  await page.keyboard.press('f');
  const text = page.getByRole('textbox', { name: 'Script' });
  await text.fill('phase 1\nafter 5 ms crush n1\nheal');
  await button(page, 'Run it now').click();
  const fault = page.locator('#script-problem');
  await expect(fault).toContainText('Nothing was run. Line 2: there is no command "crush"');
  await expect(text).toHaveAttribute('aria-invalid', 'true');
  await expect(page.locator('body')).toHaveAttribute('data-phase', '1');
});

test('a refused line stops the script and is named', async ({ page }) => {
  await open(page);
  await openTab(page, 'Script');
  const text = page.getByRole('textbox', { name: 'Script' });
  await text.fill('phase 2\nafter 5 ms crash n3\nwhen node_crashed after 1 ms resume n2\nheal');
  await button(page, 'Run it now').click();
  await reachPhase(page, 2);
  await expect(page.getByRole('alert')).toContainText('Line 3: n2 is not paused');
  await expect(columnOf(page, 3)).toHaveText('n3 down');
  await expect(button(page, 'Play')).toBeVisible();
  await button(page, 'This run so far').click();
  await expect(text).toHaveValue(/^phase 1\nat [\d.]+ s phase 2\nat [\d.]+ s crash n3\n$/);
});

test('only a message that is held or delayed can be released', async ({ page }) => {
  await open(page);
  await page.locator('.layer-dots .dot').first().dispatchEvent('click');
  await expect(button(page, 'Release')).toBeDisabled();
  await button(page, 'Delay').click();
  await inject(page, 'Release');
  await expect(page.getByRole('alert')).toBeHidden();
});

test('a node is drained, and returns to service', { tag: '@nightly' }, async ({ page }) => {
  await open(page, '?speed=1');
  await select(page, 'node:1');
  await button(page, 'More…').click();
  await button(page, 'Drain').click();
  const label = page.locator('svg').getByText('drained', { exact: true });
  await expect(label).toBeVisible();
  await expect(page.locator('#headline')).toHaveText('n1 is drained, and can be switched off.');
  await inject(page, 'Undrain');
  await expect(label).toBeHidden();
});
