// A lesson as an article: its text beside the stage, its pace, a teacher's own file, and the handout.

import { readFile } from 'node:fs/promises';

import { LESSON } from '../../www/activity/lesson.js';
import { FOLLOWED_SPEED, Pacing } from '../../www/engine/pacing.js';
import {
  allowMotion,
  answersOf,
  button,
  expect,
  finishLesson,
  open,
  reachQuestion,
  test,
  timeOf,
} from './scope.js';

/** @import { Page } from '@playwright/test' */

const manual = await readFile(new URL('../../docs/writing-lessons.md', import.meta.url), 'utf8');
const EXAMPLE = /````markdown\n(.*?)````/s.exec(manual)?.[1] ?? '';

const current = (/** @type {Page} */ page) => page.locator('#article [aria-current]');

/** @type {(page: Page, text: string) => Promise<void>} */
const openFile = (page, text) =>
  page
    .locator('#open-file')
    .setInputFiles({ name: 'lesson.md', mimeType: 'text/markdown', buffer: Buffer.from(text) });

test('text stays, a click on a paragraph shows its moment, and a question folds the rest', async ({
  page,
}) => {
  await open(page, '#scenario=why-majority');
  await expect(current(page)).toHaveAttribute('data-stop', 'first');
  const [article, firstNs] = [page.locator('#article'), await timeOf(page)];
  await reachQuestion(page);
  await expect(article).toContainText('The client has written 10');
  await expect(article).not.toContainText('The other two choose');
  await answersOf(page).nth(1).click();
  await expect(page.getByTestId('result')).toContainText('You were right.');
  await article.getByText('An entry that is not committed may').click();
  await expect(page.locator('#headline')).toContainText('The other two choose');
  await article.getByRole('button', { name: /^Again, n1 is cut off/ }).click();
  await expect(page).toHaveURL(/why-majority-off$/);
  await article.getByRole('button', { name: /^The client has written 10/ }).click();
  await expect(page).toHaveURL(/why-majority$/);
  await expect.poll(() => timeOf(page)).toBe(firstNs);
  await expect(page.getByTestId('result')).toContainText('You were right.');
});

test('a lesson waits for its reader, and shows a long wait as a timer', async ({ page }) => {
  await allowMotion(page);
  await open(page, '#scenario=why-random');
  await expect(button(page, 'Play')).toBeVisible();
  await page.locator('#wait').evaluate((wait) => {
    const note = () => wait.textContent && wait.setAttribute('data-seen', wait.textContent);
    new MutationObserver(note).observe(wait, { childList: true });
  });
  await page.locator('#article [data-stop=campaign] button').first().click();
  await expect(page.locator('#wait')).toHaveAttribute('data-seen', /^1\.\d+\ss pass$/);
  await expect(page.locator('#headline')).toHaveAttribute('data-caption', 'campaign');
  await expect(button(page, 'Play')).toBeVisible();
  await expect(current(page)).toHaveAttribute('data-stop', 'campaign');
  await expect(page.locator('#wait')).toBeEmpty();
});

test('messages have one speed, however long the waits between them are', () => {
  const spans = [
    [300e6, 314e6],
    [330e6, 333e6],
    [7000e6, 7008e6],
  ];
  const article = { hasRequests: [], sections: [{ run: 0, stop: { atNs: 7008e6, spans } }] };
  const commentary = { lesson: { run: 0, isFollowed: true }, steps: [] };
  const pacing = new Pacing();
  const paceAt = (/** @type {number} */ timeNs) => {
    const playback = { playing: true, willPause: true, chosenSpeed: 0 };
    const state = { activity: LESSON, article, commentary, view: { timeNs }, ...playback };
    return [pacing.speed(/** @type {any} */ (state), 1), pacing.limitNs];
  };
  for (const [fromNs = 0, toNs] of spans) {
    // A wait must not run into the messages that follow it.
    expect(paceAt(fromNs - 1)[1]).toBe(fromNs);
    expect(paceAt(fromNs)).toEqual([FOLLOWED_SPEED, toNs]);
  }
  expect(paceAt(1000e6)[0]).toBeGreaterThan(1);
});

test('Play goes on to the next question', async ({ page }) => {
  await open(page, '?speed=10#scenario=one-write');
  await button(page, 'Play').click();
  await expect(page.locator('#next')).toContainText('Just show me');
  await expect(current(page)).toHaveAttribute('data-stop', 'crash');
  await expect(answersOf(page).last()).toBeInViewport({ ratio: 1 });
});

test("a teacher's file has its question and its switch, and its markup stays text", async ({
  page,
}) => {
  await open(page);
  await openFile(page, EXAMPLE.replace('crash n1', 'crash n9'));
  await expect(page.locator('#problem')).toContainText(/line 3\d: .*n9/i);
  await openFile(page, `${EXAMPLE}\n<img src=x onerror=alert(1)> [a](javascript:alert(1))\n`);
  await expect(page.locator('#article h2')).toHaveText('Can a confirmed write be lost?');
  await finishLesson(page);
  await expect(page.getByTestId('result')).toContainText('Not quite.');
  await page.getByRole('button', { name: /^Switch it off/ }).click();
  await finishLesson(page);
  await page.reload();
  await expect(current(page)).toContainText('The client reads 10, and its 20 is lost.');
  await expect(current(page)).toContainText('<img src=x onerror=alert(1)>');
  await expect(page.locator('#article :is(img, a)')).toHaveCount(0);
});

test('a handout has the whole text and a picture of each stop, without scripts', async ({
  page,
  browser,
}) => {
  await open(page, '#scenario=why-majority');
  await reachQuestion(page);
  const beforeNs = await timeOf(page);
  await button(page, 'Share').click();
  const download = page.waitForEvent('download');
  await button(page, 'Save as a handout').click();
  const handout = await readFile(await (await download).path(), 'utf8');
  await expect(page.locator('#next')).toContainText('Just show me');
  expect(await timeOf(page)).toBe(beforeNs);

  const reader = await browser.newPage({ javaScriptEnabled: false });
  await reader.setContent(handout);
  await expect(reader.locator('main')).toContainText(/Raft paper, sections.*The rule/s);
  await expect(reader.locator('#why-majority-off-ending h3')).toContainText('reads 10');
  const pictures = await reader
    .locator('.stop img')
    .evaluateAll((all) => all.map((it) => it.getAttribute('src')));
  expect(new Set(pictures).size).toBe(11);
  expect(decodeURIComponent(pictures[10] ?? '')).toContain('Rule switched off');
  await expect(reader.locator('.answers')).toBeHidden();
  await reader.emulateMedia({ media: 'print' });
  await expect(reader.locator('.answers b')).toHaveText(['20.', '10: the 20 is lost.']);
  await expect(reader.locator('.answers')).toBeVisible();
  await reader.close();
});

test('a lesson that cannot be loaded says so, and can be opened again', async ({ context }) => {
  const page = await context.newPage();
  await context.route('**/why-vote.md', (route) => route.abort(), { times: 1 });
  await open(page, '#scenario=why-vote');
  await expect(page.locator('#problem')).toContainText('This lesson could not be loaded');
  await page.evaluate(() => location.assign('#scenario=why-vote-off'));
  await expect(current(page)).toContainText('Again, n2 restarts');
});

test('an earlier link has its answer at the question of its run', async ({ page }) => {
  await open(page, '#scenario=why-majority&at=9s&guess=1');
  await expect(page.getByTestId('result')).toContainText('You were right.');
});
