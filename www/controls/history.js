// The browser's history. Each entry keeps the run that it showed last, so Back, Forward and a reload return to it. A run
// that the reader has changed is never replaced in its entry: the next run gets a new one.

import { sentenceOf } from '../format.js';
import { savedRunOf } from '../model/saved-run.js';

/** @import { Session } from '../session.js' */
/** @import { Store } from '../state.js' */
/** @import { SavedRun } from '../types.d.ts' */
/** @import { Address } from './address.js' */

/** The prefix of an entry's key, which also names its item in session storage. Keys sort by age. */
const ENTRY = 'shardscope-entry-';
/** The first format of session storage had one run, under this key. */
const ONLY_RUN = 'shardscope-run';
/** Browsers keep no more entries for a tab. */
const ENTRIES_MAX = 50;

export class BrowserHistory {
  /**
   * @param {Store} store
   * @param {Session} session
   * @param {Address} address
   * @param {boolean} survivesReload
   */
  constructor(store, session, address, survivesReload) {
    this.store = store;
    this.session = session;
    this.address = address;
    this.survivesReload = survivesReload;
    /** The entry whose run is on screen. The browser's own entry changes earlier. */
    this.key = currentKey();
    /** @type {Map<string, SavedRun>} */
    this.runs = new Map();
    /** Settles when the last change of the entry is complete. */
    this.lastChange = Promise.resolve();
    session.runs.onReplaced = (left) => {
      if (left && !left.isUnchanged && address.changes === 0) this.#push(left, location.href);
    };
    // A link to a fragment of this page also comes here, as an entry without a run.
    addEventListener('popstate', () => {
      const [key, url] = [currentKey(), new URL(location.href)];
      this.#change(async (left) => {
        this.#switchTo(key, left);
        if (!(await this.#reopen())) await address.open(url);
      });
    });
    if (!survivesReload) return;
    // A phone may discard a hidden tab without another event.
    document.addEventListener('visibilitychange', () => document.hidden && this.#store());
    addEventListener('pagehide', () => this.#store());
  }

  /** Whether this entry may have shown a run before the page was loaded. */
  get mayRestore() {
    const [navigation] = /** @type {PerformanceNavigationTiming[]} */ (
      performance.getEntriesByType('navigation')
    );
    return this.survivesReload && navigation?.type !== 'navigate';
  }

  /**
   * Opens the run that this entry showed when the page was left.
   * @returns {Promise<boolean>} whether there was one
   */
  async restore() {
    if (!this.mayRestore) return false;
    /** @type {{ address: string, saved: string } | null} */
    const only = take(ONLY_RUN);
    if (only?.address !== location.href) return this.#reopen();
    await this.session.runs.openRecording(only.saved);
    return true;
  }

  /**
   * Starts a scenario in a new entry.
   * @param {string} name '' for the four phases
   */
  visit(name) {
    const { session, store } = this;
    return this.#change(async (left) => {
      const hash = name && `#scenario=${name}`;
      if (hash !== location.hash || !left?.isUnchanged)
        this.#push(left, hash || location.pathname + location.search);
      await (name
        ? session.runs.startScenario(name)
        : session.runs.start(store.state.view?.seed ?? ''));
    });
  }

