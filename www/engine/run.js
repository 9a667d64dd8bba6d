// The run that the engine simulates: its position, its view, and seeking. Each run has its own `Run`. Used by host.js, player.js and
// reporter.js.

import { identityOf, shownCaptions } from '../model/headline.js';
import { Keyframing } from './keyframing.js';
import { send, yieldToMessages } from './messages.js';
import { required } from './source.js';
import { FIGURES_NS, NO_STOPS } from './stops.js';

/** @import { Article, Bookmark, Command, Commentary, Moment, Reading, SeekTarget, StopConditions, View } from '../types.d.ts' */
/** @import { Source } from './source.js' */

/** How long a seek works before it handles messages from the page. */
const SEEK_SLICE_MS = 100;
/** A seek to a step takes a keyframe this many steps before it, because users often step back several times. */
const STEPS_BEFORE = 100;
/** A seek that has to simulate more than this takes long enough to notice. */
const SLOW_SEEK_NS = 3e9;
/** A run with several shards opens this long after its start, when they have elected their leaders. */
const FIRST_LEADERS_NS = 100e6;
/** How long a replay continues after its last command: see `RUN_ON` in lib/engine/src/replay/plan.rs. */
const REPLAY_REST_NS = 5e9;
/** A replay whose script gives no command for this long waits for something that will not come. */
const REPLAY_PATIENCE_NS = 120e9;
/** While the page waits for a click, keyframes are this far apart. */
const SERVED_APART_NS = 200e6;
/** Later than any event. */
const END_NS = Number.MAX_SAFE_INTEGER;

/** The ids of keyframes that the engine does not manage. The engine's own ids begin at 0. */
const BEFORE_NEXT_RUN = -1;
const REPLAY_ORIGIN = -2;

let lastRunId = 0;

export class Run {
  /**
   * @param {Source} source holds one run at a time
   * @param {boolean} showsLogs whether the view contains the logs
   * @param {() => void} start starts this run in the engine
   * @param {Article | null} article that of its lesson, if it is known
   * @throws {Error} if `start` does; the engine then keeps the previous run
   */
  constructor(source, showsLogs, start, article) {
    const { playback, wasm } = source;
    start();
    lastRunId += 1;
    this.id = lastRunId;
    this.source = source;
    this.playback = playback;
    /** A film needs no keyframes. */
    this.keyframing = wasm && new Keyframing(wasm.engine, wasm.createKeyframes());
    this.keyframes = this.keyframing?.keyframes;
    this.showsLogs = showsLogs;
    this.position = playback.position();
    /** The view at this position; null until it is needed. */
    /** @type {View | null} */
    this.cachedView = null;
    /** The commentary that came with that view. */
    /** @type {Commentary | null} */
    this.cachedCommentary = null;
    /** @type {Reading} */
    this.reading = { waitingSinceNs: null };
    this.seed = this.view().seed;
    /** The recording up to the last command, to reproduce a panic. It includes a command that is being applied. */
    this.recording = wasm?.engine.recording(false) ?? '';
    this.lastCommandMs = 0;
    /** When the page's own first script ends; `null` if the run has none. */
    /** @type {number | null} */
    this.openingEndNs = null;
    this.isSeeking = false;
    this.isCancelled = false;
    /** The moment of the keyframe `REPLAY_ORIGIN`. */
    /** @type {SeekTarget | null} */
    this.replayOrigin = null;
    this.keyframing?.take();
    // Playing the lesson needs memory, which must not stay in later keyframes.
    const isLesson = wasm && this.commentary()?.lesson;
    this.article = article ?? (isLesson ? this.inCopy(() => wasm.engine.article()) : null);
  }

  /**
   * Where a lesson opens.
   * @returns {SeekTarget | null}
   */
  firstStop() {
    const run = this.commentary()?.lesson?.run;
    const stop = this.article?.sections.find((it) => it.run === run && it.stop)?.stop;
    return stop ? { to: 'time', at: stop.atNs } : null;
  }

  /** @returns {Moment} */
  get moment() {
    const { fired, timeNs, commands, steps, event } = this.position;
    return { fired, timeNs, commands, steps, event };
  }

  get branch() {
    return this.playback.branches().find(({ current }) => current)?.id ?? 0;
  }

  /** The reader's branches as text; `null` for a film. */
  save() {
    if (!this.source.simulator) return null;
    const [text, isUnchanged] = this.source.simulator.save();
    return { text, isUnchanged };
  }

  /**
   * The bookmark of this moment. The page adds what the reader has selected and answered.
   * @returns {Bookmark}
   */
  bookmark() {
    const { openingEndNs } = this;
    const { waitingSinceNs } = this.reading;
    const ofPage = { selection: null, sentence: null, cutKey: null };
    const ofLesson = { answers: null, guess: null, section: null };
    return {
      at: this.moment,
      reader: { ...ofPage, ...ofLesson, waitingSinceNs, openingEndNs },
    };
  }

