// The legend in the help: the shapes of the scene, the timeline and the log, each with its meaning.

import { byId } from '../dom.js';
import { html, render, svg } from '../vendor/lit-html.js';
import { CROWN, LETTERS as ROLE_LETTERS, VOTE_DOTS } from './chips.js';
import { GLYPHS } from './entries.js';
import { LETTERS as KIND_LETTERS } from './messages.js';
import { STONE } from './tombstones.js';

/** @type {[keyof typeof ROLE_LETTERS, string][]} */
const ROLES = [
  ['leader', 'leader'],
  ['follower', 'follower; its ring is the time left until it campaigns'],
  ['candidate', 'candidate: asks for votes'],
  ['learner', 'learner: fills as it catches up, has no vote'],
  ['uninitialized', 'created by a message, waits for its data'],
  ['asleep', 'on the disk of a node that is down'],
  ['tombstone', 'tombstone: the replica was destroyed, and its id is never used again'],
];

/** @type {[block: string, cell: string, words: string][]} */
const CELLS = [
  ['cells', 'shade-3', 'has a value; equal values have the same shade'],
  ['cells', 'shade-0', 'has no value'],
  ['', 'written', 'this replica has just applied a write to it'],
  ['cells unknown', 'shade-0', 'all alike: only the range is shown, as for a sleeping replica'],
  ['', 'outdated', 'hatched, also in a map: believed, but no longer true'],
  ['', 'stray', 'red: the key has two owners, or none'],
  ['', 'outline', 'not here yet, or deleted'],
];

/** @type {[keyof typeof VOTE_DOTS, string][]} */
const VOTES = [
  ['counted', 'granted, and the candidate knows'],
  ['given', 'granted, the answer is on its way'],
  ['refused', 'refused'],
  ['open', 'not asked, or not answered'],
];

/** @type {[keyof typeof KIND_LETTERS, string][]} */
const KINDS = [
  ['append', 'append: entries'],
  ['heartbeat', 'heartbeat: an append without entries'],
  ['vote', 'vote (P: pre-vote)'],
  ['snapshot', 'snapshot'],
  ['transfer', 'leadership transfer'],
  ['write', 'a client writes'],
  ['read', 'a client reads'],
  ['read_index', 'a follower asks for the read index'],
  ['placement', 'from or to placement'],
];

/** @type {[string, keyof typeof GLYPHS, string][]} */
const ENTRIES = [
  ['open', 'data', 'not committed'],
  ['committed', 'data', 'committed'],
  ['applied', 'data', 'applied'],
  ['applied', 'split', 'split'],
  ['applied', 'freeze', 'merge: freeze'],
  ['applied', 'absorb', 'merge: absorb'],
  ['applied', 'fence', 'cancelled merge: fence'],
  ['applied', 'thaw', 'cancelled merge: thaw'],
  ['applied', 'membership', 'membership change'],
  ['applied', 'blank', 'an empty entry, such as the first one of a new leader'],
];

/** @type {[string, string][]} */
const BANDS = [
  ['band hue-0', 'writable: the colour is the shard'],
  ['readable hue-none', 'pause: a split, a merge or a leader transfer is in progress'],
  ['shut', 'write outage: a write was waiting, and none was acknowledged'],
];

const LOADS = [
  ['leading', 'as leader: serves the requests of clients'],
  ['following', "as follower: replicates another leader's writes"],
];

export function fillLegend() {
  render(
    html`
      <h3>Replicas</h3>
      ${ROLES.map(([role, words]) => html`<p>${drawRole(role)}${words}</p>`)}
      <p class="lettered">A leader's rim shows how much of its lease is left.</p>
      <h3>A replica's keys: a cell each, or several in a large key space</h3>
      ${CELLS.map(([look, cell, words]) => html`<p><svg width="26" height="18" class="block hue-0 ${look}" aria-hidden="true"><path class=${cell} d="M8 4h10v10H8z"></path></svg>${words}</p>`)}
      <h3>A candidate's votes</h3>
      ${VOTES.map(([vote, words]) => html`<p><span class="glyph" aria-hidden="true">${VOTE_DOTS[vote]}</span>${words}</p>`)}
      <h3>A node's load in the last second</h3>
      ${LOADS.map(([work, words]) => html`<p><svg class="load" width="26" height="6" aria-hidden="true"><rect class=${work} width="26" height="6"></rect></svg>${words}</p>`)}
      <h3>Messages: the colour is the shard</h3>
      <p>${drawDot('', 'request')}a request</p>
      <p>${drawDot('', 'reply')}a reply</p>
      <p><span class="glyph" aria-hidden="true">✕</span>a lost message</p>
      ${KINDS.map(([kind, words]) => html`<p class="lettered">${drawDot(KIND_LETTERS[kind], 'request')}${words}</p>`)}
      <p class="lettered">${drawDot('+', 'reply')}a reply that accepts</p>
      <p class="lettered">${drawDot('−', 'reply')}a reply that refuses</p>
      <h3>Timeline: the key space over time</h3>
      ${BANDS.map(([look, words]) => html`<p><svg class="timeline-key" width="26" height="14" aria-hidden="true"><rect class=${look} width="26" height="14" rx="2"></rect></svg>${words}</p>`)}
      <h3>Log entries: the number is the term</h3>
      ${ENTRIES.map(([state, kind, words]) => html`<p class="hue-0"><span class="cell ${state}" aria-hidden="true">${kind === 'data' ? '' : GLYPHS[kind]}6</span>${words}</p>`)}
    `,
    byId('legend'),
  );
}

/** @param {keyof typeof ROLE_LETTERS} role */
function drawRole(role) {
  const shape =
    role === 'tombstone'
      ? svg`<path d=${STONE} transform="scale(10)"></path>`
      : role === 'candidate'
        ? svg`<path d="M0-12 10.4-6V6L0 12-10.4 6V-6z"></path>`
        : svg`<circle r="11"></circle>`;
  const sign =
    role === 'leader'
      ? svg`<path class="crown" d=${CROWN} transform="scale(0.6)"></path>`
      : svg`<text class="lettered" text-anchor="middle" y="4">${ROLE_LETTERS[role]}</text>`;
  return html`<svg class="badge-key ${role} hue-0" width="26" height="26" viewBox="-13 -13 26 26" aria-hidden="true">${shape}${sign}</svg>`;
}

/**
 * @param {string} letter
 * @param {'request' | 'reply'} look
 */
function drawDot(letter, look) {
  return html`<svg class="badge-key ${look} hue-0" width="26" height="26" viewBox="-13 -13 26 26" aria-hidden="true">
    <circle r="9"></circle><text text-anchor="middle" y="4">${letter}</text>
  </svg>`;
}
