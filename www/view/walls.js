// What lies between the nodes: a wall between each two sides of a partition, or a long distance. Part of the scene.

import { span } from '../format.js';
import { shardName } from '../selection.js';
import { nothing, svg } from '../vendor/lit-html.js';
import { fitting } from './measure.js';

/** @import { PartitionSide, View } from '../types.d.ts' */
/** @import { Geometry } from './geometry.js' */

/**
 * @param {View} view
 * @param {PartitionSide[]} sides in the order in which their nodes are drawn
 * @param {Geometry} geometry
 */
export function drawWalls(view, sides, geometry) {
  const { gap, top, nodesBottom, left, width } = geometry;
  const walls = sides
    .slice(1)
    .map(({ nodes }) => geometry.card((nodes[0] ?? 1) - 1).x - gap / 2 - 0.5);
  const labels = sides.map((side, i) => {
    // The first label ends at the first wall, and each other one begins at its own.
    const [from, to] = [walls[i - 1] ?? left - 14, walls[i] ?? width];
    const wordings = labelsOf(side, view).map((it) => (i === 0 ? `← ${it}` : `${it} →`));
    const text = fitting(wordings, to - from - 6, geometry.font.small, true);
    return svg`<text class="small ${side.majorityOf.length === 0 ? 'bad' : 'good'}" x=${i === 0 ? to - 5 : from + 5} y=${top - 6} text-anchor=${i === 0 ? 'end' : 'start'}>${text}</text>`;
  });
  const d = walls.map((x) => `M${x} ${top - 18}V${nodesBottom + 4}`).join('');
  return d ? svg`<g class="wall"><path d=${d}></path>${labels}</g>` : nothing;
}

/**
 * An arrow across the gap before the far nodes, with the time that a message needs for it.
 * @param {number} latencyNs
 * @param {Geometry} geometry
 */
export function drawDistance(latencyNs, geometry) {
  const { gap, distance, size, headH } = geometry;
  if (size.far === 0) return nothing;
  const card = geometry.card((size.order.at(-size.far) ?? 1) - 1);
  const half = (gap + distance) / 2;
  const [x, y] = [card.x - half, card.y + headH / 2];
  const text = fitting(
    [`${span(latencyNs)} away`, span(latencyNs)],
    2 * half,
    geometry.font.small,
    true,
  );
  return svg`<g class="distance">
    <path d="M${x - half + 11} ${y + 11}l-5 5l5 5m-5-5H${x + half - 6}m-5-5l5 5l-5 5"></path>
    <text class="small" x=${x} y=${y + 4} text-anchor="middle">${text}</text>
  </g>`;
}

/**
 * Whether a side has a majority, from the longest wording to the shortest.
 * @param {PartitionSide} side
 * @param {View} view
 */
function labelsOf({ majorityOf, counts }, view) {
  const [first] = majorityOf;
  const all = view.sleepingRanges.reduce((sum, { shards }) => sum + shards, view.shards.length);
  const some =
    majorityOf.length === 1 ? shardName(view, first ?? 0) : `${majorityOf.length} shards`;
  const results =
    first === undefined
      ? ['no majority', 'minority']
      : majorityOf.length === all
        ? ['majority']
        : [`majority in ${some}`, some];
  const [old, next] = counts.map(([own, all]) => `${own} of ${all}`);
  const [oldMark, nextMark] = counts.map(([own, all]) => (2 * own > all ? '✓' : '✕'));
  if (next)
    return [
      `old voters ${old} ${oldMark}, new voters ${next} ${nextMark}`,
      `old ${old} ${oldMark}, new ${next} ${nextMark}`,
      `old ${oldMark}, new ${nextMark}`,
    ];
  return old ? [`${old}: ${results[0]}`, `${old} ${oldMark}`, ...results] : results;
}
