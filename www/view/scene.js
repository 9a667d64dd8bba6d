// The scene: the cluster as one SVG, with a layer each for the keys, the nodes, their replicas and logs, the messages and
// the clients. The story, the lessons and other applications all use it. Owns its size, its scrolling, and what a click
// selects or toggles.

import { createSvg, renderSvg } from '../dom.js';
import { hue } from '../format.js';
import { handleKeyOf } from '../model/cut.js';
import { isLarge } from '../model/display.js';
import { focusOf, headlineOf } from '../model/headline.js';
import { selectionFor } from '../model/selection.js';
import { Blocks } from './blocks.js';
import { Cards, drawnLinks } from './cards.js';
import { Chips } from './chips.js';
import { drawClientBoxes } from './client-box.js';
import { Geometry } from './geometry.js';
import { KeySpace } from './keyspace.js';
import { drawLabels } from './labels.js';
import { endOfLog, OpenLog } from './log-rows.js';
import { Messages } from './messages.js';
import { drawNotes } from './notes.js';
import { drawPlacement } from './placement.js';
import { placesOf } from './places.js';
import { Queues } from './queues.js';
import { cellFinder, rowsOf } from './rows.js';
import { hasKeys, keyAt, partOf } from './scale.js';
import { drawSites } from './sites.js';
import { Snapshots } from './snapshots.js';
import { Targets } from './targets.js';
import { drawTombstones } from './tombstones.js';
import { drawWalls } from './walls.js';

/** @import { Store } from '../state.js' */
/** @import { Focus, LogRows, OpenRequest, Paper, PaperCall, Replica, State, View } from '../types.d.ts' */

const HUES = 8;
/** How far the handle of the cut reaches below the keys. */
const HANDLE_HEIGHT = 14;
/** Lecture view scales up a scene that is larger than this, so that its text reaches 20 px on a projector. */
const [LECTURE_WIDTH, LECTURE_HEIGHT] = [732, 250];
/** A lesson has few things to show, so its scene grows beyond this size. */
const [LESSON_WIDTH, LESSON_HEIGHT] = [880, 520];
const SHRINK_MIN = 0.8;
/** The least number of rows that a single shard has for its log, so that the first entries move nothing. */
const PAPER_ENTRIES = 4;
/** With more shards, there is no room to open the log of one. */
const SHARDS_WITH_LOG_MAX = 3;
/** More boxes would be too narrow for their maps. */
const CLIENT_BOXES_MAX = 2;
/** The highest speed (virtual seconds per real second) at which elements are animated. */
const GLIDE = 1;

