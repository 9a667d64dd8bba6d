// A table in which the first cell of each row is its header.

import { html, nothing } from '../vendor/lit-html.js';

/** @typedef {{ hue?: string, cells: string[] }} Row */

/**
 * @param {string} caption
 * @param {string[]} heads
 * @param {Row[]} rows
 * @param {string} placeholder shown if there are no rows
 * @param {string} [note] shown below the rows
 */
export function table(caption, heads, rows, placeholder, note = '') {
  const footer = rows.length > 0 ? note : placeholder;
  const row = (/** @type {Row} */ { hue = '', cells: [name, ...cells] }) =>
    html`<tr class=${hue}><th scope="row">${name}</th>${cells.map((cell) => html`<td>${cell}</td>`)}</tr>`;
  return html`<table>
    <caption>${caption}</caption>
    <thead><tr>${heads.map((head) => html`<th scope="col">${head}</th>`)}</tr></thead>
    <tbody>${rows.map(row)}</tbody>
    ${footer ? html`<tfoot><tr><td colspan=${heads.length}>${footer}</td></tr></tfoot>` : nothing}
  </table>`;
}
