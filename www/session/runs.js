// Replaces the run on screen by another one, and saves it.

import { clock } from '../format.js';
import { isOfCourse } from '../model/lesson.js';
import { savedRunOf, stateFor } from '../model/saved-run.js';
import { ENDLESS } from './playback.js';

/** @import { Answer, Calls, Load, Opening, Report, SavedRun, State } from '../types.d.ts' */
/** @import { Playback } from './playback.js' */
/** @import { ActionQueue } from './queue.js' */
/** @import { Waiting } from './waiting.js' */

/** The page chooses the moment at which the run opens. */
/** @type {Opening} */
const FIRST_VIEW = { at: null };

export class Runs {
  /**
   * @param {ActionQueue} queue
   * @param {Playback} playback
   * @param {Waiting} waiting
   */
  constructor(queue, playback, waiting) {
    this.queue = queue;
    this.store = queue.store;
    this.client = queue.client;
    this.playback = playback;
    this.waiting = waiting;
    /** How many requests to open another run are pending. */
    this.openings = 0;
    /** Gets the run that another one has just replaced. */
    /** @type {(left: SavedRun | null) => void} */
    this.onReplaced = () => {};
  }

  /**
   * @param {string} seed
   * @param {number} [shards] the number of shards at the start
   * @param {Opening} [opening]
   */
  start(seed, shards = 0, opening = FIRST_VIEW) {
    const how = { startOptions: { scenario: '', shards, script: '' }, waits: !opening.at, opening };
    return this.#replace(how, 'start', seed, null, shards || null, opening);
  }

  /**
   * Shows the default run before the engine has loaded. The reader's actions wait until the engine has taken over.
   * @param {Report} report what the engine will say about this seed
   * @param {string} seed
   */
  startFrom(report, seed) {
    const { store } = this;
    store.receive(report);
    store.set({ startOptions: { scenario: '', shards: 0, script: '' } });
    this.waiting.begin();
    this.queue.last = this.queue.show(this.client.call('start', seed, null, null, FIRST_VIEW));
    return this.queue.last;
  }

