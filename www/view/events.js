// The Events panel: the major events, newest first. Pressing one goes to its moment and lists its causes.

import { byId, setAttribute } from '../dom.js';
import { CAUSES_NOTE, hue, timeOfDay } from '../format.js';
import { shardOf } from '../selection.js';
import { guard, html, nothing, render, repeat } from '../vendor/lit-html.js';

/** @import { Session } from '../session.js' */
/** @import { Cause, EventView, State } from '../types.d.ts' */

/** Events shown: enough to scroll back over a phase. */
const EVENTS_MAX = 120;

export class Events {
  /** @param {Session} session */
  constructor(session) {
    this.session = session;
    this.root = byId('events');
    this.explainedSeq = 0;
  }

  /** @param {State} state */
  update({ view, events, selection, explained, tab, isDetailed }) {
    if (tab !== 'events' && !(isDetailed && tab === 'log')) return;
    render(
      guard([events, selection, explained], () =>
        this.#drawEvents(view, events, selection, explained),
      ),
      this.root,
    );
    if (explained.seq !== this.explainedSeq)
      this.root.querySelector('.causes')?.parentElement?.scrollIntoView({ block: 'nearest' });
    this.explainedSeq = explained.seq;
  }

  /**
   * @param {State['view']} view
   * @param {EventView[]} events
   * @param {State['selection']} selection
   * @param {State['explained']} explained
   */
  #drawEvents(view, events, selection, explained) {
    const shard = view && selection.kind !== 'node' ? shardOf(view, selection) : 0;
    const shown = events.filter((event) => event.major).slice(-EVENTS_MAX);
    const line = (/** @type {EventView} */ event) => {
      const { seq, name, text, timeNs, node } = event;
      const isSelected = node === selection.node && (shard === 0 || event.shard === shard);
      const look = `${name === 'violation' ? ' violation' : ''}${isSelected ? ' chosen' : ''}`;
      return html`<li class="${hue(event.shard)}${look}">
        <button type="button" @click=${() => this.session.explain(seq)}><b>${seconds(timeNs)}</b> ${text}</button>
        ${seq === explained.seq && explained.causes.length > 0 ? drawCauses(explained.causes) : nothing}
      </li>`;
    };
    const seqOf = (/** @type {EventView} */ { seq }) => seq;
    setAttribute(this.root, 'data-empty', shown.length === 0 ? '' : null);
    return repeat(shown.reverse(), seqOf, line);
  }
}

/** @param {Cause[]} causes the nearest first */
function drawCauses(causes) {
  return html`<ol class="causes" aria-label="What it came from">
    ${causes.map(({ timeNs, text }) => html`<li><b>${seconds(timeNs)}</b> ${text}</li>`)}
  </ol>
  <p class="causes soft">${CAUSES_NOTE}</p>`;
}

/** @param {number} ns */
function seconds(ns) {
  return timeOfDay(ns) ?? (ns / 1e9).toFixed(4);
}
