// The replicas. Each is a chip in the column of its node and the row of its shard. Shape and letter show its role, the rim shows the time left
// until an election, and the fill shows how far a learner has caught up. Part of the scene.

import { createSvg, Keyed, moveTo, setAttribute, setBox, setName, setText } from '../dom.js';
import { hue, keyRange, plural, roleWord } from '../format.js';
import { shardName } from '../selection.js';
import { hasKeys } from './scale.js';

/** @import { Replica, Selection, View } from '../types.d.ts' */
/** @import { Geometry } from './geometry.js' */
/** @import { Place } from './places.js' */

/** @typedef {'task' | 'numbers'} Detail what a chip shows below its role */

/** @type {Record<Replica['role'], string>} */
export const LETTERS = {
  leader: '',
  follower: 'F',
  candidate: 'C',
  learner: 'N',
  uninitialized: 'U',
  asleep: 'z',
  tombstone: '×',
};

/** A leader has a crown where others have a letter. */
export const CROWN = 'M-7.6 5.6 -9.2-4.6-4-1 0-7.4 4-1 9.2-4.6 7.6 5.6z';
const HEXAGON = 'M0-1 .87-.5.87.5 0 1-.87.5-.87-.5z';

/** The mean width of a letter in a chip's first line, which is bold, and in the others. */
const [BOLD_WIDTH, LETTER_WIDTH] = [7.2, 5.9];
/** With more shards, colour alone cannot tell them apart, so each chip names its shard. */
const SHARDS_UNNAMED_MAX = 2;

/** Narrower chips only have room for the role. */
const ROLE_WIDTH = 114;
/** The room for the rim around a disc. */
const RIM_WIDTH = 7;
/** Smaller changes of the rim are invisible. */
const RIM_STEP_PERMILLE = 10;
/** Once less of its election timeout is left, a follower shows it running. Regular heartbeats keep it above that. */
const TIMING_OUT_PERMILLE = 800;

export class Chips {
  /** @param {SVGGElement} root */
  constructor(root) {
    this.chips = new Keyed(
      root,
      (/** @type {Place} */ { replica }) => replica.id,
      () => new Chip(),
    );
  }

  /**
   * @param {View} view
   * @param {Place[]} places
   * @param {Geometry} geometry
   * @param {{ selection: Selection, isRowVisible: (row: number) => boolean, detail: Detail }} how
   */
  update(view, places, geometry, { selection, isRowVisible, detail }) {
    this.chips.update(places, (chip, place) => {
      const seen = isRowVisible(place.row);
      chip.show(seen);
      if (chip.fitted && !seen) return;
      const chosen = selection.kind === 'replica' && selection.id === place.replica.id;
      chip.element.toggleAttribute('data-receded', place.isReceded);
      chip.draw(place, view, geometry, chosen, detail);
    });
  }
}

class Chip {
  constructor() {
    this.wash = createSvg('rect', { class: 'wash', rx: 8, x: 0, y: 0 });
    this.rim = createSvg('circle', { class: 'rim', pathLength: 1000 });
    this.track = createSvg('circle', { class: 'track' });
    this.body = createSvg('circle', { class: 'body', r: 1 });
    this.hexagon = createSvg('path', { class: 'hexagon', d: HEXAGON });
    this.level = createSvg('rect', { class: 'level', x: -1, y: -1, width: 2, height: 2 });
    this.shape = createSvg(
      'g',
      {},
      this.body,
      this.hexagon,
      createSvg('g', { 'clip-path': 'url(#disc)' }, this.level),
    );
    this.crown = createSvg('path', { class: 'crown', d: CROWN });
    this.letter = createSvg('text', { class: 'letter', 'text-anchor': 'middle' });
    this.badge = createSvg(
      'g',
      { class: 'badge' },
      this.track,
      this.rim,
      this.shape,
      this.crown,
      this.letter,
    );
    this.lines = [1, 2, 3].map((n) => createSvg('text', { class: `line-${n}` }));
    this.element = createSvg(
      'g',
      { tabindex: -1 },
      this.wash,
      this.badge,
      // The spaces separate the words for assistive technology.
      ...this.lines.flatMap((line) => [' ', line]),
    );
    this.shown = true;
    this.drawn = '';
    /** @type {Geometry | null} */
    this.fitted = null;
  }

