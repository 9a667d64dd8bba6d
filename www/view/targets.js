// The places where the user can put something: the empty ones, which offer a new replica, and the targets of the
// replica or crown that the user holds. Part of the scene.

import { renderSvg } from '../dom.js';
import { hue, nodeName } from '../format.js';
import { heldPieces, moveOf } from '../model/moves.js';
import { nothing, repeat, svg } from '../vendor/lit-html.js';
import { CROWN } from './chips.js';
import { fitting } from './measure.js';
import { offerOf, tombstonesOf } from './tombstones.js';

/** @import { Move } from '../model/moves.js' */
/** @import { State, View } from '../types.d.ts' */
/** @import { Box, Geometry } from './geometry.js' */

/** The width of the button that takes the crown, at the end of a chip. */
const CROWN_WIDTH = 30;

export class Targets {
  /**
   * @param {SVGGElement} placeRoot below the replicas
   * @param {SVGGElement} targetRoot above them
   */
  constructor(placeRoot, targetRoot) {
    this.placeRoot = placeRoot;
    this.targetRoot = targetRoot;
  }

  /**
   * @param {View} view
   * @param {Geometry} geometry
   * @param {State} state
   */
  update(view, geometry, state) {
    const pieces = heldPieces(state);
    const [held] = pieces;
    const isEmpty = (/** @type {number} */ shard, /** @type {number} */ node) =>
      !view.replicas.some(
        (it) => it.shard === shard && it.node === node && it.role !== 'tombstone',
      );
    const tombstones = tombstonesOf(view, state);
    const boxOf = (/** @type {number} */ shard, /** @type {number} */ node) =>
      geometry.chip(node - 1, geometry.rowOf(shard));
    const third = offerOf(state);
    const offersPlaces = !held && geometry.showsAllRows && state.commands.includes('move');
    const places = (offersPlaces ? view.shards : []).flatMap((shard) =>
      view.nodes
        .filter(
          ({ id, status }) =>
            status === 'up' && isEmpty(shard.id, id) && !shard.voters.includes(id),
        )
        .map(({ id: node }) => ({ shard, node })),
    );
    renderSvg(
      repeat(
        places,
        ({ shard, node }) => `${shard.id}-${node}`,
        ({ shard, node }) =>
          third?.shard === shard.id && third.voters.at(-1) === node
            ? drawOffer(shard, node, boxOf(shard.id, node), geometry)
            : tombstones.some((it) => it.shard === shard.id && it.node === node)
              ? nothing
              : drawPlace(shard, node, boxOf(shard.id, node), state),
      ),
      this.placeRoot,
    );
    const targets = view.nodes.map(({ id }) => {
      if (!held || id === held.node || geometry.rowOf(held.shard) < 0) return [];
      const moves = pieces.map((piece) => moveOf(state, piece, id));
      const move = moves.find(({ command }) => command) ?? moves[0];
      const isDrawn = move?.command || (move?.label && isEmpty(held.shard, id));
      return isDrawn ? drawTarget(move, id, boxOf(held.shard, id), state.dragged !== null) : [];
    });
    renderSvg(targets, this.targetRoot);
  }
}

/**
 * @param {Box} box
 * @param {string} words
 */
function drawBox({ x, y, w, h }, words) {
  return svg`<rect rx="8" x=${x} y=${y} width=${w} height=${h}></rect>
    <text x=${x + w / 2} y=${y + h / 2 + 4} text-anchor="middle">${words}</text>`;
}

/**
 * @param {import('../types.d.ts').Shard} shard
 * @param {number} node
 * @param {Box} box
 * @param {State} state
 */
function drawPlace({ id, name }, node, box, { selection }) {
  const isSelected = selection.kind === 'place' && selection.id === id && selection.node === node;
  const words = 'Add a replica';
  return svg`<g class="vacancy ${hue(id)}" role="button" tabindex="-1" data-pick="place:${id}-${node}"
    aria-label="${words} of ${name} on ${nodeName(node)}" aria-pressed=${isSelected}>
    ${drawBox(box, fitting([words, '+'], box.w - 8, 12))}
  </g>`;
}

/**
 * Says that a shard with two voters survives no crash, and adds a third one on a click.
 * @param {import('../types.d.ts').Shard} shard
 * @param {number} node
 * @param {Box} box
 * @param {Geometry} geometry
 */
function drawOffer({ id, name }, node, { x, y, w, h }, { font }) {
  const fit = (/** @type {string[]} */ ...wordings) => fitting(wordings, w - 2, font.small);
  const warning =
    h < 38
      ? [fit('One crash stops it.')]
      : [fit('With two replicas,', 'One crash'), fit('one crash stops it.', 'stops it.')];
  const lines = [...warning, fit('+ Add a third', '+ third')];
  const top = y + h / 2 + 4 - (lines.length - 1) * (font.small / 2 + 0.5);
  return svg`<g class="offer ${hue(id)}" role="button" tabindex="-1" data-target=${node} aria-label="${lines.join(' ')} replica of ${name} on ${nodeName(node)}">
    <rect rx="8" x=${x} y=${y} width=${w} height=${h}></rect>
    ${lines.map((line, i) => svg`<text class="small" x=${x + w / 2} y=${top + i * (font.small + 1)} text-anchor="middle">${line}</text> `)}
  </g>`;
}

/**
 * @param {Move} move
 * @param {number} node
 * @param {Box} box
 * @param {boolean} isDragging
 */
function drawTarget({ command, label, text }, node, box, isDragging) {
  const words = fitting([label, command ? '→' : '✕'], box.w - 6, 12, true);
  if (!command)
    return svg`<g class="obstacle" role="img" aria-label=${text}>${drawBox(box, words)}</g>`;
  const isCrown = command.type === 'transfer_leader';
  // The rest of a chip still selects its replica.
  const w = isCrown && !isDragging && box.w >= 2 * CROWN_WIDTH ? CROWN_WIDTH : box.w;
  const crown = `translate(${box.x + box.w - CROWN_WIDTH / 2} ${box.y + box.h / 2})`;
  return svg`<g class="target ${isCrown && isDragging ? 'outlined' : ''}" role="button" tabindex="-1" data-target=${node}
    aria-label=${isCrown ? text : `${label}: ${nodeName(node)}`}>
    <title>${text}</title>
    ${drawBox({ ...box, x: box.x + box.w - w, w }, words)}
    <path d=${isCrown ? CROWN : ''} transform=${crown}></path>
  </g>`;
}