  view() {
    const { wasm } = this.source;
    if (wasm && !this.cachedView)
      [this.cachedView, this.cachedCommentary] = wasm.engine.narratedView(
        this.showsLogs,
        this.reading,
      );
    this.cachedView ??= this.playback.view(this.showsLogs);
    return this.cachedView;
  }

  sceneDetails() {
    return this.source.wasm?.engine.sceneDetails() ?? null;
  }

  scriptWarning() {
    // The reader of a lesson has not seen its script, and the headline says what is stuck.
    if (this.commentary()?.lesson) return '';
    return this.source.wasm?.engine.scriptWarning() ?? '';
  }

  commentary() {
    if (this.source.wasm) this.view();
    return this.cachedCommentary;
  }

  /** The captions so far. The last one is the headline. */
  captions() {
    return shownCaptions({ view: this.view(), commentary: this.commentary() });
  }

  /** @param {boolean} on */
  showLogs(on) {
    this.showsLogs = on;
    this.cachedView = null;
  }

  /**
   * Advances towards a target for at most `sliceMs`.
   * @param {SeekTarget} target ahead on this branch
   * @param {StopConditions} stops
   * @param {number} sliceMs
   */
  advance(target, stops, sliceMs) {
    this.reading.waitingSinceNs = null;
    this.#moveTo(this.playback.advance(target, stops, sliceMs));
    return this.position;
  }

  /** @param {number} byNs how far the run advances while the page waits for a click */
  serve(byNs) {
    const { timeNs } = this.position;
    const [at, sinceNs] = [timeNs + Math.ceil(byNs), this.reading.waitingSinceNs ?? timeNs];
    this.advance({ to: 'time', at }, { ...NO_STOPS, atFindings: true }, SEEK_SLICE_MS);
    this.reading.waitingSinceNs = sinceNs;
    if (Math.floor(at / SERVED_APART_NS) > Math.floor(timeNs / SERVED_APART_NS))
      this.keyframing?.takeIfDue(false, 0);
  }

  /**
   * Runs ahead in a copy, up to the next sentence or the end of playback, and returns that time.
   * @param {number} latestNs
   * @returns {number | null} `null` if a copy would take too long
   */
  lookAhead(latestNs) {
    const { wasm } = this.source;
    if (!wasm || !this.keyframing?.canLookAhead) return null;
    const headline = () => identityOf(wasm.engine.commentary().steps.at(-1));
    const [before, stops] = [headline(), { atPhaseEnd: true, atFindings: true, atEvents: true }];
    const start = this.position;
    this.keep();
    let position;
    try {
      do position = this.playback.advance({ to: 'time', at: latestNs }, stops, null);
      while (position.stop === 'event' && headline() === before);
    } catch (error) {
      // The run itself will report a refused command.
      if (error instanceof WebAssembly.RuntimeError) throw error;
    }
    this.#restore(BEFORE_NEXT_RUN);
    this.dropKept();
    // The player still needs to know why the run has stopped here.
    this.position = start;
    return position?.timeNs ?? null;
  }

  /** Reads the position after a call that may have changed it. */
  refresh() {
    this.#moveTo(this.playback.position());
  }

