// Time: steps, the timeline, branches, Reset, links, and the causes of events.

import {
  button,
  columnOf,
  digest,
  expect,
  inject,
  open,
  openTab,
  PLACEMENT,
  placement,
  reachPhase,
  runPhases,
  select,
  sharedLink,
  test,
  timeOf,
} from './scope.js';
import { expectAllWaysOut, newProfile } from './screen.js';

/** @param {import('@playwright/test').Page} page */
const position = async (page) => ({
  time: await page.locator('#time').textContent(),
  step: await page.locator('#steps').textContent(),
  digest: await digest(page),
});

/**
 * Clicks, and waits until the digest has changed.
 * @param {import('@playwright/test').Page} page
 * @param {string} name of a button
 */
async function clickAndMove(page, name) {
  const before = await digest(page);
  await inject(page, name);
  await expect(page.getByTestId('digest')).not.toHaveText(before);
}

test('a step back restores time and digest', async ({ page }) => {
  await open(page);
  await runPhases(page, 1);
  const start = await digest(page);
  await button(page, 'Step forward').click();
  await expect(page.getByTestId('digest')).not.toHaveText(start);
  const first = await position(page);
  await button(page, 'Step forward').click();
  await expect(page.getByTestId('digest')).not.toHaveText(first.digest);
  const second = await position(page);
  expect(second.step).not.toBe(first.step);
  await button(page, 'Step back').click();
  await expect(page.getByTestId('digest')).toHaveText(first.digest);
  await expect.poll(() => position(page)).toEqual(first);
  await button(page, 'Step forward').click();
  await expect(page.getByTestId('digest')).toHaveText(second.digest);
});

test('stepping back undoes a command, and stepping forward repeats it', async ({ page }) => {
  await open(page);
  await runPhases(page, 1);
  await select(page, 'node:3');
  await inject(page, 'Crash');
  await expect(columnOf(page, 3)).toHaveText('n3 down');
  for (const _ of [1, 2, 3]) await button(page, 'Step forward').click();
  await page.locator('#cursor').focus();
  await page.keyboard.press('ArrowLeft');
  await expect(columnOf(page, 3)).toHaveText('n3');
  await page.keyboard.press('ArrowRight');
  await page.keyboard.press('ArrowRight');
  await expect(columnOf(page, 3)).toHaveText('n3 down');
});

test('the timeline goes back to the start and to the end again', async ({ page }) => {
  await open(page);
  await runPhases(page, 2);
  const after = await digest(page);
  await page.locator('#cursor').focus();
  await page.keyboard.press('Home');
  await expect(page.locator('#time')).toHaveText('0.000 s');
  await page.keyboard.press('End');
  await expect(page.getByTestId('digest')).toHaveText(after);
  await expect.poll(() => placement(page)).toEqual(PLACEMENT[2]);
});

test('the run plays on from the end of an earlier phase', async ({ page }) => {
  await open(page);
  await runPhases(page, 2);
  await page.getByRole('button', { name: /One hot shard$/ }).click();
  await expect(page.locator('body')).toHaveAttribute('data-phase', '1');
  const endNs = await timeOf(page);
  await button(page, 'Play').click();
  await expect.poll(() => timeOf(page)).toBeGreaterThan(endNs + 1e9);
});

test('Reset starts again with the same seed', async ({ page }) => {
  await open(page, '?seed=11&speed=100');
  const start = await digest(page);
  await runPhases(page, 2);
  await button(page, 'Reset').click();
  await expect(page.locator('body')).toHaveAttribute('data-phase', '1');
  await expect(page.getByTestId('digest')).toHaveText(start);
  await expect(page.locator('#seed')).toHaveText('11');
});

test('Reset ends a drag of the slider, and clears what was shown of the old run', async ({
  page,
}) => {
  await open(page);
  const start = await digest(page);
  await runPhases(page, 2);
  await select(page, 'node:2');
  await openTab(page, 'Script');
  await page.getByRole('textbox', { name: 'Script' }).fill('crush n1');
  await button(page, 'Run it now').click();
  const fault = page.locator('#script-problem');
  await expect(fault).toContainText('Nothing was run');
  await page.evaluate(() => {
    const cursor = /** @type {HTMLInputElement} */ (document.getElementById('cursor'));
    for (const ns of [1e9, 5e8]) {
      cursor.value = String(ns);
      cursor.dispatchEvent(new Event('input'));
    }
    document.getElementById('reset')?.click();
  });
  await expect(fault).toBeEmpty();
  await expect(page.locator('#tools')).toBeHidden();
  await button(page, 'Step forward').click();
  await expect(page.getByTestId('digest')).not.toHaveText(start);
  await button(page, 'Step back').click();
  await expect(page.getByTestId('digest')).toHaveText(start);
});

