// The page's engine repeats native runs of the same sources exactly: swarm runs with every fault, and replays with
// other seeds.

import { execFile } from 'node:child_process';
import { promisify } from 'node:util';

import { inFirefox } from './firefox.js';
import { expect, test } from './scope.js';

/** @typedef {(script: string) => Promise<any>} Run runs a script in a browser, and returns its result */

/** A document of the page's own host, without the page. */
const BLANK = 'pkg/shardscope_web.js';

/** Runs the program of `tools/src/native_runs.rs`. */
async function nativeRuns() {
  const { SHARDSCOPE_NATIVE_RUNS: program, SHARDSCOPE_RUN_COUNT: count } = process.env;
  if (!program || !count) throw new Error('run this with `cargo xtask test`, which builds it');
  const { stdout } = await promisify(execFile)(program, [count], { maxBuffer: 1 << 28 });
  const native = JSON.parse(stdout);
  expect(native.runs).toHaveLength(Number(count));
  expect(native.replays).toHaveLength(8);
  return native;
}

/** @param {{ outageNs: number, events: { text: string }[] }} outcome */
const essence = ({ outageNs, events }) => ({ outageNs, events: events.map(({ text }) => text) });

/** @param {Run} run */
async function compareWithNative(run) {
  const { runs, plan, later, replays } = await nativeRuns();
  // In Firefox, each script would get its own copy of the module, and memory would run out.
  await run(
    'window.loaded = import(location.href).then((module) => module.default().then(() => module))',
  );
  /** @param {string} recording @param {string} answer an expression about `engine`, at the end of the recording */
  const after = (recording, answer) =>
    run(`return window.loaded.then((module) => {
      const engine = new module.Engine();
      engine.openRecording(${JSON.stringify(recording)});
      engine.advance(engine.head(null), {}, Infinity);
      const answer = ${answer};
      engine.free();
      return answer;
    })`);
  for (const [index, { recording, digest }] of runs.entries()) {
    const there = await after(
      recording,
      '[engine.view(false).digest, engine.position().divergedNs]',
    );
    expect(there, `seed ${index + 1}`).toEqual([digest, null]);
  }
  for (const { seed, outcomes } of replays) {
    const text = JSON.stringify(plan);
    const both = `[engine.outcomeWithSeed(${text}, '${seed}'), engine.outcomeFromHere(${text}, ${seed})]`;
    expect((await after(later, both)).map(essence), `replay ${seed}`).toEqual(
      outcomes.map(essence),
    );
  }
}

// A run takes about a second, natively and in the browser together, and several on a busy machine.
test.setTimeout(180_000 + 10_000 * Number(process.env.SHARDSCOPE_RUN_COUNT ?? 0));

test('Chrome repeats native runs with the same digests', async ({ page }) => {
  await page.route('**/favicon.ico', (route) => route.fulfill());
  await page.goto(BLANK);
  await compareWithNative((script) => page.evaluate(`(() => { ${script} })()`));
});

test('Firefox repeats native runs with the same digests', { tag: '@firefox' }, ({ baseURL }) =>
  inFirefox(new URL(BLANK, baseURL).href, compareWithNative),
);
