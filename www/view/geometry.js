// The layout of the scene for a given size and number of nodes, shards and clients. From top to bottom: the keys, their
// flows to the nodes, the nodes, and each node's queue of clients or a close-up. A column is a node and a row is a shard. On a phone,
// a row is a node.

import { COLUMNS, linesOf } from './rows.js';

/** @typedef {{ x: number, y: number }} Point */
/** @typedef {{ x: number, y: number, w: number, h: number }} Box */
/** @typedef {{ from: Point, bend: Point, to: Point }} Curve */
/**
 * What there is to draw. `order` has the ids of the nodes from left to right. `hasSleeping` means that some shards have
 * no row. The last `far` nodes are drawn at a distance.
 * @typedef {{
 *   width: number, height: number, nodes: number, order: number[], rows: import('./rows.js').Row[], hasSleeping: boolean,
 *   clients: number, far: number, keyed: boolean, hasGauges: boolean, hasCloseUp: boolean,
 * }} Size
 */

/** The heights of a part: the minimum, a comfortable one, and the maximum. */
/** @typedef {[least: number, fair: number, most: number]} Range */
/** @type {Record<'heat' | 'bar' | 'flow' | 'head', Range>} */
const PARTS = { heat: [0, 24, 62], bar: [24, 30, 38], flow: [36, 40, 118], head: [28, 32, 42] };
/** The flows, if a close-up needs their room. */
/** @type {Range} */
const SHORT_FLOW = [6, 40, 118];
/** The gauge of a node's load. */
/** @type {Range} */
const GAUGE = [18, 22, 26];
/** The least height of a close-up, a comfortable one, and the part of a small scene that it takes. */
const CLOSE_UP = { least: 90, fair: 140, part: 0.34 };
/** A row of replicas. A single row may be taller; many rows are condensed, and the scene scrolls. */
/** @type {Range} */
const ROW = [30, 76, 136];
/** A row without the lines of its block of keys, and the least and the comfortable height of such a line. */
/** @type {Range} */
const ROW_WITH_BLOCK = [48, 62, 96];
const KEY_LINE = { least: 3.2, fair: 5.5 };
const ROW_ALONE = 190;
const ROW_CONDENSED = 44;
const ROWS_ROOMY = 6;
/** A queued client, including the gap below it. */
const CLIENT = { fair: 24, most: 30 };
const LINE_GAP = 12;
/** If there is no room for a line of text each, clients are numbered dots, several side by side. */
const DOT = { size: 17, step: 18 };
/** Clients are hidden if their dots would need more lines than this: nobody counts that many. */
const DOT_LINES_MAX = 6;
/** A narrower column has smaller margins. */
const NARROW = 120;
/** From this width on, chips have room for whole words. */
const ROOMY_FROM = 760;
/** The fraction of the width that separates far nodes from the others. */
const DISTANCE = 0.1;
/** The maximum empty space above the scene. */
const FREE = 56;
/** The phone layout: minimum and comfortable heights, and widths. */
const TURNED = {
  heat: [8, 26],
  bar: [26, 30],
  flow: [6, 12],
  gap: [3, 3],
  row: [44, 48],
  shortRow: [36, 48],
  rowMost: 76,
  gauge: 11,
  queues: 20,
  name: 44,
  power: 50,
  column: 116,
  bareColumn: 44,
  distance: 20,
  strip: 8,
};
/** Below the first width, nodes become rows. A short scene keeps them as columns down to the second width. */
const [TURN_BELOW, COLUMNS_FROM] = [560, 440];

/** The heights of the key-space parts if the application has no key ranges. */
/** @type {Range} */
const NONE = [0, 0, 0];

/**
 * Heights and positions of the parts. The nodes are visible down to `nodesBottom`; the clients are below that.
 * @typedef {{
 *   heatH: number, bar: Box, top: number, headH: number, gap: number, rowH: number, cardH: number, nodesBottom: number, height: number,
 *   chipH: number, footH: number, lineH: number, lane: number, clientStep: number, clientH: number, dotsInLine: number,
 *   gaugeH: number,
 * }} Layout
 */

