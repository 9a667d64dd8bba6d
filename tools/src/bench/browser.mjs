// A static server and a fresh Chromium, for the benchmarks that open the page over HTTP.

import { readdirSync, readFileSync } from "node:fs";
import { createServer } from "node:http";
import { extname, join } from "node:path";
import { gzipSync } from "node:zlib";

import { chromium } from "@playwright/test";

/** @import { ServerResponse } from "node:http" */

/** @typedef {{ bytesPerMs: number, roundTripMs: number }} Link */

/** @type {Record<string, string>} */
const TYPES = {
  ".css": "text/css",
  ".html": "text/html",
  ".js": "text/javascript",
  ".svg": "image/svg+xml",
  ".wasm": "application/wasm",
};
/** Responses take turns on a slow link after this many bytes. */
const PACKET_BYTES = 1400;

/**
 * Serves a folder with gzip, over HTTP/1.1.
 * @param {string} folder
 * @param {{ link?: Link, pages?: Record<string, string> }} [options] a link that all responses share, and further files
 */
export async function serve(folder, { link, pages = {} } = {}) {
  const names = readdirSync(folder, { recursive: true, encoding: "utf8" });
  const own = names.filter((name) => extname(name) in TYPES && !/^(v\/|shardscope)/.test(name));
  const files = new Map([
    ...own.map((name) => /** @type {const} */ ([`/${name}`, gzipSync(readFileSync(join(folder, name)))])),
    ...Object.entries(pages).map(([path, text]) => /** @type {const} */ ([path, gzipSync(text)])),
  ]);
  const send = link ? slowSender(link) : sendAtOnce;
  const server = createServer(({ url = "/" }, response) => {
    const path = new URL(url, "http://page").pathname.replace(/\/$/, "/index.html");
    const body = files.get(path);
    if (!body) return response.writeHead(404).end();
    response.setHeader("Content-Type", TYPES[extname(path)] ?? "");
    response.setHeader("Content-Encoding", "gzip");
    response.setHeader("Cache-Control", "max-age=600");
    return send(response, body);
  });
  await new Promise((listens) => server.listen(0, "127.0.0.1", () => listens(undefined)));
  const { port } = /** @type {import("node:net").AddressInfo} */ (server.address());
  return { address: `http://127.0.0.1:${port}/`, close: () => server.close() };
}

/** @type {(response: ServerResponse, body: Buffer) => void} */
const sendAtOnce = (response, body) => void response.end(body);

/**
 * @param {Link} link
 * @returns {typeof sendAtOnce}
 */
function slowSender({ bytesPerMs, roundTripMs }) {
  /** @type {[ServerResponse, Buffer][]} */
  const waiting = [];
  let freeAtMs = 0;
  setInterval(() => {
    while (freeAtMs <= performance.now()) {
      const [response, rest] = waiting.shift() ?? [];
      if (!response || !rest) {
        freeAtMs = performance.now();
        return;
      }
      if (response.destroyed) continue;
      freeAtMs += Math.min(rest.length, PACKET_BYTES) / bytesPerMs;
      response.write(rest.subarray(0, PACKET_BYTES));
      if (rest.length > PACKET_BYTES) waiting.push([response, rest.subarray(PACKET_BYTES)]);
      else response.end();
    }
  }, 2).unref();
  return (response, body) => void setTimeout(() => waiting.push([response, body]), roundTripMs);
}

/**
 * Opens an address in a new browser without a cache, and runs `act` there.
 * @template T
 * @param {string} address
 * @param {(tab: import("@playwright/test").Page) => Promise<T>} act
 * @returns {Promise<T>}
 */
export async function withPage(address, act) {
  const browser = await chromium.launch({ executablePath: process.env.SHARDSCOPE_CHROMIUM });
  const tab = await browser.newPage({ viewport: { width: 1440, height: 900 } });
  await tab.goto(address, { waitUntil: "commit" });
  const outcome = await act(tab);
  await browser.close();
  return outcome;
}
