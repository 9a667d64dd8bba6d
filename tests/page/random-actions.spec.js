// Random clicks and drags, also during moves, crashes and rewinds, cause no error, and the main button always answers.

import { expect, open, test } from './scope.js';

/** @import { Page } from '@playwright/test' */

/** A run gets this many actions, and is then reset. Otherwise most would hit a cluster without a quorum. */
const ACTIONS_A_RUN = 25;

/**
 * @param {Page} page
 * @param {number} seed
 * @param {number} count
 */
async function act(page, seed, count) {
  let state = seed * 7919;
  const random = () => {
    state = (state * 48271) % 2147483647;
    return state / 2147483647;
  };
  const point = async (/** @type {string} */ selector) => {
    const boxes = await page
      .locator(`${selector}:visible`)
      .evaluateAll((all) => all.map((it) => it.getBoundingClientRect().toJSON()));
    const box = boxes[Math.floor(random() * boxes.length)];
    if (box)
      await page.mouse.move(box.x + box.width * (0.1 + 0.8 * random()), box.y + box.height / 2, {
        steps: 2,
      });
    return Boolean(box);
  };
  /** @type {(...selectors: string[]) => () => Promise<void>} */
  const click =
    (...selectors) =>
    async () => {
      for (const selector of selectors) {
        if (!(await point(selector))) return;
        await page.mouse.down();
        await page.mouse.up();
        await page.evaluate(() => new Promise(requestAnimationFrame));
      }
    };
  /** @type {(selector: string, meanwhile?: () => Promise<unknown>) => () => Promise<void>} */
  const drag = (selector, meanwhile) => async () => {
    if (!(await point(selector))) return;
    await page.mouse.down();
    await point('[data-pick^="node:"]');
    await meanwhile?.();
    await page.mouse.up();
  };
  const pressMainButton = async () => {
    await page.keyboard.press('Escape');
    const next = page.locator('#next');
    await expect(async () => {
      await page
        .locator('#play')
        .evaluate((it) => it.textContent === 'Pause' && /** @type {HTMLElement} */ (it).click());
      await expect(next).toBeEnabled({ timeout: 500 });
    }).toPass();
    await page.locator('#problem button').dispatchEvent('click');
    await expect(page.locator('#problem')).toBeHidden();
    const shown = async () => [
      await page.getByTestId('time').getAttribute('data-ns'),
      ...(await page
        .locator('#headline, #next, #problem:visible, dialog[open] h2')
        .allTextContents()),
    ];
    // That would leave the exercise.
    if ((await next.textContent())?.startsWith('Skip')) return;
    const before = await shown();
    await next.dispatchEvent('click');
    await expect.poll(shown).not.toEqual(before);
  };
  const actions = [
    drag('.chip'),
    drag('.chip'),
    drag('.chip.leader .badge'),
    drag('.chip', () => page.keyboard.press('Control+z')),
    drag('.chip', () =>
      page
        .locator('[data-power]')
        .nth(Math.floor(random() * 5))
        .dispatchEvent('click'),
    ),
    click('.chip', '.target'),
    click('.chip', '#tool-buttons button'),
    click('.vacancy', '#tool-buttons button'),
    click('.range', '#tool-buttons button:nth-of-type(-n+2)'),
    click('[data-power]'),
    click('#cursor'),
    click(':is(#play, #caption-next, #caption-previous, #phases button)'),
    pressMainButton,
    pressMainButton,
  ];
  for (let done = 1; done <= count; done += 1) {
    await actions[Math.floor(random() * actions.length)]?.();
    await expect(page.locator('#panic-dialog')).toBeHidden();
    await expect(page.locator('#dragged')).toBeHidden();
    await expect(page.getByTestId('safety')).toHaveText(/^Safety holds/);
    expect(await page.locator('#problem').textContent()).not.toMatch(
      /undefined|null|Error|not a function/,
    );
    if (done % ACTIONS_A_RUN === 0) await page.locator('#reset').dispatchEvent('click');
  }
}

const RUNS = [
  '?speed=1/4',
  '?speed=1',
  '?speed=auto',
  '#scenario=challenge-throughput',
  '#scenario=challenge-upgrade',
];
for (const [index, address] of RUNS.entries()) {
  test(`100 random actions at ${address}`, { tag: '@nightly' }, async ({ page }) => {
    test.slow();
    await open(page, address);
    await act(page, index + 1, 100);
  });
}
