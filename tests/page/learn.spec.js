// Captions, scenarios and the glossary.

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
  timeOf,
} from './scope.js';

const SCENARIOS = [
  'leader-crash',
  'split-under-load',
  'stale-route',
  'lagging-learner',
  'lost-disk',
  'minority',
  'move-back',
  'crash-in-split',
  'merge',
  'read-after-restart',
  'stale-lease-read',
  'horizontal-scaling',
  'load-balancing',
  'data-locality',
  'resource-isolation',
  'thousand-asleep',
];

test('the page opens on one headline, and says more on request', { tag: '@nightly' }, async ({
  page,
}) => {
  await open(page);
  const headline = page.locator('#headline');
  await expect(headline).toHaveText('n1 serves all 200 keys, so every client waits in one queue.');
  await expect(page.locator('#more-text')).toBeHidden();
  await page.getByText('Tell me more').click();
  await expect(page.locator('#more-text')).toContainText('a shard has one leader');
  for (const says of ['two of three', 'is the leader', 'Five nodes']) {
    await page.keyboard.press('p');
    await expect(headline).toContainText(says);
  }
  await page.locator('#captions a').last().click();
  await expect(headline).toContainText('one queue');
  await runPhases(page, 2);
  await expect(headline).toHaveText('Two shards, but n1 leads both: there is still one queue.');
});

test('the headline names who leads now, and follows the run when it plays', {
  tag: '@nightly',
}, async ({ page }) => {
  await open(page);
  await openTab(page, 'Script');
  const headline = page.locator('#headline');
  const run = async (/** @type {string} */ script, /** @type {number} */ endNs) => {
    await page.getByRole('textbox', { name: 'Script' }).fill(script);
    await button(page, 'Run it now').click();
    await expect.poll(() => timeOf(page)).toBeGreaterThan(endNs);
    await expect(button(page, 'Play')).toBeVisible();
  };
  await run('crash n1\nwait 3 s\nrestart n1\nwait 500 ms\nphase 2', 5.8e9);
  const newest = /^Two shards, but n[23] leads both: there is still one queue\.$/;
  await expect(headline).toHaveText(newest);
  await page.keyboard.press('p');
  await expect(headline).not.toHaveText(newest);
  await button(page, 'Play').click();
  await expect(headline).toHaveText(newest);
  await expect(button(page, 'Play')).toBeVisible();
  await run('transfer_leader shard_b n1\nwait 200 ms', 6e9);
  await expect(headline).toHaveText('n1 now leads shard_b.');
  await run('wait 1 s', 7e9);
  await expect(headline).toHaveText(/^n1 and n[23] share the load now\.$/);
});

test('the headline of a complete phase changes when a command makes it false', {
  tag: '@nightly',
}, async ({ page }) => {
  await open(page);
  await runPhases(page, 3);
  const headline = page.locator('#headline');
  await expect(headline).toHaveText(/^n4 and n5 have caught up/);
  await openTab(page, 'Script');
  const run = async (/** @type {string} */ script) => {
    await page.getByRole('textbox', { name: 'Script' }).fill(script);
    await button(page, 'Run it now').click();
  };
  await run('transfer_leader shard_b n3\nwhen role_changed on n1');
  await expect(headline).toHaveText(/^The leader hands shard_b to n3/);
  await run('wait 100 ms\nhold_disk node=n1\nhold_disk node=n2\nwait 100 ms');
  await expect(headline).toHaveText(
    'Keys 1–200 cannot be written: the disks of n1 and n2 are stuck.',
  );
  await expect(button(page, 'Play')).toBeVisible();
  await run([1, 2, 3, 4, 5].map((node) => `crash n${node}`).join('\n'));
  await expect(headline).toHaveText('Every node is down: no key can be written.');
});

test('a third copy changes what is said about two', { tag: '@nightly' }, async ({ page }) => {
  await open(page);
  await runPhases(page, 4);
  const details = page.locator('#more-text');
  await expect(details).toContainText('shard_b has only two replicas');
  await showEverything(page);
  const cell = page.locator('[data-cell="place:2-1"]');
  await cell.click();
  await button(page, 'Add voter here').click();
  await expect(page.locator('#headline')).toHaveText(/^shard_b is now on/);
  await expect(cell).toHaveText('F');
  await button(page, 'Play').click();
  await expect(page.locator('#headline')).not.toHaveText(/^shard_b is now on/);
  await expect(details).not.toContainText('two replicas');
});

