// Advances a run while it plays, at the chosen speed or as fast as the machine can. Used by host.js.

import { sentenceOf } from '../format.js';
import { identityOf } from '../model/headline.js';
import { yieldToMessages } from './messages.js';
import { awaitsFigures, FIGURES_NS, NO_STOPS } from './stops.js';

/** @import { Run } from './run.js' */

/** How long the run advances before the worker handles messages from the page. */
const SLICE_MS = 8;
/** The longest delay that the run catches up on. A tab that was suspended must not jump ahead. */
const CATCH_UP_MS = 100;
/** The page reports a lag that lasts longer than this. */
const LAG_SHOWN_MS = 600;
/** If the page has not polled for this long, it is hidden, and the run stops advancing. */
const UNSEEN_MS = 1000;
/** If the page has not polled for this long, the run advances by itself. */
const TICK_MS = 40;
/** A lagging run pauses this long after a command, so that the page can show the effect of the command. */
const COMMAND_SHOWN_MS = 100;
/** Above this speed, fewer keyframes are taken, because the engine has no time to spare. */
const FULL_SPEED = 10;
/** While a sentence is read, the run advances by at most this much: about one write. */
const READING_NS = 12e6;
/** A skip ends after this time, even without a new sentence. */
const SKIP_MAX_NS = 4e9;
/** Playback gives up on a phase, an answer or a sentence after this time. The slowest wait, for a repair, takes 30 s. */
const WAIT_MAX_NS = 60e9;
const LAST_PHASE = 4;

export class Player {
  /**
   * @param {Run} run
   * @param {(work: () => void) => void} guard runs work that may panic
   */
  constructor(run, guard) {
    this.run = run;
    this.guard = guard;
    this.isPlaying = false;
    this.stopsAtPhaseEnd = false;
    this.stopsAtAnswer = false;
    this.stopsAtEvents = false;
    /** Whether the run plays to a stop of a lesson. Nothing else stops it then. */
    this.isToStop = false;
    /** If the run stops at the next sentence, the ids of the earlier ones. */
    /** @type {string[] | null} */
    this.earlierCaptions = null;
    /** The last sentence at which the run has waited for the reader. It does not stop there again. */
    this.awaited = '';
    /** Whether the run has such sentences. Others play without a view of each step. */
    this.mayAwaitReader = false;
    /** Whether the run has stopped at an event since the last poll. */
    this.hasUnseenEvent = false;
    /** The virtual time at which the run stops, after the first or the last phase or a sentence; 0 if it does not. */
    this.endNs = 0;
    /** The virtual time at which it stops waiting for any of these. */
    this.deadlineNs = Number.POSITIVE_INFINITY;
    /** Virtual seconds per real second. */
    this.speed = 0;
    /** The time that the run must not pass: its sentence is still being read, or the page may pause there. */
    this.limitNs = Number.POSITIVE_INFINITY;
    /** The headline for which the page has chosen the speed. */
    this.polledHeadline = '';
    /** The sentence that the user wants to skip, and the time at which that ends anyway. */
    this.skip = { headline: '', untilNs: 0 };
    /** The last sentence for which the player has looked ahead, and until when that stays. */
    /** @type {{ headline: string, untilNs: number | null }} */
    this.ahead = { headline: '', untilNs: null };
    /** How far the run was behind when it last reached `reachedNs`, in virtual time. */
    this.owedNs = 0;
    this.reachedNs = 0;
    /** The start of the current lag; 0 if the run does not lag. */
    this.laggingSinceMs = 0;
    this.lastSliceMs = 0;
    this.lastPollMs = 0;
    this.isTicking = false;
    /** The reason why a script stopped, until the reporter has sent it; otherwise ''. */
    this.scriptError = '';
  }

  /**
   * @param {import('../types.d.ts').PlaybackEnd} end
   * @param {boolean} stopsAtSentence
   * @param {number} untilNs a stop of a lesson, which replaces these two; 0 for none
   */
  play(end, stopsAtSentence, untilNs) {
    this.earlierCaptions = stopsAtSentence ? this.run.captions().map(({ id }) => id) : null;
    this.isToStop = untilNs > 0;
    this.mayAwaitReader = !this.isToStop && Boolean(this.run.commentary()?.holdsTimers);
    if (!this.isPlaying) {
      this.lastSliceMs = performance.now();
      this.owedNs = 0;
      this.awaited = this.#decisiveSentence() || this.awaited;
    }
    // The next poll says how far this playback may go.
    [this.limitNs, this.skip.untilNs, this.ahead.headline] = [0, 0, ''];
    this.isPlaying = true;
    this.stopsAtPhaseEnd = end === 'phaseEnd';
    this.stopsAtAnswer = end === 'answer';
    const waits = end !== 'pause' || stopsAtSentence;
    this.deadlineNs = waits ? this.run.position.timeNs + WAIT_MAX_NS : Number.POSITIVE_INFINITY;
    this.endNs = untilNs;
  }

