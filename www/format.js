// Formats numbers, times and names.

/** @import { Role } from './types.d.ts' */

const THIN = '\u2009';

/**
 * The node names and the time origin of a recorded cluster; `null` for any other page, and in a worker.
 * @type {{ nodes: Record<number, string>, startOfDayNs: number } | null}
 */
const RECORDED = JSON.parse(
  globalThis.document?.getElementById('film-labels')?.textContent ?? 'null',
);

/**
 * `keys 1–100` or `key 200`, and a shorter form for narrow places.
 * @param {number} first
 * @param {number} last
 * @returns {[string, string]}
 */
export function keyRange(first, last) {
  return first === last
    ? [`key ${first}`, `${first}`]
    : [`keys ${first}–${last}`, `${first}–${last}`];
}

/**
 * `n3`, or the id that the node has in a recorded application.
 * @param {number | null | undefined} node
 */
export function nodeName(node) {
  return RECORDED?.nodes[node ?? 0] ?? `n${node}`;
}

/**
 * The name of a message's sender or receiver, such as `n3`, `c1` or `placement`, on the page.
 * @param {string} end
 */
export function endName(end) {
  return end.replace(/^n(\d+)$/, (_, id) => nodeName(Number(id))).replace(/^c(?=\d)/, 'client ');
}

/**
 * The time of day of a recording in UTC, as `05:12:09.250`; `null` for a simulated run.
 * @param {number} ns
 */
export function timeOfDay(ns) {
  return RECORDED && new Date((RECORDED.startOfDayNs + ns) / 1e6).toISOString().slice(11, 23);
}

/**
 * An error's message.
 * @param {unknown} error
 */
export function sentenceOf(error) {
  return error instanceof Error ? error.message : String(error);
}

/**
 * Formats 18233 as `18 233`.
 * @param {number} n
 */
export function count(n) {
  return String(Math.round(n)).replace(/\B(?=(\d{3})+(?!\d))/g, THIN);
}

/**
 * @param {number} n
 * @param {string} one
 * @param {string} many
 */
export function plural(n, one, many) {
  return `${count(n)} ${n === 1 ? one : many}`;
}

/**
 * A point in time: `12.402 s`, or the time of day. It is rounded down, as in the engine's texts.
 * @param {number} ns
 */
export function clock(ns) {
  return timeOfDay(ns) ?? `${(Math.floor(ns / 1e6) / 1e3).toFixed(3)} s`;
}

/**
 * A duration with two or three significant digits: `850 µs`, `9.2 ms`, `38 ms`, `1.24 s`. The no-break space keeps number and unit on one line.
 * @param {number} ns
 */
export function span(ns) {
  const abs = Math.abs(ns);
  if (abs < 999_500) return `${Math.round(ns / 1e3)}\u00a0µs`;
  if (abs < 9.95e6) return `${(ns / 1e6).toFixed(1)}\u00a0ms`;
  if (abs < 999.5e6) return `${Math.round(ns / 1e6)}\u00a0ms`;
  const seconds = abs < 99.5e9 ? (ns / 1e9).toFixed(abs < 9.995e9 ? 2 : 1) : count(ns / 1e9);
  return `${seconds}\u00a0s`;
}

/**
 * How far a clock is off: `+1.8 ms`; '' if that is unknown.
 * @param {number | null} ns
 * @param {string} [of] text that follows the number
 */
export function offset(ns, of = '') {
  if (ns === null) return '';
  const ms = ns / 1e6;
  return `${ms < 0 ? '−' : '+'}${Math.abs(ms).toFixed(1)} ms${of}`;
}

/**
 * @param {number} n
 */
export function bytes(n) {
  if (n < 1000) return `${n} B`;
  return n < 1e6 ? `${(n / 1e3).toFixed(n < 1e4 ? 1 : 0)} KB` : `${(n / 1e6).toFixed(1)} MB`;
}

/**
 * @param {[number, number] | null} range first key, and last key inclusive
 */
export function range(range) {
  return range ? `[${range[0]}..${range[1]}]` : 'none yet';
}

/**
 * Describes virtual time relative to real time: `200 times slower`.
 * @param {number} speed virtual seconds a second
 */
export function describeSpeed(speed) {
  if (speed === 0) return 'reading pause';
  if (speed >= 1.5) return `${Math.round(speed)} times faster`;
  if (speed >= 0.75) return 'in real time';
  const times = 1 / speed;
  const step = times >= 300 ? 100 : times >= 30 ? 10 : times >= 12 ? 5 : 1;
  return `${Math.max(2, Math.round(times / step) * step)} times slower`;
}

/**
 * The name of a role on the page.
 * @param {Role} role
 */
export function roleWord(role) {
  if (role === 'uninitialized') return 'no data yet';
  if (role === 'asleep') return 'on disk';
  return role === 'tombstone' ? 'deleted' : role;
}

/**
 * The CSS class with a shard's hue and dash. It depends on the id only, so that it never changes.
 * @param {number | null} shard
 */
export function hue(shard) {
  return shard === null ? 'hue-none' : `hue-${(shard - 1) % 8}`;
}

/** Shown below every chain of causes. */
export const CAUSES_NOTE =
  'Inferred from messages and timers. Where work overlaps, a step can be wrong.';
