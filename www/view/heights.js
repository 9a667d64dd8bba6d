// Divides the height of the scene among its parts. If they do not fit, clients become dots, the log gets fewer rows, and
// blocks of keys become strips.

import { COLUMNS, ROWS_ROOMY } from './rows.js';

/** @import { Size } from './geometry.js' */

/** The heights of a part: the minimum, a comfortable one, and the maximum. */
/** @typedef {[least: number, fair: number, most: number]} Range */
/**
 * The heights within a row: the lane of its messages, the role and text of a replica, its keys, a line of these, its
 * log, the labels of its quorums, and its variables. `lineH` is 0 if keys are drawn as strips.
 * @typedef {{ lane: number, chipH: number, keysH: number, lineH: number, logH: number, labelH: number, stateH: number }} RowHeights
 */
/** @typedef {{ entries: number, requests: number, variables: number, hasDots: boolean, hasBlocks: boolean, isTight: boolean }} Plan */

/** A client as a numbered dot. */
export const DOT = { size: 17, step: 18 };
/** The gap above the queues. */
export const QUEUE_GAP = 8;
/** A client's map, with its margins. */
export const MAP_HEIGHT = 22;
/** Clients are hidden if their dots would need more lines than this: nobody counts that many. */
const DOT_LINES_MAX = 6;
/** @type {RowHeights} */
const CONDENSED = { lane: 8, chipH: 26, keysH: 8, lineH: 0, logH: 0, labelH: 0, stateH: 0 };
/** @type {Range} */
const NO_HEIGHT = [0, 0, 0];

/**
 * @param {Size} size
 * @param {{ colW: number, isStacked: boolean, isClientBeside: boolean }} columns
 */
export function heightsOf(size, columns) {
  const keepsLog = size.hasVariables || (size.isPaper && !size.keyed && size.entries > 5);
  /** @type {(entries: number, requests: number, hasDots: boolean, hasBlocks: boolean, isTight: boolean) => Plan} */
  const plan = (entries, requests, hasDots, hasBlocks, isTight) => ({
    entries: keepsLog ? size.entries : Math.min(entries, size.entries),
    requests,
    variables: size.hasVariables ? (hasBlocks ? 6 : 4) : 0,
    hasDots: hasDots || columns.isStacked,
    hasBlocks:
      size.values > 0 ||
      (hasBlocks && size.keyed && size.rows.length <= ROWS_ROOMY && !size.hasSleeping),
    isTight,
  });
  const plans = [
    plan(5, 4, false, true, false),
    plan(3, 4, false, true, false),
    plan(4, 3, true, true, false),
    plan(3, 3, true, true, true),
    plan(3, 2, true, false, true),
  ];
  const fits = (/** @type {Plan} */ it) =>
    totalOf(partsOf(size, columns, it))[it.isTight ? 0 : 1] <= size.height;
  // A sentence about the paper's rules names up to three entries. The scene shrinks instead of dropping one.
  const chosen = plans.find(fits) ?? plan(size.isPaper ? 3 : 2, 2, true, false, true);
  const parts = partsOf(size, columns, chosen);
  const [least, fair, most] = totalOf(parts);
  const sized = (/** @type {Range} */ [a, b, c]) =>
    size.height < fair
      ? between(a, b, size.height, least, fair)
      : between(b, c, size.height, fair, most);
  const fixed = /** @type {Record<keyof typeof parts.fixed, number>} */ (
    Object.fromEntries(Object.entries(parts.fixed).map(([name, range]) => [name, sized(range)]))
  );
  const rows = size.rows.map(({ lines }, i) => {
    const ranges = parts.rows[i];
    if (!ranges) return CONDENSED;
    const [lane = 0, chipH = 0, keysH = 0, logH = 0, labelH = 0, stateH = 0] = ranges.map(sized);
    const lineH = chosen.hasBlocks ? (keysH - 4) / (size.values > 0 ? 1 : lines) : 0;
    return { lane, chipH, keysH, lineH, logH, labelH, stateH };
  });
  return { ...fixed, ...chosen, rows, dotsInLine: dotsIn(columns.colW) };
}

/**
 * @param {Size} size
 * @param {{ colW: number, isStacked: boolean, isClientBeside: boolean }} columns
 * @param {Plan} plan
 */