export class Geometry {
  /** @param {Size} size */
  constructor(size) {
    const { nodes, rows, width } = size;
    const turned = isTurned(size);
    this.size = size;
    this.turned = turned;
    this.rows = Math.max(1, rows.length);
    this.rowsByShard = new Map(rows.map(({ shard }, row) => [shard, row]));
    this.showsAllRows = this.rows <= ROWS_ROOMY && !size.hasSleeping;
    /**
     * Whether keys, nodes and clients stay pinned while the rows scroll beneath them. Otherwise everything scrolls
     * together in both directions, except that a phone pins names and switches horizontally.
     */
    this.pinsNodes = !turned && this.rows > ROWS_ROOMY;
    this.roomy = !turned && width >= ROOMY_FROM;
    const layout = withCloseUp(size, (room) =>
      turned ? inRows(room) : inColumns(room, this.rows, size.keyed && this.showsAllRows),
    );
    /** The height of the close-up below the nodes; 0 without one. */
    this.closeUpH = layout.closeUpH;
    /** The room for a node's load, at the lower edge of its card. */
    this.gaugeH = layout.gaugeH;
    /** The gap between two nodes. */
    this.gap = layout.gap;
    this.heatH = layout.heatH;
    this.bar = layout.bar;
    this.top = layout.top;
    this.headH = layout.headH;
    this.rowH = layout.rowH;
    this.cardH = layout.cardH;
    this.nodesBottom = layout.nodesBottom;
    this.height = layout.height;
    /** The height of a chip's role and text. Its keys are below that. */
    this.chipH = layout.chipH;
    /** The height of a line of keys; 0 if keys are drawn as strips. */
    this.lineH = layout.lineH;
    /** The rest of a chip's height: its strip, or the margin below its block. */
    this.footH = layout.footH;
    this.lane = layout.lane;
    this.clientStep = layout.clientStep;
    this.clientH = layout.clientH;
    /** How many client dots fit side by side; 0 if each client has a line of text. */
    this.dotsInLine = layout.dotsInLine;
    const { name, power, column, bareColumn } = TURNED;
    /** The additional gap before the far nodes. */
    this.distance = size.far === 0 ? 0 : turned ? TURNED.distance : width * DISTANCE;
    const share = (width - name - power) / this.rows;
    /** Whether chips have no text, so that all shards fit on a phone. */
    this.isBare = turned && this.rows > 2 && bareColumn <= share && share < column;
    this.colW = turned
      ? Math.max(this.isBare ? 0 : column, share)
      : (width - this.distance - this.gap * (nodes - 1)) / nodes;
    this.width = turned ? Math.max(width, name + power + this.colW * this.rows) : width;
    /** The margin between a card and its chips. */
    this.margin = this.colW < NARROW ? 3 : 7;
    this.chipW = this.colW - (turned ? 6 : 2 * this.margin);
    const isWide = this.colW > 160;
    const largest =
      this.chipH >= 62 && isWide ? 23 : this.chipH >= 40 ? 16 : this.chipH >= 33 ? 13 : 10;
    this.disc = turned ? Math.min(15, this.chipH / 2) : largest;
    /** The margin between a chip's edge and its disc, and between the disc and the text. */
    this.inset = turned ? 3 : isWide ? 10 : 7;
  }

  /** Whether clients are numbered dots, which are too small to click. */
  get hasDots() {
    return this.dotsInLine > 0;
  }

  /** Whether clients are shown. */
  get hasLines() {
    return this.clientH > 0;
  }

  /**
   * The row of a shard; -1 if it has none.
   * @param {number | null} shard
   */
  rowOf(shard) {
    return this.rowsByShard.get(shard ?? 0) ?? -1;
  }

  /**
   * The whole height of a chip that holds exactly the keys of its row.
   * @param {number} row
   */
  heightOf(row) {
    return this.chipH + this.footH + this.lineH * totalLines(this.size.rows.slice(row, row + 1));
  }

  /**
   * @param {number} part of the key space, 0 to 1
   * @returns {number}
   */
  key(part) {
    return part * this.size.width;
  }

  /**
   * @param {number} node from 0 on
   * @returns {Box}
   */
  card(node) {
    const position = this.size.order.indexOf(node + 1);
    const apart = position >= this.size.nodes - this.size.far ? this.distance : 0;
    if (this.turned) {
      const y = this.top + position * (this.cardH + this.gap) + apart;
      return { x: 0.5, y, w: this.width - 1, h: this.cardH };
    }
    return {
      x: position * (this.colW + this.gap) + apart + 0.5,
      y: this.top,
      w: this.colW - 1,
      h: this.cardH,
    };
  }

  /**
   * The part of a card that names the node.
   * @param {number} node
   * @returns {Box}
   */
  head(node) {
    const card = this.card(node);
    return this.turned ? { ...card, w: TURNED.name } : { ...card, h: this.headH };
  }

