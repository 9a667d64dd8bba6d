// Preserves the run and the text of the Script tab across a reload. Both go to session storage, which is separate for
// each browser tab.

import { byId } from '../dom.js';

/** @import { Session } from '../session.js' */
/** @import { Store } from '../state.js' */
/** @import { State } from '../types.d.ts' */

const RUN = 'shardscope-run';
const SCRIPT = 'shardscope-script';

/**
 * The stored state of a run.
 * @typedef {{
 *   address: string,
 *   saved: string,
 *   steps: number,
 *   digest: string,
 *   isWaiting?: boolean,
 *   startOptions: State['startOptions'],
 * }} Kept
 */

export class Reload {
  /**
   * @param {Store} store
   * @param {Session} session
   */
  constructor(store, session) {
    this.store = store;
    this.session = session;
    /** The last run that the engine has saved. */
    this.saved = { runId: 0, text: '' };
    /** The moment that was saved last, and the one at which the run was first shown. */
    this.moment = '';
    this.first = { runId: 0, moment: '' };
    this.editor = /** @type {HTMLTextAreaElement} */ (byId('script-text'));
    this.editor.value = take(SCRIPT);
    addEventListener('pagehide', () => this.#keep());
  }

  /**
   * Opens the run that was shown when the page was left, if this is the same page again.
   * @returns {Promise<boolean>} whether there was one
   */
  async restore() {
    const [entry] = /** @type {PerformanceNavigationTiming[]} */ (
      performance.getEntriesByType('navigation')
    );
    const text = take(RUN);
    if (!text || !['reload', 'back_forward'].includes(entry?.type ?? '')) return false;
    /** @type {Kept} */
    const kept = JSON.parse(text);
    if (kept.address !== location.href) return false;
    await this.session.reopen(kept.saved, kept.steps, kept.startOptions);
    const { runId, view } = this.store.state;
    if (kept.isWaiting) this.session.wait();
    // Keep the restored run on the next reload too, even if the user does nothing.
    this.first = { runId, moment: '' };
    if (view?.steps === kept.steps && view.digest !== kept.digest)
      this.store.set({
        problem: 'The page has changed since this run: the same commands now give a different run.',
      });
    return true;
  }

  /** @param {State} state */
  update({ runId, view, playing, isWaiting, commandCount, branches, isOpening, panic }) {
    if (!view || isOpening || panic) return;
    // While the run plays, save only after commands: the engine can replay everything else.
    const place = playing
      ? ''
      : ` ${isWaiting || view.steps} ${branches.map(({ id, name }) => id + name)}`;
    const moment = `${runId} ${commandCount}${place}`;
    if (runId !== this.first.runId) this.first = { runId, moment };
    if (moment === this.moment) return;
    this.moment = moment;
    this.#save(runId);
  }

  /** @param {number} runId */
  async #save(runId) {
    // After a panic of the engine, there is nothing to save.
    this.saved = { runId, text: await this.session.query('save').catch(() => '') };
  }

  /** Stores the run as last saved: a browser that is leaving the page does not wait for the engine. */
  #keep() {
    const { runId, view, panic, startOptions, isWaiting } = this.store.state;
    const isNew = this.first.runId === runId && this.first.moment === this.moment;
    try {
      sessionStorage.setItem(SCRIPT, this.editor.value);
      const saved = this.saved.runId === runId ? this.saved.text : '';
      if (!view || panic || isNew || !saved) return;
      const { steps, digest } = view;
      const address = location.href;
      /** @type {Kept} */
      const kept = { address, saved, steps, digest, startOptions, isWaiting };
      sessionStorage.setItem(RUN, JSON.stringify(kept));
    } catch {
      // Storage is denied or full: the address still has the start of the run.
    }
  }
}

/**
 * Reads an item and removes it from storage, so that a run that crashes the engine is reopened only once.
 * @param {string} key
 */
function take(key) {
  try {
    const text = sessionStorage.getItem(key) ?? '';
    sessionStorage.removeItem(key);
    return text;
  } catch {
    return '';
  }
}