test('with several shards from the start, there are no phases, and the headline is true', async ({
  page,
}) => {
  await open(page, '?speed=100&shards=8');
  await expect(page.locator('#phases')).toBeHidden();
  await openTab(page, 'Script');
  await expect(page.locator('.chip.leader')).toHaveCount(8);
  await page.getByRole('textbox', { name: 'Script' }).fill('crash n1\nwait 100 ms');
  await button(page, 'Run it now').click();
  // The other nodes lead the rest of the shards.
  await expect(page.locator('#headline')).toHaveText(
    /^\d+ keys cannot be written: the last leader, n1, is down\.$/,
  );
});

test('the headline does not say that a leader answers whom no client reaches', async ({ page }) => {
  await open(page);
  await select(page, 'node:1');
  await button(page, 'More…').click();
  await inject(page, 'No clients');
  const headline = page.locator('#headline');
  await expect(headline).toHaveText('Clients cannot reach n1, which leads.');
  await inject(page, 'Reconnect clients');
  await expect(headline).toHaveText('Clients can reach n1 again.');
});

test('the headline of a scenario changes when a command moves the leader', async ({ page }) => {
  await open(page, '?speed=100#scenario=leader-crash');
  const headline = page.locator('#headline');
  await expect(headline).toHaveText(/^Another node took over/);
  await expect(button(page, 'Play')).toBeVisible();
  await openTab(page, 'Script');
  await page.getByRole('textbox', { name: 'Script' }).fill('transfer_leader shard_a n1\nwait 1 s');
  await button(page, 'Run it now').click();
  await expect(headline).toHaveText('n1 now leads shard_a.');
});

test('a scenario that plays on shows its last caption', { tag: '@nightly' }, async ({ page }) => {
  await open(page, '?speed=100#scenario=crash-in-split');
  const headline = page.locator('#headline');
  await expect(headline).toHaveText(/n1 has the same two shards\.$/);
  await expect(button(page, 'Play')).toBeVisible();
  const endNs = await timeOf(page);
  await button(page, 'Play').click();
  await expect.poll(() => timeOf(page)).toBeGreaterThan(endNs + 1e9);
  await expect(headline).toHaveText(/n1 has the same two shards\.$/);
});

test('the page works without local storage', async ({ page }) => {
  await page.addInitScript(() => {
    Object.defineProperty(globalThis, 'localStorage', {
      get() {
        throw new DOMException('denied', 'SecurityError');
      },
    });
  });
  await open(page);
  await button(page, 'Dark theme').click();
  await expect(button(page, 'Dark theme')).toHaveAttribute('aria-pressed', 'true');
  await runPhases(page, 1);
});