  /**
   * The middle of a node's switch.
   * @param {number} node
   * @returns {Point}
   */
  power(node) {
    const { x, y, h, w } = this.card(node);
    if (this.turned) return { x: this.size.width - 26, y: y + h / 2 };
    return { x: x + w - 27, y: y + this.headH / 2 };
  }

  /**
   * The upper left corner of a replica's chip.
   * @param {number} node
   * @param {number} shard
   * @returns {Point}
   */
  chip(node, shard) {
    const card = this.card(node);
    if (this.turned) return { x: TURNED.name + shard * this.colW, y: card.y + 2 };
    const { rowH, lineH, chipH, footH } = this;
    const below = rowH > (lineH > 0 ? ROW_WITH_BLOCK[1] : 40) ? 8 : 3;
    const keysAbove = lineH > 0 ? lineH * totalLines(this.size.rows.slice(0, shard)) : 0;
    return {
      x: card.x + this.margin,
      y: this.top + this.headH + (shard + 1) * rowH + keysAbove - below - chipH - footH,
    };
  }

  /**
   * The position of a client in the queue below a node.
   * @param {number} node
   * @param {number} place from 0 on
   * @returns {Box}
   */
  client(node, place) {
    const card = this.card(node);
    const top = this.nodesBottom + LINE_GAP - 2;
    const { dotsInLine, clientStep: step, clientH: h } = this;
    if (dotsInLine === 0)
      return { x: card.x + this.margin, y: top + place * step, w: this.chipW, h };
    const x = card.x + (place % dotsInLine) * step;
    return { x, y: top + Math.floor(place / dotsInLine) * step, w: h, h };
  }

  /**
   * The middle of a replica's disc.
   * @param {number} node
   * @param {number} shard
   * @returns {Point}
   */
  badge(node, shard) {
    const chip = this.chip(node, shard);
    return { x: chip.x + this.disc + this.inset, y: chip.y + this.chipH / 2 };
  }

  /**
   * The curve of a message between two nodes, in its shard's row.
   * @param {number} a node
   * @param {number} b node
   * @param {number} shard
   * @returns {Curve}
   */
  hop(a, b, shard) {
    const from = this.badge(a, shard);
    const to = this.badge(b, shard);
    const far = this.size.nodes > 2 ? (Math.abs(a - b) - 1) / (this.size.nodes - 2) : 0;
    // The two directions use different curves, so that their dots never hide each other.
    const rise = (0.5 + 0.5 * far) * (a < b ? 1 : 0.7);
    if (this.turned) {
      // Beside the discs, because a dot would hide the role.
      const { x } = this.chip(a, shard);
      const bend = { x: x - 4 - 14 * rise, y: (from.y + to.y) / 2 };
      return { from: { x, y: from.y }, bend, to: { x, y: to.y } };
    }
    const y = this.chip(a, shard).y - 4;
    return {
      from: { x: from.x, y },
      bend: { x: (from.x + to.x) / 2, y: y - 2 * Math.max(6, this.lane - 12) * rise },
      to: { x: to.x, y },
    };
  }

  /**
   * The flow from a shard's keys to its leader.
   * @param {number} left part of the key space, 0 to 1
   * @param {number} right
   * @param {number} node
   * @param {number} place among the shards that the node leads
   * @param {number} all of those
   * @returns {string} the path
   */
  flow(left, right, node, place, all) {
    const [x0, x1] = [this.key(left), this.key(right)];
    const { y, h } = this.bar;
    const card = this.turned ? { x: 0, w: this.size.width } : this.card(node);
    const w = card.w / all;
    const [a, b] = [card.x + place * w, card.x + (place + 1) * w];
    const [top, bottom] = [y + h + 2, this.top - 1];
    const deep = bottom - top;
    const n = (/** @type {number[]} */ ...values) => values.map((v) => v.toFixed(1)).join(' ');
    const [high, low] = [top + deep * 0.72, top + deep * 0.4];
    return (
      `M${n(x0, top)}C${n(x0, high, a, low, a, bottom)}L${n(b, bottom)}` +
      `C${n(b, low, x1, high, x1, top)}Z`
    );
  }
}

/**
 * Makes room for a close-up. It takes the place of the clients, and the nodes shrink only if that is not enough.
 * @param {Size} size
 * @param {(size: Size) => Layout} layOut
 * @returns {Layout & { closeUpH: number }}
 */
