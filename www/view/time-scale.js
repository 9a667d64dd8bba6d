// The scale of the timeline and of the branches below it. Phases 2 to 4 take less than a tenth of a second each, so
// they are stretched. A long wait after a phase is condensed.

/** @import { Mark, State } from '../types.d.ts' */

/** @typedef {[fromNs: number, toNs: number]} Period */
/**
 * `x` gives the position of a time, and `timeAt` the time at a position. `pixelNs` is the time in a pixel that is not stretched.
 * @typedef {{
 *   from: number, to: number, width: number, pixelNs: number, stretched: Period[], x(ns: number): number, timeAt(x: number): number,
 * }} Scale
 */

export const STRETCH = 10;
/** A phase that takes longer is waiting for something, and that time is not stretched. */
const STRETCHED_MAX_NS = 200e6;
/** A wait after a phase takes no more room than this time. */
const WAIT_MAX_NS = 1.2e9;
/** The fraction of the width that lies in the future. */
const FUTURE = 0.11;

/**
 * @param {State} state
 * @param {number} now
 * @param {number} width
 * @returns {Scale}
 */
export function scaleOf({ headNs, spanNs, phaseEndNs, branches, marks }, now, width) {
  const last = Math.max(headNs, now, 1e6, ...branches.map((branch) => branch.headNs));
  const first = spanNs === 0 ? phaseEndNs[1] : undefined;
  const stretched = first === undefined ? [] : phasesBetween(first, last, marks);
  const waits = first === undefined ? [] : waitsBetween(phaseEndNs, last, marks);
  /** Each period with its own scale, in the order of time. */
  const parts = [
    ...stretched.map(([a, b]) => ({ a, b, factor: STRETCH })),
    ...waits.map(([a, b]) => ({ a, b, factor: WAIT_MAX_NS / (b - a) })),
  ].sort((one, other) => one.a - other.a);
  let from = 0;
  // Phase 1 fills the key space and takes longest: once it is over, only its end is shown.
  if (first !== undefined && now > first) {
    const savedNs = waits.reduce((sum, [a, b]) => sum + b - a - WAIT_MAX_NS, 0);
    from = Math.max(0, first - (last - first - savedNs) * 0.12 - 5e6);
  }
  if (spanNs > 0) from = Math.max(0, Math.min(last - spanNs, now - spanNs * 0.1));
  /** The length up to a time, in nanoseconds at the usual scale. */
  const lengthTo = (/** @type {number} */ ns) =>
    parts.reduce(
      (sum, { a, b, factor }) => sum + Math.max(0, Math.min(ns, b) - a) * (factor - 1),
      ns - from,
    );
  const to = spanNs > 0 ? Math.max(from + spanNs, 1) : last + lengthTo(last) * FUTURE;
  const pixelNs = lengthTo(to) / width;
  const timeAt = (/** @type {number} */ x) =>
    parts.reduce(
      (ns, { a, b, factor }) => ns - Math.max(0, Math.min((ns - a) / factor, b - a)) * (factor - 1),
      from + x * pixelNs,
    );
  return { from, to, width, pixelNs, stretched, x: (ns) => lengthTo(ns) / pixelNs, timeAt };
}

/**
 * The long periods after the end of a phase in which nothing was marked.
 * @param {number[]} phaseEndNs
 * @param {number} toNs
 * @param {Mark[]} marks
 * @returns {Period[]}
 */
function waitsBetween(phaseEndNs, toNs, marks) {
  return [...new Set(phaseEndNs.filter(Boolean))].flatMap((fromNs) => {
    const next = marks.find(
      ({ timeNs, rank, name }) =>
        timeNs >= fromNs && (rank > 0 ? name !== 'phase_completed' : name === 'phase_started'),
    );
    const endNs = next?.timeNs ?? toNs;
    return endNs - fromNs > WAIT_MAX_NS ? [[fromNs, endNs]] : [];
  });
}

/**
 * The periods in which a phase ran. Consecutive phases are one period.
 * @param {number} fromNs
 * @param {number} toNs
 * @param {Mark[]} marks
 */
function phasesBetween(fromNs, toNs, marks) {
  /** @type {Period[]} */
  const periods = [];
  for (const { name, timeNs } of marks.filter((mark) => mark.timeNs >= fromNs)) {
    const last = periods.at(-1);
    if (name === 'phase_completed' && last) last[1] = Math.min(last[1], timeNs);
    if (name !== 'phase_started') continue;
    const endNs = Math.min(timeNs + STRETCHED_MAX_NS, toNs);
    // The page stops one nanosecond after a caption's event.
    if (last && timeNs <= last[1] + 1) last[1] = endNs;
    else periods.push([timeNs, endNs]);
  }
  return periods;
}
