// What is on screen is what a link, a file, the embed snippet, a reload and Back give.

import { readFileSync } from 'node:fs';

import {
  answersOf,
  button,
  columnOf,
  digest,
  expect,
  finishLesson,
  open,
  openTab,
  placement,
  reachPhase,
  runPhases,
  test,
} from './scope.js';
import { expectAllWaysOut, expectScreen, newProfile, openFile, screenOf, share } from './screen.js';

/** @import { Page } from '@playwright/test' */

const NIGHTLY = { tag: '@nightly' };
const editorOf = (/** @type {Page} */ page) => page.getByRole('textbox', { name: 'Script' });
const stored = (/** @type {string} */ name) =>
  readFileSync(new URL(`stored/${name}`, import.meta.url), 'utf8').trim();

/** @param {Page} page */
async function openClassroom(page) {
  await open(page, '?speed=100#scenario=classroom');
  await button(page, 'Time out n2').waitFor();
  await button(page, 'Play').waitFor();
}

test('a link after a reload has all commands', NIGHTLY, async ({ page, browser }) => {
  await open(page);
  await runPhases(page, 4);
  await button(page, 'Play').waitFor();
  await page.reload();
  await reachPhase(page, 4);
  const { link, screen } = await share(page);
  await expectScreen(await newProfile(browser, link), screen);
});

test(
  'a link and a snippet have the command of their last instant',
  NIGHTLY,
  async ({ page, browser }) => {
    // The next step is minutes away at this speed.
    await open(page, '?speed=1/1000#scenario=classroom&at=150ms');
    await button(page, 'Crash n1').click();
    await expect(columnOf(page, 1)).toHaveText('n1 down');
    const { link, screen } = await share(page);
    await expectScreen(await newProfile(browser, link), screen);
    await button(page, 'Share').click();
    await page.getByText('Embed it in another page').click();
    const frame = page.locator('#embed iframe').contentFrame();
    await expect(frame.getByTestId('digest')).toHaveText(screen.digest);
    await expect(frame.locator('#headline')).toHaveText(screen.headline);
  },
);

test(
  'the crash of a failed test never becomes the student’s',
  NIGHTLY,
  async ({ page, browser }) => {
    await open(page, '?speed=100#scenario=challenge-throughput');
    const own = await digest(page);
    await button(page, 'Show me').click();
    await expect(columnOf(page, 4)).toHaveText('n4 down');
    const { file } = await share(page);
    expect(file.toString()).not.toContain('crash');
    await page.keyboard.press('Control+z');
    await expect(page.getByTestId('digest')).toHaveText(own);
    await expect(page.getByTestId('branches')).toBeHidden();
    await expectAllWaysOut(page, await newProfile(browser));
  },
);

test('Share pauses, and a file opens at its rewound moment', NIGHTLY, async ({ page, browser }) => {
  await open(page, '?speed=1');
  await runPhases(page, 2);
  await page.locator('#cursor').press('ArrowLeft');
  await button(page, 'Step back').click();
  const { file, screen } = await share(page);
  const other = await newProfile(browser, new URL('?seed=3', page.url()).href);
  await openFile(other, file);
  await expectScreen(other, screen);
  await button(page, 'Play').click();
  await button(page, 'Share').click();
  await expect(page.locator('#playback')).toHaveText('paused at');
});

test(
  'Back returns to the finished run that a challenge has replaced',
  NIGHTLY,
  async ({ page }) => {
    await open(page);
    await runPhases(page, 4);
    await button(page, 'Play').waitFor();
    const finished = await screenOf(page);
    await page.getByRole('link', { name: /^Your turn/ }).click();
    await page.getByTestId('checks').waitFor();
    await page.reload();
    await page.getByTestId('checks').waitFor();
    await page.goBack();
    await expectScreen(page, finished);
  },
);

test('Undo returns to the run before Reset', NIGHTLY, async ({ page }) => {
  await open(page);
  await runPhases(page, 2);
  await button(page, 'Play').waitFor();
  const split = await screenOf(page);
  await button(page, 'Reset').click();
  await reachPhase(page, 1);
  await page.locator('#undo').click();
  await expectScreen(page, split);
  await page.locator('#undo').click();
  await reachPhase(page, 1);
  await expect(page.getByTestId('branches')).toContainText('Without “Next phase”');
});

test('a reload keeps the answer to a question, and its verdict', NIGHTLY, async ({ page }) => {
  await open(page, '?speed=100#scenario=why-majority');
  await finishLesson(page);
  await button(page, 'Play').waitFor();
  const result = await page.getByTestId('result').textContent();
  await page.reload();
  await expect(page.getByTestId('result')).toHaveText(result ?? '');
  await expect(answersOf(page)).toHaveCount(0);
});

