// Accessibility: names, keyboard, contrast, target sizes, reduced motion.

import { expectAccessible } from './axe.js';
import {
  atSize,
  button,
  columnOf,
  expect,
  inject,
  open,
  openTab,
  reachPhase,
  runPhases,
  select,
  showEverything,
  test,
} from './scope.js';

const TABS = [
  'Log',
  'Events',
  'Numbers',
  'Messages',
  'Clients',
  'Futures',
  'Compare',
  'Report',
  'Script',
];

/** @import { Page } from '@playwright/test' */

test('the names that other tools rely on stay', async ({ page }) => {
  await open(page);
  const named = (/** @type {string} */ name) =>
    page.getByRole('button', { name: new RegExp(`^${name}`) }).first();
  for (const name of ['Next phase', 'Play', 'Step forward', 'Step back', 'Reset', 'Share'])
    await expect(named(name)).toBeVisible();
  await named('Crash').click();
  await named('Restart').click();
  await named('Show everything').click();
  for (const name of ['Crash', 'Isolate', 'Heal']) await expect(named(name)).toBeVisible();
  for (const name of TABS) await expect(page.getByRole('tab', { name })).toBeVisible();
  await named('Play').click();
  await named('Pause').click();
  await expect(named('Play')).toBeVisible();
});

for (const colorScheme of /** @type {const} */ (['light', 'dark'])) {
  for (const width of [1280, 375]) {
    const tag = colorScheme === 'light' && width === 1280 ? [] : '@nightly';
    test(`no axe violations, ${colorScheme}, ${width} px, at every phase`, { tag }, async ({
      page,
    }) => {
      await page.emulateMedia({ colorScheme });
      await page.setViewportSize({ width, height: 812 });
      // The gallery also has a scenario of one's own.
      await page.addInitScript(() => {
        const own = [{ title: 'A crash', script: 'title "A crash"\nsay "n1 is down"' }];
        localStorage.setItem('shardscope-scenarios', JSON.stringify(own));
      });
      await open(page);
      await expectAccessible(page);
      for (let phase = 2; phase <= 4; phase += 1) {
        await button(page, 'Next phase').click();
        await reachPhase(page, phase);
        await expectAccessible(page);
      }
      await select(page, 'node:2');
      await inject(page, 'Crash');
      await expect(columnOf(page, 2)).toHaveText('n2 down');
      await expectAccessible(page);
      for (const name of ['Help', 'Course', 'Scenarios', 'Share']) {
        await button(page, name).click();
        await expect(page.getByRole('dialog')).toBeVisible();
        await expectAccessible(page);
        await page.keyboard.press('Escape');
      }
      await showEverything(page);
      for (const tab of TABS) {
        await openTab(page, tab);
        await expectAccessible(page);
      }
    });
  }
}

test('no axe violations after a safety violation', async ({ page }) => {
  await open(page, '?speed=100#scenario=stale-lease-read');
  await expect(page.locator('#violation')).toBeVisible();
  await openTab(page, 'Clients');
  await expect(page.locator('.operation.wrong')).toHaveCount(1);
  for (const colorScheme of /** @type {const} */ (['light', 'dark'])) {
    await page.emulateMedia({ colorScheme });
    await expectAccessible(page);
  }
});

for (const [width, height] of /** @type {const} */ ([
  [640, 360],
  [375, 667],
])) {
  const title = `no axe violations in an embedded page of ${width} × ${height}`;
  test(title, atSize(width, height), async ({ page }) => {
    await page.setViewportSize({ width, height });
    await open(page, '?embed&speed=100');
    for (const colorScheme of /** @type {const} */ (['light', 'dark'])) {
      await page.emulateMedia({ colorScheme });
      await expectAccessible(page);
    }
  });
}

test('no axe violations while Share shows a snippet', { tag: '@nightly' }, async ({ page }) => {
  await open(page);
  await button(page, 'Share').click();
  await page.getByText('Embed it in another page').click();
  await expect(button(page, 'Copy snippet')).toBeVisible();
  await expectAccessible(page);
});

test('the theme can be switched, and is remembered', async ({ page }) => {
  await page.emulateMedia({ colorScheme: 'light' });
  await open(page);
  await button(page, 'Dark theme').click();
  const paper = () => page.evaluate(() => getComputedStyle(document.body).backgroundColor);
  const dark = await paper();
  await page.reload();
  await expect(button(page, 'Dark theme')).toHaveAttribute('aria-pressed', 'true');
  expect(await paper()).toBe(dark);
  await button(page, 'Dark theme').click();
  expect(await paper()).not.toBe(dark);
});

