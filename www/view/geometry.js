// Where each part of the scene is. From top to bottom: the load of the keys, placement with its map, the flows to the
// nodes, the nodes, and the clients. On every screen, a column is a node and a row is a shard.

import { DOT, heightsOf, QUEUE_GAP } from './heights.js';
import { ROWS_ROOMY } from './rows.js';

/** @typedef {{ x: number, y: number }} Point */
/** @typedef {{ x: number, y: number, w: number, h: number }} Box */
/** @typedef {{ from: Point, bend: Point, to: Point, lane: [top: number, bottom: number] }} Curve its labels stay in the lane */
/**
 * What there is to draw. `order` has the ids of the nodes from left to right, and `sites` the number of each one's
 * site, if there are several. `hasSleeping` means that some shards have no row. `values` is the number of keys, if cells show their
 * values. The logs of `logShards` are open, with up to `entries` rows. `hasLabels` keeps room for the words of messages and
 * quorums. `hasClient` replaces the queues by the requests of one client. `isPaper` gives terms a hue and opens calls.
 * `hasVariables` adds the variables of the Raft paper, and keeps all rows of the log. `hasBar` draws the load of the keys
 * and their flows, and `hasPlacement` a box around the map between these. `mapsOf` has the clients that show their maps.
 * @typedef {{
 *   width: number, height: number, nodes: number, order: number[], sites: number[], rows: import('./rows.js').Row[],
 *   hasSleeping: boolean, keyed: boolean, values: number, logShards: number[], entries: number, hasLabels: boolean,
 *   clients: number, hasClient: boolean, hasBar: boolean, hasHandle: boolean, hasGauges: boolean, hasLinks: boolean,
 *   hasWalls: boolean, isPaper: boolean, hasVariables: boolean, hidden: string[], hasPlacement: boolean, mapsOf: number[],
 * }} Size
 */

/** Narrower columns scroll sideways. */
const COLUMN_MIN = 54;
/** In a narrower column, a replica's role stands below its disc. From the second width on, there is room for whole words. */
const [STACKED_BELOW, ROOMY_FROM] = [92, 130];
/** The fraction of the width that separates two sites, if the columns leave so much. */
const DISTANCE = 0.07;
/** From this ratio of width to height on, the one client stands beside the nodes. */
const WIDE = 2.15;
/** The margin between a map and the box around it. */
const MAP_MARGIN = 3;
const CLIENT_WIDTH = { beside: 0.28, below: 440, ofCall: 680 };

