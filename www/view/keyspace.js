// The keys as they are, around placement's map of them: their load above it, and below it a flow from each shard to its
// leader, with its throughput. A shard without a leader has no flow. Part of the scene.

import { createSvg, Keyed, setAttribute, setBox, setName, setPosition, setText } from '../dom.js';
import { count, hue, keyRange } from '../format.js';
import { handleKeyOf } from '../model/cut.js';
import { fitting } from './measure.js';
import { partOf } from './scale.js';

/** @import { Interruption, Shard, State, View } from '../types.d.ts' */
/** @import { Geometry } from './geometry.js' */

/** The full height stands for at least this many requests, so that a single one does not look like a peak. */
const HEAT_MIN = 5;
/** The height of the title above the heat map. */
const TITLE = 16;
/** The room that the handle of the cut needs on one side, and with its note on the other. */
const [HANDLE_WIDTH, NOTE_WIDTH] = [18, 150];
/** With lower flows, the labels of a wall take the place of the throughput. */
const BESIDE_WALLS_FROM = 36;

export class KeySpace {
  /**
   * @param {SVGGElement} root
   * @param {SVGGElement} flowRoot
   */
  constructor(root, flowRoot) {
    this.root = root;
    this.flowRoot = flowRoot;
    this.title = createSvg('text', { class: 'soft' });
    const [asleep, heats, ranges] = [createSvg('g'), createSvg('g'), createSvg('g')];
    root.append(this.title, asleep, heats, ranges);
    this.heats = new Keyed(
      heats,
      (/** @type {Shard} */ shard) => shard.id,
      ({ id }) => ({
        element: createSvg('path', {
          class: 'heat',
          fill: `url(#heat-${hue(id)})`,
          'data-pick': `shard:${id}`,
        }),
      }),
    );
    this.ranges = new Keyed(
      ranges,
      (/** @type {Shard} */ shard) => shard.id,
      (shard) => new Range(shard),
    );
    this.sleepingRanges = new Keyed(
      asleep,
      (/** @type {View['sleepingRanges'][number]} */ run) => run.first,
      () => new SleepingRange(),
    );
    this.flows = new Keyed(
      flowRoot,
      (/** @type {Shard} */ shard) => shard.id,
      (shard) => new Flow(shard),
    );
  }

  /**
   * @param {View} view
   * @param {Geometry} geometry
   * @param {State} state
   */
  update(view, geometry, state) {
    const { selection, interruptions } = state;
    if (!geometry.size.hasBar) return;
    const { heat } = view.keySpace;
    const part = (/** @type {number} */ key) => partOf(view, key);
    const most = Math.max(HEAT_MIN, ...heat);
    const high = Math.max(0, geometry.heatH - (geometry.heatH > 3 * TITLE ? TITLE : 4));
    const hasTitle = geometry.heatH > 3 * TITLE;
    setText(this.title, hasTitle ? 'requests in the last second, by key' : '');
    setPosition(this.title, geometry.left, TITLE - 4);
    this.heats.update(view.shards, ({ element }, shard) =>
      setAttribute(element, 'd', barsOf(view, shard, geometry, high / most)),
    );
    const cut = handleKeyOf(state);
    this.ranges.update(view.shards, (drawn, shard) => {
      const from = geometry.key(part(shard.first));
      const box = { ...geometry.bar, x: from, w: geometry.key(part(shard.last + 1)) - from };
      drawn.draw(shard, box, geometry, {
        cutX:
          cut !== null && shard.first <= cut && cut <= shard.last ? geometry.key(part(cut)) : null,
        isPaused: isOnlyPaused(shard, interruptions, view.timeNs),
        isStarting: shard.lastLeader === null && view.incidents.length === 0,
      });
      const chosen = selection.kind === 'shard' && selection.id === shard.id;
      setAttribute(drawn.element, 'aria-pressed', String(chosen));
    });
    this.sleepingRanges.update(view.sleepingRanges, (drawn, { first, last, shards }) => {
      const from = geometry.key(part(first));
      const box = { ...geometry.bar, x: from, w: geometry.key(part(last + 1)) - from };
      drawn.draw(box, `${count(shards)} ${shards === 1 ? 'shard' : 'shards'} asleep`);
    });
    /** @type {Map<number, number>} */
    const led = new Map();
    for (const { leader } of view.shards) led.set(leader ?? 0, (led.get(leader ?? 0) ?? 0) + 1);
    /** @type {Map<number, number>} */
    const places = new Map();
    this.flows.update(view.shards, (drawn, shard) => {
      const { leader } = shard;
      drawn.element.classList.toggle(
        'shut',
        leader === null || shard.availability === 'unavailable',
      );
      // The flow of a shard without a leader fades where it was.
      if (leader === null) return;
      const place = places.get(leader) ?? 0;
      places.set(leader, place + 1);
      const all = led.get(leader) ?? 1;
      const key = [shard.first, shard.last, leader, place, all].join();
      if (key === drawn.drawn && geometry === drawn.fitted) return;
      [drawn.drawn, drawn.fitted] = [key, geometry];
      const ends = /** @type {const} */ ([part(shard.first), part(shard.last + 1)]);
      drawn.draw(geometry.flow(...ends, leader - 1, place, all));
    });
  }
}