function withCloseUp(size, layOut) {
  const { height, hasCloseUp } = size;
  const { least, fair, part } = CLOSE_UP;
  const usual = layOut({ ...size, hasCloseUp: false });
  if (!hasCloseUp) return { ...usual, closeUpH: 0 };
  const wanted = Math.max(least, Math.min(fair, height * part));
  const layout =
    height - usual.nodesBottom >= wanted
      ? usual
      : layOut({ ...size, height: height - wanted, clients: 0, hasGauges: false });
  const closeUpH = Math.round(height - layout.nodesBottom) - 1;
  if (closeUpH < least - 1) return { ...usual, closeUpH: 0 };
  const whole =
    layout === usual ? usual.height : Math.floor(layout.height + Math.min(wanted, closeUpH));
  return { ...layout, height: whole, clientH: 0, closeUpH };
}

/** @param {Size['rows']} rows */
function totalLines(rows) {
  return rows.reduce((sum, row) => sum + linesOf(row), 0);
}

/**
 * Whether a row is a node.
 * @param {Size} size
 */
function isTurned({ width, height, nodes }) {
  const { heat, bar, flow, gap, row } = TURNED;
  const least = [heat, bar, flow].reduce((sum, [low = 0]) => sum + low, 0);
  const isLow = height < least + nodes * ((row[0] ?? 0) + (gap[0] ?? 0));
  return width < (isLow ? COLUMNS_FROM : TURN_BELOW);
}

/**
 * The layout with a column for each node. Each part gets its minimum height first, and then all grow together.
 * @param {Size} size
 * @param {number} rows
 * @param {boolean} hasBlocks whether to draw keys as blocks, if those fit
 * @param {number} [dotsInLine] 0 if each client has a line with text
 * @returns {Layout}
 */
function inColumns(size, rows, hasBlocks, dotsInLine = 0) {
  const { width, height, nodes, clients } = size;
  const many = rows > ROWS_ROOMY;
  // A single block leaves room for a second row, so that a split moves nothing but the keys that it cuts off.
  const slots = hasBlocks ? Math.max(2, rows) : rows;
  /** @type {Range} */
  const row = hasBlocks ? ROW_WITH_BLOCK : [ROW[0], ROW[1], rows === 1 ? ROW_ALONE : ROW[2]];
  /** @type {Range} */
  const body = many ? [ROW[0] * 3, ROW_CONDENSED * 4, ROW_CONDENSED * rows] : times(row, slots);
  const lines = hasBlocks ? Math.max(1, totalLines(size.rows)) : 0;
  // At most, cells are about as tall as wide.
  const square = Math.max(KEY_LINE.fair, (width / nodes - 36) / COLUMNS);
  const keys = times([KEY_LINE.least, KEY_LINE.fair, square], lines);
  const dots = Math.ceil(clients / dotsInLine) * DOT.step + LINE_GAP;
  /** @type {Range} */
  const line =
    dotsInLine > 0
      ? [dots, dots, dots]
      : [0, CLIENT.fair * clients + LINE_GAP, CLIENT.most * clients + LINE_GAP];
  const { head } = PARTS;
  const [heat, bar, flow] = size.keyed
    ? [PARTS.heat, PARTS.bar, size.hasCloseUp ? SHORT_FLOW : PARTS.flow]
    : [NONE, NONE, NONE];
  const parts = [heat, bar, flow, head, body, keys, line, size.hasGauges && !many ? GAUGE : NONE];
  const [least, fair, most] = /** @type {const} */ ([0, 1, 2]).map((i) =>
    parts.reduce((sum, part) => sum + part[i], 0),
  );
  if (clients > 0 && dotsInLine === 0 && height < (fair ?? 0)) {
    const side = Math.max(1, Math.floor(width / nodes / DOT.step));
    const isShown = clients <= side * DOT_LINES_MAX;
    return isShown
      ? inColumns(size, rows, hasBlocks, side)
      : inColumns({ ...size, clients: 0 }, rows, hasBlocks);
  }
  if (size.hasGauges && height < (least ?? 0))
    return inColumns({ ...size, hasGauges: false }, rows, hasBlocks, dotsInLine);
  if (hasBlocks && height < (least ?? 0)) return inColumns(size, rows, false, dotsInLine);
  const sized = parts.map(([a, b, c]) =>
    height < (fair ?? 0)
      ? between(a, b, height, least ?? 0, fair ?? 0)
      : between(b, c, height, fair ?? 0, most ?? 0),
  );
  const [heatH = 0, barH = 0, flowH = 0, headH = 0, bodyH = 0, keysH = 0, queueH = 0, gaugeH = 0] =
    sized;
  const y = Math.min(FREE, Math.max(0, height - (most ?? 0))) + heatH;
  const top = y + barH + flowH;
  const rowH = many ? ROW_CONDENSED : bodyH / slots;
  const cardH = headH + rowH * slots + keysH + gaugeH;
  const chipH = hasBlocks ? between(34, 44, rowH, 62, 90) : Math.min(76, Math.max(24, rowH * 0.56));
  const stripH = size.keyed ? between(3, 10, rowH, 30, 60) : 0;
  const footH = hasBlocks ? between(3, 6, rowH, 48, 70) : stripH;
  const lineStep = clients > 0 ? Math.max(0, queueH - LINE_GAP) / clients : 0;
  const clientStep = dotsInLine > 0 ? DOT.step : lineStep;
  return {
    heatH,
    bar: { x: 0, y, w: width, h: barH },
    top,
    headH,
    gap: width >= ROOMY_FROM ? 14 : 8,
    rowH,
    cardH,
    nodesBottom: top + headH + bodyH + keysH + gaugeH,
    gaugeH,
    height: Math.max(height, top + cardH + queueH),
    chipH,
    footH,
    lineH: hasBlocks ? keysH / lines : 0,
    lane: Math.max(4, rowH - chipH - footH - 12),
    clientStep,
    clientH: dotsInLine > 0 ? DOT.size : Math.max(0, clientStep - (clientStep > 26 ? 5 : 3)),
    dotsInLine,
  };
}

