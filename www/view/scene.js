// The scene: the cluster as one SVG, with a layer each for the keys, the nodes, their replicas, the messages between
// them and the queued clients. Owns its size, its scrolling, and what a click selects or toggles.

import { createSvg, renderSvg } from '../dom.js';
import { hue } from '../format.js';
import { selectionFor } from '../selection.js';
import { Blocks } from './blocks.js';
import { Cards } from './cards.js';
import { Chips } from './chips.js';
import { CloseUps } from './close-up.js';
import { Geometry } from './geometry.js';
import { boardOf, closeUpOf, headlineOf } from './headline.js';
import { KeySpace } from './keyspace.js';
import { Messages } from './messages.js';
import { Notes } from './notes.js';
import { placesOf } from './places.js';
import { Queues } from './queues.js';
import { cellFinder, rowsOf } from './rows.js';
import { hasKeys, keyAt, partOf } from './scale.js';
import { Snapshots } from './snapshots.js';
import { Targets } from './targets.js';
import { drawDistance, drawWalls } from './walls.js';

/** @import { Store } from '../state.js' */
/** @import { Replica, SceneDetails, State, View } from '../types.d.ts' */

const HUES = 8;
/** How far the handle of the cut reaches below the keys. */
const HANDLE_HEIGHT = 14;
/** Lecture view scales up a scene that is larger than this, so that its text reaches 20 px on a projector. */
const [LECTURE_WIDTH, LECTURE_HEIGHT] = [732, 250];
/** The highest speed (virtual seconds per real second) at which elements are animated. */
const GLIDE = 1;

