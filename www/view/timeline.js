// The timeline: which keys could be written when, who led them, and the major events. Its cursor shows the time of the run, and moves it.

import { byId, createSvg, fieldOf, setAttribute, watchSize } from '../dom.js';
import { clock, hue, nodeName, span } from '../format.js';
import { html, render, repeat, svg } from '../vendor/lit-html.js';
import { widthOf } from './measure.js';
import { partOf, ticks } from './scale.js';
import { STRETCH, scaleOf } from './time-scale.js';

/** @import { Session } from '../session.js' */
/** @import { Store } from '../state.js' */
/** @import { Interruption, Mark, Shard, State, View } from '../types.d.ts' */
/** @import { Scale } from './time-scale.js' */

/** @typedef {Scale & { y(key: number): number }} Scales */
/** @typedef {Mark & { shift: number }} PlacedMark `shift` is the distance of its glyph from its line */
/** @typedef {{ text: string, left: number, right: number, middle: number }} GapLabel */

/** Room above the bands for marks, and below them for times. */
const [TOP, BOTTOM] = [14, 16];
/** If two marks or two leader names are closer than this, one is left out. */
const [MARK_WIDTH, LEADER_WIDTH] = [15, 22];
/** The minimum widths at which a gap shows its duration, and its full label. */
const [GAP_LABEL_WIDTH, GAP_SENTENCE_WIDTH] = [44, 160];
const GAP_WORDS = { outage: 'write outage', noLeader: 'unavailable', pause: 'pause' };
/** The minimum height for text. */
const TEXT_HEIGHT = 12;
/**
 * While the run plays, the timeline waits this multiple of its last drawing time between redraws, which caps its share
 * of each second.
 */
const REST = 12;
/** Times under the cursor's knob are left out. */
const KNOB_WIDTH = 22;
/** The choices of the time shown: 0 leaves it to the page, -1 is the whole run. */
/** @type {[string, number][]} */
const SPANS = [
  ['auto', 0],
  ['all', -1],
  ['10 s', 10e9],
  ['1 s', 1e9],
  ['200 ms', 200e6],
  ['50 ms', 50e6],
];
/** The minimum distance between two axis ticks. */
const TICK_WIDTH = 90;

export class Timeline {
  /**
   * @param {Store} store
   * @param {Session} session
   */
  constructor(store, session) {
    this.session = session;
    this.root = byId('timeline');
    this.cursor = /** @type {HTMLInputElement} */ (byId('cursor'));
    this.future = createSvg('rect', { class: 'future', y: TOP + 0.5 });
    this.notYet = createSvg('text', { class: 'not-yet' }, 'not yet');
    this.root.append(this.future, this.notYet);
    this.width = 0;
    /** Height of the key space. */
    this.height = 0;
    this.drawn = '';
    /** @type {Scale | null} */
    this.scale = null;
    this.restsUntilMs = 0;
    watchSize(this.root, ({ width, height }) => {
      this.width = Math.floor(width);
      this.height = Math.max(8, Math.floor(height) - TOP - BOTTOM);
      setAttribute(this.future, 'height', this.height - 1);
      setAttribute(this.notYet, 'y', TOP + this.height / 2 + 4);
      this.drawn = '';
      store.changed();
    });
    const select = byId('timeline-span');
    select.addEventListener('change', (event) =>
      store.set({ spanNs: Number(fieldOf(event).value) }),
    );
    render(
      SPANS.map(([word, ns]) => html`<option value=${ns}>${word}</option>`),
      select,
    );
    this.#followPointer();
  }

