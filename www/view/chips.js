// The replicas. Each is a chip in the column of its node and the row of its shard. Its disc shows its role: a crown, a
// ring with the time left until an election, or a fill for how far a learner has caught up. Part of the scene.

import {
  createSvg,
  Keyed,
  moveTo,
  setAttribute,
  setBox,
  setName,
  setPosition,
  setText,
} from '../dom.js';
import { hue, keyRange, plural, roleWord } from '../format.js';
import { TIMING_OUT_PERMILLE } from '../model/headline.js';
import { shardLetter, shardName } from '../model/selection.js';
import { fitting, sizeToFit, widthOf } from './measure.js';
import { hasKeys } from './scale.js';

/** @import { Remark, Replica, Selection, View } from '../types.d.ts' */
/** @import { Geometry } from './geometry.js' */
/** @import { Place } from './places.js' */

/** @typedef {'task' | 'epoch' | 'numbers'} Detail what a chip shows below its role; `epoch` adds that to its keys */
/** @typedef {{ isChosen: boolean, detail: Detail, remark: Remark | undefined }} Look */

/** @type {Record<Replica['role'], string>} */
export const LETTERS = {
  leader: '',
  follower: 'F',
  candidate: 'C',
  learner: 'N',
  uninitialized: 'U',
  asleep: 'z',
  tombstone: '',
};

/** @type {Record<NonNullable<Replica['missed']>, string[]>} */
const MISSED = {
  split: ['has missed the split', 'missed the split', 'outdated'],
  merge: ['has missed the merge', 'missed the merge', 'outdated'],
  removal: ['removed, but not told', 'removed, not told', 'removed'],
};

/** A leader has a crown where others have a letter. */
export const CROWN = 'M-7.6 5.6 -9.2-4.6-4-1 0-7.4 4-1 9.2-4.6 7.6 5.6z';
const HEXAGON = 'M0-1 .87-.5.87.5 0 1-.87.5-.87-.5z';

