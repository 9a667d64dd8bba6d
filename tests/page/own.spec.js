// The user's own scripts: captions, saved scenarios, links and files; and what survives a reload.

import { readFile } from 'node:fs/promises';
import { createServer } from 'node:http';

import { test as plain } from '@playwright/test';

import {
  button,
  columnOf,
  digest,
  expect,
  inject,
  open,
  openTab,
  reachPhase,
  runPhases,
  select,
  test,
} from './scope.js';

/** @import { Page } from '@playwright/test' */

const SCRIPT = `title "A short crash"
phase 1
say "n1 leads **everything**"
after 100 ms crash n1
say "Nobody leads <b>now</b>"
wait 200 ms
`;
const LAST = 'Nobody leads <b>now</b>';

/**
 * Types a script.
 * @param {Page} page
 * @param {string} text
 */
async function type(page, text) {
  await openTab(page, 'Script');
  await page.getByRole('textbox', { name: 'Script' }).fill(text);
}

/**
 * Saves a script as a scenario.
 * @param {Page} page
 * @param {string} text
 */
async function saveScenario(page, text) {
  await type(page, text);
  await button(page, 'Save as a scenario').click();
}

/**
 * Waits for the end of the script.
 * @param {Page} page
 */
async function expectEnd(page) {
  await expect(page.locator('#headline')).toHaveText(LAST);
  await expect(button(page, 'Play')).toBeVisible();
}

test('a script shows its captions, also when one goes back', { tag: '@nightly' }, async ({
  page,
}) => {
  await open(page);
  await type(page, SCRIPT);
  await button(page, 'Run it from the start').click();
  await expectEnd(page);
  await expect(button(page, 'What else can happen?')).toBeVisible();
  const headline = page.locator('#headline');
  await expect(page.locator('#captions a')).toHaveText(['n1 leads everything', LAST]);
  await page.locator('#captions a').first().click();
  await expect(headline).toHaveText('n1 leads everything');
  await expect(headline.locator('strong')).toHaveText('everything');
  await page.locator('#captions a').last().click();
  await expect(headline).toHaveText(LAST);
  // To the start of the run, and to its end.
  await page.locator('#cursor').focus();
  await page.keyboard.press('Home');
  await expect(headline).toHaveText('A short crash');
  await page.keyboard.press('End');
  await expect(headline).toHaveText(LAST);

  await type(page, `phase 1\nsay "${'x'.repeat(121)}"`);
  await button(page, 'Run it now').click();
  await expect(page.locator('#script-problem')).toHaveText(
    'Nothing was run. Line 2: a caption can have at most 120 characters, and this one has 121.',
  );
});