export class Geometry {
  /** @param {Size} size */
  constructor(size) {
    const { nodes, rows, width } = size;
    this.size = size;
    this.rows = Math.max(1, rows.length);
    this.rowsByShard = new Map(rows.map(({ shard }, row) => [shard, row]));
    this.showsAllRows = this.rows <= ROWS_ROOMY && !size.hasSleeping;
    /** Whether keys, nodes and clients stay pinned while the rows scroll beneath them. */
    this.pinsNodes = this.rows > ROWS_ROOMY;
    /** The margin for the indexes of a log, and for the names of variables. */
    this.left = size.hasVariables ? (width < 500 ? 66 : 84) : width < 500 ? 19 : 30;
    /** The gap between two nodes. */
    this.gap = width < 500 ? 3 : width < 790 ? 7 : 13;
    const isClientBeside = size.hasClient && width > size.height * WIDE;
    const beside = isClientBeside ? width * CLIENT_WIDTH.beside : 0;
    /** The margin between the frame of a site and its nodes. */
    this.sitePadding = size.sites.length === 0 ? 0 : Math.min(5, this.gap - 1);
    /** For each column, the number of borders between sites to its left. */
    this.borders = size.order.map(
      (_, at) => size.sites.filter((site, i) => i < at && site !== size.sites[i + 1]).length,
    );
    const borders = this.borders.at(-1) ?? 0;
    const fixed = this.left + this.gap * (nodes - 1) + beside + this.sitePadding;
    const spare = (width - fixed - nodes * STACKED_BELOW) / Math.max(1, borders);
    /** The additional gap between two sites. */
    this.distance = Math.max(2 * this.sitePadding, Math.min(spare, width * DISTANCE));
    const others = fixed + this.distance * borders;
    this.colW = Math.max(COLUMN_MIN, (width - others) / nodes);
    this.width = others + this.colW * nodes;
    this.isStacked = this.colW < STACKED_BELOW;
    this.roomy = this.colW >= ROOMY_FROM;
    /** The sizes of the fonts within a node. */
    this.font = this.isStacked
      ? { title: 11, small: 10 }
      : this.roomy
        ? { title: 13, small: 12 }
        : { title: 12, small: 11 };
    /** The margin between a card and its replicas. */
    this.margin = this.roomy ? 7 : 2;
    this.chipW = this.colW - 1 - 2 * this.margin;

    const heights = heightsOf(size, { colW: this.colW, isStacked: this.isStacked, isClientBeside });
    const { heatH, barH, flowH, headH, linksH, spareH, scrolledH, footH, queueH, clientLaneH } =
      heights;
    this.heatH = heatH;
    const [inset, wide] = [size.hasPlacement ? MAP_MARGIN : 0, this.width - this.left];
    /** The box of placement, with the height of its line of words. */
    this.placement = { x: this.left + 0.5, y: heatH + 0.5, w: wide - 1, h: heights.planH + barH };
    this.planH = heights.planH;
    this.bar = {
      x: this.left + inset,
      y: heatH + this.planH,
      w: wide - 2 * inset,
      h: barH - inset,
    };
    /** The top and the height of the flows. */
    this.flows = { y: heatH + this.planH + barH, h: flowH };
    this.siteH = heights.siteH;
    this.top = this.flows.y + flowH + this.siteH;
    this.headH = headH;
    this.footH = footH;
    let y = this.top + headH + linksH;
    /** Each row, with the top and the whole height of its replicas. */
    this.rowsAt = heights.rows.map((row) => {
      const at = { ...row, y: y + row.lane, h: row.chipH + row.keysH + row.logH };
      y = at.y + at.h + row.labelH + row.stateH;
      return at;
    });
    this.cardH = y + spareH + footH - this.top;
    /** The nodes are visible down to here. */
    this.nodesBottom =
      this.top + (this.pinsNodes ? headH + linksH + scrolledH + footH : this.cardH);
    /** The number of rows of the open log. */
    this.entries = heights.entries;
    /** The number of the paper's variables that are shown. */
    this.variables = heights.variables;
    /** How many client dots fit side by side; 0 if each client has a line of text. */
    this.dotsInLine = heights.hasDots ? heights.dotsInLine : 0;
    this.hasQueues = queueH > QUEUE_GAP;
    this.clientStep = heights.hasDots ? DOT.step : (queueH - QUEUE_GAP) / Math.max(1, size.clients);
    this.clientLaneH = clientLaneH;
    // A call needs the margin too, and must not scroll sideways.
    const [from, to] = size.hasVariables && width < 790 ? [12, width] : [this.left, this.width];
    const most = size.isPaper ? CLIENT_WIDTH.ofCall : CLIENT_WIDTH.below;
    // In a map of the full width, a key stands where placement has it.
    const w = Math.min(size.mapsOf.length > 0 ? to : most, to - from - 1);
    /** Below the queues, the box of the client that shows its map. */
    this.routesBox = {
      ...this.placement,
      y: this.nodesBottom + queueH + 1.5,
      h: heights.routesH - 2,
    };
    /** The box of the clients that have no queues; otherwise `null`. */
    this.clientBox = !size.hasClient
      ? null
      : isClientBeside
        ? {
            x: this.width - beside + this.gap,
            y: this.top,
            w: beside - this.gap - 1,
            h: this.cardH,
          }
        : {
            x: (from + to - w) / 2,
            y: this.nodesBottom + clientLaneH,
            w,
            h: heights.clientH,
          };
    this.height = Math.max(
      size.height,
      this.top + this.cardH + queueH + clientLaneH + heights.clientH + heights.routesH + 1,
    );
  }

  /**
   * The row of a shard; -1 if it has none.
   * @param {number | null} shard
   */
  rowOf(shard) {
    return this.rowsByShard.get(shard ?? 0) ?? -1;
  }