/** With more shards, colour alone cannot tell them apart, so each chip names its shard. */
const SHARDS_UNNAMED_MAX = 2;
/** Smaller changes of the rim are invisible. */
const RIM_STEP_PERMILLE = 10;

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
   * @param {{ selection: Selection, isRowVisible: (row: number) => boolean, detail: Detail, remarks: Remark[] }} how
   */
  update(view, places, geometry, { selection, isRowVisible, detail, remarks }) {
    this.chips.update(places, (chip, place) => {
      const seen = isRowVisible(place.row);
      chip.show(seen);
      if (chip.fitted && !seen) return;
      const isChosen = selection.kind === 'replica' && selection.id === place.replica.id;
      chip.element.toggleAttribute('data-receded', place.isReceded);
      const remark = remarks.find(({ replica }) => replica === place.replica.id);
      chip.draw(place, view, geometry, { isChosen, detail, remark });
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
      { class: 'shape' },
      this.body,
      this.hexagon,
      createSvg('g', { 'clip-path': 'url(#disc)' }, this.level),
    );
    this.crown = createSvg('path', { class: 'crown', d: CROWN });
    this.letter = createSvg('text', { class: 'letter', 'text-anchor': 'middle' });
    this.badge = createSvg(
      'g',
      { class: 'badge' },
      this.shape,
      this.track,
      this.rim,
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
   * @param {Look} look
   */
  draw(place, view, geometry, look) {
    const { replica, box, row } = place;
    const { electionLeftPermille: left, role } = replica;
    const { isChosen, detail, remark } = look;
    const silence = silenceOf(replica, view);
    const hasRim = left !== null && (role !== 'leader' || detail === 'numbers');
    const rim = hasRim ? Math.round(left / RIM_STEP_PERMILLE) * RIM_STEP_PERMILLE : 0;
    const isAhead =
      geometry.size.logShards.includes(replica.shard) &&
      votersOf(view, replica.shard).some(({ term }) => term < replica.term);
    const words = wordsOf(replica, view, geometry, look);
    // No command applies to a shard that was merged away.
    const isButton = shardOf(replica, view) !== undefined;
    const level = replica.catchUpPermille ?? 0;
    const marks = [isAhead, isChosen, isButton, hasRim, rim, level, silence, remark?.isBad];
    const drawn = JSON.stringify([words, marks]);
    if (drawn === this.drawn && geometry === this.fitted) return;
    this.drawn = drawn;
    moveTo(this.element, box.x, box.y);
    setBox(this.wash, { ...box, x: 0, y: 0 });
    const classes = [
      'chip',
      hue(replica.shard),
      role,
      hasRim && 'timed',
      isChosen && 'chosen',
      silence && 'timing-out',
      remark?.isBad && 'harmed',
      replica.missed && 'outdated',
      isAhead && 'ahead',
    ];
    setAttribute(this.element, 'class', classes.filter(Boolean).join(' '));
    if (this.fitted !== geometry) this.#fit(geometry.disc(row));
    this.fitted = geometry;
    this.#write(place, words, geometry, remark?.isBad || replica.missed !== null);
    setAttribute(this.rim, 'stroke-dasharray', `${rim} 1000`);
    this.level.style.transform = `translateY(${2 - 2 * (level / 1000)}px)`;
    setAttribute(this.element, 'role', isButton ? 'button' : 'img');
    setAttribute(this.element, 'data-pick', isButton ? `replica:${replica.id}` : null);
    setAttribute(this.element, 'aria-pressed', isButton ? String(isChosen) : null);
  }

  /** @param {{ x: number, y: number, r: number }} disc */
  #fit({ x, y, r }) {
    moveTo(this.badge, x, y);
    for (const ring of [this.track, this.rim]) ring.setAttribute('r', String(r * 0.86));
    this.badge.style.setProperty('--r', String(r));
    this.letter.setAttribute('y', String(r * 0.33));
  }

  /**
   * Writes the role, a tag such as the term, and a line about what the replica does.
   * @param {Place} place
   * @param {ReturnType<typeof wordsOf>} words
   * @param {Geometry} geometry
   * @param {boolean} [isBold] whether the line about the task is bold
   */
  #write({ replica, row }, words, geometry, isBold) {
    const { shard, roles, isNamed, tags, news, usual, keepsUsual, name, facts } = words;
    const { chipW, isStacked, font } = geometry;
    const [{ chipH }, disc] = [geometry.row(row), geometry.disc(row)];
    const [x, end] = [disc.x + disc.r + (geometry.roomy ? 7 : 3), chipW - (geometry.roomy ? 6 : 2)];
    const hasLines = chipH >= (isStacked ? 32 : 30);
    const titleX = isStacked && hasLines ? 3 : x;
    const names = [shard, shardLetter(replica.shard)];
    const titles = isNamed
      ? [...roles.map((it) => `${shard} ${it}`), ...(isStacked && hasLines ? roles : names)]
      : roles;
    const title = fitting(titles, end - titleX, font.title, true) || (titles.at(-1) ?? '');
    this.element.style.setProperty('--title', `${sizeToFit(title, end - titleX, font.title)}px`);
    const tagX = isStacked && hasLines ? x : titleX + widthOf(title, font.title, true) + 6;
    const hasTask = chipH >= (isStacked ? 43 : 30);
    // A tag that finds no room beside the role replaces the usual task, before it is abbreviated.
    const isUsual = hasTask && !news && !keepsUsual;
    const beside =
      isStacked && hasLines && isNamed ? names : tags.slice(0, isUsual ? 1 : undefined);
    const tag = fitting(beside, end - tagX, font.small);
    const below = news ?? [...(tag || keepsUsual ? [] : tags), ...usual];
    const task = hasTask ? fitting(below, end - titleX, font.small, isBold) : '';
    const titleY = isStacked && hasLines ? 29 : chipH / 2 + (task ? -2 : 4);
    /** @type {[text: string, x: number, y: number][]} */
    const lines = [
      [title, titleX, titleY],
      [task, titleX, titleY + (isStacked ? 12 : 14)],
      [tag, end, isStacked && hasLines ? 14.5 : titleY],
    ];
    this.lines.forEach((line, i) => {
      const [text = '', left = 0, y = 0] = lines[i] ?? [];
      setText(line, text);
      setPosition(line, left, y);
      if (replica.role === 'candidate') colourVotes(line);
    });
    setText(this.letter, LETTERS[replica.role]);
    setName(this.element, name, ...facts);
  }
}

/**
 * Everything that a chip can say. A chip is drawn again when this changes, and it reads the view nowhere else.
 * @param {Replica} replica
 * @param {View} view
 * @param {Geometry} geometry
 * @param {Look} look
 */