  /** @param {boolean} on */
  show(on) {
    if (on === this.shown) return;
    this.shown = on;
    this.element.style.display = on ? '' : 'none';
  }

  /**
   * @param {Place} place
   * @param {View} view
   * @param {Geometry} geometry
   * @param {boolean} chosen
   * @param {Detail} detail
   */
  draw({ replica, box }, view, geometry, chosen, detail) {
    const { electionLeftPermille: left } = replica;
    const silence = silenceOf(replica, view);
    const hasRim = (detail === 'numbers' || silence !== '') && left !== null;
    const rim = hasRim ? Math.round(left / RIM_STEP_PERMILLE) * RIM_STEP_PERMILLE : 0;
    const drawn = [
      box.x,
      box.y,
      box.h,
      chosen,
      detail,
      rim,
      silence,
      factsOf(replica, view, detail),
    ].join();
    if (drawn === this.drawn && geometry === this.fitted) return;
    this.drawn = drawn;
    moveTo(this.element, box.x, box.y);
    setBox(this.wash, { ...box, x: 0, y: 0 });
    const look = [
      'chip',
      hue(replica.shard),
      replica.role,
      geometry.disc < 12 && 'small',
      chosen && 'chosen',
      silence && 'timing-out',
    ];
    setAttribute(this.element, 'class', look.filter(Boolean).join(' '));
    if (this.fitted !== geometry) this.#fit(geometry);
    this.#write(replica, view, geometry, detail);
    setAttribute(this.rim, 'stroke-dasharray', `${rim} 1000`);
    this.level.style.transform = `translateY(${2 - 2 * ((replica.catchUpPermille ?? 0) / 1000)}px)`;
    // No command applies to a shard that was merged away.
    const isButton = shardOf(replica, view) !== undefined;
    setAttribute(this.element, 'role', isButton ? 'button' : 'img');
    setAttribute(this.element, 'data-pick', isButton ? `replica:${replica.id}` : null);
    setAttribute(this.element, 'aria-pressed', isButton ? String(chosen) : null);
  }

  /** @param {Geometry} geometry */
  #fit(geometry) {
    this.fitted = geometry;
    const { chipH, disc, inset } = geometry;
    moveTo(this.badge, disc + inset, chipH / 2);
    this.track.setAttribute('r', String(disc + 3.5));
    this.rim.setAttribute('r', String(disc + 3.5));
    this.shape.style.transform = `scale(${disc - 2})`;
    this.crown.style.transform = `scale(${(disc / 21).toFixed(3)})`;
    this.letter.setAttribute('y', String(Math.round(disc * 0.24)));
    for (const line of this.lines) setAttribute(line, 'x', textStart(geometry));
  }

  /**
   * @param {Replica} replica
   * @param {View} view
   * @param {Geometry} geometry
   * @param {Detail} detail
   */
  #write(replica, view, geometry, detail) {
    const { roomy, chipH, chipW, turned } = geometry;
    const shard = shardName(view, replica.shard);
    const x = textStart(geometry);
    const fit = (/** @type {string[]} */ texts, letterWidth = LETTER_WIDTH) =>
      texts.find((text) => text.length * letterWidth <= chipW - x) ?? texts.at(-1) ?? '';
    const word = roomy ? roleWord(replica.role) : shortRole(replica.role);
    const isUp = view.nodes.some(({ id, status }) => id === replica.node && status === 'up');
    const isStarting = replica.role === 'asleep' && isUp;
    const role = isRemoved(replica, view) ? 'removed' : isStarting ? 'starting' : word;
    const term = roomy ? `term ${replica.term}` : `t${replica.term}`;
    // In a single group, a replica's id is just its node's id.
    const ids = hasKeys() ? [`r${replica.id}`] : [];
    const id = [...ids, ...(replica.role === 'tombstone' ? [] : [term])].join(' · ');
    const isNamed = view.shards.length > SHARDS_UNNAMED_MAX;
    const room = chipH > 50 ? 3 : chipH > (turned ? 29 : 33) ? 2 : 1;
    const lines = geometry.isBare ? 0 : turned || chipW > ROLE_WIDTH ? room : 1;
    const task = fit(tasksOf(replica, view));
    const index = progress(replica, view, roomy);
    const numbers = lines === 2 && replica.range ? [fit([`${term} · ${index}`, id])] : [id, index];
    const title = isNamed
      ? fit([`${shard} ${role}`, lines === 1 ? shard : role], BOLD_WIDTH)
      : role;
    const facts = [
      title,
      isNamed && title === role ? shard : '',
      ...(detail === 'numbers' ? numbers : [task]),
    ];
    const texts = facts.filter(Boolean).slice(0, lines);
    const height = (texts.length - 1) * 15.5;
    const middle = chipH / 2 + 4.5 - height / 2;
    this.lines.forEach((line, i) => {
      setText(line, texts[i] ?? '');
      setAttribute(line, 'y', (middle + i * 15.5).toFixed(1));
      if (replica.role === 'candidate') colourVotes(line);
    });
    const node = view.nodes.find((n) => n.id === replica.node)?.name ?? '';
    setText(this.letter, LETTERS[replica.role]);
    setName(this.element, `${shard} on ${node}`, roleWord(replica.role), `term ${replica.term}`);
  }
}

