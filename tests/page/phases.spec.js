// The four phases, clicked through.

import {
  advances,
  allowMotion,
  button,
  columnOf,
  digest,
  expect,
  mapOf,
  open,
  PLACEMENT,
  placement,
  reachPhase,
  runPhases,
  select,
  showEverything,
  test,
} from './scope.js';

test('the page opens on the hot shard, and Next phase runs each phase to its end', async ({
  page,
}) => {
  await allowMotion(page);
  await open(page);
  await expect(page.locator('body')).toHaveAttribute('data-phase', '1');
  await expect.poll(() => placement(page)).toEqual(PLACEMENT[1]);
  await expect(page.getByTestId('safety')).toHaveText(/^Safety holds/);
  for (let phase = 2; phase <= 4; phase += 1) {
    await button(page, 'Next phase').click();
    await reachPhase(page, phase);
    await expect.poll(() => placement(page)).toEqual(PLACEMENT[phase]);
    await expect(page.getByTestId('safety')).toHaveText(/^Safety holds/);
    await expect(page.locator('#next')).not.toContainText('next sentence');
  }
});

test('every panel shows the end of a phase at once', async ({ page }) => {
  await open(page);
  // Other tools wait for this attribute and then read the table.
  await page.evaluate(() => {
    const body = document.body;
    const seen = /** @type {string[]} */ (Object.assign(globalThis, { seen: [] }).seen);
    new MutationObserver(() => {
      const cells = document.querySelectorAll('[data-testid="placement"] tbody tr:last-child td');
      seen.push(`${body.dataset.phase}: ${[...cells].map((cell) => cell.textContent).join(' ')}`);
    }).observe(body, { attributeFilter: ['data-phase'] });
  });
  await runPhases(page, 4);
  const seen = await page.evaluate(() => /** @type {*} */ (globalThis).seen);
  for (let phase = 2; phase <= 4; phase += 1)
    expect(seen).toContain(`${phase}: ${PLACEMENT[phase]?.shard_b}`);
});

test('after the last phase the button breaks something, and fixes it', { tag: '@nightly' }, async ({
  page,
}) => {
  await open(page);
  await runPhases(page, 4);
  await button(page, 'Play').waitFor();
  await button(page, 'Break something').click();
  await expect(columnOf(page, 1)).toHaveText('n1 down');
  // It plays until the effect is visible, and the headline describes it.
  await expect(button(page, 'Play')).toBeVisible();
  await expect(page.locator('#headline')).toContainText(/could not be written for .* took over/);
  await expect(page.locator('.flow.shut')).toHaveCount(0);
  await button(page, 'Fix it').click();
  await expect(columnOf(page, 1)).toHaveText('n1');
  await expect(button(page, 'Break something')).toBeEnabled();
});

test('a phase that waits for a node says so, and the button restarts the node', async ({
  page,
}) => {
  await open(page);
  await runPhases(page, 2);
  await button(page, 'Crash n4').click();
  await expect(columnOf(page, 4)).toHaveText('n4 down');
  await button(page, 'Next phase').click();
  await expect(button(page, 'Fix it')).toContainText('Restart n4 to finish this phase');
  await button(page, 'Fix it').click();
  await reachPhase(page, 3);
  await expect(button(page, 'Next phase')).toBeEnabled();
});

test('after a split by hand, the button does not offer to split again', async ({ page }) => {
  await open(page);
  const note = page.getByText('next: split here');
  await expect(note).toBeVisible();
  await select(page, 'shard:1');
  await button(page, 'Split here').click();
  await expect(page.locator('.range')).toHaveCount(2);
  await expect(button(page, 'Next phase')).toContainText('Add n4 and n5 as learners');
  await expect(note).toBeHidden();
});

test('a paused phase can be continued', async ({ page }) => {
  await open(page, '?speed=1/1000');
  await button(page, 'Next phase').click();
  await button(page, 'Pause').click();
  await expect(button(page, 'Next phase')).toContainText('Continue: Split the shard');
  await showEverything(page);
  await page.locator('#speed').selectOption('10');
  await button(page, 'Next phase').click();
  await reachPhase(page, 2);
});

test('a double click counts as one click', { tag: '@nightly' }, async ({ page }) => {
  await open(page);
  await button(page, 'Crash n5').dblclick();
  await expect(columnOf(page, 5)).toHaveText('n5 down');
  await expect(button(page, 'Play')).toBeVisible();
  await button(page, 'Restart n5').dblclick();
  await expect(columnOf(page, 5)).toHaveText('n5');
  await button(page, 'Next phase').dblclick();
  await reachPhase(page, 2);
  await expect(page.getByRole('alert')).toBeHidden();
  await runPhases(page, 4);
  await button(page, 'Break something').dblclick();
  await expect(columnOf(page, 1)).toHaveText('n1 down');
  await expect(button(page, 'Fix it')).toBeEnabled();
});

