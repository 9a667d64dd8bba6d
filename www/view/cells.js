// Draws a range of keys as cells. All cells of one look share a path, because there are up to 200 in each replica.

import { createSvg, setAttribute } from '../dom.js';
import { cornerOf } from './places.js';

/** @import { Grid } from './places.js' */

/** The classes for the engine's digits: no value, and three shades that depend on the value. */
const SHADES = ['shade-0', 'shade-1', 'shade-2', 'shade-3'];
/** Smaller cells have no gap between them. */
const GAP_FROM = 3;

export class Cells {
  constructor() {
    this.paths = SHADES.map((shade) => createSvg('path', { class: shade }));
    this.element = createSvg('g', { class: 'cells' }, ...this.paths);
  }

  /**
   * @param {Grid} grid
   * @param {string} digits one for each cell; '' if the values are unknown
   */
  draw(grid, digits) {
    const cells = cellsOf(grid);
    this.element.classList.toggle('unknown', digits === '');
    this.paths.forEach((path, shade) => {
      const own = cells.filter((_, i) => Number(digits[i] ?? 0) === shade);
      setAttribute(path, 'd', pathOfCells(grid, own));
    });
  }
}

/** @param {import('./rows.js').Span} span */
export function cellsOf({ first, last }) {
  return Array.from({ length: last - first + 1 }, (_, i) => first + i);
}

/**
 * A rectangle for each of these cells, relative to their grid.
 * @param {Grid} grid
 * @param {number[]} cells
 */
export function pathOfCells(grid, cells) {
  const gap =
    grid.w < GAP_FROM ? 0 : Math.min(grid.nameH === undefined ? 1.4 : 3, grid.w / 5, grid.h / 5);
  const [w, h] = [grid.w, grid.h].map((side) => (side - gap).toFixed(2));
  const rectangle = (/** @type {number} */ cell) => {
    const { x, y } = cornerOf(grid, cell);
    return `M${x.toFixed(2)} ${y.toFixed(2)}h${w}v${h}h-${w}z`;
  };
  return cells.map(rectangle).join('');
}

/**
 * The outlines of all cells, or of the whole strip if its cells are too small for that.
 * @param {Grid} grid
 */
export function outlineOf(grid) {
  const [first, last] = [cornerOf(grid, grid.first), cornerOf(grid, grid.last)];
  if (grid.w >= GAP_FROM || last.y > 0) return pathOfCells(grid, cellsOf(grid));
  return `M${first.x} 0H${last.x + grid.w}V${grid.h}H${first.x}z`;
}
