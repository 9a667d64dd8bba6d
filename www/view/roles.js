// The table of the replicas' true roles: a column for each node and a row for each shard, as in the scene.

import { byId } from '../dom.js';
import { hue, nodeName } from '../format.js';
import { selectionFor, shardOf } from '../model/selection.js';
import { guard, html, render, repeat } from '../vendor/lit-html.js';
import { hasKeys } from './scale.js';

/** @import { Store } from '../state.js' */
/** @import { Node, PlacementRow, Selection, State, View } from '../types.d.ts' */

/** @type {Record<string, string>} */
const ROLES = {
  L: 'leader',
  F: 'follower',
  C: 'candidate',
  N: 'learner',
  U: 'no data yet',
  '–': 'no replica',
};

export class RoleTable {
  /** @param {Store} store */
  constructor(store) {
    this.store = store;
    this.root = byId('placement');
  }

  /** @param {State} state */
  update({ view, selection }) {
    if (!view) return;
    render(
      guard([view, selection], () => this.#draw(view, selection)),
      this.root,
    );
  }

  /**
   * @param {View} view
   * @param {Selection} selection
   */
  #draw(view, selection) {
    const shard = shardOf(view, selection);
    // Few rows change between two views, so redraw only those.
    const row = (/** @type {PlacementRow} */ row) => {
      const selectedNode = row.shard === shard ? selection.node : 0;
      return guard([row.cells.join(), selectedNode], () => this.#drawRow(row, selectedNode));
    };
    // The scene of real processes has no box for placement.
    const corner =
      hasKeys() && view.placementMap.length === 0
        ? html`<th scope="col">
          <button type="button" class=${view.placementDown ? 'bad' : ''} @click=${() => this.#select('placement:0')}>placement</button>
        </th>`
        : html`<th scope="col">true roles</th>`;
    return html`<thead>
          <tr>
            ${corner}
            ${view.nodes.map((node) => drawHead(node, node.id === selection.node))}
          </tr>
        </thead>
        <tbody>${repeat(view.placement, ({ shard }) => shard, row)}</tbody>`;
  }

  /**
   * @param {PlacementRow} row
   * @param {number} selectedNode 0 if no cell of this row is selected
   */
  #drawRow({ shard, name, cells }, selectedNode) {
    const cell = (/** @type {string} */ letter, /** @type {number} */ i) => {
      const node = i + 1;
      const pick = `place:${shard}-${node}`;
      const label = `${name} on ${nodeName(node)}: ${ROLES[letter] ?? letter}`;
      const select = () => this.#select(pick);
      // Other tools read a cell's text, so it must contain no whitespace.
      return html`<td class=${letter === '–' ? 'none' : `is-${letter}`}><button type="button" data-cell=${pick} aria-label=${label} aria-pressed=${node === selectedNode} @click=${select}>${letter}</button></td>`;
    };
    return html`<tr class=${hue(shard)}><th scope="row">${name}</th>${cells.map(cell)}</tr>`;
  }

  /** @param {string} pick */
  #select(pick) {
    const { view } = this.store.state;
    if (view) this.store.set(selectionFor(view, pick));
  }
}

/**
 * @param {Node} node
 * @param {boolean} isSelected
 */
function drawHead({ name, status, isolated }, isSelected) {
  const isolation = isolated ? 'isolated' : '';
  const trouble = status === 'up' ? isolation : status;
  const look = `${trouble ? 'trouble' : ''}${isSelected ? ' chosen' : ''}`;
  return html`<th scope="col" class=${look}><span>${name}</span><small>${trouble ? ` ${trouble}` : ''}</small></th>`;
}
