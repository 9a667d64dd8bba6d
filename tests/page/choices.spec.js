// The lessons that compare two choices, and the sites of the scene.

import { expectAccessible } from './axe.js';
import { answersOf, button, expect, finishLesson, open, test } from './scope.js';

test('a choice is switched on after its first run, and both results stand side by side', async ({
  page,
}) => {
  await open(page, '?speed=100#scenario=more-replicas');
  const [choice, endings] = [page.getByTestId('rule'), page.getByTestId('endings')];
  await expect(choice).toHaveAttribute('aria-checked', 'false');
  await finishLesson(page);
  await expect(page.getByTestId('result')).toContainText('Not quite');
  await expect(endings).toHaveText(
    /Five replicas15\d → 12\d requests\/sSurvives two crashesThree shards\?/,
  );

  await page.getByRole('button', { name: /^Add shards instead The same/ }).click();
  await expect(choice).toHaveAttribute('aria-checked', 'true');
  await finishLesson(page);
  await expect(page.getByTestId('result')).toContainText('You were right');
  await expect(endings).toHaveText(/Three shards15\d → 2\d\d requests\/sSurvives one crash/);
  await expect(page.getByTestId('safety')).not.toContainText('rule is off');
  await expect(page.locator('#course small')).toHaveText(/^1\//);
});

test('one click switches a site off, and another one on', async ({ page }) => {
  await open(page, '?speed=100#scenario=three-data-centres');
  await expect(answersOf(page).first()).toBeVisible();
  await expect(page.locator('.site text')).toHaveText([
    /site 1 · near 1 client/,
    'site 2',
    'site 3',
  ]);
  await finishLesson(page);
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
  await button(page, 'Test my cluster').click();
  await expect(page.locator('#headline')).toContainText(
    'If site 1 crashes, keys 1–60 stay unavailable',
  );
  await expect(button(page, 'Restart site 1')).toBeVisible();
});