/**
 * @param {Range} range
 * @param {number} count
 * @returns {Range}
 */
function times([least, fair, most], count) {
  return [least * count, fair * count, most * count];
}

/**
 * A height that grows from `a` to `b` while the whole grows from `low` to `high`.
 * @param {number} a
 * @param {number} b
 * @param {number} whole
 * @param {number} low
 * @param {number} high
 */
function between(a, b, whole, low, high) {
  return a + (b - a) * Math.min(1, Math.max(0, (whole - low) / Math.max(1, high - low)));
}

/**
 * The layout with a row for each node, for a phone.
 * @param {Size} size
 * @returns {Layout}
 */
function inRows({ width, height: available, nodes, keyed, far, clients, hasGauges, hasCloseUp }) {
  const distance = far > 0 ? TURNED.distance : 0;
  const queueH = clients > 0 ? TURNED.queues : 0;
  const height = available - distance - queueH;
  const top3 = keyed ? [TURNED.heat, TURNED.bar, TURNED.flow] : [NONE, NONE, NONE];
  const parts = [...top3, TURNED.gap, hasCloseUp || queueH > 0 ? TURNED.shortRow : TURNED.row];
  const count = [1, 1, 1, nodes, nodes];
  const [least = 0, fair = 0] = [0, 1].map((i) =>
    parts.reduce((sum, part, at) => sum + (part[i] ?? 0) * (count[at] ?? 0), 1),
  );
  const [heat = 0, bar = 0, flow = 0, gap = 0, row = 0] = parts.map(([a = 0, b = 0]) =>
    between(a, b, height, least, fair),
  );
  const top = heat + bar + flow;
  const fitting = Math.floor((height - top - 1) / nodes - gap);
  const cardH = Math.min(TURNED.rowMost, Math.max(row, fitting));
  const footH = keyed ? TURNED.strip : 0;
  const gaugeH = hasGauges && cardH >= (TURNED.row[0] ?? 0) ? TURNED.gauge : 0;
  const whole = top + nodes * (cardH + gap) + distance;
  return {
    heatH: heat,
    bar: { x: 0, y: heat, w: width, h: bar },
    top,
    headH: 0,
    gap,
    rowH: cardH,
    cardH,
    nodesBottom: whole,
    height: whole + queueH,
    chipH: cardH - footH - 4 - gaugeH,
    gaugeH,
    footH,
    lineH: 0,
    lane: 10,
    clientStep: DOT.step,
    clientH: DOT.size,
    dotsInLine: Number.POSITIVE_INFINITY,
  };
}

/**
 * The point of a curve at `u`.
 * @param {Curve} curve
 * @param {number} u 0 to 1
 * @returns {Point}
 */
export function along({ from, bend, to }, u) {
  const v = 1 - u;
  return {
    x: v * v * from.x + 2 * u * v * bend.x + u * u * to.x,
    y: v * v * from.y + 2 * u * v * bend.y + u * u * to.y,
  };
}

/** @param {Curve} curve */
export function pathOf({ from, bend, to }) {
  const n = (/** @type {number} */ value) => value.toFixed(1);
  return `M${n(from.x)} ${n(from.y)}Q${n(bend.x)} ${n(bend.y)} ${n(to.x)} ${n(to.y)}`;
}
