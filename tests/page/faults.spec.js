// Faults: what the tools do to the selected node, and what the page shows.

import {
  button,
  columnOf,
  digest,
  expect,
  inject,
  open,
  openTab,
  PLACEMENT,
  placement,
  runPhases,
  select,
  test,
  timeOf,
} from './scope.js';

/** @import { Page } from '@playwright/test' */

/** The number of moments, 40 ms apart, at which tests read the notes. */
const MOMENTS = 25;

/**
 * The notes about clients, and whether each fits in the picture without covering a client.
 * @param {Page} page
 */
function notesIn(page) {
  // A single call reads all notes, because the page can redraw them between two calls.
  return page.evaluate(() =>
    [...document.querySelectorAll('#scene svg .layer-lines > g > text:not(:empty)')].map((text) => {
      const picture = /** @type {SVGElement} */ (text.closest('svg')).getBoundingClientRect();
      const { left, right, top, bottom } = text.getBoundingClientRect();
      const covers = [...document.querySelectorAll('.client:not(.idle)')].some((client) => {
        const box = client.getBoundingClientRect();
        return box.left < right && box.right > left && box.top < bottom && box.bottom > top;
      });
      const isFree = right <= picture.right + 1 && !covers;
      return { says: text.textContent ?? '', left, isFree };
    }),
  );
}

/**
 * All notes about clients in the time after a moment; fails if one covers something.
 * @param {Page} page
 * @param {number} fromNs
 */
async function notesFrom(page, fromNs) {
  const [cursor, steps] = [page.locator('#cursor'), page.locator('#steps')];
  const all = [];
  for (let i = 0; i < MOMENTS; i += 1) {
    const before = await steps.textContent();
    await cursor.evaluate(
      (input, at) => {
        /** @type {HTMLInputElement} */ (input).value = String(at);
        input.dispatchEvent(new Event('input', { bubbles: true }));
      },
      fromNs + (i + 1) * 4e7,
    );
    await expect(steps).not.toHaveText(before ?? '');
    const notes = await notesIn(page);
    expect(notes.filter(({ isFree }) => !isFree)).toEqual([]);
    all.push(...notes);
  }
  return all;
}

test('crash and restart show in the table header', async ({ page }) => {
  await open(page);
  await runPhases(page, 1);
  await select(page, 'node:3');
  await expect(button(page, 'Restart')).toBeHidden();
  await inject(page, 'Crash');
  await expect(columnOf(page, 3)).toHaveText('n3 down');
  await expect(button(page, 'Crash')).toBeHidden();
  // Its replica is still on disk, and follows again after the restart.
  await expect(page.locator('.chip.asleep')).toContainText('on disk');
  await expect.poll(() => placement(page)).toEqual(PLACEMENT[1]);
  await inject(page, 'Restart');
  await expect(columnOf(page, 3)).toHaveText('n3');
});

test('isolate and heal show in the table header', async ({ page }) => {
  await open(page);
  await runPhases(page, 1);
  await select(page, 'node:2');
  await expect(button(page, 'Heal')).toBeDisabled();
  await inject(page, 'Isolate');
  await expect(columnOf(page, 2)).toHaveText('n2 isolated');
  await expect(button(page, 'Isolate')).toBeDisabled();
  await inject(page, 'Heal');
  await expect(columnOf(page, 2)).toHaveText('n2');
});

test('after a leader crash another node takes over, and safety holds', async ({ page }) => {
  await open(page);
  await runPhases(page, 1);
  await select(page, 'node:1');
  await inject(page, 'Crash');
  await expect(page.locator('.range')).toContainText('unavailable');
  await expect(page.locator('.flow')).toHaveClass(/shut/);
  await expect(page.locator('.why').first()).toContainText(
    'Why is shard_a unavailable for writes?',
  );
  await button(page, 'Play').click();
  await expect(page.locator('.range')).toContainText('requests/s');
  await expect(page.locator('#headline')).toContainText(/then n[23] took over/);
  await expect(page.getByTestId('safety')).toHaveText(/^Safety holds/);
});

test('the tools act on the selected replica', async ({ page }) => {
  await open(page);
  await runPhases(page, 1);
  const replica = page.locator('[data-pick^="replica:"]').nth(1);
  await replica.click();
  await expect(page.locator('#inspector-title')).toContainText('shard_a on n2');
  await inject(page, 'Hold apply');
  await inject(page, 'Release apply');
  await expect(button(page, 'Hold apply')).toBeEnabled();
});

test('a refused command gives its reason and changes nothing', async ({ page }) => {
  await open(page);
  await runPhases(page, 1);
  await select(page, 'node:2');
  const before = await digest(page);
  await expect(button(page, 'Isolate')).toBeVisible();
  // The second click comes before the button is disabled.
  await page.evaluate(() => {
    const tools = document.querySelectorAll('#tools button');
    const isolate = /** @type {HTMLButtonElement} */ (tools[1]);
    isolate.click();
    isolate.click();
  });
  await expect(page.getByRole('alert')).toContainText('cut already');
  await expect(columnOf(page, 2)).toHaveText('n2 isolated');
  await button(page, 'Dismiss').click();
  await expect(page.getByRole('alert')).toBeHidden();
  await button(page, 'Step back').click();
  await expect.poll(() => digest(page)).not.toBe(before);
});

