// What the page does for each activity and display: next and previous, Share, and the ticks of the course.

import { expectAccessible } from './axe.js';
import {
  answersOf,
  button,
  expect,
  finishLesson,
  open,
  openTab,
  reachQuestion,
  sharedLink,
  test,
} from './scope.js';

/** @import { Page } from '@playwright/test' */

const NIGHTLY = { tag: '@nightly' };
const LESSON = `# Mine

## First

\`\`\`run first
wait 100 ms
\`\`\`

\`\`\`ask
Who leads?
- n1
  if leader n1
- n2
  if leader n2
\`\`\`

## Last

\`\`\`run last
wait 100 ms
\`\`\`
`;

/** @type {(page: Page) => Promise<string | null>} */
const ticks = (page) => page.evaluate(() => localStorage.getItem('shardscope-course-done'));
/** @type {(page: Page, id: string) => Promise<void>} */
const isAt = (page, id) =>
  expect(page.locator(`#headline[data-caption="${id}"]:not([aria-busy])`)).toBeAttached();

/**
 * Presses a key, and waits until the page has come to rest.
 * @param {Page} page
 * @param {string} key
 */
async function press(page, key) {
  await page.keyboard.press(key);
  await settle(page);
  await expect(page.locator('#headline')).not.toHaveAttribute('aria-busy');
  await expect(page.locator('#play')).toHaveText('Play');
}

/** @param {Page} page */
function settle(page) {
  return page.evaluate(async () => {
    for (let i = 0; i < 10; i += 1) await new Promise(requestAnimationFrame);
  });
}

/** @param {Page} page */
async function openOwnLesson(page) {
  await open(page);
  await openTab(page, 'Script');
  await page.locator('#script-text').fill(LESSON);
  await button(page, 'Run it from the start').click();
  await expect(page.locator('#article h2')).toHaveText('Mine');
}

/** @param {Page} page */
async function solvePuzzle(page) {
  await open(page, '?speed=10#scenario=lose-a-write');
  for (const name of [
    'Build a wall between n1 and n2',
    /^Write \d+$/,
    'Time out n2',
    'Read key 3',
  ]) {
    const before = await page.getByTestId('verdict').textContent();
    await page.getByRole('button', { name }).press('Enter');
    await expect(page.getByTestId('verdict')).not.toHaveText(before ?? '');
    await button(page, 'Play').waitFor();
  }
  await expect(async () => {
    const isSolved = (await page.getByTestId('verdict').textContent())?.includes('Solved');
    if (!isSolved) await button(page, 'Continue Let time pass').press('Enter', { timeout: 500 });
    expect(isSolved).toBe(true);
  }).toPass();
}

test('Page Down stays at the end of a lesson, and the button opens the gallery', async ({
  page,
}) => {
  await openOwnLesson(page);
  await button(page, 'Lecture view').click();
  await press(page, 'PageDown');
  await isAt(page, 'last');
  await press(page, 'PageDown');
  await expect(page.locator('#gallery-dialog')).toBeHidden();
  await press(page, 'PageUp');
  await isAt(page, 'first');
  await press(page, 'PageDown');
  await button(page, 'What else can happen?').click();
  await expect(page.locator('#gallery-dialog')).toBeVisible();
});

test('in lecture view, Page Up brings back a question', NIGHTLY, async ({ page }) => {
  await openOwnLesson(page);
  await button(page, 'Lecture view').click();
  for (const pass of ['PageDown', '1']) {
    await expect(answersOf(page)).toHaveCount(2);
    await press(page, pass);
    await isAt(page, 'last');
    await press(page, 'PageUp');
  }
  await expect(answersOf(page)).toHaveCount(2);
});

test('in the classroom, Page Down retraces Page Up', NIGHTLY, async ({ page }) => {
  await open(page, '?speed=10&lecture#scenario=classroom');
  const headline = page.locator('#headline');
  await expect(headline).toContainText('timers are held');
  for (const name of [/^Write \d+$/, 'Crash n1', 'Time out n2']) {
    const before = await headline.textContent();
    await page.getByRole('button', { name }).click();
    await expect(headline).not.toHaveText(before ?? '');
    await button(page, 'Play').waitFor();
  }
  await expect(headline).toContainText('n2 has a majority');
  await button(page, 'Play').waitFor();
  const seen = [];
  for (let i = 0; i < 4; i += 1) {
    seen.unshift(await headline.getAttribute('data-caption'));
    await press(page, 'PageUp');
  }
  for (const id of seen) {
    await press(page, 'PageDown');
    expect(await headline.getAttribute('data-caption')).toBe(id);
  }
});

