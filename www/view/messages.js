// The messages in flight. Each is a dot that moves along a curve in virtual time. At high speeds, a dot would arrive
// within a frame. Then the width of the curve shows the traffic, and swells with each heartbeat. Part of the scene.

import { createSvg, setAttribute } from '../dom.js';
import { hue } from '../format.js';
import { nodeAtEnd } from '../model/selection.js';
import { along, pathOf } from './geometry.js';

/** @import { Message, State, View } from '../types.d.ts' */
/** @import { Curve, Geometry, Point } from './geometry.js' */

/** @type {Record<Message['kind'], string>} */
export const LETTERS = {
  vote: 'V',
  pre_vote: 'P',
  append: 'A',
  heartbeat: 'H',
  snapshot: 'S',
  transfer: 'T',
  write: 'W',
  read: 'R',
  read_index: 'I',
  placement: 'D',
};

/** The highest speed at which dots are drawn instead of widths. */
const DOTS_UP_TO = 0.12;
/** Frames after which an empty curve begins to fade, has faded, and is removed. A CSS transition would need frames of its own. */
const [FADES_FROM, FADED, LINGER] = [4, 14, 40];
/** The position of a dot on its curve with reduced motion: after the middle, so that dots of both directions do not overlap. */
const STILL_AT = 0.62;
/** With reduced motion, a lettered dot takes the first of these positions that is `DOT_GAP` pixels from the other dots. */
const [STILL_PLACES, DOT_GAP] = [[STILL_AT, 0.5, 0.74, 0.38, 0.86, 0.26, 0.14], 16];
/** How far a paused dot may move along its way to find a free place, the nearest first. */
const SHIFTS = Array.from({ length: 25 }, (_, i) => (i % 2 ? i + 1 : -i) / 50);
/** The smoothing factor: the fraction of its weight that a curve keeps from the last frame. */
const MEMORY = 0.92;
/** Smaller changes of a curve's width cannot be seen, and each one costs a repaint. */
const WIDTH_STEP = 0.8;
/** How long the curve of a heartbeat swells, and how long a delayed message takes for the parts of its way. */
const [BEAT_NS, HOP_NS] = [120e6, 3e6];

/** @typedef {Pick<Message, 'shard' | 'from' | 'to'>} Way */

export class Messages {
  /**
   * @param {SVGGElement} arcRoot
   * @param {SVGGElement} dotRoot
   */
  constructor(arcRoot, dotRoot) {
    this.arcRoot = arcRoot;
    this.dotRoot = dotRoot;
    /** @type {Map<number, Dot>} */
    this.dots = new Map();
    /** @type {Map<string, Arc>} */
    this.arcs = new Map();
    /** @type {View | null} */
    this.seen = null;
    /** @type {Geometry | null} */
    this.fitted = null;
  }

  /**
   * @param {State} state
   * @param {View} view
   * @param {Geometry} geometry
   * @param {(row: number) => boolean} isRowVisible whether a row can be seen
   * @param {number[]} [open] the messages of the open call; all others recede
   */
  update(state, view, geometry, isRowVisible, open) {
    const showsWidths = state.playing && state.speed > DOTS_UP_TO;
    if (view !== this.seen || geometry !== this.fitted)
      this.#follow(view, geometry, showsWidths, isRowVisible, state);
    const { kind, id: chosen, node } = state.selection;
    const link = kind === 'link' ? `n${node}>n${chosen}` : '';
    for (const arc of this.arcs.values()) {
      arc.dotCount = 0;
      arc.chosen = arc.link === link;
    }
    const isMoving = state.playing || state.isServing;
    // A reader who pauses to open a message must be able to reach each dot.
    const spreads = state.reducedMotion ? state.isDetailed : geometry.size.isPaper && !isMoving;
    const taken = spreads ? [] : null;
    for (const [id, dot] of this.dots) {
      // labels.js shows the losses that the engine reports.
      if (dot.hasEnded(state.drawnNs, isMoving) || (dot.lost && state.sceneDetails)) {
        dot.remove();
        this.dots.delete(id);
        continue;
      }
      const isChosen = kind === 'message' && id === chosen;
      dot.recedes = open !== undefined && !open.includes(id);
      if (showsWidths) dot.remove();
      else dot.draw(this.dotRoot, state, isChosen, taken);
      dot.arc.dotCount += 1;
      dot.arc.chosen ||= isChosen;
    }
    for (const [key, arc] of this.arcs) {
      arc.draw(showsWidths);
      if (arc.emptyFrames > LINGER || (!isMoving && arc.dotCount === 0)) {
        arc.element.remove();
        this.arcs.delete(key);
      }
    }
  }