test('playback stops at a violation, and shows the property and the event', async ({ page }) => {
  await open(page, '?speed=100#scenario=stale-lease-read');
  const found = page.locator('#violation');
  await openTab(page, 'Events');
  await expect(found).toContainText('S16 linearizable histories does not hold');
  await expect(found).toContainText('which was overwritten before it began');
  await expect(button(page, 'Play')).toBeVisible();
  await expect(page.getByTestId('safety')).toHaveText(/^Violation S16 linearizable histories/);
  const line = page.locator('#events .violation');
  await expect(line).toHaveCount(1);
  await expect(line).toContainText('which was overwritten before it began');
  const at = await line.locator('b').textContent();
  const stopped = await digest(page);
  // The violation belongs to this step: it is gone before it, and found again after it.
  await button(page, 'Step back').click();
  await expect(found).toBeHidden();
  await expect(page.getByTestId('safety')).toHaveText(/^Safety holds/);
  await button(page, 'Play').click();
  await expect(found).toBeVisible();
  await expect(button(page, 'Play')).toBeVisible();
  await expect.poll(() => digest(page)).toBe(stopped);
  // The run can continue, and return to the event.
  await button(page, 'Play').click();
  await expect(page.locator('#time')).not.toHaveText(/^1\.0/);
  await button(page, 'Show the event').click();
  await expect(button(page, 'Play')).toBeVisible();
  await expect.poll(() => digest(page)).toBe(stopped);
  await expect(line.locator('b')).toHaveText(String(at));
});

for (const width of [1440, 375]) {
  test(`Show the event opens the list at the violation, ${width} px`, async ({ page }) => {
    await page.setViewportSize({ width, height: 667 });
    await open(page, '?speed=100#scenario=stale-lease-read');
    await button(page, 'Show the event').click();
    await expect(page.locator('#events .violation')).toBeInViewport({ ratio: 0.95 });
    await page.getByRole('tab', { name: 'Events' }).click();
    await expect(page.locator('#dock')).toBeHidden();
  });
}

test('notes stay inside the scene and beside the clients, wherever they wait', {
  tag: '@nightly',
}, async ({ page }) => {
  await open(page);
  await runPhases(page, 4);
  // It plays on for a second after phase 4; where it stops, the run is always the same.
  await expect(button(page, 'Play')).toBeVisible();
  await select(page, 'node:2');
  await inject(page, 'Crash');
  const cursor = page.locator('#cursor');
  const crashed = Number(await cursor.inputValue());
  await button(page, 'Play').click();
  await expect.poll(async () => Number(await cursor.inputValue())).toBeGreaterThan(crashed + 2e9);
  await button(page, 'Pause').click();
  /** @type {Set<string>} */
  const lines = new Set();
  for (const { says, left } of await notesFrom(page, crashed)) {
    if (says.includes('latency')) lines.add(left.toFixed());
  }
  expect(lines.size, 'at more than one machine').toBeGreaterThan(1);
});

test('the switch of a machine shows what happens', async ({ page }) => {
  await open(page);
  await runPhases(page, 1);
  await expect(button(page, 'Play')).toBeVisible();
  await button(page, 'Crash n1').click();
  // The run goes on until another node has taken over, and pauses by itself.
  await expect(page.getByTestId('placement')).toContainText(/shard_a.+L/);
  await expect(button(page, 'Play')).toBeVisible();
});

test('how long clients wait does not cover the clients of other machines', {
  tag: '@nightly',
}, async ({ page }) => {
  await page.setViewportSize({ width: 1280, height: 800 });
  await open(page);
  await runPhases(page, 2);
  await expect(button(page, 'Play')).toBeVisible();
  // Clients wait at n1 and at n3, and nobody between them.
  const moved = Number(await page.locator('#cursor').inputValue());
  await page.locator('[data-pick^="replica:"][aria-label^="shard_b on n1"]').click();
  await button(page, 'Let n3 lead shard_b').click();
  await expect(page.locator('#headline')).toHaveText('n3 now leads shard_b.');
  await button(page, 'Play').click();
  const now = async () => Number(await page.locator('#cursor').inputValue());
  await expect.poll(now).toBeGreaterThan(moved + 1e9);
  await button(page, 'Pause').click();
  const notes = await notesFrom(page, moved);
  expect(notes.some(({ says }) => says.includes('latency'))).toBe(true);
});

