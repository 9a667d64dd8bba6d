// The full-screen button, in lecture view and in frames.

import { html, nothing } from '../vendor/lit-html.js';

/**
 * Draws the button in its current state; call it again on `fullscreenchange`. A parent page can deny its frames full
 * screen.
 */
export function drawFullScreenButton() {
  if (!document.fullscreenEnabled) return nothing;
  const isFull = document.fullscreenElement !== null;
  const toggle = () =>
    isFull ? document.exitFullscreen() : document.documentElement.requestFullscreen();
  const label = isFull ? 'Leave full screen' : 'Full screen';
  const corners = isFull
    ? 'M5 1v4H1M9 1v4h4M5 13V9H1M9 13V9h4'
    : 'M1 5V1h4M9 1h4v4M13 9v4H9M5 13H1V9';
  return html`<button type="button" class="icon" aria-label=${label} title=${label} @click=${toggle}>
    <svg width="14" height="14" viewBox="0 0 14 14" aria-hidden="true"><path class="stroke" d=${corners}></path></svg>
  </button>`;
}
