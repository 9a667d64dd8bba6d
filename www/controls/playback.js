// The story and playback buttons, the timeline's slider, and the speed selector.

import { buttonById, byId } from '../dom.js';
import { SPEEDS } from '../engine/pacing.js';
import { html, render } from '../vendor/lit-html.js';

/** @import { Session } from '../session.js' */
/** @import { Store } from '../state.js' */

/** How many steps each key moves the slider. */
const KEY_STEPS = { ArrowLeft: -1, ArrowDown: -1, ArrowRight: 1, ArrowUp: 1 };
/** The smallest step: about two hops of a message. */
const STEP_MIN_NS = 6e6;

/**
 * @param {Store} store
 * @param {Session} session
 * @param {import('./next.js').Next} next
 * @param {() => unknown} undo
 * @param {() => unknown} openGallery
 */
export function wirePlayback(store, session, next, undo, openGallery) {
  let hasSkipped = false;
  buttonById('next').addEventListener('click', ({ detail }) => {
    const { type } = store.state.activity.next(store.state);
    const repeats = type === 'skip' || type === 'step';
    // The second click of a double click is ignored, because the button has another label by then. Only skips repeat.
    if (detail > 0 && detail % 2 === 0 && !(repeats && hasSkipped)) return;
    hasSkipped = repeats;
    next.go();
    if (type === 'end' && !store.state.isOpening) openGallery();
  });
  [...byId('phases').querySelectorAll('button')].forEach((button, i) => {
    button.addEventListener('click', () => session.phases.runTo(i + 1));
  });
  buttonById('play').addEventListener('click', () => session.playback.toggle());
  buttonById('step-forward').addEventListener('click', () => session.playback.step(1));
  buttonById('step-back').addEventListener('click', () => session.playback.step(-1));
  buttonById('reset').addEventListener('click', () => session.runs.restart());
  buttonById('undo').addEventListener('click', undo);
  const cursor = /** @type {HTMLInputElement} */ (byId('cursor'));
  // The browser's own steps are too small, and stop at the edges of the visible timeline. Here, an arrow key moves by 1
  // % of the visible span, and Home and End go to the ends of the run.
  cursor.addEventListener('keydown', (event) => {
    const { state } = store;
    const now = state.view?.timeNs ?? 0;
    const step = Math.max(STEP_MIN_NS, (Number(cursor.max) - Number(cursor.min)) / 100);
    const by = KEY_STEPS[/** @type {keyof typeof KEY_STEPS} */ (event.key)];
    const ends = { Home: 0, End: state.headNs }[event.key];
    const target = ends ?? (by === undefined ? undefined : now + by * step);
    if (target === undefined) return;
    event.preventDefault();
    session.playback.seek(target);
  });
  wireSpeed(store);
}

/** @param {Store} store */
function wireSpeed(store) {
  const select = /** @type {HTMLSelectElement} */ (byId('speed'));
  const speeds = [...SPEEDS].map(
    ([label, value]) => html`<option value=${value}>${label} ×</option>`,
  );
  render([html`<option value="0">auto</option>`, ...speeds], select);
  select.value = String(store.state.chosenSpeed);
  select.addEventListener('change', () => store.set({ chosenSpeed: Number(select.value) }));
}