test('a second fault is shown to its end, too', async ({ page }) => {
  await open(page, '?speed=1');
  // Nobody needs n5, so the run would pause after a second.
  await button(page, 'Crash n5').click();
  await expect(button(page, 'Pause')).toBeVisible();
  await button(page, 'Crash n1').click();
  await expect(button(page, 'Play')).toBeVisible();
  // The wall clock chooses the time of the second crash. After some, a second outage follows the first.
  await expect(page.locator('#headline')).toHaveText(
    /^Keys 1–200 could not be written for .+ took over|two write outages; the longer lasted/,
  );
  expect((await placement(page)).shard_a).toMatch(/^\S+ (L F|F L)/);
});

for (const [place, fragment, faults] of /** @type {const} */ ([
  ['the phases', '', ['Crash n1', 'Restart n1']],
  [
    'the classroom',
    '#scenario=classroom',
    ['Build a wall between n2 and n3', 'Crash n5', 'Restart n5'],
  ],
])) {
  test(`in ${place}, the same faults give the same run at any speed`, { tag: '@nightly' }, async ({
    page,
  }) => {
    const digests = new Set();
    for (const speed of [1, 10, 100]) {
      await open(page, `?speed=${speed}${fragment}`);
      for (const fault of faults) {
        await button(page, 'Play').waitFor();
        const before = await timeOf(page);
        await button(page, fault).click();
        await expect.poll(() => timeOf(page)).toBeGreaterThan(before);
      }
      await button(page, 'Play').waitFor();
      digests.add(`${await timeOf(page)} ${await digest(page)}`);
    }
    expect([...digests]).toHaveLength(1);
  });
}

test('a fault right after a drag of the timeline is shown to its end, too', async ({ page }) => {
  await open(page);
  await page.evaluate(() => {
    const cursor = /** @type {HTMLInputElement} */ (document.getElementById('cursor'));
    cursor.value = String(Number(cursor.value) - 3e8);
    cursor.dispatchEvent(new Event('input', { bubbles: true }));
    const power = document.querySelector('[data-power="1"]');
    power?.dispatchEvent(new MouseEvent('click', { bubbles: true }));
  });
  await expect(page.locator('#headline')).toHaveText(/took over\.$/);
});

/**
 * Presses a button in the toolbar of a node.
 * @param {Page} page
 * @param {number} node
 * @param {string} name
 */
async function injectAt(page, node, name) {
  await select(page, `node:${node}`);
  await expect(button(page, 'Isolate')).toBeVisible();
  if (await button(page, 'More…').isVisible()) await button(page, 'More…').click();
  await inject(page, name);
}

test('every kind of fault has a mark on the timeline', async ({ page }) => {
  const faults = [
    ['cut_off n2 from=clients', 'n2 cut off from'],
    ['crash_placement', 'placement crashed'],
    ['slow_disk n2 flush_latency_ns=20ms', 'n2 takes 20 ms to flush'],
    ['set_clock n2 offset_ns=300ms', "n2's clock set"],
    ['lose_disk n4', "n4's disk lost"],
    ['restore_disk n3', "n3's disk was replaced"],
  ];
  const script = faults.map(([line]) => `wait 1 s\n${line}\n`).join('');
  await open(page);
  await runPhases(page, 1);
  await openTab(page, 'Script');
  await page.getByRole('textbox', { name: 'Script' }).fill(`back_up\n${script}wait 1 s`);
  await button(page, 'Run it now').click();
  await expect(columnOf(page, 3)).toHaveText('n3 down');
  const marks = page.locator('#timeline .mark.fault');
  for (const [, says = ''] of faults) await expect(marks.filter({ hasText: says })).toHaveCount(1);
});

test('a crash right after a phase has its mark beside the number of the phase', async ({
  page,
}) => {
  await open(page);
  await runPhases(page, 2);
  await injectAt(page, 3, 'Crash');
  const crash = page.locator('#timeline .mark.fault text');
  await expect(crash).toHaveText('✕ n3');
  const phase = page.locator('#timeline .mark.phase text').last();
  await expect(phase).toHaveText('2');
  const [a, b] = [await crash.boundingBox(), await phase.boundingBox()];
  expect(a && b && (a.x >= b.x + b.width || b.x >= a.x + a.width)).toBe(true);
});

for (const [width, height] of /** @type {const} */ ([
  [1440, 900],
  [375, 667],
]))
  test(`a held or slow disk is drawn on its node at ${width} × ${height}`, async ({ page }) => {
    await page.setViewportSize({ width, height });
    await open(page);
    await runPhases(page, 1);
    for (const [node, name, badge] of /** @type {const} */ ([
      [2, 'Hold disk', 'disk stuck'],
      [3, 'Slow disk', 'disk slow'],
      // The disk stays held, and will keep the node from storing anything after its restart.
      [2, 'Crash', 'disk stuck'],
    ])) {
      await injectAt(page, node, name);
      if (name === 'Crash') await expect(columnOf(page, node)).toHaveText('n2 down');
      await expect(page.locator('#scene .card text', { hasText: badge })).toBeVisible();
      await page.keyboard.press('Escape');
    }
  });
