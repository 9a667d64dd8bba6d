// Notes in the scene: what the next phase will do, how long clients wait, and what the user can try. Shown only while the run is paused. Part
// of the scene.

import { renderSvg } from '../dom.js';
import { hue, span } from '../format.js';
import { svg } from '../vendor/lit-html.js';
import { handleKeyOf, nextPhaseOf } from './cut.js';
import { fits, queueAt } from './queues.js';
import { partOf } from './scale.js';

/** @import { State, View } from '../types.d.ts' */
/** @import { Geometry } from './geometry.js' */

/**
 * @typedef {{
 *   d: string,
 *   look?: string,
 *   text?: string,
 *   at?: [x: number, y: number],
 *   anchor?: 'start' | 'middle' | 'end',
 * }} Note a path, and a text beside it
 */

export class Notes {
  /** @param {SVGGElement} root */
  constructor(root) {
    this.root = root;
  }

  /**
   * @param {View} view
   * @param {Geometry} geometry
   * @param {State} state
   */
  update(view, geometry, state) {
    const notes = [
      ...cutNotes(view, geometry, state),
      ...(state.playing ? [] : notesOf(view, geometry, state)),
    ];
    renderSvg(
      notes.map(
        ({ look = 'brace', d, text, at: [x, y] = [0, 0], anchor = 'start' }) =>
          svg`<g class=${look}><path d=${d}></path><text x=${x} y=${y} text-anchor=${anchor}>${text}</text></g>`,
      ),
      this.root,
    );
  }
}

/**
 * @param {View} view
 * @param {Geometry} geometry
 * @param {State} state
 */
function notesOf(view, geometry, state) {
  const notes = nextPhaseNotes(view, geometry, state);
  if (geometry.turned || !geometry.hasLines || state.isDetailed) return notes;
  notes.push(...(geometry.hasDots ? queueLabels : waitingNotes)(view, geometry));
  if (!state.commentary?.challenge && state.selection.kind === 'none')
    notes.push(...switchNote(view, geometry));
  return notes;
}

/**
 * The line of the cut. In a selected shard, the keys that it would split off are shaded.
 * @param {View} view
 * @param {Geometry} geometry
 * @param {State} state
 * @returns {Note[]}
 */
function cutNotes(view, geometry, state) {
  const key = handleKeyOf(state);
  const shard = view.shards.find(({ first, last }) => key !== null && first <= key && key <= last);
  if (key === null || !shard) return [];
  const { y, h } = geometry.bar;
  const [x = 0, end = 0] = [key, shard.last + 1].map((it) => geometry.key(partOf(view, it)));
  const top = y - geometry.heatH;
  if (state.selection.kind === 'shard')
    return [
      { look: 'cut-off', d: key > shard.first ? `M${x} ${top}H${end}V${y + h}H${x}z` : '' },
      { look: 'next', d: `M${x} ${top}V${y + h}` },
    ];
  const words = state.commentary?.challenge ? 'drag to choose a cut' : 'next: split here';
  const side = x < geometry.width * 0.8 ? 1 : -1;
  const text = geometry.turned || state.playing ? '' : words;
  return [
    {
      look: 'next',
      d: `M${x} ${y}v${h}`,
      text,
      at: [x + 17 * side, y + h + 18],
      anchor: side > 0 ? 'start' : 'end',
    },
  ];
}

/**
 * What the next phase will do, where it will happen.
 * @param {View} view
 * @param {Geometry} geometry
 * @param {State} state
 * @returns {Note[]}
 */
function nextPhaseNotes(view, geometry, state) {
  const next = nextPhaseOf(state);
  // The targets of a replica need the same places.
  if (!next || view.phase.running > 0 || state.dragged || state.selection.kind === 'replica')
    return [];
  const row = Math.max(0, geometry.rowOf(next.shard));
  const look = `next ${hue(next.shard)}`;
  // The user may have moved the shard already.
  const { voters = [], learners = [] } = view.shards.find(({ id }) => id === next.shard) ?? {};
  const copies = view.phase.completed === 3;
  const newcomers = next.nodes.filter(
    (node) => !voters.includes(node) && (copies || !learners.includes(node)),
  );
  return newcomers.map((node) => {
    const { x, y: top } = geometry.chip(node - 1, row);
    const [w, tall] = [geometry.chipW, geometry.heightOf(row)];
    const text = copies ? 'next: a voter' : 'next: a learner';
    const box = `M${x + 1} ${top + 1}h${w - 2}v${tall - 2}h${2 - w}z`;
    // On a phone, the space above a chip belongs to another node.
    if (copies && geometry.turned)
      return { look, d: box, text, at: [x - 14, top + tall / 2 + 4], anchor: 'end' };
    const at = /** @type {[number, number]} */ (
      copies ? [x + w / 2, top - 7] : [x + w / 2, top + tall / 2 + 4]
    );
    return { look, d: box, text, at, anchor: 'middle' };
  });
}