for (const [display, query, width, height] of /** @type {const} */ ([
  ['a frame', '&embed', 600, 360],
  ['a narrow frame', '&embed', 375, 553],
  ['lecture view', '&lecture', 1280, 600],
  ['a phone in landscape', '', 667, 375],
])) {
  test(`a homework can be done and handed in, in ${display}`, NIGHTLY, async ({ page }) => {
    await page.setViewportSize({ width, height });
    await open(page, `?speed=10${query}#scenario=sheet`);
    await expect(page.getByLabel('Your name')).toBeVisible();
    await page.getByLabel('Your name').fill('s1');
    await button(page, 'Begin').click();
    await page.locator('.task input').first().check();
    await expect(page.locator('#next')).toBeInViewport({ ratio: 1 });
    await expectAccessible(page);
    const label = page.locator('#next strong');
    await expect(async () => {
      if ((await label.textContent()) !== 'Hand in') await page.locator('#next').press('Enter');
      await expect(label).toHaveText('Hand in', { timeout: 100 });
    }).toPass({ intervals: [0] });
    await page.locator('#next').press('Enter');
    await expect(page.locator('#hand-in')).toBeFocused();
    await button(page, 'Copy my link').click();
    await expect(page.locator('#notice')).toContainText('Link copied');
  });
}

test('Share says whether a link has answers', NIGHTLY, async ({ page }) => {
  const about = page.locator('#share-link');
  await open(page, '#scenario=sheet');
  await sharedLink(page);
  await expect(about).toContainText('neither your name nor your answers');

  await openOwnLesson(page);
  await sharedLink(page);
  await expect(about).not.toContainText('answers');
  await page.keyboard.press('Escape');
  await answersOf(page).first().click();
  await button(page, 'Share').click();
  await expect(about).toContainText('It has your answers too.');
  await open(page, new URL(await page.evaluate(() => navigator.clipboard.readText())).hash);
  await expect(page.getByTestId('result')).toContainText('You were right');
});

test(
  'a solved exercise is ticked for its solver, and not for who opens the link',
  NIGHTLY,
  async ({ page }) => {
    await solvePuzzle(page);
    await expect.poll(() => ticks(page)).toContain('lose-a-write');
    const { hash } = new URL(await sharedLink(page));
    await expect.soft(page.locator('#share-link')).toContainText('it shows your solution');
    await page.evaluate(() => localStorage.clear());
    await open(page, hash);
    await expect(page.getByTestId('verdict')).toContainText('Solved');
    await button(page, 'Crash n3').click();
    await expect(page.getByTestId('verdict')).toContainText('Solved in 5');
    await settle(page);
    expect(await ticks(page)).toBeNull();
    await button(page, 'Repeat my moves with the rule on').click();
    await page.getByTestId('detour').waitFor();
    await sharedLink(page);
    await expect(page.locator('#share-link')).toContainText('not the copy on screen');
  },
);

test(
  'a lesson with one stop is ticked at its end, and not when it opens',
  NIGHTLY,
  async ({ page }) => {
    await open(page, '#scenario=rules');
    await settle(page);
    expect(await ticks(page)).toBeNull();
    await finishLesson(page);
    await page.locator('#next').click();
    await expect.poll(() => ticks(page)).toContain('rules');
  },
);

test(
  'the switch of a rule neither ticks its lesson nor passes a question',
  NIGHTLY,
  async ({ page }) => {
    await open(page, '?speed=10&lecture#scenario=why-majority');
    const headline = page.locator('#headline');
    while ((await page.locator('#next strong').textContent()) !== 'Switch it off')
      await press(page, 'PageDown');
    const before = await headline.textContent();
    await page.getByTestId('rule').click();
    await expect(headline).not.toHaveText(before ?? '');
    await settle(page);
    expect(await ticks(page)).toBeNull();
    await reachQuestion(page);
    await expect(answersOf(page).first()).toBeVisible();
  },
);

test('"Back to the lesson" finds its stop after a reload', NIGHTLY, async ({ page }) => {
  await open(page, '?speed=10#scenario=why-log-check');
  await reachQuestion(page);
  const stop = await page.locator('#headline').getAttribute('data-caption');
  await button(page, 'Try it yourself').click();
  await button(page, 'Back to the lesson').waitFor();
  await page.reload();
  await button(page, 'Back to the lesson').click();
  const current = page.locator('#article [aria-current]');
  await expect(current).toHaveAttribute('data-stop', stop ?? '');
});

