// The engine for a user's application, which runs in the process that serves this page;
// crates/simulator/src/page/calls.rs answers the calls. Going back in time needs no call, because each response carries
// the new part of the run's film. Only a command in the past reruns the application. Used by module.js.

import { clock } from '../format.js';
import { pageSource } from '../source.js';
import { Film } from './film.js';
import { FilmEngine } from './film-engine.js';
import { NO_STOPS } from './stops.js';

/** @import { Engine, PlaybackPosition, SeekTarget, Simulator, StopConditions } from '../types.d.ts' */
/** @import { FilmPart } from './film.js' */
/** @import { Place } from './film-engine.js' */

const ONLY_FILM =
  'This file only shows what happened. To change the run, start the test with SHOW and its seed.';
const ONLY_SHARDED =
  'This works only with the sharded cluster of ShardScope, not with an application of your own.';
const RECORDED = 'This is a recording, so it cannot be changed.';

/** The calls that do not involve the film, and are forwarded unchanged. */
const CALLS = /** @type {const} */ ([
  'scriptTitle',
  'firstCaption',
  'originOf',
  'lineOfMistake',
  'changePlan',
  'experiments',
  'countermeasures',
  'outcomeWithSeed',
  'measureWithSeed',
  'summaryWithSeed',
  'exportRecording',
  'summarizeReplays',
  'countSlowerReplays',
  'compareReplays',
  'replayStatistics',
  'continueCauseSearch',
  'continueDecisionSearch',
  'startCauseSearch',
  'settings',
  'save',
  'sharedText',
  'scriptToHere',
  'joinLastCommand',
  'renameBranch',
  'removeBranch',
  'compareWithSummary',
  'summary',
  'recording',
  'script',
  'completeScript',
  'replayPlan',
]);

export class RemoteEngine extends FilmEngine {
  constructor() {
    super(new Film());
    /** The film of the run in the process, and the id that the process gave it. */
    this.live = this.place.film;
    this.liveId = 0;
    /** The branches of the run: the film of each, and the one that is shown. */
    /** @type {Map<number, Film>} */
    this.films = new Map();
    this.branch = 0;
    /** The last known position of the process. */
    /** @type {PlaybackPosition | null} */
    this.last = null;
    /** The moment that the process must reach, or has reached, before a command can be applied there. */
    /** @type {Place | null} */
    this.goal = null;
    this.isThere = false;
    this.recordingRead = '';
    /** The time that a rerun has reached while it catches up with the moment on screen. */
    this.reachedNs = 0;
    Object.assign(
      this,
      methods(['versions', 'commands', 'commandReference', 'scenarios'], this.ask.bind(this)),
    );
  }

  /** @returns {Simulator} */
  simulator() {
    return {
      ...methods(CALLS, this.ask.bind(this)),
      ...methods(['startScript', 'openRecording', 'startReplay'], this.#begin.bind(this)),
      ...methods(
        ['submit', 'runScript', 'branchWithoutRest', 'continueWithSeed'],
        this.#change.bind(this),
      ),
      beforeLastCommand: () => this.ask('lastCommandBefore', this.moment),
      compareWithBranch: (branch) => this.ask('compareBranches', this.branch, branch),
      startDecisionSearch: (question) =>
        this.ask('startDecisionSearchIn', this.recordingRead, question),
      // The report has no link, because the page's address works only while the test runs.
      incidentReport: (findings) => this.ask('incidentReport', findings, null),
    };
  }

  /**
   * Calls the process synchronously. Workers are allowed to block, and the rest of this worker expects engine calls to
   * be synchronous.
   * @param {string} name
   * @param {unknown[]} args
   * @returns {any}
   */
  ask(name, ...args) {
    const request = new XMLHttpRequest();
    request.open('POST', new URL('../engine', import.meta.url), false);
    request.setRequestHeader('Content-Type', 'application/json');
    try {
      request.send(JSON.stringify([name, ...args.map((value) => value ?? null)]));
    } catch {
      throw new Error('The test that runs the application has ended. Start it again with SHOW.');
    }
    const answer = JSON.parse(request.responseText || '{"error":"the simulator gave no answer"}');
    if (answer.film) this.#receive(answer.film);
    if (answer.error !== undefined) throw new Error(answer.error);
    return answer.value;
  }

  /** @param {{ id: number, branch: number, part: FilmPart }} film */
  #receive({ id, branch, part }) {
    if (id !== this.liveId) [this.live, this.liveId] = [new Film(), id];
    this.live.add(part);
    this.liveBranch = branch;
  }

