// The scales of the diagrams. Keys are to scale, except that sleeping shards are condensed: a thousand of them would
// leave no room for the one that is awake. Time axes have ticks at round values.

import { pageSource } from '../source.js';

/** @import { View } from '../types.d.ts' */

/** The maximum fraction of the bar that sleeping shards take while others are awake. */
const ASLEEP_MAX = 0.5;

/** Whether the cluster has ranges of keys. A user's application is a single group. */
export function hasKeys() {
  return pageSource().isSharded;
}

/**
 * Where a key begins on the bar, 0 to 1.
 * @param {{ keySpace: Pick<View['keySpace'], 'first' | 'last'>, sleepingRanges: View['sleepingRanges'] }} view
 * @param {number} key
 */
export function partOf({ keySpace: { first, last }, sleepingRanges }, key) {
  const all = last - first + 1;
  const asleep = sleepingRanges.reduce((sum, run) => sum + run.last - run.first + 1, 0);
  const before = sleepingRanges.reduce(
    (sum, run) => sum + Math.min(Math.max(0, key - run.first), run.last - run.first + 1),
    0,
  );
  if (asleep === 0 || asleep === all) return (key - first) / all;
  const share = Math.min(ASLEEP_MAX, asleep / all);
  return (before / asleep) * share + ((key - first - before) / (all - asleep)) * (1 - share);
}

/**
 * The key at a position on the bar.
 * @param {View} view
 * @param {number} part 0 to 1
 */
export function keyAt(view, part) {
  let [low, high] = [view.keySpace.first, view.keySpace.last];
  while (low < high) {
    const middle = Math.ceil((low + high) / 2);
    if (partOf(view, middle) <= part) low = middle;
    else high = middle - 1;
  }
  return low;
}

/**
 * The axis ticks between two times, at round values.
 * @param {number} fromNs
 * @param {number} toNs
 * @param {number} most how many there is room for
 */
export function ticks(fromNs, toNs, most) {
  const leastNs = Math.max(1, (toNs - fromNs) / Math.max(1, most));
  const power = 10 ** Math.floor(Math.log10(leastNs));
  const stepNs = power * ([1, 2, 5].find((times) => times * power >= leastNs) ?? 10);
  const digits = Math.max(0, 9 - Math.floor(Math.log10(stepNs)));
  const first = Math.ceil(fromNs / stepNs);
  return Array.from({ length: Math.max(0, Math.floor(toNs / stepNs) - first + 1) }, (_, i) => {
    const ns = (first + i) * stepNs;
    return { ns, text: `${(ns / 1e9).toFixed(digits)} s` };
  });
}