test('a click on a lesson does nothing while the next one loads', NIGHTLY, async ({ page }) => {
  await open(page, '?speed=10#scenario=one-server');
  await finishLesson(page);
  /** @type {() => void} */
  let deliver = () => {};
  const requested = new Promise((resolve) => {
    page.context().route('**/copies-disagree.md', (route) => {
      deliver = () => route.continue();
      resolve(null);
    });
  });
  await button(page, 'Next lesson').click();
  await requested;
  await page.locator('#article .stop .go-here').last().click();
  deliver();
  await expect(page.locator('#article h2')).toHaveText('What if the copies disagree?');
  await settle(page);
  await expect(page.locator('#problem')).toBeHidden();
  await expect(page.locator('#article .stop').first()).toHaveAttribute('aria-current');
});

test('a lesson is saved as Markdown', NIGHTLY, async ({ page }) => {
  await openOwnLesson(page);
  const file = page.waitForEvent('download');
  await page.locator('#script-file').click();
  expect((await file).suggestedFilename()).toBe('mine.md');
});

test(
  'on a phone, Next shows the text of the first stop before it goes on',
  NIGHTLY,
  async ({ page }) => {
    await page.setViewportSize({ width: 375, height: 667 });
    await open(page, '?speed=10#scenario=why-old-term');
    const heading = page.locator('#article [data-stop=minority] h3');
    await expect(heading).not.toBeInViewport();
    await press(page, 'PageDown');
    await expect(heading).toBeInViewport({ ratio: 1 });
    await isAt(page, 'minority');
    await reachQuestion(page);
    const entry = page.locator('.stage [data-testid=entry][data-node=n2][data-index="3"]');
    await expect(entry).toBeVisible();
  },
);

test('the focus stays in the page when its button is disabled', NIGHTLY, async ({ page }) => {
  await open(page);
  await page.locator('[data-pick="node:2"]').press('Enter');
  for (const name of ['Isolate', 'Previous sentence']) {
    const control = button(page, name);
    await expect(async () => {
      if (await control.isEnabled()) await control.press('Enter');
      await settle(page);
      expect(await control.isEnabled()).toBe(false);
    }).toPass();
    await expect(page.locator('button:focus:enabled')).toHaveCount(1);
  }
});

test('the Script tab scrolls to the line of a mistake', NIGHTLY, async ({ page }) => {
  await open(page);
  await openTab(page, 'Script');
  const editor = page.locator('#script-text');
  await editor.fill(`${'wait 1 ms\n'.repeat(80)}crush n1\n${'wait 1 ms\n'.repeat(80)}`);
  await editor.evaluate((it) => it.scrollTo(0, 0));
  await button(page, 'Run it now').click();
  const middle = () =>
    editor.evaluate((it) => (it.scrollTop + it.clientHeight / 2) / it.scrollHeight);
  await expect.poll(middle).toBeCloseTo(0.5, 1);
});

test('Page Down retraces Page Up after a fault in the four phases', NIGHTLY, async ({ page }) => {
  await open(page);
  const headline = page.locator('#headline');
  await button(page, 'Crash n1').click();
  await expect(headline).toContainText('took over');
  await button(page, 'Play').waitFor();
  for (const key of ['PageUp', 'PageUp', 'PageDown', 'PageDown']) await press(page, key);
  await expect(headline).toContainText('took over');
  await expect(page.getByTestId('branches')).toBeHidden();
});

test(
  'a homework is not ticked at its end, and Page Up leaves its goals',
  NIGHTLY,
  async ({ page }) => {
    await open(page, '?speed=10#scenario=sheet');
    await page.getByLabel('Your name').fill('s1');
    await button(page, 'Begin').click();
    await page.getByRole('button', { name: /^Make two logs/ }).click();
    await expect(page).toHaveURL(/sheet\.8$/);
    await press(page, 'PageUp');
    await expect(page).toHaveURL(/sheet\.7$/);
    expect(await ticks(page)).toBeNull();
  },
);

test('Page Up passes over the sentences of an undone command', NIGHTLY, async ({ page }) => {
  await open(page, '?speed=100#scenario=classroom');
  const headline = page.locator('#headline');
  await button(page, 'Crash n1').click();
  await expect(headline).toContainText('no node leads');
  await button(page, 'Play').waitFor();
  await page.getByRole('switch', { name: 'Hold timers' }).click();
  await expect(page.locator('#captions')).toContainText('had no working');
  await button(page, 'Undo').click();
  await expect(headline).toContainText('no node leads');
  await press(page, 'PageUp');
  await expect(headline).toContainText('timers are held');
});

test('a lesson that begins with a link is opened as a lesson', NIGHTLY, async ({ page }) => {
  await open(page);
  const buffer = Buffer.from(`[Home](https://example.org)\n\n${LESSON}`);
  await page.locator('#open-file').setInputFiles({ name: 'a.md', mimeType: 'text/plain', buffer });
  await expect(page.locator('#article h2, #problem p').filter({ hasText: /./ })).toHaveText('Mine');
});
