// The Log panel: the last log entries of each replica as a strip, with the strips of a shard aligned by index. Each
// entry shows its term. Dashed entries are uncommitted, solid ones committed, and filled ones applied. A split cuts the strips of the parent, and
// the strips of the new shard begin there.

import { byId, setText, watchSize } from '../dom.js';
import { hue, roleWord } from '../format.js';
import { selectionFor } from '../model/selection.js';
import { html, nothing, render, repeat } from '../vendor/lit-html.js';
import { GLYPHS, stateOf } from './entries.js';
import { hasKeys } from './scale.js';

/** @import { Session } from '../session.js' */
/** @import { Store } from '../state.js' */
/** @import { Log, LogEntry, Replica, Selection, Shard, State, View } from '../types.d.ts' */

/** @typedef {{ base: number, lead: number }} Window `base` is the index before the first entry shown, `lead` the empty cells before that */

/** @typedef {{ log: Log, replica: Replica, shard: Shard, window: Window, isFirst: boolean }} Strip `isFirst` of its shard */

/** Width of an entry with its gap, and of the stub that stands for all earlier entries. */
const [CELL, STUB] = [29, 74];
/** When the window is full, it moves by this many cells, so that it does not move with each write. */
const LEAP = 6;
/** The cells reserved on the right for the followers' progress, and the minimum number of cells shown. */
const [MARGIN, CELLS_MIN] = [5, 6];
/** The number of shards shown at once. If there are more, the panel shows those around the selected one. */
const SHARDS_MAX = 12;
/** Height of a strip, and the gap between two shards. */
const [STRIP, GAP] = [24, 5];

export class Logs {
  /**
   * @param {Store} store
   * @param {Session} session
   */
  constructor(store, session) {
    this.store = store;
    this.session = session;
    this.tabs = byId('log-shards');
    this.range = byId('log-span');
    this.strips = byId('strips');
    /** Whether the engine sends log entries. */
    this.isLoading = false;
    /** How many entries there is room for, and the width of the names before them. */
    this.room = 20;
    this.names = 150;
    /** Where the window of each shard begins. */
    /** @type {Map<number, number>} */
    this.bases = new Map();
    this.runId = 0;
    /** @type {unknown[]} */
    this.seen = [];
    watchSize(this.strips, ({ width }) => this.#resize(width));
  }

  /** @param {number} width */
  #resize(width) {
    // Another tab is open.
    if (width === 0) return;
    this.names = Number.parseFloat(getComputedStyle(this.strips).getPropertyValue('--names'));
    const room = Math.floor((width - this.names - STUB) / CELL) - MARGIN;
    if (room === this.room) return;
    this.room = Math.max(CELLS_MIN, room);
    this.bases.clear();
    this.seen = [];
    this.store.changed();
  }

  /** @param {State} state */
  update(state) {
    const { view, logShard, selection, tab, runId } = state;
    if (runId !== this.runId) this.bases.clear();
    this.runId = runId;
    const isOpen = tab === 'log';
    // The scene shows the log of a user's application.
    const needsLogs = isOpen || !hasKeys();
    if (view && this.isLoading !== needsLogs) {
      this.isLoading = needsLogs;
      this.session.queue.show(this.session.query('showLogs', needsLogs));
    }
    if (!view || !isOpen) return;
    const seen = [view, logShard, selection];
    if (seen.every((value, i) => value === this.seen[i])) return;
    this.seen = seen;
    const shards = shardsAround(view.shards, logShard);
    this.#drawTabs(view.shards, shards);
    const chosen = shards.find((shard) => shard.id === logShard) ?? shards.at(-1);
    setText(this.range, chosen ? describeRange(view, chosen) : 'begins with the first shard');
    this.#drawStrips(view, shards, selection);
  }

