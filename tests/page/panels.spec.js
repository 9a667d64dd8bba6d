// The dock's panels, the timeline, the help, and the embedded page.

import {
  button,
  expect,
  inject,
  open,
  openTab,
  runPhases,
  select,
  showEverything,
  test,
} from './scope.js';

test("the Log panel shows a split as one cut, at which the child's log begins", async ({
  page,
}) => {
  await open(page);
  await runPhases(page, 2);
  await openTab(page, 'Log');
  await expect(page.locator('.strip')).toHaveCount(6);
  const cells = page.locator('.strip .split');
  await expect(cells).toHaveCount(3);
  // Read at once, because the strips still move.
  const places = () =>
    page.evaluate(() => {
      const of = (/** @type {string} */ what) =>
        [...document.querySelectorAll(what)].map((element) => element.getBoundingClientRect());
      const edges = of('.strip .split').map(({ right }) => Math.round(right));
      const [edge = 0] = edges;
      const child = [...document.querySelectorAll('.strip')].find((strip) =>
        strip.textContent?.includes('✂ new'),
      );
      const first = child?.querySelector('.track span')?.getBoundingClientRect().x ?? 0;
      return {
        edges: new Set(edges).size,
        isCutThere: of('.scissors').every(({ x }) => Math.abs(x - edge) < 8),
        beginsBehind: first > edge,
      };
    });
  await expect.poll(places).toEqual({ edges: 1, isCutThere: true, beginsBehind: true });
});

test('the Numbers panel shows the cost of phases and faults, and the traffic', async ({ page }) => {
  await open(page);
  await runPhases(page, 2);
  await select(page, 'node:1');
  await inject(page, 'Crash');
  await button(page, 'Play').click();
  await openTab(page, 'Numbers');
  const numbers = page.locator('#panel-numbers');
  await expect(numbers.getByRole('row', { name: /^1 One hot shard/ })).toContainText('KB');
  await expect(numbers.getByRole('row', { name: /^2 Split the/ })).toContainText('round trips');
  await expect(numbers.getByRole('row', { name: /^append/ })).toContainText('KB');
  const crash = numbers.getByRole('row', { name: /n1 crashed/ });
  await expect(crash).not.toContainText('not yet');
  await expect(crash).toContainText(/\sm?s.*\sm?s/);
});

test('the Events panel shows the whole text of an event that is wider than a phone', async ({
  page,
}) => {
  await page.setViewportSize({ width: 375, height: 667 });
  await open(page);
  await runPhases(page, 4);
  await showEverything(page);
  await openTab(page, 'Events');
  await expect(page.locator('#events')).toContainText('split shard_a');
  const { room, events } = await page.locator('#events').evaluate((list) => ({
    room: list.clientWidth,
    events: [...list.querySelectorAll('button')].map((event) => {
      const words = document.createRange();
      words.selectNodeContents(event);
      words.setStartAfter(event.querySelector('b') ?? event);
      const lines = [...words.getClientRects()];
      return {
        text: event.textContent,
        length: lines.reduce((sum, { width }) => sum + width, 0),
        end: Math.max(...lines.map(({ right }) => right)) - list.getBoundingClientRect().x,
      };
    }),
  }));
  expect(events.filter(({ length }) => length > room)).not.toEqual([]);
  expect(events.filter(({ end }) => end > room)).toEqual([]);
});

test('the Events panel says that it leaves older events out', async ({ page }) => {
  await open(page, '#scenario=thousand-asleep&at=4s');
  await openTab(page, 'Events');
  const [events, lines] = [page.locator('#events button'), page.locator('#events > li')];
  await expect(events).toHaveCount(120);
  await expect(lines.last()).toHaveText('Only the latest 120 events are listed.');
});

test('the page keys scroll a panel that has the focus, and leave the time alone', {
  tag: '@nightly',
}, async ({ page }) => {
  await open(page);
  await runPhases(page, 4);
  await openTab(page, 'Events');
  const events = page.locator('#events');
  await expect(events).toContainText('phase 4 complete');
  await events.press('PageDown');
  await expect.poll(() => events.evaluate(({ scrollTop }) => scrollTop)).toBeGreaterThan(0);
  await expect(events).toContainText('phase 4 complete');
});

test('the dock opens one tab at a time, closes again, and follows the arrow keys', async ({
  page,
}) => {
  await open(page);
  const [dock, log] = [page.locator('#dock'), page.getByRole('tab', { name: 'Log' })];
  await expect(dock).toBeHidden();
  await log.click();
  await expect(page.getByRole('tabpanel', { name: 'Log' })).toBeVisible();
  await page.keyboard.press('ArrowRight');
  await expect(page.getByRole('tab', { name: 'Events' })).toHaveAttribute('aria-selected', 'true');
  await expect(page.locator('#events li')).not.toHaveCount(0);
  await page.getByRole('tab', { name: 'Events' }).click();
  await expect(dock).toBeHidden();
});

