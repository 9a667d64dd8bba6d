// Exercises in the page: puzzles, layouts, and the search.

import { expectAccessible } from './axe.js';
import { button, columnOf, digest, drag, expect, open, sharedLink, test } from './scope.js';

/** @import { Page } from '@playwright/test' */

const verdictOf = (/** @type {Page} */ page) => page.getByTestId('verdict');

/** @param {Page} page */
async function stepUntilAnswered(page) {
  await expect(async () => {
    const waits = (await page.locator('.exchange', { hasText: 'waiting' }).count()) > 0;
    if (waits) await page.locator('#next').press('Enter');
    await button(page, 'Play').waitFor();
    expect(waits).toBe(false);
  }).toPass();
}

/**
 * Presses controls with the keyboard, and waits for the result of each.
 * @param {Page} page
 * @param {string[]} moves in the words of a listed solution
 */
async function play(page, moves) {
  for (const move of moves) {
    const [name, node] = controlOf(move.replace(UNTIL_ANSWERED, ''));
    const before = await verdictOf(page).textContent();
    const picked = page.locator(`[data-pick="node:${node}"]`);
    if (node && (await picked.getAttribute('aria-pressed')) !== 'true') await picked.press('Enter');
    const exact = { name, exact: true };
    await page.getByRole('button', exact).or(page.getByRole('switch', exact)).press('Enter');
    await expect(verdictOf(page)).not.toHaveText(before ?? '');
    await button(page, 'Play').waitFor();
    if (move.endsWith(UNTIL_ANSWERED)) await stepUntilAnswered(page);
  }
}

/**
 * The name of the control that makes a move, and the node that must be selected for it. A move that no click makes has none.
 * @param {string} move
 * @returns {[string | RegExp, string?]}
 */
function controlOf(move) {
  const [, left, right] = /^Build a wall: .*(n\d) \| (n\d)/.exec(move) ?? [];
  const [, verb, owner] = /^(Hold|Release) the disk of n(\d)$/.exec(move) ?? [];
  const [, crosser] = /^Let n(\d) cross the wall$/.exec(move) ?? [];
  if (left) return [`Build a wall between ${left} and ${right}`];
  if (verb) return [`${verb} disk`, owner];
  if (crosser) return ['Cross the wall', crosser];
  if (move === 'Heal all links') return [/^Remove the wall/];
  return [move.startsWith('Write') ? /^Write \d+$/ : move];
}

const WALL = 'Build a wall: n1 | n2 and n3';
const UNTIL_ANSWERED = ', and continue until it is answered';
const [WRITE, READ] = [`Write${UNTIL_ANSWERED}`, `Read key 3${UNTIL_ANSWERED}`];
/** For each puzzle, moves that do not harm its solution, and the move of that solution which the rule stops. */
const PUZZLES = {
  'lose-a-write': { harmless: [WRITE, READ], stopped: 2 },
  'forgetful-voter': { harmless: [WRITE, READ], stopped: 4 },
  'figure-8': { harmless: ['Crash n4', 'Restart n4'], stopped: 1 },
  // After a write, n2 would have the newer log, and the listed solution elects n3.
  'power-cut': { harmless: [READ, READ], stopped: 2 },
  'stale-read': { harmless: [WRITE, READ], stopped: 5 },
  'two-majorities': { harmless: ['Crash n5', 'Restart n5'], stopped: 1 },
  'missed-split': { harmless: [WRITE, READ], stopped: 3 },
};

for (const [name, { harmless, stopped }] of Object.entries(PUZZLES)) {
  for (const before of [[], harmless]) {
    const isFirst = name === 'lose-a-write' && before.length > 0;
    test(`${name} is solved on a phone as listed, after ${before.length} harmless moves, and stopped with the rule on`, {
      tag: isFirst ? [] : '@nightly',
    }, async ({ page }) => {
      await page.setViewportSize({ width: 375, height: 667 });
      await open(page, `?speed=10#scenario=${name}`);
      await expect(verdictOf(page)).toContainText('0 moves');
      const listed = await page.locator('.goal details li').allTextContents();
      await play(page, [...before, ...listed]);
      await expect(verdictOf(page)).toHaveText(
        `Solved in ${before.length + listed.length} moves. The fewest that we know: ${listed.length}.`,
      );
      await expect(verdictOf(page)).toBeInViewport();
      const solved = await digest(page);
      await button(page, 'Repeat my moves with the rule on').click();
      await expect(page.getByTestId('detour')).toContainText(
        `Raft stops you at move ${before.length + stopped},`,
      );
      await expect(page.getByTestId('safety')).toContainText('Safety holds');
      if (isFirst) await expectAccessible(page);
      await button(page, 'Back to my run').click();
      await expect(verdictOf(page)).toContainText('Solved');
      expect(await digest(page)).toBe(solved);
    });
  }
}

test('a lost attempt says so, and Undo leads back to one that can be solved', {
  tag: '@nightly',
}, async ({ page }) => {
  await page.setViewportSize({ width: 375, height: 667 });
  await open(page, '?speed=10#scenario=forgetful-voter');
  await play(page, [WRITE, 'Crash n2', 'Heal all links']);
  await expect(verdictOf(page)).toContainText('n1 no longer believes that it leads');
  await expect(verdictOf(page)).toBeInViewport();
  await button(page, 'Undo the last move').click();
  await expect(verdictOf(page)).toContainText('2 moves so far');
  await play(page, ['Let n2 cross the wall', 'Restart n2', READ]);
  await expect(verdictOf(page)).toContainText('Solved in 5 moves');
});

