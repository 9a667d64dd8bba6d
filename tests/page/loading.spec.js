// The page while its engine is being downloaded, and frames that the reader cannot see.

import { allowMotion, button, digest, expect, open, reachPhase, test } from './scope.js';

/** @import { Page } from '@playwright/test' */

const MODULE = '**/*.wasm';

/**
 * Opens the page, and holds its module back. Returns the function that lets it through.
 * @param {Page} page
 * @param {string} address
 */
async function openWithoutEngine(page, address) {
  /** @type {(value?: unknown) => void} */
  let release = () => {};
  const released = new Promise((resolve) => {
    release = resolve;
  });
  await page.route(MODULE, (route) => released.then(() => route.continue()));
  await page.goto(`./${address}`);
  await expect(page.locator('#loading')).toBeVisible();
  return async () => {
    release();
    await expect(page.locator('body')).toHaveAttribute('data-ready', 'true');
    await expect(page.locator('#loading')).toBeHidden();
  };
}

/** What the reader sees of the run. @param {Page} page */
async function pictureOf(page) {
  await expect(page.getByTestId('keys')).toHaveCount(3);
  const parts = page.locator('#scene, .story, #time, #timeline, #safety');
  return [await digest(page), ...(await parts.evaluateAll((all) => all.map((it) => it.innerHTML)))];
}

test('the first view is on screen before the engine, and equals the live one', async ({ page }) => {
  const finish = await openWithoutEngine(page, '');
  await expect(page.locator('#headline')).toContainText('n1 serves all 200 keys');
  await expect(page.locator('body')).not.toHaveAttribute('data-ready');
  const before = await pictureOf(page);
  await finish();
  expect(await pictureOf(page)).toEqual(before);
  // Reset takes nothing from the page's own copy.
  await button(page, 'Step forward').click();
  await expect(page.getByTestId('digest')).not.toHaveText(before[0] ?? '');
  await button(page, 'Reset').click();
  await expect(page.getByTestId('digest')).toHaveText(before[0] ?? '');
});

test('clicks during the download are carried out in their order', async ({ page }) => {
  const finish = await openWithoutEngine(page, '?speed=100');
  await button(page, 'Crash n3').click({ modifiers: ['Shift'] });
  await button(page, 'Next phase').click();
  await finish();
  await reachPhase(page, 2);
  await expect(button(page, 'Restart n3')).toBeVisible();
});

for (const address of ['?seed=11', '?shards=4', '#scenario=one-write', '#at=1s']) {
  test(`${address} never shows the default run's picture`, async ({ page }) => {
    const finish = await openWithoutEngine(page, address);
    await expect(page.locator('#headline')).toBeEmpty();
    await expect(page.locator('[data-pick^="node:"]')).toHaveCount(0);
    await finish();
  });
}

test('a lesson that is chosen during the download hides the first view', async ({ page }) => {
  const finish = await openWithoutEngine(page, '');
  await page.getByRole('link', { name: /New to Raft/ }).click();
  await expect(page.locator('#scene')).toHaveCSS('opacity', '0');
  await finish();
  await expect(page.locator('#place')).toContainText('Copies');
  await expect(page.locator('#scene')).toHaveCSS('opacity', '1');
});

test('a reload shows no picture but that of the run which it restores', async ({ page }) => {
  await open(page);
  await button(page, 'Next phase').click();
  await reachPhase(page, 2);
  await page.route(MODULE, () => {});
  await page.reload();
  await expect(page.locator('#loading')).toBeVisible();
  await expect(page.locator('[data-pick^="node:"]')).toHaveCount(0);
});

test('a failed download says so, and the first view does not pretend to run', async ({
  context,
}) => {
  const page = await context.newPage();
  await page.route(MODULE, (route) => route.fulfill({ status: 404 }));
  await page.goto('./');
  await expect(page.locator('body')).toHaveAttribute('data-ready', 'false');
  await button(page, 'Next phase').click();
  await expect(page.locator('#problem')).toContainText('could not be loaded');
  await expect(page.locator('#playback')).toHaveText('paused at');
});

/**
 * Opens an article on the page's own host.
 * @param {Page} page
 * @param {string} body
 */
async function openArticle(page, body) {
  await page.route('**/article', (route) => route.fulfill({ contentType: 'text/html', body }));
  await page.goto('./article');
}

/** @param {string} attributes */
const frameWith = (attributes) =>
  `<iframe src="./?embed&speed=1#scenario=leader-crash" width="800" height="450" ${attributes}></iframe>`;

test('a frame loads when it comes near, and rests out of view', async ({ page }) => {
  await allowMotion(page);
  await openArticle(
    page,
    `${frameWith('id="near"')}<p style="height: 5000px"></p>${frameWith('id="far"')}`,
  );
  const [near, far] = [page.frameLocator('#near'), page.frameLocator('#far')];
  const seconds = async (/** @type {typeof near} */ frame) =>
    Number.parseFloat((await frame.locator('#time').textContent()) ?? '');
  await expect(near.locator('body')).toHaveAttribute('data-ready', 'true');
  expect(page.workers()).toHaveLength(1);
  await page.locator('#far').scrollIntoViewIfNeeded();
  await expect(far.locator('body')).toHaveAttribute('data-ready', 'true');
  // The frame in view is the clock for the other one.
  const [restsAt, from] = [await seconds(near), await seconds(far)];
  await expect.poll(() => seconds(far)).toBeGreaterThan(from + 1);
  expect(await seconds(near)).toBe(restsAt);
  await page.locator('#near').scrollIntoViewIfNeeded();
  await expect.poll(() => seconds(near)).toBeGreaterThan(restsAt);
});

for (const sandbox of ['', 'allow-scripts']) {
  test(`a frame with sandbox="${sandbox}" says what it needs`, async ({ context }) => {
    const page = await context.newPage();
    await openArticle(page, frameWith(`sandbox="${sandbox}"`));
    const shown = page.frameLocator('iframe').locator('.problem:visible p');
    expect(await shown.innerText()).toContain('allow-same-origin');
  });
}
