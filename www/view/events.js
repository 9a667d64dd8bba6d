// The Events panel: the major events, newest first. Pressing one goes to its moment and lists its causes.

import { byId, setAttribute } from '../dom.js';
import { CAUSES_NOTE, hue, timeOfDay } from '../format.js';
import { violationEvent } from '../model/marks.js';
import { shardOf } from '../model/selection.js';
import { guard, html, nothing, render, repeat } from '../vendor/lit-html.js';

/** @import { Session } from '../session.js' */
/** @import { Cause, EventView, State, Violation } from '../types.d.ts' */

/** Events shown: enough to scroll back over a phase. */
const EVENTS_MAX = 120;

export class Events {
  /** @param {Session} session */
  constructor(session) {
    this.session = session;
    this.root = byId('events');
    /** @type {State['explained'] | null} */
    this.explained = null;
  }

  /** @param {State} state */
  update({ view, events, selection, explained, tab, isDetailed }) {
    if (tab !== 'events' && !(isDetailed && tab === 'log')) return;
    render(
      guard([events, selection, explained, view?.safety.holds], () =>
        this.#drawEvents(view, events, selection, explained),
      ),
      this.root,
    );
    // Going to an event changes the layout, which can move it out of view.
    if (explained !== this.explained)
      this.root.querySelector('.explained')?.scrollIntoView({ block: 'nearest' });
    this.explained = explained;
  }

  /**
   * @param {State['view']} view
   * @param {EventView[]} events
   * @param {State['selection']} selection
   * @param {State['explained']} explained
   */
  #drawEvents(view, events, selection, explained) {
    const shard = view && selection.kind !== 'node' ? shardOf(view, selection) : 0;
    const violation = view?.safety.violation;
    const major = events.filter((event) => event.major);
    if (violation) addViolation(major, violation);
    const shown = major.slice(-EVENTS_MAX);
    const line = (/** @type {EventView} */ event) => {
      const { seq, name, text, timeNs, node } = event;
      const isSelected = node === selection.node && (shard === 0 || event.shard === shard);
      const look = `${name === 'violation' ? ' violation' : ''}${isSelected ? ' chosen' : ''}`;
      // The causes of the last event before a test's failure are not necessarily the causes of the failure.
      const isFailure = name === 'violation' && !violation?.id;
      const press = () =>
        isFailure ? this.session.playback.seek(timeNs + 1) : this.session.playback.explain(seq);
      const isExplained = seq === explained.seq && !isFailure;
      return html`<li class="${hue(event.shard)}${look}${isExplained ? ' explained' : ''}">
        <button type="button" @click=${press}><b>${seconds(timeNs)}</b> ${text}</button>
        ${isExplained && explained.causes.length > 0 ? drawCauses(explained.causes) : nothing}
      </li>`;
    };
    const keyOf = (/** @type {EventView} */ { seq, name }) => (name === 'violation' ? name : seq);
    setAttribute(this.root, 'data-empty', shown.length === 0 ? '' : null);
    const limit = html`<li class="limit">Only the latest ${EVENTS_MAX} events are listed.</li>`;
    return [repeat(shown.reverse(), keyOf, line), major.length > EVENTS_MAX ? limit : nothing];
  }
}

/**
 * A property violation replaces its event. A test failure has no event, so it is inserted after the last earlier one.
 * @param {EventView[]} events
 * @param {Violation} violation
 */
function addViolation(events, violation) {
  const { seq } = violation.event;
  const after = events.findLastIndex((event) => event.seq <= seq) + 1;
  const replaced = violation.id && events[after - 1]?.seq === seq ? 1 : 0;
  events.splice(after - replaced, replaced, violationEvent(violation));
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