  /** Seeks the time under the pointer. The slider's own dragging would assume a linear scale. */
  #followPointer() {
    const { cursor } = this;
    /** The scale when the drag began. A seek can change it. */
    /** @type {Scale | null} */
    let scale = null;
    const seek = (/** @type {PointerEvent} */ { clientX, pointerId }) => {
      if (scale && cursor.hasPointerCapture(pointerId))
        this.session.playback.seek(scale.timeAt(clientX - this.root.getBoundingClientRect().left));
    };
    for (const type of ['mousedown', 'touchstart'])
      cursor.addEventListener(type, (event) => event.preventDefault(), { passive: false });
    cursor.addEventListener('pointerdown', (event) => {
      if (event.button !== 0) return;
      scale = this.scale;
      cursor.setPointerCapture(event.pointerId);
      cursor.focus({ preventScroll: true, focusVisible: false });
      seek(event);
    });
    cursor.addEventListener('pointermove', seek);
    // While it is dragged, some browsers move the slider anyway.
    cursor.addEventListener('lostpointercapture', () => {
      scale = null;
    });
    cursor.addEventListener(
      'input',
      () => scale ?? this.session.playback.seek(Number(cursor.value)),
    );
  }

  /** @param {State} state */
  update(state) {
    const { view, interruptions, marks, headNs } = state;
    if (!view || this.width === 0) return;
    const isResting = (state.playing || state.isServing) && performance.now() < this.restsUntilMs;
    const scale = isResting && this.scale ? this.scale : scaleOf(state, view.timeNs, this.width);
    this.#moveCursor(view.timeNs, scale);
    const now = Math.max(0, scale.x(view.timeNs));
    setAttribute(this.future, 'x', now.toFixed(1));
    setAttribute(this.future, 'width', Math.max(0, this.width - now - 1).toFixed(1));
    setAttribute(this.notYet, 'x', (scale.x(Math.max(headNs, view.timeNs)) + 12).toFixed(1));
    // Changes of less than a pixel cannot be seen.
    const { pixelNs } = scale;
    const drawn = [
      this.width,
      Math.round(Math.log(scale.to) * this.width),
      Math.round(scale.from / pixelNs),
      interruptions.map(({ fromNs, toNs }) => toNs ?? Math.round((headNs - fromNs) / pixelNs)),
      marks.at(-1)?.seq,
      marks.length,
      view.shards.map(({ rangeSinceNs }) => rangeSinceNs),
      view.sleepingRanges.length,
    ].join();
    if (isResting || drawn === this.drawn) return;
    [this.drawn, this.scale] = [drawn, scale];
    const startMs = performance.now();
    render(this.#draw(state, view, scale), this.root, { renderBefore: this.future });
    const endMs = performance.now();
    this.restsUntilMs = endMs + (endMs - startMs) * REST;
  }

  /**
   * @param {number} nowNs
   * @param {Scale} scale
   */
  #moveCursor(nowNs, scale) {
    const { cursor } = this;
    if (cursor.disabled) cursor.disabled = false;
    const [min, max] = [String(scale.from), String(scale.to)];
    if (cursor.min !== min) cursor.min = min;
    if (cursor.max !== max) cursor.max = max;
    if (Number(cursor.value) !== nowNs) cursor.value = String(nowNs);
    // The browser places the knob on a linear scale.
    const linearX = ((nowNs - scale.from) / (scale.to - scale.from)) * scale.width;
    cursor.style.setProperty('--shift', `${(scale.x(nowNs) - linearX).toFixed(1)}px`);
    setAttribute(cursor, 'aria-valuetext', clock(nowNs));
  }

  /**
   * @param {State} state
   * @param {View} view
   * @param {Scale} scale
   */
  #draw({ interruptions, marks, headNs }, view, scale) {
    const y = (/** @type {number} */ key) => TOP + partOf(view, key) * this.height;
    const scales = { ...scale, y };
    const endNs = Math.max(headNs, view.timeNs);
    const ranges = view.shards.flatMap(rangesOf);
    const { bands, outage, noLeader, pause } = pathsOf(interruptions, ranges, scales, endNs);
    const inside = marks.filter((m) => m.timeNs >= scale.from && m.timeNs <= scale.to);
    // Shards that sleep have no band.
    const isShown = (/** @type {Mark} */ { shard }) =>
      view.sleepingRanges.length === 0 || ranges.some((range) => range.shard === shard);
    const elections = inside.filter((m) => m.milestone?.kind === 'elected' && isShown(m));
    const labels = interruptions.flatMap(
      (one) => gapLabel(one, interruptions, scales, endNs) ?? [],
    );
    const seqOf = (/** @type {Mark} */ { seq }) => seq;
    return svg`
      <g class="bands">${[...bands].map(([shard, d]) => svg`<path class="band ${hue(shard)}" d=${d}></path>`)}</g>
      <g class="shut"><path class="readable hue-none" d=${pause}></path><path class="shut leaderless" d=${noLeader}></path><path class="shut" d=${outage}></path></g>
      <g class="ticks">${this.#drawTicks(scale, view.timeNs)}</g>
      <g class="marks">${repeat(withRoom(inside, scale), seqOf, (mark) => this.#drawMark(mark, scale, view))}</g>
      <g class="owners">${repeat(elections, seqOf, (mark) => this.#drawLeader(mark, elections, ranges, labels, scales, endNs))}</g>
      <g class="lengths">${labels.map(({ text, left, middle }) => svg`<text x=${left} y=${middle + 4}>${text}</text>`)}</g>`;
  }

  /**
   * @param {Scale} scale
   * @param {number} nowNs
   */
  #drawTicks({ from, to, width, pixelNs, stretched, x }, nowNs) {
    const y = TOP + this.height;
    const brackets = stretched.map(([a, b]) => {
      const isFree = Math.abs((x(a) + x(b)) / 2 - x(nowNs)) > TICK_WIDTH / 2;
      const text = isFree && x(b) - x(a) > TICK_WIDTH ? `zoomed in ${STRETCH}×` : '';
      return svg`<path class="axis" d="M${x(a)} ${y}v3H${x(b)}v-3"></path>
        <text x=${(x(a) + x(b)) / 2} y=${y + 14} text-anchor="middle">${text}</text>`;
    });
    // Where time is condensed, ticks would run into each other.
    let freeX = 0;
    const times = ticks(from, to, Math.min(width, (to - from) / pixelNs) / TICK_WIDTH).map(
      ({ ns, text }) => {
        if (x(ns) < freeX) return [];
        freeX = x(ns) + TICK_WIDTH / 2;
        const isCovered =
          Math.abs(x(ns) - x(nowNs)) < KNOB_WIDTH ||
          stretched.some(([a, b]) => Math.abs(x(ns) - (x(a) + x(b)) / 2) < TICK_WIDTH * 0.6);
        return svg`<g transform="translate(${x(ns)} ${y})">
        <path class="axis" d="M0 0V3"></path>
        <text y="12" text-anchor=${anchorAt(x(ns), width, 24)}>${isCovered ? '' : text}</text>
      </g>`;
      },
    );
    return [brackets, times];
  }

  /**
   * @param {PlacedMark} mark
   * @param {Scale} scale
   * @param {View} view
   */
  #drawMark({ seq, name, glyph, text: own, timeNs, isFault, shift }, { x, width }, { incidents }) {
    // One command can cut many links. Its incident names them together.
    const links = incidents.find(
      ({ atNs, fault }) => atNs === timeNs && ['links', 'isolation'].includes(fault.kind),
    );
    const text = (name.startsWith('link_') && links?.text) || own;
    const kind = name === 'phase_completed' ? 'phase' : isFault ? 'fault' : '';
    // Its causes are listed under Events.
    const explain = () => this.session.playback.explain(seq);
    return svg`<g class="mark ${kind}" transform="translate(${x(timeNs)} 0)" @click=${explain}>
      <title>${clock(timeNs)} ${text}</title>
      <path d="M0 ${TOP}v${this.height}"></path>
      <text x=${shift} y="11" text-anchor=${anchorAt(x(timeNs), width, 8)}>${glyph}</text>
      <rect class="tap" x=${shift - 9} width="18" height=${TOP}></rect>
    </g>`;
  }

  /**
   * Who led a shard from a moment on.
   * @param {Mark} mark
   * @param {Mark[]} elections
   * @param {HeldRange[]} ranges
   * @param {GapLabel[]} labels
   * @param {Scales} scales
   * @param {number} endNs of the run so far
   */
  #drawLeader({ seq, shard, node, text, timeNs }, elections, ranges, labels, { x, y }, endNs) {
    const keys = ranges.findLast((range) => range.shard === shard && range.fromNs <= timeNs);
    const [top, bottom] = keys ? [y(keys.first), y(keys.last + 1)] : [TOP, TOP + this.height];
    const height = bottom - top;
    const next = elections.find((m) => m.shard === shard && m.seq > seq);
    const hidesName = (/** @type {GapLabel} */ { left, right, middle }) =>
      Math.abs(middle - (top + bottom) / 2) < TEXT_HEIGHT &&
      left < x(timeNs) + LEADER_WIDTH &&
      x(timeNs) < right;
    const isCrowded = labels.some(hidesName) || x(next?.timeNs ?? endNs) - x(timeNs) < LEADER_WIDTH;
    return svg`<g class=${hue(shard)} transform="translate(${x(timeNs)} ${top})">
      <title>${clock(timeNs)} ${text}</title>
      <path class="lead" d="M0 0V${height}"></path>
      <text class="owner" x="4" y=${height / 2 + 3.5}>${isCrowded || height < TEXT_HEIGHT ? '' : nodeName(node)}</text>
    </g>`;
  }
}