test('a shared link opens the run with the same digest', async ({ page }) => {
  await open(page);
  await runPhases(page, 2);
  await select(page, 'node:2');
  await inject(page, 'Isolate');
  await button(page, 'Step forward').click();
  await expect(columnOf(page, 2)).toHaveText('n2 isolated');
  const link = await sharedLink(page);
  const shared = await digest(page);
  await page.goto('about:blank');
  await page.goto(link);
  await expect(page.locator('body')).toHaveAttribute('data-ready', 'true');
  await expect(page.getByTestId('digest')).toHaveText(shared);
  await expect(columnOf(page, 2)).toHaveText('n2 isolated');
  // Once the run moves on, the address no longer holds it.
  await button(page, 'Step forward').click();
  await expect.poll(() => page.evaluate(() => location.hash)).toBe('');
});

test('a link opens at the shared moment, and later events follow', async ({ page }) => {
  await open(page);
  await runPhases(page, 2);
  await select(page, 'node:3');
  await clickAndMove(page, 'Crash');
  for (const _ of [1, 2, 3]) await clickAndMove(page, 'Step forward');
  const last = await digest(page);
  for (const _ of [1, 2]) await clickAndMove(page, 'Step back');
  const here = await position(page);
  const link = await sharedLink(page);

  await page.goto('about:blank');
  await page.goto(link);
  await expect(page.getByTestId('digest')).toHaveText(here.digest);
  await expect.poll(() => position(page)).toEqual(here);
  await expect(page.locator('#inspector-title')).toContainText('n3');
  for (const _ of [1, 2]) await clickAndMove(page, 'Step forward');
  await expect.poll(() => digest(page)).toBe(last);
});

test('the Compare panel shows how two branches differ', async ({ page }) => {
  await open(page);
  await runPhases(page, 2);
  await openTab(page, 'Compare');
  const compare = page.locator('#panel-compare');
  await expect(compare).toContainText('give a different command to create a branch');
  await select(page, 'node:1');
  await clickAndMove(page, 'Crash');
  await clickAndMove(page, 'Step forward');
  await page.keyboard.press('Control+z');
  await expect(page.getByTestId('branches').getByRole('listitem')).toHaveCount(2);
  const first = compare.getByRole('table', { name: 'Differences' }).locator('tbody tr').first();
  await expect(first).toContainText('n1 crashed');
  await expect(first.getByRole('cell').first()).toHaveText('–');
  await expect(compare).toContainText(/There: unavailable since [\d.]+ s/);
});

test('a run is compared with another seed', async ({ page }) => {
  await open(page);
  await runPhases(page, 2);
  await select(page, 'node:1');
  await clickAndMove(page, 'Crash');
  await openTab(page, 'Compare');
  const compare = page.locator('#panel-compare');
  await button(page, 'Another seed').click();
  await expect(compare).toContainText('seed 8');
  // The other run continues until a new leader is elected. Events that this run may still reach are no difference.
  await expect(compare).toContainText(/There: unavailable for \d\.\d+\ss/);
  const differences = compare.getByRole('table', { name: 'Differences' });
  await expect(differences).toContainText('n1 crashed');
  await expect(differences).not.toContainText('campaigns for shard_a');
  const ranges = compare.getByRole('table', { name: 'Unavailable for' });
  await expect(ranges.getByRole('row', { name: '1–100' })).toHaveText(/not yet\d\.\d+\ss$/);
});