export class Scene {
  /**
   * @param {HTMLElement} root
   * @param {Store} store
   * @param {(node: number) => void} toggle crashes a node, or restarts it
   */
  constructor(root, store, toggle) {
    this.root = root;
    this.store = store;
    const layer = (/** @type {string} */ name) => createSvg('g', { class: `layer-${name}` });
    const [cards, arcs, chips, dots] = ['cards', 'arcs', 'chips', 'dots'].map(layer);
    const [cover, flows, keys, heads, links] = ['cover', 'flows', 'keys', 'heads', 'links'].map(
      layer,
    );
    const [queues, notes] = ['lines', 'notes'].map(layer);
    const [blocks, snapshots, parcels] = [layer('blocks'), layer('snapshots'), layer('parcels')];
    // The chips and the close-up say the same in words.
    for (const pictures of [blocks, snapshots, parcels])
      pictures.setAttribute('aria-hidden', 'true');
    this.walls = layer('walls');
    // Exported pictures leave invitations out.
    const [vacancies, targets] = [layer('vacancies invitation'), layer('targets invitation')];
    this.targets = new Targets(vacancies, targets);
    this.surface = createSvg(
      'svg',
      { role: 'group', 'aria-label': 'Keys, nodes, replicas, messages and clients' },
      definitions(),
      .../** @type {SVGGElement[]} */ ([
        cards,
        vacancies,
        arcs,
        chips,
        blocks,
        dots,
        snapshots,
        targets,
        cover,
        flows,
        keys,
        links,
        heads,
        this.walls,
        queues,
        notes,
        parcels,
      ]),
    );
    // Only the stage scrolls; the selection's toolbar floats above it.
    this.stage = document.createElement('div');
    this.stage.className = 'stage';
    this.stage.append(this.surface);
    root.prepend(this.stage);
    const g = (/** @type {SVGGElement | undefined} */ element) =>
      /** @type {SVGGElement} */ (element);
    this.cover = createSvg('path');
    g(cover).append(this.cover);
    this.keys = new KeySpace(g(keys), g(flows));
    this.cards = new Cards(g(cards), g(links), g(heads));
    this.chips = new Chips(g(chips));
    this.blocks = new Blocks(blocks);
    this.snapshots = new Snapshots(snapshots);
    this.closeUps = new CloseUps(this.stage, parcels);
    this.queues = new Queues(g(queues));
    this.notes = new Notes(g(notes));
    this.messages = new Messages(g(arcs), g(dots));
    /** @type {Geometry | null} */
    this.geometry = null;
    /** @type {unknown[]} */
    this.seen = [];
    /** @type {Geometry | null} */
    this.laidOut = null;
    this.stage.addEventListener('scroll', () => {
      const { scrollLeft, scrollTop } = this.stage;
      this.scroll = { x: scrollLeft / this.zoom, y: scrollTop / this.zoom };
      this.#pin();
      this.seen = [];
      this.messages.redraw();
      store.changed();
    });
    this.shape = '';
    /** The run that was drawn last. */
    this.runId = 0;
    /** Cached, because reading it from the DOM forces a layout. */
    this.scroll = { x: 0, y: 0 };
    /** In the units of the picture: pixels of the page, divided by `zoom`. */
    this.size = { width: 0, height: 0 };
    this.zoom = 1;
    this.stageSize = { width: 0, height: 0 };
    new ResizeObserver(([entry]) => this.#resize(entry)).observe(this.stage);
    // A clicked switch must not take the focus: Space would then flip it back instead of pausing.
    this.surface.addEventListener('mousedown', (event) => {
      if (!(event.target instanceof Element) || !event.target.closest('[data-power]')) return;
      event.preventDefault();
      /** @type {HTMLElement | null} */ (document.activeElement)?.blur();
    });
    this.surface.addEventListener('click', (event) => {
      const target = event.target instanceof Element ? event.target : null;
      const power = target?.closest('[data-power]')?.getAttribute('data-power');
      // The second click of a double click is ignored.
      if (power) {
        if (event.detail !== 2) toggle(Number(power));
      } else this.#pick(target, event.clientX - this.surface.getBoundingClientRect().left);
    });
  }

  /** @param {State} state */
  update(state) {
    const { view, sceneDetails, selection, isDetailed, isLecture } = state;
    this.#zoom(isLecture);
    this.stage.hidden = boardOf(state) !== null;
    if (this.stage.hidden) this.root.classList.remove('focused');
    if (this.stage.hidden || !view || this.size.width === 0 || (state.still && state.playing))
      return;
    const closeUp = closeUpOf(state);
    const geometry = this.#fit(view, sceneDetails, closeUp !== null);
    const still = !state.playing;
    this.root.classList.toggle('paused', still);
    this.root.classList.toggle('arrows', isDetailed && (still || state.reducedMotion));
    this.root.classList.toggle('focused', closeUp !== null);
    const isFaster = state.playing && state.speed > GLIDE;
    this.root.classList.toggle('faster', isFaster);
    const isRowVisible = this.#isRowVisible(geometry);
    const detail = isDetailed ? 'numbers' : 'task';
    const seen = [view, geometry, selection, state.playing, detail, closeUp, state.dragged];
    // Between two views, only messages move.
    if (seen.some((item, i) => item !== this.seen[i])) {
      this.seen = seen;
      this.keys.update(view, geometry, state);
      const { sides = [], unabsorbed = [], farLatencyNs = 0 } = sceneDetails ?? {};
      this.cards.update(view, geometry, selection, isDetailed, sceneDetails);
      renderSvg(
        [drawWalls(view, sides, geometry), drawDistance(farLatencyNs, geometry)],
        this.walls,
      );
      const replicas = [...view.replicas, ...unabsorbed];
      const places = placesOf(
        replicas,
        geometry,
        cellFinder(view, sceneDetails),
        recedingIn(state),
      );
      this.chips.update(view, places, geometry, { selection, isRowVisible, detail });
      this.root.classList.toggle('dragging', state.dragged !== null);
      this.root.classList.toggle('movable', state.commands.includes('move'));
      const animates =
        state.runId === this.runId && !(isFaster || state.reducedMotion || state.still);
      this.runId = state.runId;
      this.blocks.update(
        view,
        sceneDetails,
        places.filter(({ row }) => isRowVisible(row)),
        animates,
      );
      this.targets.update(view, geometry, state);
      this.queues.update(view, geometry, state);
      this.closeUps.update(closeUp, geometry, this.zoom);
      this.notes.update(view, geometry, state);
    }
    this.messages.update(state, view, geometry, isRowVisible);
    this.snapshots.update(state, view, geometry);
    this.closeUps.moveMessages(closeUp, state, geometry);
  }

  /**
   * @param {View} view
   * @param {SceneDetails | null} details
   * @param {boolean} hasCloseUp
   * @returns {Geometry}
   */
  #fit(view, details, hasCloseUp) {
    const { width, height } = this.size;
    const keyed = hasKeys();
    // The nodes on each side of a partition move together.
    const bySide = details?.sides.flatMap(({ nodes }) => nodes) ?? [];
    const farNodes = bySide.length === 0 && details?.farLatencyNs ? details.farNodes : [];
    const near = view.nodes.map((_, i) => i + 1).filter((id) => !farNodes.includes(id));
    const size = {
      width,
      height,
      keyed,
      nodes: view.nodes.length,
      order: bySide.length > 0 ? bySide : [...new Set([...near, ...farNodes])],
      far: near.length > 0 ? view.nodes.length - near.length : 0,
      rows: rowsOf(view, details),
      hasSleeping: view.sleepingRanges.length > 0,
      clients: view.clients.length,
      hasGauges: Boolean(details?.busyMs.length),
      hasCloseUp,
    };
    const shape = JSON.stringify(size);
    if (this.geometry && shape === this.shape) return this.geometry;
    // Replicas glide when a shard is added or removed, but not when the window is resized.
    const resized = this.geometry?.size.width !== width || this.geometry?.size.height !== height;
    this.root.classList.toggle('no-ease', resized);
    this.shape = shape;
    this.geometry = new Geometry(size);
    const { top, nodesBottom, turned, pinsNodes } = this.geometry;
    const [wide, tall] = [Math.round(this.geometry.width), Math.round(this.geometry.height)];
    this.surface.setAttribute('viewBox', `0 0 ${wide} ${tall}`);
    this.surface.setAttribute('width', String(wide * this.zoom));
    this.surface.setAttribute('height', String(tall * this.zoom));
    // Rows that scroll pass behind the keys and the clients.
    const cover = `M0 0H${wide}V${top}H0zM0 ${nodesBottom + 1}H${wide}V${height}H0z`;
    this.cover.setAttribute('d', pinsNodes ? cover : '');
    this.root.classList.toggle('wide', wide > width);
    this.root.classList.toggle('turned', turned);
    // An application without key ranges has no key bar.
    for (const layer of [this.keys.root, this.keys.flowRoot])
      layer.toggleAttribute('hidden', !keyed);
    this.#pin();
    return this.geometry;
  }