/**
 * @param {Interruption} one
 * @param {Interruption[]} all
 * @param {Scales} scales
 * @param {number} endNs of the run so far
 * @returns {GapLabel | null} null if there is no room
 */
function gapLabel({ kind, fromNs, toNs, first, last }, all, { x, y }, endNs) {
  const untilNs = toNs ?? endNs;
  const covers = (/** @type {Interruption} */ other) =>
    other.kind === 'outage' &&
    other.first <= last &&
    first <= other.last &&
    (other.toNs ?? endNs) > fromNs;
  // The label of an inferred interruption must end before the next outage.
  const roomNs = Math.min(
    untilNs,
    ...(kind === 'outage' ? [] : all.filter(covers)).map((other) => other.fromNs),
  );
  const left = Math.max(0, x(fromNs));
  const [width, height] = [x(roomNs) - left, y(last + 1) - y(first)];
  const hasWords = width > GAP_SENTENCE_WIDTH;
  if (width <= GAP_LABEL_WIDTH || height < TEXT_HEIGHT) return null;
  const text = `${hasWords ? `${GAP_WORDS[kind]}: ` : ''}${span(untilNs - fromNs)}`;
  const right = left + (hasWords ? GAP_SENTENCE_WIDTH : GAP_LABEL_WIDTH);
  return { text, left: left + 8, right, middle: y(first) + height / 2 };
}

