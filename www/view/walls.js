// What lies between the nodes: a wall between each two sides of a partition, or a long distance. Part of the scene.

import { span } from '../format.js';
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

/**
 * An arrow across the gap before the far nodes, with the time that a message needs for it.
 * @param {number} latencyNs
 * @param {Geometry} geometry
 */
export function drawDistance(latencyNs, geometry) {
  const { turned, gap, distance, size, headH } = geometry;
  if (size.far === 0) return nothing;
  const card = geometry.card((size.order.at(-size.far) ?? 1) - 1);
  const half = (gap + distance) / 2;
  const [x, y] = turned ? [size.width / 2, card.y - half] : [card.x - half, card.y + headH / 2];
  const arrow = `M${x - half + 11} ${y + 11}l-5 5l5 5m-5-5H${x + half - 6}m-5-5l5 5l-5 5`;
  return svg`<g class="distance">
    <path d=${turned ? '' : arrow}></path>
    <text x=${x} y=${y} text-anchor="middle">${turned ? '↕ ' : ''}${span(latencyNs)} away</text>
  </g>`;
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