test('a comparison says of each run only what happened in it', { tag: '@nightly' }, async ({
  page,
}) => {
  const rows = page.locator('#panel-compare tbody tr');
  const successors = rows.filter({ hasText: /n[23] leads/ });
  // Looks for two consecutive seeds with which different nodes take over.
  for (let seed = 7; seed < 27 && (await successors.count()) !== 2; seed += 1) {
    await open(page, `?speed=100&seed=${seed}`);
    await select(page, 'node:1');
    await inject(page, 'Isolate');
    await button(page, 'Play').click();
    await expect.poll(() => timeOf(page)).toBeGreaterThan(5e9);
    await button(page, 'Pause').click();
    await openTab(page, 'Compare');
    await button(page, 'Another seed').click();
    await expect(successors).not.toHaveCount(0);
  }
  const isN2 = (await placement(page)).shard_a?.split(' ')[1] === 'L';
  const [own, other] = isN2 ? ['n2', 'n3'] : ['n3', 'n2'];
  await expect(rows.filter({ hasText: `${other} leads` })).toHaveText(/leads shard_a.*–\d/);
  await expect(rows.filter({ hasText: `${own} leads` })).toHaveText(/leads shard_a.*s–$/);
});

test('undo removes the last command, and keeps a branch with it', async ({ page }) => {
  await open(page);
  await runPhases(page, 2);
  const before = await digest(page);
  await select(page, 'node:1');
  await clickAndMove(page, 'Crash');
  await clickAndMove(page, 'Step forward');
  await page.keyboard.press('Control+z');
  await expect(page.getByTestId('digest')).toHaveText(before);
  await expect(columnOf(page, 1)).toHaveText('n1');
  const branches = page.getByTestId('branches').getByRole('listitem');
  await expect(branches).toHaveCount(2);
  await expect(branches.last()).toContainText('Without “Crash n1”');
  await clickAndMove(page, 'Step forward');
  await expect(columnOf(page, 1)).toHaveText('n1');
});

test('keys act on what has the focus, not behind a dialog, and say what they need', async ({
  page,
}) => {
  await open(page);
  await page.getByText('Tell me more').focus();
  await page.keyboard.press('Space');
  await expect(page.locator('#more-text')).toBeVisible();
  await expect(button(page, 'Play')).toBeVisible();
  await page.keyboard.press('k');
  await expect(page.locator('#notice')).toContainText('Select a node first');
  await button(page, 'Crash n3').click();
  await expect(columnOf(page, 3)).toHaveText('n3 down');
  for (const name of ['Help', 'Share']) {
    await button(page, name).click();
    await expect(page.locator(`#${name.toLowerCase()}-dialog`)).toBeVisible();
    await page.keyboard.press('Control+z');
    await page.keyboard.press('Escape');
  }
  // The answer to a later call comes after all earlier ones.
  await clickAndMove(page, 'Step forward');
  await expect(columnOf(page, 3)).toHaveText('n3 down');
  await page.keyboard.press('Control+z');
  await expect(columnOf(page, 3)).toHaveText('n3');
});

test('a held key acts once, and a held arrow stops when it is released', async ({ page }) => {
  await open(page, '?speed=1/1000');
  for (const _ of [1, 2]) await page.keyboard.down('Space');
  await page.keyboard.up('Space');
  await expect(button(page, 'Pause')).toBeVisible();
  await button(page, 'Pause').click();
  await expect(button(page, 'Play')).toBeVisible();
  const steps = async () =>
    Number((await page.locator('#steps').textContent())?.replace(/\D/g, ''));
  const before = await steps();
  await page.evaluate(() => {
    const key = { key: 'ArrowRight', bubbles: true, cancelable: true };
    for (let i = 0; i < 50; i += 1)
      document.body.dispatchEvent(new KeyboardEvent('keydown', { ...key, repeat: i > 0 }));
  });
  await expect.poll(steps).toBe(before + 1);
});

test('a number key runs the phases up to it', async ({ page }) => {
  await open(page);
  await page.keyboard.press('2');
  await reachPhase(page, 2);
});

