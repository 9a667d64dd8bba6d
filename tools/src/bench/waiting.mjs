// Measures in Chromium what a reader meets: how soon the page appears over a slow link, and what it costs while it waits.
// `node waiting.mjs PAGE` prints a line of JSON.

import { readFileSync } from "node:fs";
import { dirname } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";

import { serve, withPage } from "./browser.mjs";

/** @import { Page } from "@playwright/test" */

const folder = dirname(process.argv[2] ?? "");
/** A crowded Wi-Fi: 1.6 Mbit/s, and a round trip of 150 ms. */
const SLOW_LINK = { bytesPerMs: 200, roundTripMs: 150 };
const RUNS = 3;
const FRAMES = 8;
/** The page gets this long to settle, and is then measured for that long. */
const [SETTLE_MS, MEASURE_MS] = [3000, 6000];

/** The times from entering the address until the cluster is on screen, and until it runs. @param {Page} tab */
async function measureStart(tab) {
  /** @param {string} selector */
  const firstFrameWith = async (selector) => {
    const at = await tab.waitForFunction(
      (selector) => document.querySelector(selector) && performance.now(),
      selector,
    );
    return Number(await at.jsonValue());
  };
  const pictureMs = await firstFrameWith('[data-testid="keys"]');
  return { pictureMs, runningMs: await firstFrameWith('body[data-ready="true"]') };
}

/** The CPU time of all of the browser's processes as a percentage of one core, and their memory. @param {Page} tab */
async function measureCost(tab) {
  const browser = await tab.context().browser()?.newBrowserCDPSession();
  const processes = async () => (await browser?.send("SystemInfo.getProcessInfo"))?.processInfo ?? [];
  const cpuMs = async () => (await processes()).reduce((sum, it) => sum + it.cpuTime * 1000, 0);
  await sleep(SETTLE_MS);
  const before = await cpuMs();
  await sleep(MEASURE_MS);
  const percent = (100 * ((await cpuMs()) - before)) / MEASURE_MS;
  /** @param {{ id: number }} process */
  const kilobytes = ({ id }) =>
    Number(/^Pss: +(\d+)/m.exec(readFileSync(`/proc/${id}/smaps_rollup`, "utf8"))?.[1]);
  return { percent, megabytes: (await processes()).reduce((sum, it) => sum + kilobytes(it), 0) / 1000 };
}

/** An article whose frames all lie far below the window. @param {number} count */
function article(count) {
  const frame = `<iframe src="/?embed#scenario=leader-crash" width="800" height="450"></iframe>`;
  return `<!doctype html><p style="height: 6000px">Text</p>${frame.repeat(count)}`;
}

const [slow, fast] = [
  await serve(folder, { link: SLOW_LINK }),
  await serve(folder, { pages: { "/frames.html": article(FRAMES), "/text.html": article(0) } }),
];
const starts = [];
const waiting = [];
for (let run = 0; run < RUNS; run += 1) {
  starts.push(await withPage(slow.address, measureStart));
  waiting.push((await withPage(fast.address, measureCost)).percent);
}
const frames = await withPage(`${fast.address}frames.html`, measureCost);
const text = await withPage(`${fast.address}text.html`, measureCost);
console.log(
  JSON.stringify({
    picture: starts.map((it) => it.pictureMs),
    running: starts.map((it) => it.runningMs),
    waiting,
    frames: frames.percent,
    frames_mb: frames.megabytes - text.megabytes,
  }),
);
slow.close();
fast.close();
