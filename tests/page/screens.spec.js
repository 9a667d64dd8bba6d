// What one sees is true and can be reached on every screen: phones, zoomed laptops, and frames.

import {
  atSize,
  button,
  expect,
  open,
  openTab,
  reachQuestion,
  runPhases,
  showEverything,
  test,
} from './scope.js';

/** @import { Locator, Page } from '@playwright/test' */

/**
 * For each node, the horizontal middles of its name, its switch and its replicas.
 * @param {Page} page
 */
function columns(page) {
  return page.evaluate(() => {
    const middle = (/** @type {Element} */ element) => {
      const { left, width } = element.getBoundingClientRect();
      return left + width / 2;
    };
    const all = (/** @type {string} */ selector) => [...document.querySelectorAll(selector)];
    return [1, 2, 3, 4, 5].map((node) => ({
      name: all(`[data-pick="node:${node}"]`).map(middle),
      power: all(`[data-power="${node}"]`).map(middle),
      chips: all('.chip')
        .filter((chip) => chip.getAttribute('aria-label')?.includes(` on n${node},`))
        .map(middle),
    }));
  });
}

for (const [width, height] of /** @type {const} */ ([
  [375, 553],
  [375, 430],
  [320, 256],
])) {
  const title = `names, switches and replicas scroll as one at ${width} × ${height}`;
  test(title, atSize(width, height), async ({ page }) => {
    await page.setViewportSize({ width, height });
    await open(page);
    await runPhases(page, 2);
    await page.locator('.stage').evaluate((stage) => stage.scrollTo(10_000, 10_000));
    for (const { name, power, chips } of await columns(page))
      for (const middle of [...power, ...chips])
        expect(Math.abs(middle - (name[0] ?? 0))).toBeLessThan(40);
    // The last switch can be reached, and switches its own machine.
    await button(page, 'Crash n5').click();
    await expect(button(page, 'Restart n5')).toBeVisible();
  });
}

for (const [width, height, address] of /** @type {const} */ ([
  [375, 553, ''],
  [568, 320, ''],
  [640, 325, ''],
  [768, 1024, ''],
  [853, 480, ''],
  [1280, 600, ''],
  [1366, 650, ''],
  [1920, 1080, ''],
  [600, 360, 'embed&'],
  [900, 360, 'embed&'],
])) {
  const what = address ? 'a frame' : 'a window';
  const title = `${what} of ${width} × ${height} shows both shards and all queues`;
  test(title, atSize(width, height), async ({ page }) => {
    await page.setViewportSize({ width, height });
    await open(page, `?${address}speed=100`);
    await runPhases(page, 2);
    for (const part of ['#headline', '#next', '[data-pick="node:5"]', '[data-power="5"]'])
      await expect(page.locator(part)).toBeInViewport({ ratio: 0.95 });
    for (const part of ['.chip', '.client:not(.idle)'])
      for (const element of await page.locator(part).all())
        await expect(element).toBeInViewport({ ratio: 0.95 });
    // Nothing sticks out of the button.
    const isInside = await page.locator('#next').evaluate((next) => {
      const box = next.getBoundingClientRect();
      const shown = [...next.querySelectorAll('strong, small, svg')];
      const parts = shown.filter((part) => part.getBoundingClientRect().width > 0);
      return parts.every((part) => {
        const { left, right, top, bottom } = part.getBoundingClientRect();
        return left >= box.left && right <= box.right && top >= box.top && bottom <= box.bottom;
      });
    });
    expect(isInside).toBe(true);
  });
}

test('64 shards scroll on a phone', async ({ page }) => {
  await page.setViewportSize({ width: 375, height: 800 });
  await open(page, '?shards=64&speed=100');
  await button(page, 'Play').click();
  const scene = page.locator('#scene .stage');
  await scene.evaluate((element) => {
    element.scrollTop = element.scrollHeight;
  });
  await expect(scene.getByRole('button', { name: /^shard_64 on n1/ })).toBeInViewport();
  await expect(scene.locator('.chip').first()).not.toBeInViewport();
  // The names of the nodes stay in sight.
  await expect(scene.locator('[data-pick="node:1"]')).toBeInViewport({ ratio: 1 });
  const sideways = () =>
    document.documentElement.scrollWidth - document.documentElement.clientWidth;
  expect(await page.evaluate(sideways)).toBe(0);
});