test('a command in the past opens a branch, and the old branch stays', async ({ page }) => {
  await open(page);
  await runPhases(page, 2);
  // The timeline has no room for the mark of a fault right beside those of the split.
  await button(page, 'Play').click();
  await expect.poll(() => timeOf(page)).toBeGreaterThan(3e9);
  await button(page, 'Pause').click();
  await expect(button(page, 'Play')).toBeVisible();
  await select(page, 'node:1');
  await clickAndMove(page, 'Crash');
  for (const _ of [1, 2, 3]) await clickAndMove(page, 'Step forward');
  const first = await digest(page);
  const branches = page.getByTestId('branches').getByRole('listitem');
  await expect(branches).toHaveCount(0);

  await page.locator('#cursor').focus();
  await page.keyboard.press('ArrowLeft');
  await expect(columnOf(page, 1)).toHaveText('n1');
  await select(page, 'node:2');
  await inject(page, 'Isolate');
  await expect(columnOf(page, 2)).toHaveText('n2 isolated');
  await expect(branches).toHaveCount(2);
  await expect(branches.nth(1)).toHaveAttribute('aria-current', 'true');
  await expect(branches.nth(1)).toContainText('n2');
  await expect(page.locator('#timeline .mark.fault')).toHaveCount(1);
  await clickAndMove(page, 'Step forward');
  const second = await digest(page);

  await branches.nth(0).getByRole('button').first().click();
  await expect(page.getByTestId('digest')).toHaveText(first);
  await expect(columnOf(page, 1)).toHaveText('n1 down');
  await expect(columnOf(page, 2)).toHaveText('n2');
  await branches.nth(1).getByRole('button').first().click();
  await expect(page.getByTestId('digest')).toHaveText(second);

  page.once('dialog', (dialog) => dialog.accept('A lonely follower'));
  await button(page, `Rename ${await branches.nth(1).locator('b').textContent()}`).click();
  await expect(branches.nth(1)).toContainText('A lonely follower');
  await branches.nth(0).getByRole('button').first().click();
  await button(page, 'Delete A lonely follower').click();
  await expect(branches).toHaveCount(0);
  await expect(page.getByTestId('digest')).toHaveText(first);
});

test('stepping back works after a minute of a run', { tag: '@nightly' }, async ({ page }) => {
  await open(page, '?speed=100');
  await runPhases(page, 4);
  await button(page, 'Play').click();
  // In three waits, because a busy machine plays this barely faster than real time.
  for (const ns of [20e9, 40e9, 60e9]) await expect.poll(() => timeOf(page)).toBeGreaterThan(ns);
  await button(page, 'Pause').click();
  await expect(button(page, 'Play')).toBeVisible();
  // A pause may come between two steps, so the time can differ.
  const { step, digest } = await position(page);
  for (const _ of [1, 2, 3, 4]) await clickAndMove(page, 'Step back');
  for (const _ of [1, 2, 3, 4]) await clickAndMove(page, 'Step forward');
  await expect.poll(() => position(page)).toMatchObject({ step, digest });
});

test('a link replaces a running run, more than once', async ({ page }) => {
  await open(page, '?seed=11&speed=100');
  await runPhases(page, 1);
  const link = await sharedLink(page);
  const shared = await digest(page);
  for (const _ of [1, 2]) {
    await button(page, 'Play').click();
    await expect.poll(() => page.evaluate(() => location.hash)).toBe('');
    await page.evaluate((hash) => {
      location.hash = hash;
    }, new URL(link).hash);
    await expect(page.getByTestId('digest')).toHaveText(shared);
    await expect(button(page, 'Play')).toBeVisible();
  }
  await button(page, 'Reset').click();
  await expect(page.locator('#seed')).toHaveText('11');
});

test('Play during the start of a scenario still stops at its violation', async ({ page }) => {
  await open(page, '?speed=1');
  await page.evaluate(() => {
    location.hash = '#scenario=stale-lease-read';
    document.getElementById('play')?.click();
  });
  await expect(page.getByTestId('safety')).toHaveText(/^violation/i);
  await expect(button(page, 'Play')).toBeVisible();
  const here = (await page.getByTestId('time').textContent()) ?? '';
  await expect(page.locator('#violation .soft')).toContainText(`${here} ·`);
});

test('the run as a script does the same again, at rounded times', { tag: '@nightly' }, async ({
  page,
}) => {
  await open(page);
  await runPhases(page, 2);
  await select(page, 'node:3');
  await clickAndMove(page, 'Crash');
  const time = page.getByTestId('time');
  const crashedMs = Math.ceil((await timeOf(page)) / 1e6);
  await openTab(page, 'Script');
  await page.locator('#script-of-run').click();
  await expect(page.locator('#script-text')).toHaveValue(
    new RegExp(`^phase 1\\nat [\\d.]+ s phase 2\\nat ${crashedMs / 1000} s crash n3\\n$`),
  );
  // An edited script is not overwritten. The reset keeps the old run from being mistaken for the new one.
  await page.locator('#script-text').press('End');
  await page.locator('#script-text').press('Enter');
  await button(page, 'Reset').click();
  await expect(columnOf(page, 3)).toHaveText('n3');
  await page.locator('#script-restart').click();
  await expect(columnOf(page, 3)).toHaveText('n3 down');
  await expect(button(page, 'Play')).toBeVisible();
  await expect(time).toHaveAttribute('data-ns', String(crashedMs * 1e6));
});

