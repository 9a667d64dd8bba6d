// Lecture view: only the headline, the main button, the cluster and playback, in large type. Frames always use it.

import { buttonById, byId, setAttribute } from '../dom.js';
import { html, nothing, render } from '../vendor/lit-html.js';
import { drawFullScreenButton } from './full-screen.js';

/** @import { Store } from '../state.js' */
/** @import { State } from '../types.d.ts' */

/** @param {Store} store */
export function wireLecture(store) {
  const button = buttonById('lecture');
  const headline = byId('headline');
  const nav = document.createElement('nav');
  nav.className = 'whole';
  nav.setAttribute('aria-label', 'Lecture view');
  document.body.append(nav);
  const toggle = (isLecture = !store.state.isLecture) => {
    // There is no room for panels.
    store.set({ isLecture, ...(isLecture ? { tab: '', isDetailed: false } : {}) });
    draw();
    (isLecture ? buttonById('next') : button).focus();
  };
  const draw = () => {
    const { isLecture } = store.state;
    nav.toggleAttribute('hidden', !isLecture);
    const leave = html`<button type="button" @click=${() => toggle(false)}>Leave lecture view</button>`;
    render(isLecture ? [leave, drawFullScreenButton()] : nothing, nav);
  };
  button.addEventListener('click', () => toggle());
  document.addEventListener('fullscreenchange', draw);
  draw();
  return {
    toggle,
    /** @param {State} state */
    update({ isLecture }) {
      document.body.classList.toggle('lecture', isLecture);
      // The page's own heading is hidden in lecture view, so the headline takes its role.
      setAttribute(headline, 'role', isLecture ? 'heading' : null);
      setAttribute(headline, 'aria-level', isLecture ? 1 : null);
    },
  };
}
