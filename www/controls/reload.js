// Keeps the run and the text of the tab Script while the page is loaded again. Both are in the session storage, which each tab has for itself.

import { byId } from '../dom.js';

/** @import { Session } from '../session.js' */
/** @import { Store } from '../state.js' */
/** @import { State } from '../types.d.ts' */

const RUN = 'shardscope-run';
const SCRIPT = 'shardscope-script';

/**
 * What is kept of a run.
 * @typedef {{
 *   address: string,
 *   saved: string,
 *   steps: number,
 *   digest: string,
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
    // It is kept again, although nobody has done anything yet.
    this.first = { runId, moment: '' };
    if (view?.steps === kept.steps && view.digest !== kept.digest)
      this.store.set({
        problem: 'The page has changed since this run: the same commands now give a different run.',
      });
    return true;
  }

  /** @param {State} state */
  update({ runId, view, playing, commandCount, branches, isOpening, panic }) {
    if (!view || isOpening || panic) return;
    // While the run plays, only commands matter: the engine can repeat everything else.
    const place = playing ? '' : ` ${view.steps} ${branches.map(({ id, name }) => id + name)}`;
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

  /** Browsers do not wait for the engine when they leave a page, so it has saved the run before. */
  #keep() {
    const { runId, view, panic, startOptions } = this.store.state;
    const isNew = this.first.runId === runId && this.first.moment === this.moment;
    try {
      sessionStorage.setItem(SCRIPT, this.editor.value);
      const saved = this.saved.runId === runId ? this.saved.text : '';
      if (!view || panic || isNew || !saved) return;
      const { steps, digest } = view;
      const address = location.href;
      /** @type {Kept} */
      const kept = { address, saved, steps, digest, startOptions };
      sessionStorage.setItem(RUN, JSON.stringify(kept));
    } catch {
      // Storage is denied or full: the address still has the start of the run.
    }
  }
}

/**
 * Removes an item from the storage, so that a run that stops the engine is opened only once.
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