  /** @param {Load} load */
  startWithLoad(load) {
    return this.queue.orShowProblem(this.#replace({ waits: true }, 'startWithLoad', load));
  }

  /**
   * @param {string[]} logs the lines of a script, without the word `given`
   * @param {boolean} hasPaperRules
   */
  startFromLogs(logs, hasPaperRules) {
    return this.#replace({ plays: true }, 'startFromLogs', logs, hasPaperRules);
  }

  /** Starts the same run again: same seed, same options, same scenario. */
  restart() {
    // The run keeps the options of its script, which no address has without that script.
    const { startOptions: last } = this.store.state;
    return this.#replace({ startOptions: last?.script ? null : last, waits: true }, 'restart');
  }

  /**
   * Starts a scenario, and plays it. A lesson waits at its first stop.
   * @param {string} name
   * @param {{ seed?: string, opening?: Opening, plays?: boolean }} [options] by default with the seed of this run, from its start
   */
  startScenario(name, options = {}) {
    const { seed = this.store.state.view?.seed ?? '7', opening = FIRST_VIEW } = options;
    const { plays = !opening.at } = options;
    const startOptions = { scenario: name, shards: 0, script: '' };
    const how = { startOptions, plays, waits: !opening.at, opening };
    return this.queue.orShowProblem(this.#replace(how, 'start', seed, name, null, opening));
  }

  /**
   * Starts a run of the lesson on screen.
   * @param {number} run
   * @param {number | null} atNs `null` for its first stop
   * @param {string} [attempt] the reader's earlier moves in its exercise
   * @param {string} [seed]
   */
  startLessonRun(run, atNs, attempt = '', seed = this.store.state.view?.seed ?? '') {
    const { startOptions: last, article } = this.store.state;
    const named = { scenario: article?.runs[run] ?? '', shards: 0, script: '' };
    const how = { startOptions: isOfCourse(this.store.state) ? named : last };
    return this.queue.orShowProblem(this.#replace(how, 'startLessonRun', run, atNs, attempt, seed));
  }

  /**
   * Starts a run that follows a script, and plays it.
   * @param {string} text
   * @param {string} script what the address says about it: see `startOptions`
   * @param {{ seed?: string, shards?: number, opening?: Opening }} [options] as in `startScenario`
   * @throws {Error} with line and reason if the script has a mistake; the run then does not change
   */
  startScript(text, script, options = {}) {
    const { view, startOptions } = this.store.state;
    const { seed = view?.seed ?? '7', shards = startOptions?.shards ?? 0 } = options;
    const { opening = FIRST_VIEW } = options;
    const how = { startOptions: { scenario: '', shards, script }, plays: !opening.at, opening };
    return this.#replace(how, 'startScript', seed, shards || null, text, opening);
  }

  /** Pauses, and returns where the reader is. */
  save() {
    return this.queue.add(async () => {
      const { store } = this;
      const { isWaiting } = store.state;
      if (!savedRunOf(store.state)) return null;
      await this.playback.pauseNow();
      // The text of a run is not renewed while only time passes.
      store.receive(await this.client.call('pause'));
      return savedRunOf({ ...store.state, isWaiting });
    });
  }

  /**
   * The text of a link or a file.
   * @param {SavedRun | null} run
   * @throws {Error} if the source of the run has no such text
   */
  sharedText(run) {
    if (!run) throw new Error('This run cannot be saved.');
    return this.client.call('sharedText', run.text, run.bookmark);
  }

  /**
   * Returns to where the reader was.
   * @param {SavedRun} run
   * @throws {Error} as `openRecording`
   */
  async reopen({ text, bookmark, startOptions, isWaiting }) {
    /** @type {Opening} */
    const opening = { ...bookmark, at: { to: 'moment', at: bookmark.at } };
    await this.openRecording(text, opening, { startOptions, waits: isWaiting });
  }

  /**
   * Starts this run again, with a script.
   * @param {string} text
   * @throws {Error} as `startScript`
   */
  restartWith(text) {
    return this.#replace({ plays: true }, 'runScript', text, true);
  }

  /**
   * Replaces this run by a replay with another seed, and shows its end.
   * @param {string} plan
   * @param {string} seed
   */
  async openReplay(plan, seed) {
    if (!this.store.state.isOpening)
      await this.queue.orShowProblem(this.#replace({}, 'openReplay', plan, seed));
  }

  /**
   * Opens a saved, a shared or a recorded run.
   * @param {string} recording
   * @param {Opening | null} [opening] by default its bookmark, or else its end
   * @param {{ startOptions?: State['startOptions'], waits?: boolean }} [how]
   * @returns {Promise<string>} the engine that recorded it, if the run differs here; otherwise ''
   * @throws {Error} with the reason if it cannot be opened; the run then does not change
   */
  async openRecording(recording, opening = null, how = {}) {
    const { divergedNs } = await this.#replace(how, 'openRecording', recording, opening);
    if (divergedNs === null) return '';
    const { runId } = this.store.state;
    const [isOurs, engine] = await this.client.call('originOf', recording);
    const cause = isOurs
      ? 'This recording was changed after it was saved.'
      : 'Another build of ShardScope recorded this run.';
    const problem = `${cause} It is the same up to ${clock(divergedNs)}, and differs after that.`;
    if (runId === this.store.state.runId) this.store.set({ problem });
    return engine;
  }

  /**
   * Requests another run. The page shows the old one until the new one is ready.
   * @template {'start' | 'startWithLoad' | 'startFromLogs' | 'startScript' | 'startLessonRun' | 'restart' | 'runScript' | 'openReplay' | 'openRecording'} Name
   * @param {{ startOptions?: State['startOptions'], plays?: boolean, waits?: boolean, opening?: Opening }} how
   * @param {Name} name
   * @param {Parameters<Calls[Name]>} args
   * @returns {Promise<Answer<Name>>}
   */
  #replace({ startOptions = null, plays = false, waits = false, opening }, name, ...args) {
    this.openings += 1;
    this.store.set({ isOpening: true });
    const replace = async () => {
      this.playback.reset();
      this.waiting.firstViewUntilNs = 0;
      const { store } = this;
      try {
        const answer = /** @type {Answer<Name>} */ (await this.client.call(name, ...args));
        const left = savedRunOf(store.state);
        store.receive('report' in answer ? answer.report : answer);
        const reader = 'report' in answer ? answer.reader : opening?.reader;
        store.set({ startOptions, ...(reader && stateFor(store.state, reader)) });
        this.onReplaced(left);
        if (plays && !store.state.article) await this.playback.playNow(ENDLESS);
        else if (waits) this.waiting.begin();
        return answer;
      } finally {
        this.openings -= 1;
        this.store.set({ isOpening: this.openings > 0 });
      }
    };
    return this.queue.add(replace);
  }
}