test('the gallery shows the outcome of every scenario, and a link runs it', {
  tag: '@nightly',
}, async ({ page }) => {
  await open(page);
  await button(page, 'Scenarios').click();
  const links = page.locator('#gallery-list .gallery a');
  await expect(links).toHaveCount(1 + SCENARIOS.length);
  for (const [i, link] of (await links.all()).slice(1).entries()) {
    await expect(link).toHaveAttribute('href', `#scenario=${SCENARIOS[i]}`);
    await expect(link.locator('svg rect')).not.toHaveCount(0);
    await expect(link.locator('.figure')).toHaveText(/\d\s(m?s|requests\/s)$/);
  }
  await page.getByRole('link', { name: /^What if the leader dies\?/ }).click();
  await expect(page.locator('#gallery-dialog')).toBeHidden();
  await expect(page).toHaveURL(/#scenario=leader-crash$/);
  await expect(button(page, 'Play')).toBeVisible();
  await expect(page.locator('#headline')).toHaveText(/^Another node took over/);
  await button(page, 'What else can happen?').click();
  await expect(page.locator('#gallery-dialog')).toBeVisible();
  await page.keyboard.press('Escape');
  await expect(page.getByTestId('safety')).toHaveText(/^Safety holds/);

  // Back to the four phases.
  await button(page, 'Scenarios').click();
  await page.getByRole('link', { name: /^The four phases/ }).click();
  await expect(page).toHaveURL(({ hash }) => hash === '');
  await expect(page.locator('#headline')).not.toHaveText(/^Another node took over/);
  await expect(page.locator('body')).toHaveAttribute('data-phase', '1');
  await runPhases(page, 2);
});

test('on a phone, the gallery has one column', async ({ page }) => {
  await page.setViewportSize({ width: 375, height: 667 });
  await open(page);
  await button(page, 'Scenarios').click();
  const cards = page.locator('#gallery-list li');
  await expect(cards.first()).toBeVisible();
  const widths = await cards.evaluateAll((all) => all.map((card) => card.clientWidth));
  expect(new Set(widths).size).toBe(1);
});

/**
 * Steps back through all captions, and checks that the button below them never moves.
 * @param {import('@playwright/test').Page} page
 */
async function expectButtonStays(page) {
  const headline = page.locator('#headline');
  // An alert above both may come and go with the moment.
  const top = async () => {
    const [button, text] = [page.locator('#next'), headline];
    return ((await button.boundingBox())?.y ?? 0) - ((await text.boundingBox())?.y ?? 0);
  };
  const at = await top();
  while (
    await page.locator('#caption-previous').evaluate((previous) => !previous.matches(':disabled'))
  ) {
    const shown = await headline.getAttribute('data-caption');
    await page.keyboard.press('p');
    await expect(headline).not.toHaveAttribute('data-caption', String(shown));
    expect(await top(), (await headline.textContent()) ?? '').toBe(at);
  }
}

for (const [width = 0, height = 0] of [
  [1440, 900],
  [1280, 600],
]) {
  const title = `no caption moves the one button, ${width} px`;
  test(title, { tag: '@nightly' }, async ({ page }) => {
    await page.setViewportSize({ width, height });
    await open(page);
    await page.getByText('Tell me more').click();
    await runPhases(page, 4);
    await expectButtonStays(page);
  });
}

for (const name of SCENARIOS) {
  const tag = name === 'leader-crash' ? [] : '@nightly';
  test(`the link to ${name} plays the scenario to its end`, { tag }, async ({ page }) => {
    await open(page, `?speed=10#scenario=${name}`);
    await expect(button(page, 'Play')).toBeVisible();
    await expect(page.locator('#captions a').last()).toHaveAttribute('aria-current', 'step');
    await expect(page.locator('#captions a').last()).toBeInViewport();
    await expect(page.getByTestId('safety')).toHaveText(
      name === 'stale-lease-read' ? /^Violation S16/ : /^Safety holds/,
    );
    await expectButtonStays(page);
  });
}

test('an unknown scenario is named, with the known ones', async ({ page }) => {
  await open(page, '?scenario=perpetual-motion');
  await expect(page.getByRole('alert')).toContainText('no scenario "perpetual-motion"');
  await expect(page.getByRole('alert')).toContainText('leader-crash');
  await runPhases(page, 1);
});

test('an unknown parameter is named', async ({ page }) => {
  await open(page, '?sede=8');
  await expect(page.locator('#notice')).toContainText('unknown parameters: "sede"');
});

test('a caption links to the documentation of the OpenRaft version that runs', async ({ page }) => {
  await open(page);
  await page.getByText('Tell me more').click();
  await page.keyboard.press('p');
  const link = page.locator('#more-facts a');
  await expect(link).toHaveText('raft.client_write(operation)');
  await expect(link).toHaveAttribute(
    'href',
    /^https:\/\/docs\.rs\/openraft\/0\.10\.\d+\/openraft\/\?search=client_write$/,
  );
});

test('the glossary gives each word one meaning', async ({ page }) => {
  await open(page);
  await button(page, 'Help').click();
  const words = await page.locator('#glossary dt').allTextContents();
  expect(words).toContain('epoch');
  expect(new Set(words).size).toBe(words.length);
});
