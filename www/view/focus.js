// Keeps the keyboard's place when the control that has the focus is disabled, hidden or removed.

import { byId } from '../dom.js';

/** @param {Element} element */
const isUsable = (element) => element.checkVisibility() && !element.matches(':disabled');

export class FocusKeeper {
  constructor() {
    /** The element that had the focus last, and the one that contained it. */
    /** @type {{ element: Element, parent: Element | null } | null} */
    this.last = null;
    addEventListener('focusin', ({ target }) => {
      const isOurs = target instanceof Element && target.matches(':focus-visible');
      this.last = isOurs ? { element: target, parent: target.parentElement } : null;
    });
    // A panel can redraw itself between two frames of the page.
    addEventListener('keyup', () => this.update());
    addEventListener('pointerdown', () => {
      this.last = null;
    });
  }

  update() {
    // The other parts of this frame may still change the controls.
    if (this.last) queueMicrotask(() => this.#restore());
  }

  #restore() {
    const { element, parent } = this.last ?? {};
    const isLost = [element, document.body].includes(document.activeElement ?? undefined);
    if (!element || !isLost || isUsable(element)) return;
    const neighbours = [...(parent?.querySelectorAll('button') ?? [])].filter(isUsable);
    const follows = (/** @type {Element} */ other) =>
      element.compareDocumentPosition(other) === Node.DOCUMENT_POSITION_FOLLOWING;
    this.last = null;
    const neighbour = element.isConnected && (neighbours.find(follows) ?? neighbours[0]);
    (neighbour || byId('next')).focus({ preventScroll: true });
  }
}
