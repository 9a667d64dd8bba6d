// Draws the text of a lesson. The engine gives it as a tree of known tags, so a file's text never becomes markup.

/** @import { Prose } from '../types.d.ts' */

/**
 * @param {Prose[]} all
 * @param {string} [page] the address of the page that plays the lessons, if it is not this one
 * @returns {(Node | string)[]}
 */
export function drawProse(all, page = '') {
  return all.map((prose) => {
    if (typeof prose === 'string') return prose;
    const { tag, link, start, children } = prose;
    const element = document.createElement(tag);
    if (link.startsWith('#')) element.setAttribute('href', page + link);
    else if (link) Object.assign(element, { href: link, target: '_blank', rel: 'noreferrer' });
    if (start > 1) element.setAttribute('start', String(start));
    element.append(...drawProse(children, page));
    return element;
  });
}

/**
 * The words alone.
 * @param {Prose[]} all
 * @returns {string}
 */
export function textOf(all) {
  return all.map((it) => (typeof it === 'string' ? it : textOf(it.children))).join('');
}
