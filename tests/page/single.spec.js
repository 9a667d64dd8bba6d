// The page as a single file, opened from disk. `cargo xtask test page` builds it and sets SHARDSCOPE_SINGLE.

import { pathToFileURL } from 'node:url';
import { button, expect, PLACEMENT, placement, runPhases, test } from './scope.js';

test('the single file runs all phases and a lesson from disk, without any request', async ({
  page,
}) => {
  const file = process.env.SHARDSCOPE_SINGLE;
  if (!file) throw new Error('SHARDSCOPE_SINGLE is not set: run this by `cargo xtask test page`');
  /** @type {string[]} */
  const requests = [];
  page.on('request', (request) => requests.push(request.url()));
  await page.goto(`${pathToFileURL(file)}?speed=100`);
  await expect(page.locator('body')).toHaveAttribute('data-ready', 'true');
  await runPhases(page, 4);
  await expect.poll(() => placement(page)).toEqual(PLACEMENT[4]);
  await expect(button(page, 'Share')).toBeEnabled();
  await page.evaluate(() => location.assign('#scenario=election'));
  await expect(page.locator('#article h2')).toHaveText('Who becomes the next leader?');
  const others = requests.filter((url) => !/^(file|blob|data):/.test(url));
  expect(others).toEqual([]);
});
