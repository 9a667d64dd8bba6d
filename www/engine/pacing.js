// Chooses the speed of virtual time if the user has not. It shows a sentence, plays its event, and then moves slowly
// towards the next sentence until this one is read. Then it speeds up. Used by loop.js.

import { showsText } from '../model/display.js';
import { flightsOf } from '../model/flights.js';
import { captionsOf, identityOf, isCatchingUp, TIMING_OUT_PERMILLE } from '../model/headline.js';
import { stretchOf } from '../model/lesson.js';
import { nodeAtEnd } from '../model/selection.js';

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

/** The time to notice a new sentence, to read each word, and to look at its subject. */
const [START_S, WORD_S, LOOK_S] = [0.4, 0.25, 1.5];
/** The part of that time that a sentence gets if the user has caused it, with the timers held. */
const BY_HAND = 0.55;
/** The event of a sentence plays for this long. */
const EVENT_S = 0.9;
/** The lowest speed otherwise: a message, which takes 2 to 4 ms, travels for half a second. */
export const FOLLOWED_SPEED = 0.006;
/** A snapshot travels for at least this long, so that one can follow its keys. */
const SNAPSHOT_S = 1.2;
/** The highest speeds: while only clients send requests, while the page waits for something, and in a scenario. */
const [IDLE_SPEED, WAITING_SPEED, SCENARIO_SPEED] = [0.02, 2, 8];
/** While the page waits and no message travels: a heartbeat every few seconds. */
const BETWEEN_MESSAGES_SPEED = 0.06;
/** The highest speed while an election timer runs out. */
const TIMER_SPEED = 1.2;
/** The speed of a change in an exercise: a move takes about half a second. */
const BUILDING_SPEED = 0.25;
/** While nothing happens, the speed doubles after each of these intervals. */
const DOUBLE_S = 0.25;
/** In a lesson, a wait of at least this length is shown as a timer. */
export const LONG_WAIT_NS = 200e6;
/** How long the reader watches such a wait, and a shorter one. */
const [LONG_WAIT_S, SHORT_WAIT_S] = [1.5, 0.3];

export class Pacing {
  constructor() {
    this.runId = 0;
    this.headline = '';
    this.wasPlaying = false;
    /** The number of commands when the run last played; -1 if it has not. */
    this.commandCount = -1;
    /** When the headline's event begins to play, when the headline is read, and when the speed begins to rise. */
    this.playsFromS = 0;
    this.readUntilS = 0;
    this.quietFromS = 0;
    /** The sequence number of the last major event. */
    this.seq = 0;
    /** The run must not pass this time yet, because the next sentence would replace one that is being read. */
    this.limitNs = Number.POSITIVE_INFINITY;
  }

