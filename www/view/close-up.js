// The subject of the headline, drawn large below the nodes: logs, a quorum, or a key. The messages that carry it show
// their content. The engine provides all of its facts. Part of the scene.

import { renderSvg } from '../dom.js';
import { hue } from '../format.js';
import { html, nothing, render, svg } from '../vendor/lit-html.js';
import { along } from './geometry.js';
import { curveOf, progressOf } from './messages.js';

/** @import { Bracket, CloseUp, CloseUpCell, CloseUpRow, State } from '../types.d.ts' */
/** @import { Geometry } from './geometry.js' */

/** The height of the tallest picture, in units of its font size, and the limits of that size. */
const [HEIGHT_EM, FONT_MIN, FONT_MAX] = [7.5, 12, 19];
/** The widest picture has this many characters in a line. */
const WIDTH_EM = 46;
/** The mean width of a letter on a message. */
const LETTER_WIDTH = 7.4;

export class CloseUps {
  /**
   * @param {HTMLElement} stage
   * @param {SVGGElement} messageRoot
   */
  constructor(stage, messageRoot) {
    this.root = document.createElement('figure');
    this.root.className = 'close-up';
    this.root.hidden = true;
    stage.append(this.root);
    this.messageRoot = messageRoot;
  }

  /**
   * @param {CloseUp | null} closeUp
   * @param {Geometry} geometry
   * @param {number} zoom
   */
  update(closeUp, { closeUpH, nodesBottom, gap, size, turned }, zoom) {
    const { root } = this;
    root.hidden = !closeUp || closeUpH === 0;
    if (!closeUp || root.hidden) return render(nothing, root);
    const font = Math.max(
      FONT_MIN,
      Math.min(closeUpH / HEIGHT_EM, size.width / WIDTH_EM, FONT_MAX),
    );
    const lengths = {
      top: nodesBottom,
      height: closeUpH,
      'font-size': font,
      '--gap': turned ? 3 : gap,
    };
    for (const [name, length] of Object.entries(lengths))
      root.style.setProperty(name, `${length * zoom}px`);
    const { title, columns, rows, tiles } = closeUp;
    return render(
      html`<figcaption>${title}</figcaption>
        ${tiles.length > 0 ? drawTiles(closeUp, size.order) : nothing}
        ${columns.length > 0 ? html`<p class="headings"><b></b>${columns.map((it) => html`<span>${it}</span>`)}<i></i></p>` : nothing}
        ${rows.map((row) => drawRow(row, columns.length > 0))}`,
      root,
    );
  }

  /**
   * Messages move between two views, so this is called in every frame.
   * @param {CloseUp | null} closeUp
   * @param {State} state
   * @param {Geometry} geometry
   */
  moveMessages(closeUp, state, geometry) {
    /** @type {import('./geometry.js').Point[]} */
    const taken = [];
    const labels = (closeUp?.messages ?? []).map(([id, text]) => {
      const message = text ? state.view?.messages.find((it) => it.id === id) : undefined;
      const curve =
        message && curveOf(message, Math.max(0, geometry.rowOf(message.shard)), geometry);
      if (!message || !curve) return nothing;
      const { x, y } = along(curve, progressOf(message, state));
      const w = text.length * LETTER_WIDTH + 14;
      // On a phone, the curves pass the names of the nodes.
      const left = Math.max(1, Math.min(geometry.turned ? x : x - w / 2, geometry.width - w));
      if (taken.some((other) => Math.abs(other.x - left) < w && Math.abs(other.y - y) < 20))
        return nothing;
      taken.push({ x: left, y });
      return svg`<g class="parcel" transform="translate(${left.toFixed(1)} ${y.toFixed(1)})">
        <rect y="-10" width=${w} height="20" rx="6"></rect><text x=${w / 2}>${text}</text>
      </g>`;
    });
    renderSvg(labels, this.messageRoot);
  }
}

/**
 * @param {CloseUp} closeUp
 * @param {number[]} order the nodes from left to right
 */
function drawTiles({ tiles, brackets }, order) {
  const drawTile = (/** @type {number} */ node) => {
    const cells = tiles.filter(([at]) => at === node).map(([, cell]) => drawCell(cell));
    return html`<p class="tile">${cells.length > 0 ? html`<b>n${node}</b>${cells}` : nothing}</p>`;
  };
  const side = (/** @type {number} */ i) => (i === brackets.length - 1 ? 'below' : 'above');
  return html`<div class="tiles">${order.map(drawTile)}${brackets.map((it, i) => drawBracket(it, side(i), order))}</div>`;
}

/**
 * @param {Bracket} bracket
 * @param {'above' | 'below'} side
 * @param {number[]} order
 */
function drawBracket({ name, nodes, count, needed }, side, order) {
  const places = nodes.map((node) => order.indexOf(node) + 1);
  const [from, to] = [Math.min(...places), Math.max(...places) + 1];
  const members =
    to - from > nodes.length
      ? ` ${nodes
          .map((node) => `n${node}`)
          .sort()
          .join(', ')}`
      : '';
  const dots = '●'.repeat(count) + '○'.repeat(nodes.length - count);
  const isReached = count >= needed;
  const edge = from > 1 && to > order.length ? 'flex-end' : from === 1 ? 'safe center' : 'center';
  return html`<p
    class="bracket ${side} ${isReached ? 'reached' : ''}"
    .style=${`grid-column: ${from} / ${to}; --fill: ${Math.min(1, count / needed) * 100}%; --align: ${edge}`}
  ><span>${name}${members} <span aria-hidden="true">${dots}</span> ${count} of ${nodes.length}${isReached ? ' ✓' : `, needs ${needed}`}</span></p>`;
}

/**
 * @param {CloseUpRow} row
 * @param {boolean} isLog
 */
function drawRow({ name, cells, note }, isLog) {
  return html`<p class="line ${isLog ? 'of-log' : ''}"><b>${name}</b>${cells.map(drawCell)}${isLog ? html`<i>${note}</i>` : nothing}</p>`;
}

/** @param {CloseUpCell} cell */
function drawCell({ text, former, look, shard, fillPermille }) {
  return html`<span
    class="fact is-${look} ${hue(shard)} ${fillPermille === null ? '' : 'gauge'}"
    .style=${`--fill: ${(fillPermille ?? 0) / 10}%`}
  >${former ? html`<s>${former}</s> ` : nothing}<span>${text}</span></span>`;
}
