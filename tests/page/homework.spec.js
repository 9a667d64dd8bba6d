// Homework, from the teacher's file to the table of marks.

import { readFileSync } from 'node:fs';
import { pathToFileURL } from 'node:url';
import { inflateRawSync } from 'node:zlib';

import { expectAccessible } from './axe.js';
import { button, expect, open, openTab, showEverything, test } from './scope.js';

/** @import { Page } from '@playwright/test' */

const MANUAL = readFileSync(new URL('../../docs/homework.md', import.meta.url), 'utf8');
const [, SHEET = ''] = /````markdown\n(.*?)````/s.exec(MANUAL) ?? [];
const stored = (/** @type {string} */ name) =>
  readFileSync(new URL(`stored/${name}`, import.meta.url), 'utf8');
/** Two questions, of which the first has the right answer n1, and the second No. */
const SHORT = `# Short

\`\`\`setup
homework
\`\`\`

## One

\`\`\`run
wait 100 ms # SECRET
\`\`\`

\`\`\`ask stop-1
Who leads?
- n1
  if leader n1
  A SECRET.
- n2
  if leader n2
\`\`\`

## Two

\`\`\`run
wait 20 ms
\`\`\`

\`\`\`ask
Does n3 lead?
- Yes
  if leader n3
- No
  if not leader n3
\`\`\`
`;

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
  await expect(page.locator('#article h2')).toHaveText('Sheet 1: elections', { timeout: 60_000 });
  await expect(page).toHaveURL(/#script=/);
  await page.getByText('For the teacher').click();
  await expect(page.locator('.teacher')).toContainText('All 32 variants work.');
  await expectAccessible(page);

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
  await expect(status).toHaveText(/^Choose your own file/);
  await button(page, 'Clear the rows').click();
  await openFiles(page, { 'sheet.md': SHEET });
  await expect(status).toContainText('Marked against sheet.md: 0.');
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

/** @type {(page: Page, text: string) => Promise<string>} returns the fragment of the link for students */
async function handOut(page, text) {
  await open(page);
  await openFiles(page, { 'sheet.md': text });
  await expect(page).toHaveURL(/#script=/);
  return new URL(page.url()).hash;
}

/** @type {(page: Page, name: string) => import('@playwright/test').Locator} */
const answer = (page, name) => page.getByRole('radio', { name, exact: true });

test('a student who hands in during their last move gets its effect', { tag: '@nightly' }, async ({
  page,
}) => {
  await open(page, '?speed=auto');
  await openFiles(page, { 'sheet.md': stored('homework-with-notes.txt') });
  await begin(page, 's1');
  await button(page, 'Let n2 lead.').click();
  await button(page, 'Time out n2').click();
  await openFiles(page, { 's1.txt': await download(page, 'Save my file') });
  await expect(page.locator('#marking tbody tr')).toContainText(/^s111s1.txt/);
});

test('a correction keeps the unchanged tasks, and a student never has a secret', async ({
  page,
  browser,
  baseURL,
}) => {
  const student = await (await browser.newContext({ baseURL })).newPage();
  const hash = await handOut(page, SHORT);
  await open(student, hash);
  await begin(student, '0012345');
  for (const name of ['n1', 'No']) await answer(student, name).check();
  const link = await download(student, 'Save my file');
  await open(student, `?seed=${new URL(student.url()).searchParams.get('seed') ?? 7}${hash}`);
  const kept = await student.evaluate(() =>
    JSON.stringify([localStorage, sessionStorage, history.state]),
  );
  const copy = inflateRawSync(Buffer.from(hash.slice('#script='.length), 'base64url'));
  for (const text of [kept, await student.content(), String(copy)])
    expect(text).not.toMatch(/SECRET|leader n\d/);

  const corrected = SHORT.replace(/(- n1.*?)(- n2.*?n2\n)/s, '$2$1').replace('20 ms', '30 ms');
  await showEverything(page);
  await openTab(page, 'Script');
  await page.locator('#script-text').fill(corrected);
  await page.locator('#script-restart').click();
  await expect.poll(() => new URL(page.url()).hash).not.toBe(hash);
  await open(student, `${new URL(student.url()).search}${new URL(page.url()).hash}`);
  await expect(answer(student, 'n1')).toBeChecked();
  await expect(student.locator('#hand-in')).toContainText(
    /Still open: 2\..*Task 2 is new or different/s,
  );

  await openFiles(page, { 'mail.txt': `> ${link.replace(/.{50}/g, '$&\r\n> ')}` });
  await expect(page.locator('#marking tbody')).toContainText(/Task 2 has no mark/);
  expect(await download(page, 'Save as CSV')).toContain('"0012345","1","1","",');
});

test('a student whose storage is full is told, and continues from their file', {
  tag: '@nightly',
}, async ({ page }) => {
  await open(page, await handOut(page, SHORT));
  await begin(page, 's1024');
  await answer(page, 'n1').check();
  await page.evaluate(() => {
    Storage.prototype.setItem = () => {
      throw new Error('full');
    };
  });
  for (const name of ['n2', 'No']) await answer(page, name).check();
  await expect(page.locator('#hand-in')).toContainText(
    /All tasks are done.*cannot keep your work/s,
  );
  const link = await download(page, 'Save my file');

  await open(page, new URL(page.url()).hash);
  await page
    .getByLabel('Continue from my file')
    .setInputFiles({ name: 'mine.txt', mimeType: 'text/plain', buffer: Buffer.from(link) });
  for (const name of ['n2', 'No']) await expect(answer(page, name)).toBeChecked();
});

test('the link and the stored work of an earlier page keep their variant', {
  tag: '@nightly',
}, async ({ page }) => {
  const [key, work] = [
    'shardscope-homework 198975291 15650543791756714728 3,0 Sheet 3: notes',
    '{"work":["21"],"solved":[false]}',
  ];
  await open(page);
  await page.evaluate(([key = '', work = '']) => localStorage.setItem(key, work), [key, work]);
  await open(page, stored('homework-link.txt').trim());
  await begin(page, 'Ada');
  await expect(page.getByRole('checkbox', { name: 'n1' })).toBeChecked();
  await expect(page.getByRole('checkbox', { name: 'n2' })).not.toBeChecked();
  const link = await download(page, 'Save my file');

  await open(page, new URL(link).hash);
  await expect(page.locator('#marking')).toBeVisible();
  await openFiles(page, { 'sheet.md': stored('homework-with-notes.txt') });
  await expect(page.locator('#marking tbody tr')).toContainText(/^Ada11link/);
});

test(
  'the single file gives students a file that opens their copy',
  { tag: '@nightly' },
  async ({ page }, { outputDir }) => {
    await page.goto(String(pathToFileURL(process.env.SHARDSCOPE_SINGLE ?? '')));
    await expect(page.locator('body')).toHaveAttribute('data-ready', 'true');
    await openFiles(page, { 'sheet.md': SHORT });
    await page.getByText('For the teacher').click();
    await expect(button(page, 'Copy the link for students')).toHaveCount(0);
    const saving = page.waitForEvent('download');
    await button(page, 'Save the file for students').click();
    const file = `${outputDir}/students.html`;
    await (await saving).saveAs(file);
    expect(readFileSync(file, 'utf8')).not.toContain('A SECRET');

    await page.goto(String(pathToFileURL(file)));
    await begin(page, 's1');
    await answer(page, 'n1').check();
    await page.getByText('For the teacher').click();
    const link = await download(page, 'Save my file');
    await button(page, 'Mark submissions').click();
    await openFiles(page, { 'sheet.md': SHORT });
    await openFiles(page, { 's1.txt': link });
    await expect(page.locator('#marking tbody tr')).toContainText(/^s111s1.txt/);
  },
);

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