export class Scene {
  /**
   * @param {HTMLElement} root
   * @param {Store} store
   * @param {(target: number[] | 'placement') => void} toggle crashes nodes or placement, or restarts them
   */
  constructor(root, store, toggle) {
    this.root = root;
    this.store = store;
    this.surface = createSvg(
      'svg',
      { role: 'group', 'aria-label': 'Keys, nodes, replicas, messages and clients' },
      definitions(),
    );
    /** Adds a layer above the earlier ones. @type {(name: string, isMute?: boolean) => SVGGElement} */
    const layer = (name, isMute = false) =>
      this.surface.appendChild(
        createSvg('g', { class: `layer-${name}`, 'aria-hidden': `${isMute}` }),
      );
    // Exported pictures leave invitations out. Mute layers repeat what the chips and the headline say.
    const cards = layer('cards');
    this.tombstones = layer('tombstones');
    const [vacancies, arcs] = [layer('vacancies invitation'), layer('arcs')];
    this.chips = new Chips(layer('chips'));
    this.blocks = new Blocks(layer('blocks', true));
    const log = layer('log');
    this.messages = new Messages(arcs, layer('dots'));
    this.snapshots = new Snapshots(layer('snapshots', true));
    this.targets = new Targets(vacancies, layer('targets invitation'));
    this.cover = layer('cover').appendChild(createSvg('path'));
    const flows = layer('flows');
    this.placement = layer('placement');
    this.client = layer('client');
    this.keys = new KeySpace(layer('keys'), flows);
    this.cards = new Cards(cards, layer('links'), layer('heads'));
    this.walls = layer('walls');
    this.log = new OpenLog(log, layer('bands'));
    /** view/paper.js draws into this. */
    this.paperLayer = layer('paper');
    /** @type {Paper | null} */
    this.paper = null;
    /** The call that is open. @type {PaperCall | null} */
    this.call = null;
    /** The same for a client's request. @type {OpenRequest | null} */
    this.request = null;
    this.queues = new Queues(layer('lines'));
    this.notes = layer('notes');
    /** controls/handles.js draws these. */
    this.handles = layer('handles invitation');
    this.parcels = layer('parcels', true);
    // Only the stage scrolls; the selection's toolbar floats above it.
    this.stage = document.createElement('div');
    this.stage.className = 'stage';
    this.stage.append(this.surface);
    root.prepend(this.stage);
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
    this.headlineId = '';
    /** Cached, because reading it from the DOM forces a layout. */
    this.scroll = { x: 0, y: 0 };
    /** Pixels of the page, divided by `growth`. `zoom` is the scale at which the picture is finally drawn. */
    this.size = { width: 0, height: 0 };
    this.growth = 1;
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
        if (event.detail !== 2)
          toggle(power === 'placement' ? power : power.split(' ').map(Number));
      } else this.#pick(target, event.clientX - this.surface.getBoundingClientRect().left);
    });
  }

  /** @param {State} state */
  update(state) {
    const { view, sceneDetails, selection, isDetailed } = state;
    const headlineId = headlineOf(state)?.id ?? '';
    this.#zoom(state);
    // Skip frames only if playback will pause, because the pause draws the final state.
    const isSkipped =
      state.still && state.playing && state.willPause && headlineId === this.headlineId;
    if (!view || this.size.width === 0 || isSkipped) return;
    this.headlineId = headlineId;
    const focus = focusOf(state);
    const hidden = hiddenOf(state);
    const logs = hidden.includes('log') ? [] : logsOf(focus, state, view);
    this.paper = (logs[0] && focus?.paper) ?? null;
    this.request = requestOf(state);
    this.call =
      hidden.includes('fields') && selection.kind !== 'message' ? null : callOf(this.paper, state);
    this.root.classList.toggle('no-roles', hidden.includes('roles'));
    this.root.classList.toggle('paper', this.paper !== null);
    this.root.classList.toggle('calling', (this.call ?? this.request) !== null);
    const geometry = this.#fit(view, state, focus, logs);
    const still = !state.playing && !state.isServing;
    this.root.classList.toggle('paused', still);
    this.root.classList.toggle('arrows', isDetailed && (still || state.reducedMotion));
    const isFaster = state.playing && state.speed > GLIDE;
    this.root.classList.toggle('faster', isFaster);
    const isRowVisible = this.#isRowVisible(geometry);
    const showsEpochs = focus?.isAboutMaps || geometry.size.mapsOf.length > 0;
    const detail = isDetailed ? 'numbers' : showsEpochs ? 'epoch' : 'task';
    const seen = [
      view,
      geometry,
      selection,
      state.playing,
      detail,
      focus,
      state.dragged,
      state.cutKey,
    ];
    // Between two views, only messages move.
    if (seen.some((item, i) => item !== this.seen[i])) {
      this.seen = seen;
      this.keys.update(view, geometry, state);
      renderSvg(drawPlacement(view, geometry, state), this.placement);
      renderSvg(drawTombstones(view, geometry, state), this.tombstones);
      const { sides = [], unabsorbed = [], sites = [] } = sceneDetails ?? {};
      this.cards.update(view, geometry, state);
      renderSvg([drawSites(view, sites, geometry), drawWalls(view, sides, geometry)], this.walls);
      const replicas = [...view.replicas, ...unabsorbed];
      const places = placesOf(
        replicas,
        geometry,
        cellFinder(view, sceneDetails),
        isOutsideSubject(focus, state),
      );
      const living = places.filter(({ replica }) => replica.role !== 'tombstone');
      this.chips.update(view, living, geometry, {
        selection,
        isRowVisible,
        detail,
        remarks: focus?.remarks ?? [],
      });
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
      const open = logs.filter(({ shard }) => geometry.size.logShards.includes(shard));
      this.log.update(open, focus?.quorums ?? [], view, geometry);
      this.queues.update(view, geometry, state, animates);
      const isOpen = geometry.clientBox && (this.call ?? this.request);
      renderSvg(
        isOpen || isBare(state) ? [] : drawClientBoxes(view, geometry, state, focus),
        this.client,
      );
      renderSvg(drawNotes(view, geometry, state), this.notes);
    }
    this.messages.update(state, view, geometry, isRowVisible, this.call?.messages);
    this.snapshots.update(state, view, geometry);
    drawLabels(focus, state, view, geometry, this.parcels, this.call?.messages);
  }

  /**
   * @param {View} view
   * @param {State} state
   * @param {Focus | null} focus
   * @param {LogRows[]} logs
   * @returns {Geometry}
   */
  #fit(view, state, focus, logs) {
    const [log] = logs;
    const details = state.sceneDetails;
    const hasClient = Boolean(state.commentary?.client) && !state.isDetailed;
    const { width, height } = this.size;
    const keyed = hasKeys() && !(this.paper && (isBare(state) || !details?.showsValues));
    const { sides = [], sites = [] } = details ?? {};
    const siteOf = (/** @type {number} */ id) =>
      sites.find(({ nodes }) => nodes.includes(id))?.number ?? 0;
    // The nodes on each side of a partition stand together, and within a side those of each site.
    const groups =
      sides.length > 0 ? sides.map(({ nodes }) => nodes) : [view.nodes.map((_, i) => i + 1)];
    const order = groups.flatMap((ids) => ids.toSorted((a, b) => siteOf(a) - siteOf(b)));
    const size = {
      width,
      height,
      keyed,
      nodes: view.nodes.length,
      order,
      sites: sites.length > 0 ? order.map(siteOf) : [],
      rows: rowsOf(view, details, log ? (focus?.shards ?? []) : []),
      hasSleeping: view.sleepingRanges.length > 0,
      values: details?.showsValues ? view.keySpace.last - view.keySpace.first + 1 : 0,
      logShards: logs.map(({ shard }) => shard),
      isPaper: this.paper !== null,
      hasVariables: this.paper !== null && !hiddenOf(state).includes('variables'),
      hidden: hiddenOf(state),
      entries: this.paper
        ? Math.max(PAPER_ENTRIES, log?.indexes.length ?? 0)
        : hasClient || !keyed
          ? 5
          : 4,
      hasLabels: focus !== null && log !== undefined,
      clients: hasClient ? 0 : view.clients.length,
      hasClient,
      hasBar: keyed && !showsValues(state),
      hasPlacement: keyed && showsPlacement(state, view),
      mapsOf: keyed ? clientsWithMaps(state, view, hasClient) : [],
      hasHandle: handleKeyOf(state) !== null,
      hasGauges: Boolean(details?.busyMs.length),
      hasLinks: drawnLinks(view, sides).length > 0,
      hasWalls: sides.length > 0,
    };
    const shape = JSON.stringify([size, this.growth]);
    if (this.geometry && shape === this.shape) return this.geometry;
    // Replicas glide when a shard is added or removed, but not when the window is resized.
    const resized = this.geometry?.size.width !== width || this.geometry?.size.height !== height;
    this.root.classList.toggle('no-ease', resized);
    this.shape = shape;
    // A scene that is slightly too large shrinks, instead of scrolling.
    const leastShrink =
      size.isPaper || (hasClient && size.mapsOf.length > 0) ? SHRINK_MIN / this.growth : SHRINK_MIN;
    let least = new Geometry(size);
    const giveUp = (/** @type {Partial<typeof size>} */ parts, ratio = leastShrink) => {
      if (height / least.height < ratio) least = new Geometry(Object.assign(size, parts));
    };
    if (size.hasVariables) giveUp({ hasVariables: false });
    // The maps give way to a sentence about something else. In a lesson, placement does so before anything shrinks.
    if (!focus?.isAboutMaps && !view.placementDown && (log || !size.hasBar)) {
      if (size.hasPlacement) giveUp({ hasPlacement: false }, size.hasBar ? leastShrink : 1);
      if (!hasClient && state.selection.kind !== 'client') giveUp({ mapsOf: [] });
    }
    if (logs.length > 1) giveUp({ logShards: [], hasLabels: false });
    const allowed = (/** @type {number} */ ratio) =>
      ratio >= leastShrink && !least.pinsNodes ? ratio : 1;
    const shrink = Math.min(
      allowed(height / least.height),
      size.isPaper ? allowed(width / least.width) : 1,
    );
    this.zoom = this.growth * shrink;
    this.geometry = new Geometry({
      ...size,
      width: Math.floor(width / shrink),
      height: height / shrink,
    });
    const { top, nodesBottom, pinsNodes, font } = this.geometry;
    this.surface.style.setProperty('--title', `${font.title}px`);
    this.surface.style.setProperty('--small', `${font.small}px`);
    const [wide, tall] = [Math.round(this.geometry.width), Math.floor(this.geometry.height)];
    this.surface.setAttribute('viewBox', `0 0 ${wide} ${tall}`);
    this.surface.setAttribute('width', String(wide * this.zoom));
    this.surface.setAttribute('height', String(tall * this.zoom));
    // Rows that scroll pass behind the keys and the clients.
    const cover = `M0 0H${wide}V${top}H0zM0 ${nodesBottom + 1}H${wide}V${height}H0z`;
    this.cover.setAttribute('d', pinsNodes ? cover : '');
    for (const layer of [this.keys.root, this.keys.flowRoot])
      layer.toggleAttribute('hidden', !size.hasBar);
    this.#pin();
    return this.geometry;
  }

  /** The offset that keeps pinned layers in view while the rows scroll. */
  get pinnedY() {
    return this.geometry?.pinsNodes ? this.scroll.y : 0;
  }

  #pin() {
    this.root.classList.toggle('scrolled', this.pinnedY > 0);
    this.root.style.setProperty('--pinned-y', `${this.pinnedY}px`);
    const { height = 0, size = this.size } = this.geometry ?? {};
    const isCut = height > size.height + this.scroll.y + 1;
    this.root.classList.toggle('cut', isCut);
  }

  /**
   * Which rows are visible, if there are many. After a resize, all are drawn once.
   * @param {Geometry} geometry
   * @returns {(row: number) => boolean}
   */
  #isRowVisible(geometry) {
    if (!geometry.pinsNodes || geometry !== this.laidOut) {
      this.laidOut = geometry;
      return () => true;
    }
    // One extra row on either side, so that none is empty when it scrolls into view.
    return (row) => {
      const { y, h } = geometry.row(row);
      return y + 3 * h > this.scroll.y && y < this.scroll.y + this.size.height + 2 * h;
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
    const { geometry, scroll, pinnedY, zoom } = this;
    const { x = 0, y = 0, w = 0, h = 0 } = geometry?.bar ?? {};
    return {
      left: (x - scroll.x) * zoom,
      top: (y - scroll.y + pinnedY) * zoom,
      width: w * zoom,
      height: h * zoom,
    };
  }

  /**
   * The position of the selection's toolbar: above the selection, or below the keys.
   * @param {View} view
   * @param {import('../types.d.ts').Selection} selection
   * @returns {{ x: number, y: number, below: boolean }}
   */
  toolsPosition(view, { kind, id, node, key }) {
    const { geometry, scroll, pinnedY, zoom } = this;
    if (!geometry) return { x: 0, y: 0, below: true };
    const onPage = (/** @type {import('./geometry.js').Point} */ { x, y }, isPinned = true) => ({
      x: (x - scroll.x) * zoom,
      y: (y - scroll.y + (isPinned ? pinnedY : 0)) * zoom,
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
      return onPage(
        geometry.clientBox
          ? geometry.boxOfClient(id)
          : (this.queues.places.get(id) ?? geometry.routesBox),
      );
    }
    if (kind === 'placement')
      return { ...onPage({ x: geometry.left, y: geometry.flows.y }), below: true };
    const shard = kind === 'place' ? id : (view.replicas.find((r) => r.id === id)?.shard ?? 0);
    const row = geometry.rowOf(shard);
    if ((kind === 'replica' || kind === 'place') && row >= 0)
      return onPage(geometry.chip(node - 1, row), false);
    return onPage(geometry.card(Math.max(0, node - 1)));
  }

  /** @param {ResizeObserverEntry | undefined} entry */
  #resize(entry) {
    if (!entry) return;
    const { width, height } = entry.contentRect;
    [this.stageSize, this.headlineId] = [{ width, height }, ''];
    this.#zoom(this.store.state);
    this.store.changed();
  }

  /** @param {State} state */
  #zoom(state) {
    const { width, height } = this.stageSize;
    const [fairWidth, fairHeight] = isLarge(state)
      ? [LECTURE_WIDTH, LECTURE_HEIGHT]
      : [LESSON_WIDTH, LESSON_HEIGHT];
    const grows = isLarge(state) || showsValues(state);
    this.growth = grows ? Math.max(1, Math.min(width / fairWidth, height / fairHeight)) : 1;
    this.size.width = Math.floor(width / this.growth);
    this.size.height = Math.floor(height / this.growth);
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
      const { x: left = 0, w = 1 } = this.geometry?.bar ?? {};
      const key = keyAt(view, (x / this.zoom - left) / w);
      const shard = view.shards.find(({ id }) => id === next.selection?.id);
      if (shard && key > shard.first && key <= shard.last) next.selection.key = key;
    }
    this.store.set(next);
  }
}