/**
 * Whether a shard takes no writes, but only for the short pause of a split, a merge or a change of its leader.
 * @param {Shard} shard
 * @param {Interruption[]} interruptions
 * @param {number} nowNs
 */
function isOnlyPaused({ first, last, availability }, interruptions, nowNs) {
  if (availability === 'writable') return false;
  const current = interruptions.filter(
    (one) =>
      one.first <= last && first <= one.last && one.fromNs <= nowNs && nowNs <= (one.toNs ?? nowNs),
  );
  return current.length > 0 && current.every(({ kind }) => kind === 'pause');
}

/**
 * A bar for each part of the shard's keys.
 * @param {View} view
 * @param {Shard} shard
 * @param {Geometry} geometry
 * @param {number} scale pixels for one request
 */
function barsOf(view, shard, geometry, scale) {
  const { first, last, heat } = view.keySpace;
  const keys = (last - first + 1) / heat.length;
  const x = (/** @type {number} */ key) => geometry.key(partOf(view, key));
  const bottom = geometry.heatH;
  const end = Math.min(heat.length, Math.ceil((shard.last - first + 1) / keys));
  const bar = (
    /** @type {number} */ part,
    /** @type {number} */ from,
    /** @type {number} */ to,
  ) => {
    const high = (heat[part] ?? 0) * scale;
    if (high === 0) return '';
    const [left, right] = [(x(from) + 1).toFixed(1), (x(to) - 1).toFixed(1)];
    return `M${left} ${bottom}v${(-high).toFixed(1)}H${right}V${bottom}z`;
  };
  const begin = (shard.first - first) / keys;
  // With many shards, one may be smaller than a bucket of the heat map.
  if (shard.last - shard.first + 1 < keys)
    return bar(Math.floor(begin), shard.first, shard.last + 1);
  let d = '';
  for (let i = Math.ceil(begin); i < end; i += 1)
    d += bar(i, first + i * keys, first + (i + 1) * keys);
  return d;
}

/** A run of neighbouring shards that sleep. */
class SleepingRange {
  constructor() {
    this.bar = createSvg('rect', { class: 'bar', rx: 4 });
    this.text = createSvg('text', { class: 'soft', 'text-anchor': 'middle' });
    this.element = createSvg('g', { class: 'sleeping' }, this.bar, this.text);
  }

  /**
   * @param {import('./geometry.js').Box} box
   * @param {string} words
   */
  draw({ x, y, w, h }, words) {
    setBox(this.bar, { x: x + 0.5, y: y + 0.5, w: Math.max(1, w - 1.5), h: h - 1 });
    setPosition(this.text, x + w / 2, y + h / 2 + 4.5);
    setText(this.text, fitting([words], w - 12, 12));
  }
}