  /**
   * Brings the engine to the moment on screen, if that moment has only been shown from the film.
   * @throws {Error} as `seek`
   */
  async catchUp() {
    const { process } = this.source;
    if (!process) return;
    await this.#whileSeeking(async () => {
      while (!process.catchUp(SEEK_SLICE_MS)) await this.#yield(process.reachedNs);
    });
    this.refresh();
  }

  /** @param {Command} command */
  submit(command) {
    const before = this.recording;
    this.recording = this.source.wasm?.engine.recordingWith(command) ?? '';
    try {
      required(this.source, 'simulator').submit(command);
    } catch (error) {
      if (!(error instanceof WebAssembly.RuntimeError)) this.recording = before;
      throw error;
    }
    this.reading.waitingSinceNs = null;
    this.refresh();
    this.cachedView = null;
    this.lastCommandMs = performance.now();
  }

  /** Runs to the first view: after phase 1, or else after the first elections of several shards. */
  showFirstView() {
    const forever = Number.POSITIVE_INFINITY;
    const { engine } = this.source.wasm ?? {};
    if (!engine?.hasPhases()) {
      const { scenario, shards } = this.view();
      if (!scenario && shards.length > 1)
        this.advance({ to: 'time', at: FIRST_LEADERS_NS }, NO_STOPS, forever);
      return;
    }
    engine.runScript('phase 1');
    this.finishScript();
    this.openingEndNs = this.position.timeNs;
    this.advance({ to: 'time', at: this.position.timeNs + FIGURES_NS }, NO_STOPS, forever);
    this.cachedView = null;
    this.keyframing?.take();
  }

  /** Advances to the end of the script, or to a violation. */
  finishScript() {
    const stops = { ...NO_STOPS, atFindings: true };
    this.advance({ to: 'time', at: END_NS }, stops, Number.POSITIVE_INFINITY);
  }

  /**
   * Goes to a later or an earlier moment.
   * @param {SeekTarget} target
   * @param {number | null} [branch] null for the current branch
   * @param {() => void} [showStart] called at the moment from which a long way to a time begins
   * @throws {Error} if the user cancels the seek; the run then stays at the moment that it has reached
   */
  seek(target, branch = null, showStart = undefined) {
    return this.#whileSeeking(async () => {
      const { keyframe, tree } = this.playback.planSeek(branch, target);
      if (keyframe !== null) {
        this.keyframes?.restore(keyframe);
        this.source.wasm?.engine.resume(tree);
        this.refresh();
      }
      if (
        keyframe !== null &&
        target.to === 'time' &&
        target.at > this.position.timeNs + SLOW_SEEK_NS
      ) {
        this.cachedView = null;
        showStart?.();
      }
      if (target.to === 'steps' && target.at > this.position.steps + 2 * STEPS_BEFORE) {
        await this.#advanceTo({ to: 'steps', at: target.at - STEPS_BEFORE });
        this.keyframing?.take();
      }
      await this.#advanceTo(target);
    });
  }

  /**
   * Advances to `REPLAY_REST_NS` after the end of the script.
   * @throws {Error} as `seek`
   */
  finishReplay() {
    return this.#whileSeeking(async () => {
      const stops = { ...NO_STOPS, atFindings: true };
      for (
        let commands = -1;
        this.position.isRunningScript && this.position.commands > commands;
      ) {
        ({ commands } = this.position);
        const at = this.position.timeNs + REPLAY_PATIENCE_NS;
        do await this.#advanceTo({ to: 'time', at }, stops);
        while (this.position.stop === 'violation');
      }
      await this.#advanceTo({ to: 'time', at: this.position.timeNs + REPLAY_REST_NS });
    });
  }

  cancelSeek() {
    this.isCancelled = true;
  }

  /** Seeks the moment from which replays start. A keyframe makes this fast from the second call on. */
  async seekReplayOrigin(/** @type {SeekTarget} */ target) {
    if (this.replayOrigin) this.#restore(REPLAY_ORIGIN);
    if (JSON.stringify(this.replayOrigin) === JSON.stringify(target)) return;
    await this.seek(target);
    this.keyframes?.take(REPLAY_ORIGIN);
    this.keyframes?.unpack(REPLAY_ORIGIN);
    this.replayOrigin = target;
  }

  /**
   * Runs work that changes the engine, and then returns to this moment.
   * @template T
   * @param {() => T} work
   */
  inCopy(work) {
    this.keep();
    try {
      return work();
    } finally {
      this.restoreKept();
      this.dropKept();
    }
  }

  /** Saves this run while the engine looks ahead, or tries to open another one. */
  keep() {
    this.keyframes?.take(BEFORE_NEXT_RUN);
  }

  /** Returns to this run after `keep`. */
  restoreKept() {
    this.#restore(BEFORE_NEXT_RUN);
    this.cachedView = null;
  }

  dropKept() {
    this.keyframes?.drop(BEFORE_NEXT_RUN);
  }

  /** @param {number} keyframe */
  #restore(keyframe) {
    this.keyframes?.restore(keyframe);
    this.refresh();
  }

  /** @param {import('../types.d.ts').PlaybackPosition} position */
  #moveTo(position) {
    const { fired, timeNs, isRunningScript } = this.position;
    // A script can also submit commands between two steps.
    if (position.fired !== fired || position.timeNs !== timeNs || isRunningScript)
      this.cachedView = null;
    this.position = position;
  }

  /** @param {() => Promise<void>} work */
  async #whileSeeking(work) {
    this.isSeeking = true;
    this.isCancelled = false;
    try {
      await work();
    } finally {
      this.isSeeking = false;
      this.cachedView = null;
    }
  }

  /**
   * @param {SeekTarget} target ahead on this branch
   * @param {StopConditions} [stops]
   */
  async #advanceTo(target, stops = NO_STOPS) {
    while (this.advance(target, stops, SEEK_SLICE_MS).stop === 'paused') {
      this.keyframing?.takeIfDue(true, this.lastCommandMs);
      await this.#yield(this.position.timeNs);
    }
  }

  /** @param {number} timeNs what the seek has reached */
  async #yield(timeNs) {
    send({ type: 'seeking', timeNs });
    await yieldToMessages();
    if (this.isCancelled) throw new Error('Cancelled.');
  }
}
