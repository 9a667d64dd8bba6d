// Draws the frames of the page. Each frame requests the next view, advances the drawn time towards it, and updates the parts. There are no
// frames while nothing changes. Also measures the script time of each frame.

import { Serving } from './controls/serving.js';
import { FOLLOWED_SPEED, Pacing } from './engine/pacing.js';
import { watchFrame } from './in-view.js';

/** @import { Caller } from './engine/client.js' */
/** @import { Session } from './session.js' */
/** @import { Store } from './state.js' */
/** @import { Part } from './types.d.ts' */

/** The largest distance between the drawn time and the view, in wall time. */
const TRAIL_MS = 60;
/**
 * The number of panels that a frame draws while the run plays. They are drawn round-robin, because nobody can read text
 * that changes faster. After a user action, the next frame draws all of them.
 */
const PANELS_A_FRAME = 2;
/** Views and panels are expensive. With more shards than this, or while the page waits, only every second frame updates them. */
const FEW_SHARDS = 16;
/** While the page waits for a click, messages move slowly. A pause of this length leaves about 30 frames a second. */
const WAITING_PAUSE_MS = 30;
/** Frames kept for the statistics. */
const FRAMES_MAX = 2400;

export class Loop {
  /**
   * @param {Store} store
   * @param {Session} session
   * @param {Caller} client
   * @param {Part[]} scene drawn in every frame
   * @param {Part[]} panels drawn in turns
   */
  constructor(store, session, client, scene, panels) {
    this.store = store;
    this.session = session;
    this.client = client;
    this.scene = scene;
    this.panels = panels;
    this.nextPanel = 0;
    /** Whether this frame updates neither the view nor the panels. */
    this.isLight = false;
    this.pacing = new Pacing();
    this.serving = new Serving(store);
    this.isRequested = false;
    this.last = 0;
    /** Script time of the last frames that drew something, in milliseconds. */
    /** @type {number[]} */
    this.frames = [];
    this.frame = this.frame.bind(this);
    /** The timer that requests the next frame, while the page waits; otherwise 0. */
    this.pause = 0;
    /** The virtual time that has been drawn since the waiting cluster last served. */
    this.unservedNs = 0;
    store.changed = () => {
      if (store.acted || this.pause === 0) this.wake();
    };
    /** Since when the page's frame has been out of view; `null` while it is in view. The run rests meanwhile. */
    /** @type {number | null} */
    this.awaySinceMs = null;
    /** The time that it has been away before. That does not count as time for reading. */
    this.awayMs = 0;
    watchFrame((isInView) => {
      const now = performance.now();
      this.awayMs += now - (this.awaySinceMs ?? now);
      this.awaySinceMs = isInView ? null : now;
      if (!isInView) session.playback.rest();
      this.wake();
    });
  }

  wake() {
    clearTimeout(this.pause);
    this.pause = 0;
    if (this.isRequested) return;
    this.isRequested = true;
    requestAnimationFrame(this.frame);
  }

  /** @param {number} at */
  frame(at) {
    const start = performance.now();
    this.isRequested = false;
    const { state } = this.store;
    const elapsed = Math.min(100, at - this.last);
    this.last = at;
    const wasServing = state.isServing;
    const isAway = this.awaySinceMs !== null;
    state.isServing = this.serving.isOn(state);
    const isMoving = (state.playing || state.isServing) && !isAway;
    if (state.view) {
      state.speed = this.pacing.speed(state, ((this.awaySinceMs ?? at) - this.awayMs) / 1000);
      state.drawnNs = drawnTime(
        state.drawnNs,
        state.view.timeNs,
        isMoving ? elapsed * 1e6 * state.speed : -1,
        state.speed,
      );
    }
    const isSlow = state.isServing && state.speed <= FOLLOWED_SPEED;
    this.isLight = !this.isLight && (isSlow || (state.view?.shards.length ?? 0) > FEW_SHARDS);
    if (isMoving && state.playing && !document.hidden && !this.isLight)
      this.session.playback.poll(this.pacing.limitNs);
    if (isMoving && state.isServing) this.#serve(elapsed * 1e6 * state.speed);
    for (const part of this.scene) part.update(state);
    const inTurn = this.isLight ? 0 : PANELS_A_FRAME;
    const isSteady = isMoving && !this.store.acted && wasServing === state.isServing;
    const panels = isSteady ? inTurn : this.panels.length;
    this.store.acted = false;
    for (let i = 0; i < panels; i += 1) {
      this.panels[this.nextPanel]?.update(state);
      this.nextPanel = (this.nextPanel + 1) % this.panels.length;
    }
    if (isMoving && isSlow) this.pause = setTimeout(() => this.wake(), WAITING_PAUSE_MS);
    else if (isMoving) this.wake();
    this.#measure(performance.now() - start);
  }

  /** Percentiles of the script time of frames, in milliseconds. */
  statistics() {
    const sorted = [...this.frames].sort((a, b) => a - b);
    const at = (/** @type {number} */ part) => sorted[Math.floor((sorted.length - 1) * part)] ?? 0;
    return { frames: sorted.length, p50: at(0.5), p95: at(0.95), max: at(1) };
  }

  /** @param {number} stepNs */
  #serve(stepNs) {
    this.unservedNs += stepNs;
    if (this.isLight) return;
    this.session.waiting.serve(this.unservedNs);
    this.unservedNs = 0;
  }

  /** @param {number} drawMs */
  #measure(drawMs) {
    this.frames.push(drawMs + this.client.receiveMs);
    this.client.receiveMs = 0;
    if (this.frames.length > FRAMES_MAX) this.frames.shift();
  }
}

/**
 * The time to draw. It advances smoothly, never passes the view's time, and trails it only slightly.
 * @param {number} drawnNs
 * @param {number} viewNs
 * @param {number} stepNs negative while the run is paused: the time is then the view's
 * @param {number} speed
 */
function drawnTime(drawnNs, viewNs, stepNs, speed) {
  if (stepNs < 0 || viewNs < drawnNs) return viewNs;
  return Math.min(viewNs, Math.max(drawnNs + stepNs, viewNs - TRAIL_MS * 1e6 * speed));
}
