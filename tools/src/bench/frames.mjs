// Measures in Chromium how soon the page is ready, its script time per frame, and how soon a click takes effect. A static server serves the page.
// `node frames.mjs PAGE` prints the times in milliseconds as a line of JSON.

import { createReadStream } from "node:fs";
import { createServer } from "node:http";
import { dirname, extname, join } from "node:path";

import { chromium } from "@playwright/test";

const folder = dirname(process.argv[2] ?? "");
const COLD_STARTS = 5;
const CLICKS = 12;
/** The number of frames to measure: ten seconds at 60 frames per second. */
const FRAMES = 600;
/** @type {Record<string, string>} */
const TYPES = {
  ".css": "text/css",
  ".html": "text/html",
  ".js": "text/javascript",
  ".svg": "image/svg+xml",
  ".wasm": "application/wasm",
};

const server = createServer(({ url = "/" }, response) => {
  const path = new URL(url, "http://page").pathname;
  const file = join(folder, path === "/" ? "index.html" : path);
  response.setHeader("Content-Type", TYPES[extname(file)] ?? "application/octet-stream");
  createReadStream(file)
    .on("error", () => response.writeHead(404).end())
    .pipe(response);
});
await new Promise((listens) => server.listen(0, "127.0.0.1", () => listens(undefined)));
const address = server.address();
const port = typeof address === "object" ? address?.port : 0;

/**
 * Opens the page in a new browser without a cache, and runs `act` there.
 * @template T
 * @param {string} query
 * @param {(tab: import("@playwright/test").Page) => Promise<T>} act
 * @returns {Promise<T>}
 */
async function withPage(query, act) {
  const browser = await chromium.launch({ executablePath: process.env.SHARDSCOPE_CHROMIUM });
  const tab = await browser.newPage({ viewport: { width: 1440, height: 900 } });
  await tab.goto(`http://127.0.0.1:${port}/${query}`);
  const outcome = await act(tab);
  await browser.close();
  return outcome;
}

/**
 * The page opens in slow motion, so its button pauses first.
 * @param {import("@playwright/test").Page} tab
 */
async function play(tab) {
  for (const name of ["Pause", "Play"]) await tab.getByRole("button", { name }).click();
}

/** The time from entering the address until the hot shard is visible. */
const measureReady = () =>
  withPage("", async (tab) => {
    const since = await tab.waitForFunction(
      () => document.body.dataset.phase === "1" && performance.now(),
    );
    return Number(await since.jsonValue());
  });

/** @param {string} query options of the page; returns the 95th percentile of the script time per frame */
const measureFrames = (query) =>
  withPage(query, async (tab) => {
    await tab.locator("body[data-ready]").waitFor();
    await play(tab);
    const stats = await tab.waitForFunction((frames) => {
      const stats = Reflect.get(globalThis, "shardscopeFrameStats")();
      return stats.frames >= frames && stats.p95;
    }, FRAMES);
    return Number(await stats.jsonValue());
  });

/** The times from a click until the page shows its effect, while 64 shards run at full speed. */
const measureClicks = () =>
  withPage("?speed=100&shards=64", async (tab) => {
    await tab.locator('[data-pick="node:1"]').click();
    await play(tab);
    await tab.locator("#playback", { hasText: "times faster" }).waitFor();
    return tab.evaluate(async (clicks) => {
      const header = document.querySelectorAll("#placement thead th")[1];
      const took = [];
      for (let click = 0; click < clicks; click += 1) {
        const isolates = click % 2 === 0;
        const name = isolates ? "Isolate" : "Heal";
        const pressed = performance.now();
        const tools = [...document.querySelectorAll("#tools button")];
        const tool = tools.find((button) => button.textContent === name);
        if (tool instanceof HTMLElement) tool.click();
        while (header?.textContent?.includes("isolated") !== isolates) {
          if (performance.now() - pressed > 5000) throw new Error(`${name} shows nothing`);
          await new Promise(requestAnimationFrame);
        }
        took.push(performance.now() - pressed);
      }
      return took;
    }, CLICKS);
  });

const ready = [];
for (let i = 0; i < COLD_STARTS; i += 1) ready.push(await measureReady());
const shards = {
  two: await measureFrames("?speed=auto"),
  many: await measureFrames("?speed=auto&shards=64"),
};
console.log(JSON.stringify({ ready, ...shards, clicks: await measureClicks() }));
server.close();
