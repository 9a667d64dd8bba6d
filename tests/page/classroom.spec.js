// The classroom: what a teacher stages with walls and timers, and how few actions that takes.

import { expectAccessible } from './axe.js';
import { button, expect, nodesWith, open, pointOf, select, test } from './scope.js';

/** @import { Page } from '@playwright/test' */

/** @type {(page: Page, words: string) => Promise<void>} */
const told = (page, words) => expect(page.locator('#headline')).toContainText(words);

/**
 * Opens the classroom. The result presses a control, and counts.
 * @param {Page} page
 */
async function openClassroom(page) {
  await open(page, '?speed=1#scenario=classroom');
  await told(page, 'timers are held');
  const act = async (/** @type {string | RegExp} */ name, words = '') => {
    act.count += 1;
    await page.getByRole('button', { name }).or(page.getByRole('switch', { name })).click();
    await told(page, words);
    await button(page, 'Play').waitFor();
  };
  act.count = 0;
  return act;
}

test('a split vote takes four actions', async ({ page }) => {
  const act = await openClassroom(page);
  await act('Crash n1', 'Click a timer');
  await act('Build a wall between n3 and n4', 'wall');
  await act('Time out n2', 'n2 has not won');
  await act('Time out n5', 'A split vote: n2 and n5');
  await expect(page.locator('.stage').getByText('voted for n5')).toBeVisible();
});

test('figure 8 takes at most 25 actions', async ({ page }) => {
  test.slow();
  const act = await openClassroom(page);
  await act('Build a wall between n2 and n3', 'wall');
  await act('Write 10', 'Only 2 of 5');
  await act('Crash n1', 'Click a timer');
  await act('Time out n5', 'n5 has a majority');
  await act('Build a wall between n4 and n5');
  await act('Crash n5');
  await act('Remove the wall between n2 and n3');
  await act('Restart n1');
  await act('Time out n1', 'n1 has not won');
  await act('Time out n1', 'n1 has a majority');
  await act(/^Continue/, 'it lacks entry 2');
  await act(/^Continue/, 'older term');
  expect((await nodesWith(page, 'open', '= 10')).length).toBeGreaterThanOrEqual(3);
  await act('Crash n1');
  await act('Remove the wall between n4 and n5');
  await act('Restart n5');
  await act('Time out n5', 'n5 has not won');
  await act('Time out n5', 'n5 has a majority');
  await act(/^Continue/, 'its entry 2 has another term');
  await act(/^Continue/, 'its entry 2 of term 1, although a majority had it');
  expect(act.count).toBeLessThanOrEqual(25);
});

test('a wall stays if another one is removed before it is drawn', async ({ page }) => {
  const act = await openClassroom(page);
  await act('Build a wall between n2 and n3', 'wall');
  await page.evaluate(() => {
    for (const label of ['Build a wall between n4 and n5', 'Remove the wall between n2 and n3'])
      document.querySelector(`[aria-label="${label}"]`)?.dispatchEvent(new MouseEvent('click'));
  });
  await expect(button(page, 'Build a wall between n2 and n3')).toBeVisible();
  await expect(button(page, 'Remove the wall between n4 and n5')).toBeVisible();
});

test('a follower that hears its leader refuses its vote, until the timers run again', async ({
  page,
}) => {
  const act = await openClassroom(page);
  await act('Time out n3');
  await expect(page.locator('#captions')).toContainText('it still hears a leader');
  await act('Crash n1', 'Click a timer');
  await page.getByRole('switch', { name: 'Hold timers' }).click();
  await expect(page.locator('#captions')).toContainText('has a majority of the votes');
});

test('in the story, a drag builds a wall, and a click removes it', async ({ page }) => {
  await open(page, '?speed=10');
  const { x, y } = await pointOf(page.locator('.gap-handle .gap-line').nth(1));
  await page.mouse.move(x, y - 40);
  await page.mouse.down();
  await page.mouse.move(x, y + 40, { steps: 3 });
  await page.mouse.up();
  await button(page, 'Remove the wall between n2 and n3').click();
  await expect(page.locator('.stage .wall')).toHaveCount(0);
  await expect(page.locator('#captions')).toContainText('n1 and n2 cannot reach n3, n4 and n5');
});

test('undo takes a node back across the wall in one step', async ({ page }) => {
  const act = await openClassroom(page);
  await act('Build a wall between n2 and n3', 'wall');
  await select(page, 'node:3');
  await act('Cross the wall', 'n1, n2 and n3 from n4 and n5');
  await page.keyboard.press('Control+z');
  await expect(button(page, 'Remove the wall between n2 and n3')).toBeVisible();
});

test('on a phone, two taps put two nodes against three', async ({ page }) => {
  await page.setViewportSize({ width: 375, height: 667 });
  await open(page, '?speed=10#scenario=classroom');
  await select(page, 'node:2');
  await button(page, 'Wall').click();
  await expect(button(page, 'Remove the wall between n2 and n3')).toBeInViewport();
});

test('the classroom is accessible', { tag: '@nightly' }, async ({ page }) => {
  const act = await openClassroom(page);
  await act('Build a wall between n2 and n3', 'wall');
  await expectAccessible(page);
});