/**
 * If clients are only numbered dots, labels each queue that has room for a label.
 * @param {View} view
 * @param {Geometry} geometry
 * @returns {Note[]}
 */
function queueLabels(view, geometry) {
  return geometry.size.order.flatMap((id, position, order) => {
    const { length } = queueAt(view, id);
    const neighbour = order[position + 1];
    const isFree = neighbour !== undefined && queueAt(view, neighbour).length === 0;
    if (length === 0 || !isFree) return [];
    const { x, y, w, h } = geometry.client(id - 1, Math.min(length, geometry.dotsInLine) - 1);
    const text = `${length === 1 ? 'a client' : 'clients'} at ${view.nodes[id - 1]?.name}`;
    return [{ d: '', text, at: /** @type {[number, number]} */ ([x + w + 6, y + h / 2 + 4]) }];
  });
}

/**
 * How long clients wait, beside the first long queue.
 * @param {View} view
 * @param {Geometry} geometry
 * @returns {Note[]}
 */
function waitingNotes(view, geometry) {
  const { order } = geometry.size;
  const nodeAt = (/** @type {number} */ position) => (order.at(position) ?? 1) - 1;
  const queues = order.map((id) => queueAt(view, id));
  const at = queues.findIndex(({ length }) => length > 2);
  const x = geometry.card(nodeAt(at)).x + geometry.card(0).w + 2;
  const step = geometry.clientStep;
  const y = geometry.nodesBottom + 12;
  /** The width from `left` to the next clients at or after a node, or else to the edge. */
  const roomFrom = (/** @type {number} */ left, /** @type {number} */ node) => {
    const next = queues.findIndex(({ length }, i) => i >= node && length > 0);
    const last = geometry.card(nodeAt(-1));
    return (next < 0 ? last.x + last.w : geometry.card(nodeAt(next)).x) - left;
  };
  const queue = queues[at];
  if (!queue) return [];
  const brace = (/** @type {number} */ a, /** @type {number} */ b) => {
    const [top, bottom] = [y + a * step, y + (b + 1) * step - 9];
    return {
      d: `M${x} ${top}h5V${bottom}h-5M${x + 5} ${(top + bottom) / 2}h7`,
      middle: (top + bottom) / 2,
    };
  };
  const arrived = queue.filter(({ queuePosition }) => queuePosition !== null).length;
  const node = view.nodes[nodeAt(at)];
  const latency = Math.max(
    ...view.shards.filter((s) => s.leader === node?.id).map((s) => s.latencyNs),
  );
  const room = roomFrom(x, at + 1);
  /** @type {Note[]} */
  const notes = [];
  /**
   * @param {{ d: string, middle: number }} brace
   * @param {string[]} texts the first one that fits is shown
   */
  const note = ({ d, middle }, ...texts) => {
    const text = texts.find((words) => fits(words, room));
    if (text) notes.push({ d, text, at: [x + 18, middle + 4] });
  };
  if (arrived > 1 && latency > 0) {
    const wait = `latency ${span(latency)}`;
    note(brace(0, arrived - 1), `queue: ${wait} from request to reply`, wait);
  }
  if (arrived > 0 && arrived < queue.length) {
    note(brace(arrived, queue.length - 1), `in flight to ${node?.name}`);
  }
  return notes;
}

/**
 * Points at the switch of a leader: few users find it by themselves.
 * @param {View} view
 * @param {Geometry} geometry
 * @returns {Note[]}
 */
function switchNote(view, geometry) {
  const leader = view.nodes.find(({ id }) => id === view.shards[0]?.leader);
  if (
    !leader ||
    geometry.pinsNodes ||
    view.phase.running > 0 ||
    view.incidents.length > 0 ||
    view.scenario ||
    !geometry.roomy ||
    geometry.top - geometry.bar.y - geometry.bar.h < 36
  )
    return [];
  const { x, y } = geometry.power(leader.id - 1);
  const side = x < geometry.width / 2 ? 1 : -1;
  const [top, tip] = [geometry.top - 18, y - 13];
  const d = `M${x + 9 * side} ${top}Q${x} ${top} ${x} ${tip}M${x - 4} ${tip - 6}l4 6 4-6`;
  const isLast = view.phase.completed === 4;
  const text = isLast ? 'or switch it off here' : `Switch ${leader.name} off and see what happens`;
  return [
    {
      look: 'invitation',
      d,
      text,
      at: [x + 14 * side, top + 4],
      anchor: side > 0 ? 'start' : 'end',
    },
  ];
}
