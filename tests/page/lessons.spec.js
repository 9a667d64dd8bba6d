// The lessons: their switch, their picture, and the ways to and from them.

import { readFile } from 'node:fs/promises';
import { expectAccessible } from './axe.js';
import {
  answersOf,
  button,
  expect,
  finishLesson,
  open,
  openTab,
  showEverything,
  stepUntil,
  test,
} from './scope.js';

/** @param {import('@playwright/test').Page} page */
const lastRequest = (page) => page.locator('.exchange').last();

/** @type {(page: import('@playwright/test').Page, label: string) => import('@playwright/test').Locator} */
const mainButton = (page, label) => page.locator('#next', { hasText: label });

for (const query of ['', '&lecture', '&embed']) {
  test(`the switch shows the same moment without the rule, and its code: ${query || 'page'}`, async ({
    page,
  }) => {
    await page.setViewportSize({ width: 1280, height: 720 });
    await open(page, `?speed=10${query}#scenario=why-epoch`);
    await finishLesson(page);
    await expect(mainButton(page, 'Switch it off')).toBeVisible();
    await expect(lastRequest(page)).toHaveText(/read key 3\s+20\s/);
    await page.getByRole('switch', { name: 'Check the range at apply' }).press('Enter');
    // The switch stops at the second run's open question, because a later stop shows the answer.
    await expect(answersOf(page).first()).toBeVisible();
    await finishLesson(page);
    for (const read of [/read key 3\s+20\s/, /read key 3\s+10, not 20/]) {
      await page.getByTestId('rule').press('Enter');
      await expect(lastRequest(page)).toHaveText(read);
    }
    await expect(lastRequest(page)).toBeInViewport({ ratio: 1 });
    await expect(page.getByTestId('rule')).toBeFocused();
    await expect(page.locator('.stage').getByText('wrong shard')).toHaveCount(3);
    await button(page, 'Show the code of this rule').click();
    await expect(page.locator('#explain-body del').first()).toContainText('write.version ==');
  });
}

test('a link and a picture of a run without its rule say so', async ({ page, context }) => {
  await open(page, '?speed=10#scenario=why-route-off');
  await finishLesson(page);
  await expect(mainButton(page, 'Next lesson')).toBeVisible();
  await button(page, 'Share').click();
  await expect(page).toHaveURL(/&moment=/);
  const download = page.waitForEvent('download');
  await page.locator('[data-export="scene svg"]').click();
  const picture = await readFile(await (await download).path(), 'utf8');
  expect(picture).toContain('Rule switched off: Check the range of a read');
  expect(picture).toContain('>nothing, not ');
  expect(picture).not.toContain('>Write<');

  const other = await context.newPage();
  await open(other, new URL(page.url()).hash);
  await expect(other.getByTestId('rule')).not.toBeChecked();
  await expect(other.locator('#headline')).toHaveText(/finds its key empty/);
});

test('an export names a rule that only an option switches off', async ({ page }) => {
  await open(page, '#scenario=why-three-off');
  await button(page, 'Share').click();
  const download = page.waitForEvent('download');
  await button(page, 'As text').click();
  expect(await readFile(await (await download).path(), 'utf8')).toContain('is switched off');
});

test('"Why?" opens the lesson of a sentence, and Back returns to it', { tag: '@nightly' }, async ({
  page,
}) => {
  await open(page, '?speed=10');
  const headline = page.locator('#headline');
  for (const topic of ['propose-split', 'apply-split']) {
    await button(page, 'Next sentence').click();
    await expect(headline).toHaveAttribute('data-caption', topic);
  }
  for (const goBack of [
    () => page.goBack(),
    () => page.getByRole('link', { name: 'Back', exact: true }).click(),
  ]) {
    await page.getByRole('link', { name: 'Why?' }).click();
    await finishLesson(page);
    await mainButton(page, 'Switch it off').click();
    await expect(page).toHaveURL(/#scenario=why-epoch-off$/);
    await goBack();
    await expect(headline).toHaveAttribute('data-caption', 'apply-split');
    await expect(page.getByTestId('rule')).toBeHidden();
  }
});

test('the first view offers the first lesson, which shows only what it has introduced', async ({
  page,
}) => {
  await open(page, '?speed=10');
  await page.getByRole('link', { name: 'New to Raft? What is wrong with one server?' }).click();
  await expect(page.locator('#article h2')).toHaveText('What is wrong with one server?');
  await stepUntil(page, async () => {
    const texts = page.locator('p:not(.hidden), h3, text, button').filter({ visible: true });
    const shown = await texts.allTextContents();
    expect(shown.join(' ')).not.toMatch(/leader|\bterm\b|\blog\b|shard_|\(\)|seed/i);
    return false;
  });
  await expect(mainButton(page, 'Next lesson')).toBeVisible();
  await button(page, 'Previous sentence').click();
  await showEverything(page);
  await expect(page.locator('.stage')).toContainText('term');
  await expect(page.locator('#article')).toBeVisible();
});

test("a script can use a lesson's switch, but no other planted bug", async ({ page }) => {
  await open(page, '?speed=10');
  await showEverything(page);
  await openTab(page, 'Script');
  const run = async (/** @type {string} */ plant) => {
    await page
      .locator('#script-text')
      .fill(`option plant = ${plant}\nafter 1 s write 7 1\nwait 1 s`);
    await button(page, 'Run it from the start').click();
  };
  await run('vote-not-flushed');
  await expect(page.locator('#script-problem')).toContainText(
    'no lesson has the switch vote-not-flushed',
  );
  await run('acknowledged-before-flush');
  await expect(page.locator('#lesson-line')).toContainText('Flush before answering: switched off');
  await expect(page.getByTestId('time')).toHaveText(/^2\.000/);
});

for (const [colorScheme, width, name] of /** @type {const} */ ([
  ['light', 1280, 'why-majority-off'],
  ['dark', 375, 'why-epoch-off'],
])) {
  test(`a lesson and its code are accessible: ${colorScheme}`, { tag: '@nightly' }, async ({
    page,
  }) => {
    await page.emulateMedia({ colorScheme });
    await page.setViewportSize({ width, height: 720 });
    await open(page, `#scenario=${name}&at=9s`);
    await expectAccessible(page);
    await button(page, 'Show the code of this rule').click();
    await expect(page.locator('#explain-body del').first()).toBeVisible();
    await expectAccessible(page);
  });
}

test('after a lesson, a write by hand is told step by step', async ({ page }) => {
  await open(page, '?speed=10#scenario=why-flush-off');
  await finishLesson(page);
  await expect(page.getByText('crash lost key 3 = 20')).toHaveCount(3);
  await expect(mainButton(page, 'Next lesson')).toBeVisible();
  // Only with the rule does a majority flush the entry before the leader applies it.
  await page.getByTestId('rule').click();
  await expect(page.getByTestId('rule')).toBeChecked();
  await expect(page.getByText('crash lost')).toHaveCount(0);
  await button(page, 'Try it yourself').click();
  await button(page, 'Write 30').click();
  await expect(page.locator('#captions')).toContainText(
    /to its log.*copy.*majority.*applies.*has written 30/,
  );
  await expect(page.locator('#headline')).toBeVisible();
  await expect(page.locator('#article [aria-current]')).toHaveCount(0);
});