test('the keyboard alone runs all phases and crashes a node', { tag: '@nightly' }, async ({
  page,
}) => {
  await open(page);
  await page.keyboard.press('2');
  await reachPhase(page, 2);
  await page.keyboard.press('4');
  await reachPhase(page, 4);
  const newest = await page.locator('#headline').textContent();
  await page.keyboard.press('p');
  await expect(page.locator('#headline')).not.toHaveText(newest ?? '');
  await page.keyboard.press('n');
  await expect(page.locator('#headline')).toHaveText(newest ?? '');
  // In the scene, from n1 to n2 and down to its replica.
  await page.locator('.scene [tabindex="0"]').focus();
  await page.locator('[data-pick="node:1"]').focus();
  await page.keyboard.press('ArrowRight');
  await expect(button(page, 'Crash n1')).toBeFocused();
  await page.keyboard.press('ArrowRight');
  await expect(page.locator('[data-pick="node:2"]')).toBeFocused();
  await page.keyboard.press('ArrowDown');
  await page.keyboard.press('Enter');
  await expect(page.locator('#inspector-title')).toContainText('shard_a on n2');
  await page.keyboard.press('k');
  await expect(columnOf(page, 2)).toHaveText('n2 down');
  await page.keyboard.press('k');
  await expect(columnOf(page, 2)).toHaveText('n2');
  await page.keyboard.press('?');
  await expect(page.getByRole('dialog')).toBeVisible();
  await page.keyboard.press('Escape');
  await expect(page.getByRole('dialog')).toBeHidden();
});

test('the keyboard alone reaches captions, scenarios and the glossary', async ({ page }) => {
  await open(page);
  const headline = page.locator('#headline');
  await page.keyboard.press('p');
  await expect(headline).toContainText('two of three');
  await page.keyboard.press('n');
  await expect(headline).toContainText('one queue');
  await page.keyboard.press('g');
  await expect(page.getByRole('dialog', { name: 'Scenarios' })).toBeVisible();
  for (let tabs = 0; tabs < 4; tabs += 1) {
    if (await page.locator('#gallery-list a:focus').count()) break;
    await page.keyboard.press('Tab');
  }
  await expect(page.locator('#gallery-list a').first()).toBeFocused();
  await page.keyboard.press('Tab');
  await page.keyboard.press('Tab');
  await page.keyboard.press('Enter');
  await expect(headline).toContainText(/^Another node took over/);
  await expect(button(page, 'Play')).toBeVisible();
  await page.keyboard.press('?');
  await expect(page.locator('#glossary')).toBeVisible();
  await page.keyboard.press('Escape');
  await expect(page.getByRole('dialog')).toBeHidden();
});

test('Escape closes the Share sheet', async ({ page }) => {
  await open(page);
  await button(page, 'Share').click();
  await expect(page.getByRole('dialog')).toBeVisible();
  await page.keyboard.press('Escape');
  await expect(page.getByRole('dialog')).toBeHidden();
});

test('the scene is one tab stop, and Space plays outside it', async ({ page }) => {
  await open(page);
  await expect(page.locator('.scene [tabindex="0"]')).toHaveCount(1);
  await page.keyboard.press('Space');
  await expect(button(page, 'Pause')).toBeVisible();
  await page.keyboard.press('Space');
  await expect(button(page, 'Play')).toBeVisible();
});

test('single-letter keys can be switched off, and do nothing in inputs', async ({ page }) => {
  await open(page);
  await showEverything(page);
  await page.locator('#speed').focus();
  await page.keyboard.press('k');
  await expect(columnOf(page, 1)).toHaveText('n1');
  await button(page, 'Help').click();
  await page.getByLabel('single-letter keys are on').uncheck();
  await page.keyboard.press('Escape');
  await page.keyboard.press('k');
  await page.keyboard.press('ArrowRight');
  await expect(columnOf(page, 1)).toHaveText('n1');
});

test('no target is smaller than 24 px', async ({ page }) => {
  for (const width of [1280, 375]) {
    await page.setViewportSize({ width, height: 812 });
    await open(page);
    await runPhases(page, 2);
    const small = await page.evaluate(() => {
      const all = document.querySelectorAll('button, select, input, a, [role="button"]');
      return [...all]
        .map((element) => ({ element, box: element.getBoundingClientRect() }))
        .filter(({ box }) => box.width > 0 && Math.min(box.width, box.height) < 24)
        .filter(({ element }) => !element.closest('label'))
        .map(({ element, box }) => `${element.outerHTML.slice(0, 80)} ${box.width}×${box.height}`);
    });
    expect(small).toEqual([]);
  }
});

test('with reduced motion, messages do not travel and nothing glides', async ({ page }) => {
  await page.emulateMedia({ reducedMotion: 'reduce' });
  await open(page, '?speed=1/100');
  await page.keyboard.press('1');
  const dot = page.locator('.layer-dots .dot').first();
  await dot.waitFor({ state: 'attached' });
  const places = await page.evaluate(async () => {
    const seen = new Map();
    for (let frame = 0; frame < 20; frame += 1) {
      for (const element of document.querySelectorAll('.layer-dots .dot')) {
        const key = element.getAttribute('data-pick');
        seen.set(key, new Set(seen.get(key)).add(element.getAttribute('transform')));
      }
      await new Promise(requestAnimationFrame);
    }
    return [...seen.values()].map((set) => set.size);
  });
  expect(Math.max(...places)).toBe(1);
  const eased = await page
    .locator('.chip')
    .first()
    .evaluate((chip) => getComputedStyle(chip).transitionDuration);
  expect(eased).toBe('0s');
});

