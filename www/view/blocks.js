// The keys that each replica holds. Keys that pass from one replica to another on the same node slide there, which
// shows a split, a merge, and a step back through either. Part of the scene.

import { createSvg, Keyed, moveTo, renderSvg, setAttribute } from '../dom.js';
import { hue, nodeName } from '../format.js';
import { shardName } from '../model/selection.js';
import { svg } from '../vendor/lit-html.js';
import { Cells, cellsOf, outlineOf, pathOfCells } from './cells.js';
import { fitting, widthOf } from './measure.js';
import { cornerOf } from './places.js';
import { cellFinder } from './rows.js';

/** @import { ReplicaKeys, SceneDetails, View } from '../types.d.ts' */
/** @import { Grid, Place } from './places.js' */

/** @typedef {Place & { grid: Grid }} PlaceWithKeys */

/** The keys rest for a moment, so that one sees where they come from. */
/** @type {KeyframeAnimationOptions} */
const SLIDE = { delay: 250, duration: 650, easing: 'ease-in-out', fill: 'backwards' };

/** The room for the number of a key within its cell, if there is none above it. */
const KEY_INSET = 8;

export class Blocks {
  /** @param {SVGGElement} root */
  constructor(root) {
    const held = createSvg('g');
    /** For keys whose replica is gone, while they slide to the one that has absorbed them. */
    this.leaving = createSvg('g');
    root.append(held, this.leaving);
    this.blocks = new Keyed(
      held,
      (/** @type {PlaceWithKeys} */ { replica }) => replica.id,
      () => new Block(),
    );
    /** The replicas that had keys in the last update. */
    /** @type {PlaceWithKeys[]} */
    this.holders = [];
  }

  /**
   * @param {View} view
   * @param {SceneDetails | null} details
   * @param {Place[]} places
   * @param {boolean} animates
   */
  update(view, details, places, animates) {
    const shown = /** @type {PlaceWithKeys[]} */ (places.filter(({ grid }) => grid));
    const [before, now] = [this.holders, shown.filter(({ replica }) => replica.range)];
    this.holders = now;
    if (animates) for (const [gone, heir] of handovers(before, now)) this.#slideInto(gone, heir);
    const keys = new Map(details?.replicas.map((own) => [own.replica, own]));
    const cellOf = cellFinder(view, details);
    this.blocks.update(shown, (block, place) => {
      block.element.toggleAttribute('data-receded', place.isReceded);
      block.draw(place, keys.get(place.replica.id), view, cellOf);
      block.mark(place, view, details?.contested ?? [], cellOf);
    });
    if (animates)
      for (const [child, parent] of handovers(now, before)) this.#slideOut(child, parent);
  }

  /**
   * @param {PlaceWithKeys} child
   * @param {PlaceWithKeys} parent as it was before the split
   */
  #slideOut({ replica, grid }, parent) {
    const start = { offset: 0, transform: overlay(grid, parent.grid) };
    this.blocks.drawn.get(replica.id)?.element.animate([start], SLIDE);
  }

  /**
   * @param {PlaceWithKeys} gone
   * @param {PlaceWithKeys} heir
   */
  #slideInto({ replica, grid }, heir) {
    const cells = this.blocks.drawn.get(replica.id)?.cells.element.cloneNode(true) ?? '';
    const copy = createSvg('g', { class: hue(replica.shard) }, cells);
    // The heir already draws these keys. They stay covered until the copy arrives.
    const d = pathOfCells(heir.grid, cellsOf(grid));
    const cover = createSvg('path', { class: `cover ${hue(heir.replica.shard)}`, d });
    moveTo(copy, grid.x, grid.y);
    moveTo(cover, heir.grid.x, heir.grid.y);
    const both = createSvg('g', {}, cover, copy);
    this.leaving.append(both);
    copy.animate([{ transform: overlay(grid, heir.grid) }], SLIDE).onfinish = () => both.remove();
  }
}

/**
 * Each replica that only `these` has, with the replica of `those` that holds its keys in another shard on its node.
 * @param {PlaceWithKeys[]} these
 * @param {PlaceWithKeys[]} those
 */
function handovers(these, those) {
  const ids = new Set(those.map(({ replica }) => replica.id));
  return these.flatMap((place) => {
    const { id, node, shard, range } = place.replica;
    if (ids.has(id) || !range) return [];
    const other = those.find(
      ({ replica: r }) =>
        r.node === node &&
        r.shard !== shard &&
        r.range &&
        r.range[0] <= range[0] &&
        range[1] <= r.range[1],
    );
    return other ? [/** @type {const} */ ([place, other])] : [];
  });
}

/**
 * The transform that lays the cells of `part` over the same cells of `whole`.
 * @param {Grid} part
 * @param {Grid} whole
 */
function overlay(part, whole) {
  const [own, there] = [cornerOf(part, part.first), cornerOf(whole, part.first)];
  const scale = whole.w / part.w;
  return `translate(${whole.x + there.x - own.x * scale}px, ${whole.y + there.y}px) scale(${scale}, ${whole.h / part.h})`;
}

