// Files: saved runs, exports, pictures and tests; and damaged or hostile files.

import { readFile } from 'node:fs/promises';

import {
  button,
  columnOf,
  digest,
  expect,
  inject,
  open,
  openTab,
  runPhases,
  select,
  showEverything,
  test,
} from './scope.js';

/** @import { Page } from '@playwright/test' */

/**
 * Downloads the file of a button of the Share sheet.
 * @param {Page} page
 * @param {string} name
 */
async function download(page, name) {
  if (!(await page.locator('#share-dialog').isVisible())) await button(page, 'Share').click();
  const download = page.waitForEvent('download');
  await button(page, name).click();
  return download;
}

/**
 * The content of that file.
 * @param {Page} page
 * @param {string} name
 */
async function saved(page, name) {
  return readFile(await (await download(page, name)).path());
}

/**
 * Opens a file in the page.
 * @param {Page} page
 * @param {string} text
 */
async function openFile(page, text) {
  const file = { name: 'run.json', mimeType: 'application/json', buffer: Buffer.from(text) };
  await page.locator('#open-file').setInputFiles(file);
}

/** The margin of an exported picture, and the size of the squares that are compared, in pixels of the page. */
const [MARGIN, SQUARE] = [16, 4];
/** How much the mean colour of a square may differ, out of 255. Text is antialiased differently in a picture. */
const TOLERANCE = 24;

/**
 * The number of squares in which an exported picture differs from the page.
 * @param {Page} page
 * @param {string} name
 * @param {string} shown what the picture shows
 */
async function differences(page, name, shown) {
  // After a pause, clients still glide to their places.
  await page.waitForFunction(
    () => document.getElementById('scene')?.getAnimations({ subtree: true }).length === 0,
  );
  const picture = (await saved(page, name)).toString('base64');
  await page.keyboard.press('Escape');
  await expect(page.locator('#share-dialog')).toBeHidden();
  await page.evaluate(() => {
    // The notice would fade away for a while.
    document.getElementById('notice')?.style.setProperty('display', 'none');
    /** @type {NodeListOf<HTMLElement>} */
    const above = document.querySelectorAll('#cursor, #tools, .invitation');
    for (const { style } of above) style.visibility = 'hidden';
  });
  const screenshot = (await page.locator(shown).screenshot()).toString('base64');
  const type = name.endsWith('SVG') ? 'svg+xml' : 'png';
  const sources = [`data:image/png;base64,${screenshot}`, `data:image/${type};base64,${picture}`];
  return page.evaluate(
    async ([sources, MARGIN, SQUARE, TOLERANCE]) => {
      const images = sources.map((src) => Object.assign(new Image(), { src }));
      await Promise.all(images.map((image) => image.decode()));
      const { width = 0, height = 0 } = images[0] ?? {};
      const [a = [], b = []] = images.map((image, i) => {
        const margin = i === 0 ? 0 : MARGIN * devicePixelRatio;
        const sharp = new OffscreenCanvas(width, height);
        const size = /** @type {const} */ ([width + 2 * margin, height + 2 * margin]);
        sharp.getContext('2d')?.drawImage(image, -margin, -margin, ...size);
        const side = SQUARE * devicePixelRatio;
        const [columns, rows] = [Math.ceil(width / side), Math.ceil(height / side)];
        const squares = new OffscreenCanvas(columns, rows).getContext('2d');
        if (!squares) throw new Error('This browser has no canvas.');
        squares.imageSmoothingQuality = 'high';
        squares.drawImage(sharp, 0, 0, columns, rows);
        return [...squares.getImageData(0, 0, columns, rows).data];
      });
      const differing = a.flatMap((value, i) =>
        Math.abs(value - (b[i] ?? 0)) > TOLERANCE ? [i >> 2] : [],
      );
      return new Set(differing).size;
    },
    /** @type {const} */ ([sources, MARGIN, SQUARE, TOLERANCE]),
  );
}

