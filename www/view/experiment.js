// The "What if?" chart: the same seeds without and with one change. Each dot is a replay, positioned by the length of
// its write outage. A line connects the two replays of a seed.

import { span } from '../format.js';
import { repeat, svg } from '../vendor/lit-html.js';
import { lengthOf, waitedFor } from './replays.js';
import { ticks } from './scale.js';

/** @import { Replay, ReplayComparison } from '../types.d.ts' */

/** Room on the right, for the names on the left, and for the times below. */
const [RIGHT, LEFT, BELOW] = [72, 56, 24];
/** The fraction of the height used by the lines between replays. */
const THREADS = 0.34;
/** Largest vertical distance between dots. */
const DOT_STEP = 6;
/** Two outages count as equal if their dots are closer than this. */
const SAME_WIDTH = 2;
/** The maximum number of axis ticks. */
const TICKS_MAX = 8;

/** @typedef {{ before: Replay, after: Replay }} Pair one seed, without the change and with it */

/**
 * @param {Replay[]} replays
 * @param {Replay[]} changed the same seeds with the change
 * @returns {Pair[]}
 */
export function pairsOf(replays, changed) {
  const known = new Map(replays.map((replay) => [replay.seed, replay]));
  return changed.flatMap((after) => {
    const before = known.get(after.seed);
    return before && !before.isRefused && !after.isRefused ? [{ before, after }] : [];
  });
}

/**
 * @param {Pair[]} pairs
 * @param {string} ownSeed
 * @param {{ width: number, height: number }} size
 */
export function drawExperiment(pairs, ownSeed, { width, height }) {
  const outages = pairs.flatMap(({ before, after }) => [before.outageNs, after.outageNs]);
  // The axis covers only the range of the outage lengths.
  const [fromNs, toNs] = [Math.min(...outages) * 0.9, Math.max(1, ...outages) * 1.05];
  const right = width - RIGHT;
  const heap = ((height - BELOW) * (1 - THREADS)) / 2;
  const [above, below] = [heap, height - BELOW - heap];
  const middle = height / 2 - BELOW / 2;
  const x = (/** @type {number} */ ns) => LEFT + ((ns - fromNs) / (toNs - fromNs)) * (right - LEFT);
  const heights = /** @type {const} */ (['before', 'after']).map((side) =>
    stack(pairs, (pair) => x(pair[side].outageNs), heap),
  );
  const look = (/** @type {Pair} */ { before, after }) => {
    if (before.seed === ownSeed) return 'mine';
    const [a, b] = [x(before.outageNs), x(after.outageNs)];
    return Math.abs(a - b) < SAME_WIDTH ? 'same' : a < b ? 'longer' : 'shorter';
  };
  const thread = (/** @type {Pair} */ pair) => {
    const [a, b] = [x(pair.before.outageNs), x(pair.after.outageNs)];
    return svg`<path class=${look(pair)} d="M${a} ${above + 6}C${a} ${middle} ${b} ${middle} ${b} ${below - 6}"></path>`;
  };
  const dots = (/** @type {Pair} */ pair) => {
    const { before, after } = pair;
    const radius = before.seed === ownSeed ? 4 : 2.5;
    const [up = 0, down = 0] = heights.map((side) => side.get(pair) ?? 0);
    return svg`<g class=${look(pair)}>
      <title>seed ${before.seed}: ${lengthOf(before)}, with the change ${lengthOf(after)}</title>
      <circle cx=${x(before.outageNs)} cy=${above - up} r=${radius}></circle>
      <circle cx=${x(after.outageNs)} cy=${below + down} r=${radius}></circle>
    </g>`;
  };
  const seedOf = (/** @type {Pair} */ { before }) => before.seed;
  return svg`<g class="changed">
    <path class="frame" d="M0 ${above + 4}H${right}M0 ${below - 4}H${right}"></path>
    <g class="threads">${repeat(pairs, seedOf, thread)}</g>
    <g class="dots">${repeat(pairs, seedOf, dots)}</g>
    ${ticks(fromNs, toNs, TICKS_MAX).map(({ ns }) => svg`<text x=${x(ns)} y=${height - 4} text-anchor="middle">${span(ns)}</text>`)}
    <text x="4" y=${above - 8}>unchanged</text>
    <text x="4" y=${below + 14}>changed</text>
  </g>`;
}

/**
 * How far each dot is from its axis, so that none hides another.
 * @param {Pair[]} pairs
 * @param {(pair: Pair) => number} x
 * @param {number} room
 */
function stack(pairs, x, room) {
  /** @type {Map<number, Pair[]>} */
  const columns = new Map();
  for (const pair of pairs) {
    const column = Math.round(x(pair) / DOT_STEP);
    columns.set(column, [...(columns.get(column) ?? []), pair]);
  }
  const highest = Math.max(1, ...[...columns.values()].map(({ length }) => length));
  const step = Math.min(DOT_STEP, (room - 12) / highest);
  return new Map(
    [...columns.values()].flatMap((column) =>
      column.map((pair, i) => /** @type {const} */ ([pair, (i + 0.5) * step])),
    ),
  );
}

/**
 * @param {string} question as it follows "What if"
 * @param {ReplayComparison | null} comparison
 * @param {Pair[]} pairs
 */
export function describeExperiment(question, comparison, pairs) {
  if (!comparison || comparison.before.counted === 0) return `What if ${question}`;
  const { before, after, slower, faster } = comparison;
  const waited = (/** @type {keyof Pair} */ side) => waitedFor(pairs.map((pair) => pair[side]));
  /** @type {(ns: number | null, side: keyof Pair) => string} */
  const time = (ns, side) => (ns === null ? `over ${waited(side)}` : span(ns));
  const median = (/** @type {keyof Pair} */ side) => time(comparison[side].medianNs, side);
  const longest = (/** @type {keyof Pair} */ side) =>
    time(comparison[side].unrecovered > 0 ? null : comparison[side].longestNs, side);
  return [
    `What if ${question} The median outage is ${median('after')} instead of ${median('before')}, and the longest ${longest('after')} instead of ${longest('before')}.`,
    `Of ${before.counted} seeds, ${slower} recover more slowly and ${faster} faster.`,
    (before.violated > 0 || after.violated > 0) &&
      `${after.violated} violate a property instead of ${before.violated}.`,
    after.unrecovered > 0 && `${after.unrecovered} did not recover within ${waited('after')}.`,
    after.refused > 0 && `${after.refused} do not count, because a command was refused.`,
  ]
    .filter(Boolean)
    .join(' ');
}