/**
 * Whether the scene shows every value and request. It then needs no bar of keys.
 * @param {State} state
 */
function showsValues(state) {
  const { commentary, sceneDetails, isDetailed } = state;
  const isSmall = sceneDetails?.showsValues || focusOf(state)?.paper;
  return Boolean(commentary?.client && isSmall) && !isDetailed;
}

/**
 * Whether clients and placement can disagree about the shards. A lesson about a single group needs no maps.
 * @type {(state: State, view: View) => boolean}
 */
const hasShards = ({ commentary }, view) =>
  view.shards.length > 1 || view.placementDown || Boolean(commentary?.isAboutShards);

/** @type {(state: State, view: View) => boolean} */
function showsPlacement(state, view) {
  const isKnown =
    view.placementMap.length > 0 || (view.sleepingRanges.length > 0 && state.sceneDetails !== null);
  return (
    isKnown &&
    !hiddenOf(state).includes('placement') &&
    (!showsValues(state) || hasShards(state, view))
  );
}

/**
 * The clients that show their maps: those of the latest requests, or below the queues the selected one or the headline's.
 * @type {(state: State, view: View, hasBoxes: boolean) => number[]}
 */
function clientsWithMaps(state, view, hasBoxes) {
  const { selection, commentary } = state;
  if (hasBoxes) {
    const ids = new Set(commentary?.client?.requests.map(({ client }) => client).reverse());
    const latest = ids.size > 0 ? [...ids].slice(0, CLIENT_BOXES_MAX) : [1];
    return hasShards(state, view) ? latest.sort((a, b) => a - b) : [];
  }
  const told = hasShards(state, view) && !state.isDetailed ? headlineOf(state)?.client : null;
  const id = selection.kind === 'client' ? selection.id : told;
  return view.clients.flatMap((it) => (it.id === id ? id : []));
}

