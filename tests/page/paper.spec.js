// The names of the Raft paper on the stage, given logs, and the table of differences.

import { readFileSync } from 'node:fs';
import { expectAccessible } from './axe.js';
import { button, expect, open, openTab, showEverything, test } from './scope.js';

/** @import { Page } from '@playwright/test' */

const FIGURE_7 = readFileSync(
  new URL('../../examples/paper/figure-7.txt', import.meta.url),
  'utf8',
);

/** @type {(page: Page, node: string) => Promise<string>} */
const termsOn = async (page, node) => {
  const entries = page.locator(`#scene [data-testid="entry"][data-node="${node}"]`);
  const pairs = await entries.evaluateAll((all) =>
    all.map(({ dataset }) => [dataset.index, dataset.term].map(Number)),
  );
  return pairs
    .sort(([a = 0], [b = 0]) => a - b)
    .map(([, term]) => term)
    .join(' ');
};

/**
 * Goes on until the headline has these words.
 * @param {Page} page
 * @param {RegExp} words
 */
async function goOnTo(page, words) {
  await expect(async () => {
    const next = page.getByRole('button', { name: /^Continue/ });
    if (!words.test(await page.locator('#headline').innerText()))
      await next.click({ timeout: 500 });
    await expect(page.locator('#headline')).toHaveText(words, { timeout: 500, useInnerText: true });
  }).toPass();
}

/** @param {Page} page */
async function openFigure7(page) {
  await open(page, '?speed=0.002');
  await showEverything(page);
  await openTab(page, 'Script');
  await page.getByRole('textbox', { name: 'Script' }).fill(FIGURE_7);
  await button(page, 'Run it from the start').click();
  await page.locator('#show-everything').click();
}

test('figure 7 shows the variables and the calls of figure 2', async ({ page }) => {
  await page.setViewportSize({ width: 1440, height: 900 });
  await openFigure7(page);
  await goOnTo(page, /refuses the new entries: its entry 10 has another term/);
  const card = page.getByTestId('message');
  await expect(card).toHaveAccessibleName(
    'AppendEntries n1 → n7, term 8, leaderId n1, prevLogIndex 10, prevLogTerm 6, entries[] index 11 (term 8), leaderCommit 0, ' +
      '✓ term 8 is not older than my term 8, ✕ my entry 10 has term 3, not 6, n7 replies, term 8, success false',
  );
  await expect(page.locator('.compared[data-node="n1"][data-index="10"]')).toBeVisible();
  await expect(page.locator('[data-testid="variables"][data-node="n7"]')).toHaveAccessibleName(
    'n7: currentTerm 8, votedFor n1, commitIndex 0, lastApplied 0, nextIndex 11, matchIndex 0',
  );
  expect(await termsOn(page, 'n1')).toBe('1 1 1 4 4 5 5 6 6 6 8');
});

test('a teacher builds logs by clicking, and sees why a vote is refused', async ({ page }) => {
  await open(page, '?speed=1#scenario=classroom');
  await button(page, 'Set the logs').click();
  const dialog = page.getByRole('dialog', { name: 'Set the logs' });
  const paint = async (/** @type {number} */ term, /** @type {string[]} */ ...cells) => {
    await dialog.getByRole('button', { name: `Term ${term}`, exact: true }).click();
    for (const cell of cells) await dialog.getByRole('button', { name: `${cell}:` }).click();
  };
  await paint(1, ...[1, 2, 3, 4, 5].map((node) => `n${node}, entry 1`));
  await paint(2, 'n1, entry 3', 'n2, entry 2', 'n3, entry 2');
  await paint(1, 'n3, entry 3');
  await button(page, 'Start from here').click();
  await expect(dialog.getByRole('status')).toContainText('n3: the terms in a log never fall');
  await paint(1, 'n3, entry 3');
  await button(page, 'Start from here').click();
  await expect.poll(() => termsOn(page, 'n1')).toBe('1 2 2');
  await button(page, 'Time out n5').click();
  await expect(page.locator('#headline')).toContainText('n5 has not won');
  await page.locator('#captions').getByText('its own log is newer').click();
  await expect(page.getByTestId('message')).toHaveAccessibleName(
    /^RequestVote n5 → n\d, term 3, candidateId n5, lastLogIndex 1, lastLogTerm 1, .*✕ my last entry \(\d, term 2\) is newer, .*term 2, voteGranted false$/,
  );
  await page.getByRole('button', { name: /^Compare with the paper/ }).click();
  await expect(page.locator('.deviations [aria-current]')).toContainText('keeps its own term');
});

test('the stage and both dialogs are accessible', { tag: '@nightly' }, async ({ page }) => {
  await open(page, '?speed=1#scenario=classroom');
  await button(page, 'Set the logs').click();
  await button(page, 'n1, entry 2: none').click();
  await expectAccessible(page);
  await button(page, 'Start from here').click();
  await button(page, 'Time out n1').click();
  await expect(page.locator('#headline')).toContainText('n1 has a majority');
  await expectAccessible(page);
  await button(page, 'Help').click();
  await page.locator('#deviations').click();
  await expectAccessible(page);
});
