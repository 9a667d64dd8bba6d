// Lecture view: only the headline, the main button, the cluster and playback, in large type.

import { buttonById } from '../dom.js';
import { html, nothing, render } from '../vendor/lit-html.js';
import { drawFullScreenButton } from './full-screen.js';

/** @import { Store } from '../state.js' */

/** @param {Store} store */
export function wireLecture(store) {
  const button = buttonById('lecture');
  const nav = document.createElement('nav');
  nav.className = 'whole';
  nav.setAttribute('aria-label', 'Lecture view');
  document.body.append(nav);
  const toggle = (isLecture = store.state.display !== 'lecture') => {
    // There is no room for panels.
    store.set(isLecture ? { display: 'lecture', tab: '', isDetailed: false } : { display: 'page' });
    draw();
    (isLecture ? buttonById('next') : button).focus();
  };
  const draw = () => {
    const isLecture = store.state.display === 'lecture';
    nav.toggleAttribute('hidden', !isLecture);
    const leave = html`<button type="button" @click=${() => toggle(false)}>Leave lecture view</button>`;
    render(isLecture ? [leave, drawFullScreenButton()] : nothing, nav);
  };
  button.addEventListener('click', () => toggle());
  document.addEventListener('fullscreenchange', draw);
  draw();
  return { toggle };
}
