// A user's application in the page. The tests use a small one from the crate openraft-simulator, run with SHOW.
// Only the nightly suite builds that crate.

import { execFile, spawn } from 'node:child_process';
import { mkdtemp } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { promisify } from 'node:util';

import { expect, test } from '@playwright/test';

import { button, openTab } from './scope.js';

/** @import { Browser, Page } from '@playwright/test' */

/** Cargo's arguments to run the test whose name follows. */
const TEST = [
  'test',
  '--package',
  'openraft-simulator',
  '--config=profile.dev.package.tokio.opt-level=2',
  '--test',
  'suite',
  '--',
  '--exact',
];

/** The functions that end a test's processes, and the errors of its pages. */
/** @type {(() => unknown)[]} */
let ends = [];
/** @type {string[]} */
let errors = [];

test.afterEach(async () => {
  // Pages close before their processes end: each call would fail afterwards.
  for (const end of ends.toReversed()) await end();
  const found = errors;
  [ends, errors] = [[], []];
  expect(found).toEqual([]);
});

/**
 * Starts a test of the application with `SHOW`, and opens its page.
 * @param {Browser} browser
 * @param {string} seed
 * @param {string} name
 */
async function show(browser, seed, name) {
  const { url, end } = await start(seed, name);
  ends.push(end);
  const page = await browser.newPage({ viewport: { width: 1440, height: 900 } });
  ends.push(() => page.close());
  page.on('pageerror', ({ message }) => errors.push(message));
  await page.goto(url);
  await expect(page.locator('body')).toHaveAttribute('data-ready', 'true');
  return page;
}

/**
 * @param {string} seed
 * @param {string} name
 * @returns {Promise<{ url: string, end(): void }>}
 */
function start(seed, name) {
  const child = spawn('cargo', [...TEST, name], {
    env: { ...process.env, SHOW: seed, SHOW_PORT: '0' },
    // The program that cargo starts ends with it.
    detached: true,
  });
  let text = '';
  return new Promise((resolve, reject) => {
    child.stderr.on('data', (data) => {
      text += data;
      const url = /http:\S+/.exec(text)?.[0];
      if (url) resolve({ url, end: () => process.kill(-(child.pid ?? 0)) });
    });
    child.on('exit', () => reject(new Error(text)));
  });
}

/** @param {Page} page */
const time = async (page) => Number.parseFloat((await page.locator('#time').textContent()) ?? '');

test('one crashes the leader of an application, goes back, and tries something else', {
  tag: '@nightly',
}, async ({ browser }) => {
  const page = await show(browser, '2', 'stores::the_usual_stores_pass');
  await expect(page.locator('.tagline')).toContainText('your application');
  const leader = await page.locator('.chip.leader').getAttribute('data-pick');
  await button(page, 'Break something').click();
  await expect(page.locator('#headline')).toContainText('No client can write');
  await expect(page.locator('.chip.leader')).not.toHaveAttribute('data-pick', leader ?? '');
  await expect(page.locator('#headline')).toContainText(/No client could write for .* took over/);

  await page.locator('#cursor').fill('3000000000');
  await expect.poll(() => time(page)).toBe(3);
  // The seed's own faults may have stopped some nodes.
  const power = page.getByRole('button', { name: /^Crash n\d$/ }).last();
  const node = await power.getAttribute('data-power');
  await power.click();
  await expect(page.locator('#branches li')).toHaveCount(2);
  // The headline may be about an outage that the seed's own faults have caused.
  await openTab(page, 'Events');
  await expect(page.locator('#events')).toContainText(
    new RegExp(`3\\.000\\d*\\D*n${node} crashed`),
  );
});

test('a branch that plays states no outcome, because that would be out of date', {
  tag: '@nightly',
}, async ({ browser }) => {
  const page = await show(browser, '2', 'stores::the_usual_stores_pass');
  const goBack = async () => {
    await page.locator('#cursor').fill('500000000');
    await expect.poll(() => time(page)).toBe(0.5);
  };
  await goBack();
  await page.getByRole('button', { name: 'Crash n2' }).click();
  await expect(page.locator('#branches li')).toHaveCount(2);
  await expect.poll(() => time(page)).toBeGreaterThan(0.5);
  await goBack();
  const outcome = page.locator('#branches li[aria-current] small');
  await button(page, 'Play').click();
  await expect(outcome).toHaveText('playing');
  await button(page, 'Pause').click();
  await expect(outcome).toContainText(/unavailable|no outage/);
});

