// The Clients panel: a lane for each client, and wrong answers.

import { button, expect, open, openTab, runPhases, test } from './scope.js';

/** @import { Page } from '@playwright/test' */

/** @param {Page} page */
const clients = (page) => page.getByRole('tabpanel', { name: 'Clients' });

test('each client has a lane, and a picked operation shows its outcome', async ({ page }) => {
  await open(page);
  await runPhases(page, 2);
  await expect(button(page, 'Play')).toBeVisible();
  await openTab(page, 'Clients');
  const panel = clients(page);
  await expect(panel.locator('.lanes text')).toHaveText(
    [1, 2, 3, 4, 5, 6].map((client) => `client ${client}`),
  );
  for (const client of [1, 2, 3, 4, 5, 6])
    await expect(panel.getByRole('option', { name: `client ${client}:` }).first()).toBeAttached();
  await panel.locator('.operation.done rect').last().click();
  await expect(panel.locator('.result')).toContainText(/^Client \d: (read|write|scan|delete) \d+/);
  await expect(panel.locator('.result')).toContainText(
    /n\d answered for shard_[ab] after [\d.]+\sms/,
  );
  await expect(panel.getByRole('listitem').last()).toContainText(/ got n\d's answer/);
});

test('a wrong answer is marked with the operation that it contradicts, and lists its causes', async ({
  page,
}) => {
  await open(page, '?speed=100#scenario=stale-lease-read');
  await expect(page.locator('#violation')).toBeVisible();
  await openTab(page, 'Clients');
  const panel = clients(page);
  await expect(panel.locator('.operation.wrong text')).toHaveText('read 42: 1');
  await expect(panel.locator('.operation.contradicted text')).toHaveText('write 42 = 2');
  await expect(panel.locator('.result')).toContainText(
    'A stale value: client 1 completed "write 42 = 2" before this operation began.',
  );
  await expect(panel.getByRole('listitem').last()).toContainText("c1 got n1's answer");
  // What the user picks afterwards stays picked.
  await panel.locator('.operation.contradicted rect').click();
  await expect(panel.locator('.result')).toContainText('Client 1: write 42 = 2');
  await button(page, 'Go to that moment').click();
  await expect(page.locator('#violation')).toBeHidden();
  await expect(panel.locator('.result')).toContainText('Client 1: write 42 = 2');
});

test('arrow keys move between operations and clients', async ({ page }) => {
  await open(page);
  await openTab(page, 'Clients');
  const panel = clients(page);
  await expect(panel.getByRole('listbox').getByRole('option').first()).toBeAttached();
  await panel.getByRole('listbox').focus();
  const said = panel.locator('.result');
  await page.keyboard.press('ArrowRight');
  await expect(said).toContainText('Client 1: ');
  const first = (await said.textContent()) ?? '';
  await page.keyboard.press('ArrowRight');
  await expect(said).not.toHaveText(first);
  await page.keyboard.press('ArrowLeft');
  await expect(said).toHaveText(first);
  await page.keyboard.press('ArrowDown');
  await expect(said).toContainText('Client 2: ');
});

test('while the panel is closed, it loads nothing', async ({ page }) => {
  await open(page);
  await button(page, 'Play').click();
  const operations = page.locator('#panel-clients .operation');
  const before = await page.locator('#time').textContent();
  await expect(page.locator('#time')).not.toHaveText(before ?? '');
  await expect(operations).toHaveCount(0);
  await openTab(page, 'Clients');
  await expect(operations).not.toHaveCount(0);
});