for (const way of ['Run it now', 'Run it from the start']) {
  test(
    `the link to a script from the classroom gives the same run: ${way}`,
    NIGHTLY,
    async ({ page, browser }) => {
      await openClassroom(page);
      await button(page, 'Crash n5').click();
      await button(page, 'Play').waitFor();
      // Several timers fire at each tick, and a step stops between them.
      const timeNs = async () => Number((await screenOf(page)).timeNs);
      do {
        const steps = (await page.locator('#steps').textContent()) ?? '';
        await button(page, 'Step forward').click();
        await expect(page.locator('#steps')).not.toHaveText(steps);
      } while ((await timeNs()) % 100e6 !== 0);
      await openTab(page, 'Script');
      await editorOf(page).fill('write 3 7\nafter 50 ms crash n1\nafter 8 s say "Nobody leads"');
      await button(page, way).click();
      await expect(page.locator('#headline')).toHaveText('Nobody leads');
      await button(page, 'Play').waitFor();
      expect((await placement(page)).shard_a).not.toMatch(/^. .*L/);
      await button(page, 'Copy as a link').click();
      await expect(page.locator('#notice')).toContainText('Link copied');
      const link = new URL(await page.evaluate(() => navigator.clipboard.readText()));
      link.searchParams.set('speed', '100');
      const other = await newProfile(browser, link.href);
      await expect(other.locator('#headline')).toHaveText('Nobody leads');
      await expect(other.getByTestId('digest')).toHaveText(await digest(page));
    },
  );
}

test(
  'a typed script can be brought back, and an empty file changes nothing',
  NIGHTLY,
  async ({ page }) => {
    await open(page);
    const before = await digest(page);
    await openTab(page, 'Script');
    await editorOf(page).fill('# mine');
    await button(page, 'This run so far').click();
    await expect(editorOf(page)).toHaveValue('phase 1\n');
    for (const content of ['', '\ufeff \r\n', '# only a comment']) {
      await openFile(page, content, 'empty.txt');
      await expect(page.locator('#problem')).toContainText('is empty');
      await button(page, 'Dismiss').click();
      expect(await digest(page)).toBe(before);
    }
    await openFile(page, 'say "Another one"', 'other.txt');
    await expect(page.locator('#headline')).toHaveText('Another one');
    await button(page, 'Bring back my script').click();
    await expect(editorOf(page)).toHaveValue('# mine');
  },
);

test('a tried script and its link end with the same sentence', NIGHTLY, async ({ page }) => {
  await open(page);
  await openTab(page, 'Script');
  await editorOf(page).fill('after 100 ms crash leader for 1 s\nsay "Back again"\nwait 3 s');
  await button(page, 'Run it now').click();
  await expect.poll(async () => Number((await screenOf(page)).timeNs)).toBeGreaterThan(6e9);
  await button(page, 'Play').waitFor();
  await expect(page.locator('#headline')).toHaveText('Back again');
});

test('a script that waits in vain says for what', NIGHTLY, async ({ page }) => {
  await open(page);
  await openTab(page, 'Script');
  await editorOf(page).fill('crash leader of shard_b');
  await button(page, 'Run it now').click();
  await expect(page.locator('#problem')).toContainText('still waiting: line 1 names shard_b');
});

test('a link does not seek beyond the end of its recording', NIGHTLY, async ({ page }) => {
  await open(page, stored('link-with-recording.txt').replace(/steps=\d+/, 'steps=999999999'));
  await expect(columnOf(page, 2)).toHaveText('n2 down');
});

// Each has the four phases, and then a crash of n2. A later engine may give these commands another course.
test.describe('what earlier pages have stored', () => {
  const expectRun = async (/** @type {Page} */ page) => {
    await expect(columnOf(page, 2)).toHaveText('n2 down');
    await reachPhase(page, 4);
  };
  for (const format of ['recording', 'bookmark']) {
    test(`a link and a file with a ${format} open`, NIGHTLY, async ({ page }) => {
      await open(page, stored(`link-with-${format}.txt`));
      await expectRun(page);
      await open(page, '?seed=3');
      await openFile(page, stored(`file-with-${format}.txt`));
      await expectRun(page);
    });
  }
  test('the only run of session storage opens', NIGHTLY, async ({ page }) => {
    await open(page);
    await page.evaluate(
      (saved) =>
        sessionStorage.setItem('shardscope-run', JSON.stringify({ address: location.href, saved })),
      stored('session-storage.txt'),
    );
    await page.reload();
    await expectRun(page);
  });
});