/**
 * The request that the selected message belongs to.
 * @param {State} state
 */
function requestOf({ commentary, selection: { kind, id } }) {
  return (
    (kind === 'message' && commentary?.attempts.find(({ messages }) => messages.includes(id))) ||
    null
  );
}

/**
 * The parts of the stage that a lesson has not introduced.
 * @param {State} state
 */
function hiddenOf(state) {
  return state.isDetailed ? [] : state.activity.stage(state).hidden;
}

/**
 * Whether the run is about its logs alone, so that keys and client fold away.
 * @param {State} state
 */
function isBare(state) {
  const isIdle = state.commentary?.client?.requests.length === 0;
  return Boolean(focusOf(state)?.paper) && isIdle && !state.activity.stage(state).expectsRequests;
}

/**
 * The call of the selected message, or else that of the headline.
 * @param {Paper | null} paper
 * @param {State} state
 */
function callOf(paper, { view, selection: { kind, id } }) {
  const find = (/** @type {number | null} */ message) =>
    paper?.calls.find(({ messages }) => message !== null && messages.includes(message)) ?? null;
  if (kind !== 'message') return find(paper?.call ?? null);
  // The paper lacks some messages, such as those of a client.
  return find(id) ?? (view?.messages.some((it) => it.id === id) ? null : find(paper?.call ?? null));
}

