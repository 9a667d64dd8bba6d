// The period that the Messages panel shows: it zooms from microseconds to the whole run, and moves between the start and the present.

import { fieldOf } from '../dom.js';
import { span } from '../format.js';
import { html } from '../vendor/lit-html.js';

/** The spans that the list offers, and the default. */
const [SPANS_NS, SPAN_NS] = [[50e3, 1e6, 5e6, 10e6, 20e6, 50e6, 200e6, 1e9, 5e9, Infinity], 20e6];
const SPAN_MIN_NS = 10e3;
/** The wheel distance, in pixels, that doubles the span. */
const WHEEL_PIXELS = 200;
/** A shorter pointer movement counts as a click. */
const DRAG_PIXELS = 4;

export class TimeWindow {
  /** @param {() => void} onChange */
  constructor(onChange) {
    this.onChange = onChange;
    this.nowNs = 0;
    this.spanNs = SPAN_NS;
    /** Where the period ends; `Infinity` at the present. */
    this.endNs = Infinity;
  }

  get toNs() {
    return Math.round(Math.min(this.nowNs, Math.max(this.endNs, this.spanNs)));
  }

  get fromNs() {
    return Math.round(Math.max(0, this.toNs - this.spanNs));
  }

  /**
   * Moves the end of the period to the new present.
   * @param {number} nowNs
   */
  follow(nowNs) {
    this.nowNs = nowNs;
    this.show(this.spanNs, Infinity);
  }

  /**
   * @param {number} spanNs
   * @param {number} endNs
   */
  show(spanNs, endNs) {
    [this.spanNs, this.endNs] = [Math.max(SPAN_MIN_NS, spanNs), endNs];
    this.onChange();
  }

  /** @param {number} part of the length; negative towards the start */
  move(part) {
    this.show(this.spanNs, this.toNs + part * (this.toNs - this.fromNs));
  }

  /**
   * @param {number} factor by which the length grows
   * @param {number} fixed the part of the width at which the time stays the same
   */
  zoom(factor, fixed) {
    const beforeNs = this.toNs - this.fromNs;
    const afterNs = Math.max(SPAN_MIN_NS, beforeNs * factor);
    this.show(
      afterNs < this.nowNs ? afterNs : Infinity,
      this.toNs + (afterNs - beforeNs) * (1 - fixed),
    );
  }

  /**
   * Zooms on the wheel, and pans on a drag.
   * @param {HTMLElement} picture
   * @param {() => number} width of its time axis
   */
  attach(picture, width) {
    const turn = (/** @type {WheelEvent} */ event) => {
      event.preventDefault();
      const { deltaX, deltaY, clientX } = event;
      const part = Math.min(1, (clientX - picture.getBoundingClientRect().left) / width());
      if (Math.abs(deltaX) > Math.abs(deltaY)) this.move(deltaX / width());
      else this.zoom(2 ** (deltaY / WHEEL_PIXELS), part);
    };
    picture.addEventListener('wheel', turn, { passive: false });
    /** @type {number | null} */
    let lastX = null;
    picture.addEventListener('pointerdown', ({ clientX }) => {
      lastX = clientX;
    });
    picture.addEventListener('pointermove', ({ buttons, clientX, pointerId }) => {
      if (buttons === 0) lastX = null;
      if (lastX === null || Math.abs(clientX - lastX) < DRAG_PIXELS) return;
      // Capture the pointer, so that the drag does not end in a click on a message.
      picture.setPointerCapture(pointerId);
      this.move((lastX - clientX) / width());
      lastX = clientX;
    });
  }

  draw() {
    const { spanNs, toNs } = this;
    const choose = (/** @type {Event} */ event) => this.show(Number(fieldOf(event).value), toNs);
    const option = (/** @type {number} */ ns) =>
      html`<option value=${ns} .selected=${ns === spanNs}>${ns === Infinity ? 'the whole run' : span(ns)}</option>`;
    return html`<p class="row">
      <select aria-label="Time shown" @change=${choose}>
        ${SPANS_NS.map(option)}${SPANS_NS.includes(spanNs) ? [] : [option(spanNs)]}
      </select>
      <button type="button" aria-disabled=${this.fromNs === 0} @click=${() => this.move(-0.5)}>Earlier</button>
      <button type="button" aria-disabled=${toNs === this.nowNs} @click=${() => this.move(0.5)}>Later</button>
    </p>`;
  }
}
