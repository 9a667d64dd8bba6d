// Crashes a leader in Chromium, replays the run with 200 seeds, and finds out when the outcome was decided.
// `node futures.mjs PAGE` prints the times in milliseconds as a line of JSON.

import { pathToFileURL } from "node:url";

import { chromium } from "@playwright/test";

const [page = ""] = process.argv.slice(2);

const browser = await chromium.launch({ executablePath: process.env.SHARDSCOPE_CHROMIUM });
const tab = await browser.newPage({ viewport: { width: 1440, height: 900 } });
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
  /**
   * @param {string} name of a button
   * @param {() => boolean} isDone
   */
  const timed = async (name, isDone) => {
    const find = () => [...panel.querySelectorAll("button")].find((b) => b.textContent === name);
    // The page shows some buttons only when its previous work is complete.
    while (!find()) await new Promise(requestAnimationFrame);
    const started = performance.now();
    find()?.click();
    while (!isDone()) await new Promise(requestAnimationFrame);
    return performance.now() - started;
  };
  const replaysMs = await timed("From the start", () => panel.dataset.done === "200");
  const status = () => panel.querySelector("[role=status]")?.textContent ?? "";
  const decidedMs = await timed("When was it decided?", () => status().includes("It was decided"));
  isOver = true;
  return { replaysMs, decidedMs, frameMs };
});
console.log(JSON.stringify(took));
await browser.close();
