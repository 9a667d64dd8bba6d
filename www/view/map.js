// Somebody's map of the shards: a range for each, to scale. What is no longer true is hatched. Part of the scene.

import { hue, keyRange, nodeName } from '../format.js';
import { shardLetter, shardName } from '../model/selection.js';
import { guard, nothing, svg } from '../vendor/lit-html.js';
import { fitting, widthOf } from './measure.js';
import { partOf } from './scale.js';

/** @import { Route, View } from '../types.d.ts' */
/** @import { Box } from './geometry.js' */

/**
 * @param {string} owner such as `placement` or `c1`
 * @param {Route[]} routes
 * @param {Box} box
 * @param {View} view
 * @param {{ leaderWord: string, introduces?: boolean, covered?: [number, number][] }} how `introduces` explains the only
 *   shard, and keeps its middle free. No words stand on the `covered` keys.
 */
export function drawMap(
  owner,
  routes,
  box,
  view,
  { leaderWord, introduces = false, covered = [] },
) {
  const x = (/** @type {number} */ key) => box.x + partOf(view, key) * box.w;
  const drawRange = (/** @type {Route} */ route) => {
    const { shard, first, last, version, leader, stale, outdated } = route;
    const [left, full, name] = [x(first), x(last + 1) - x(first), shardName(view, shard)];
    const w = Math.min(
      full,
      ...covered.flatMap(([from, to]) => (to < first ? [] : x(from) - left)),
    );
    const margin = w < 200 ? 6 : 10;
    // A narrow range has room only for its letter.
    const hasName = widthOf(name, 13, true) <= w - 2 * margin;
    const title = hasName ? name : fitting([shardLetter(shard)], w - 4, 13, true);
    const start = hasName ? left + margin : left + (w - widthOf(title, 13, true)) / 2;
    const [keys, shortKeys] = keyRange(first, last);
    const [epoch, node] = [`epoch ${version}`, leader === null ? '' : nodeName(leader)];
    const led = node && `${leaderWord} ${node}`;
    const wordings = introduces
      ? [`${keys}. A shard is a range of keys.`, keys, shortKeys]
      : [[keys, epoch, led], [shortKeys, epoch, node], [shortKeys, node], [shortKeys]].map(
          (parts) => parts.filter(Boolean).join(' · '),
        );
    const textX = start + widthOf(title, 13, true) + margin - 2;
    const words = hasName ? fitting(wordings, left + (introduces ? w / 2 : w) - textX - 5, 12) : '';
    const label = [name, keys, epoch, led, stale && 'outdated'].filter(Boolean).join(', ');
    const y = box.y + box.h / 2 + 4.5;
    return svg`<g class="map ${hue(shard)}" role="img" aria-label=${label} data-testid="map" data-owner=${owner} data-shard=${name}
      data-first=${first} data-last=${last} data-leader=${node || nothing}>
      <rect class="back" rx="4" x=${left + 0.5} y=${box.y + 0.5} width=${Math.max(1, full - 1.5)} height=${box.h - 1}></rect>
      ${outdated.map(([from, to]) => svg`<rect class="outdated" x=${x(from) + 1} y=${box.y + 1} width=${Math.max(1, x(to + 1) - x(from) - 2.5)} height=${box.h - 2}></rect>`)}
      <text class="name" x=${start} y=${y}>${title}</text> <text class=${stale ? '' : 'soft'} x=${textX} y=${y}>${words}</text>
    </g>`;
  };
  const seen = JSON.stringify([owner, routes, box, introduces, covered, view.sleepingRanges]);
  return guard([seen], () => routes.map(drawRange));
}