  /** @param {number} row */
  row(row) {
    return (
      this.rowsAt[row] ?? {
        y: this.top + this.headH,
        h: 0,
        lane: 0,
        chipH: 0,
        keysH: 0,
        lineH: 0,
        logH: 0,
        labelH: 0,
        stateH: 0,
      }
    );
  }

  /** @param {number} part of the key space, 0 to 1 */
  key(part) {
    return this.bar.x + part * this.bar.w;
  }

  /**
   * @param {number} node from 0 on
   * @returns {Box}
   */
  card(node) {
    const position = this.size.order.indexOf(node + 1);
    const apart = (this.borders[position] ?? 0) * this.distance;
    const x = this.left + position * (this.colW + this.gap) + apart + 0.5;
    return { x, y: this.top, w: this.colW - 1, h: this.cardH };
  }

  /**
   * The middle of the gap to the left of these nodes, which stand together.
   * @param {number[]} ids
   */
  gapBefore(ids) {
    const at = this.size.order.findIndex((id) => ids.includes(id));
    const [before = 0, own = 0] = [at - 1, at].map(
      (it) => this.card((this.size.order[it] ?? 1) - 1).x,
    );
    return (before + this.colW + own) / 2 - 0.5;
  }

  /**
   * The middle of a node's switch.
   * @param {number} node
   * @returns {Point}
   */
  power(node) {
    const { x, y, w } = this.card(node);
    return { x: x + w - (this.isStacked ? 15 : this.roomy ? 27 : 21), y: y + this.headH / 2 };
  }

  /**
   * The box of a replica.
   * @param {number} node
   * @param {number} row
   * @returns {Box}
   */
  chip(node, row) {
    const { y, h } = this.row(row);
    return { x: this.card(node).x + this.margin, y, w: this.chipW, h };
  }

  /**
   * A replica's disc, relative to its box.
   * @param {number} row
   */
  disc(row) {
    const { chipH } = this.row(row);
    const r = this.isStacked ? 7.5 : Math.min(this.roomy ? 14 : 9, chipH / 2 - 3);
    return { r, x: r + (this.roomy ? 8 : 3), y: this.isStacked ? 11 : chipH / 2 };
  }

  /**
   * The box of an entry in an open log.
   * @param {number} node
   * @param {number} position from the top
   * @param {number} [shard]
   * @returns {Box}
   */
  entry(node, position, shard = this.size.logShards[0] ?? 0) {
    const row = this.rowOf(shard);
    const { chipH, keysH, logH } = this.row(row);
    const [{ x, y, w }, step, inset] = [
      this.chip(node, row),
      (logH - 2) / this.entries,
      this.roomy ? 4 : 1,
    ];
    return {
      x: x + inset,
      y: y + chipH + keysH + position * step + 1,
      w: w - 2 * inset,
      h: step - (step > 21 ? 5 : 3),
    };
  }

  /**
   * The position of a client in the queue below a node.
   * @param {number} node
   * @param {number} place from 0 on
   * @returns {Box}
   */
  client(node, place) {
    const [{ x }, top, { dotsInLine, clientStep: step }] = [
      this.card(node),
      this.nodesBottom + QUEUE_GAP,
      this,
    ];
    if (dotsInLine === 0)
      return { x: x + this.margin, y: top + place * step, w: this.chipW, h: step - 4 };
    return {
      x: x + (place % dotsInLine) * step,
      y: top + Math.floor(place / dotsInLine) * step,
      w: DOT.size,
      h: DOT.size,
    };
  }

  /**
   * The curve of a message between two nodes, above its shard's row.
   * @param {number} a node
   * @param {number} b node
   * @param {number} row
   * @returns {Curve}
   */
  hop(a, b, row) {
    const { y: top, lane } = this.row(row);
    const end = (/** @type {number} */ node) => ({
      x: this.chip(node, row).x + this.disc(row).x,
      y: top - 4,
    });
    const [from, to] = [end(a), end(b)];
    const far = Math.abs(to.x - from.x) / this.width;
    // The two directions use different curves, so that their dots never hide each other.
    const rise = Math.max(2, lane - 9) * (0.6 + 0.5 * far) * (a < b ? 1 : 0.6);
    return {
      from,
      bend: { x: (from.x + to.x) / 2, y: from.y - 2 * rise },
      to,
      lane: [top - lane, top],
    };
  }