  /**
   * Adds the messages that are new in a view, and marks those that are gone.
   * @param {View} view
   * @param {Geometry} geometry
   * @param {boolean} showsWidths
   * @param {(row: number) => boolean} isRowVisible
   * @param {State} state
   */
  #follow(view, geometry, showsWidths, isRowVisible, state) {
    const back = this.seen !== null && view.timeNs < this.seen.timeNs;
    this.seen = view;
    const refit = geometry !== this.fitted;
    this.fitted = geometry;
    if (refit || back) this.#clear();
    const now = new Set();
    for (const message of view.messages) {
      now.add(message.id);
      const known = this.dots.get(message.id);
      const row = Math.max(0, geometry.rowOf(message.shard));
      if (known) known.message = message;
      else if (!isReport(message, view, state)) {
        const arc = isRowVisible(row) && this.#arcOf(message, view, geometry);
        if (arc) this.dots.set(message.id, new Dot(message, arc));
      }
    }
    for (const arc of this.arcs.values()) arc.beat = 0;
    for (const { shard, node, leader, leaderHeardNs } of showsWidths && geometry.showsAllRows
      ? view.replicas
      : []) {
      const beat =
        leader === null || leader === node ? 0 : 1 - (leaderHeardNs ?? BEAT_NS) / BEAT_NS;
      const arc =
        beat > 0 && this.#arcOf({ shard, from: `n${leader ?? 0}`, to: `n${node}` }, view, geometry);
      if (arc) arc.beat = beat;
    }
    for (const [id, dot] of this.dots) {
      if (!now.has(id)) dot.end(view.timeNs, showsWidths);
    }
  }

  /** Makes the next update redraw everything, for rows that have scrolled into view. */
  redraw() {
    this.fitted = null;
  }

  #clear() {
    for (const dot of this.dots.values()) dot.remove();
    for (const arc of this.arcs.values()) arc.element.remove();
    this.dots.clear();
    this.arcs.clear();
  }

  /**
   * @param {Way} way
   * @param {View} view
   * @param {Geometry} geometry
   */
  #arcOf(way, view, geometry) {
    const key = `${way.shard}:${way.from}>${way.to}`;
    const curve = !this.arcs.has(key) && curveOf(way, view, geometry);
    if (curve) {
      const arc = new Arc(way, curve, view);
      this.arcs.set(key, arc);
      this.arcRoot.append(arc.element);
    }
    return this.arcs.get(key);
  }
}

/**
 * The curve of a message; `null` for one between a node and a queued client, or if its end is not drawn.
 * @param {Way} way
 * @param {View} view
 * @param {Geometry} geometry
 * @returns {Curve | null}
 */
export function curveOf({ shard, from, to }, view, geometry) {
  const [a, b] = [nodeAtEnd(view, from), nodeAtEnd(view, to)];
  if (a && b) return geometry.hop(a - 1, b - 1, Math.max(0, geometry.rowOf(shard)));
  if (from !== 'placement' && to !== 'placement')
    return a || b ? geometry.call((a || b) - 1, Number((a ? to : from).slice(1)), !a) : null;
  if (!geometry.size.hasPlacement) return null;
  return a || b ? geometry.order((a || b) - 1, !a) : geometry.lookup(to === 'placement');
}

