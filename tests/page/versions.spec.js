// Links of earlier versions: they replay exactly only on the engine that made them, which a published page keeps in
// `v/…/`.

import { execFileSync } from 'node:child_process';
import { mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { digest, expect, open, test } from './scope.js';

/** The engine of the first published page, and a link that it made after the four phases and a crash. */
const ENGINE = 'e870c11a';
const LINK = readFileSync(new URL('link-of-e870c11a.txt', import.meta.url), 'utf8').trim();
const DIGEST = '4789f05ec3724507';

let folder = '';
const archive = fileURLToPath(new URL(`../../web/versions/${ENGINE}.tar.gz`, import.meta.url));

test.beforeAll(() => {
  folder = mkdtempSync(join(tmpdir(), 'shardscope-version-'));
  execFileSync('tar', ['--extract', '--gzip', '--file', archive, '--directory', folder]);
});
test.afterAll(() => rmSync(folder, { recursive: true }));

/**
 * Serves the page as `cargo xtask dist` publishes it, with these earlier versions.
 * @param {import('@playwright/test').Page} page
 * @param {string} versions
 */
async function publish(page, versions) {
  const isIndex = (/** @type {URL} */ { pathname }) => pathname === '/';
  await page.context().route(isIndex, async (route) => {
    const response = await route.fetch();
    const body = (await response.text()).replace('<body ', `<body data-versions="${versions}" `);
    await route.fulfill({ response, body });
  });
  await page.context().route(`**/v/${ENGINE}/**`, (route) => {
    const path = new URL(route.request().url()).pathname.split(`/${ENGINE}/`)[1] || 'index.html';
    return route.fulfill({ path: join(folder, path) });
  });
}

test('a link of an earlier version opens in that version, and reaches its digest', async ({
  page,
}) => {
  await publish(page, `00000001 ${ENGINE}`);
  await open(page, LINK);
  await expect(page.getByRole('alert').first()).toContainText('It is the same up to');
  await page.getByRole('link', { name: 'Open it there' }).click();
  await expect(page).toHaveURL(new RegExp(`/v/${ENGINE}/`));
  await expect(page.locator('body')).toHaveAttribute('data-ready', 'true');
  await expect.poll(() => digest(page)).toBe(DIGEST);
});

test('without that version, a link plays up to the first difference', async ({ page }) => {
  await publish(page, '00000001');
  await open(page, LINK);
  await expect(page.getByRole('alert').first()).toContainText('It is the same up to');
  await expect(page.getByRole('link', { name: 'Open it there' })).toBeHidden();
});