  pause() {
    this.isPlaying = false;
    this.endNs = 0;
  }

  /**
   * Advances the run to the time that it should have reached. The page calls this once a frame.
   * @param {number} speed
   * @param {boolean} stopsAtEvents whether to stop at each event that the page shows, so that it can slow down there
   * @param {number} limitNs
   */
  poll(speed, stopsAtEvents, limitNs) {
    this.speed = speed;
    this.limitNs = limitNs;
    this.stopsAtEvents = stopsAtEvents && !this.isToStop;
    this.lastPollMs = performance.now();
    if (this.stopsAtEvents && !this.hasUnseenEvent) this.polledHeadline = this.#headline();
    if (this.isPlaying && !this.isTicking) {
      this.isTicking = true;
      setTimeout(() => this.#tick(), TICK_MS);
    }
    if (!this.hasUnseenEvent) this.#advance();
    this.hasUnseenEvent = false;
  }

  skipSentence() {
    this.skip = {
      headline: this.#headline(),
      untilNs: this.run.position.timeNs + SKIP_MAX_NS,
    };
  }

  /** Up to when the run can advance while its headline is read; `null` if that is unknown. */
  nextSentenceNs() {
    const { run } = this;
    const newest =
      this.isPlaying && this.stopsAtEvents ? run.commentary()?.steps.at(-1) : undefined;
    const { timeNs } = run.position;
    if (!newest || newest.holdsNs === null || Math.abs(newest.holdsNs - timeNs) > 2 * READING_NS)
      return null;
    const headline = `${identityOf(newest)} ${newest.holdsNs} ${run.lastCommandMs}`;
    if (headline !== this.ahead.headline)
      this.ahead = {
        headline,
        untilNs: run.lookAhead(Math.max(timeNs, newest.holdsNs) + READING_NS),
      };
    return this.ahead.untilNs;
  }

  /** Whether the machine has been unable to keep up with the chosen speed for a while. */
  get isLagging() {
    const since = this.laggingSinceMs;
    return this.isPlaying && since > 0 && performance.now() - since > LAG_SHOWN_MS;
  }

  #advance() {
    if (!this.isPlaying || this.#leavesTimeToPage()) return;
    const { run } = this;
    const now = performance.now();
    const { timeNs } = run.position;
    // After a seek, there is nothing to catch up on.
    if (timeNs !== this.reachedNs) this.owedNs = 0;
    const elapsedNs = (now - this.lastSliceMs) * 1e6 * this.speed;
    this.lastSliceMs = now;
    let dueNs = timeNs + Math.min(CATCH_UP_MS * 1e6 * this.speed, this.owedNs + elapsedNs);
    dueNs = Math.min(dueNs, Math.max(timeNs, this.limitNs));
    if (this.skip.untilNs > timeNs && this.skip.headline !== this.#headline())
      this.skip.untilNs = 0;
    const skips = this.skip.untilNs > timeNs;
    if (skips) dueNs = this.skip.untilNs;
    if (this.endNs > 0) dueNs = Math.min(dueNs, this.endNs);
    try {
      this.#advanceTo(Math.floor(dueNs), now + SLICE_MS, skips);
    } catch (error) {
      this.isPlaying = false;
      if (error instanceof WebAssembly.RuntimeError) throw error;
      const sentence = sentenceOf(error);
      this.scriptError = sentence.charAt(0).toUpperCase() + sentence.slice(1);
      run.refresh();
      return;
    }
    const { stop } = run.position;
    this.reachedNs = run.position.timeNs;
    this.laggingSinceMs = stop === 'paused' && !skips ? this.laggingSinceMs || now : 0;
    this.owedNs =
      !skips && (stop === 'targetReached' || stop === 'paused')
        ? Math.max(0, dueNs - this.reachedNs)
        : 0;
    run.keyframing?.takeIfDue(this.speed > FULL_SPEED, run.lastCommandMs);
  }

  /**
   * Advances to a time, or to an event that the page must show.
   * @param {number} at
   * @param {number} deadlineMs
   * @param {boolean} skips
   */
  #advanceTo(at, deadlineMs, skips) {
    const { run } = this;
    const atEvents =
      this.mayAwaitReader ||
      skips ||
      this.stopsAtEvents ||
      this.stopsAtAnswer ||
      this.earlierCaptions !== null;
    const stops = { atPhaseEnd: this.stopsAtPhaseEnd, atFindings: true, atEvents };
    const headline = () => {
      const newest = run.commentary()?.steps.at(-1);
      return `${identityOf(newest)} ${newest?.holdsNs}`;
    };
    const before = atEvents && run.commentary()?.isNarrated ? headline() : null;
    const isUntold = () => run.position.stop === 'event' && headline() === before;
    do {
      run.advance({ to: 'time', at }, stops, SLICE_MS);
      this.#stopIfDone();
      this.#stopAtSentence();
    } while (this.isPlaying && isUntold() && performance.now() < deadlineMs);
  }

  /** Never passes the picture: to go back would leave a future behind, and the next command would open a branch. */
  #stopAtSentence() {
    const { run, earlierCaptions } = this;
    const isDecisive = ![this.awaited, ''].includes(this.#decisiveSentence());
    const headline = (earlierCaptions || isDecisive) && run.captions().at(-1);
    if (!headline || (!isDecisive && earlierCaptions?.includes(headline.id))) return;
    const { timeNs } = run.position;
    const { holdsNs = timeNs, shownNs } = headline;
    this.endNs = holdsNs ?? 0;
    if (holdsNs === null) return;
    // At a slow speed, the second in which figures are measured would take minutes.
    const skips = holdsNs - timeNs >= FIGURES_NS && !run.position.isRunningScript;
    if (holdsNs > timeNs && !skips) return;
    const at = Math.max(holdsNs, (shownNs ?? 0) + 1);
    if (at > timeNs) run.advance({ to: 'time', at }, NO_STOPS, Number.POSITIVE_INFINITY);
    this.pause();
  }

  /** Identifies the headline if it awaits the reader; otherwise ''. After an undo, its id can come again. */
  #decisiveSentence() {
    if (!this.mayAwaitReader) return '';
    const headline = this.run.captions().at(-1);
    return headline?.awaitsReader ? `${headline.id} ${this.run.lastCommandMs}` : '';
  }

