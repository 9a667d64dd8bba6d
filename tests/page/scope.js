// Shared by the page tests: a page that fails on errors and on requests to other hosts, and helpers.

import { test as base, expect } from '@playwright/test';

/** @import { Locator, Page } from '@playwright/test' */

export { expect };

/** The placement table at the end of each phase. */
export const PLACEMENT = [
  {},
  { shard_a: 'L F F – –' },
  { shard_a: 'L F F – –', shard_b: 'L F F – –' },
  { shard_a: 'L F F – –', shard_b: 'L F F N N' },
  { shard_a: 'L F F – –', shard_b: '– – – L F' },
];

/** Fails on any console error, uncaught error or request to another host. */
export const test = base.extend({
  page: async ({ page, baseURL }, use) => {
    /** @type {string[]} */
    const errors = [];
    page.on('console', (message) => {
      const text = `${message.text()} (${message.location().url})`;
      // Without a network, browsers still try to load the icon again when the address changes.
      const isIcon = /ERR_INTERNET_DISCONNECTED.*favicon/.test(text);
      if (['error', 'warning'].includes(message.type()) && !isIcon) errors.push(text);
    });
    page.on('pageerror', (error) => errors.push(error.message));
    page.on('request', (request) => {
      const url = new URL(request.url());
      const home = new URL(baseURL ?? '').host;
      if (/^https?:$/.test(url.protocol) && url.host !== home) errors.push(`request to ${url}`);
    });
    await use(page);
    expect(errors).toEqual([]);
  },
});

/**
 * Opens the page and waits until the engine runs.
 * @param {Page} page
 * @param {string} [address] query and fragment
 */
export async function open(page, address = '?speed=100') {
  // If only the fragment changed, the browser would keep the old page, which is ready already.
  if (address.includes('#') && page.url() !== 'about:blank') await page.goto('about:blank');
  await page.goto(`./${address}`);
  await expect(page.locator('body')).toHaveAttribute('data-ready', 'true');
}

/** The labels of the main button. Each is followed by a description of its effect. */
const PREFIXES = [
  'Next phase',
  'Break something',
  'Fix it',
  'What else can happen?',
  'Next lesson',
  'Your turn',
];

/**
 * @param {Page} page
 * @param {string} name its whole accessible name; for the main button, its prefix
 */
export function button(page, name) {
  return PREFIXES.includes(name)
    ? page.getByRole('button', { name: new RegExp(`^${name.replace('?', '.')}`) })
    : page.getByRole('button', { name, exact: true });
}

/**
 * Presses a button of the toolbar so that a paused run stays at this moment.
 * @param {Page} page
 * @param {string} name
 */
export function inject(page, name) {
  return button(page, name).click({ modifiers: ['Shift'] });
}

/**
 * Opens the dock with everything.
 * @param {Page} page
 */
export async function showEverything(page) {
  await button(page, 'Show everything').click();
  await expect(page.locator('#dock')).toBeVisible();
}

/**
 * Opens a tab of the dock.
 * @param {Page} page
 * @param {string} name
 */
export async function openTab(page, name) {
  const tab = page.getByRole('tab', { name });
  if ((await tab.getAttribute('aria-selected')) !== 'true') await tab.click();
  await expect(tab).toHaveAttribute('aria-selected', 'true');
}

/**
 * Waits until a phase is complete.
 * @param {Page} page
 * @param {number} phase
 */
export async function reachPhase(page, phase) {
  await expect(page.locator('body')).toHaveAttribute('data-phase', String(phase));
}

/**
 * @param {Page} page
 * @param {number} last runs the phases up to this one; the first is complete when the page opens
 */
export async function runPhases(page, last) {
  const body = page.locator('body');
  // The first one runs while the page opens; the attribute is a number once no phase runs.
  await expect(body).toHaveAttribute('data-phase', /[1-4]/);
  const done = Number(await body.getAttribute('data-phase'));
  for (let phase = done + 1; phase <= last; phase += 1) {
    await button(page, 'Next phase').click();
    await reachPhase(page, phase);
  }
}

/**
 * The placement table: by shard, its cells.
 * @param {Page} page
 * @returns {Promise<Record<string, string>>}
 */
export async function placement(page) {
  const rows = await page.locator('table[data-testid="placement"] tbody tr').all();
  const read = rows.map(async (row) => {
    const cells = await row.locator('td').allTextContents();
    return [await row.locator('th').textContent(), cells.join(' ')];
  });
  return Object.fromEntries(await Promise.all(read));
}

/**
 * The header of a node's column.
 * @param {Page} page
 * @param {number} node
 * @returns {Locator}
 */
export function columnOf(page, node) {
  return page.locator('table[data-testid="placement"] thead th').nth(node);
}

/** @param {Page} page */
export async function digest(page) {
  return (await page.getByTestId('digest').textContent()) ?? '';
}

/**
 * The virtual time that the page shows, in nanoseconds.
 * @param {Page} page
 */
export async function timeOf(page) {
  return Number(await page.getByTestId('time').getAttribute('data-ns'));
}

/**
 * Shares the run and returns the copied link.
 * @param {Page} page
 */
export async function sharedLink(page) {
  await button(page, 'Share').click();
  await expect(page.locator('#notice')).toContainText('Link copied');
  return page.evaluate(() => navigator.clipboard.readText());
}

/**
 * Selects something in the scene.
 * @param {Page} page
 * @param {string} pick such as `node:2`
 */
