// Measures in Chromium the page's script time per frame, and how soon a click takes effect.
// `node frames.mjs PAGE` prints the times in milliseconds as a line of JSON.

import { dirname } from "node:path";

import { serve, withPage } from "./browser.mjs";

const CLICKS = 12;
/** The number of frames to measure: ten seconds at 60 frames per second. */
const FRAMES = 600;

const server = await serve(dirname(process.argv[2] ?? ""));

/**
 * The page opens in slow motion, so its button pauses first.
 * @param {import("@playwright/test").Page} tab
 */
async function play(tab) {
  for (const name of ["Pause", "Play"]) await tab.getByRole("button", { name }).click();
}

/** @param {string} query options of the page; returns the 95th percentile of the script time per frame */
const measureFrames = (query) =>
  withPage(server.address + query, async (tab) => {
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
  withPage(`${server.address}?speed=100&shards=64`, async (tab) => {
    await tab.locator("body[data-ready]").waitFor();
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

const shards = {
  two: await measureFrames("?speed=auto"),
  many: await measureFrames("?speed=auto&shards=64"),
};
console.log(JSON.stringify({ ...shards, clicks: await measureClicks() }));
server.close();
