// The stage shows the terms and the fate of entries, and what becomes of a message. Translation does not garble it.

import {
  button,
  expect,
  nextStop,
  nodesWith,
  open,
  openTab,
  showEverything,
  test,
} from './scope.js';

test('both nodes of a minority show that their entries are never committed', async ({ page }) => {
  await open(page);
  await openTab(page, 'Script');
  await page
    .locator('#script-text')
    .fill('option voters = 5\nload on\nafter 1 s separate groups=n1,n2/n3,n4,n5\nwait 3900 ms');
  await button(page, 'Run it from the start').click();
  await expect(page.getByTestId('time')).toHaveText(/^4\.900/);
  await page.getByRole('link', { name: /that no majority stored/ }).click();
  await expect
    .poll(async () => [...new Set(await nodesWith(page, 'doomed', 'conflict'))])
    .toEqual(['n1', 'n2']);
  // A row of the log has two terms, and the Log tab agrees with the stage.
  const index = await page.locator('.stage .entry.doomed').first().getAttribute('data-index');
  const termsIn = (/** @type {string} */ part) =>
    page
      .locator(`${part} [data-testid=entry][data-index="${index}"]`)
      .evaluateAll((all) =>
        Object.fromEntries(all.map(({ dataset }) => [dataset.node, dataset.term])),
      );
  const terms = await termsIn('.stage');
  expect(terms.n1).toBe(terms.n2);
  expect(Number(terms.n3)).toBeGreaterThan(Number(terms.n1));
  await openTab(page, 'Log');
  await expect(page.locator('#dock [data-testid=entry][data-node=n2]').last()).toHaveAttribute(
    'data-term',
    terms.n2,
  );
});

test('a message that is dropped by hand dies on the stage, and its retry is shown', async ({
  page,
}) => {
  await open(page, '?speed=1');
  await button(page, 'Next sentence').click();
  await page.locator('#headline[data-caption=propose-split]:not([aria-busy])').waitFor();
  await showEverything(page);
  await page.getByRole('button', { name: /^append, n1 to n3/ }).press('Enter');
  await button(page, 'Drop').click({ modifiers: ['Shift'] });
  await button(page, 'Show less').click();
  await expect(page.locator('#headline')).toHaveText(/n1.*n3.*lost/);
  await expect(page.locator('.loss')).toHaveCount(1);
  const press = () => button(page, 'Next sentence').click();
  while (!(await nextStop(page, press)).startsWith('resent'));
  await expect(page.locator('#headline')).toHaveText('n1 sends n3 the lost entry again.');
  await expect(page.locator('.parcel:not(.lost)')).toHaveText(/▸ n3/);
});

/** Runs in the page. Like a browser's translation, it replaces text nodes by elements. */
function translate() {
  const walker = document.createTreeWalker(document.body, NodeFilter.SHOW_TEXT);
  const texts = [];
  while (walker.nextNode()) texts.push(/** @type {Text} */ (walker.currentNode));
  for (const text of texts) {
    const isSkipped = text.parentElement?.closest(
      'font, svg, script, textarea, code, [translate=no]',
    );
    if (isSkipped || !/[a-z]{2}/.test(text.data)) continue;
    text.replaceWith(
      Object.assign(document.createElement('font'), { textContent: text.data.toUpperCase() }),
    );
  }
}

test('a translated page shows one whole sentence at a time, and keeps its names', async ({
  page,
}) => {
  await open(page);
  for (const phase of [2, 3, 4]) {
    await page.evaluate(translate);
    await page.locator('#next').click();
    await expect(page.locator('body')).toHaveAttribute('data-phase', String(phase));
  }
  await page.locator('#play:not(.is-playing)').waitFor();
  await page.evaluate(translate);
  await expect(page.locator('#headline')).toHaveText(
    'n1 AND n4 SHARE THE LOAD NOW: TWO QUEUES INSTEAD OF ONE.',
  );
  await expect(page.locator('#captions a').nth(-2)).toHaveText(
    'n1, n2 AND n3 HAVE DELETED THEIR REPLICAS OF shard_b.',
  );
  await expect(page.locator('#next')).toHaveText(/^\s*BREAK SOMETHING\s*CRASH n1, A LEADER\s*$/i);
});