/**
 * Whether a message belongs to a node's regular report to placement. These would never let the scene rest.
 * @type {(way: Way & { id: number }, view: View, state: State) => boolean}
 */
export function isReport({ id, shard, from, to }, view, { sceneDetails }) {
  const isOrder = shard !== null || sceneDetails?.orders.some(([order]) => order === id);
  return (
    !isOrder && [from, to].includes('placement') && nodeAtEnd(view, from) + nodeAtEnd(view, to) > 0
  );
}

/** @type {(message: Message, state: State) => boolean} */
export const isWaiting = ({ id, dueNs }, { sceneDetails }) =>
  dueNs === null || Boolean(sceneDetails?.delayed.includes(id));

/**
 * How much of its way a message is drawn to have travelled, 0 to 1. A delayed one waits halfway.
 * @param {Message} message
 * @param {State} state
 */
export function progressOf(message, state) {
  if (state.reducedMotion) return STILL_AT;
  const [goneNs, leftNs] = [
    state.drawnNs - message.sentNs,
    (message.dueNs ?? Number.MAX_VALUE) - state.drawnNs,
  ];
  const part = isWaiting(message, state)
    ? Math.max(0.12, Math.min(0.5, goneNs / HOP_NS), 1 - leftNs / HOP_NS)
    : goneNs / Math.max(1, goneNs + leftNs);
  return Math.min(1, Math.max(0, part));
}

class Arc {
  /**
   * @param {Way} message
   * @param {Curve} curve
   * @param {View} view
   */
  constructor(message, curve, view) {
    this.curve = curve;
    this.dotCount = 0;
    this.link = `${message.from}>${message.to}`;
    this.chosen = false;
    this.emptyFrames = 0;
    this.weight = 0;
    /** 1 when a heartbeat has just arrived, and soon 0. */
    this.beat = 0;
    this.width = 0;
    /** Cached, because reading it from the DOM is slower, and there may be hundreds of curves. */
    this.hue = hue(message.shard);
    this.drawn = '';
    this.line = createSvg('path', { class: 'line', d: pathOf(curve) });
    const end = along(curve, 1);
    const near = along(curve, 0.94);
    const turn = (Math.atan2(end.y - near.y, end.x - near.x) * 180) / Math.PI;
    const transform = `translate(${end.x.toFixed(1)} ${end.y.toFixed(1)}) rotate(${turn.toFixed(1)})`;
    this.arrow = createSvg('path', { class: 'arrow', d: 'M0 0-7-3.5V3.5z', transform });
    this.element = createSvg('g', {}, this.line, this.arrow);
    const link = [message.from, message.to].map((end) => nodeAtEnd(view, end));
    const reach = { class: 'reach', d: pathOf(curve), 'data-pick': `link:${link.join('-')}` };
    // For pointers only: with the keyboard, links are selected in the inspector of their node.
    if (link[0] && link[1]) this.element.append(createSvg('path', reach));
  }

  /** @param {boolean} showsWidths */
  draw(showsWidths) {
    this.emptyFrames = this.dotCount + this.beat > 0 ? 0 : this.emptyFrames + 1;
    this.weight = this.weight * MEMORY + this.dotCount * (1 - MEMORY);
    const width = showsWidths ? 1 + Math.min(7, Math.max(this.weight * 5, this.beat * 4)) : 1.2;
    if (!showsWidths || Math.abs(width - this.width) >= WIDTH_STEP) this.width = width;
    const left = (FADED - this.emptyFrames) / (FADED - FADES_FROM);
    const opacity = showsWidths || this.chosen ? 1 : Math.min(1, Math.max(0, left));
    const look = `arc ${this.hue}${showsWidths ? ' wide' : ''}${this.chosen ? ' chosen' : ''}`;
    const drawn = `${look} ${this.width} ${opacity}`;
    if (drawn === this.drawn) return;
    this.drawn = drawn;
    setAttribute(this.element, 'class', look);
    setAttribute(this.line, 'stroke-width', this.width.toFixed(1));
    setAttribute(this.line, 'opacity', opacity.toFixed(1));
  }
}