  /**
   * Deletes a branch in a new entry, so that the one before still has it.
   * @param {number} branch
   * @param {string} name
   */
  removeBranch(branch, name) {
    return this.#change(async (left) => {
      if (!(await this.session.branches.remove(branch))) return;
      this.#push(left, location.href, markOf(this.store.state));
      this.store.set({ notice: `Deleted “${name}”. Undo brings it back` });
    });
  }

  /** Whether the reader's last change was the one that began this entry, and it has replaced something of theirs. */
  get #undoesEntry() {
    const { state } = this.store;
    const { followsChanges, mark } = history.state ?? {};
    return Boolean(followsChanges && (mark ? mark === markOf(state) : state.saved?.isUnchanged));
  }

  get canUndo() {
    const { detour, canUndo } = this.store.state;
    return detour !== null || canUndo || this.#undoesEntry;
  }

  /** Takes back the reader's last click that has changed the run, or has replaced it. */
  undo() {
    const [{ detour }, { runs, branches }] = [this.store.state, this.session];
    this.store.set({ notice: '' });
    if (detour) return runs.reopen(detour.left);
    return this.#undoesEntry ? history.back() : branches.undo();
  }

  /**
   * Changes the entry, after earlier changes and actions.
   * @param {(left: SavedRun | null) => Promise<void>} work gets the run on screen
   */
  #change(work) {
    const { store, session, address } = this;
    address.changes += 1;
    // The first view is not the picture of the next run.
    document.body.classList.toggle('leaving', store.state.loadedPercent !== null);
    this.lastChange = this.lastChange.then(async () => {
      try {
        await work(await session.runs.save());
      } catch (error) {
        store.set({ problem: sentenceOf(error) });
      }
      address.changes -= 1;
      if (address.changes === 0) document.body.classList.remove('leaving');
      store.set({});
    });
    return this.lastChange;
  }

  /**
   * @param {SavedRun | null} left
   * @param {string} url
   * @param {string} [mark] of the run at this moment, if the entry does not begin with a new run
   */
  #push(left, url, mark) {
    const key = newKey();
    history.pushState({ key, followsChanges: left?.isUnchanged === false, mark }, '', url);
    this.#switchTo(key, left);
  }

  /**
   * @param {string} key
   * @param {SavedRun | null} left the run of the entry so far
   */
  #switchTo(key, left) {
    if (left) this.runs.set(this.key, left);
    for (const old of [...this.runs.keys()].slice(0, -ENTRIES_MAX)) this.runs.delete(old);
    this.key = key;
  }

  async #reopen() {
    const { key, runs } = this;
    /** @type {SavedRun | null} */
    const stored = take(key);
    const run = runs.get(key) ?? stored;
    if (!run) return false;
    // The entry keeps its run until that is on screen, in case the page is left meanwhile.
    runs.set(key, run);
    try {
      await this.session.runs.reopen(run);
    } catch (error) {
      // The screen has another run, which must not take the place of this one.
      this.#push(null, location.href);
      throw error;
    }
    runs.delete(key);
    return true;
  }

  /** Writes all runs to session storage. A browser that is leaving the page does not wait for the engine. */
  #store() {
    const shown = this.runs.has(this.key) ? null : savedRunOf(this.store.state);
    try {
      const stored = Object.keys(sessionStorage).filter((key) => key.startsWith(ENTRY));
      const outdated = [...this.runs.keys(), this.key, ...stored.sort().slice(0, -ENTRIES_MAX)];
      for (const key of outdated) sessionStorage.removeItem(key);
      // The run on screen comes first, in case the storage fills up.
      if (shown) sessionStorage.setItem(this.key, JSON.stringify(shown));
      for (const [key, run] of [...this.runs].reverse())
        sessionStorage.setItem(key, JSON.stringify(run));
    } catch {
      // Storage is denied or full: the address still has the start of the run.
    }
  }
}

/**
 * Changes with each command and each new branch.
 * @param {import('../types.d.ts').State} state
 */
const markOf = ({ branches, commandCount }) => `${branches.map(({ id }) => id)} ${commandCount}`;

function newKey() {
  return `${ENTRY}${Date.now()}-${Math.random()}`;
}

/**
 * The key of the browser's current entry. A new entry gets one.
 * @returns {string}
 */
function currentKey() {
  if (!history.state?.key) history.replaceState({ key: newKey() }, '');
  return history.state.key;
}

/**
 * Reads an item and removes it from storage, so that a run that crashes the engine is reopened only once.
 * @param {string} key
 */
function take(key) {
  try {
    const text = sessionStorage.getItem(key);
    sessionStorage.removeItem(key);
    return JSON.parse(text ?? 'null');
  } catch {
    return null;
  }
}