test('nothing shifts while the page loads', async ({ page }) => {
  for (const width of [1440, 375]) {
    await page.setViewportSize({ width, height: 900 });
    await open(page);
    const shifts = await page.evaluate(async () => {
      // A shift is reported after the frame that has drawn it.
      for (let i = 0; i < 3; i += 1) await new Promise(requestAnimationFrame);
      const observer = new PerformanceObserver(() => {});
      observer.observe({ type: 'layout-shift', buffered: true });
      return observer.takeRecords().map((/** @type {any} */ { value, sources }) => ({
        value,
        moved: sources.map((/** @type {any} */ { node, previousRect: from, currentRect: to }) =>
          [node?.nodeName, node?.id, from.x, from.y, '→', to.x, to.y].join(' '),
        ),
      }));
    });
    const sum = shifts.reduce((sum, { value }) => sum + value, 0);
    expect(sum, `at ${width} px: ${JSON.stringify(shifts)}`).toBeLessThan(0.002);
  }
});

/**
 * Expects that all of a control is in the window, and that nothing lies on it.
 * @param {Locator} control
 */
async function expectReachable(control) {
  await expect(control).toBeInViewport({ ratio: 0.99 });
  const covers = () =>
    control.evaluate((it) => {
      const { x, y, width, height } = it.getBoundingClientRect();
      return [0.15, 0.5, 0.85]
        .map((part) => document.elementFromPoint(x + width * part, y + height * part))
        .filter((top) => !it.contains(top))
        .map((top) => top?.outerHTML.slice(0, 80));
    });
  await expect.poll(covers).toEqual([]);
}

for (const [width, height, address] of /** @type {const} */ ([
  [375, 667, ''],
  [1280, 600, ''],
  [320, 568, ''],
  [360, 640, ''],
  [640, 360, ''],
  [768, 1024, ''],
  [1440, 900, ''],
  [375, 553, 'lecture&'],
  [1280, 720, 'lecture&'],
  [900, 360, 'embed&'],
])) {
  const title = `Undo takes back a command at ${width} × ${height} ${address}`;
  test(title, address ? { tag: '@nightly' } : atSize(width, height), async ({ page }) => {
    await page.setViewportSize({ width, height });
    await open(page, `?${address}speed=100`);
    await runPhases(page, 1);
    await button(page, 'Crash n2').click();
    await button(page, 'Restart n2').waitFor();
    for (const control of await page.locator('.transport button:visible, .whole > *').all())
      await expectReachable(control);
    await expectReachable(page.locator('#undo'));
    await page.locator('#undo').click();
    await expect(button(page, 'Crash n2')).toBeVisible();
    expect(await page.evaluate(() => document.documentElement.scrollWidth)).toBe(width);
  });
}

for (const [width, height] of /** @type {const} */ ([
  [375, 667],
  [1280, 600],
  [768, 1024],
  [1280, 800],
])) {
  const title = `with a panel open, the main button and playback stay in reach at ${width} × ${height}`;
  test(title, atSize(width, height), async ({ page }) => {
    await open(page, '?speed=100#scenario=why-joint-off');
    await reachQuestion(page);
    await page.keyboard.press('f');
    await openTab(page, 'Messages');
    await page.setViewportSize({ width, height });
    for (const isDetailed of [false, true]) {
      if (isDetailed) await showEverything(page);
      await page.evaluate(() => scrollTo(0, 0));
      for (const id of ['#next', '#play', '#undo']) await expectReachable(page.locator(id));
    }
  });
}

test('on a phone, the Share sheet can be closed wherever it is scrolled to', async ({ page }) => {
  await page.setViewportSize({ width: 375, height: 553 });
  await open(page);
  await button(page, 'Share').click();
  const [sheet, close] = [page.getByRole('dialog'), button(page, 'Close')];
  await sheet.getByText('What must hold in the Rust test').click();
  for (const top of [0, 10_000]) {
    await sheet.evaluate((it, y) => it.scrollTo(0, y), top);
    await expectReachable(close);
  }
  expect(await sheet.evaluate((it) => it.scrollTop)).toBeGreaterThan(50);
  await close.click();
  await expect(sheet).toBeHidden();
});

test('at every width, an empty place says that its learner is yet to come', async ({ page }) => {
  await open(page);
  await runPhases(page, 2);
  const notes = page.locator('.layer-notes .next[class*="hue-"]');
  for (const width of [320, 375, 480, 768, 1440]) {
    await page.setViewportSize({ width, height: 667 });
    await page.waitForFunction(() => {
      const stage = document.querySelector('.stage');
      return Math.abs((stage?.clientWidth ?? 0) - (stage?.firstElementChild?.clientWidth ?? 0)) < 9;
    });
    await expect(notes).toHaveText([/^next: (a )?learner$/, /^next: (a )?learner$/]);
  }
});
