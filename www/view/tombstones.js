// The tombstones of destroyed replicas. Each stands in the place of its replica, which can get a new one. Part of the scene.

import { nodeName } from '../format.js';
import { focusOf } from '../model/headline.js';
import { heldPieces, thirdReplicaOf } from '../model/moves.js';
import { shardName } from '../model/selection.js';
import { nothing, repeat, svg } from '../vendor/lit-html.js';
import { fitting } from './measure.js';

/** @import { State, Tombstone, View } from '../types.d.ts' */
/** @import { Geometry } from './geometry.js' */

/** A stone around the origin, of the radius 1. */
export const STONE = 'M-.7 1V-.3a.7.7 0 0 1 1.4 0V1z';

/**
 * Without details, a source shows only the replicas that were destroyed a moment ago. A reader who builds a layout needs
 * the empty places instead.
 * @param {View} view
 * @param {State} state
 * @returns {Tombstone[]}
 */
export function tombstonesOf(view, state) {
  const { sceneDetails, activity } = state;
  if (activity.stage(state).isBuilding) return [];
  if (sceneDetails?.replicas.length) return sceneDetails.tombstones;
  return view.replicas.flatMap((it) => (it.role === 'tombstone' ? { ...it, refuses: null } : []));
}

/**
 * The offer of a third replica. It would cover a tombstone, so it waits while the headline is about maps.
 * @param {State} state
 */
export function offerOf(state) {
  return focusOf(state)?.isAboutMaps ? null : thirdReplicaOf(state);
}

/**
 * @param {View} view
 * @param {Geometry} geometry
 * @param {State} state
 */
export function drawTombstones(view, geometry, state) {
  const [third, [held], { selection }] = [offerOf(state), heldPieces(state), state];
  const draw = (/** @type {Tombstone} */ { shard, node, refuses }) => {
    const row = geometry.rowOf(shard);
    if (row < 0) return nothing;
    const [{ x, y, w, h }, disc, { chipH }] = [
      geometry.chip(node - 1, row),
      geometry.disc(row),
      geometry.row(row),
    ];
    const { isStacked, font } = geometry;
    // An offer or a target has the middle of this place.
    const isCovered =
      held?.shard === shard || (third?.shard === shard && third.voters.at(-1) === node);
    const left = isStacked ? 3 : disc.x + disc.r + 4;
    const fit = (/** @type {string[]} */ ...wordings) =>
      isCovered || (isStacked && h < 32) ? '' : fitting(wordings, w - left - 1, font.small);
    const title = fit('tombstone', 'deleted');
    const note =
      refuses && h >= (isStacked ? 43 : 30)
        ? fit(`refuses ${nodeName(refuses)}`, `✕ ${nodeName(refuses)}`)
        : '';
    const baseline = y + (isStacked ? 29 : chipH / 2 + (note ? -2 : 4));
    const name = shardName(view, shard);
    const isChosen =
      selection.kind === 'place' && selection.id === shard && selection.node === node;
    return svg`<g class="tombstone ${refuses ? 'refusing' : ''}" role=${isCovered ? 'img' : 'button'} tabindex="-1" aria-pressed=${isCovered ? nothing : isChosen}
      aria-label="${`${title || 'tombstone'} ${note}`.trim()}: ${name} on ${nodeName(node)}" data-pick="place:${shard}-${node}"
      data-testid="tombstone" data-node=${nodeName(node)} data-shard=${name}>
      <rect class="wash" rx="8" x=${x} y=${y} width=${w} height=${h}></rect>
      <path d=${isCovered && h < 80 && w < 170 ? '' : STONE} transform="translate(${x + disc.x} ${y + disc.y}) scale(${disc.r * 0.8})"></path>
      <text class="small" x=${x + left} y=${baseline}>${title}</text> <text class="small note" x=${x + left} y=${baseline + (isStacked ? 12 : 14)}>${note}</text>
    </g>`;
  };
  return repeat(tombstonesOf(view, state), ({ id }) => id, draw);
}
