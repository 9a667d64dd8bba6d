// Creates and updates elements directly, for parts that are drawn in every frame. An update changes only what differs. Panels use lit-html
// instead.

import { render } from './vendor/lit-html.js';

const SVG = 'http://www.w3.org/2000/svg';

/**
 * Creates an SVG element.
 * @template {keyof SVGElementTagNameMap} K
 * @param {K} tag
 * @param {Record<string, string | number>} [attributes]
 * @param {(Node | string)[]} children
 */
export function createSvg(tag, attributes = {}, ...children) {
  const element = document.createElementNS(SVG, tag);
  for (const [name, value] of Object.entries(attributes)) element.setAttribute(name, String(value));
  element.append(...children);
  return element;
}

/**
 * The element with this id, which index.html must have.
 * @param {string} id
 */
export function byId(id) {
  const element = document.getElementById(id);
  if (!element) throw new Error(`index.html has no #${id}`);
  return element;
}

/**
 * @param {string} id
 */
export function buttonById(id) {
  return /** @type {HTMLButtonElement} */ (byId(id));
}

/** The text that each element was given last. The element itself may hold its translation. */
/** @type {WeakMap<Element, string>} */
const texts = new WeakMap();

/**
 * @param {Element} element
 * @param {string} text
 */
export function setText(element, text) {
  if ((texts.get(element) ?? element.textContent) !== text) element.textContent = text;
  texts.set(element, text);
}

/**
 * Keeps templates up to date in a translated page. Browsers replace each text node by a `font` element, and lit-html
 * then sets its `data`.
 */
export function surviveTranslation() {
  Object.defineProperty(HTMLFontElement.prototype, 'data', {
    /** @this {Element} @param {string} text */
    set(text) {
      this.replaceWith(text);
    },
  });
}

/**
 * @param {Element} element
 * @param {string} name
 * @param {string | number | null} value null removes it
 */
export function setAttribute(element, name, value) {
  if (value === null) {
    if (element.hasAttribute(name)) element.removeAttribute(name);
  } else if (element.getAttribute(name) !== String(value)) {
    element.setAttribute(name, String(value));
  }
}

/**
 * Sets an element's accessible name. The name contains all visible words in order, so that voice control can select the
 * element.
 * @param {Element} element
 * @param {string} before where or what it is, if its text does not tell
 * @param {string[]} after left out if its text has them already
 */
export function setName(element, before, ...after) {
  const words = (element.textContent ?? '').replaceAll(/\s+/g, ' ').trim();
  const missing = after.filter((fact) => !words.includes(fact));
  setAttribute(element, 'aria-label', [before, words, ...missing].filter(Boolean).join(', '));
}

/**
 * Enables a button, or disables it with the reason as its title.
 * @param {HTMLButtonElement} button
 * @param {string} reason '' to enable it
 * @param {string} [title] for the enabled button
 */
export function setReason(button, reason, title = '') {
  if (button.disabled !== (reason !== '')) button.disabled = reason !== '';
  setAttribute(button, 'title', reason || title || null);
}

/**
 * Moves an SVG group with CSS, so that the move can be animated.
 * @param {SVGElement} element
 * @param {number} x
 * @param {number} y
 */
export function moveTo(element, x, y) {
  const value = `translate(${x.toFixed(1)}px, ${y.toFixed(1)}px)`;
  if (element.style.transform !== value) element.style.transform = value;
}

/**
 * Keeps elements in sync with a list: each item has one element, which is created once, updated, and removed with the
 * item.
 * @template T
 * @template {{ element: Element }} D
 */
export class Keyed {
  /**
   * @param {Element} parent
   * @param {(item: T) => string | number} key
   * @param {(item: T) => D} create
   */
  constructor(parent, key, create) {
    this.parent = parent;
    this.key = key;
    this.create = create;
    /** @type {Map<string | number, D>} */
    this.drawn = new Map();
  }

  /**
   * @param {Iterable<T>} items in the order of their elements
   * @param {(drawn: D, item: T) => void} update
   */
  update(items, update) {
    const gone = new Set(this.drawn.keys());
    /** @type {Element | null} */
    let after = null;
    for (const item of items) {
      const key = this.key(item);
      let drawn = this.drawn.get(key);
      if (drawn === undefined) {
        drawn = this.create(item);
        this.drawn.set(key, drawn);
      }
      gone.delete(key);
      const { element } = drawn;
      /** @type {Element | null} */
      const next = after === null ? this.parent.firstElementChild : after.nextElementSibling;
      if (next !== element) this.parent.insertBefore(element, next);
      after = element;
      update(drawn, item);
    }
    for (const key of gone) {
      this.drawn.get(key)?.element.remove();
      this.drawn.delete(key);
    }
  }
}

/**
 * Sets the position and size of a rectangle.
 * @param {SVGElement} rect
 * @param {{ x: number, y: number, w: number, h: number }} box
 */
export function setBox(rect, { x, y, w, h }) {
  for (const [name, value] of Object.entries({ x, y, width: w, height: h })) {
    setAttribute(rect, name, value.toFixed(1));
  }
}

/**
 * Reports the size of an element, now and after each change.
 * @param {Element} element
 * @param {(size: { width: number, height: number }) => void} report
 */
export function watchSize(element, report) {
  new ResizeObserver(([entry]) => {
    const { width = 0, height = 0 } = entry?.contentRect ?? {};
    report({ width, height });
  }).observe(element);
}

/**
 * Sets the position of an SVG text.
 * @param {SVGElement} text
 * @param {number} x
 * @param {number} y
 */
export function setPosition(text, x, y) {
  setAttribute(text, 'x', x.toFixed(1));
  setAttribute(text, 'y', y.toFixed(1));
}

/**
 * Renders lit-html templates into an SVG element. The type of `render` accepts only HTML elements.
 * @param {unknown} content
 * @param {SVGElement} root
 */
export function renderSvg(content, root) {
  render(content, /** @type {HTMLElement} */ (/** @type {unknown} */ (root)));
}

/**
 * The input or select whose handler gets this event.
 * @param {Event} event
 */
export function fieldOf({ currentTarget }) {
  return /** @type {HTMLInputElement & HTMLSelectElement} */ (currentTarget);
}