export async function select(page, pick) {
  // The handle of the cut stands in the middle of a shard's keys.
  const where = pick.startsWith('shard:') ? { position: { x: 40, y: 10 } } : {};
  await page.locator(`[data-pick="${pick}"]:not(.heat)`).click(where);
}

/**
 * Goes to the next stop, and returns its id.
 * @param {Page} page
 * @param {() => Promise<unknown>} press
 */
export async function nextStop(page, press) {
  const headline = page.locator('#headline');
  const before = (await headline.getAttribute('data-caption')) ?? '';
  await press();
  await page.locator(`#headline:not([data-caption="${before}"], [aria-busy])`).waitFor();
  await button(page, 'Play').waitFor();
  return (await headline.getAttribute('data-caption')) ?? '';
}

/**
 * The answers to a lesson's question.
 * @param {Page | import('@playwright/test').FrameLocator} page
 */
export function answersOf(page) {
  return page.getByTestId('prediction').getByRole('button');
}

/**
 * Goes through the run of a lesson with the main button, until `isThere` says so or the run has ended.
 * @param {Page | import('@playwright/test').FrameLocator} page
 * @param {() => Promise<boolean>} isThere
 */
export async function stepUntil(page, isThere) {
  const next = page.locator('#next');
  await page.locator('body.following').waitFor();
  for (;;) {
    await expect(next).not.toHaveAttribute('aria-disabled');
    await expect(page.locator('#headline')).not.toHaveAttribute('aria-busy');
    await expect(page.locator('#play')).toHaveText('Play');
    if (await isThere()) return;
    await expect(page.locator('#headline')).not.toHaveAttribute('aria-busy');
    if (!/^(Next|Just show me)$/.test((await next.locator('strong').textContent()) ?? '')) return;
    await next.click();
  }
}

/**
 * Goes on to the next question of a lesson.
 * @param {Page | import('@playwright/test').FrameLocator} page
 */
export function reachQuestion(page) {
  return stepUntil(page, async () => (await page.locator('body.asking').count()) > 0);
}

/**
 * Goes to the end of a lesson's run, and gives the first answer to each question.
 * @param {Page} page
 */
export function finishLesson(page) {
  return stepUntil(page, async () => {
    if ((await page.locator('body.asking').count()) === 0) return false;
    await answersOf(page).first().click();
    await expect(page.locator('body')).not.toHaveClass(/asking/);
    return false;
  });
}

/** A phone, a laptop and a frame. */
const USUAL_SIZES = ['375x553', '375x667', '1280x600', '600x360'];

/**
 * The details of a test that is repeated for several screen sizes: CI runs the usual ones, and the others run nightly.
 * @param {number} width
 * @param {number} height
 */
export function atSize(width, height) {
  return { tag: USUAL_SIZES.includes(`${width}x${height}`) ? [] : '@nightly' };
}

/**
 * A point within an element.
 * @param {Locator} element
 * @param {number} [part] of its width
 */
export async function pointOf(element, part = 0.5) {
  const { x, y, width, height } = await element.evaluate((it) =>
    it.getBoundingClientRect().toJSON(),
  );
  return { x: x + width * part, y: y + height / 2 };
}

/**
 * The chip of a replica.
 * @param {Page} page
 * @param {string} name such as `shard_a on n1`
 */
export function chipOf(page, name) {
  return page.locator(`.chip[aria-label*="${name}"]`);
}

/**
 * The ranges in somebody's map of the shards.
 * @param {Page} page
 * @param {string} [owner] such as `c1`
 */
export function mapOf(page, owner = 'placement') {
  return page.locator(`.stage [data-testid=map][data-owner=${owner}]`);
}

/**
 * Drags a replica, or its crown, to a node.
 * @param {Page} page
 * @param {string} name see `chipOf`
 * @param {number} node
 * @param {{ isCrown?: boolean, beforeDrop?: () => Promise<unknown> }} [how]
 */
export async function drag(page, name, node, { isCrown = false, beforeDrop } = {}) {
  // Hovering waits until the chip has stopped gliding.
  await (isCrown ? chipOf(page, name).locator('.badge') : chipOf(page, name)).hover();
  await page.mouse.down();
  const { x, y } = await pointOf(page.locator(`[data-pick="node:${node}"]`));
  await page.mouse.move(x, y, { steps: 3 });
  await beforeDrop?.();
  await page.mouse.up();
}

/**
 * The nodes that show an entry with these words in this state.
 * @param {Page} page
 * @param {'open' | 'committed' | 'doomed'} state
 * @param {string} words
 */
export function nodesWith(page, state, words) {
  return page
    .locator(`.stage [data-testid=entry].${state}[aria-label*="${words}"]`)
    .evaluateAll((all) => all.map((it) => it.dataset.node).sort());
}

/**
 * Tests run with reduced motion, unless they call this.
 * @param {Page} page
 */
export function allowMotion(page) {
  return page.emulateMedia({ reducedMotion: 'no-preference' });
}

/**
 * Whether virtual time advances within thirty frames, after ten frames for an answer that was under way.
 * @param {Page} page
 */
export function advances(page) {
  return page.evaluate(async () => {
    const after = async (/** @type {number} */ frames) => {
      for (let i = 0; i < frames; i += 1) await new Promise(requestAnimationFrame);
      return document.getElementById('time')?.dataset.ns;
    };
    return (await after(10)) !== (await after(30));
  });
}