  #stopIfDone() {
    const { stop, timeNs } = this.run.position;
    if (this.isToStop) {
      if (timeNs >= this.endNs) this.pause();
      return;
    }
    // The user does not see the first phase as a script, so Play continues after it, as after the other phases.
    const endsOpening = stop === 'scriptEnd' && timeNs === this.run.openingEndNs;
    if (endsOpening && !this.stopsAtPhaseEnd) return;
    if (stop === 'phaseEnd' || stop === 'scriptEnd' || stop === 'filmEnd') this.isPlaying = false;
    // Without a rule, the checkers object long before a client notices anything.
    if (stop === 'violation' && !this.run.commentary()?.ruleOff) this.isPlaying = false;
    if (this.stopsAtAnswer && !this.run.commentary()?.owesAnswer) {
      // The figures show what a move has gained only a second later.
      const newest = this.run.captions().at(-1);
      if (newest?.holdsNs && (awaitsFigures(newest) || newest.awaitsReader))
        this.endNs = newest.holdsNs;
      else this.isPlaying = false;
    }
    if (endsOpening || (stop === 'phaseEnd' && this.run.view().phase.completed === LAST_PHASE)) {
      this.isPlaying = true;
      this.stopsAtPhaseEnd = false;
      this.endNs = timeNs + FIGURES_NS;
    }
    if ((this.endNs > 0 && timeNs >= this.endNs) || timeNs >= this.deadlineNs) this.pause();
  }

  /** Advances the run between polls while the page is visible. */
  #tick() {
    const isSeen = performance.now() - this.lastPollMs < UNSEEN_MS;
    this.isTicking = this.isPlaying && !this.run.isSeeking && isSeen;
    if (!this.isTicking) return;
    const isLate = this.laggingSinceMs > 0 && !this.#leavesTimeToPage();
    // Only a poll continues after an event or a new headline. Otherwise a late frame would skip captions.
    const isAtEvent = () =>
      this.stopsAtEvents &&
      (this.run.position.stop === 'event' || this.#headline() !== this.polledHeadline);
    if (!isAtEvent() && (isLate || performance.now() - this.lastSliceMs > TICK_MS)) {
      this.guard(() => this.#advance());
      this.hasUnseenEvent = isAtEvent();
    }
    if (isLate) yieldToMessages().then(() => this.#tick());
    else setTimeout(() => this.#tick(), TICK_MS);
  }

  #headline() {
    return identityOf(this.run.captions().at(-1));
  }

  #leavesTimeToPage() {
    const sinceCommandMs = performance.now() - this.run.lastCommandMs;
    return this.laggingSinceMs > 0 && sinceCommandMs < COMMAND_SHOWN_MS;
  }
}
