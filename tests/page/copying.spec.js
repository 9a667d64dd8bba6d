// The engine's `memcpy`, in the module that the page loads.

import { expect, test } from '@playwright/test';

const LONGEST = 200;
/** The number of guard bytes around the copied range. */
const AROUND = 8;

test('memcpy copies any length at any alignment, and nothing else', async ({ request }) => {
  const module = await WebAssembly.compile(
    new Uint8Array(await (await request.get('pkg/shardscope_web_bg.wasm')).body()),
  );
  // memcpy calls no import.
  const nothing = new Proxy({}, { get: () => () => {} });
  const imports = new Proxy({}, { get: () => nothing });
  const { exports } = await WebAssembly.instantiate(module, imports);
  const memory = /** @type {WebAssembly.Memory} */ (exports.memory);
  const memcpy = /** @type {(to: number, from: number, bytes: number) => number} */ (
    exports.memcpy
  );

  const page = memory.grow(1) * 65_536;
  const bytes = new Uint8Array(memory.buffer, page, 65_536);
  for (let length = 0; length <= LONGEST; length += 1) {
    const [from, to] = [AROUND + (length % 7), 1_000 + (length % 5)];
    const given = Uint8Array.from({ length }, (_, i) => 1 + ((i * 7 + length) % 250));
    bytes.fill(0);
    bytes.set(given, from);
    expect(memcpy(page + to, page + from, length)).toBe(page + to);
    const there = Array.from(bytes.subarray(to - AROUND, to + length + AROUND));
    const around = new Array(AROUND).fill(0);
    expect(there, `${length} bytes`).toEqual([...around, ...given, ...around]);
  }
});
