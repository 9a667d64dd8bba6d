// The alert for a violation. It names the property and the event. Playback stops at that event. The page of a failed test has
// the alert from the start.

import { byId } from '../dom.js';
import { clock } from '../format.js';
import { isLarge } from '../model/display.js';
import { selectionFor } from '../model/selection.js';
import { html, render } from '../vendor/lit-html.js';

/** @import { Session } from '../session.js' */
/** @import { Store } from '../state.js' */
/** @import { EventView, Mark, State, Violation } from '../types.d.ts' */

/**
 * The failure of an application's test, if it comes after the moment that is shown.
 * @param {State} state
 */
export function failureAhead({ view, marks, source }) {
  if (!view?.safety.holds || source.isSharded || !source.isSimulated) return null;
  return marks.find(({ name }) => name === 'violation') ?? null;
}

export class ViolationAlert {
  /**
   * @param {Store} store
   * @param {Session} session
   * @param {() => void} openEvents opens the Events panel
   */
  constructor(store, session, openEvents) {
    this.store = store;
    this.session = session;
    this.openEvents = openEvents;
    this.root = byId('violation');
    /** @type {Violation | Mark | null} */
    this.shown = null;
  }

  /** @param {State} state */
  update(state) {
    const [violation, ahead] = [state.view?.safety.violation, failureAhead(state)];
    // A run without a rule is expected to fail, and its switch says so.
    const isExpected = state.commentary?.ruleOff && !state.isDetailed;
    const shown = isExpected ? null : (violation ?? ahead);
    this.root.toggleAttribute('hidden', shown === null);
    if (shown === this.shown) return;
    this.shown = shown;
    if (violation) this.#draw(violation);
    else if (ahead) this.#announce(ahead);
  }

  /** @param {Mark} failure */
  #announce({ timeNs, problem }) {
    render(
      html`<p><b>The test fails at ${clock(timeNs)}.</b> <span>${problem}.</span></p>
        <p class="row"><button type="button" @click=${() => this.session.playback.seek(timeNs + 1)}>Go to the failure</button></p>`,
      this.root,
    );
  }

  /** @param {Violation} violation */
  #draw(violation) {
    const { id, name, text, event } = violation;
    render(
      html`<p>${id ? html`<b>${id} ${name}</b> does not hold. ` : html`<b>The test fails here.</b> `}<span>${text}.</span></p>
        <p class="soft">${clock(event.timeNs)} · event ${event.seq}${id ? ` · ${event.text}` : ''}</p>
        <p class="row"><button type="button" @click=${() => this.#show(event)}>Show the event</button></p>`,
      this.root,
    );
  }

  /**
   * Goes to the moment of the event, selects where it happened, and shows it in the list. The lecture view has no list.
   * @param {EventView} event
   */
  async #show({ timeNs, node, shard }) {
    const { store, session } = this;
    if (store.state.view?.timeNs !== timeNs) await session.playback.seek(timeNs);
    const { view } = store.state;
    if (view && node !== null)
      store.set(selectionFor(view, shard === null ? `node:${node}` : `place:${shard}-${node}`));
    if (isLarge(store.state)) return;
    if (byId('panel-events').hidden) this.openEvents();
    // The next frame draws the list.
    await new Promise(requestAnimationFrame);
    byId('events').querySelector('.violation')?.scrollIntoView({ block: 'nearest' });
  }
}