  /**
   * A client's part of the clients' box, or of the box below the queues.
   * @param {number} client
   * @returns {Box}
   */
  boxOfClient(client) {
    const [{ mapsOf }, box] = [this.size, this.clientBox ?? this.routesBox];
    const at = mapsOf.indexOf(client);
    if (at < 0) return box;
    const part = (/** @type {number} */ whole) => (whole + this.gap) / mapsOf.length;
    return box.y < this.nodesBottom
      ? { ...box, y: box.y + at * part(box.h), h: part(box.h) - this.gap }
      : { ...box, x: box.x + at * part(box.w), w: part(box.w) - this.gap };
  }

  /**
   * The line between placement and a node.
   * @param {number} node
   * @param {boolean} isOrder
   * @returns {Curve}
   */
  order(node, isOrder) {
    const { x, w } = this.card(node);
    const [{ y, h }, middle] = [this.flows, x + w / 2 + (isOrder ? -8 : 8)];
    // The load of a shard stands at the top of its flow.
    return line(middle, isOrder, [y, this.top], [y + (this.size.hasBar ? 17 : 0), y + h + 3]);
  }

  /**
   * The line between a client and placement, which passes beside the nodes.
   * @param {boolean} isRequest
   * @returns {Curve}
   */
  lookup(isRequest) {
    const { clientBox: box, nodesBottom, bar, flows } = this;
    if (box && box.y < nodesBottom)
      return line(box.x + box.w / 2, !isRequest, [flows.y, box.y], [flows.y, box.y + 3]);
    const bottom = (box ?? this.routesBox).y + 10;
    const lane = /** @type {[number, number]} */ ([nodesBottom, nodesBottom + this.clientLaneH]);
    const { from, to } = line(this.left, !isRequest, [bar.y + bar.h / 2, bottom], lane);
    return { from, bend: { x: -this.left / 3, y: (from.y + to.y) / 2 }, to, lane };
  }

  /**
   * The curve between a node and a client that has a box.
   * @param {number} node
   * @param {number} id of the client
   * @param {boolean} isRequest
   * @returns {Curve | null}
   */
  call(node, id, isRequest) {
    if (!this.clientBox) return null;
    const [box, { nodesBottom: top, clientLaneH }] = [this.boxOfClient(id), this];
    const card = this.card(node);
    const own = { x: card.x + card.w / 2, y: top };
    const isBeside = box.y < top;
    const client = isBeside ? { x: box.x + 12, y: top + 1 } : { x: box.x + box.w / 2, y: box.y };
    const [from, to] = isRequest ? [client, own] : [own, client];
    return {
      from,
      bend: isBeside
        ? { x: (own.x + client.x) / 2, y: top + clientLaneH * 1.3 }
        : { x: own.x, y: top + clientLaneH * 0.7 },
      to,
      lane: [top, top + clientLaneH],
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
    const card = this.card(node);
    const w = card.w / all;
    const [a, b] = [card.x + place * w, card.x + (place + 1) * w];
    const [top, bottom] = [this.flows.y + 2, this.top - 1];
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
 * A vertical line.
 * @type {(x: number, isDownwards: boolean, ends: [number, number], lane: Curve['lane']) => Curve}
 */
function line(x, isDownwards, [top, bottom], lane) {
  const [from, to] = isDownwards ? [top, bottom] : [bottom, top];
  return { from: { x, y: from }, bend: { x, y: (top + bottom) / 2 }, to: { x, y: to }, lane };
}

/**
 * The point of a curve at `u`.
 * @param {Omit<Curve, 'lane'>} curve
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

/** @param {Omit<Curve, 'lane'>} curve */
export function pathOf({ from, bend, to }) {
  const n = (/** @type {number} */ value) => value.toFixed(1);
  return `M${n(from.x)} ${n(from.y)}Q${n(bend.x)} ${n(bend.y)} ${n(to.x)} ${n(to.y)}`;
}
