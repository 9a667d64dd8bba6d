// While the page waits for a click, the cluster keeps serving. It stops when nobody watches, and on request.

import {
  advances,
  allowMotion,
  button,
  digest,
  expect,
  open,
  reachPhase,
  runPhases,
  test,
  timeOf,
} from './scope.js';

test.beforeEach(({ page }) => allowMotion(page));

test('clients are served in the first view and after a phase, until Pause', async ({ page }) => {
  await open(page);
  const answers = async () =>
    Number.parseInt((await page.getByText(/requests answered/).textContent()) ?? '', 10);
  for (const caption of ['hot', 'two-shards']) {
    await expect(page.locator('#headline')).toHaveAttribute('data-caption', caption);
    const before = await answers();
    await expect.poll(answers).toBeGreaterThan(before);
    await expect(page.locator('#headline')).toHaveAttribute('data-caption', caption);
    await button(page, 'Pause').click();
    await expect.poll(() => advances(page)).toBe(false);
    await button(page, 'Next phase').click();
  }
  await reachPhase(page, 3);
  await expect(page.getByTestId('branches')).toBeHidden();
});

test('a hidden tab and three minutes without input each stop the cluster', async ({ page }) => {
  await open(page);
  const hide = (/** @type {boolean} */ value) =>
    page.evaluate((isHidden) => {
      Object.defineProperty(document, 'hidden', { configurable: true, value: isHidden });
      document.dispatchEvent(new Event('visibilitychange', { bubbles: true }));
    }, value);
  await hide(true);
  await expect.poll(() => advances(page)).toBe(false);
  await hide(false);
  await expect.poll(() => advances(page)).toBe(true);
  await page.evaluate(() => {
    const now = performance.now.bind(performance);
    performance.now = () => now() + 181_000;
  });
  await expect.poll(() => advances(page)).toBe(false);
  await page.mouse.move(9, 9);
  await expect.poll(() => advances(page)).toBe(true);
});

test('with ?still or reduced motion, the digest does not depend on when one clicks', async ({
  page,
}) => {
  const digests = [];
  for (const still of ['&still', '']) {
    if (!still) await page.emulateMedia({ reducedMotion: 'reduce' });
    await open(page, `?speed=100${still}`);
    if (still) expect(await advances(page)).toBe(false);
    await runPhases(page, 2);
    await button(page, 'Play').waitFor();
    expect(await advances(page)).toBe(false);
    digests.push(await digest(page));
  }
  expect(digests[1]).toBe(digests[0]);
});

test('a long wait does not crowd the phases off the timeline', async ({ page }) => {
  await open(page);
  await button(page, 'Pause').click();
  await button(page, 'Play').click();
  await expect.poll(() => timeOf(page)).toBeGreaterThan(30e9);
  await button(page, 'Pause').click();
  await runPhases(page, 4);
  await expect(page.locator('.mark.phase')).toHaveCount(4);
  const xOf = async (/** @type {number} */ phase) =>
    (
      await page
        .locator('.mark.phase path')
        .nth(phase - 1)
        .boundingBox()
    )?.x ?? 0;
  await expect.poll(async () => (await xOf(4)) - (await xOf(2))).toBeGreaterThan(200);
});

test('during a phase, the big button goes on to the next sentence', async ({ page }) => {
  await open(page, '');
  // The page's clock stands still, so no sentence comes by itself.
  await page.evaluate(() => {
    const request = requestAnimationFrame;
    window.requestAnimationFrame = (draw) => request(() => draw(0));
  });
  for (const caption of ['propose-split', 'apply-split']) {
    await expect(button(page, 'Next phase')).not.toHaveAttribute('aria-disabled', 'true');
    await button(page, 'Next phase').click();
    await expect(page.locator('#headline')).toHaveAttribute('data-caption', caption);
  }
  await expect(button(page, 'Next phase')).toContainText('Go on to the next sentence');
  await expect(button(page, 'Pause')).toBeVisible();
});