/** @typedef {Shard['formerRanges'][number]} HeldRange the keys that a shard held for some time */

/**
 * @param {Shard} shard
 * @returns {HeldRange[]}
 */
function rangesOf({ id, first, last, rangeSinceNs, formerRanges }) {
  return [
    ...formerRanges,
    { shard: id, first, last, fromNs: rangeSinceNs, toNs: Number.POSITIVE_INFINITY },
  ];
}

/**
 * The paths of the shards' bands, and of each kind of interruption.
 * @param {Interruption[]} interruptions
 * @param {HeldRange[]} ranges
 * @param {Scales} scales
 * @param {number} runEndNs how far the run has come; an interruption that lasts is drawn only up to there
 */
function pathsOf(interruptions, ranges, { x, y, from: startNs, to: endNs }, runEndNs) {
  const box = (
    /** @type {number} */ a,
    /** @type {number} */ b,
    /** @type {[number, number]} */ keys,
  ) => {
    const [left, right] = [x(Math.max(a, startNs)), x(Math.min(b, endNs))];
    if (right <= left) return '';
    const [top, bottom] = [y(keys[0]), y(keys[1] + 1)];
    return `M${left} ${top}H${Math.max(right, left + 1.5)}V${bottom}H${left}z`;
  };
  /** @type {Map<number, string>} */
  const bands = new Map();
  for (const { shard, first, last, fromNs, toNs } of ranges)
    bands.set(shard, (bands.get(shard) ?? '') + box(fromNs, toNs, [first, last]));
  const gaps = { outage: '', noLeader: '', pause: '' };
  for (const { kind, fromNs, toNs, first, last } of interruptions)
    gaps[kind] += box(fromNs, toNs ?? runEndNs, [first, last]);
  return { bands, ...gaps };
}

/**
 * The marks that fit: of two that would overlap, the one with the higher rank. A fault gives way only to another fault;
 * beside any other mark, its glyph moves aside.
 * @param {Mark[]} marks
 * @param {Scale} scale
 */
function withRoom(marks, scale) {
  /** @type {(PlacedMark & { left: number, right: number })[]} */
  const taken = [];
  for (const mark of marks.filter((m) => m.rank > 0).sort((a, b) => b.rank - a.rank)) {
    const [x, w] = [scale.x(mark.timeNs), Math.max(MARK_WIDTH, widthOf(mark.glyph, 11, true) + 3)];
    const own = x - w * { start: 0, middle: 0.5, end: 1 }[anchorAt(x, scale.width, 8)];
    const blockerAt = (/** @type {number} */ left) =>
      taken.find((other) => other.left < left + w && left < other.right);
    const blocker = blockerAt(own);
    const movesAside = mark.milestone?.kind === 'fault' && blocker?.milestone?.kind !== 'fault';
    const aside = blocker && movesAside ? [blocker.right, blocker.left - w - 1] : [];
    const fits = (/** @type {number} */ left) => left >= 0 && left + w <= scale.width;
    const left = [own, ...aside.filter(fits)].find((it) => !blockerAt(it));
    if (left !== undefined) taken.push({ ...mark, shift: left - own, left, right: left + w });
  }
  return taken.sort((a, b) => a.timeNs - b.timeNs);
}

/**
 * Keeps text at either end of the timeline inside it.
 * @param {number} x
 * @param {number} width
 * @param {number} half about half of the text
 */
function anchorAt(x, width, half) {
  return x < half ? 'start' : x > width - half ? 'end' : 'middle';
}
