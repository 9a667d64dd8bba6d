// The dock below the scene: its tabs, and "Show everything", which is remembered.

import { buttonById, byId, setAttribute, setText } from '../dom.js';
import { remember, remembered } from '../memory.js';
import { isLarge } from '../model/display.js';
import { selectionFor } from '../model/selection.js';

/** @import { Store } from '../state.js' */
/** @import { State, Tab } from '../types.d.ts' */

/** @type {Tab[]} */
const TABS = [
  'log',
  'events',
  'numbers',
  'messages',
  'clients',
  'futures',
  'compare',
  'report',
  'script',
];
/** Tabs with a time axis, which need more room. */
const ROOMY = new Set(['messages', 'clients', 'futures', 'compare', 'report']);
const KEY = 'shardscope-everything';
/** Whether the user has seen the end of the story. */
const SEEN = 'shardscope-seen';

/**
 * @param {Store} store
 * @param {boolean} embedded an embedded page has no dock
 * @param {boolean} startsOpen whether everything is shown to those who have not chosen
 */
export function wireDock(store, embedded, startsOpen) {
  const dock = byId('dock');
  const all = TABS.map((name) => ({
    name,
    button: buttonById(`tab-${name}`),
    panel: byId(`panel-${name}`),
  }));
  const tabs = all.filter(({ button }) => !button.hidden);
  const showEverything = buttonById('show-everything');
  /** On a small screen, a panel opens below the window, so the page scrolls to it. */
  let isJustOpened = false;
  const open = (/** @type {Tab | ''} */ tab) => {
    const isKnown = tab === '' || tabs.some(({ name }) => name === tab);
    if (!isKnown || embedded) return;
    isJustOpened = tab !== '';
    store.set({ tab });
  };
  const toggleEverything = () => {
    if (embedded) return;
    const { view, selection, isDetailed, tab } = store.state;
    remember(KEY, isDetailed ? 'no' : 'yes');
    const something = view && selection.kind === 'none' ? selectionFor(view, 'node:1') : {};
    if (isDetailed)
      store.set({ isDetailed: false, tab: '', ...(view ? selectionFor(view, 'none:0') : {}) });
    else store.set({ isDetailed: true, tab: tab || 'log', ...something });
  };
  tabs.forEach(({ name, button }, i) => {
    // Pressing the open tab closes the dock.
    button.addEventListener('click', () => open(store.state.tab === name ? '' : name));
    button.addEventListener('keydown', (event) => {
      const by = { ArrowLeft: -1, ArrowRight: 1 }[event.key];
      if (by === undefined) return;
      event.preventDefault();
      const next = tabs[(i + by + tabs.length) % tabs.length];
      next?.button.focus();
      if (next) open(next.name);
    });
  });
  showEverything.addEventListener('click', toggleEverything);
  const chosen = remembered(KEY);
  // Lecture view has no room for panels.
  if (!isLarge(store.state) && (chosen === 'yes' || (chosen === '' && startsOpen)))
    toggleEverything();
  let isNew = !remembered(SEEN);
  return {
    toggleEverything,
    open,
    /** @param {State} state */
    update(state) {
      const { tab, isDetailed, view, activity } = state;
      const isPastPhases = view?.phase.completed === 4 || !activity.tools(state).phases;
      if (isNew && (tab !== '' || isPastPhases)) {
        isNew = false;
        remember(SEEN, 'yes');
      }
      document.body.classList.toggle('new', isNew);
      document.body.classList.toggle('detailed', isDetailed);
      document.body.classList.toggle('unfolded', tab !== '');
      document.body.classList.toggle('roomy', ROOMY.has(tab));
      setAttribute(document.body, 'data-tab', tab);
      dock.toggleAttribute('hidden', tab === '');
      const label = /** @type {Element} */ (showEverything.lastElementChild);
      setText(label, isDetailed ? 'Show less' : 'Show everything');
      all.forEach(({ name, button, panel }, i) => {
        setAttribute(button, 'aria-selected', String(name === tab));
        setAttribute(button, 'tabindex', name === tab || (tab === '' && i === 0) ? null : -1);
        // "Show everything" puts the events beside the log.
        panel.toggleAttribute(
          'hidden',
          name !== tab && !(isDetailed && tab === 'log' && name === 'events'),
        );
      });
      // Scroll after the panels are drawn, but in the same frame: a later scroll would undo the user's own
      // scrolling.
      if (isJustOpened) queueMicrotask(() => dock.scrollIntoView({ block: 'nearest' }));
      isJustOpened = false;
    },
  };
}