  /**
   * @param {State} state
   * @param {number} nowS wall time in seconds
   * @returns {number} virtual seconds a second
   */
  speed(state, nowS) {
    const { view, runId } = state;
    this.limitNs = Number.POSITIVE_INFINITY;
    this.wasPlaying &&= !state.isServing;
    if (state.isServing && view) return isQuiet(view) ? BETWEEN_MESSAGES_SPEED : FOLLOWED_SPEED;
    if (state.chosenSpeed > 0 || !view) return state.chosenSpeed || FOLLOWED_SPEED;
    // In an exercise, the reader already knows the steps of a move, and wants its result.
    if (state.activity.stage(state).isBuilding && state.willPause)
      return state.commentary?.owesAnswer ? BUILDING_SPEED : WAITING_SPEED;
    if (runId !== this.runId) Object.assign(this, new Pacing(), { runId });
    const headline = captionsOf(state).at(-1);
    const stretch = stretchOf(state);
    if (stretch) return this.#speedInLesson(state, stretch, nowS);
    if (identityOf(headline) !== this.headline) {
      this.headline = identityOf(headline);
      this.playsFromS = nowS + START_S;
      const readingS = (headline?.text.split(' ').length ?? 0) * WORD_S + LOOK_S;
      const isByHand = state.commentary?.holdsTimers && !state.isRunningScript;
      this.readUntilS = this.playsFromS + readingS * (isByHand ? BY_HAND : 1);
      this.quietFromS = this.readUntilS;
    }
    // The user reads during a pause. But the sentence of a command appears just before its playback begins.
    const isOfCommand = headline?.shownNs === view.timeNs && state.commandCount > this.commandCount;
    if (state.playing) this.commandCount = state.commandCount;
    if (state.playing && !this.wasPlaying && !isOfCommand)
      [this.playsFromS, this.readUntilS] = [nowS, 0];
    if (!this.wasPlaying) this.quietFromS = Math.max(nowS, this.readUntilS);
    this.wasPlaying = state.playing;
    if (this.#hasNewEvent(state) && !state.commentary?.isNarrated)
      this.quietFromS = Math.max(nowS, this.readUntilS);
    if (nowS < this.playsFromS) return 0;
    const { shownNs = 0, holdsNs = 0 } = headline ?? {};
    if (holdsNs === null) return FOLLOWED_SPEED * 2 ** ((nowS - this.playsFromS) / EVENT_S);
    const endNs = (state.nextSentenceNs ?? holdsNs) - 1;
    if (nowS < this.readUntilS && state.nextSentenceNs) this.limitNs = endNs;
    if (view.timeNs < holdsNs) return Math.max(holdsNs - (shownNs ?? 0), 1e6) / 1e9 / EVENT_S;
    if (nowS < this.readUntilS) {
      // The speed rises evenly from 0, so the picture stays longest where it is clearest.
      const fromS = this.playsFromS + (holdsNs > (shownNs ?? 0) ? EVENT_S : 0);
      return Math.max(
        0,
        (2 * Math.max(0, endNs - holdsNs) * (nowS - fromS)) / (this.readUntilS - fromS) ** 2 / 1e9,
      );
    }
    const rising = FOLLOWED_SPEED * 2 ** ((nowS - this.quietFromS) / DOUBLE_S);
    const showsSnapshots = headline?.topic === 'snapshot' || !state.commentary?.isNarrated;
    const limits = showsSnapshots ? snapshotSpeeds(state) : [];
    return Math.min(rising, highestSpeed(state, view), ...limits);
  }

  /**
   * All messages travel at one speed. If the run plays on after a stop, it first waits until the text is read.
   * @param {State} state
   * @param {NonNullable<ReturnType<typeof stretchOf>>} stretch
   * @param {number} nowS
   */
  #speedInLesson(state, { fromNs, toNs, isWait }, nowS) {
    const { id = '', text = '', details = '' } = captionsOf(state).at(-1) ?? {};
    const isAtStop = state.article?.sections.some(({ stop }) => stop?.atNs === state.view?.timeNs);
    if (!state.playing) this.readUntilS = 0;
    else if (isAtStop && this.headline !== id) {
      const words = (showsText(state) ? `${text} ${details}` : text).split(' ').length;
      this.readUntilS = nowS + words * WORD_S + LOOK_S;
    }
    this.headline = isAtStop ? id : '';
    this.limitNs = toNs;
    if (nowS < this.readUntilS) return 0;
    const waitS = toNs - fromNs < LONG_WAIT_NS ? SHORT_WAIT_S : LONG_WAIT_S;
    return Math.max(FOLLOWED_SPEED, isWait ? (toNs - fromNs) / 1e9 / waitS : 0);
  }

  /** @param {State} state */
  #hasNewEvent(state) {
    const before = this.seq;
    this.seq = state.events.findLast((event) => event.major)?.seq ?? 0;
    return this.seq !== before;
  }
}

/**
 * @param {State} state
 * @param {View} view
 */
function highestSpeed(state, view) {
  const isRunningOut = view.replicas.some(
    ({ role, electionLeftPermille: left }) =>
      role === 'follower' && left && left < TIMING_OUT_PERMILLE,
  );
  if (state.commentary?.isNarrated && isRunningOut) return TIMER_SPEED;
  if (state.isRunningScript && state.commentary?.isNarrated) return SCENARIO_SPEED;
  const isWaiting =
    state.willPause ||
    view.phase.running > 0 ||
    state.isRunningScript ||
    state.commentary?.owesAnswer ||
    isCatchingUp(state) ||
    view.shards.some((shard) => shard.availability !== 'writable');
  return isWaiting ? WAITING_SPEED : IDLE_SPEED;
}

/**
 * Whether no client waits, and no message travels between two nodes.
 * @param {View} view
 */
function isQuiet(view) {
  const travels = (/** @type {View['messages'][number]} */ { from, to, dueNs }) =>
    dueNs !== null && nodeAtEnd(view, from) && nodeAtEnd(view, to);
  return (
    !view.messages.some(travels) &&
    view.clients.every(({ pending, attempts }) => !pending || attempts > 1)
  );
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
