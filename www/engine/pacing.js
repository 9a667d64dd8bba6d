// Chooses the speed of virtual time if the user has not. After an event, playback is slow enough to follow individual
// messages; it speeds up while nothing happens. Used by loop.js.

import { isCatchingUp, shownCaptions } from '../view/headline.js';
import { flightsOf } from '../view/snapshots.js';

/** @import { State, View } from '../types.d.ts' */

/** The speeds that the user can choose, by label, in virtual seconds per real second. */
export const SPEEDS = new Map([
  ['1/1000', 0.001],
  ['1/100', 0.01],
  ['1/50', 0.02],
  ['1/20', 0.05],
  ['1/10', 0.1],
  ['1/4', 0.25],
  ['1', 1],
  ['10', 10],
  ['100', 100],
]);

/**
 * Playback pauses while the user reads a new caption, because the next one can be only microseconds away. People read four to five words a
 * second.
 */
const [START_S, WORD_S] = [0.4, 0.19];
/** The speed after that: a message, which takes 2 to 4 ms, travels for half a second. */
const FOLLOWED_SPEED = 0.006;
const FOLLOWED_S = 0.6;
/** The speed after an event: a message travels for a fifth of a second. */
const EVENT_SPEED = 0.0125;
const EVENT_S = 0.9;
/** A snapshot travels for at least this long, so that one can follow its keys. */
const SNAPSHOT_S = 1.2;
/** Highest speed while only clients send requests. */
const IDLE_SPEED = 0.02;
/** Highest speed while the page waits for something, such as the end of a phase. */
const WAITING_SPEED = 1;
/** While nothing happens, the speed doubles after each of these intervals. */
const DOUBLE_S = 0.4;

export class Pacing {
  constructor() {
    this.runId = 0;
    this.readUntilS = 0;
    this.eventUntilS = 0;
    /** The sequence number of the last major event. */
    this.seq = 0;
    /** The ids of the captions in the last frame. All statements count as one, because they change constantly. */
    /** @type {string[]} */
    this.captions = [];
  }

  /**
   * @param {State} state
   * @param {number} nowS wall time in seconds
   * @returns {number} virtual seconds a second
   */
  speed(state, nowS) {
    const { view, runId } = state;
    if (state.chosenSpeed > 0 || !view) return state.chosenSpeed || EVENT_SPEED;
    if (runId !== this.runId) Object.assign(this, new Pacing(), { runId });
    const captions = shownCaptions(state);
    const ids = captions.map(({ id, phase, statement }) => (statement && phase === 0 ? '' : id));
    const words = captions.at(-1)?.text.split(' ').length;
    if (words && !this.captions.includes(ids.at(-1) ?? ''))
      this.readUntilS = Math.max(nowS, this.readUntilS) + START_S + words * WORD_S;
    this.captions = ids;
    if (this.#hasNewEvent(state)) this.eventUntilS = nowS + EVENT_S;
    // If the user has paused, assume that they have read the caption.
    if (!state.playing) this.readUntilS = 0;
    if (nowS < this.readUntilS) return 0;
    return Math.min(this.#speedAfterReading(state, view, nowS), ...snapshotSpeeds(state));
  }

  /**
   * @param {State} state
   * @param {View} view
   * @param {number} nowS
   */
  #speedAfterReading(state, view, nowS) {
    const followedUntilS = this.readUntilS + FOLLOWED_S;
    if (nowS < followedUntilS) return FOLLOWED_SPEED;
    const quietS = nowS - Math.max(followedUntilS, this.eventUntilS);
    if (quietS <= 0) return EVENT_SPEED;
    const isWaiting =
      view.phase.running > 0 ||
      state.isRunningScript ||
      state.commentary?.owesAnswer ||
      isCatchingUp(state) ||
      view.shards.some((shard) => shard.availability !== 'writable');
    return Math.min(EVENT_SPEED * 2 ** (quietS / DOUBLE_S), isWaiting ? WAITING_SPEED : IDLE_SPEED);
  }

  /** @param {State} state */
  #hasNewEvent(state) {
    const before = this.seq;
    this.seq = state.events.findLast((event) => event.major)?.seq ?? 0;
    return this.seq !== before;
  }
}

/**
 * For each snapshot in flight, the speed at which it travels for `SNAPSHOT_S`.
 * @param {State} state
 */
function snapshotSpeeds(state) {
  return flightsOf(state).flatMap(({ message: { sentNs, dueNs } }) =>
    dueNs !== null && dueNs > sentNs ? [(dueNs - sentNs) / 1e9 / SNAPSHOT_S] : [],
  );
}
