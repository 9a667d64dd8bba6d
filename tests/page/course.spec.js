// The course: its path, its ticks, and the question that each lesson asks.

import { expectAccessible } from './axe.js';
import {
  answersOf,
  button,
  expect,
  finishLesson,
  open,
  reachQuestion,
  runPhases,
  stepUntil,
  test,
} from './scope.js';

/** @import { Locator, Page } from '@playwright/test' */

/** @type {(page: Page, label: string) => Locator} */
const mainButton = (page, label) => page.locator('#next', { hasText: label });
const openCourse = (/** @type {Page} */ page) =>
  page.getByRole('button', { name: /^Course/ }).click();

test('the main button leads through the course, and each stage fits a phone', {
  tag: '@nightly',
}, async ({ page }) => {
  test.slow();
  await page.setViewportSize({ width: 375, height: 667 });
  await open(page, '?speed=100#scenario=one-server');
  const overflow = () => page.locator('.stage').evaluate((it) => it.scrollHeight - it.clientHeight);
  const titles = new Set();
  while (!page.url().includes('challenge')) {
    await expect(page.locator('#next')).not.toHaveAttribute('aria-disabled');
    if (await page.locator('#article').isHidden()) {
      await runPhases(page, 4);
      await page.getByRole('link', { name: 'Next lesson' }).click();
      await page.locator('#article').waitFor();
    }
    await finishLesson(page);
    await expect(page.locator('#article [aria-current] h3')).toBeInViewport({ ratio: 1 });
    await expect(page.locator('#violation')).toBeHidden();
    await expect.poll(overflow).toBe(0);
    titles.add(await page.locator('#article h2').textContent());
    const headline = (await page.locator('#headline').textContent()) ?? '';
    await page.locator('#next').click();
    await expect(page.locator('#headline')).not.toHaveText(headline);
  }
  await expect(page).toHaveURL(/#scenario=challenge-throughput$/);
  expect(titles.size).toBe(33);
  await openCourse(page);
  await expect(page.locator('#course-list .done')).toHaveCount(27);
});

test('the next visit has the ticks, and continues the course', async ({ page }) => {
  await open(page, '?speed=100#scenario=why-majority');
  await finishLesson(page);
  await openCourse(page);
  await expect(page.locator('#course-list .done')).toHaveCount(0);
  await expect(page.locator('#course-list [aria-current]')).toContainText(
    'Why wait for a majority?',
  );
  await page.keyboard.press('Escape');
  await mainButton(page, 'Switch it off').click();
  await finishLesson(page);
  await expect(page.locator('#article [data-stop=ending] h3')).toHaveText([/reads 20/, /reads 10/]);

  await open(page);
  await expect(page.locator('body')).toHaveAttribute('data-phase', '1');
  await expect(page.locator('#course')).toContainText('1/39');
  await page.getByRole('link', { name: 'Continue the course' }).click();
  await expect(page.locator('#question')).toContainText('Break it: lose an acknowledged write');
});

for (const query of ['', '&lecture', '&embed']) {
  test(`the keyboard answers a question, or skips it: ${query || 'page'}`, async ({ page }) => {
    await page.setViewportSize(
      query === '&embed' ? { width: 600, height: 360 } : { width: 1280, height: 720 },
    );
    const [headline, result] = [page.locator('#headline'), page.getByTestId('result')];
    const ask = async () => {
      await open(page, `?speed=10${query}#scenario=why-old-term`);
      await reachQuestion(page);
      await expect(answersOf(page)).toHaveCount(3);
      await expect(answersOf(page).last()).toBeInViewport({ ratio: 1 });
    };
    await ask();
    // Without the text, the result comes with the stop that decides it.
    const decide = () => stepUntil(page, () => result.isVisible());
    await page.keyboard.press('2');
    await decide();
    await expect(result).toHaveText(/^You were right\. Voters compare last terms/);
    await ask();
    await answersOf(page).first().press('Enter');
    await decide();
    await expect(result).toHaveText(/^Not quite\. n3 votes for n5/);
    await expect(result).toBeInViewport({ ratio: 1 });
    await ask();
    await page.keyboard.press('ArrowDown');
    await expect(headline).toHaveAttribute('data-caption', 'waits');
    await expect(answersOf(page)).toHaveCount(0);
    await expect(result).toBeHidden();
  });
}

test('"Try it yourself" keeps the moment, and drops the rest of the lesson', async ({ page }) => {
  await open(page, '?speed=10#scenario=why-log-check');
  await reachQuestion(page);
  const stop = await page.locator('#headline').getAttribute('data-caption');
  await button(page, 'Try it yourself').click();
  await button(page, 'Time out n2').click();
  await expect(page.locator('#headline')).toContainText('n2 has a majority of the votes');
  await button(page, 'Back to the lesson').click();
  await expect(page.locator('#article [aria-current]')).toHaveAttribute('data-stop', stop ?? '');
  await expect(mainButton(page, 'Just show me')).toBeVisible();
});

test('a client that a lesson has cut off can be reconnected', async ({ page }) => {
  await page.setViewportSize({ width: 375, height: 667 });
  await open(page, '?speed=10#scenario=why-vote');
  await finishLesson(page);
  await button(page, 'Try it yourself').click();
  await expect(page.getByRole('switch', { name: 'Hold timers' })).toBeInViewport({ ratio: 1 });
  await button(page, 'Reconnect').click();
  await expect(button(page, 'Reconnect')).toBeHidden();
  await page.getByRole('button', { name: /^Write/ }).click();
  await expect(page.locator('.exchange').last()).toContainText('#4 write');
  await expect(page.locator('.exchange').last()).toContainText('done');
});

for (const [colorScheme, width] of /** @type {const} */ ([
  ['light', 1280],
  ['dark', 375],
])) {
  test(`a question and its result are accessible: ${colorScheme}`, { tag: '@nightly' }, async ({
    page,
  }) => {
    await page.emulateMedia({ colorScheme });
    await page.setViewportSize({ width, height: 720 });
    await open(page, '?speed=10#scenario=why-vote-off');
    await reachQuestion(page);
    await expectAccessible(page);
    await finishLesson(page);
    await expectAccessible(page);
  });
}
