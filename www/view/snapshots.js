// The snapshots in flight. Each is a copy of its keys that travels from the sender's replica to the receiver's, in
// virtual time. Part of the scene.

import { createSvg, Keyed, moveTo, setAttribute, setBox } from '../dom.js';
import { hue } from '../format.js';
import { flightsOf } from '../model/flights.js';
import { Cells } from './cells.js';
import { progressOf } from './messages.js';
import { cornerOf, gridOf } from './places.js';
import { cellFinder } from './rows.js';

/** @import { State, View } from '../types.d.ts' */
/** @import { Flight } from '../model/flights.js' */
/** @import { Geometry } from './geometry.js' */

/** The margin of the frame around the keys. */
const MARGIN = 2;

export class Snapshots {
  /** @param {SVGGElement} root */
  constructor(root) {
    this.copies = new Keyed(
      root,
      (/** @type {Flight} */ { message }) => message.id,
      () => new Copy(),
    );
  }

  /**
   * @param {State} state
   * @param {View} view
   * @param {Geometry} geometry
   */
  update(state, view, geometry) {
    const cellOf = cellFinder(view, state.sceneDetails);
    // A copy would cover the values, where the keys have them as text.
    const all = geometry.size.values > 0 ? [] : flightsOf(state);
    const flights = all.filter(({ message }) => geometry.rowOf(message.shard) >= 0);
    this.copies.update(flights, (copy, { keys, message }) => {
      const row = geometry.rowOf(message.shard);
      const cells = { first: cellOf(keys.block.first), last: cellOf(keys.block.last) };
      const gridOn = (/** @type {number} */ node) => gridOf(cells, node, row, geometry);
      const [from, to] = [gridOn(keys.from), gridOn(keys.to)];
      // It passes over other keys, and over no text.
      const x = from.x + (to.x - from.x) * progressOf(message, state);
      setAttribute(copy.element, 'class', `snapshot-copy ${hue(message.shard)}`);
      copy.draw(to, keys.block.cells);
      moveTo(copy.element, x, to.y + 1);
    });
  }
}

class Copy {
  constructor() {
    this.frame = createSvg('rect', { rx: MARGIN });
    this.cells = new Cells();
    this.element = createSvg('g', {}, this.frame, this.cells.element);
  }

  /**
   * @param {import('./places.js').Grid} grid
   * @param {string} digits
   */
  draw(grid, digits) {
    const [first, last] = [cornerOf(grid, grid.first), cornerOf(grid, grid.last)];
    const [left, right] = last.y === 0 ? [first.x, last.x + grid.w] : [0, grid.columns * grid.w];
    const [w, h] = [right - left + 2 * MARGIN, last.y + grid.h + 2 * MARGIN];
    setBox(this.frame, { x: left - MARGIN, y: -MARGIN, w, h });
    this.cells.draw(grid, digits);
  }
}