/**
 * The logs that are open. Without a narrator, that is the log of a single group, or of a single shard with a fault.
 * @param {Focus | null} focus
 * @param {State} state
 * @param {View} view
 */
function logsOf(focus, { commentary, isDetailed }, view) {
  const { shards, sleepingRanges, incidents } = view;
  if (shards.length > SHARDS_WITH_LOG_MAX || sleepingRanges.length > 0) return [];
  if (commentary)
    return focus?.logs.filter((log) => shards.some(({ id }) => id === log.shard)) ?? [];
  const hasFault = !isDetailed && incidents.some(({ endedNs }) => endedNs === null);
  const log = shards.length === 1 && (hasFault || !hasKeys()) ? endOfLog(view) : null;
  return log ? [log] : [];
}

/**
 * Which replicas have no part in the subject of the headline.
 * @param {Focus | null} focus
 * @param {State} state
 * @returns {(replica: Replica) => boolean}
 */
function isOutsideSubject(focus, state) {
  const shards = focus?.shards ?? [];
  const own = headlineOf(state)?.shard;
  return ({ shard }) => shards.length > 0 && !shards.includes(shard) && shard !== own;
}

/** Shapes that others refer to: the hatches of what is down and what is outdated, the disc that a learner fills, and the gradients of the shards. */
function definitions() {
  const hatch = (/** @type {string} */ id) =>
    createSvg(
      'pattern',
      { id, width: 7, height: 7, patternUnits: 'userSpaceOnUse', patternTransform: 'rotate(45)' },
      createSvg('path', { d: 'M0 0V7', class: id }),
    );
  const disc = createSvg('clipPath', { id: 'disc' }, createSvg('circle', { r: 1 }));
  const fades = Array.from({ length: HUES }, (_, i) => [
    fade('heat', hue(i + 1), 0.6, 1),
    fade('flow', hue(i + 1), 0.08, 0.42),
  ]);
  return createSvg('defs', {}, hatch('hatch'), hatch('outdated-hatch'), disc, ...fades.flat());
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