/** @param {Geometry} geometry */
function textStart({ disc, inset }) {
  return disc * 2 + inset + Math.max(inset, RIM_WIDTH);
}

/**
 * A replica's shard; `undefined` if another node has already merged it away.
 * @param {Replica} replica
 * @param {View} view
 */
function shardOf({ shard }, { shards }) {
  return shards.find(({ id }) => id === shard);
}

/**
 * For how long a follower has not heard from a leader, if that brings an election closer; otherwise ''. Other
 * applications have their own heartbeat intervals, so this is only for the sharded cluster.
 * @param {Replica} replica
 * @param {View} view
 */
function silenceOf({ role, node, electionLeftPermille, leaderHeardNs }, view) {
  if (!hasKeys()) return '';
  const isLate = role === 'follower' && (electionLeftPermille ?? 1000) < TIMING_OUT_PERMILLE;
  const isShown = isLate && leaderHeardNs !== null && view.nodes[node - 1]?.status === 'up';
  return isShown ? `${(leaderHeardNs / 1e9).toFixed(1)} s` : '';
}

/**
 * Everything that a chip shows of its replica, except the rim.
 * @param {Replica} replica
 * @param {View} view
 * @param {Detail} detail
 */
function factsOf(replica, view, detail) {
  const { role, term, catchUpPermille, votesGranted, votesHeard, range, awaitsSplit } = replica;
  const { confVer, handover, availability } = shardOf(replica, view) ?? {};
  const facts = [
    role,
    term,
    catchUpPermille,
    votesGranted,
    votesHeard,
    range,
    awaitsSplit,
    confVer,
    handover,
    availability,
    view.nodes.find(({ id }) => id === replica.node)?.status,
  ];
  // A learner depends on the other replicas, which change with every step.
  if (role === 'learner') return [facts, view.steps];
  return detail === 'numbers'
    ? [facts, replica.applied, replica.committed, replica.lastLog]
    : facts;
}

/**
 * Whether a replica still exists although its shard has removed it. A new replica is not a member at first either, but
 * it has the highest id.
 * @param {Replica} replica
 * @param {View} view
 */
function isRemoved({ id, node, role, shard }, { replicas, shards }) {
  const { voters = [], learners = [] } = shards.find((s) => s.id === shard) ?? {};
  const isMember = (/** @type {number} */ at) => voters.includes(at) || learners.includes(at);
  const isNewer = (/** @type {Replica} */ r) => r.shard === shard && r.id > id && isMember(r.node);
  return role !== 'tombstone' && role !== 'leader' && !isMember(node) && replicas.some(isNewer);
}

/**
 * How far a learner lags behind its leader, from the longest wording to the shortest; `null` without a leader.
 * @param {Replica} replica
 * @param {View} view
 */
function lagTexts({ shard, lastLog, catchUpPermille }, { replicas, shards }) {
  const node = shards.find(({ id }) => id === shard)?.leader;
  const leader = replicas.find((r) => r.shard === shard && r.node === node);
  if (!leader) return null;
  const lag = leader.lastLog - lastLog;
  // Under load, a few entries are always on their way.
  if (lag <= 0 || catchUpPermille === 1000) return ['caught up'];
  return [`${plural(lag, 'entry', 'entries')} behind`, `${lag} behind`];
}