test('two clicks in a row start a phase once', async ({ page }) => {
  await open(page);
  await page.evaluate(() => {
    for (const _ of [1, 2]) document.getElementById('next')?.click();
  });
  await reachPhase(page, 2);
  await expect(page.getByRole('alert')).toBeHidden();
});

test('the same seed gives the same digest at the end of every phase', { tag: '@nightly' }, async ({
  page,
}) => {
  const runs = [];
  for (const _ of [1, 2]) {
    await open(page, '?seed=7&speed=100');
    const digests = [];
    for (let phase = 2; phase <= 4; phase += 1) {
      await button(page, 'Next phase').click();
      await reachPhase(page, phase);
      // Where playback stops depends on the wall clock, but not where the phase ended.
      const stepper = page.locator('#phases button').nth(phase - 1);
      await expect(stepper).toHaveAttribute('title', /digest was [0-9a-f]{16}/);
      digests.push(await stepper.getAttribute('title'));
    }
    runs.push(digests);
  }
  expect(runs[1]).toEqual(runs[0]);
});

test('another seed gives another digest and the same placement', async ({ page }) => {
  await open(page, '?seed=7&speed=100');
  await runPhases(page, 1);
  const seven = await digest(page);
  await open(page, '?seed=8&speed=100');
  await runPhases(page, 1);
  await expect.poll(() => digest(page)).not.toBe(seven);
  await expect.poll(() => placement(page)).toEqual(PLACEMENT[1]);
});

test('a phase button runs up to its phase, and goes back to its end', async ({ page }) => {
  await open(page);
  const stepper = page.locator('#phases button');
  await stepper.nth(1).click();
  await reachPhase(page, 2);
  await stepper.nth(0).click();
  await reachPhase(page, 1);
  await expect.poll(() => placement(page)).toEqual(PLACEMENT[1]);
});

test('a phase button goes back for good while the next phase runs', async ({ page }) => {
  await open(page, '?speed=1/1000');
  await button(page, 'Next phase').click();
  await expect(button(page, 'Pause')).toBeVisible();
  await page.locator('#phases button').first().click();
  await reachPhase(page, 1);
  await expect(button(page, 'Play')).toBeVisible();
  // The phase would start again with the next frames. A step forward may rightly repeat its start.
  await button(page, 'Step back').click();
  await expect.poll(() => advances(page)).toBe(false);
  await expect(page.locator('body')).toHaveAttribute('data-phase', '1');
  await expect(button(page, 'Next phase')).toContainText('Split the hot shard in two');
});

test('a phase that ends during playback does not pause it', async ({ page }) => {
  await open(page);
  await button(page, 'Play').click();
  await button(page, 'Next phase').click();
  await reachPhase(page, 2);
  await expect(button(page, 'Pause')).toBeVisible();
});

test('the key bar shows each range and its flow to the leader', async ({ page }) => {
  await open(page);
  await runPhases(page, 2);
  const ranges = page.locator('.range');
  await expect(ranges).toHaveCount(2);
  await expect(mapOf(page).nth(0)).toContainText('keys 1–100');
  await expect(mapOf(page).nth(1)).toContainText('keys 101–200');
  await expect(ranges.nth(1)).toContainText('requests/s');
  await expect(page.locator('.flow')).toHaveCount(2);
  await expect(page.locator('.flow.shut')).toHaveCount(0);
});

test('clients wait in one line before the phases, and in two after them', async ({ page }) => {
  await open(page);
  const places = () =>
    page.evaluate(() => {
      const seen = document.querySelectorAll('.client:not(.idle)');
      return new Set(
        [...seen].map((c) => /\((-?[\d.]+)px/.exec(c.getAttribute('style') ?? '')?.[1]),
      ).size;
    });
  expect(await places()).toBe(1);
  await expect(page.getByText('next: split here')).toBeVisible();
  await runPhases(page, 4);
  await expect(page.locator('#evidence')).toContainText(/latency \d+.ms → \d+.ms/);
  // One of the two lines may be empty at any one moment.
  await expect
    .poll(async () => {
      await button(page, 'Step forward').click();
      return places();
    })
    .toBe(2);
});

test("a node's switch in the scene crashes and restarts it", async ({ page }) => {
  await open(page);
  await button(page, 'Crash n2').click();
  await expect(columnOf(page, 2)).toHaveText('n2 down');
  await expect(page.locator('#headline')).toContainText(
    'n2 is down, and no client has to wait for it.',
  );
  await button(page, 'Restart n2').click();
  await expect(columnOf(page, 2)).toHaveText('n2');
});
