// The npm package with the element `<shard-scope>`: packed, installed into an empty folder, and used by a page with a
// strict content policy. `cargo xtask test page` builds the page as one file and sets SHARDSCOPE_SINGLE.

import { execFileSync } from 'node:child_process';
import { mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { createServer } from 'node:http';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';

import { expect, test } from '@playwright/test';

import { answersOf, reachQuestion, stepUntil } from './scope.js';

/** @import { Page } from '@playwright/test' */
/** @import { AddressInfo } from 'node:net' */
/** @import { ShardScopeElement } from '../../web/element/types.d.ts' */

const PACKAGE = fileURLToPath(new URL('../../web/element', import.meta.url));
/** Handles the element's events as a slide deck would. */
const SCRIPT = `import './node_modules/shardscope/shard-scope.js';
const [element] = document.getElementsByTagName('shard-scope');
for (const type of ['phase', 'violation', 'time'])
  element.addEventListener(type, ({ detail }) => {
    element.setAttribute('data-' + type, JSON.stringify(detail));
  });`;

/** A site with the installed package. The page of `baseURL` has another origin. */
let [folder, site] = ['', ''];
const server = createServer(({ url = '' }, response) => {
  const { pathname } = new URL(url, 'http://site');
  const isPage = /\.html?$/.test(pathname);
  response.setHeader('content-type', isPage ? 'text/html' : 'text/javascript');
  // Neither inline styles nor inline scripts, and nothing from elsewhere except frames.
  if (pathname === '/slides.html')
    response.setHeader(
      'content-security-policy',
      "default-src 'none'; script-src 'self'; frame-src http://127.0.0.1:*; require-trusted-types-for 'script'",
    );
  response.end(readFileSync(join(folder, pathname)));
});

test.describe.configure({ mode: 'default' });

test.beforeAll(async () => {
  folder = mkdtempSync(join(tmpdir(), 'shardscope-element-'));
  writeFileSync(join(folder, 'package.json'), '{ "private": true }');
  writeFileSync(join(folder, 'slides.js'), SCRIPT);
  const npm = (/** @type {string[]} */ ...words) =>
    execFileSync('npm', [...words, '--no-audit', '--no-fund'], { cwd: folder });
  npm('pack', PACKAGE);
  npm('install', '--offline', ...readdirSync(folder).filter((name) => name.endsWith('.tgz')));
  await new Promise((resolve) => server.listen(0, '127.0.0.1', () => resolve(null)));
  site = `http://127.0.0.1:${/** @type {AddressInfo} */ (server.address()).port}`;
});

test.afterAll(() => {
  server.close();
  rmSync(folder, { recursive: true });
});

/**
 * Opens a page with the element, and waits until its run is there.
 * @param {Page} page
 * @param {string} attributes
 */
async function openSlides(page, attributes) {
  const slides = `<!doctype html><title>Slides</title><shard-scope ${attributes}></shard-scope><script type="module" src="slides.js"></script>`;
  writeFileSync(join(folder, 'slides.html'), slides);
  await page.goto(`${site}/slides.html`);
  const element = page.locator('shard-scope');
  await expect(element).toHaveAttribute('data-time', /seconds/);
  return { element, inside: element.locator('iframe').contentFrame() };
}

/**
 * Calls a method of the element.
 * @param {Page} page
 * @param {'play' | 'pause' | 'seek' | 'next'} method
 * @param {string} [at]
 */
function call(page, method, at = '') {
  return page.locator('shard-scope').evaluate(
    (element, [method, at]) => {
      const drive = /** @type {ShardScopeElement} */ (element);
      if (method === 'seek') drive.seek(at);
      else drive[method]();
    },
    /** @type {const} */ ([method, at]),
  );
}

test('the package shows a scenario at a moment, without any other site', async ({ page }) => {
  const problems = /** @type {string[]} */ ([]);
  const requests = /** @type {string[]} */ ([]);
  page.on('console', (message) => problems.push(message.text()));
  page.on('request', (request) => requests.push(request.url()));
  const { inside } = await openSlides(page, 'scenario="leader-crash" at="2.4s" theme="dark"');
  await expect(inside.getByTestId('time')).toHaveText(/^2\.4\d\d\ss$/);
  await expect(inside.locator('html')).toHaveAttribute('data-theme', 'dark');
  await expect(inside.getByRole('button', { name: 'Play' })).toBeVisible();
  expect(problems).toEqual([]);
  expect(requests.filter((url) => !url.startsWith(site) && !/^(blob|data):/.test(url))).toEqual([]);
});

test('slides drive a page of another origin', async ({ page, baseURL }) => {
  const { element, inside } = await openSlides(page, `src="${baseURL}/?speed=100"`);
  await expect(element).toHaveAttribute('data-phase', '{"phase":1,"isRunning":false}');
  await call(page, 'next');
  await expect(element).toHaveAttribute('data-phase', '{"phase":2,"isRunning":false}');
  await call(page, 'seek', '900ms');
  await expect(inside.getByTestId('time')).toHaveText(/^0\.(9|89)\d+\ss$/);
  await call(page, 'play');
  // It plays past the ends of both phases.
  const seconds = async () => JSON.parse((await element.getAttribute('data-time')) ?? '{}').seconds;
  await expect.poll(seconds).toBeGreaterThan(3);
  await expect(inside.getByRole('button', { name: 'Pause' })).toBeVisible();
  await call(page, 'pause');
  await expect(inside.getByRole('button', { name: 'Play' })).toBeVisible();
});

test('a violation is an event, and another scenario needs no reload', async ({ page, baseURL }) => {
  const { element } = await openSlides(page, `src="${baseURL}/?speed=100" scenario="leader-crash"`);
  const frame = page.frames().at(-1);
  await frame?.evaluate(() => Object.assign(globalThis, { isSamePage: true }));
  await element.evaluate((slide) => slide.setAttribute('scenario', 'stale-lease-read'));
  await expect(element).toHaveAttribute('data-violation', /"id":"S16"/);
  expect(await frame?.evaluate(() => Reflect.get(globalThis, 'isSamePage'))).toBe(true);
});

test('slides go through a scenario caption by caption', async ({ page, baseURL }) => {
  const { inside } = await openSlides(
    page,
    `src="${baseURL}/?speed=10" scenario="leader-crash" at="1.4s"`,
  );
  const showsNext = async (/** @type {string} */ caption) => {
    await call(page, 'next');
    await expect(inside.locator('#headline')).toContainText(caption);
    await expect(inside.getByRole('button', { name: 'Play' })).toBeVisible();
  };
  await showsNext('n1 crashes');
  // No election timeout ends before this.
  await call(page, 'seek', '2s');
  await showsNext('as a candidate');
  await showsNext('majority of the votes');
  // It continues from the caption that is shown, even if the run has been further.
  await call(page, 'seek', '2s');
  await expect(inside.getByTestId('time')).toHaveText(/^(2\.0|1\.9)\d+\ss$/);
  await showsNext('as a candidate');
});

test('a lesson asks its question in a slide, and `next` skips it', async ({ page }) => {
  const { element, inside } = await openSlides(page, 'scenario="why-old-term" speed="10"');
  await reachQuestion(inside);
  await answersOf(inside).first().click();
  await stepUntil(inside, () => inside.getByTestId('result').isVisible());
  await expect(inside.getByTestId('result')).toContainText('Not quite.');
  await element.evaluate((slide) => slide.setAttribute('scenario', 'why-old-term-off'));
  await expect(answersOf(inside)).toHaveText(['20', '10', 'It gets no answer']);
  await call(page, 'next');
  await expect(inside.locator('#headline')).toContainText('says “done”');
  await expect(answersOf(inside)).toHaveCount(0);
});

test('calls take effect in their order, however quickly they come', async ({ page, baseURL }) => {
  const { element, inside } = await openSlides(
    page,
    `src="${baseURL}/?speed=10" scenario="leader-crash" at="1.4s"`,
  );
  const headline = inside.locator('#headline:not([aria-busy])');
  await element.evaluate((/** @type {ShardScopeElement} */ slide) => [
    slide.next(),
    slide.next(),
    slide.next(),
  ]);
  await expect(headline).toContainText('as a candidate');
  await element.evaluate((/** @type {ShardScopeElement} */ slide) => [
    slide.seek('1.6s'),
    slide.next(),
  ]);
  await expect(headline).toContainText('no heartbeat');
});

test('no call of `next` is dropped while a phase plays', async ({ page, baseURL }) => {
  const { element } = await openSlides(page, `src="${baseURL}/"`);
  await element.evaluate((/** @type {ShardScopeElement} */ slide) => [
    slide.next(),
    slide.next(),
    slide.next(),
  ]);
  await expect(element).toHaveAttribute('data-phase', /"phase":4/);
});

test('the next phase after a seek is the one that follows that moment', async ({
  page,
  baseURL,
}) => {
  const { element, inside } = await openSlides(page, `src="${baseURL}/?speed=10"`);
  const endsPhase = async (/** @type {number} */ phase) => {
    await expect(element).toHaveAttribute(
      'data-phase',
      JSON.stringify({ phase, isRunning: false }),
    );
    await expect(inside.getByRole('button', { name: 'Play' })).toBeVisible();
  };
  for (const phase of [2, 3]) {
    await call(page, 'next');
    await endsPhase(phase);
  }
  await call(page, 'seek', '2s');
  await endsPhase(1);
  await element.evaluate((/** @type {ShardScopeElement} */ slide) => [
    slide.seek('3s'),
    slide.next(),
  ]);
  await endsPhase(4);
});

test('the page ignores messages of others', async ({ page, baseURL }) => {
  const { inside } = await openSlides(page, `src="${baseURL}/"`);
  const play = () => {
    for (const target of [window, ...Array.from(window.frames)])
      target.postMessage({ shardscope: 'play' }, '*');
  };
  // A frame that is configured with a different origin.
  await page.locator('shard-scope').evaluate((element) => {
    const frame = element.shadowRoot?.querySelector('iframe');
    if (frame) frame.src = frame.src.replace(/embed=[^&]*/, 'embed=https://example.org');
  });
  await expect(inside.locator('body')).toHaveAttribute('data-ready', 'true');
  await call(page, 'play');
  await page.evaluate(play);
  await inside.locator('body').evaluate(play);
  await inside.getByRole('button', { name: 'Step forward' }).click();
  await expect(inside.getByRole('button', { name: 'Play' })).toBeVisible();
});
