// What a reader sees, and the ways in which it leaves the page and comes back.

import { readFile } from 'node:fs/promises';

import { button, expect } from './scope.js';

/** @import { Browser, Page } from '@playwright/test' */

/**
 * What must be the same wherever the run opens again.
 * @param {Page} page
 */
export function screenOf(page) {
  return page.evaluate(() => {
    const texts = (/** @type {string} */ selector) =>
      [...document.querySelectorAll(selector)].map((it) => it.textContent?.trim()).join(' | ');
    return {
      digest: texts('[data-testid=digest]'),
      timeNs: document.querySelector('[data-testid=time]')?.getAttribute('data-ns'),
      placement: texts('[data-testid=placement] :is(th, td)'),
      replicas: texts('.chip[data-pick]:not([style*="display: none"])').split(' | ').sort(),
      sceneSize: document.querySelector('.chip')?.closest('svg')?.getAttribute('viewBox'),
      headline: texts('#headline'),
      paragraph: texts('#article [aria-current] h3'),
      moves: /\d+ moves?/.exec(texts('[data-testid=verdict]'))?.[0],
      answer: texts('[data-testid=prediction] p, [data-testid=result]'),
      mainButton: texts('#next'),
      problem: texts('#problem:not([hidden]) p'),
    };
  });
}

/**
 * Waits until the page shows this screen.
 * @param {Page} page
 * @param {Awaited<ReturnType<typeof screenOf>>} screen
 * @param {string} [way] how the run has come there
 */
export async function expectScreen(page, screen, way) {
  const comparable = async () => {
    const { sceneSize, replicas } = screen;
    const shown = await screenOf(page);
    // A link has no list of branches. That leaves the scene more room, and its replicas say more.
    return shown.sceneSize === sceneSize ? shown : { ...shown, sceneSize, replicas };
  };
  await expect.poll(comparable, { message: way, intervals: [50] }).toEqual(screen);
}

/**
 * Shares the run. Returns its link, its file, and the screen behind the sheet.
 * @param {Page} page
 */
export async function share(page) {
  await button(page, 'Share').click();
  await expect(page.locator('#share-dialog')).toBeVisible();
  const link = await page.evaluate(() => navigator.clipboard.readText());
  const download = page.waitForEvent('download');
  await page.locator('#save').click();
  const file = await readFile(await (await download).path());
  const screen = { ...(await screenOf(page)), problem: '' };
  await page.keyboard.press('Escape');
  return { link, file, screen };
}

/**
 * @param {Page} page
 * @param {Buffer | string} content
 */
export function openFile(page, content, name = 'run.json') {
  const file = { name, mimeType: 'text/plain', buffer: Buffer.from(content) };
  return page.locator('#open-file').setInputFiles(file);
}

/**
 * A browser profile that has never seen the page.
 * @param {Browser} browser
 * @param {string} [address] to open there
 */
export async function newProfile(browser, address = '') {
  const page = await browser.newPage({ reducedMotion: 'reduce' });
  if (!address) return page;
  await page.goto(address);
  await page.locator('body[data-ready=true]').waitFor({ state: 'attached' });
  return page;
}

/**
 * Shares the run, and expects the same screen from the link, the file, Back and a reload.
 * @param {Page} page
 * @param {Page} other in another profile; it gets only the link and the file
 * @param {string} [moment] names it in a failure
 */
export async function expectAllWaysOut(page, other, moment = '') {
  const { link, file, screen } = await share(page);
  await other.goto(link);
  await expectScreen(other, screen, `${moment} link ${link}`);
  await leaveRun(other);
  await openFile(other, file);
  await expectScreen(other, screen, `${moment} file`);
  await leaveRun(other);
  await leaveRun(page);
  await page.goBack();
  await expectScreen(page, screen, `${moment} Back`);
  await page.reload();
  await page.locator('body[data-ready=true]').waitFor({ state: 'attached' });
  await expectScreen(page, screen, `${moment} reload`);
  return screen;
}

/** Follows a link to a run that no test is about. */
async function leaveRun(/** @type {Page} */ page) {
  await page.evaluate(() => {
    location.hash = '#scenario=why-three&at=1ms';
  });
  await page.locator('[data-testid=time][data-ns="1000000"]').waitFor({ state: 'attached' });
}