function wordsOf(replica, view, geometry, { detail, remark }) {
  const shard = shardName(view, replica.shard);
  const node = view.nodes.find(({ id }) => id === replica.node)?.name ?? '';
  const isUrgent = replica.role === 'candidate' || silenceOf(replica, view) !== '';
  const { hidden } = geometry.size;
  const said = remark && (remark.isUrgent || !isUrgent) ? remark.words : null;
  const missed = replica.missed && !remark?.isBad ? MISSED[replica.missed] : null;
  const words = {
    shard,
    roles: rolesOf(replica, view),
    isNamed: view.shards.length > (geometry.size.hasBar ? SHARDS_UNNAMED_MAX : 1),
    tags: tagsOf(replica, geometry, detail),
    news:
      missed ?? (detail === 'numbers' ? progress(replica, view) : (said ?? tasksOf(replica, view))),
    usual: usualTasksOf(replica, detail),
    keepsUsual: detail === 'epoch',
    name: `${shard} on ${node}`,
    facts: [
      roleWord(replica.role),
      `term ${replica.term}`,
      ...((missed ?? said)?.slice(0, 1) ?? []),
    ],
  };
  const plain = { roles: ['replica'], news: null, usual: [], facts: [] };
  return {
    ...words,
    ...(hidden.includes('roles') && plain),
    ...(hidden.includes('terms') && { tags: [] }),
  };
}

/**
 * A replica's role, from the longest wording to the shortest.
 * @param {Replica} replica
 * @param {View} view
 */
function rolesOf(replica, view) {
  const { role, node } = replica;
  if (role === 'asleep' && view.nodes[node - 1]?.status === 'up') return ['starting'];
  return role === 'uninitialized' ? [roleWord(role), 'empty'] : [roleWord(role)];
}

/**
 * The number that matters most for a replica, likewise. The first view needs none.
 * @param {Replica} replica
 * @param {Geometry} geometry
 * @param {Detail} detail
 */
function tagsOf({ id, shard, term, epoch, missed }, { size }, detail) {
  const terms = [`term ${term}`, `t${term}`];
  // In a single group, a replica's id is just its node's id.
  if (detail === 'numbers') return hasKeys() ? [`r${id} · term ${term}`, ...terms] : terms;
  if (missed && missed !== 'removal') return [`epoch ${epoch[0]}`];
  return size.logShards.includes(shard) ? terms : [];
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
 * What a replica does, from the longest wording to the shortest; `null` if that is nothing unusual.
 * @param {Replica} replica
 * @param {View} view
 * @returns {string[] | null}
 */
function tasksOf(replica, view) {
  const { role } = replica;
  const shard = shardOf(replica, view);
  if (!shard) return ['awaits the merge', 'awaits merge'];
  const silence = silenceOf(replica, view);
  if (silence) return [`no heartbeat for ${silence}`, 'no heartbeat', silence];
  if (role === 'candidate') return votes(replica, view);
  if (role === 'uninitialized')
    return replica.awaitsSplit
      ? ['awaits the split', 'awaits split', 'no split yet']
      : ['awaits a snapshot', 'no snapshot', 'no data'];
  if (role === 'asleep') {
    const isDown = view.nodes.find(({ id }) => id === replica.node)?.status === 'down';
    return isDown ? ['until restart'] : [];
  }
  if (role === 'learner') return lagTexts(replica, view) ?? ['has no vote'];
  if (role === 'leader' && shard.handover === 'frozen') return ['frozen for a merge', 'frozen'];
  if (role === 'leader' && shard.handover === 'transfer' && shard.availability === 'readable')
    return ['transfer under way', 'transfer'];
  if (role === 'leader' && shard.availability !== 'writable') return ['writes wait', 'waits'];
  return null;
}

/** @type {(replica: Replica, detail: Detail) => string[]} */
function usualTasksOf({ role, range, epoch }, detail) {
  if (!hasKeys() || !range) return [role === 'leader' ? 'serves requests' : 'stores the log'];
  const keys = keyRange(...range);
  return detail === 'epoch' ? [...keys.map((it) => `${it} · epoch ${epoch[0]}`), ...keys] : keys;
}

/**
 * The index that matters for a replica's role, from the longest wording to the shortest.
 * @param {Replica} replica
 * @param {View} view
 */
function progress(replica, view) {
  const { role, lastLog, committed, applied } = replica;
  if (role === 'uninitialized') return [];
  if (role === 'asleep') return [`log to ${lastLog}`, `log ${lastLog}`];
  if (role === 'candidate') return votes(replica, view);
  if (role === 'learner') {
    const leader = view.replicas.find((r) => r.shard === replica.shard && r.role === 'leader');
    return [leader ? `${lastLog} / ${leader.lastLog}` : `${lastLog}`];
  }
  return role === 'leader'
    ? [`commit ${committed}`, `cmt ${committed}`]
    : [`applied ${applied}`, `app ${applied}`];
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
  return [`votes ${dots.join('')}`, dots.join('')];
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