test.describe('pictures', () => {
  // As sharp as an exported PNG.
  test.use({ deviceScaleFactor: 2 });
  for (const [colorScheme, isFull] of /** @type {const} */ ([
    ['light', false],
    ['dark', true],
  ])) {
    test(`exported pictures look like the page, ${colorScheme}`, { tag: '@nightly' }, async ({
      page,
    }) => {
      await page.emulateMedia({ colorScheme });
      await open(page);
      await runPhases(page, 3);
      await select(page, 'node:2');
      await inject(page, 'Crash');
      // The page plays until another machine leads. A picture and a screenshot must be of the same moment.
      await expect(columnOf(page, 2)).toHaveText('n2 down');
      await expect(button(page, 'Play')).toBeVisible();
      if (isFull) await showEverything(page);
      for (const format of ['SVG', 'PNG']) {
        expect(await differences(page, `Scene as ${format}`, '.stage')).toBe(0);
        expect(await differences(page, `Timeline as ${format}`, '#timeline')).toBe(0);
      }
    });
  }
});

test('events are exported in the formats of other tools', { tag: '@nightly' }, async ({ page }) => {
  await open(page);
  await runPhases(page, 2);
  const text = (await saved(page, 'As text')).toString();
  expect(text).toMatch(/^shardscope .*, seed 7, digest [0-9a-f]+\n/);
  expect(text).toContain('✂ shard_a split on n1');
  expect(JSON.parse((await saved(page, 'As JSON')).toString()).length).toBeGreaterThan(100);
  const { traceEvents } = JSON.parse((await saved(page, 'For Perfetto')).toString());
  expect(traceEvents.some((/** @type {{ ph: string }} */ { ph }) => ph === 'b')).toBe(true);
  expect((await saved(page, 'As a Mermaid diagram')).toString()).toMatch(/^sequenceDiagram\n/);
  const run = (await download(page, 'Save as a file')).suggestedFilename();
  expect((await download(page, 'As JSON')).suggestedFilename()).not.toBe(run);
});

test('an export has all events of its period', { tag: '@nightly' }, async ({ page }) => {
  await open(page);
  await runPhases(page, 4);
  await button(page, 'Share').click();
  await page.locator('#export-span').selectOption('10000000000');
  /** @type {{ seq: number }[]} */
  const events = JSON.parse((await saved(page, 'As JSON')).toString());
  expect(events[0]?.seq).toBe(1);
  expect(events.every(({ seq }, at) => seq === at + 1)).toBe(true);
});

test('a saved run can be opened, and dropped on the page', async ({ page }) => {
  await open(page);
  await runPhases(page, 2);
  await select(page, 'node:2');
  await inject(page, 'Crash');
  await expect(columnOf(page, 2)).toHaveText('n2 down');
  const last = await digest(page);
  const file = (await saved(page, 'Save as a file')).toString();

  await open(page, '?seed=11');
  await button(page, 'Share').click();
  await openFile(page, file);
  await expect(page.getByTestId('digest')).toHaveText(last);
  await expect(columnOf(page, 2)).toHaveText('n2 down');

  await open(page, '?seed=12');
  await page.evaluate((text) => {
    const data = new DataTransfer();
    data.items.add(new File([text], 'run.json'));
    document.body.dispatchEvent(new DragEvent('drop', { dataTransfer: data, bubbles: true }));
  }, file);
  await expect(page.getByTestId('digest')).toHaveText(last);
});

