// The lessons that compare two choices, and the sites of the scene.

import { expectAccessible } from './axe.js';
import { button, expect, finishLesson, open, test } from './scope.js';

test('a choice is switched on after its first run, and the text has both results', async ({
  page,
}) => {
  await open(page, '?speed=100#scenario=more-replicas');
  const [choice, results] = [page.getByTestId('rule'), page.getByTestId('result')];
  await finishLesson(page);
  await expect(choice).toHaveAttribute('aria-checked', 'false');
  await page.getByRole('button', { name: 'Compare Add shards instead' }).click();
  await expect(choice).toHaveAttribute('aria-checked', 'true');
  await finishLesson(page);
  await expect(results).toHaveText([/^Not quite/, /^You were right/]);
  await expect(page.locator('#article')).toContainText(
    /Five replicas are slower: 12\d requests.*Three shards are faster: 2\d\d requests/s,
  );
  await expect(page.getByTestId('safety')).not.toContainText('rule is off');
  await expect(page.locator('#course small')).toHaveText(/^1\//);
});

test('one click switches a site off, and another one on', async ({ page }) => {
  await open(page, '?speed=100#scenario=three-data-centres');
  await expect(page.locator('.site text')).toHaveText([
    /site 1 · near 1 client/,
    'site 2',
    'site 3',
  ]);
  const down = page.locator('.layer-heads .down .name');

  await button(page, 'Crash n3').click();
  await button(page, 'Crash site 2').click();
  await expect(down).toHaveText(['n3', 'n4']);
  await expectAccessible(page);
  await button(page, 'Restart site 2').click();
  await expect(down).toHaveCount(0);
  await expect(page.locator('#problem')).toBeHidden();
});

test('the challenge of the sites fails as it begins, and shows the site that it needs', async ({
  page,
}) => {
  await open(page, '?speed=100#scenario=challenge-sites');
  await expect(page.getByTestId('checks')).toContainText(
    'If site 1 crashes, keys 1–60 stay unavailable',
  );
  await button(page, 'Show me').click();
  await expect(button(page, 'Restart site 1')).toBeVisible();
});
