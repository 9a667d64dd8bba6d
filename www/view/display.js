// Gives the page the layout of its display.

import { byId, setAttribute } from '../dom.js';
import { isLarge, showsText } from '../model/display.js';

/** @param {import('../types.d.ts').State} state */
export function drawDisplay(state) {
  const hasText = showsText(state);
  const isLecture = isLarge(state) && !hasText;
  document.body.classList.toggle('lecture', isLecture);
  document.body.classList.toggle('bare', isLarge(state) && hasText);
  // Without the page's own heading, the headline takes its role.
  setAttribute(byId('headline'), 'role', isLecture ? 'heading' : null);
  setAttribute(byId('headline'), 'aria-level', isLecture ? 1 : null);
}
