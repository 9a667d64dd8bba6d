// The last entries of a replica's log, inside its chip. All replicas of a shard show the same indexes, so a missing entry leaves a gap.

import { svg } from '../vendor/lit-html.js';
import { GLYPHS, stateOf } from './entries.js';

/** @import { LogEntry, Replica, View } from '../types.d.ts' */

/** @typedef {{ place: number, kind: LogEntry['kind'], state: string }} Cell */

const CELLS_MAX = 6;
const GAP = 2;

/**
 * The entries that fit.
 * @param {Replica} replica
 * @param {View} view
 * @param {number} width
 * @param {number} size of one entry
 * @returns {Cell[]}
 */
export function entriesOf(replica, view, width, size) {
  const cells = Math.min(CELLS_MAX, Math.floor((width + GAP) / (size + GAP)));
  const peers = view.replicas.filter(({ shard }) => shard === replica.shard);
  const last = Math.max(...peers.map(({ lastLog }) => lastLog));
  const start = view.shards.find(({ id }) => id === replica.shard)?.origin?.first ?? 0;
  const first = Math.max(start + 1, last - cells + 1);
  const entries = view.logs.find((log) => log.replica === replica.id)?.entries ?? [];
  return entries
    .filter(({ index }) => index >= first)
    .map(({ index, kind }) => ({ place: index - first, kind, state: stateOf(index, replica) }));
}

/**
 * @param {Cell[]} entries
 * @param {import('./geometry.js').Point} corner
 * @param {number} size of one entry
 */
export function drawEntries(entries, { x, y }, size) {
  return entries.map(({ place, kind, state }) => {
    const left = x + place * (size + GAP);
    const glyph = kind === 'data' || kind === 'blank' ? '' : GLYPHS[kind];
    return svg`<g class="entry ${state} ${kind}">
      <rect x=${left} y=${y} width=${size} height=${size} rx="2.5"></rect>
      <text x=${left + size / 2} y=${y + size / 2}>${glyph}</text>
    </g>`;
  });
}