test('a step back before the reader’s turn keeps the moves, and leads back to them', {
  tag: '@nightly',
}, async ({ page }) => {
  await open(page, '?speed=10#scenario=lose-a-write');
  await play(page, [WALL]);
  await page.locator('#cursor').press('Home');
  await button(page, 'Back to your turn').click();
  await expect(verdictOf(page)).toContainText('1 move so far');
});

test('a sentence names timers only if the exercise has them', { tag: '@nightly' }, async ({
  page,
}) => {
  await open(page, '?speed=10#scenario=forgetful-voter');
  await play(page, ['Heal all links']);
  await button(page, 'Crash n3').click();
  await expect(page.locator('#headline')).toContainText('no node leads');
  expect(await page.locator('#headline').textContent()).not.toContain('timer');
});

test('an exercise offers only its tools, and refuses others', { tag: '@nightly' }, async ({
  page,
}) => {
  await open(page, '?speed=10#scenario=missed-split');
  await expect(button(page, 'Time out n2')).toHaveCount(0);
  await button(page, 'Crash n1').click();
  await expect(page.locator('#problem')).toContainText('“Crash n1” is not allowed');
  await page.getByRole('button', { name: /^Skip this exercise/ }).click();
  await expect(page.locator('#article h2')).not.toContainText('Break it');
  await button(page, 'Crash n1').click();
  await expect(columnOf(page, 1)).toHaveText('n1 down');
});

test('an unmet goal shows why, and a solution is judged again from its link', {
  tag: '@nightly',
}, async ({ page }) => {
  const checks = page.getByTestId('checks').getByRole('listitem');
  await open(page, '?speed=100#scenario=challenge-throughput');
  await expect(checks).toHaveText([
    /✗.*The throughput is 3/,
    /✗.*If n4 crashes, keys 101–200 stay/,
  ]);
  await expectAccessible(page);
  await button(page, 'Show me').click();
  await expect(columnOf(page, 4)).toHaveText('n4 down');
  await expect(page.locator('.range').nth(1)).toContainText('unavailable');
  await button(page, 'Crash n1').click();
  await expect(page.locator('#problem')).toContainText('This is a copy');
  await button(page, 'Back to my run').click();
  await expect(columnOf(page, 4)).toHaveText('n4');

  await page.getByRole('slider', { name: 'Split at' }).fill('85');
  await button(page, 'Split here').click();
  await expect(page.locator('#headline')).toContainText('shard_c has 85–100');
  await button(page, 'Add a replica of shard_b on n3').click();
  await button(page, 'Add voter here').click();
  await expect(verdictOf(page)).toContainText('2 moves');
  await button(page, 'Play').waitFor();
  await drag(page, 'shard_c on n1', 2, { isCrown: true });
  await expect(verdictOf(page)).toContainText('Solved in 3 moves');
  const results = await checks.allTextContents();
  const { search, hash } = new URL(await sharedLink(page));
  await open(page, search + hash);
  await expect(checks).toHaveText(results);
});

test('an outage leads back to its moment', { tag: '@nightly' }, async ({ page }) => {
  await open(page, '?speed=100#scenario=challenge-upgrade');
  await button(page, 'Crash n1').click();
  await expect(page.getByTestId('checks')).toContainText('Keys 1–100 could not be written');
  await button(page, 'Play').waitFor();
  await button(page, 'Restart n1').click();
  await expect(page.getByTestId('checks')).toContainText('n2 has not been down');
  await button(page, 'Show me').click();
  await expect(columnOf(page, 1)).toHaveText('n1 down');
  await button(page, 'Undo').click();
  await expect(page.getByTestId('checks')).toContainText('No key has had a write outage');
});

test('the cluster says who can win, and plays how an entry is lost', async ({ page }) => {
  // One frame at this speed would outlast the leader's lease.
  await open(page, '?speed=100#scenario=classroom');
  for (const [name, told] of Object.entries({
    'Build a wall between n4 and n5': /wall|no leader/i,
    'Write 10': 'has written 10',
    'Build a wall between n2 and n3': /wall|no leader/i,
    'Write 20': 'Only 2 of 5',
  })) {
    await button(page, name).click();
    await expect(page.locator('#headline')).toContainText(told);
    await button(page, 'Play').waitFor();
  }
  const before = await digest(page);
  await button(page, 'Ask the cluster').click();
  await expect(page.getByTestId('winners').getByRole('listitem')).toHaveText([
    /Yes/,
    /Yes/,
    /Yes/,
    /Yes/,
    /No. n5 gets no majority: n1, n2, n3 and n4 have newer logs/,
  ]);
  await expect(page.getByTestId('assumed')).toContainText('that all links can work again');
  await button(page, 'n1, entry 2 of term 1').click();
  await expect(page.getByTestId('loss')).toContainText('No.');
  await button(page, 'n1, entry 3 of term 1').click();
  await expect(page.getByTestId('loss')).toContainText('n3 wins without it');
  await expectAccessible(page);
  expect(await digest(page)).toBe(before);
  await page.getByTestId('loss').getByRole('button').click();
  await expect(page.locator('#captions')).toContainText('n3 has a majority');
  await expect(page.locator('#captions')).toContainText(/replaces its entry 3/);
});