test('"Show everything" is remembered', { tag: '@nightly' }, async ({ page }) => {
  await open(page);
  await showEverything(page);
  await page.reload();
  await expect(page.locator('#dock')).toBeVisible();
  await expect(page.locator('#placement')).toBeVisible();
  await button(page, 'Show less').click();
  await page.reload();
  await expect(page.locator('body')).toHaveAttribute('data-ready', 'true');
  await expect(page.locator('#dock')).toBeHidden();
});

test('the timeline shows leaders and write gaps', async ({ page }) => {
  await open(page);
  await runPhases(page, 4);
  const history = page.locator('#timeline');
  await expect(history.locator('.band')).toHaveCount(2);
  await expect(history.locator('title', { hasText: 'n4 leads shard_b' })).toHaveCount(1);
  await expect(history.locator('.phase')).not.toHaveCount(0);
  const gaps = await history
    .locator('.shut path, path.readable')
    .evaluateAll((all) => all.map((path) => path.getAttribute('d') ?? '').join(''));
  expect(gaps).not.toBe('');
  await showEverything(page);
  await page.locator('#timeline-span').selectOption({ label: 'all' });
  await expect(page.locator('#cursor')).toHaveAttribute('min', '0');
});

test("no leader's name overlaps the label of an outage", async ({ page }) => {
  // n2 and n3 take over during the outage, but the clients can reach no node.
  const script = `load on
    at 1 s cut_off n1 from=clients
    cut_off n2 from=clients
    cut_off n3 from=clients
    cut_off n4 from=clients
    cut_off n5 from=clients
    at 1300 ms transfer_leader shard_a n2
    at 4 s transfer_leader shard_a n3
    wait 1 s`;
  await page.route('**/outage.txt', (route) => route.fulfill({ body: script }));
  await open(page, '?speed=100&script=outage.txt');
  const timeline = page.locator('#timeline');
  await expect(timeline.locator('.lengths')).toContainText('write outage');
  await expect(timeline.locator('.owner')).toHaveText(['n1', '', 'n3']);
});

test('the help names the OpenRaft version and the licences', async ({ page }) => {
  await open(page);
  await button(page, 'Help').click();
  await expect(page.locator('#help-dialog')).toContainText(/0\.10\.\d+/);
  await expect(page.locator('#help-dialog')).toContainText('MIT or Apache-2.0');
});

test('the embedded page ignores a remembered "Show everything"', async ({ page }) => {
  await open(page);
  await button(page, 'Show everything').click();
  await open(page, '?embed');
  const isFolded = async () => {
    const picture = await page.locator('#scene').boundingBox();
    expect(picture?.width).toBeGreaterThan(0.9 * (page.viewportSize()?.width ?? 0));
    await expect(page.locator('body')).not.toHaveClass(/full|unfolded/);
  };
  await isFolded();
  for (const key of ['f', 'e']) {
    await page.keyboard.press(key);
    await isFolded();
  }
});

test('a selected message or link is marked in the scene', async ({ page }) => {
  await open(page);
  await runPhases(page, 3);
  const message = page.locator('.dot').first();
  await message.dispatchEvent('click');
  const title = page.locator('#inspector-title');
  await expect(title).toHaveText(/^(Message|Reply to) .* · n\d → n\d$/);
  const [from, to] = (await title.textContent())?.match(/\bn\d/g) ?? [];
  await expect(message).toHaveAttribute('aria-pressed', 'true');
  await expect(page.locator('.dot.chosen')).toHaveCount(1);
  await expect(page.locator('.arc.chosen')).toHaveCount(1);
  await page.locator(`[data-pick="node:${from?.slice(1)}"]`).click();
  await expect(page.locator('.dot.chosen')).toHaveCount(0);
  await button(page, `link ${from} to ${to}`).click();
  // The messages of each shard have an arc of their own.
  await expect(page.locator('.arc.chosen').first()).toBeAttached();
});

test('a small frame shows the whole scene', async ({ page }) => {
  await page.setViewportSize({ width: 1024, height: 600 });
  await open(page, '?embed&speed=100');
  await runPhases(page, 3);
  for (const what of ['[data-pick="node:5"]', '.client:not(.idle)', '#headline', '#next'])
    await expect(page.locator(what).first()).toBeInViewport({ ratio: 0.95 });
});

test('the Log panel has its entries again after another tab', async ({ page }) => {
  await open(page);
  await runPhases(page, 1);
  await openTab(page, 'Log');
  const cells = page.locator('.strip').first().locator('.track span');
  await expect.poll(() => cells.count()).toBeGreaterThan(10);
  const before = await cells.count();
  await openTab(page, 'Numbers');
  await button(page, 'Step forward').click();
  await openTab(page, 'Log');
  await expect.poll(() => cells.count()).toBeGreaterThanOrEqual(before);
});

test('a resize during playback loses no replica', async ({ page }) => {
  await open(page, '?speed=1/50');
  await button(page, 'Play').click();
  for (const width of [1440, 375, 900, 1024]) {
    await page.setViewportSize({ width, height: 800 });
    await page.waitForTimeout(150);
    await expect(page.locator('.chip')).toHaveCount(3);
  }
});
