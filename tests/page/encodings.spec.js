// Files as Notepad, PowerShell and other programs save them.

import { readFile } from 'node:fs/promises';

import { button, columnOf, digest, expect, open, runPhases, test } from './scope.js';

/** @import { Page } from '@playwright/test' */

/**
 * Drops a file on the page.
 * @param {Page} page
 * @param {string} name
 * @param {Buffer} bytes
 */
async function drop(page, name, bytes) {
  await page.evaluate(
    ([name, bytes]) => {
      const data = new DataTransfer();
      data.items.add(new File([new Uint8Array(bytes)], name));
      document.body.dispatchEvent(new DragEvent('drop', { dataTransfer: data, bubbles: true }));
    },
    /** @type {const} */ ([name, [...bytes]]),
  );
}

test('a recording can be opened as other programs save it', { tag: '@nightly' }, async ({
  page,
}) => {
  await open(page);
  await runPhases(page, 1);
  const last = await digest(page);
  await button(page, 'Share').click();
  const download = page.waitForEvent('download');
  await button(page, 'Save as a file').click();
  const text = `\ufeff${await readFile(await (await download).path(), 'utf8')}\r\n`;
  const littleEndian = Buffer.from(text, 'utf16le');
  for (const file of [Buffer.from(text), littleEndian, Buffer.from(littleEndian).swap16()]) {
    await open(page, '?seed=11');
    await drop(page, 'run.json', file);
    await expect(page.getByTestId('digest')).toHaveText(last);
  }
});

test('a script runs from a file', async ({ page }) => {
  await open(page);
  await drop(page, 'script.txt', Buffer.from('\ufeffPhase 1\r\nCrash N1', 'utf16le'));
  await expect(page.locator('#notice')).toContainText('Opened script.txt');
  await expect(columnOf(page, 1)).toHaveText('n1 down');
  await drop(page, 'script.txt', Buffer.from('phase 1\ncraash n1'));
  await expect(page.locator('#problem')).toContainText('did you mean "crash"');
  await drop(page, 'script.txt', Buffer.from('say "Größe"', 'latin1'));
  await expect(page.locator('#problem')).toContainText('save it as UTF-8');
  // A script can have any name, so "Open a file" must offer all files.
  await expect(page.locator('#open-file')).not.toHaveAttribute('accept');
});
