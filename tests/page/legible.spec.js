// No text is covered or cut: at every stop of the story and of the lessons, with each panel open, and in the branches.

import { readFileSync } from 'node:fs';
import { illegibleTexts } from './illegible.js';
import {
  button,
  expect,
  finishLesson,
  open,
  openTab,
  reachQuestion,
  runPhases,
  showEverything,
  test,
} from './scope.js';

/** @import { Page } from '@playwright/test' */
/** @typedef {{ width: number, height: number }} Size */

/** A desktop, a small laptop, a tablet, a phone, and a laptop at 200 % zoom. */
const SIZES = [
  { width: 1440, height: 900 },
  { width: 1280, height: 600 },
  { width: 768, height: 1024 },
  { width: 375, height: 667 },
  { width: 640, height: 360 },
];
/** Both runs of each lesson. */
const LESSONS = ['lessons', 'choices'].flatMap(
  (file) =>
    readFileSync(new URL(`../golden/${file}.txt`, import.meta.url), 'utf8').match(/^[\w-]+/gm) ??
    [],
);

/** Runs in the page, and waits until the stage has been drawn in its new size. */
async function settle() {
  for (let frames = 0; frames < 3; frames += 1) await new Promise(requestAnimationFrame);
}

/**
 * The texts that are covered or cut, at each size.
 * @param {Page} page
 * @param {string} moment names the state of the page in each fault
 * @param {Size[]} sizes
 */
async function faultsAt(page, moment, sizes) {
  const faults = [];
  for (const size of sizes) {
    await page.setViewportSize(size);
    await page.evaluate(settle);
    const found = await page.evaluate(illegibleTexts);
    faults.push(...found.map((fault) => `${moment}, ${size.width} × ${size.height}: ${fault}`));
  }
  return faults;
}

/** The page itself, a frame of the least size, and a projector. */
const WALKS = [
  ...['', ...LESSONS].map((run) => ({ query: '', run, sizes: SIZES })),
  ...['', 'why-epoch-off', 'why-old-term'].flatMap((run) => [
    { query: '&embed', run, sizes: [{ width: 600, height: 360 }] },
    { query: '&lecture', run, sizes: [{ width: 1280, height: 720 }] },
  ]),
];

for (const { query, run, sizes } of WALKS) {
  const tag = ['', 'why-joint-off'].includes(run + query) ? [] : '@nightly';
  test(`each stop of ${run || 'the story'} is legible ${query}`, { tag }, async ({ page }) => {
    await open(page, `?speed=100${query}${run && `#scenario=${run}`}`);
    await (run ? finishLesson(page) : runPhases(page, 4));
    const [headline, previous] = [page.locator('#headline'), button(page, 'Previous sentence')];
    if (!run) await expect(headline).toHaveAttribute('data-caption', 'won-back');
    await button(page, 'Play').waitFor();
    const faults = [];
    for (;;) {
      await expect(headline).not.toHaveAttribute('aria-busy');
      const stop = (await headline.getAttribute('data-caption')) ?? '';
      faults.push(...(await faultsAt(page, stop, sizes)));
      if (await previous.isDisabled()) break;
      await previous.click();
      await expect(headline).not.toHaveAttribute('aria-busy');
      // Before the first stop of a second run comes the first run, which has its own test.
      if (run && !page.url().endsWith(run)) break;
    }
    expect(faults).toEqual([]);
  });
}

const LAPTOP = { width: 1280, height: 800 };
const PHONE = { width: 375, height: 667 };
const PANEL_SIZES = [LAPTOP, ...SIZES.slice(0, 4)];

/**
 * Opens a scenario, and waits until it stops.
 * @param {Page} page
 * @param {string} name
 */
async function openScenario(page, name) {
  await open(page, `?speed=100#scenario=${name}`);
  await page.locator('#headline[data-caption]:not([aria-busy])').waitFor({ state: 'attached' });
  await page.locator('#next:not([aria-disabled])').waitFor();
  await button(page, 'Play').waitFor();
}

/** Each of these fills the column beside the stage in another way. @type {Record<string, (page: Page) => Promise<unknown>>} */
const RUNS = {
  'the story': async (page) => {
    await open(page);
    await runPhases(page, 4);
    await expect(page.locator('#headline')).toHaveAttribute('data-caption', 'won-back');
    await button(page, 'Play').waitFor();
  },
  "a lesson's question": async (page) => {
    await openScenario(page, 'why-joint-off');
    await reachQuestion(page);
  },
  "a lesson's ending": async (page) => {
    await openScenario(page, 'why-joint-off');
    await finishLesson(page);
  },
  'a challenge': (page) => openScenario(page, 'challenge-throughput'),
  'the classroom': (page) => openScenario(page, 'classroom'),
  'more-shards': (page) => openScenario(page, 'more-shards'),
};

for (const [name, start] of Object.entries(RUNS)) {
  test(`${name} is legible with each panel open`, { tag: '@nightly' }, async ({ page }) => {
    test.slow();
    await start(page);
    // A lesson shows the tabs only on request, but keeps them while a panel is open.
    if (await page.locator('#article').isVisible()) await page.keyboard.press('f');
    const tabs = await page.getByRole('tab').allTextContents();
    const faults = [];
    for (const view of ['plain', 'everything']) {
      if (view === 'everything') await showEverything(page);
      for (const tab of tabs) {
        await openTab(page, tab);
        faults.push(...(await faultsAt(page, `${view}, ${tab}`, PANEL_SIZES)));
      }
    }
    await page.getByRole('tab', { selected: true }).click();
    faults.push(...(await faultsAt(page, 'everything, no panel', PANEL_SIZES)));
    expect(faults).toEqual([]);
  });
}

test('an open panel and the story do not overlap', async ({ page }) => {
  await openScenario(page, 'more-shards');
  await page.keyboard.press('f');
  const faults = [];
  for (const tab of ['Numbers', 'Messages']) {
    await openTab(page, tab);
    faults.push(...(await faultsAt(page, tab, [LAPTOP, { width: 1280, height: 600 }])));
  }
  expect(faults).toEqual([]);
});

for (const { tag, sizes, names } of [
  { tag: [], sizes: [LAPTOP, PHONE], names: ['Without the wall at 2.310 s'] },
  { tag: ['@nightly'], sizes: PANEL_SIZES, names: ['Crash n1 at 1.700 s', 'W'.repeat(80)] },
]) {
  test(`the names of branches are whole, on ${sizes.length} screens`, { tag }, async ({ page }) => {
    await open(page);
    await runPhases(page, 1);
    const own = 'The leader crashes while the second follower is still waiting for its snapshot.';
    const branches = page.getByTestId('branches').getByRole('listitem');
    const faults = [];
    for (const [i, name] of [...names, own].entries()) {
      await button(page, 'Crash n2').click();
      await button(page, 'Restart n2').waitFor();
      await page.locator('#undo').click();
      await expect(branches).toHaveCount(i + 2);
      page.once('dialog', (dialog) => dialog.accept(name));
      await page.getByRole('button', { name: /^Rename/ }).click();
      await expect(branches.last()).toContainText(name);
      await expect(branches.last().locator('b')).toBeInViewport({ ratio: 0.95 });
      faults.push(...(await faultsAt(page, `${i + 2} branches`, sizes)));
      await page.setViewportSize(LAPTOP);
    }
    expect(faults).toEqual([]);
  });
}
