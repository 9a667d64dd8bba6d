// Decides when to take a keyframe. keyframes.js stores them. Used by run.js.

import { KEYFRAMES_BYTES_MAX } from './keyframes.js';
import { yieldToMessages } from './messages.js';
import { NO_STOPS } from './stops.js';

/** @import { Engine, PlaybackPosition } from '../types.d.ts' */
/** @import { Keyframes } from './keyframes.js' */

/** Largest share of the wall time that is spent on keyframes. */
const TIME_SHARE = 0.04;
/** Shortest wall time between two keyframes. */
const APART_MS = 250;
/** Shortest wall time between two keyframes at full speed. A seek then takes about as long. */
const FAST_APART_MS = 400;
/** Users notice the delay if taking a keyframe takes longer than this. Such keyframes are further apart. */
const NOTICEABLE_MS = 40;
const NOTICEABLE_APART_MS = 4000;
/** The picture stands still for twice this time when a sentence appears: see `START_S` in pacing.js. */
const LOOK_AHEAD_MS = 200;
/** After a command, no slow keyframe is taken for this long, because another command may follow. */
const UNDISTURBED_MS = 1000;
/** The time budget for packing keyframes between two slices of work. */
const PACKING_MS = 2;
/**
 * While the page is idle, keyframes are added at this interval over the last `IDLE_BACK_NS` of the run. A seek to any
 * moment of the last two virtual minutes then takes a tenth of a second.
 */
const IDLE_APART_NS = 0.7e9;
const IDLE_BACK_NS = 125e9;
/** The length of a slice of idle work. The worker handles messages between slices. */
const IDLE_SLICE_MS = 8;

/** The id of the keyframe that `fillGaps` returns to. The engine's own ids begin at 0. */
const PRESENT = -3;

export class Keyframing {
  /**
   * @param {Engine} engine
   * @param {Keyframes} keyframes
   */
  constructor(engine, keyframes) {
    this.engine = engine;
    this.keyframes = keyframes;
    this.takenAtMs = 0;
    /** How long it takes to take a keyframe: a moving average. */
    this.durationMs = 0;
    /** There are enough keyframes up to `toNs`, as long as the run ends at `headNs`. */
    this.filled = { headNs: 0, toNs: 0 };
  }

  /** Whether a copy of the run can be kept and restored while the picture waits for a new sentence to be noticed. */
  get canLookAhead() {
    return this.durationMs <= LOOK_AHEAD_MS;
  }

  /** Takes a keyframe, and drops others if they need too much memory. */
  take() {
    const start = performance.now();
    this.keyframes.take(this.engine.addKeyframe());
    while (this.keyframes.bytes > KEYFRAMES_BYTES_MAX) {
      const id = this.engine.evictKeyframe();
      if (id === null) break;
      this.keyframes.drop(id);
    }
    this.takenAtMs = performance.now();
    this.durationMs = (this.durationMs + this.takenAtMs - start) / 2;
  }

  /**
   * Takes a keyframe if it is time for one.
   * @param {boolean} isFast whether the run advances at full speed
   * @param {number} lastCommandMs when the user gave the last command
   */
  takeIfDue(isFast, lastCommandMs) {
    this.keyframes.pack(PACKING_MS);
    const now = performance.now();
    const isNoticeable = this.durationMs > NOTICEABLE_MS;
    if (isNoticeable && now - lastCommandMs < UNDISTURBED_MS) return;
    const apart = [APART_MS, this.durationMs / TIME_SHARE];
    if (isFast) apart.push(FAST_APART_MS);
    if (isNoticeable) apart.push(NOTICEABLE_APART_MS);
    if (now - this.takenAtMs > Math.max(...apart)) this.take();
  }

  /**
   * Adds keyframes where they are too far apart, and returns to the present.
   * @param {PlaybackPosition} position the position of the run
   * @param {() => boolean} isInterrupted whether a new call is waiting
   */
  async fillGaps({ timeNs, headNs }, isInterrupted) {
    if (timeNs < headNs) return;
    if (this.filled.headNs !== headNs)
      this.filled = { headNs, toNs: Math.max(0, headNs - IDLE_BACK_NS) };
    if (headNs - this.filled.toNs < IDLE_APART_NS) return;
    const { engine, keyframes } = this;
    keyframes.take(PRESENT);
    const { keyframe, tree } = engine.planSeek(null, { to: 'time', at: this.filled.toNs });
    if (keyframe !== null) {
      keyframes.restore(keyframe);
      engine.resume(tree);
    }
    for (let at = this.filled.toNs; !isInterrupted() && at < headNs; ) {
      const reached = engine.advance({ to: 'time', at }, NO_STOPS, IDLE_SLICE_MS);
      if (reached.timeNs >= at) {
        this.take();
        this.filled.toNs = at;
        at += IDLE_APART_NS;
      }
      keyframes.pack(PACKING_MS);
      await yieldToMessages();
    }
    const present = engine.planSeek(null, { to: 'time', at: headNs });
    keyframes.restore(PRESENT);
    keyframes.drop(PRESENT);
    engine.resume(present.tree);
  }
}