  /**
   * @param {Shard[]} all
   * @param {Shard[]} shown
   */
  #drawTabs(all, shown) {
    const tab = (/** @type {Shard} */ shard) => {
      const show = () => this.store.set({ logShard: shard.id });
      return html`<button type="button" class=${hue(shard.id)} aria-pressed=${shown.includes(shard)} @click=${show}>${shard.name}</button>`;
    };
    render(all.length > SHARDS_MAX ? all.map(tab) : nothing, this.tabs);
  }

  /**
   * @param {View} view
   * @param {Shard[]} shards
   * @param {Selection} selection
   */
  #drawStrips(view, shards, selection) {
    /** @type {Map<number, Window>} */
    const windows = new Map();
    for (const shard of shards) windows.set(shard.id, this.#windowOf(shard, view, windows));
    const strips = shards.flatMap((shard) => {
      const window = windows.get(shard.id) ?? { base: 0, lead: 0 };
      const logs = view.logs.filter((log) => log.shard === shard.id);
      return logs.flatMap((log, i) => {
        const replica = view.replicas.find((r) => r.id === log.replica);
        return replica ? [{ log, replica, shard, window, isFirst: i === 0 }] : [];
      });
    });
    const strip = (/** @type {Strip} */ strip) => this.#drawStrip(strip, view, selection);
    render(
      html`<div>${repeat(strips, ({ log }) => log.replica, strip)}</div>
        ${this.#drawCut(shards, strips, windows)}
        ${drawContents(view, strips, selection)}`,
      this.strips,
    );
  }

  /**
   * @param {Strip} strip
   * @param {View} view
   * @param {Selection} selection
   */
  #drawStrip({ log, replica, shard, window: { base, lead }, isFirst }, view, { kind, id }) {
    const isSelected =
      (kind === 'replica' && id === replica.id) || (kind === 'node' && id === log.node);
    const look = `strip ${hue(shard.id)} ${replica.role}${isFirst ? ' first' : ''}${isSelected ? ' chosen' : ''}`;
    const end = base + this.room - lead;
    const entries = log.entries.filter(({ index }) => index > base && index <= end);
    const firstIndex = entries[0]?.index ?? Math.max(log.purged, replica.lastLog) + 1;
    const covered = Math.max(0, firstIndex - 1);
    const gap = Math.max(0, Math.min(end, covered) - base);
    const left = lead * CELL;
    const select = () => {
      const now = this.store.state.view;
      if (now) this.store.set(selectionFor(now, `replica:${replica.id}`));
    };
    return html`<div class=${look} @click=${select}>
      <span class="of">${shard.name}</span>
      <b>${nodeName(view, log.node)}</b>
      <span class="soft">${roleWord(replica.role)}</span>
      <div class="frame">
        <span class="stub" .style=${`width: ${STUB + gap * CELL - 3}px; transform: translateX(${left}px)`}>${stubText(log, replica, covered, shard)}</span>
        <div class="track" .style=${`transform: translateX(${STUB + left - base * CELL}px)`}>
          ${repeat(
            entries,
            ({ index }) => index,
            (entry) => drawEntry(entry, replica, nodeName(view, log.node), shard.name),
          )}
          ${drawProgress(replica, view)}
        </div>
      </div>
    </div>`;
  }

  /**
   * Draws the newest visible split, as a line through the parent's strips.
   * @param {Shard[]} shards
   * @param {Strip[]} strips
   * @param {Map<number, Window>} windows
   */
  #drawCut(shards, strips, windows) {
    const leadOf = (/** @type {Shard} */ { id }) => windows.get(id)?.lead ?? 0;
    const child = shards.filter((shard) => leadOf(shard) > 0).at(-1);
    const top = strips.findIndex(({ shard }) => shard.id === child?.origin?.parent);
    if (!child || top < 0) return nothing;
    const bottom = strips.findLastIndex(({ shard }) => shard === child);
    const gaps = (/** @type {number} */ from, /** @type {number} */ to) =>
      strips.slice(from, to + 1).filter(({ isFirst }) => isFirst).length * GAP;
    const x = this.names + STUB + leadOf(child) * CELL - 3;
    const y = top * STRIP + gaps(0, top) - 2;
    const height = (bottom - top + 1) * STRIP + gaps(top + 1, bottom);
    return html`<span class="scissors" .style=${`transform: translate(${x}px, ${y}px); height: ${height}px`}></span>`;
  }

  /**
   * The window of a shard's log that is shown: its last entries. A child starts at its parent's split point, as long as
   * that point is visible and all of the child's entries fit.
   * @param {Shard} shard
   * @param {View} view
   * @param {Map<number, Window>} windows of the shards before it
   * @returns {Window}
   */
  #windowOf({ id, origin }, view, windows) {
    const last = lastIndex(view, id);
    const parent = origin ? windows.get(origin.parent) : undefined;
    if (origin && parent) {
      const lead = origin.index - parent.base + parent.lead;
      if (lead > 0 && lead + last - origin.first <= this.room + 1)
        return { base: origin.first, lead };
    }
    const first = origin?.first ?? 0;
    let base = this.bases.get(id) ?? first;
    if (base > last || last > base + this.room) {
      const leap = Math.min(LEAP, Math.floor(this.room / 2));
      base = last - first <= this.room ? first : last - this.room + leap;
    }
    this.bases.set(id, base);
    return { base, lead: 0 };
  }
}

