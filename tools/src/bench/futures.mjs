// Crashes a leader in Chromium, replays the run with 200 seeds, and finds out when the outcome was decided.
// `node futures.mjs PAGE` prints the times in milliseconds as a line of JSON.

import { pathToFileURL } from "node:url";

import { chromium } from "@playwright/test";

const [page = ""] = process.argv.slice(2);

const browser = await chromium.launch({ executablePath: process.env.SHARDSCOPE_CHROMIUM });
const tab = await browser.newPage({ viewport: { width: 1440, height: 900 }, reducedMotion: "reduce" });
await tab.goto(`${pathToFileURL(page).href}?speed=100`);
await tab.locator("body[data-ready]").waitFor();
await tab.getByRole("button", { name: "Crash n1" }).click();
await tab.locator("#headline", { hasText: "took over" }).waitFor();
await tab.getByRole("button", { name: "Play" }).waitFor();
await tab.getByRole("tab", { name: "Futures" }).click();

const took = await tab.evaluate(async () => {
  let [frameMs, last, isOver] = [0, performance.now(), false];
  const look = (/** @type {number} */ now) => {
    frameMs = Math.max(frameMs, now - last);
    last = now;
    if (!isOver) requestAnimationFrame(look);
  };
  requestAnimationFrame(look);
  const panel = /** @type {HTMLElement} */ (document.querySelector("[data-testid=futures]"));
  const status = () => panel.querySelector("[role=status]")?.textContent ?? "";
  const find = (/** @type {string} */ name) =>
    [...document.querySelectorAll("button")].find((b) => b.textContent?.trim() === name);
  const until = async (/** @type {() => unknown} */ holds) => {
    for (const end = performance.now() + 120_000; !holds(); ) {
      if (performance.now() > end) throw new Error(`the panel still says: ${status()}`);
      await new Promise(requestAnimationFrame);
    }
  };
  /**
   * @param {string} name of a button
   * @param {() => unknown} isDone
   */
  const timed = async (name, isDone) => {
    // The page shows some buttons only when its previous work is complete.
    await until(() => find(name));
    const started = performance.now();
    find(name)?.click();
    await until(isDone);
    return performance.now() - started;
  };
  const replay = () => timed("From the start", () => panel.dataset.done === "200");
  const replaysMs = await replay();
  // The commands alone decide a usual outcome. Only an unusual one needs a search.
  await timed("Open the longest", () => find("Back to your own run"));
  await replay();
  const decidedMs = await timed("When was it decided?", () => status().includes("It was decided"));
  isOver = true;
  return { replaysMs, decidedMs, frameMs };
});
console.log(JSON.stringify(took));
await browser.close();