  /** The offset that keeps pinned layers in view while the scene scrolls. */
  get pinned() {
    const { turned = false, pinsNodes = false } = this.geometry ?? {};
    return { x: turned ? this.scroll.x : 0, y: pinsNodes ? this.scroll.y : 0 };
  }

  #pin() {
    const { x, y } = this.pinned;
    this.root.classList.toggle('scrolled', x + y > 0);
    this.root.style.setProperty('--pinned-x', `${x}px`);
    this.root.style.setProperty('--pinned-y', `${y}px`);
    const isCut = (this.geometry?.height ?? 0) > this.size.height + this.scroll.y + 1;
    this.root.classList.toggle('cut', isCut);
  }

  /**
   * Which rows are visible, if there are many. After a resize, all are drawn once.
   * @param {Geometry} geometry
   * @returns {(row: number) => boolean}
   */
  #isRowVisible(geometry) {
    const { width, height } = this.size;
    const areFew = geometry.turned ? geometry.width <= width : !geometry.pinsNodes;
    if (areFew || geometry !== this.laidOut) {
      this.laidOut = geometry;
      return () => true;
    }
    // One extra row on either side, so that none is empty when it scrolls into view.
    const { scroll } = this;
    const { colW, rowH } = geometry;
    return (shard) => {
      const { x, y } = geometry.chip(0, shard);
      return geometry.turned
        ? x + 2 * colW > scroll.x && x < scroll.x + width + colW
        : y + 2 * rowH > scroll.y && y < scroll.y + height + rowH;
    };
  }

  /**
   * The node at a point of the window; 0 for none.
   * @param {number} clientX
   * @param {number} clientY
   */
  nodeAt(clientX, clientY) {
    const { geometry, zoom } = this;
    const { left, top } = this.surface.getBoundingClientRect();
    const [px, py] = [(clientX - left) / zoom, (clientY - top) / zoom];
    const node = geometry?.size.order.find((id) => {
      const { x, y, w, h } = geometry.card(id - 1);
      return x <= px && px <= x + w + geometry.gap && y <= py && py <= y + h + geometry.gap;
    });
    return node ?? 0;
  }

  /** The position of the key bar on the page, for the slider that overlays it. */
  barPosition() {
    const { geometry, scroll, pinned, zoom } = this;
    const { y = 0, h = 0 } = geometry?.bar ?? {};
    return { top: (y - scroll.y + pinned.y) * zoom, height: h * zoom };
  }

  /**
   * The position of the selection's toolbar: above the selection, or below the keys.
   * @param {View} view
   * @param {import('../types.d.ts').Selection} selection
   * @returns {{ x: number, y: number, below: boolean }}
   */
  toolsPosition(view, { kind, id, node, key }) {
    const { geometry, scroll, pinned, zoom } = this;
    if (!geometry) return { x: 0, y: 0, below: true };
    const onPage = (/** @type {import('./geometry.js').Point} */ { x, y }, isPinned = true) => ({
      x: (x - scroll.x + (isPinned ? pinned.x : 0)) * zoom,
      y: (y - scroll.y + (isPinned ? pinned.y : 0)) * zoom,
      below: false,
    });
    if (kind === 'shard' && key) {
      const { top, height } = this.barPosition();
      return {
        x: geometry.key(partOf(view, key)) * zoom - 22,
        y: top + height + HANDLE_HEIGHT,
        below: true,
      };
    }
    if (kind === 'client') {
      const box = this.queues.boxOf(id);
      if (box) return onPage(box);
    }
    const shard = kind === 'place' ? id : (view.replicas.find((r) => r.id === id)?.shard ?? 0);
    const row = geometry.rowOf(shard);
    // On a phone, the targets of a replica are above and below it.
    if (kind === 'replica' && geometry.turned) return { x: 0, y: 0, below: false };
    if ((kind === 'replica' || kind === 'place') && row >= 0)
      return onPage(geometry.chip(node - 1, row), false);
    return onPage(geometry.card(Math.max(0, node - 1)));
  }

  /** @param {ResizeObserverEntry | undefined} entry */
  #resize(entry) {
    if (!entry) return;
    const { width, height } = entry.contentRect;
    this.stageSize = { width, height };
    this.#zoom(this.store.state.isLecture);
    this.store.changed();
  }

  /** @param {boolean} isLecture */
  #zoom(isLecture) {
    const { width, height } = this.stageSize;
    const scale = Math.min(width / LECTURE_WIDTH, height / LECTURE_HEIGHT);
    this.zoom = isLecture ? Math.max(1, scale) : 1;
    this.size.width = Math.floor(width / this.zoom);
    this.size.height = Math.floor(height / this.zoom);
  }

  /**
   * Selects what was clicked; a click on the background clears the selection.
   * @param {Element | null} target
   * @param {number} x in the picture
   */
  #pick(target, x) {
    const { view } = this.store.state;
    if (!view) return;
    const pick = target?.closest('[data-pick]')?.getAttribute('data-pick') ?? 'none:0';
    const next = selectionFor(view, pick);
    if (next.selection?.kind === 'shard') {
      const key = keyAt(view, x / Math.max(1, this.stageSize.width));
      const shard = view.shards.find(({ id }) => id === next.selection?.id);
      if (shard && key > shard.first && key <= shard.last) next.selection.key = key;
    }
    this.store.set(next);
  }
}

