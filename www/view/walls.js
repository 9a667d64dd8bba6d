// A network partition: a wall between each two sides, and which side has a majority. Part of the scene.

import { shardName } from '../selection.js';
import { nothing, svg } from '../vendor/lit-html.js';

/** @import { PartitionSide, View } from '../types.d.ts' */
/** @import { Geometry } from './geometry.js' */

/**
 * @param {View} view
 * @param {PartitionSide[]} sides in the order in which their nodes are drawn
 * @param {Geometry} geometry
 */
export function drawWalls(view, sides, geometry) {
  const { turned, gap, top, nodesBottom, size } = geometry;
  const [first, ...others] = sides;
  return others.map((side, i) => {
    const card = geometry.card((side.nodes[0] ?? 1) - 1);
    const [x, y] = turned ? [size.width / 2, card.y - gap / 2] : [card.x - gap / 2, top - 12];
    const d = turned ? `M0 ${y}H${size.width}` : `M${x} ${y - 10}V${nodesBottom + 8}`;
    const [back, ahead] = turned ? '↑↓' : '←→';
    const before =
      first && i === 0
        ? svg`<text class=${lookOf(first)} x=${x - 8} y=${y} text-anchor="end">${back} ${labelOf(first, view)}</text>`
        : nothing;
    return svg`<g class="wall">
      <path d=${d}></path>${before}
      <text class=${lookOf(side)} x=${x + 8} y=${y}>${labelOf(side, view)} ${ahead}</text>
    </g>`;
  });
}

/** @param {PartitionSide} side */
function lookOf({ majorityOf }) {
  return majorityOf.length === 0 ? 'bad' : 'good';
}

/**
 * @param {PartitionSide} side
 * @param {View} view
 */
function labelOf({ majorityOf }, view) {
  const [first] = majorityOf;
  if (first === undefined) return 'no majority';
  const all = view.sleepingRanges.reduce((sum, { shards }) => sum + shards, view.shards.length);
  if (majorityOf.length === all) return 'majority';
  return `majority in ${majorityOf.length === 1 ? shardName(view, first) : `${majorityOf.length} shards`}`;
}
