// Runs the benchmark in node, with the wasm module that the page ships.
// `node wasm.mjs FOLDER CONFIG` answers each line of its input (`first`, `speed`, `memory` or `replay FILE`) with a line of
// JSON. One process answers all requests, because node optimizes the module while it runs.

import { readFileSync } from "node:fs";
import { join, resolve } from "node:path";
import { createInterface } from "node:readline";
import { pathToFileURL } from "node:url";

/** @import { EngineModule, StopConditions } from '../../../www/types.d.ts' */

/**
 * @typedef {object} RunConfig
 * @property {string} seed
 * @property {number} phaseNs
 * @property {number} loadNs
 * @property {number} settleNs
 * @property {number} idleNs
 * @property {number[]} minutes
 */

const [folder, text] = process.argv.slice(2);
/** @type {RunConfig} */
const config = JSON.parse(text);
const pkg = resolve(folder, "pkg");
/** @type {EngineModule} */
const bindings = await import(pathToFileURL(join(pkg, "shardscope_web.js")).href);
const module = new Uint8Array(readFileSync(join(pkg, "shardscope_web_bg.wasm"))).buffer;
const { memory } = await bindings.default({ module_or_path: module });

const MINUTE_NS = 60e9;
/** @type {StopConditions} */
const NO_STOPS = { atPhaseEnd: false, atFindings: false, atEvents: false };

/**
 * Advances the run by `durationNs` of virtual time.
 * @param {InstanceType<EngineModule['Engine']>} engine
 * @param {number} durationNs
 * @param {boolean} [inPhase] whether to stop when the running phase is complete
 */
function pass(engine, durationNs, inPhase = false) {
  const at = engine.position().timeNs + durationNs;
  const stops = { ...NO_STOPS, atPhaseEnd: inPhase, atFindings: inPhase };
  engine.advance({ to: "time", at }, stops, Number.POSITIVE_INFINITY);
}

function afterFourPhases() {
  const engine = new bindings.Engine();
  engine.start({ seed: config.seed, scenario: null, shards: null });
  for (let phase = 1; phase <= 4; phase += 1) {
    engine.submit({ type: "next_phase" });
    pass(engine, config.phaseNs, true);
  }
  return engine;
}

function story() {
  const started = performance.now();
  const engine = afterFourPhases();
  pass(engine, config.loadNs);
  return { engine, storyS: (performance.now() - started) / 1000 };
}

function first() {
  const { engine, storyS } = story();
  engine.free();
  return { storyS };
}

function speed() {
  const { engine, storyS } = story();
  engine.submit({ type: "load", on: false });
  pass(engine, config.settleNs);
  const started = performance.now();
  pass(engine, config.idleNs);
  const idleS = (performance.now() - started) / 1000;
  const { digest } = engine.view(false);
  engine.free();
  return { storyS, idleS, digest };
}

function memoryAfterMinutes() {
  const engine = afterFourPhases();
  let passed = 0;
  const bytes = config.minutes.map((minutes) => {
    pass(engine, (minutes - passed) * MINUTE_NS);
    passed = minutes;
    return memory.buffer.byteLength;
  });
  engine.free();
  return { bytes };
}

/** @param {string} file with one recording per line */
function replay(file) {
  const recordings = readFileSync(file, "utf8").trim().split("\n");
  const started = performance.now();
  const digests = recordings.map((recording) => {
    const engine = new bindings.Engine();
    engine.openRecording(recording);
    engine.advance(engine.head(null), NO_STOPS, Number.POSITIVE_INFINITY);
    const { digest } = engine.view(false);
    engine.free();
    return digest;
  });
  return { tookS: (performance.now() - started) / 1000, digests };
}

const measures = { first, speed, memory: memoryAfterMinutes, replay };

for await (const line of createInterface({ input: process.stdin })) {
  const [, what, file] = /^(\w+) ?(.*)$/.exec(line) ?? [];
  console.log(JSON.stringify(measures[/** @type {keyof typeof measures} */ (what)](file)));
}