test('the page fits the width of a phone', async ({ page }) => {
  await page.setViewportSize({ width: 375, height: 812 });
  await open(page);
  await runPhases(page, 2);
  const wide = await page.evaluate(() => document.documentElement.scrollWidth);
  expect(wide).toBe(375);
});

test('with and without the dock, the page fits 1440 × 900 down to 1280 × 600', {
  tag: '@nightly',
}, async ({ page }) => {
  for (const [width = 0, height = 0] of [
    [1440, 900],
    [1024, 768],
    [1280, 600],
  ]) {
    await page.setViewportSize({ width, height });
    await open(page);
    await runPhases(page, 3);
    const size = () =>
      page.evaluate(() => {
        const { scrollHeight, scrollWidth } = document.documentElement;
        return [scrollWidth, scrollHeight];
      });
    await expect.poll(size).toEqual([width, height]);
    const inSight = (/** @type {string} */ what) =>
      expect(page.locator(what).first()).toBeInViewport({ ratio: 0.95 });
    for (const what of [
      '#headline',
      '#next',
      '[data-pick="node:5"]',
      '#time',
      '.client:not(.idle)',
    ])
      await inSight(what);
    await showEverything(page);
    await expect.poll(size).toEqual([width, height]);
    for (const what of ['#headline', '#next', '#placement', '[data-pick="node:5"]', '#digest'])
      await inSight(what);
    await button(page, 'Show less').click();
  }
});

test('a phone shows the headline, all nodes and the button without scrolling', async ({ page }) => {
  await page.setViewportSize({ width: 375, height: 667 });
  await open(page);
  for (const what of [
    '#course',
    '#gallery',
    '#share',
    '#headline',
    '[data-pick="node:5"]',
    '#next',
    '#play',
  ])
    await expect(page.locator(what)).toBeInViewport({ ratio: 1 });
});

test('a small laptop at 200 % zoom reaches everything', async ({ page }) => {
  await page.setViewportSize({ width: 640, height: 300 });
  await open(page);
  expect(await page.evaluate(() => document.documentElement.scrollWidth)).toBe(640);
  await button(page, 'Crash n5').click();
  await expect(columnOf(page, 5)).toHaveText('n5 down');
  await select(page, 'node:1');
  await expect(button(page, 'Isolate')).toBeVisible();
  expect((await page.locator('.stage').boundingBox())?.height).toBeGreaterThan(100);
  await button(page, 'Show everything').scrollIntoViewIfNeeded();
  await expect(button(page, 'Show everything')).toBeInViewport({ ratio: 1 });
  // The bar with the playback buttons has no gap.
  await page.getByRole('tab', { name: 'Events' }).click();
  const [left, right] = await Promise.all(
    ['.transport', '.everything'].map((part) => page.locator(part).boundingBox()),
  );
  expect((left?.x ?? 0) + (left?.width ?? 0)).toBeGreaterThanOrEqual(right?.x ?? 0);
  const time = await page.locator('#time').boundingBox();
  expect((time?.x ?? 0) + (time?.width ?? 0)).toBeLessThanOrEqual(right?.x ?? 0);
});

/**
 * Clicks where a button is now: `click` would scroll first.
 * @param {Page} page
 * @param {string} name
 */
async function press(page, name) {
  await expect(button(page, name)).toBeInViewport({ ratio: 1 });
  const box = await button(page, name).boundingBox();
  if (box) await page.mouse.click(box.x + box.width / 2, box.y + box.height / 2);
}

for (const [width, height] of /** @type {const} */ ([
  [375, 667],
  [768, 1024],
])) {
  const title = `with everything shown, nothing covers Play at ${width} × ${height}`;
  test(title, atSize(width, height), async ({ page }) => {
    await page.setViewportSize({ width, height });
    await open(page);
    await press(page, 'Show everything');
    await press(page, 'Play');
    await press(page, 'Pause');
    await openTab(page, 'Script');
    await press(page, 'Play');
    await press(page, 'Pause');
    await press(page, 'Show less');
    await press(page, 'Share');
    await expect(page.getByRole('dialog')).toBeVisible();
  });
}

for (const [width, height] of /** @type {const} */ ([
  [1440, 900],
  [1280, 600],
])) {
  const title = `a mouse reaches the playback buttons at ${width} × ${height}`;
  test(title, atSize(width, height), async ({ page }) => {
    await page.setViewportSize({ width, height });
    await open(page);
    const steps = page.locator('#steps');
    const opening = (await steps.textContent()) ?? '';
    await press(page, 'Next phase');
    await reachPhase(page, 2);
    const before = (await steps.textContent()) ?? '';
    await press(page, 'Step back');
    await expect(steps).not.toHaveText(before);
    await press(page, 'Step forward');
    await expect(steps).toHaveText(before);
    await press(page, 'Play');
    await press(page, 'Pause');
    await press(page, 'Reset');
    await expect(steps).toHaveText(opening);
  });
}
