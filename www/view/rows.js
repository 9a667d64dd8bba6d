// The rows of the scene, one for each shard, and the cells into which it divides the keys.

/** @import { SceneDetails, View } from '../types.d.ts' */

/** @typedef {{ first: number, last: number }} Span an inclusive range of keys or cells */
/** @typedef {Span & { shard: number, lines: number, isFolded: boolean }} Row a shard, its cells, and the most lines of these in a replica */

/** The cells in each line of a block. */
export const COLUMNS = 20;
/** The lines of the whole key space, unless the engine chooses the size of a cell. */
const LINES = 10;
/** With more rows, they are condensed and scroll. */
export const ROWS_ROOMY = 6;

/**
 * Returns a function that finds the cell of a key. Cells are numbered from 0.
 * @param {View} view
 * @param {SceneDetails | null} details
 */
export function cellFinder({ keySpace: { first, last } }, details) {
  const keysPerCell = details?.keysPerCell ?? Math.ceil((last - first + 1) / (COLUMNS * LINES));
  return (/** @type {number} */ key) => Math.floor((key - first) / keysPerCell);
}

/**
 * The rows, by key. A merged shard keeps its row until every node has absorbed it.
 * @param {View} view
 * @param {SceneDetails | null} details
 * @param {number[]} unfolded the ids of shards; none for all
 * @returns {Row[]}
 */
export function rowsOf(view, details, unfolded) {
  const ranges = new Map(view.shards.map(({ id, first, last }) => [id, { first, last }]));
  for (const { shard, range } of details?.unabsorbed ?? [])
    if (range) ranges.set(shard, { first: range[0], last: range[1] });
  const sorted = [...ranges].sort(([, a], [, b]) => a.first - b.first);
  const cellOf = cellFinder(view, details);
  return sorted.map(([shard, { first, last }], i) => {
    const next = sorted[i + 1]?.[1].first ?? last + 1;
    const cells = { first: cellOf(first), last: cellOf(Math.max(first, Math.min(last, next - 1))) };
    // A replica that has not applied a split yet has more keys than its shard.
    const held = sorted.length > ROWS_ROOMY ? [] : view.replicas.filter((it) => it.shard === shard);
    const lines = held.map(({ range }) =>
      range ? linesOf({ first: cellOf(range[0]), last: cellOf(range[1]) }) : 0,
    );
    return {
      ...cells,
      shard,
      lines: Math.max(linesOf(cells), ...lines),
      isFolded: unfolded.length > 0 && !unfolded.includes(shard),
    };
  });
}

/**
 * The number of lines that these cells take in a block.
 * @param {Span} cells
 */
function linesOf({ first, last }) {
  return Math.floor(last / COLUMNS) - Math.floor(first / COLUMNS) + 1;
}
