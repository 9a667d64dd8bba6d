// Decides whether the cluster keeps serving while the page waits for a click. Used by loop.js.

/** @import { Store } from '../state.js' */
/** @import { State, Tab } from '../types.d.ts' */

/** After this time without input, nobody is watching. */
const UNWATCHED_MS = 3 * 60_000;
/** The other panels analyse one moment. */
/** @type {(Tab | '')[]} */
const LIVE_TABS = ['', 'log', 'events', 'numbers', 'script'];

export class Serving {
  /** @param {Store} store */
  constructor(store) {
    this.lastInputMs = performance.now();
    const resume = () => {
      this.lastInputMs = performance.now();
      if (store.state.isWaiting) store.changed();
    };
    // A press does not count, or it would turn Play into Pause before its click.
    for (const type of ['click', 'keyup', 'wheel', 'visibilitychange'])
      addEventListener(type, resume, { passive: true });
    addEventListener('pointermove', ({ pointerType }) => pointerType === 'mouse' && resume());
  }

  /** @param {State} state */
  isOn({ isWaiting, tab, selection, view, commentary, reducedMotion, panic, loadedPercent }) {
    return (
      isWaiting &&
      loadedPercent === null &&
      !(reducedMotion || panic || document.hidden) &&
      performance.now() - this.lastInputMs < UNWATCHED_MS &&
      LIVE_TABS.includes(tab) &&
      !['message', 'client'].includes(selection.kind) &&
      Boolean(view?.safety.holds || commentary?.ruleOff) &&
      !document.querySelector('dialog[open], :popover-open')
    );
  }
}