test('pressing an event goes to its moment and lists its causes', async ({ page }) => {
  await open(page);
  await runPhases(page, 2);
  await openTab(page, 'Events');
  const line = page.locator('#events > li', { hasText: /split shard_a/ }).first();
  await line.getByRole('button').click();
  const causes = line.getByRole('list', { name: 'What it came from' }).getByRole('listitem');
  await expect(causes.last()).toContainText(/a command was given|had waited|a timer/);
  await expect.poll(() => causes.count()).toBeGreaterThan(1);
  await expect(line).toContainText('Inferred from messages and timers');
  const at = Number((await line.locator('b').first().textContent()) ?? '') * 1e9;
  const now = await timeOf(page);
  expect(Math.abs(now - at)).toBeLessThan(1e5);
  await expect(button(page, 'Play')).toBeVisible();
});

test('pressing a mark on the timeline goes to its moment', async ({ page }) => {
  await open(page);
  await runPhases(page, 4);
  const mark = page.locator('#timeline .phase').first();
  const said = (await mark.locator('title').textContent()) ?? '';
  await mark.locator('.tap').click();
  await expect(page.getByTestId('time')).toHaveText(said.split(' phase')[0] ?? '');
});

test('the Messages panel draws messages over time, and lists the causes of each', async ({
  page,
}) => {
  await open(page);
  await runPhases(page, 2);
  await openTab(page, 'Messages');
  const messages = page.getByRole('tabpanel', { name: 'Messages' });
  const drawn = messages.locator('.sent-message');
  await expect.poll(() => drawn.count()).toBeGreaterThan(10);
  await messages.getByLabel('Time shown').selectOption({ label: '5.0 ms' });
  await expect.poll(() => drawn.count()).toBeLessThan(20);
  await messages.getByLabel('Time shown').selectOption({ label: '50 ms' });
  await messages.getByRole('button', { name: /shard_a split on n2/ }).press('Enter');
  const causes = messages.getByRole('listitem');
  await expect(causes.last()).toContainText("n2 got n1's");
  // The causes are marked in the diagram, too.
  await expect.poll(() => messages.locator('.steps g').count()).toBeGreaterThan(1);
  await expect.poll(() => messages.locator('.sent-message.traced').count()).toBeGreaterThan(0);
});

test('the Messages panel zooms from the whole run to an election, and moves in time', async ({
  page,
}) => {
  await open(page, '#scenario=leader-crash&at=20s');
  await expect(page.getByTestId('time')).toHaveAttribute('data-ns', '20000000000');
  await openTab(page, 'Messages');
  const messages = page.getByRole('tabpanel', { name: 'Messages' });
  const shown = messages.getByLabel('Time shown');
  await shown.selectOption({ label: 'the whole run' });
  await expect(messages).toContainText('are hidden');
  await messages
    .getByRole('button', { name: /^election on n/ })
    .last()
    .press('Enter');
  await expect(messages.locator('.sent-message')).toHaveCount(0);
  await button(page, 'Go back to see them').click();
  await expect(messages.locator('.sent-message title', { hasText: /^vote/ })).not.toHaveCount(0);

  const firstTime = async () =>
    Number.parseFloat((await messages.locator('.times text').first().textContent()) ?? '');
  const [before, length] = [await firstTime(), Number(await shown.inputValue())];
  await messages.locator('.sequence').hover();
  await page.mouse.down();
  await page.mouse.move(1400, 700, { steps: 3 });
  await page.mouse.up();
  await expect.poll(firstTime).toBeLessThan(before);
  await messages.locator('.sequence').hover();
  await page.mouse.wheel(0, -600);
  await expect.poll(async () => Number(await shown.inputValue())).toBeLessThan(length / 2);
});

test('a link into the past has the later sentences, and its main button goes on to them', {
  tag: '@nightly',
}, async ({ page, browser }) => {
  await open(page);
  await runPhases(page, 4);
  await button(page, 'Crash n4').click();
  await button(page, 'Play').waitFor();
  await button(page, 'Previous sentence').click();
  await expect(page.locator('#next')).toContainText('Go on to the next sentence');
  await expectAllWaysOut(page, await newProfile(browser));
});