/**
 * What a replica does, from the longest wording to the shortest.
 * @param {Replica} replica
 * @param {View} view
 * @returns {string[]}
 */
function tasksOf(replica, view) {
  const { role, range } = replica;
  const shard = shardOf(replica, view);
  if (!shard) return ['awaits the merge', 'awaits merge'];
  const silence = silenceOf(replica, view);
  if (silence) return [`no heartbeat for ${silence}`, 'no heartbeat', silence];
  if (role === 'candidate') return [votes(replica, view)];
  if (role === 'tombstone' || isRemoved(replica, view)) return [];
  if (role === 'uninitialized')
    return replica.awaitsSplit
      ? ['awaits the split', 'awaits split']
      : ['awaits a snapshot', 'no snapshot'];
  if (role === 'asleep') {
    const isDown = view.nodes.find(({ id }) => id === replica.node)?.status === 'down';
    return isDown ? ['until restart'] : [];
  }
  if (role === 'learner') return lagTexts(replica, view) ?? ['has no vote'];
  if (role === 'leader' && shard.handover === 'frozen') return ['frozen for a merge', 'frozen'];
  if (role === 'leader' && shard.handover === 'transfer') return ['handing over'];
  if (role === 'leader' && shard.availability !== 'writable') return ['no writes now', 'no writes'];
  if (!hasKeys() || !range) return [role === 'leader' ? 'serves requests' : 'stores the log', ''];
  return keyRange(...range);
}

/** @param {Replica['role']} role */
function shortRole(role) {
  if (role === 'tombstone') return 'deleted';
  if (role === 'asleep') return 'on disk';
  return role === 'uninitialized' ? 'empty' : role;
}

/**
 * The index that matters for a replica's role.
 * @param {Replica} replica
 * @param {View} view
 * @param {boolean} roomy
 */
function progress(replica, view, roomy) {
  if (replica.role === 'tombstone') return 'data gone';
  if (replica.role === 'uninitialized') return '';
  if (replica.role === 'asleep')
    return roomy ? `log to ${replica.lastLog}` : `log ${replica.lastLog}`;
  if (replica.role === 'candidate') return votes(replica, view);
  if (replica.role === 'learner') {
    const leader = view.replicas.find((r) => r.shard === replica.shard && r.role === 'leader');
    return leader ? `${replica.lastLog} / ${leader.lastLog}` : `${replica.lastLog}`;
  }
  if (replica.role === 'leader')
    return roomy ? `commit ${replica.committed}` : `cmt ${replica.committed}`;
  return roomy ? `applied ${replica.applied}` : `app ${replica.applied}`;
}

/** @typedef {'counted' | 'given' | 'refused' | 'open'} Vote */

/** @type {Record<Vote, string>} */
export const VOTE_DOTS = { counted: '●', given: '◐', refused: '✕', open: '○' };

/**
 * A dot for each voter.
 * @param {Replica} candidate
 * @param {View} view
 */
function votes(candidate, view) {
  const dots = votersOf(view, candidate.shard).map(
    ({ node }) => VOTE_DOTS[voteOf(candidate, node)],
  );
  return `votes ${dots.join('')}`;
}

/**
 * Colours each dot of a text by its vote.
 * @param {SVGElement} line
 */
function colourVotes(line) {
  if (line.childElementCount > 0) return;
  const looks = new Map(Object.entries(VOTE_DOTS).map(([vote, dot]) => [dot, vote]));
  const parts = [...(line.textContent ?? '')].map((letter) => {
    const vote = looks.get(letter);
    return vote ? createSvg('tspan', { class: vote }, letter) : letter;
  });
  line.replaceChildren(...parts);
}

/**
 * A node's vote for a candidate. `given` means granted on disk, but the answer has not arrived.
 * @param {Replica} candidate
 * @param {number} node
 * @returns {Vote}
 */
export function voteOf({ votesGranted, votesHeard }, node) {
  const heard = votesHeard.includes(node);
  if (votesGranted.includes(node)) return heard ? 'counted' : 'given';
  return heard ? 'refused' : 'open';
}

/**
 * The replicas of a shard that may vote.
 * @param {View} view
 * @param {number} shard
 */
export function votersOf(view, shard) {
  const silent = ['learner', 'tombstone', 'uninitialized'];
  return view.replicas.filter((r) => r.shard === shard && !silent.includes(r.role));
}
