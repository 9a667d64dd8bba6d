// Plays, pauses and seeks, and decides when playback ends.

import { EFFECT_CHECK_NS, hasShownEffect } from '../model/effect.js';
import { endOfPlayNs } from '../model/lesson.js';
import { NEWEST_CAPTION } from '../state.js';

/** @import { PlaybackEnd } from '../types.d.ts' */
/** @import { ActionQueue } from './queue.js' */
/** @import { Waiting } from './waiting.js' */

/**
 * What ends playback. The worker knows all but `effect`: the effect of all commands since that time has been shown.
 * The run waits at `checkNs` until the page has decided that.
 * @typedef {{ until: PlaybackEnd } | { until: 'effect', fromNs: number, checkNs: number }} End
 */

/** @type {[End, End, End, End]} */
export const [ENDLESS, TO_STOP, TO_PHASE_END, TO_ANSWER] = [
  { until: 'pause' },
  { until: 'pause' },
  { until: 'phaseEnd' },
  { until: 'answer' },
];

export class Playback {
  /**
   * @param {ActionQueue} queue
   * @param {Waiting} waiting
   */
  constructor(queue, waiting) {
    this.queue = queue;
    this.store = queue.store;
    this.client = queue.client;
    this.waiting = waiting;
    /** @type {End | null} `null` after a pause */
    this.end = null;
    /** Called after each view, while one click plays several phases. A pause, or any other playback, removes it. */
    /** @type {(() => Promise<unknown>) | null} */
    this.followUp = null;
    /** The serial number of the latest seek request. Only that one takes effect. */
    this.lastSeek = 0;
  }

  /** @returns {End} */
  toEffect() {
    const fromNs = this.store.state.view?.timeNs ?? 0;
    return { until: 'effect', fromNs, checkNs: fromNs + EFFECT_CHECK_NS };
  }

  /**
   * Requests the next view. While the run plays, loop.js calls this once a frame.
   * @param {number} limitNs the run must not pass this time yet
   */
  async poll(limitNs = Number.POSITIVE_INFINITY) {
    const { store, queue } = this;
    if (queue.isPolling) return;
    queue.isPolling = true;
    try {
      const { speed, chosenSpeed } = store.state;
      const stopsAtEvents = chosenSpeed === 0;
      const endNs = this.end?.until === 'effect' ? Math.min(limitNs, this.end.checkNs) : limitNs;
      store.receive(await this.client.call('poll', speed, stopsAtEvents, endNs), true);
      await queue.add(() => this.#checkEnd());
    } catch (error) {
      // The next frame would fail in the same way.
      store.set({ playing: false });
      queue.showProblem(error);
    } finally {
      queue.isPolling = false;
    }
  }

  async #checkEnd() {
    const [{ view }, { end }] = [this.store.state, this];
    if (!view) return;
    if (end?.until === 'effect' && view.timeNs >= end.checkNs) {
      end.checkNs = view.timeNs + EFFECT_CHECK_NS;
      if (hasShownEffect(this.store.state, end.fromNs)) await this.pauseNow();
    }
    await this.followUp?.();
    if (end) this.waiting.begin();
  }

  /** Keeps the playing run at its time until the next poll. */
  rest() {
    const { playing, chosenSpeed } = this.store.state;
    if (playing)
      this.queue.show(this.client.call('poll', 0, chosenSpeed === 0, Number.POSITIVE_INFINITY));
  }

  /** Goes on to the next sentence at once, and keeps playing. */
  skipSentence() {
    return this.queue.addToThisRun(() => this.client.call('skipSentence'));
  }

  play() {
    return this.queue.add(() => {
      this.store.set({ hasReadOn: true });
      return this.playNow(ENDLESS, false, endOfPlayNs(this.store.state));
    });
  }

  /** @param {number} timeNs a stop of the lesson */
  playTo(timeNs) {
    return this.queue.addToThisRun(() => this.playNow(TO_STOP, false, timeNs));
  }

  /** Plays until the effect of the earlier commands has been shown. */
  playEffect() {
    return this.queue.add(() => this.playNow(this.toEffect()));
  }

  /** Plays until the narrator has told the result of the earlier commands. */
  playToAnswer() {
    return this.queue.add(() => this.playNow(TO_ANSWER));
  }

  /**
   * Plays the script, or the effect of the earlier commands, but only up to the next sentence.
   * @param {'script' | 'effect'} what
   */
  playToSentence(what) {
    return this.queue.add(async () => {
      await this.pauseNow();
      await this.playNow(what === 'script' ? ENDLESS : this.toEffect(), true);
    });
  }

  pause() {
    return this.queue.add(() => this.pauseNow());
  }

  toggle() {
    const { playing, isServing } = this.store.state;
    return playing || isServing ? this.pause() : this.play();
  }

  /** @param {1 | -1} direction */
  step(direction) {
    return this.queue.add(async () => {
      await this.pauseNow();
      this.store.set({ caption: NEWEST_CAPTION, problem: '' });
      await this.queue.show(this.client.call(direction > 0 ? 'stepForward' : 'stepBack'));
    });
  }

  /**
   * Pauses, and seeks to another time in this run. Of several calls during a seek, only the last one takes effect.
   * @param {number} timeNs
   * @param {boolean} [goesOn] whether the run may continue to a time that it has not reached yet
   */
  seek(timeNs, goesOn = false) {
    this.lastSeek += 1;
    const seek = this.lastSeek;
    return this.queue.addToThisRun(async () => {
      if (seek === this.lastSeek) await this.seekNow(timeNs, goesOn);
    });
  }

  /**
   * Seeks the moment of an event, and shows its causes.
   * @param {number} seq
   */
  explain(seq) {
    return this.queue.addToThisRun(async () => {
      await this.pauseNow();
      const answer = this.client.call('explain', seq);
      if (await this.queue.show(answer.then(({ report }) => report)))
        this.store.set({ explained: { seq, causes: (await answer).causes } });
    });
  }

  /**
   * @param {End} end
   * @param {boolean} [stopsAtSentence]
   * @param {number} [untilNs] a stop of a lesson
   */
  async playNow(end, stopsAtSentence = false, untilNs = 0) {
    this.end = end;
    const until = end.until === 'effect' ? 'pause' : end.until;
    if (until !== 'phaseEnd') this.followUp = null;
    this.store.set({ caption: NEWEST_CAPTION, isWaiting: false, willPause: end !== ENDLESS });
    this.store.receive(await this.client.call('play', until, stopsAtSentence, untilNs));
  }

  /** Forgets what the run was playing for. */
  reset() {
    [this.followUp, this.end] = [null, null];
  }

  async pauseNow() {
    this.reset();
    this.store.set({ isWaiting: false });
    if (this.store.state.playing) this.store.receive(await this.client.call('pause'));
  }

  /**
   * @param {number} timeNs
   * @param {boolean} [goesOn] see `seek`
   */
  async seekNow(timeNs, goesOn = false) {
    await this.pauseNow();
    await this.queue.show(this.client.call('seek', timeNs, goesOn));
  }
}