test('the address asks for the run that is shown', { tag: '@nightly' }, async ({ page }) => {
  await open(page, '?seed=11&speed=100');
  const file = (await saved(page, 'Save as a file')).toString();
  await open(page, '?speed=100#scenario=stale-route');
  await openFile(page, file);
  await expect(page.locator('#seed')).toHaveText('11');
  await expect(page).toHaveURL(/\/\?speed=100&seed=11$/);
  await button(page, 'Share').click();
  await expect(page).toHaveURL(/#[\w-]{100}/);
  // A scenario starts with the seed of the page.
  await button(page, 'Scenarios').click();
  await page.getByRole('link', { name: /^Can a shard split/ }).click();
  await expect(page.locator('#steps')).not.toHaveText('step 0');
  const scenario = /\/\?speed=100&seed=11#scenario=split-under-load$/;
  await expect(page).toHaveURL(scenario);
  await page.evaluate(() => {
    location.hash = '#scenario=perpetual-motion';
  });
  await expect(page.getByRole('alert')).toContainText('no scenario "perpetual-motion"');
  await expect(page).toHaveURL(scenario);
  await showEverything(page);
  await page.locator('#speed').selectOption('auto');
  await expect(page).toHaveURL(/\/\?seed=11#scenario=split-under-load$/);
});

test('a run is copied as a Rust test', async ({ page }) => {
  await open(page);
  await runPhases(page, 1);
  await button(page, 'Share').click();
  await button(page, 'Copy as Rust test').click();
  await expect(page.locator('#notice')).toContainText('Test copied');
  const text = await page.evaluate(() => navigator.clipboard.readText());
  expect(text).toContain('fn the_run_of_seed_7()');
  expect(text).toContain('violations.is_empty()');
  await page.keyboard.press('Escape');
  expect(text).toContain(`"${await digest(page)}"`);
});

test('one chooses what must hold in the Rust test', async ({ page }) => {
  await open(page);
  await runPhases(page, 1);
  await button(page, 'Share').click();
  await page.getByText('What must hold in the Rust test').click();
  const choice = (/** @type {string} */ name) => page.getByRole('checkbox', { name });
  // The assertions that held in this run are preselected.
  await expect(choice('no property is violated')).toBeChecked();
  await expect(choice('no shard is unavailable for more than')).toBeChecked();
  await expect(choice('no operation fails')).toBeChecked();
  await page.getByLabel('Longest outage in ms').fill('250');
  await choice('no operation fails').uncheck();
  await choice('this operation is answered').check();
  await choice('the digest is the same').check();
  await button(page, 'Copy as Rust test').click();
  await expect(page.locator('#notice')).toContainText('Test copied');
  const text = await page.evaluate(() => navigator.clipboard.readText());
  expect(text).toContain('outage.as_millis() <= 250');
  expect(text).toMatch(/\(o\.client, o\.serial\) == \(\d+, \d+\)/);
  expect(text).toContain('digest().to_string()');
  expect(text).not.toContain('not_done');
});

test('a phone reaches the whole Share sheet', async ({ page }) => {
  await page.setViewportSize({ width: 375, height: 667 });
  await open(page);
  await button(page, 'Share').click();
  await page.getByText('What must hold in the Rust test').click();
  await expect(page.getByRole('checkbox', { name: 'the digest is the same' })).toBeVisible();
  expect((await saved(page, 'Timeline as PNG')).length).toBeGreaterThan(1000);
});

test('a recording of another build says from when on the run differs', async ({ page }) => {
  await open(page);
  await runPhases(page, 2);
  const run = JSON.parse((await saved(page, 'Save as a file')).toString());
  run.build = 'shardscope 0.0.1, openraft 0.9.0';
  await openFile(page, JSON.stringify(run));
  await expect(page.locator('#notice')).toContainText('Opened run.json');
  await expect(page.locator('#problem')).toBeHidden();
  run.end.digest = run.checkpoints[0].digest;
  await openFile(page, JSON.stringify(run));
  await expect(page.locator('#problem')).toContainText(
    'Another build of ShardScope recorded this run',
  );
});

test('a saved file can still be read after the click', async ({ page }) => {
  await open(page);
  await page.evaluate(() => {
    URL.revokeObjectURL = () => document.body.setAttribute('data-revoked', '');
  });
  await saved(page, 'As text');
  await expect(page.locator('body')).not.toHaveAttribute('data-revoked');
});

test('a recording with another seed is not taken for that of another build', async ({ page }) => {
  await open(page);
  await runPhases(page, 2);
  const run = JSON.parse((await saved(page, 'Save as a file')).toString());
  run.options.seed = 8;
  await openFile(page, JSON.stringify(run, null, 2));
  await expect(page.locator('#problem')).toContainText('was changed after it was saved');
});

test('where the page may not copy, it shows the link', async ({ page }) => {
  await page.addInitScript(() => {
    const refuse = () => Promise.reject(new Error('not allowed'));
    Object.assign(navigator.clipboard, { write: refuse, writeText: refuse });
  });
  await open(page);
  await button(page, 'Share').click();
  const link = page.getByRole('textbox', { name: 'Link' });
  await expect(link).toHaveValue(/#phases&moment=\d+/);
  await expect(link).toHaveValue(await page.evaluate(() => location.href));
  await expect(page.locator('#notice')).not.toContainText('copied');
});

test('a damaged or hostile file changes nothing', { tag: '@nightly' }, async ({ page }) => {
  await open(page);
  await runPhases(page, 2);
  await page.locator('#cursor').focus();
  await page.keyboard.press('ArrowLeft');
  await select(page, 'node:1');
  await inject(page, 'Crash');
  const branches = page.getByTestId('branches').getByRole('listitem');
  await expect(branches).toHaveCount(2);
  const before = await digest(page);
  const text = (await saved(page, 'Save as a file')).toString();
  const problem = page.locator('#problem');
  const edited = (/** @type {(run: any) => void} */ edit) => {
    const run = JSON.parse(text);
    edit(run);
    return JSON.stringify(run);
  };
  for (const [file, says] of /** @type {const} */ ([
    [text.slice(0, 400), 'cannot be read'],
    ['['.repeat(1_000_000), 'cannot be read'],
    [edited((run) => (run.options.nodes = 60_000)), 'nodes'],
    [edited((run) => (run.options.last_key = 2 ** 52)), 'last_key'],
    [edited((run) => run.commands.push(run.commands[0])), 'lies before it'],
    [edited((run) => (run.commands[0].command = { type: 'restart', node: 1 })), 'was refused'],
  ])) {
    await openFile(page, file);
    await expect(problem).toContainText(says);
    await problem.getByRole('button').click();
    await expect(page.getByTestId('digest')).toHaveText(before);
    await expect(branches).toHaveCount(2);
  }
});

test('opening an endless run can be cancelled', async ({ page }) => {
  await open(page);
  await runPhases(page, 1);
  const before = await digest(page);
  const run = JSON.parse((await saved(page, 'Save as a file')).toString());
  [run.end.time_ns, run.end.fired] = [1e15, 1e12];
  await openFile(page, JSON.stringify(run));
  await button(page, 'Cancel').click();
  await expect(page.locator('#problem')).toContainText('Cancelled');
  await expect(page.getByTestId('digest')).toHaveText(before);
  await button(page, 'Step forward').click();
  await expect(page.getByTestId('digest')).not.toHaveText(before);
});

test('a saved run is compared with the current one', async ({ page }) => {
  await open(page);
  await runPhases(page, 1);
  const text = (await saved(page, 'Save as a file')).toString();
  await page.keyboard.press('Escape');
  await runPhases(page, 2);
  await openTab(page, 'Compare');
  const compare = page.locator('#panel-compare');
  // As PowerShell saves it.
  const buffer = Buffer.from(`\ufeff${text}`, 'utf16le');
  const file = { name: 'before.json', mimeType: 'application/json', buffer };
  await compare.locator('input').setInputFiles(file);
  await expect(compare).toContainText('There: no outage, latency ');
  await expect(compare).toContainText('Identical to before.json, up to the last event.');
  // A browser reports no change if the same file is chosen again.
  await expect(compare.locator('input')).toHaveValue('');

  const damaged = { ...file, buffer: Buffer.from(text.slice(0, -9)) };
  await compare.locator('input').setInputFiles(damaged);
  await expect(page.getByRole('alert')).toBeVisible();
});

test('a picture has no invitation to press something', async ({ page }) => {
  await open(page);
  await expect(page.getByText('Switch n1 off')).toBeVisible();
  const picture = (await saved(page, 'Scene as SVG')).toString();
  expect(picture).toContain('clients at n1: latency');
  expect(picture).not.toContain('Switch n1 off');
});

test('copying begins while the click is handled, as Safari demands', async ({ page }) => {
  await page.addInitScript(() => {
    const { clipboard } = navigator;
    for (const name of /** @type {const} */ (['write', 'writeText'])) {
      const copy = /** @type {(content: *) => Promise<void>} */ (clipboard[name].bind(clipboard));
      clipboard[name] = (/** @type {*} */ content) =>
        window.event?.type === 'click' ? copy(content) : Promise.reject(new Error('too late'));
    }
  });
  await open(page);
  await button(page, 'Share').click();
  await expect(page.locator('#share-link')).toContainText('Link copied');
  await button(page, 'Copy as Rust test').click();
  await expect(page.locator('#notice')).toHaveText('Test copied');
  await page.keyboard.press('Escape');
  await page.getByRole('tab', { name: 'Script' }).click();
  await button(page, 'Copy as a link').click();
  await expect(page.locator('#notice')).toContainText('Link copied: it runs this script');
});
