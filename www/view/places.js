// Where each replica and its keys are drawn. A replica is as large as the range that it has applied itself, so one that
// has not applied a split yet reaches into the next row.

import { COLUMNS, linesOf } from './rows.js';

/** @import { Replica } from '../types.d.ts' */
/** @import { Box, Geometry, Point } from './geometry.js' */
/** @import { Span } from './rows.js' */

/**
 * Cells of `w` × `h` in lines of `columns`. The cell `origin` is at `x`, `y`, but only `first` to `last` are drawn.
 * @typedef {Box & Span & { origin: number, columns: number }} Grid
 */
/**
 * A replica's chip, and its keys: `null` if there is no room for them.
 * @typedef {{ replica: Replica, row: number, box: Box, grid: Grid | null, isReceded: boolean }} Place
 */

/** The smallest gap between two chips of a node. */
const GAP = 3;

/**
 * @param {Replica[]} replicas
 * @param {Geometry} geometry
 * @param {(key: number) => number} cellOf
 * @param {(replica: Replica) => boolean} recedes
 * @returns {Place[]}
 */
export function placesOf(replicas, geometry, cellOf, recedes) {
  const { chipH, footH, lineH, size } = geometry;
  const rowOf = (/** @type {Replica} */ { shard }) => geometry.rowOf(shard);
  /** For each node: the lower edge of its chips so far, and the last cell in them. */
  /** @type {Map<number, { bottom: number, lastCell: number }>} */
  const filled = new Map();
  return replicas
    .toSorted((a, b) => rowOf(a) - rowOf(b))
    .flatMap((replica) => {
      const { node, range } = replica;
      const row = rowOf(replica);
      const ofRow = size.rows[row];
      if (!ofRow) return [];
      const { bottom = 0, lastCell = -1 } = filled.get(node) ?? {};
      const cells = range ? { first: cellOf(range[0]), last: cellOf(range[1]) } : ofRow;
      // An empty replica shows the outline of its keys, unless another replica on its node still holds them.
      const hasGrid = size.keyed && (range !== null || lastCell <= cells.first);
      const corner = geometry.chip(node - 1, row);
      if (lineH > 0) corner.y = Math.max(corner.y, bottom + GAP);
      const h = chipH + (hasGrid ? footH + lineH * linesOf(cells) : 0);
      filled.set(node, { bottom: corner.y + h, lastCell: range ? cells.last : lastCell });
      const grid = hasGrid ? gridOf(cells, corner, row, geometry) : null;
      const box = { ...corner, w: widthOf(cells, row, geometry), h };
      return [{ replica, row, box, grid, isReceded: recedes(replica) }];
    });
}

/**
 * The width of a chip. On a phone, shards lie side by side, so it covers all those whose keys it holds.
 * @param {Span} cells
 * @param {number} row
 * @param {Geometry} geometry
 */
function widthOf({ last }, row, { chipW, colW, turned, size }) {
  const covered = turned ? size.rows.slice(row + 1).filter(({ first }) => first < last).length : 0;
  return chipW + covered * colW;
}

/**
 * The cells of a chip, as a block or as a strip.
 * @param {Span} cells
 * @param {Point} corner of the chip
 * @param {number} row
 * @param {Geometry} geometry
 * @returns {Grid}
 */
export function gridOf({ first, last }, corner, row, geometry) {
  const { chipH, footH, lineH, turned, showsAllRows, size } = geometry;
  const margin = turned ? 4 : 7;
  const [x, y, width] = [
    corner.x + margin,
    corner.y + chipH,
    widthOf({ first, last }, row, geometry) - 2 * margin,
  ];
  if (lineH > 0) {
    const origin = first - (first % COLUMNS);
    return { first, last, origin, columns: COLUMNS, x, y, w: width / COLUMNS, h: lineH };
  }
  // With few rows, a key has the same position in each of them. Otherwise a strip fills its chip.
  const isToScale = showsAllRows && !turned;
  const origin = isToScale ? 0 : first;
  const columns = Math.max(last, isToScale ? (size.rows.at(-1)?.last ?? 0) : 0) - origin + 1;
  return { first, last, origin, columns, x, y: y - 1, w: width / columns, h: footH * 0.75 };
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
