// The key space: one bar with the shards to scale, the load of the keys above it, and below it a flow from each shard to its leader. A shard
// without a leader has no flow. Part of the scene.

import { createSvg, Keyed, setAttribute, setBox, setName, setPosition, setText } from '../dom.js';
import { count, hue, keyRange } from '../format.js';
import { shardLetter } from '../model/selection.js';
import { fitting, widthOf } from './measure.js';
import { partOf } from './scale.js';

/** @import { Interruption, Shard, State, View } from '../types.d.ts' */
/** @import { Geometry } from './geometry.js' */

/** The full height stands for at least this many requests, so that a single one does not look like a peak. */
const HEAT_MIN = 5;
/** The height of the title above the heat map. */
const TITLE = 16;
/** The minimum width at which a range shows more than its name. */
const DETAILS_WIDTH = 70;

export class KeySpace {
  /**
   * @param {SVGGElement} root
   * @param {SVGGElement} flowRoot
   */
  constructor(root, flowRoot) {
    this.root = root;
    this.flowRoot = flowRoot;
    this.title = createSvg('text', { class: 'soft' });
    const [asleep, ranges] = [createSvg('g'), createSvg('g')];
    root.append(this.title, asleep, ranges);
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
  update(view, geometry, { selection, isDetailed, interruptions }) {
    if (!geometry.size.hasBar) return;
    const { heat } = view.keySpace;
    const part = (/** @type {number} */ key) => partOf(view, key);
    const most = Math.max(HEAT_MIN, ...heat);
    const high = Math.max(0, geometry.heatH - (geometry.heatH > 3 * TITLE ? TITLE : 4));
    const hasTitle = geometry.heatH > 3 * TITLE;
    setText(this.title, hasTitle ? 'requests in the last second, by key' : '');
    setPosition(this.title, geometry.left, TITLE - 4);
    this.ranges.update(view.shards, (drawn, shard) => {
      const from = geometry.key(part(shard.first));
      const box = { ...geometry.bar, x: from, w: geometry.key(part(shard.last + 1)) - from };
      const isPaused = isOnlyPaused(shard, interruptions, view.timeNs);
      drawn.draw(shard, box, geometry.heatH, {
        alone: view.shards.length === 1,
        isDetailed,
        isPaused,
        isStarting: shard.lastLeader === null && view.incidents.length === 0,
      });
      drawn.drawHeat(barsOf(view, shard, geometry, high / most));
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
  const bottom = geometry.bar.y;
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

class Range {
  /** @param {Shard} shard */
  constructor(shard) {
    this.heat = createSvg('path', { class: 'heat', fill: `url(#heat-${hue(shard.id)})` });
    this.tap = createSvg('rect', { class: 'tap' });
    this.bar = createSvg('rect', { class: 'bar', rx: 4 });
    this.name = createSvg('text', { class: 'name' }, shard.name);
    this.keys = createSvg('text', { class: 'soft' });
    this.rate = createSvg('text', { class: 'soft', 'text-anchor': 'end' });
    this.shut = createSvg('path', { class: 'shut' });
    this.seen = '';
    this.element = createSvg('g', {
      class: `range ${hue(shard.id)}`,
      role: 'button',
      tabindex: -1,
      'data-pick': `shard:${shard.id}`,
    });
    this.element.append(this.tap, this.heat, this.bar, this.shut);
    // The spaces separate the words for assistive technology.
    this.element.append(this.name, ' ', this.keys, ' ', this.rate);
  }

  /**
   * @param {Shard} shard
   * @param {import('./geometry.js').Box} box
   * @param {number} high of the heat above it
   * @param {{ alone: boolean, isDetailed: boolean, isPaused: boolean, isStarting: boolean }} how
   */
  draw(shard, box, high, { alone, isDetailed, isPaused, isStarting }) {
    const { name, first, last, availability } = shard;
    const { x, y, w, h } = box;
    // Only wide ranges show their load, which changes all the time.
    const details = w > DETAILS_WIDTH ? [shard.opsPerSecond, shard.version, shard.confVer] : [];
    const facts = [first, last, availability, shard.handover, shard.starvedBy, details];
    const seen = [x, y, w, h, high, alone, isDetailed, isPaused, isStarting, facts].join();
    if (seen === this.seen) return;
    this.seen = seen;
    setBox(this.tap, { x, y: y - high, w, h: h + high });
    setBox(this.bar, { x: x + 0.5, y: y + 0.5, w: Math.max(1, w - 1.5), h: h - 1 });
    const [keys, shortKeys] = keyRange(first, last);
    const middle = y + h / 2 + 4.5;
    // The most important text gets its room first.
    let room = w - 20;
    const write = (/** @type {SVGElement} */ text, /** @type {string[]} */ ...choices) => {
      const said = fitting(choices, room, 12, text.classList.contains('bad'));
      setText(text, said);
      room -= said ? widthOf(said, 12, true) + 8 : 0;
    };
    // A narrow range has room only for its letter.
    const hasName = widthOf(name, 13, true) <= room;
    const title = hasName ? name : fitting([shardLetter(shard.id)], w - 4, 13, true);
    const titleW = widthOf(title, 13, true);
    room = hasName ? room - titleW - 8 : 0;
    setText(this.name, title);
    setPosition(this.name, hasName ? x + 10 : x + (w - titleW) / 2, middle);
    const shut = availability === 'unavailable' && !isPaused && !isStarting;
    const rate = count(shard.opsPerSecond);
    const epoch = `epoch ${shard.version}.${shard.confVer} · ${rate} requests/s`;
    const left = x + 18 + titleW;
    setPosition(this.rate, x + w - 10, middle);
    this.rate.classList.toggle('bad', shut);
    const ranges = [
      `${keys}. A shard is a range of keys; this one holds them all.`,
      `${keys}. A shard is a range of keys.`,
    ];
    const waits = shard.starvedBy ? `all clients wait for ${shard.starvedBy}` : '';
    // The keys matter more than the load.
    const reserved = widthOf(shortKeys, 12) + 8;
    room -= reserved;
    if (shard.handover === 'frozen') write(this.rate, 'frozen for a merge', 'frozen', '✕');
    else if (shut) write(this.rate, 'unavailable for writes', 'unavailable', '✕');
    else if (isStarting && availability === 'unavailable')
      write(this.rate, 'electing its first leader', 'starting');
    else if (isPaused) write(this.rate, 'writes wait briefly', 'paused', '‖');
    else if (waits) write(this.rate, waits, 'no requests');
    else
      write(
        this.rate,
        ...(isDetailed ? [epoch] : []),
        `${rate} ${rate === '1' ? 'request' : 'requests'}/s`,
        `${rate}/s`,
      );
    room += reserved;
    // The middle of the only shard is kept free for the note about the split.
    if (alone) room = Math.min(room, w / 2 - left + x - 8);
    write(this.keys, ...(alone && !isDetailed ? ranges : []), keys, shortKeys);
    setPosition(this.keys, left, middle);
    setAttribute(this.shut, 'd', shut ? `M${x + 2} ${y + h + 4}H${x + w - 3}` : null);
    setName(this.element, '', name, keys, ...(shut ? ['unavailable for writes'] : []));
  }

  /** @param {string} d */
  drawHeat(d) {
    setAttribute(this.heat, 'd', d);
  }
}