class Dot {
  /**
   * @param {Message} message
   * @param {Arc} arc
   */
  constructor(message, arc) {
    this.message = message;
    this.arc = arc;
    this.lost = false;
    this.arrived = false;
    this.recedes = false;
    /** Created when it is first drawn, which never happens at high speeds. */
    /** @type {SVGGElement | null} */
    this.element = null;
  }

  #make() {
    const { message } = this;
    const { kind, reply, ok } = message;
    const isSnapshot = kind === 'snapshot' && !reply;
    const body = isSnapshot
      ? createSvg('rect', { x: -10, y: -10, width: 20, height: 20, rx: 5 })
      : createSvg('circle', { r: 9 });
    const letter = reply ? (ok ? '+' : '−') : LETTERS[kind];
    const label = describeMessage(message);
    return createSvg(
      'g',
      { tabindex: -1, role: 'button', 'data-pick': `message:${message.id}`, 'aria-label': label },
      createSvg('circle', { class: 'tap', r: 13 }),
      createSvg(
        'g',
        { class: 'shape' },
        body,
        createSvg('text', { 'text-anchor': 'middle', y: 3.6 }, letter),
      ),
      createSvg('path', { class: 'pause', d: 'M-10-5v10M10-5v10' }),
      createSvg('title', {}, label),
    );
  }

  remove() {
    this.element?.remove();
    this.element = null;
  }

  /**
   * The message is no longer in flight: it arrived or was lost.
   * @param {number} timeNs
   * @param {boolean} showsWidths
   */
  end(timeNs, showsWidths) {
    const { dueNs } = this.message;
    if (showsWidths || dueNs === null || dueNs <= timeNs) this.arrived = true;
    else this.lost = true;
  }

  /**
   * @param {number} drawnNs
   * @param {boolean} playing
   */
  hasEnded(drawnNs, playing) {
    const due = this.message.dueNs ?? Number.POSITIVE_INFINITY;
    return (this.arrived || this.lost) && (drawnNs >= due || !playing);
  }

  /**
   * @param {SVGGElement} root
   * @param {State} state
   * @param {boolean} chosen
   * @param {Point[] | null} taken the places of the dots drawn before, if this one must avoid them
   */
  draw(root, state, chosen, taken) {
    const { shard, reply, ok } = this.message;
    const { curve } = this.arc;
    const part = progressOf(this.message, state);
    const places = state.reducedMotion ? STILL_PLACES : SHIFTS.map((shift) => part + shift);
    const { x, y } = (taken && freePlace(curve, places, taken)) ?? along(curve, part);
    taken?.push({ x, y });
    if (!this.element) {
      this.element = this.#make();
      root.append(this.element);
    }
    this.element.setAttribute('transform', `translate(${x.toFixed(1)} ${y.toFixed(1)})`);
    const states = [reply ? 'reply' : 'request'];
    if (reply && !ok) states.push('refused');
    if (isWaiting(this.message, state)) states.push('waiting');
    if (this.lost) states.push('lost');
    if (this.recedes) states.push('receded');
    if (chosen) states.push('chosen');
    setAttribute(this.element, 'class', `dot ${hue(shard)} ${states.join(' ')}`);
    setAttribute(this.element, 'aria-pressed', String(chosen));
  }
}

/** @type {(curve: Curve, parts: number[], taken: Point[]) => Point | undefined} */
const freePlace = (curve, parts, taken) =>
  parts
    .filter((part) => part >= 0 && part <= 1)
    .map((part) => along(curve, part))
    .find(({ x, y }) => taken.every((it) => Math.hypot(it.x - x, it.y - y) >= DOT_GAP));

/** @param {Message} message */
function describeMessage({ kind, reply, ok, from, to, summary }) {
  const word = kind.replace('_', '-');
  const what = reply ? `${word} ${ok ? 'accepted' : 'refused'}` : word;
  return `${what}, ${from} to ${to}: ${summary}`;
}