test('a scenario is saved, opened, changed and deleted', { tag: '@nightly' }, async ({ page }) => {
  await open(page);
  await saveScenario(page, 'crash n1');
  const problem = page.locator('#script-problem');
  await expect(problem).toContainText('Not saved. Begin the script with a title');
  await saveScenario(page, SCRIPT);
  await expect(page.locator('#notice')).toContainText('Saved');
  await page.reload();
  await expect(page.locator('body')).toHaveAttribute('data-ready', 'true');

  await button(page, 'Scenarios').click();
  await page.getByRole('link', { name: /^A short crash/ }).click();
  await expectEnd(page);
  await expect(page).toHaveURL(/#script=[\w-]+$/);
  await button(page, 'Scenarios').click();
  const card = page.getByRole('link', { name: /^A short crash/ });
  await expect(card).toHaveAttribute('aria-current', 'true');
  await expect(page.getByRole('link', { name: /^The four phases/ })).not.toHaveAttribute(
    'aria-current',
  );

  await button(page, 'Change A short crash').click();
  await expect(page.getByRole('textbox', { name: 'Script' })).toHaveValue(SCRIPT);
  await saveScenario(page, `${SCRIPT}heal`);
  await expect(problem).toContainText('There is a scenario "A short crash" already');
  await button(page, 'Save as a scenario').click();
  await expect(problem).toHaveText('');
  await button(page, 'Scenarios').click();
  await expect(card).toHaveCount(1);
  await button(page, 'Delete A short crash').click();
  await expect(card).toHaveCount(0);
  await page.getByRole('dialog').getByRole('button', { name: 'Undo' }).click();
  await expect(card).toHaveCount(1);
  await button(page, 'Delete A short crash').click();
  await page.keyboard.press('Escape');
  await button(page, 'Scenarios').click();
  await expect(page.locator('#gallery-list .own')).toHaveCount(0);
});

test('a shared script finds the violation that it was written for', { tag: '@nightly' }, async ({
  page,
}) => {
  const script = `write 42 1
wait 100 ms
set_clock n2 offset_ns=5s drift_ppm=0
set_clock n3 offset_ns=5s drift_ppm=0
isolate n1
wait 50 ms
write 42 2
wait 1500 ms
read 42
wait 3 s`;
  await open(page, '?speed=100#scenario=stale-lease-read');
  await type(page, script);
  await button(page, 'Copy as a link').click();
  await expect(page.locator('#notice')).toContainText('Link copied');
  const link = await page.evaluate(() => navigator.clipboard.readText());
  await open(page, `?speed=100${new URL(link).hash}`);
  // Only the fragment has changed, so the page shows the scenario until it has read the link.
  await openTab(page, 'Script');
  const box = page.getByRole('textbox', { name: 'Script' });
  await expect(box).toHaveValue(/option read_policy = lease\n/);
  await expect(page.getByTestId('safety')).toContainText('Violation');
  const text = await box.inputValue();

  await open(page);
  await type(page, text);
  await button(page, 'Run it now').click();
  await expect(page.locator('#script-problem')).toContainText('run the script from the start');
  await button(page, 'Run it from the start').click();
  await expect(page.getByTestId('safety')).toContainText('Violation');
});

test('the page pauses at a line that misses its time, and can go on', async ({ page }) => {
  await open(page);
  await type(page, `at 1 s pause n2 for 2 s\nat 2 s crash n1\nsay "${LAST}"\nwait 200 ms`);
  await button(page, 'Run it from the start').click();
  await expect(page.locator('#problem')).toContainText('Line 2: it cannot run at 2.000000 s');
  await expect(page.locator('#headline')).not.toHaveText(LAST);
  await button(page, 'Play').click();
  await expectEnd(page);
  const end = await digest(page);
  await page.reload();
  await expectEnd(page);
  expect(await digest(page)).toBe(end);
});

test('a browser that stores nothing says so', async ({ page }) => {
  await page.addInitScript(() => {
    Storage.prototype.setItem = () => {
      throw new DOMException('full', 'QuotaExceededError');
    };
  });
  await open(page);
  await saveScenario(page, SCRIPT);
  await expect(page.locator('#script-problem')).toHaveText(
    'Not saved. The storage of this browser is full: delete a scenario, or save this one as a file.',
  );
});

test('a script travels as a link and as a file', { tag: '@nightly' }, async ({ page }) => {
  await open(page);
  await type(page, SCRIPT);
  await button(page, 'Copy as a link').click();
  await expect(page.locator('#notice')).toContainText('Link copied');
  const link = await page.evaluate(() => navigator.clipboard.readText());
  expect(link.length).toBeLessThan(SCRIPT.length + 100);
  const download = page.waitForEvent('download');
  await page.locator('#script-file').click();
  const file = await download;
  expect(file.suggestedFilename()).toBe('a-short-crash.txt');
  const text = (await readFile(await file.path())).toString();
  expect(text).toBe(SCRIPT);

  await open(page, `?speed=100${new URL(link).hash}`);
  await expectEnd(page);
  const last = await digest(page);
  await open(page);
  await page.evaluate((text) => {
    const data = new DataTransfer();
    data.items.add(new File([text], 'a.txt'));
    document.body.dispatchEvent(new DragEvent('drop', { dataTransfer: data, bubbles: true }));
  }, text);
  await expectEnd(page);
  await expect(page.getByTestId('digest')).toHaveText(last);

  await open(page, '#script=damaged');
  await expect(page.locator('#problem')).toContainText('The script in this link is damaged');
  await expect(page.locator('body')).toHaveAttribute('data-phase', '1');
});

plain('a script is read from an address that allows it, and no other', async ({ page }) => {
  /** @type {string[]} */
  const requests = [];
  const server = createServer((request, response) => {
    const { url = '' } = request;
    requests.push(url);
    if (!url.startsWith('/closed')) response.setHeader('access-control-allow-origin', '*');
    response.setHeader('content-type', url.endsWith('.html') ? 'text/html' : 'text/plain');
    response.end(url.startsWith('/long') ? `# ${'x'.repeat(200_000)}` : SCRIPT);
  });
  await new Promise((resolve) => server.listen(0, '127.0.0.1', () => resolve(null)));
  const { port } = /** @type {import('node:net').AddressInfo} */ (server.address());
  const at = (/** @type {string} */ path) => `http://127.0.0.1:${port}${path}`;
  const ask = (/** @type {string} */ path) => `?speed=100&script=${encodeURIComponent(at(path))}`;
  try {
    await open(page, ask('/a,b.txt?c=d'));
    await expectEnd(page);
    await expect(page).toHaveURL(/\?speed=100&script=http/);
    const other = await page.evaluate(
      (url) => fetch(url).then(String, (error) => error.name),
      at('/other.txt'),
    );
    expect(other).toBe('TypeError');
    expect(requests).toEqual(['/a,b.txt?c=d']);
    await button(page, 'Reset').click();
    await reachPhase(page, 1);
    await expect(page).toHaveURL(/\?speed=100$/);

    for (const [path, reason] of /** @type {const} */ ([
      ['/closed.txt', 'does not allow other pages to load it'],
      ['/page.html', 'it is not a text file, but text/html'],
      ['/long.txt', 'it is longer than 100 KB'],
    ])) {
      await open(page, ask(path));
      await expect(page.locator('#problem')).toContainText(reason);
      await expect(page.locator('body')).toHaveAttribute('data-phase', '1');
    }
    await open(page, '?speed=100&script=no/such/file.txt');
    await expect(page.locator('#problem')).toContainText('its host responds with 404');
  } finally {
    server.close();
  }
});

test('a reload keeps the run, its branches and the script', { tag: '@nightly' }, async ({
  page,
}) => {
  await open(page);
  await runPhases(page, 2);
  await select(page, 'node:2');
  await inject(page, 'Crash');
  await expect(columnOf(page, 2)).toHaveText('n2 down');
  await expect(button(page, 'Play')).toBeVisible();
  await page.keyboard.press('Control+z');
  const branches = page.getByTestId('branches').getByRole('listitem');
  await expect(branches).toHaveCount(2);
  await type(page, '# not ready yet');
  const before = await digest(page);
  await page.reload();
  await expect(page.locator('body')).toHaveAttribute('data-ready', 'true');
  await expect(page.getByTestId('digest')).toHaveText(before);
  await expect(page.locator('body')).toHaveAttribute('data-phase', '2');
  await expect(branches).toHaveCount(2);
  await openTab(page, 'Script');
  await expect(page.getByRole('textbox', { name: 'Script' })).toHaveValue('# not ready yet');
  await page.reload();
  await expect(page.getByTestId('digest')).toHaveText(before);

  // Another address, and another tab, have their own run.
  await open(page, '?seed=8');
  await expect(page.locator('#seed')).toHaveText('8');
  await expect(page.locator('body')).toHaveAttribute('data-phase', '1');
  await button(page, 'Reset').click();
  await reachPhase(page, 1);
  const fresh = await digest(page);
  await page.reload();
  await expect(page.getByTestId('digest')).toHaveText(fresh);
});

test('a reload in the middle of a scenario goes on from there', { tag: '@nightly' }, async ({
  page,
}) => {
  await open(page, '?speed=1#scenario=leader-crash');
  await expect(columnOf(page, 1)).toHaveText('n1 down');
  await page.reload();
  await expect(page.locator('body')).toHaveAttribute('data-ready', 'true');
  await expect(columnOf(page, 1)).toHaveText('n1 down');
  await button(page, 'Play').click();
  await expect(page.locator('#headline')).toHaveText(/^Another node took over/);
});

test('what one does by hand becomes a script with short times, which can be changed', async ({
  page,
}) => {
  await open(page);
  const editor = page.getByRole('textbox', { name: 'Script' });
  await openTab(page, 'Script');
  await button(page, 'This run so far').click();
  await expect(editor).toHaveValue('phase 1\n');
  // The script keeps following the run until the user edits it.
  await button(page, 'Crash n3').click();
  await expect(editor).toHaveValue(/^phase 1\nat \d\.\d{1,3} s crash n3\n$/);
  await page.getByLabel('Commands, each with an example').selectOption('restart n1');
  await button(page, 'Insert this line').click();
  await expect(editor).toHaveValue(/crash n3\nrestart n1\n$/);
});

test('the first events are listed again when one goes back over thousands', {
  tag: '@nightly',
}, async ({ page }) => {
  await open(page);
  const flapping = 'isolate n5\nwait 5 ms\nheal_node n5\nwait 5 ms\n'.repeat(240);
  await type(page, `${flapping}say "The end"`);
  await button(page, 'Run it from the start').click();
  await expect(page.locator('#headline')).toHaveText('The end');
  await openTab(page, 'Events');
  await expect(page.locator('#events')).not.toContainText('n1 started');
  await page.getByRole('slider').press('Home');
  await expect(page.locator('#events')).toContainText('n1 started');
});

test('a script can begin with a later phase', async ({ page }) => {
  await open(page);
  await type(page, 'phase 2');
  await button(page, 'Run it from the start').click();
  await reachPhase(page, 2);
  await expect(page.getByRole('alert')).toBeHidden();
});
