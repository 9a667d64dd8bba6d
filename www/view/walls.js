// A wall between each two sides of a partition. Part of the scene.

import { shardName } from '../model/selection.js';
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
  const { nodesBottom, left, width } = geometry;
  const top = geometry.top - geometry.siteH;
  const walls = sides.slice(1).map(({ nodes }) => geometry.gapBefore(nodes));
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
  const [oldMark, nextMark] = counts.map(([, , isMajority]) => (isMajority ? '✓' : '✕'));
  if (next)
    return [
      `old voters ${old} ${oldMark}, new voters ${next} ${nextMark}`,
      `old ${old} ${oldMark}, new ${next} ${nextMark}`,
      `old ${oldMark}, new ${nextMark}`,
    ];
  return old ? [`${old}: ${results[0]}`, `${old} ${oldMark}`, ...results] : results;
}
