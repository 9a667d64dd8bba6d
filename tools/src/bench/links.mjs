// Opens links in an open tab, shares each run again, and compares it, in Chromium and Firefox.
// `node links.mjs PAGE LINKS` prints the number of identical runs in each browser as a line of JSON.

import { readFileSync } from "node:fs";
import { pathToFileURL } from "node:url";
import { isDeepStrictEqual } from "node:util";
import { inflateRawSync } from "node:zlib";

import { chromium } from "@playwright/test";

import { inFirefox } from "../../../tests/page/firefox.js";

const [page = "", links = ""] = process.argv.slice(2);
const url = `${pathToFileURL(page).href}?speed=100`;
/** @type {{ hash: string, recording: string, digest: string }[]} */
const expected = JSON.parse(readFileSync(links, "utf8"));
const TIMEOUT_MS = 60_000;

/** @typedef {(script: string) => Promise<any>} Run runs a script in the page and returns its result */

/**
 * @param {Run} run
 * @param {string} script
 * @param {(value: string) => boolean} isDone
 */
async function until(run, script, isDone) {
  for (const end = Date.now() + TIMEOUT_MS; ; ) {
    const value = await run(script);
    if (isDone(value)) return value;
    if (Date.now() > end) throw new Error(`the page is stuck: ${script}`);
    await new Promise((resolve) => setTimeout(resolve, 20));
  }
}

/** @param {Run} run */
async function countIdentical(run) {
  await until(run, "return document.body.dataset.ready ?? ''", (ready) => ready === "true");
  let count = 0;
  for (const { hash, recording, digest } of expected) {
    await run(`location.hash = ${JSON.stringify(hash)}`);
    const shown = "return document.querySelector('[data-testid=digest]').textContent";
    await until(run, shown, (text) => text.includes(digest));
    await run("document.getElementById('share').click()");
    const address = await until(run, "return location.hash", (text) => text.length > 1 && text !== `#${hash}`);
    await run("document.getElementById('share-dialog').hidePopover()");
    const shared = JSON.parse(inflateRawSync(Buffer.from(address.slice(1), "base64url")).toString());
    // The page adds where its reader is.
    delete shared.session;
    if (isDeepStrictEqual(shared, JSON.parse(recording))) count += 1;
    else console.error(`the run with digest ${digest} differs`);
  }
  return count;
}

const browser = await chromium.launch({ executablePath: process.env.SHARDSCOPE_CHROMIUM });
const tab = await browser.newPage();
await tab.goto(url);
const chromiumCount = await countIdentical((script) => tab.evaluate(`(() => { ${script} })()`));
await browser.close();
const firefoxCount = await inFirefox(url, countIdentical);
console.log(JSON.stringify({ chromium: chromiumCount, firefox: firefoxCount }));