  /** Shows the latest moment that the process has reached. */
  #showLive() {
    const { live } = this;
    this.branch = this.liveBranch ?? 0;
    this.films.set(this.branch, live);
    const at = live.frames.length - 1;
    this.place = { film: live, at, timeNs: this.last?.timeNs ?? live.frames[at]?.timeNs ?? 0 };
    this.goal = null;
  }

  /**
   * Makes a call that changes the run, and shows the resulting position.
   * @param {string} name
   * @param {unknown[]} args
   */
  #change(name, ...args) {
    const value = this.ask(name, ...args);
    this.last = this.ask('position');
    this.#showLive();
    return value;
  }

  /**
   * Makes a call that begins another run.
   * @param {string} name
   * @param {unknown[]} args
   */
  #begin(name, ...args) {
    const value = this.ask(name, ...args);
    this.films = new Map();
    this.last = this.ask('position');
    this.#showLive();
    return value;
  }

  /** @param {unknown[]} args */
  start(...args) {
    return this.#begin('start', ...args);
  }

  /** @param {unknown[]} args */
  restart(...args) {
    return this.#begin('restart', ...args);
  }

  /** Whether the process is at the moment on screen. */
  get isAtLive() {
    const { film, at } = this.place;
    return film === this.live && at === film.frames.length - 1;
  }

  get headNs() {
    const { film } = this.place;
    const endNs = film.frames.at(-1)?.timeNs ?? 0;
    return film === this.live ? Math.max(endNs, this.last?.headNs ?? 0) : endNs;
  }

  position() {
    return this.positionAfter(this.last?.stop ?? 'targetReached');
  }

  /**
   * @param {PlaybackPosition['stop']} stop
   * @returns {PlaybackPosition}
   */
  positionAfter(stop) {
    const isRunningScript = this.isAtLive && (this.last?.isRunningScript ?? false);
    return { ...super.positionAfter(stop), isRunningScript };
  }

  /**
   * @param {number | null} [branch]
   * @returns {SeekTarget}
   */
  head(branch = null) {
    const film = branch === null ? this.place.film : this.films.get(branch);
    const end = (film ?? new Film()).moment(-1);
    const timeNs = film === this.live ? Math.max(end.timeNs, this.last?.timeNs ?? 0) : end.timeNs;
    return { to: 'moment', at: { ...end, timeNs } };
  }

  /** @param {number | null} [branch] */
  planSeek(branch = null) {
    const film = branch === null ? undefined : this.films.get(branch);
    if (film && branch !== null) {
      this.branch = branch;
      this.place = { film, at: 0, timeNs: 0 };
    }
    return super.planSeek();
  }

  /**
   * @param {SeekTarget} target
   * @param {StopConditions} stops
   * @param {number} sliceMs
   * @returns {PlaybackPosition}
   */
  advance(target, stops, sliceMs) {
    const stop = this.moveTo(target, stops);
    if (stop) return this.positionAfter(stop);
    // The film ends here, so advance the application itself.
    if (!this.isAtLive && !this.catchUp(sliceMs)) return this.positionAfter('paused');
    this.last = /** @type {PlaybackPosition} */ (
      this.ask('advance', target, stops, Number.isFinite(sliceMs) ? sliceMs : null)
    );
    this.#showLive();
    return this.positionAfter(this.last.stop);
  }

  /**
   * Advances the process towards the moment on screen. Returns whether it has arrived.
   * @param {number} sliceMs
   * @returns {boolean}
   */
  catchUp(sliceMs) {
    if (this.isAtLive) return true;
    const { place } = this;
    const isNew = this.goal?.film !== place.film || this.goal.timeNs !== place.timeNs;
    if (isNew || this.goal?.at !== place.at) {
      [this.goal, this.isThere] = [place, false];
      this.ask('rerun', this.branch);
    }
    if (this.isThere) return true;
    const at = this.moment;
    const reached = this.ask('advance', { to: 'moment', at }, NO_STOPS, sliceMs);
    this.reachedNs = reached.timeNs;
    if (reached.stop === 'paused') return false;
    this.last = reached;
    this.#checkRepetition(place);
    // Not every step has a frame, so the moment on screen may be later than its frame.
    if (place.timeNs > at.timeNs)
      this.last = this.ask('advance', { to: 'time', at: place.timeNs }, NO_STOPS, null);
    this.isThere = true;
    return true;
  }

  /**
   * @param {Place} place what was shown
   * @throws {Error} if the run has taken another course this time
   */
  #checkRepetition({ film, at }) {
    const { live } = this;
    if (film.view(at).digest === live.view(live.frames.length - 1).digest) return;
    const differs = live.marks.find(({ text, timeNs }, i) => {
      const before = film.marks[i];
      return before?.text !== text || before.timeNs !== timeNs;
    });
    const where = differs ? `, from ${clock(differs.timeNs)} on: ${differs.text}` : '';
    this.#showLive();
    throw new Error(
      `The same seed gave a different run this time${where}. Usual reasons are the order of a HashMap, the system's time, and random numbers that do not come from the request's Rng`,
    );
  }

  /** @param {number} event */
  causesOf(event) {
    const known = this.place.film.causes.get(event);
    return known ?? (this.place.film === this.live ? this.ask('causesOf', event) : []);
  }

  /** @returns {ReturnType<Engine['branches']>} */
  branches() {
    /** @type {ReturnType<Engine['branches']>} */
    const branches = this.ask('branches');
    // The process may be on a different branch from the one on screen.
    return branches.map((branch) => ({ ...branch, current: branch.id === this.branch }));
  }

  /**
   * @param {string} recording
   * @returns {{ recording: string, plan: string, experiments: ReturnType<Engine['experiments']>, branch: number }}
   */
  readRecording(recording) {
    this.recordingRead = recording;
    return this.ask('readRecording', recording);
  }

  /**
   * @param {[recording: string, plan: string, from: SeekTarget, seedOffset: number]} args
   * @returns {ReturnType<Engine['outcomeFromHere']>}
   */
  outcomeFrom(...args) {
    return this.ask('outcomeFrom', ...args);
  }
}

/**
 * Methods that pass their name and arguments to `call`. The process declares them as the wasm module does.
 * @template {keyof Engine} Name
 * @param {readonly Name[]} names
 * @param {(name: string, ...args: unknown[]) => unknown} call
 */
function methods(names, call) {
  return /** @type {Pick<Engine, Name>} */ (
    Object.fromEntries(names.map((name) => [name, call.bind(null, name)]))
  );
}

/**
 * The process that serves this page.
 * @returns {import('./source.js').Source}
 */
export function openProcess() {
  const process = new RemoteEngine();
  const opening = () => process.ask('opening');
  return {
    playback: process,
    simulator: process.simulator(),
    process,
    opening,
    refusal: ONLY_SHARDED,
  };
}

/**
 * A film that is embedded in this page.
 * @param {Film} film
 * @returns {import('./source.js').Source}
 */
export function openFilm(film) {
  const at = Number(document.getElementById('film')?.getAttribute('data-opens-at-ns'));
  const refusal = pageSource().isSimulated ? ONLY_FILM : RECORDED;
  return { playback: new FilmEngine(film), opening: () => [{ to: 'time', at }], refusal };
}
