// The embedded page, the snippet that embeds it, and links that need no recording.

import {
  atSize,
  button,
  digest,
  expect,
  inject,
  open,
  reachPhase,
  runPhases,
  sharedLink,
  test,
} from './scope.js';

for (const [width, height] of /** @type {const} */ ([
  [640, 360],
  [375, 667],
])) {
  const title = `an embedded page of ${width} × ${height} has playback in sight`;
  test(title, atSize(width, height), async ({ page }) => {
    await page.setViewportSize({ width, height });
    await open(page, '?embed&speed=100');
    for (const name of ['Next phase', 'Step back', 'Play', 'Step forward', 'Full screen'])
      await expect(button(page, name)).toBeInViewport({ ratio: 1 });
    for (const what of ['#headline', '[data-pick="node:5"]', '#timeline', '.whole a'])
      await expect(page.locator(what)).toBeInViewport({ ratio: 0.95 });
    for (const part of ['.top', '.foot', '.aside', '#reset'])
      await expect(page.locator(part)).toBeHidden();
    await runPhases(page, 2);
    await button(page, 'Full screen').click();
    await button(page, 'Leave full screen').click();
    await expect(button(page, 'Full screen')).toBeVisible();
  });
}

test('an embedded page opens the whole page at the same moment', { tag: '@nightly' }, async ({
  page,
  context,
}) => {
  await open(page, '?embed&theme=dark&speed=100&seed=11');
  await button(page, 'Next phase').click();
  await reachPhase(page, 2);
  await button(page, 'Step back').click();
  const whole = context.waitForEvent('page');
  await page.getByRole('link', { name: 'Open in ShardScope' }).click();
  const opened = await whole;
  await expect(opened.locator('body')).toHaveAttribute('data-ready', 'true');
  await expect(opened.getByTestId('digest')).toHaveText(await digest(page));
  await expect(opened.locator('.top')).toBeVisible();
  await expect(opened.locator('html')).not.toHaveAttribute('data-theme');
});

test('Share shows what the snippet for another page looks like', async ({ page }) => {
  await open(page, '?speed=100#scenario=leader-crash&at=2.4s');
  const shown = await digest(page);
  await button(page, 'Share').click();
  await page.getByText('Embed it in another page').click();
  await button(page, 'Copy snippet').click();
  await expect(page.locator('#notice')).toHaveText('Snippet copied');
  const snippet = await page.evaluate(() => navigator.clipboard.readText());
  expect(snippet).toMatch(/^<iframe src="[^"]*\?embed&amp;speed=100#scenario=leader-crash&amp;/);
  const preview = page.locator('#embed iframe');
  expect(await preview.evaluate((frame) => frame.outerHTML)).toBe(snippet);
  await expect(preview.contentFrame().getByTestId('digest')).toHaveText(shown);
  await page.keyboard.press('Escape');
  await expect(preview).toHaveCount(0);
});

test('a link has a recording only after a change', async ({ page }) => {
  await open(page, '?speed=100&seed=11#scenario=leader-crash&at=1500ms');
  await expect(page.getByTestId('time')).toHaveText(/^1\.(5|49)\d+\ss$/);
  await button(page, 'Step forward').click();
  const link = await sharedLink(page);
  expect(link).toMatch(/\/\?speed=100&seed=11#scenario=leader-crash&moment=[\d-]+&v=\w+$/);
  const shown = await digest(page);
  await page.goto('about:blank');
  await page.goto(link);
  await expect(page.locator('body')).toHaveAttribute('data-ready', 'true');
  await expect(page.getByTestId('digest')).toHaveText(shown);
  await expect(button(page, 'Play')).toBeVisible();
  await page.locator('[data-pick="node:3"]').click();
  await inject(page, 'Crash');
  expect((await sharedLink(page)).length).toBeGreaterThan(link.length + 100);
});

test('a moment that cannot be read gives a sentence, and the page runs', async ({ page }) => {
  await open(page, '?speed=100#scenario=leader-crash&at=noon');
  await expect(page.getByRole('alert')).toContainText('There is no time "noon"');
  await runPhases(page, 1);
});

test('panels and dialogs open without a network', async ({ page, context }) => {
  await open(page);
  await context.setOffline(true);
  await page.getByRole('tab', { name: 'Numbers' }).click();
  await expect(page.getByRole('table', { name: 'Shards' })).toBeVisible();
  await button(page, 'Scenarios').click();
  await expect(page.getByRole('link', { name: /^The four phases/ })).toBeVisible();
  await page.keyboard.press('Escape');
  await button(page, 'Share').click();
  await expect(page.locator('#share-link')).toContainText('Link copied');
});