/**
 * @param {Shard[]} shards
 * @param {number} chosen
 */
function shardsAround(shards, chosen) {
  if (shards.length <= SHARDS_MAX) return shards;
  const middle = shards.findIndex(({ id }) => id === chosen);
  const from = Math.min(middle - SHARDS_MAX / 2, shards.length - SHARDS_MAX);
  return shards.slice(Math.max(0, from)).slice(0, SHARDS_MAX);
}

/**
 * @param {View} view
 * @param {number} shard
 */
function lastIndex({ replicas }, shard) {
  return Math.max(0, ...replicas.filter((r) => r.shard === shard).map((r) => r.lastLog));
}

/**
 * @param {View} view
 * @param {Shard} shard
 */
function describeRange(view, { id, name }) {
  const last = lastIndex(view, id);
  return last > 0 ? `${name} up to index ${last}` : `${name} is empty so far`;
}

/**
 * @param {View} view
 * @param {number} node
 */
function nodeName({ nodes }, node) {
  return nodes.find(({ id }) => id === node)?.name ?? '';
}

/**
 * @param {LogEntry} entry
 * @param {Replica} replica
 * @param {string} node
 * @param {string} shard
 */
function drawEntry({ index, term, kind, text }, replica, node, shard) {
  const state = stateOf(index, replica);
  const title = `${index}: ${text || kind}, term ${term}, ${describeState(state)}`;
  return html`<span class="${state} ${kind}" title=${title} .style=${`--index: ${index - 1}`}
    data-testid="entry" data-node=${node} data-shard=${shard} data-index=${index} data-term=${term}>${kind === 'data' ? '' : GLYPHS[kind]}${term}</span>`;
}

/**
 * A follower learns that an entry is committed only from the next message.
 * @param {string} state
 */
function describeState(state) {
  return state === 'open' ? 'appended, not yet known to be committed' : state;
}

/**
 * The entries as the application describes them, if it does: those of the selected node, or else of the leader.
 * @param {View} view
 * @param {Strip[]} strips
 * @param {Selection} selection
 */
function drawContents(view, strips, { node }) {
  const shown =
    strips.find(({ log }) => log.node === node) ??
    strips.find(({ replica }) => replica.role === 'leader') ??
    strips[0];
  if (!shown?.log.entries.some(({ text }) => text)) return nothing;
  const row = (/** @type {LogEntry} */ { index, term, kind, text }) => {
    const state = stateOf(index, shown.replica);
    return html`<tr data-state=${state}><td>${index}</td><td>${text || kind}</td><td>term ${term}</td><td>${describeState(state)}</td></tr>`;
  };
  return html`<table class="contents"><caption>Log of ${nodeName(view, shown.log.node)}, the newest entry first</caption>${shown.log.entries.toReversed().map(row)}</table>`;
}

/**
 * The replication progress, drawn after a leader's last entry: how many entries each follower has not confirmed.
 * @param {Replica} replica
 * @param {View} view
 */
function drawProgress({ role, node, progress, lastLog }, view) {
  const others = role === 'leader' ? progress.filter((other) => other.node !== node) : [];
  const texts = others.map(({ node: other, matched }) => {
    // A new leader does not know the followers' progress yet.
    const missing = matched === 0 ? '?' : `−${lastLog - matched}`;
    return `${nodeName(view, other)} ${matched >= lastLog ? '✓' : missing}`;
  });
  if (texts.length === 0) return nothing;
  return html`<i title="Entries that each replica has not confirmed yet" .style=${`--index: ${lastLog - 1}`}>${texts.join(' · ')}</i>`;
}

/**
 * The placeholder for the entries before the first one shown.
 * @param {Log} log
 * @param {Replica} replica
 * @param {number} covered
 * @param {Shard} shard
 */
function stubText({ purged }, { lastLog }, covered, { origin }) {
  if (lastLog === 0) return 'no log yet';
  if (covered === 0) return '';
  if (covered === origin?.first) return '✂ new';
  return purged >= covered ? `▤ ≤ ${covered}` : `≤ ${covered}`;
}
