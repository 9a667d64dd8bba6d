// Where each replica and its keys are drawn.

import { COLUMNS } from './rows.js';

/** @import { Replica } from '../types.d.ts' */
/** @import { Box, Geometry, Point } from './geometry.js' */
/** @import { Span } from './rows.js' */

/**
 * Cells of `w` × `h` in lines of `columns`. The cell `origin` is at `x`, `y`, but only `first` to `last` are drawn.
 * Cells with values have `nameH`, the room for the names of their keys.
 * @typedef {Box & Span & { origin: number, columns: number, nameH?: number }} Grid
 */
/**
 * A replica's chip, and its keys: `null` if it has none.
 * @typedef {{ replica: Replica, row: number, box: Box, grid: Grid | null, isReceded: boolean }} Place
 */

/** The largest width of a cell with a value, and the least height at which the name of its key stands above it. */
const [VALUE_WIDTH, NAMED_FROM] = [52, 31];

/**
 * @param {Replica[]} replicas
 * @param {Geometry} geometry
 * @param {(key: number) => number} cellOf
 * @param {(replica: Replica) => boolean} recedes
 * @returns {Place[]}
 */
export function placesOf(replicas, geometry, cellOf, recedes) {
  const rowOf = (/** @type {Replica} */ { shard }) => geometry.rowOf(shard);
  return replicas
    .toSorted((a, b) => rowOf(a) - rowOf(b))
    .flatMap((replica) => {
      const { node, range } = replica;
      const row = rowOf(replica);
      const ofRow = geometry.size.rows[row];
      if (!ofRow) return [];
      // An empty replica shows the outline of its keys.
      const cells = range ? { first: cellOf(range[0]), last: cellOf(range[1]) } : ofRow;
      const grid = geometry.size.keyed ? gridOf(cells, node, row, geometry) : null;
      return [
        { replica, row, box: geometry.chip(node - 1, row), grid, isReceded: recedes(replica) },
      ];
    });
}

/**
 * The cells of a replica: with their values, as a block, or as a strip.
 * @param {Span} cells
 * @param {number} node
 * @param {number} row
 * @param {Geometry} geometry
 * @returns {Grid}
 */
export function gridOf({ first, last }, node, row, geometry) {
  const { showsAllRows, size, roomy } = geometry;
  const [box, { chipH, keysH, lineH }, margin] = [
    geometry.chip(node - 1, row),
    geometry.row(row),
    roomy ? 6 : 2,
  ];
  const [x, y, width] = [box.x + margin, box.y + chipH, box.w - 2 * margin];
  if (size.values > 0 && lineH > 0) {
    const [w, nameH] = [Math.min(VALUE_WIDTH, width / size.values), lineH >= NAMED_FROM ? 13 : 0];
    return {
      first,
      last,
      origin: 0,
      columns: size.values,
      x,
      y: y + nameH,
      w,
      h: lineH - nameH,
      nameH,
    };
  }
  if (lineH > 0) {
    const origin = first - (first % COLUMNS);
    return { first, last, origin, columns: COLUMNS, x, y, w: width / COLUMNS, h: lineH };
  }
  // With few rows, a key has the same position in each of them. Otherwise a strip fills its chip.
  const origin = showsAllRows ? 0 : first;
  const columns = Math.max(last, showsAllRows ? (size.rows.at(-1)?.last ?? 0) : 0) - origin + 1;
  return { first, last, origin, columns, x, y, w: width / columns, h: keysH - 3 };
}

/**
 * The upper left corner of a cell, relative to its grid.
 * @param {Grid} grid
 * @param {number} cell
 * @returns {Point}
 */
export function cornerOf({ origin, columns, w, h }, cell) {
  return { x: ((cell - origin) % columns) * w, y: Math.floor((cell - origin) / columns) * h };
}
