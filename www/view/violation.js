// The alert for a violation. It names the property and the event. Playback stops at that event.

import { byId } from '../dom.js';
import { clock } from '../format.js';
import { selectionFor } from '../selection.js';
import { html, render } from '../vendor/lit-html.js';

/** @import { Session } from '../session.js' */
/** @import { Store } from '../state.js' */
/** @import { EventView, State, Violation } from '../types.d.ts' */

export class ViolationAlert {
  /**
   * @param {Store} store
   * @param {Session} session
   */
  constructor(store, session) {
    this.store = store;
    this.session = session;
    this.root = byId('violation');
    /** @type {Violation | null} */
    this.violation = null;
  }

  /** @param {State} state */
  update({ view }) {
    const violation = view?.safety.violation ?? null;
    this.root.hidden = violation === null;
    if (!violation || violation === this.violation) return;
    this.violation = violation;
    const { id, name, text, event } = violation;
    render(
      html`<p>${id ? html`<b>${id} ${name}</b> does not hold. ` : html`<b>The test fails here.</b> `}<span>${text}.</span></p>
        <p class="soft">${clock(event.timeNs)} · event ${event.seq}${id ? ` · ${event.text}` : ''}</p>
        <p class="row"><button type="button" @click=${() => this.#show(event)}>Show the event</button></p>`,
      this.root,
    );
  }

  /**
   * Goes to the moment of the event, and selects where it happened.
   * @param {EventView} event
   */
  async #show({ timeNs, node, shard }) {
    const { store, session } = this;
    if (store.state.view?.timeNs !== timeNs) await session.seek(timeNs);
    const { view } = store.state;
    if (view && node !== null)
      store.set(selectionFor(view, shard === null ? `node:${node}` : `place:${shard}-${node}`));
    byId('events').querySelector('.violation')?.scrollIntoView({ block: 'nearest' });
  }
}
