// The call that is open: its fields, what its receiver has compared, and its reply. It takes the place of the client's
// box. Part of the scene.

import { nodeName } from '../format.js';
import { nothing, svg } from '../vendor/lit-html.js';
import { pathOf } from './geometry.js';
import { widthOf } from './measure.js';

/** @import { OpenRequest, PaperCall } from '../types.d.ts' */
/** @import { Box, Geometry } from './geometry.js' */

/** Words that stay together: a plain part, and a bold one. @typedef {{ plain: string, bold: string, look: string }} Item */

const MARGIN = 8;
/** The gap between two items of a line. */
const GAP = 12;
/** The sizes of the font, from the best to the smallest. */
const SIZES = [13, 12, 11, 10];

/**
 * @param {PaperCall} call
 * @param {number[]} indexes the rows of the log
 * @param {Geometry} geometry
 */
export function drawCall(call, indexes, geometry) {
  const { from, to, compared, isMismatch, deletedTerm } = call;
  const drawCompared = (/** @type {number} */ node, /** @type {number} */ index) => {
    if (!indexes.includes(index)) return nothing;
    const { x, y, w, h } = geometry.entry(node - 1, indexes.indexOf(index));
    // OpenRaft deletes a conflicting entry as it refuses, but the reader needs to see what was compared.
    const deleted =
      node === to && deletedTerm !== null
        ? svg`<g class="deleted"><rect rx="4" x=${x} y=${y} width=${w} height=${h}></rect><text class="small" x=${x + w / 2} y=${y + h / 2 + geometry.font.small * 0.36}>term ${deletedTerm}</text></g>`
        : nothing;
    return svg`${deleted}<rect class="compared ${node === to && isMismatch ? 'bad' : ''}" data-node=${nodeName(node)} data-index=${index} rx="5" x=${x - 1} y=${y - 1} width=${w + 2} height=${h + 2}></rect>`;
  };
  const box = geometry.clientBox;
  // In a low scene, the card also takes the lane of the client's requests.
  const lane = geometry.size.hasVariables || box?.y === geometry.top ? 0 : geometry.clientLaneH - 3;
  const way = geometry.hop(from - 1, to - 1, 0);
  return svg`<g class="call">
    <path class="way" d=${pathOf(way)}></path><circle cx=${way.to.x} cy=${way.to.y} r="2.5"></circle>
    ${drawCompared(from, compared[0])}${drawCompared(to, compared[1])}
    ${box ? drawCard(call, nodeName(from), { ...box, y: box.y - lane, h: box.h + lane }) : nothing}
  </g>`;
}

/**
 * @param {PaperCall | OpenRequest} call
 * @param {string} sender
 * @param {Box} box
 */
export function drawCard({ name, to, fields, checks, reply }, sender, { x, y, w, h }) {
  /** @type {(plain: string, bold?: string, look?: string) => Item} */
  const item = (plain, bold = '', look = '') => ({ plain, bold, look });
  const field = (/** @type {[string, string]} */ [key, value]) => item(`${key} `, value);
  const receiver = nodeName(to);
  const groups = [
    [item('', `${name} ${sender} → ${receiver}`, 'title'), ...fields.map(field)],
    checks.map(([passes, text]) =>
      item(`${passes ? '✓' : '✕'} ${text}`, '', passes ? 'good' : 'bad'),
    ),
    reply.length > 0 ? [item('', `${receiver} replies`, 'title'), ...reply.map(field)] : [],
  ].filter((items) => items.length > 0);
  const [width, height] = [w - 2 * MARGIN, h - 6];
  // The most generous layout that fits: an item a line, a group a line, or one flow.
  const layouts = SIZES.flatMap((size) =>
    [groups.flat().map((it) => [it]), groups, [groups.flat()]].map((paragraphs) => ({
      size,
      lines: paragraphs.flatMap((items) => linesOf(items, width, size)),
    })),
  );
  const best = layouts.find(
    ({ size, lines }) =>
      lines.length * (size + 3) <= height &&
      lines.flat().every(([it]) => widthOfItem(it, size) <= width + MARGIN / 2),
  );
  const { size, lines } = best ?? layouts.at(-1) ?? { size: 0, lines: [] };
  const step = Math.min(size + 7, height / lines.length);
  const draw = (
    /** @type {[Item, number]} */ [{ plain, bold, look }, left],
    /** @type {number} */ line,
  ) =>
    svg`<text class=${look} x=${x + MARGIN + left} y=${y + 3 + (line + 0.5) * step + size * 0.36}>${plain}<tspan>${bold}</tspan></text> `;
  const label = groups.flat().map(({ plain, bold }) => plain + bold);
  return svg`<g class="call-card" role="img" aria-label=${label.join(', ')} data-testid="message" translate="no" .style=${`--size: ${size}px`}>
    <rect class="back" rx="8" x=${x} y=${y} width=${w} height=${lines.length * step + 6}></rect>
    ${lines.map((items, line) => items.map((it) => draw(it, line)))}
  </g>`;
}

/**
 * Breaks a paragraph into lines. Each item comes with its distance from the start of its line.
 * @param {Item[]} items
 * @param {number} width
 * @param {number} size of the font
 */
function linesOf(items, width, size) {
  /** @type {[Item, number][][]} */
  const lines = [];
  let left = Number.POSITIVE_INFINITY;
  for (const item of items.flatMap((it) => halvesOf(it, width, size))) {
    const own = widthOfItem(item, size);
    if (left + own > width) [lines[lines.length], left] = [[], 0];
    lines.at(-1)?.push([item, left]);
    left += own + GAP;
  }
  return lines;
}

/** @type {(item: Item, width: number, size: number) => Item[]} */
function halvesOf(item, width, size) {
  const { plain } = item;
  const middle = plain.indexOf(' ', plain.length / 2);
  if (widthOf(plain, size) <= width || middle < 0) return [item];
  return [plain.slice(0, middle), plain.slice(middle + 1)].map((it) => ({ ...item, plain: it }));
}

/** @type {(item: Item, size: number) => number} */
function widthOfItem({ plain, bold }, size) {
  return widthOf(plain, size) + widthOf(bold, size, true);
}