/**
 * Which replicas have no part in the subject of the headline.
 * @param {State} state
 * @returns {(replica: Replica) => boolean}
 */
function recedingIn(state) {
  const [shards, headline] = [closeUpOf(state)?.shards, headlineOf(state)];
  if (!shards) return () => false;
  const isAmong = (/** @type {number} */ id, /** @type {number[]} */ ids = []) =>
    ids.length === 0 || ids.includes(id);
  return ({ shard, node }) =>
    !isAmong(node, headline?.nodes) || !(isAmong(shard, shards) || shard === headline?.shard);
}

/** Shapes that others refer to: the hatch of a node that is down, the disc that a learner fills, and the gradients of the shards. */
function definitions() {
  const hatch = createSvg('pattern', {
    id: 'hatch',
    width: 7,
    height: 7,
    patternUnits: 'userSpaceOnUse',
    patternTransform: 'rotate(45)',
  });
  hatch.append(createSvg('path', { d: 'M0 0V7', class: 'hatch' }));
  const disc = createSvg('clipPath', { id: 'disc' }, createSvg('circle', { r: 1 }));
  const fades = Array.from({ length: HUES }, (_, i) => [
    fade('heat', hue(i + 1), 0.6, 1),
    fade('flow', hue(i + 1), 0.08, 0.42),
  ]);
  return createSvg('defs', {}, hatch, disc, ...fades.flat());
}

/**
 * A gradient from top to bottom.
 * @param {string} name
 * @param {string} look the class of a shard
 * @param {number} above opacity
 * @param {number} below
 */
function fade(name, look, above, below) {
  const stop = (/** @type {number} */ offset, /** @type {number} */ opacity) =>
    createSvg('stop', { class: look, offset, 'stop-opacity': opacity });
  const id = `${name}-${look}`;
  return createSvg(
    'linearGradient',
    { id, x1: 0, y1: 0, x2: 0, y2: 1 },
    stop(0, above),
    stop(1, below),
  );
}
