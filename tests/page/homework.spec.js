// Homework, from the teacher's file to the table of marks.

import { readFileSync } from 'node:fs';

import { expectAccessible } from './axe.js';
import { button, expect, open, test } from './scope.js';

/** @import { Page } from '@playwright/test' */

const MANUAL = readFileSync(new URL('../../docs/homework.md', import.meta.url), 'utf8');
const [, SHEET = ''] = /````markdown\n(.*?)````/s.exec(MANUAL) ?? [];

/** @type {(page: Page, files: Record<string, string>) => Promise<void>} */
const openFiles = (page, files) =>
  page.locator('#open-file').setInputFiles(
    Object.entries(files).map(([name, text]) => ({
      name,
      mimeType: 'text/plain',
      buffer: Buffer.from(text),
    })),
  );

/** @type {(page: Page, name: string) => Promise<string>} */
async function download(page, name) {
  const file = page.waitForEvent('download');
  await button(page, name).click();
  return readFileSync(await (await file).path(), 'utf8');
}

/** @type {(page: Page, name: string) => Promise<void>} */
async function begin(page, name) {
  await page.getByLabel('Your name').fill(name);
  await button(page, 'Begin').click();
}

test('a teacher hands out a link, and marks what comes back against the file', async ({ page }) => {
  await open(page, '?speed=10');
  await openFiles(page, { 'sheet.md': SHEET });
  await expect(page.locator('#article h2')).toHaveText('Sheet 1: elections');
  await expect(page).toHaveURL(/#script=/);

  await open(page, `?speed=10${new URL(page.url()).hash}`);
  await expect(page.locator('#script-text')).not.toHaveValue(/elect shard_a/);
  await begin(page, '=Ünal');
  await page.getByRole('checkbox', { name: 'n2' }).check();
  await expectAccessible(page);
  await button(page, 'Next').click();
  const verdict = page.getByTestId('verdict');
  const moves = [
    'Build a wall between n3 and n4',
    'Time out n3',
    'Time out n4',
    'Remove the wall between n3 and n4',
    'Time out n3',
  ];
  for (const [i, name] of moves.entries()) {
    await button(page, name).click();
    await expect(verdict).toContainText(`${i + 1} move`);
    await button(page, 'Play').waitFor();
  }
  await expect(verdict).toContainText('Solved');

  // The work outlasts the tab, and each exercise keeps its own.
  await open(page, new URL(page.url()).search + new URL(page.url()).hash);
  await expect(page.getByRole('checkbox', { name: 'n2' })).toBeChecked();
  await button(page, 'Cause a split vote, and then let n3 win.').click();
  await expect(verdict).toContainText('Solved in 5 moves');
  await button(page, 'Start again').click();
  await expect(page.locator('#article')).toContainText('You will hand in your earlier solution');
  const link = await download(page, 'Save my file');

  await open(page, new URL(link).hash);
  const status = page.locator('#marking [role=status]');
  await expect(status).toHaveText('Choose your own file of the homework.');
  await open(page);
  await openFiles(page, { 'sheet.md': SHEET });
  await expect(page.locator('#article')).toBeVisible();
  const edited = SHEET.replace('won on n3', 'won on n2');
  await openFiles(page, { 'a.txt': link, 'cut.txt': link.slice(0, -40), 'sheet.md': edited });
  await expect(status).toContainText('Marked against sheet.md: 3.');
  await expect(page.locator('#marking tbody tr')).toHaveCount(3);
  await expectAccessible(page);
  const csv = await download(page, 'Save as CSV');
  expect(csv).toMatch(/^"'=Ünal","[12]","[01]","1","","a.txt, [^"]+ UTC"\r$/m);
  expect(csv).toContain('"Its link is damaged, or cut off.","cut.txt"');
  expect(csv).toContain('"It has no link of a submission.","sheet.md"');
});

test('a reader checks their answers to the sheet of the course', { tag: '@nightly' }, async ({
  page,
}) => {
  await open(page, '?speed=10#scenario=sheet');
  await begin(page, 's1');
  await page.getByRole('button', { name: /is about to win term 4/ }).click();
  await expect(page.getByRole('group', { name: /^5\./ })).toBeVisible();
  for (const name of ['n2', 'n5']) await page.getByRole('checkbox', { name }).check();
  await button(page, 'Check my answers').click();
  await expect(page.locator('#marking [role=status]')).toHaveText('You have 1 of 10 points.');
  await expect(page.locator('#marking li').nth(4)).toContainText(/^Right.*n3 has no entry 4/);
});
