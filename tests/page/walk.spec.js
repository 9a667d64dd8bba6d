// A seeded walk through the story, the lessons, the challenges and the classroom. At each of its moments, the link, the
// file, Back and a reload must give the same screen.
//
// `SHARDSCOPE_WALKS=1-100` takes those walks instead, 20 moments each.

import { expect, open, test } from './scope.js';
import { expectAllWaysOut, newProfile } from './screen.js';

/** @import { Page } from '@playwright/test' */

const LESSONS = ['one-write', 'why-majority', 'why-flush-off', 'why-vote', 'why-read-off'];
const MORE_LESSONS = [
  'why-old-term',
  'why-joint-off',
  'why-route',
  'why-epoch-off',
  'data-centres',
];
const CHALLENGES = ['throughput', 'latency', 'upgrade', 'sites'].map((it) => `challenge-${it}`);
const PUZZLES = ['lose-a-write', 'figure-8', 'missed-split'];
/** The walks begin in these in turn. The four phases have no name. */
const STARTS = [
  ['classroom'],
  LESSONS,
  [''],
  [...CHALLENGES, ...PUZZLES],
  MORE_LESSONS,
  ['classroom'],
  [''],
];
const ACTIONS_MAX = 3;

/** What a reader can click, with the likelier ones more than once. */
const CLICKS = [
  ['#next'],
  ['#next'],
  ['#next'],
  ['#caption-next'],
  ['#caption-previous'],
  ['#step-back, #step-forward'],
  ['#undo'],
  ['[data-power]'],
  ['[data-testid=prediction] button'],
  ['[data-testid=prediction] button, #phases button'],
  ['#lesson-line button'],
  ['[aria-label^="Time out"], [aria-label*=" wall "]'],
  ['[aria-label^="Time out"], [aria-label^="Write"], [aria-label^="Read"]'],
  ['.chip, .vacancy, .range', '#tool-buttons button'],
  ['#branches .visit'],
];

/**
 * @param {Page} page
 * @param {import('@playwright/test').Browser} browser
 * @param {number} seed
 * @param {number} moments
 */
async function walk(page, browser, seed, moments) {
  let state = (seed * 2654435761) % 2147483647;
  const random = () => {
    state = (state * 48271) % 2147483647;
    return state / 2147483647;
  };
  /** @type {<T>(items: T[]) => T | undefined} */
  const oneOf = (items) => items[Math.floor(random() * items.length)];
  /** @type {string[]} */
  const log = [];
  const click = async (/** @type {string} */ selector) => {
    const clicked = await page.evaluate(
      async ([selector, part]) => {
        const all = [...document.querySelectorAll(selector)].filter((it) => it.checkVisibility());
        const target = all[Math.floor(part * all.length)];
        target?.dispatchEvent(new MouseEvent('click', { bubbles: true }));
        await new Promise(requestAnimationFrame);
        return target && (target.ariaLabel ?? target.textContent ?? '');
      },
      /** @type {const} */ ([selector, random()]),
    );
    if (clicked) log.push(clicked);
    return Boolean(clicked);
  };
  const act = async () => {
    if (random() < 0.12) {
      const [{ x = 0, y = 0, width = 0 }, part] = [
        (await page.locator('#cursor').boundingBox()) ?? {},
        random(),
      ];
      log.push(`timeline ${part}`);
      await page.mouse.click(x + part * width, y + 8);
      return;
    }
    for (let isDone = false; !isDone; )
      for (const selector of oneOf(CLICKS) ?? []) isDone = await click(selector);
  };
  const rest = async () => {
    // Most actions play to their end, and the others are interrupted.
    const patienceMs = random() < 0.75 ? 1500 : 0;
    const isAtRest = () =>
      document.querySelector('#play span')?.textContent === 'Play' &&
      !document.querySelector('#headline[aria-busy], #next[aria-disabled]');
    if (patienceMs)
      await page.waitForFunction(isAtRest, null, { timeout: patienceMs }).catch(() => {});
    await page.evaluate(() => {
      for (const dialog of document.querySelectorAll('dialog')) dialog.close();
    });
  };

  // The gallery opens only when its scripts have loaded, which can be after the walk has gone on.
  await page.addLocatorHandler(page.locator('dialog[open]'), () => page.keyboard.press('Escape'));
  const start = oneOf(STARTS[seed % STARTS.length] ?? []);
  await open(page, `?speed=10&seed=${seed}${start && `#scenario=${start}`}`);
  await rest();
  const [other, digests] = [await newProfile(browser), new Set()];
  for (let moment = 1; moment <= moments; moment += 1) {
    for (let actions = Math.ceil(random() * ACTIONS_MAX); actions > 0; actions -= 1) {
      await act();
      await rest();
    }
    const name = `moment ${moment} in ${start || 'the story'}, after ${log.join('; ')}:`;
    digests.add((await expectAllWaysOut(page, other, name)).digest);
  }
  await other.close();
  expect(digests.size, 'the walk gets somewhere').toBeGreaterThan(moments / 5);
}

test('a short walk survives all ways out', async ({ page, browser }) => {
  await walk(page, browser, 7, 3);
});

const [first = 1, last = first] = (process.env.SHARDSCOPE_WALKS ?? '1-7').split('-').map(Number);
for (let seed = first; seed <= last; seed += 1) {
  test(`walk ${seed} survives all ways out`, { tag: '@nightly' }, async ({ page, browser }) => {
    test.setTimeout(1_200_000);
    await walk(page, browser, seed, 20);
  });
}
