// The Report panel: the impact of an outage, its cause, and what would have helped; on the page and as files.

import { readFile } from 'node:fs/promises';
import { pathToFileURL } from 'node:url';
import { button, expect, open, openTab, test } from './scope.js';

test('a report names the cause of an outage, and can be read without the page', async ({
  page,
}) => {
  await open(page);
  await button(page, 'Crash n1').click();
  await expect(page.locator('#headline')).toContainText('took over');
  await openTab(page, 'Report');
  const report = page.locator('#panel-report');
  await expect(report.getByRole('heading', { level: 2 })).toContainText(
    /^Keys 1–200 could not be written for [\d.]+\ss$/,
  );
  await expect(report).toContainText('n1 crashed');
  await button(page, 'Find the cause').click();
  await expect(report).toContainText('The cause is "crash n1"');
  await expect(report).toContainText('a leader transfer first');
  await expect(button(page, 'Cancel')).toBeHidden();
  await button(page, 'Step back').click();
  await button(page, 'Share').click();
  await Promise.all([page.waitForEvent('download'), button(page, 'Save as a handout').click()]);
  await expect(report).toContainText('The cause is "crash n1"');
  const title = (await report.getByRole('heading', { level: 2 }).textContent()) ?? '';

  const saved = page.waitForEvent('download');
  await button(page, 'Save as a page').click();
  const file = test.info().outputPath('report.html');
  await (await saved).saveAs(file);
  await page.goto(pathToFileURL(file).href);
  expect(await readFile(file, 'utf8')).toContain('kv().follow(seed, script)');
  await expect(page.getByRole('heading', { level: 1 })).toHaveText(title);
  await expect(page.getByRole('cell', { name: 'n1 crashed' })).toBeVisible();
});

test('a run without a failure has nothing to explain', async ({ page }) => {
  await open(page);
  await openTab(page, 'Report');
  const report = page.locator('#panel-report');
  await expect(report.getByRole('heading', { level: 2 })).toHaveText('No outage and no violation');
  await button(page, 'Find the cause').click();
  await expect(button(page, 'Cancel')).toBeHidden();
  await expect(report.getByRole('status')).toContainText('This run has no outage, long wait');
  await expect(report).not.toContainText('The cause');
});

test('settings are changed by hand, and the link of the report opens its run', {
  tag: '@nightly',
}, async ({ page }) => {
  await open(page);
  await button(page, 'Crash n1').click();
  await expect(page.locator('#headline')).toContainText('took over');
  await openTab(page, 'Report');
  const report = page.locator('#panel-report');
  await report.getByText('Try other settings').click();
  await report.getByLabel('heartbeat_ms').fill('soon');
  await button(page, 'Try these settings').click();
  await expect(page.locator('#problem')).toContainText('heartbeat_ms can be 200');
  await button(page, 'OpenRaft').click();
  await button(page, 'Try these settings').click();
  const median = (/** @type {string} */ name) =>
    report.getByRole('row', { name }).getByRole('cell').first();
  await expect(median('pre_vote = off')).toHaveText(/^\d+\sms$/);
  await expect(median('unchanged')).toHaveText(/^[\d.]+\ss$/);

  const copied = () => page.evaluate(() => navigator.clipboard.readText());
  await button(page, 'Copy the test for your application').click();
  await expect.poll(copied).toMatch(/^#\[test\].*at 2 s crash n1/s);
  await button(page, 'Copy as Markdown').click();
  await expect.poll(copied).toContain('#script=');
  const link = /<(http.*)>/.exec(await copied())?.[1];
  const title = (await report.getByRole('heading', { level: 2 }).textContent()) ?? '';
  await page.goto('about:blank');
  await page.goto(`${link}&at=20s`);
  await expect(page.locator('body')).toHaveAttribute('data-ready', 'true');
  await openTab(page, 'Report');
  await expect(report.getByRole('heading', { level: 2 })).toHaveText(title);
});
