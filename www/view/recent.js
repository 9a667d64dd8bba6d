// The recent time span that the Messages and Clients panels show: its length, when to reload its data, and the causes
// of the selected event.

import { fieldOf } from '../dom.js';
import { CAUSES_NOTE, span } from '../format.js';
import { html, nothing } from '../vendor/lit-html.js';

/** @import { Cause, State, Tab } from '../types.d.ts' */

/** While the run plays, wall time between two loads. */
const LOAD_EVERY_MS = 250;

/** The moment of the run for which a panel has loaded its data. */
export class LoadedMoment {
  /** @param {Tab} tab nothing is loaded while another one is open */
  constructor(tab) {
    this.tab = tab;
    this.timeNs = -1;
    this.runId = 0;
    this.loadedMs = 0;
  }

  /**
   * @param {State} state
   * @returns {boolean} whether the run has moved, so that the data have to be loaded again
   */
  follow({ view, tab, playing, runId }) {
    const isSame = view?.timeNs === this.timeNs && runId === this.runId;
    if (!view || tab !== this.tab || isSame) return false;
    if (playing && performance.now() - this.loadedMs < LOAD_EVERY_MS) return false;
    [this.timeNs, this.runId, this.loadedMs] = [view.timeNs, runId, performance.now()];
    return true;
  }
}

/** A period that ends at the present. */
export class RecentTime extends LoadedMoment {
  /**
   * @param {Tab} tab
   * @param {number[]} spansNs the choices
   * @param {number} spanNs the first choice
   * @param {(spanNs: number) => Promise<void>} load
   */
  constructor(tab, spansNs, spanNs, load) {
    super(tab);
    this.spansNs = spansNs;
    this.spanNs = spanNs;
    this.load = load;
  }

  /**
   * Reloads if the run has moved.
   * @param {State} state
   */
  follow(state) {
    const hasMoved = super.follow(state);
    if (hasMoved) this.show(this.spanNs);
    return hasMoved;
  }

  /** @param {number} spanNs */
  show(spanNs) {
    this.spanNs = spanNs;
    this.load(spanNs);
  }

  draw() {
    const choose = (/** @type {Event} */ event) => this.show(Number(fieldOf(event).value));
    return html`<p>
      The last
      <select aria-label="Time shown" @change=${choose}>
        ${this.spansNs.map((ns) => html`<option value=${ns} .selected=${ns === this.spanNs}>${span(ns)}</option>`)}
      </select>
    </p>`;
  }
}

/** @param {Cause[]} causes the first one first */
export function drawCauses(causes) {
  const [first] = causes;
  if (!first) return nothing;
  const since = (/** @type {Cause} */ { timeNs }) => ((timeNs - first.timeNs) / 1e6).toFixed(1);
  return html`<h2>What led to it?</h2>
    <ol class="cause-list">
      ${causes.map((cause) => html`<li><b>+${since(cause)} ms</b> ${cause.text}</li>`)}
    </ol>
    <p class="soft">${CAUSES_NOTE}</p>`;
}
