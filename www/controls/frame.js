// The controls of the embedded page: full screen, and a link to the whole page at the current moment.

import { savedRunOf } from '../model/saved-run.js';
import { html, render } from '../vendor/lit-html.js';
import { drawFullScreenButton } from './full-screen.js';
import { ParentPage } from './parent.js';

/** @import { Session } from '../session.js' */
/** @import { Store } from '../state.js' */
/** @import { Part, State } from '../types.d.ts' */
/** @import { Address } from './address.js' */
/** @import { Next } from './next.js' */

/**
 * The parts of the embedded page.
 * @param {Store} store
 * @param {Session} session
 * @param {Next} next
 * @param {Address} address
 * @param {string} origin of the parent page, if it sends messages
 * @returns {Part[]}
 */
export function createFrameParts(store, session, next, address, origin) {
  const frame = new Frame(store, session, address);
  return URL.canParse(origin) ? [frame, new ParentPage(store, session, next, origin)] : [frame];
}

class Frame {
  /**
   * @param {Store} store
   * @param {Session} session
   * @param {Address} address
   */
  constructor(store, session, address) {
    this.store = store;
    this.session = session;
    this.address = address;
    this.link = '';
    /** The moment that the link points to. */
    this.linked = '';
    this.root = document.createElement('nav');
    this.root.className = 'whole';
    this.root.setAttribute('aria-label', 'Whole page');
    document.body.append(this.root);
    document.addEventListener('fullscreenchange', () => this.#draw());
    this.#draw();
  }

  /** @param {State} state */
  update({ runId, view, commandCount, playing, isServing }) {
    const moment = `${runId} ${view?.timeNs} ${view?.steps} ${commandCount}`;
    // While the run plays, the link is only computed on a click.
    if (!view || playing || isServing || moment === this.linked) return;
    this.linked = moment;
    this.#updateLink();
  }

  async #updateLink() {
    const run = savedRunOf(this.store.state);
    if (run) this.link = await this.address.linkTo(run);
    this.#draw();
  }

  /** @param {Event} event */
  async #open(event) {
    event.preventDefault();
    await this.session.runs.save();
    await this.#updateLink();
    open(this.link, '_blank', 'noopener');
  }

  #draw() {
    render(
      html`<a href=${this.link || location.href} target="_blank" rel="noopener" @click=${(/** @type {Event} */ event) => this.#open(event)}>Open in ShardScope</a>
        ${drawFullScreenButton()}`,
      this.root,
    );
  }
}