function partsOf(size, { colW, isStacked, isClientBeside }, plan) {
  const { height, hasBar, hasPlacement, hasWalls, clients, values } = size;
  const many = size.rows.length > ROWS_ROOMY;
  /** The parts above the nodes depend on the height alone, so that the nodes stay where they are. */
  const steady = (
    /** @type {number} */ least,
    /** @type {number} */ low,
    /** @type {number} */ high,
  ) => {
    const fair = Math.max(least, between(low, high, height, 240, 720));
    return /** @type {Range} */ ([least, fair, fair]);
  };
  /** The words of the gauges give way to a log or a client's map. */
  const isCrowded = size.logShards.length + size.mapsOf.length > 0;
  const dotLines = Math.ceil(clients / dotsIn(colW));
  const dots = dotLines > DOT_LINES_MAX ? 0 : dotLines * DOT.step;
  const row = (/** @type {Size['rows'][number]} */ { shard, lines, isFolded }) => {
    const isOpen = size.logShards.includes(shard);
    const hasWords =
      isOpen || (size.hasClient && size.mapsOf.length > 0) || (size.hasLabels && !isFolded);
    const square = Math.max(5, (colW - 28) / COLUMNS);
    const block = times([isStacked ? 2.4 : 3.2, 5, square], lines * (isFolded ? 0.6 : 1));
    /** @type {Range[]} */
    const ranges = [
      isFolded ? [4, 6, 12] : [isOpen ? 21 : 9, 26, 32],
      isFolded
        ? [22, 26, 34]
        : isStacked
          ? [hasWords ? 44 : 22, 45, 46]
          : [hasWords ? 30 : 22, 38, 44],
      !size.keyed
        ? NO_HEIGHT
        : plus(values > 0 ? [17, 36, 44] : plan.hasBlocks ? block : [3, 5, 8], 4),
      isOpen ? plus(times([plan.entries > 5 ? 16 : 18, 23, 29], plan.entries), 2) : NO_HEIGHT,
      shard === size.logShards[0] && size.hasLabels ? [20, 22, 26] : NO_HEIGHT,
      times([13, 15, 17], plan.variables),
    ];
    return ranges;
  };
  /** @satisfies {Record<string, Range>} */
  const fixed = {
    heatH: hasBar ? steady(0, 0, 54) : NO_HEIGHT,
    planH: hasPlacement ? steady(22, 22, 28) : NO_HEIGHT,
    barH: hasBar || hasPlacement ? steady(21, 21, 32) : NO_HEIGHT,
    flowH: hasBar
      ? steady(size.hasHandle ? 28 : hasWalls ? 20 : 17, 20, 64)
      : [hasWalls ? 20 : hasPlacement ? 6 : 1, 20, 20],
    siteH: size.sites.length > 0 ? steady(26, 26, 32) : NO_HEIGHT,
    headH: steady(26, 26, 36),
    linksH: size.hasLinks ? [17, 17, 17] : NO_HEIGHT,
    // What is visible of rows that scroll.
    scrolledH: many ? [90, 176, 42 * size.rows.length] : NO_HEIGHT,
    // Room for the shard that a split will add.
    spareH:
      hasBar && size.rows.length === 1 && size.logShards.length === 0 ? [0, 0, 110] : NO_HEIGHT,
    footH: many ? [4, 4, 4] : size.hasGauges ? [isCrowded ? 14 : 19, 22, 26] : [14, 16, 18],
    queueH:
      clients === 0
        ? NO_HEIGHT
        : plus(plan.hasDots ? [dots, dots, dots] : times([23, 23, 29], clients), QUEUE_GAP),
    routesH: size.mapsOf.length > 0 && !size.hasClient ? plus([20, 22, 26], MAP_HEIGHT) : NO_HEIGHT,
    clientLaneH: size.hasClient ? [21, 30, 48] : NO_HEIGHT,
    clientH:
      size.hasClient && !isClientBeside
        ? plus(
            times(
              [15, 17, 20],
              (size.hasVariables ? (size.width < 500 ? 4 : 3) : plan.requests) + 1,
            ),
            size.mapsOf.length > 0 ? 6 + MAP_HEIGHT : 6,
          )
        : NO_HEIGHT,
  };
  return { fixed, rows: many ? [] : size.rows.map(row) };
}

/** @param {{ fixed: Record<string, Range>, rows: Range[][] }} parts */
function totalOf({ fixed, rows }) {
  return [...Object.values(fixed), ...rows.flat()].reduce(
    ([a, b, c], part) => [a + part[0], b + part[1], c + part[2]],
    [1, 1, 1],
  );
}

const dotsIn = (/** @type {number} */ colW) => Math.floor(colW / DOT.step);
/** @type {(range: Range, count: number) => Range} */
const times = ([least, fair, most], count) => [least * count, fair * count, most * count];
/** @type {(range: Range, more: number) => Range} */
const plus = ([least, fair, most], more) => [least + more, fair + more, most + more];

/**
 * A height that grows from `a` to `b` while the whole grows from `low` to `high`.
 * @type {(a: number, b: number, whole: number, low: number, high: number) => number}
 */
const between = (a, b, whole, low, high) =>
  a + (b - a) * Math.min(1, Math.max(0, (whole - low) / Math.max(1, high - low)));