class Block {
  constructor() {
    this.outline = createSvg('path', { class: 'outline' });
    this.cells = new Cells();
    this.written = createSvg('path', { class: 'written' });
    this.seam = createSvg('path', { class: 'seam' });
    this.outdated = createSvg('path', { class: 'outdated' });
    this.contested = createSvg('path', { class: 'stray' });
    this.values = createSvg('g');
    const { outline, cells, outdated, contested, written, seam, values } = this;
    this.element = createSvg(
      'g',
      {},
      outline,
      cells.element,
      outdated,
      contested,
      written,
      seam,
      values,
    );
    this.drawn = '';
  }

  /**
   * @param {PlaceWithKeys} place
   * @param {ReplicaKeys | undefined} keys `undefined` if only their range is known
   * @param {View} view
   * @param {(key: number) => number} cellOf
   */
  draw({ replica: { node, shard, range }, grid }, keys, view, cellOf) {
    const { element } = this;
    setAttribute(this.written, 'd', keys ? pathOfCells(grid, keys.written.map(cellOf)) : '');
    const digits = keys?.block.cells ?? '';
    const isDown = view.nodes[node - 1]?.status === 'down';
    const drawn = [
      node,
      shard,
      range,
      isDown,
      digits,
      keys?.values,
      keys?.hasSplit,
      Object.values(grid),
    ].join();
    if (drawn === this.drawn) return;
    this.drawn = drawn;
    const state = !range ? 'without-keys' : isDown ? 'on-disk' : '';
    setAttribute(
      element,
      'class',
      `block ${hue(shard)} ${state} ${grid.nameH === undefined ? '' : 'with-values'}`,
    );
    const [first = '', last = ''] = range ?? [];
    const data = {
      testid: 'keys',
      node: nodeName(node),
      shard: shardName(view, shard),
      first,
      last,
    };
    for (const [name, value] of Object.entries(data))
      setAttribute(element, `data-${name}`, range && value);
    moveTo(element, grid.x, grid.y);
    setAttribute(this.outline, 'd', range ? '' : outlineOf(grid));
    // A deleted replica keeps its last cells, so that they can fade.
    if (range) this.cells.draw(grid, digits);
    this.#drawSeam(grid, keys?.hasSplit ?? false);
    renderSvg(range ? drawValues(grid, keys?.values ?? [], view.keySpace.first) : [], this.values);
  }

  /**
   * Marks the keys that are no longer its own, and those that two replicas have served.
   * @param {PlaceWithKeys} place
   * @param {View} view
   * @param {[number, number][]} contested
   * @param {(key: number) => number} cellOf
   */
  mark({ replica: { shard, range, missed }, grid }, view, contested, cellOf) {
    const pathOf = (/** @type {number} */ first, /** @type {number} */ last) => {
      const span = { first: Math.max(grid.first, first), last: Math.min(grid.last, last) };
      return range && span.first <= span.last ? pathOfCells(grid, cellsOf(span)) : '';
    };
    const kept = missed === 'split' && view.shards.find(({ id }) => id === shard);
    const from = kept ? cellOf(kept.last + 1) : missed === 'removal' ? grid.first : grid.last + 1;
    setAttribute(this.outdated, 'd', pathOf(from, grid.last));
    setAttribute(
      this.contested,
      'd',
      contested.map(([a, b]) => pathOf(cellOf(a), cellOf(b))).join(''),
    );
  }

  /**
   * The line after the last key, along which a split has just cut.
   * @param {Grid} grid
   * @param {boolean} isShown
   */
  #drawSeam(grid, isShown) {
    const { x, y } = cornerOf(grid, grid.last);
    const [end, below, width] = [x + grid.w, y + grid.h + 1, grid.columns * grid.w];
    const isOneLine = y === 0;
    const rightY = (grid.last - grid.origin + 1) % grid.columns === 0 ? below : y + 1;
    const d = isOneLine ? `M${end} -2V${below}` : `M-2 ${below}H${end}V${rightY}H${width}`;
    setAttribute(this.seam, 'd', isShown ? d : '');
  }
}

/**
 * The names and values of a few keys. A value outside the replica's range is a mistake.
 * @param {Grid} grid
 * @param {ReplicaKeys['values']} values
 * @param {number} firstKey of all
 */
function drawValues(grid, values, firstKey) {
  const { nameH, w, h } = grid;
  const size = Math.min(15, h * 0.66);
  return cellsOf({ first: 0, last: nameH === undefined ? -1 : grid.columns - 1 }).map((cell) => {
    const key = firstKey + cell;
    const value = values.find(([own]) => own === key)?.[1] ?? '';
    const fitsBoth = Math.max(widthOf(value, size, true), size) + 4 + KEY_INSET <= w;
    const inset = !nameH && fitsBoth ? KEY_INSET : 0;
    const x = (cell + 0.5) * w - 1.5 + inset / 2;
    const isStray = cell < grid.first || cell > grid.last;
    if (isStray && !value) return [];
    return svg`${isStray ? svg`<path class="stray" d=${pathOfCells(grid, [cell])}></path>` : []}
      <text class="key" x=${x} y="-3">${nameH ? fitting([`key ${key}`, `${key}`], w - 2, 10) : ''}</text>
      ${inset ? svg`<text class="key within ${value ? 'filled' : ''}" x=${cell * w + 2} y=${h / 2 + 2}>${key}</text>` : []}
      <text class="value" x=${x} y=${h / 2 + size * 0.36 - 1.5} .style=${`font-size: ${size}px`}>${fitting([value], w - 4 - inset, size, true)}</text>`;
  });
}
