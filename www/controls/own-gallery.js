// The user's own scenarios in the gallery: each can be run, changed and deleted.

import { sentenceOf } from '../format.js';
import { html, nothing } from '../vendor/lit-html.js';
import { showScript } from './editor.js';
import { deleteScenario, ownScenarios, saveScenario } from './own-scenarios.js';
import { openOwnScript, scriptHash } from './script-links.js';

/** @import { Session } from '../session.js' */
/** @import { Store } from '../state.js' */
/** @import { OwnScenario } from './own-scenarios.js' */

export class OwnGallery {
  /**
   * @param {Store} store
   * @param {Session} session
   * @param {HTMLDialogElement} dialog
   * @param {() => void} redraw
   */
  constructor(store, session, dialog, redraw) {
    this.store = store;
    this.session = session;
    this.dialog = dialog;
    this.redraw = redraw;
    /**
     * The scenario that was last deleted since the gallery was opened, and its
     * position, for Undo.
     */
    /** @type {{ scenario: OwnScenario, at: number } | null} */
    this.deleted = null;
    dialog.addEventListener('close', () => {
      this.deleted = null;
    });
  }

  /** Draws the gallery's group of user scenarios, if there are any. */
  async draw() {
    const scenarios = ownScenarios();
    const cards = await Promise.all(scenarios.map((scenario, at) => this.#drawCard(scenario, at)));
    if (this.deleted) cards.splice(this.deleted.at, 0, this.#drawDeleted(this.deleted));
    return cards.length > 0
      ? html`<h3>Your own</h3><ul class="gallery own">${cards}</ul>`
      : nothing;
  }

  /**
   * @param {OwnScenario} scenario
   * @param {number} at
   */
  async #drawCard({ title, script }, at) {
    // A script with a mistake still gets its card, so that it can be changed.
    const hash = await scriptHash(this.session, script).catch(() => '#');
    const caption = await this.session.query('firstCaption', script).catch(() => '');
    const isCurrent = hash === `#script=${this.store.state.startOptions?.script}`;
    const run = (/** @type {Event} */ event) => {
      event.preventDefault();
      this.dialog.close();
      this.#orShowProblem(() => openOwnScript(this.session, script, title));
    };
    const edit = () => {
      this.dialog.close();
      showScript(script);
      this.store.set({ tab: 'script' });
    };
    const remove = () =>
      this.#orShowProblem(() => {
        deleteScenario(title);
        this.deleted = { scenario: { title, script }, at };
        this.redraw();
      });
    return html`<li>
      <a href=${hash} aria-current=${isCurrent ? 'true' : nothing} @click=${run}><b dir="auto">${title}</b><span dir="auto">${caption.replaceAll('**', '')}</span></a>
      <p class="row"><button type="button" aria-label=${`Change ${title}`} @click=${edit}>Change</button><button type="button" aria-label=${`Delete ${title}`} @click=${remove}>Delete</button></p>
    </li>`;
  }

  /** @param {{ scenario: OwnScenario, at: number }} deleted */
  #drawDeleted({ scenario, at }) {
    const undo = () =>
      this.#orShowProblem(() => {
        saveScenario(scenario, at);
        this.deleted = null;
        this.redraw();
      });
    return html`<li><p role="status"><span dir="auto">${scenario.title}</span> is deleted.</p><p class="row"><button type="button" @click=${undo}>Undo</button></p></li>`;
  }

  /** @param {() => unknown} work */
  async #orShowProblem(work) {
    try {
      await work();
    } catch (error) {
      this.dialog.close();
      this.store.set({ problem: sentenceOf(error) });
    }
  }
}
