// The page that `shardscope incident` saves for the flight recordings of real nodes.

import { execFile } from 'node:child_process';
import { mkdir, readdir, readFile, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { pathToFileURL } from 'node:url';
import { promisify } from 'node:util';
import { gunzipSync } from 'node:zlib';

import { expect, test } from '@playwright/test';

import { expectAccessible } from './axe.js';
import { openTab } from './scope.js';

const GOLDEN = join(import.meta.dirname, '../golden/flights');

/**
 * @param {import('@playwright/test').Page} page
 * @param {string} name of the recordings
 */
async function openIncident(page, name) {
  const folder = test.info().outputPath();
  await mkdir(folder, { recursive: true });
  for (const file of (await readdir(GOLDEN)).filter((one) => one.startsWith(`${name}-`)))
    await writeFile(
      join(folder, file.slice(0, -3)),
      gunzipSync(await readFile(join(GOLDEN, file))),
    );
  const saved = join(folder, 'page.html');
  const program = process.env.SHARDSCOPE_PROGRAM ?? '';
  await promisify(execFile)(program, ['incident', folder, '--save', saved]);
  await page.goto(pathToFileURL(saved).href);
}

test('it opens in the outage, with the ids of the application and times of day', async ({
  page,
}) => {
  await openIncident(page, 'node_zero');
  await expect(page.locator('#headline')).toContainText(
    /^Outage: no write completed for 5\.\d+.s; then n2 led\. Likely cause: the process of n0 ended/,
  );
  await openTab(page, 'Events');
  await expect(page.locator('#events li').first()).toHaveText(
    /02:37:01\.\d+ the process of n0 ended or froze/,
  );
  await openTab(page, 'Messages');
  // Inside, the nodes have the numbers 1 to 3.
  expect(await page.locator('body').innerText()).not.toContain('n3');
  await expectAccessible(page);
});

test('a violation comes first', async ({ page }) => {
  await openIncident(page, 'restart_with_empty_store');
  await expect(page.locator('#headline')).toContainText(
    'Violation: n2 came back with its log empty',
  );
  await expect(page.locator('.safety')).toContainText('Violation');
});