test('the page stops playing when its test ends, and says why', { tag: '@nightly' }, async ({
  browser,
}) => {
  const page = await show(browser, '2', 'stores::the_usual_stores_pass');
  await button(page, 'Play').click();
  await expect(button(page, 'Pause')).toBeVisible();
  ends.shift()?.();
  await expect(page.getByText('Start it again with SHOW')).toBeVisible();
  await expect(button(page, 'Play')).toBeVisible();
});

test('requests, entries and events have the words of the application', { tag: '@nightly' }, async ({
  browser,
}) => {
  const page = await show(browser, '2', 'stores::the_usual_stores_pass');
  await expect(page.locator('.contents')).toContainText(/c\d \+= \d+/);
  await openTab(page, 'Events');
  await expect(page.locator('#events')).toContainText(/n\d leads the group in term \d\b/);
  expect(await page.locator('body').innerText()).not.toMatch(/shard_|\bkeys?\b/);
});

test('scripts and reruns with other seeds work', { tag: '@nightly' }, async ({ browser }) => {
  const page = await show(browser, '2', 'stores::the_usual_stores_pass');
  await openTab(page, 'Script');
  await page.locator('#script-text').fill('after 100 ms crash leader\nafter 2 s heal');
  await page.locator('#speed').selectOption('1');
  await button(page, 'Run it now').click();
  await expect(page.locator('#headline')).toContainText('took over');
  await openTab(page, 'Futures');
  await button(page, 'From the start').click();
  await expect(page.locator('#panel-futures [role="status"]')).toContainText('reruns');
});

test('a report has the faults of a seed as a test, and the settings of the application', {
  tag: '@nightly',
}, async ({ browser }) => {
  const page = await show(browser, '2', 'stores::the_usual_stores_pass');
  await openTab(page, 'Report');
  const report = page.locator('#panel-report');
  await expect(report).toContainText(/kv\(\)\.world\("[^"]+"\)\.repeat\(2, &\[\(\d+, Fault::/);
  await report.getByText('Try other settings').click();
  await expect(report.getByLabel('election_timeout_ms')).toHaveValue('150, 300');
  await openTab(page, 'Messages');
  const messages = page.getByRole('tabpanel', { name: 'Messages' });
  await messages.getByLabel('Time shown').selectOption({ label: 'the whole run' });
  await expect(messages).toContainText('are hidden');
  await expect(messages.getByRole('button', { name: /^election on n/ })).not.toHaveCount(0);
});

test('a failure opens from a file, without its test', { tag: '@nightly' }, async ({ browser }) => {
  const name = 'stores::a_forgotten_vote_is_found';
  const { stderr } = await promisify(execFile)('cargo', [...TEST, name, '--nocapture']);
  const page = await show(browser, /SHOW=(\d+)/.exec(stderr)?.[1] ?? stderr, name);
  await expect(page.locator('#violation')).toContainText(/The test fails at .* forgot its vote/);
  await expect(page.locator('#safety')).toContainText('No violation so far');
  await button(page, 'Share').click();
  const [download] = await Promise.all([
    page.waitForEvent('download'),
    page.getByRole('link', { name: 'Save the run as a page' }).click(),
  ]);
  // The run is now shown up to its failure.
  await page.keyboard.press('Escape');
  const file = join(await mkdtemp(join(tmpdir(), 'shardscope-')), 'run.html');
  await download.saveAs(file);
  const phone = await browser.newPage({ viewport: { width: 375, height: 667 } });
  ends.push(() => phone.close());
  await phone.goto(`file://${file}`);
  await expect(phone.locator('body')).toHaveAttribute('data-ready', 'true');
  await expect(phone.locator('.chip.leader').first()).toBeVisible();
  await expect(phone.locator('#next')).toContainText('See it fail');
  await phone.locator('#next').click();
  await expect(phone.locator('#violation')).toContainText('fails here');
  await button(phone, 'Show the event').click();
  await expect(phone.locator('#events .violation')).toBeInViewport({ ratio: 0.95 });

  await button(page, 'Go to the failure').click();
  await expect(page.locator('#violation')).toContainText(
    /fails here.* forgot its vote in a restart/,
  );
  // A failure is not an event, so it does not inherit the causes of the event before it.
  await button(page, 'Show the event').click();
  const failure = page.locator('#events .violation');
  await failure.getByRole('button').click();
  await expect(failure).toBeInViewport({ ratio: 0.95 });
  await expect(failure.locator('.causes')).toHaveCount(0);
  await expect(page.locator('#events .violation + li')).toContainText('has read its stores');
});
