// Notes in the scene: what the next phase will do, and what the user can try. Shown only while the page waits for a
// click. Part of the scene.

import { hue } from '../format.js';
import { handleKeyOf, nextPhaseOf } from '../model/cut.js';
import { svg } from '../vendor/lit-html.js';
import { fitting } from './measure.js';
import { partOf } from './scale.js';

/** @import { State, View } from '../types.d.ts' */
/** @import { Geometry } from './geometry.js' */

const LINE_HEIGHT = 14;

/**
 * @typedef {{
 *   d: string,
 *   look: string,
 *   text?: string,
 *   secondLine?: string,
 *   at?: [x: number, y: number],
 *   anchor?: 'start' | 'middle' | 'end',
 * }} Note a path, and a text beside it
 */

/**
 * @param {View} view
 * @param {Geometry} geometry
 * @param {State} state
 */
export function drawNotes(view, geometry, state) {
  const { playing, isDetailed, activity, selection } = state;
  const invites =
    activity.tools(state).phases && !(playing || isDetailed) && selection.kind === 'none';
  return [
    ...(geometry.size.hasBar ? cutNotes(view, geometry, state) : []),
    ...(playing ? [] : nextPhaseNotes(view, geometry, state)),
    ...(invites ? switchNote(view, geometry) : []),
  ].map(
    ({ look, d, text, secondLine, at: [x, y] = [0, 0], anchor = 'start' }) =>
      svg`<g class=${look}><path d=${d}></path><text x=${x} y=${y} text-anchor=${anchor}>${text}${secondLine && svg`<tspan x=${x} dy=${LINE_HEIGHT}>${secondLine}</tspan>`}</text></g>`,
  );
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
  if (state.selection.kind === 'shard')
    return [
      {
        look: 'cut-off',
        d:
          key > shard.first
            ? `M${x} 0H${end}V${geometry.heatH}H${x}zM${x} ${y}H${end}v${h}H${x}z`
            : '',
      },
      { look: 'next', d: `M${x} 0V${geometry.heatH}M${x} ${y}v${h}` },
    ];
  const { isBuilding } = state.activity.stage(state);
  const words = isBuilding ? 'drag to choose a cut' : 'next: split here';
  const side = x < (geometry.left + geometry.width) / 2 + 9 ? 1 : -1;
  const text =
    state.playing || geometry.size.hasWalls || !geometry.size.hasHandle
      ? ''
      : fitting([words, 'cut'], Math.max(x - geometry.left, geometry.width - x) - 20, 12);
  return [
    {
      look: 'next',
      // In an exercise it starts in the middle of a shard, where its name and its keys may be.
      d: isBuilding ? `M${x} ${y}v4M${x} ${y + h}v-4` : `M${x} ${y}v${h}`,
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
  if (
    !next ||
    geometry.rowOf(next.shard) < 0 ||
    view.phase.running > 0 ||
    state.dragged ||
    state.selection.kind === 'replica'
  )
    return [];
  const row = geometry.rowOf(next.shard);
  const look = `next ${hue(next.shard)}`;
  // The user may have moved the shard already.
  const { voters = [], learners = [] } = view.shards.find(({ id }) => id === next.shard) ?? {};
  const copies = view.phase.completed === 3;
  const newcomers = next.nodes.filter(
    (node) => !voters.includes(node) && (copies || !learners.includes(node)),
  );
  return newcomers.map((node) => {
    const { x, y, w, h } = geometry.chip(node - 1, row);
    const role = copies ? 'voter' : 'learner';
    const text = fitting([`next: a ${role}`, `next: ${role}`], w, 12);
    const [middle, baseline] = [x + w / 2, y + h / 2 + 4];
    /** @type {Note} */
    const box = { look, d: `M${x} ${y}h${w}v${h}h${-w}z`, anchor: 'middle' };
    // A learner's box is full, so its note stands below it.
    if (copies)
      return geometry.row(row).labelH > 0 ? { ...box, text, at: [middle, y + h + 15] } : box;
    if (text) return { ...box, text, at: [middle, baseline] };
    return { ...box, text: 'next: ', secondLine: role, at: [middle, baseline - LINE_HEIGHT / 2] };
  });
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
    !geometry.roomy ||
    geometry.size.hasWalls ||
    geometry.siteH > 0 ||
    geometry.flows.h < 44
  )
    return [];
  const { x, y } = geometry.power(leader.id - 1);
  const side = x < geometry.width / 2 ? 1 : -1;
  const [top, tip] = [geometry.top - 12, y - 13];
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