class Flow {
  /** @param {Shard} shard */
  constructor({ id }) {
    this.element = createSvg('path', { class: `flow ${hue(id)}`, fill: `url(#flow-${hue(id)})` });
    /** Keys, leader and place when it was last drawn. */
    this.drawn = '';
    /** @type {Geometry | null} */
    this.fitted = null;
  }

  /** @param {string} d */
  draw(d) {
    // The CSS property can be animated. The attribute is for browsers without `d` in CSS.
    this.element.setAttribute('d', d);
    this.element.style.setProperty('d', `path("${d}")`);
  }
}

/** The keys of a shard, which the reader can select, and how they are served. */
class Range {
  /** @param {Shard} shard */
  constructor(shard) {
    this.tap = createSvg('rect', { class: 'tap' });
    this.bar = createSvg('rect', { class: 'bar', rx: 4 });
    this.rate = createSvg('text', { class: 'soft' });
    this.shut = createSvg('path', { class: 'shut' });
    this.seen = '';
    this.element = createSvg('g', {
      class: `range ${hue(shard.id)}`,
      role: 'button',
      tabindex: -1,
      'data-pick': `shard:${shard.id}`,
    });
    this.element.append(this.tap, this.bar, this.shut, this.rate);
  }

  /**
   * @param {Shard} shard
   * @param {import('./geometry.js').Box} box
   * @param {Geometry} geometry
   * @param {{ cutX: number | null, isPaused: boolean, isStarting: boolean }} how
   */
  draw(shard, { x, y, w, h }, { flows, size, left, width }, { cutX, isPaused, isStarting }) {
    const { name, first, last, availability } = shard;
    const isShut = availability === 'unavailable' && !isPaused && !isStarting;
    // The note of the cut stands towards the middle of the scene.
    const isNoteRight = (cutX ?? 0) < (left + width) / 2 + 9;
    const before = cutX === null ? 0 : cutX - x - (isNoteRight ? HANDLE_WIDTH : NOTE_WIDTH);
    const after = cutX === null ? w : x + w - cutX - (isNoteRight ? NOTE_WIDTH : HANDLE_WIDTH);
    const isRight = after >= Math.min(before, NOTE_WIDTH);
    const room = size.hasWalls && flows.h < BESIDE_WALLS_FROM ? 0 : (isRight ? after : before) - 12;
    const words = fitting(serviceOf(shard, isShut, isPaused), room, 12, isShut);
    const seen = [x, y, w, h, first, last, isShut, isRight, words].join();
    if (seen === this.seen) return;
    this.seen = seen;
    setBox(this.tap, { x, y, w, h: flows.y - y + 16 });
    setBox(this.bar, { x: x + 0.5, y: y + 0.5, w: Math.max(1, w - 1.5), h: h - 1 });
    setText(this.rate, words);
    setPosition(this.rate, isRight ? x + w - 6 : x + 6, flows.y + 15);
    setAttribute(this.rate, 'text-anchor', isRight ? 'end' : 'start');
    this.rate.classList.toggle('bad', isShut);
    setAttribute(this.shut, 'd', isShut ? `M${x + 2} ${flows.y + 2.5}H${x + w - 3}` : null);
    const keys = `${name} ${keyRange(first, last)[0]}`;
    setName(this.element, keys, ...(isShut ? ['unavailable for writes'] : []));
  }
}

/**
 * How a shard serves its clients, from the longest wording to the shortest.
 * @type {(shard: Shard, isShut: boolean, isPaused: boolean) => string[]}
 */
function serviceOf({ handover, availability, starvedBy, opsPerSecond }, isShut, isPaused) {
  if (handover === 'frozen') return ['frozen for a merge', 'frozen', '✕'];
  if (isShut) return ['unavailable for writes', 'unavailable', '✕'];
  if (isPaused) return ['writes wait briefly', 'paused', '‖'];
  if (availability === 'unavailable') return ['electing its first leader', 'starting'];
  if (starvedBy) return [`all clients wait for ${starvedBy}`, 'no requests'];
  const rate = count(opsPerSecond);
  return [`${rate} ${rate === '1' ? 'request' : 'requests'}/s`, `${rate}/s`];
}
