// The calls that the page can make to the worker: the methods of `EngineHost`, and the methods of the engine in `QUERIES`. types.d.ts
// derives the types of client.js from both. Used by worker.js.

import { clock } from '../format.js';
import { send } from './messages.js';
import { loadEngine } from './module.js';
import { Player } from './player.js';
import { Reporter } from './reporter.js';
import { Run } from './run.js';
import { required } from './source.js';
import { NO_STOPS } from './stops.js';

/** @import { Command, Load, Opening, PlaybackEnd, SeekTarget, Report, Trial } from '../types.d.ts' */
/** @import { EngineSource } from './module.js' */

/** The methods that the page calls directly, by the part of a source that has them. None of them changes the run. */
export const QUERIES = /** @type {const} */ ({
  playback: [
    'causesOf',
    'commandReference',
    'commands',
    'messageDiagram',
    'operations',
    'scenarios',
  ],
  simulator: [
    'changePlan',
    'compareReplays',
    'compareWithBranch',
    'compareWithSummary',
    'completeScript',
    'continueCauseSearch',
    'continueDecisionSearch',
    'countSlowerReplays',
    'countermeasures',
    'firstCaption',
    'incidentReport',
    'lineOfMistake',
    'measureWithSeed',
    'originOf',
    'outcomeWithSeed',
    'replayStatistics',
    'script',
    'scriptTitle',
    'scriptToHere',
    'settings',
    'sharedText',
    'startCauseSearch',
    'startDecisionSearch',
    'summarizeReplays',
    'summary',
    'summaryWithSeed',
  ],
  wasm: [
    'course',
    'copyForStudents',
    'currentLoad',
    'lessonFile',
    'mark',
    'markTable',
    'mistakeInVariant',
    'smallClusterLogs',
    'recentKeys',
    'rustTest',
    'startingLogs',
    'testAssertions',
    'textForOthers',
    'variantOfName',
    'variantOfStudent',
    'variantSeeds',
  ],
});

export class EngineHost {
  /** @type {import('./source.js').Source | null} */
  #loaded = null;
  /** The current run, and the objects that hold its state. They are replaced together. */
  /** @type {{ run: Run, player: Player, reporter: Reporter } | null} */
  #current = null;

  /**
   * Loads the engine. This must be the first call.
   * @param {EngineSource} source
   */
  async load(source) {
    this.#loaded = await loadEngine(source);
    return this.#loaded.playback.versions();
  }

  /**
   * Starts another run. The four phases begin with the hot shard.
   * @param {string} seed
   * @param {string | null} scenario
   * @param {number | null} shards
   * @param {Opening} opening
   */
  async start(seed, scenario, shards, opening) {
    await this.#loadScenario(scenario ?? '');
    const { run } = this.#begin(() => this.#source.playback.start({ seed, scenario, shards }));
    run.showFirstView();
    if (!opening.at) for (const target of this.#source.opening?.() ?? []) await run.seek(target);
    return this.#goTo(opening);
  }

  /**
   * Starts a run of this lesson.
   * @param {number} index
   * @param {number | null} atNs `null` for its first stop
   * @param {string} attempt the reader's earlier moves in its exercise, or ''
   * @param {string} seed
   */
  startLessonRun(index, atNs, attempt, seed) {
    const before = this.#now.run;
    const article = seed === before.seed ? before.article : null;
    const { run } = this.#begin(() => this.#engine.startLessonRun(index, seed, attempt), article);
    if (run.position.headNs > 0) return this.#goTo({ at: run.playback.head(null) });
    return this.#goTo({ at: atNs === null ? null : { to: 'time', at: atNs } });
  }

  /**
   * Reads a student's own submission of this homework.
   * @param {string} json
   */
  readSubmission(json) {
    return this.#now.run.inCopy(() => this.#engine.readSubmission(json));
  }

  /** @param {string} name */
  async #loadScenario(name) {
    const { wasm } = this.#source;
    const path = wasm?.engine.missingFile(name);
    if (wasm && path) wasm.engine.addFile(path, await wasm.readCourse(path));
  }

  /** @param {string} recording */
  #loadScenarioOf(recording) {
    return this.#loadScenario(this.#source.wasm?.engine.scenarioOf(recording) ?? '');
  }

  /** @param {Load} load */
  startWithLoad(load) {
    const { run, reporter } = this.#begin(() => this.#engine.startWithLoad(load));
    run.showFirstView();
    return reporter.reportBranch();
  }

  /**
   * @param {string[]} logs
   * @param {boolean} hasPaperRules
   */
  startFromLogs(logs, hasPaperRules) {
    const { reporter } = this.#begin(() => this.#engine.startFromLogs(logs, hasPaperRules));
    return reporter.reportBranch();
  }

  /**
   * Judges claims about this moment, or without claims the goals of the run. Then runs the next trial that this needs.
   * @param {string[]} claims
   * @param {Trial[]} trials those so far
   * @param {boolean} runsTrial
   */
  judge(claims, trials, runsTrial) {
    const verdict = this.#engine.judge(claims, trials);
    const needsTrial = runsTrial && verdict.needsTrial;
    const runTrial = () => this.#engine.runTrial(claims, trials);
    return { verdict, trial: needsTrial ? this.#now.run.inCopy(runTrial) : null };
  }

  /** Repeats the reader's moves with the rule that the exercise lacks. */
  withRule() {
    return this.#now.run.inCopy(() => this.#engine.withRule());
  }

  /**
   * Runs a script from here to its end.
   * @param {string} text
   */
  async finishScript(text) {
    await this.runScript(text, false);
    this.#now.run.finishScript();
    return this.#now.reporter.reportBranch();
  }

  /**
   * Goes to where a reader was in a run that has just begun.
   * @param {Opening} opening
   */
  async #goTo({ at, reader = {} }) {
    const { run, reporter } = this.#now;
    const target = at ?? run.firstStop();
    if (target) await run.seek(target);
    run.reading.waitingSinceNs = reader.waitingSinceNs ?? null;
    run.openingEndNs ??= reader.openingEndNs ?? null;
    return reporter.reportBranch();
  }

  /**
   * Starts another run, which follows a script. A script with a mistake changes nothing.
   * @param {string} seed
   * @param {number | null} shards
   * @param {string} script
   * @param {Opening} opening
   */
  startScript(seed, shards, script, opening) {
    this.#begin(() => this.#simulator.startScript({ seed, scenario: null, shards }, script));
    return this.#goTo(opening);
  }

  /** Starts the same run again. */
  async restart() {
    const { run } = this.#begin(() => this.#source.playback.restart(null));
    run.showFirstView();
    return this.#goTo({ at: null });
  }

  /**
   * Runs a script, from now on or from the start of the run. A script with a mistake changes nothing.
   * @param {string} text
   * @param {boolean} fromStart
   */
  async runScript(text, fromStart) {
    if (fromStart) {
      this.#begin(() => this.#source.playback.restart(text));
      return this.#goTo({ at: null });
    }
    const { run, reporter } = this.#now;
    await run.catchUp();
    // A script's link can start it only after all timers of an instant, so it starts there now too.
    run.advance({ to: 'time', at: run.position.timeNs }, NO_STOPS, Number.POSITIVE_INFINITY);
    this.#simulator.runScript(text);
    run.refresh();
    return reporter.reportBranch();
  }

  /**
   * Opens a saved, a shared or a recorded run. If that fails, the current run stays.
   * @param {string} text
   * @param {Opening | null} wanted `null` for the bookmark in the text, or else its end
   */
  async openRecording(text, wanted) {
    await this.#loadScenarioOf(text);
    const before = this.#current;
    before?.run.keep();
    try {
      let opening = wanted ?? { at: null };
      const { run } = this.#begin(() => {
        const bookmark = this.#simulator.openRecording(text);
        if (bookmark && !wanted) opening = { ...bookmark, at: { to: 'moment', at: bookmark.at } };
      });
      await run.seek(run.playback.head(null));
      const { divergedNs, steps } = run.position;
      // A lesson's text has its sentences.
      const captionsAtHead = run.article ? [] : run.captions();
      // In another build, the run can have fewer steps. The link then opens at the end of its recording.
      if (opening.at?.to === 'steps' && opening.at.at > steps) opening = { ...opening, at: null };
      opening = { ...opening, at: opening.at ?? (run.article && { to: 'moment', at: run.moment }) };
      const report = { ...(await this.#goTo(opening)), captionsAtHead };
      return { report, reader: opening.reader, divergedNs };
    } catch (error) {
      if (before && !(error instanceof WebAssembly.RuntimeError)) {
        before.player.pause();
        before.run.restoreKept();
        this.#current = before;
      }
      throw error;
    } finally {
      before?.run.dropKept();
    }
  }

  /**
   * Starts a replay with another seed, and runs it to its end.
   * @param {string} plan
   * @param {string} seed
   */
  async openReplay(plan, seed) {
    const { run, reporter } = this.#begin(() => this.#simulator.startReplay(plan, seed));
    await run.finishReplay();
    return reporter.reportBranch();
  }

  /**
   * Replays the rest of a branch with another seed from a step on, as a new branch, and runs it to its end.
   * @param {string} plan
   * @param {number} branch
   * @param {number} steps
   * @param {number} seedOffset
   */
  async branchWithSeed(plan, branch, steps, seedOffset) {
    const { run, reporter } = this.#now;
    await run.seek({ to: 'steps', at: steps }, branch);
    await run.catchUp();
    this.#simulator.continueWithSeed(plan, seedOffset);
    run.refresh();
    await run.finishReplay();
    return reporter.reportBranch();
  }

  /**
   * An export names the rule that its lesson has switched off.
   * @param {Parameters<import('../types.d.ts').Simulator['exportRecording']>} args
   */
  async exportRecording(...args) {
    await this.#loadScenarioOf(args[0]);
    return this.#simulator.exportRecording(...args);
  }

  /** The data that a replay of this run with another seed needs. */
  replaySource() {
    const plan = this.#simulator.replayPlan();
    const experiments = this.#simulator.experiments(plan);
    return { recording: this.recording(), plan, experiments, branch: this.#now.run.branch };
  }

  /**
   * The same data for a recording, at its end.
   * @param {string} recording
   */
  async readRecording(recording) {
    const { process } = this.#source;
    if (process) return process.readRecording(recording);
    await this.#loadScenarioOf(recording);
    const { run } = this.#begin(() => this.#simulator.openRecording(recording));
    await run.seek(run.playback.head(null));
    return this.replaySource();
  }

  /**
   * Replays the rest of a recorded run from a moment on, and returns the outcome. A `seedOffset` of 0 keeps the seed.
   * @param {string} recording the same each time
   * @param {string} plan
   * @param {SeekTarget} from
   * @param {number} seedOffset
   */
  async outcomeFrom(recording, plan, from, seedOffset) {
    const { process } = this.#source;
    if (process) return process.outcomeFrom(recording, plan, from, seedOffset);
    if (!this.#current?.run.replayOrigin)
      this.#begin(() => this.#simulator.openRecording(recording));
    const { run } = this.#now;
    await run.seekReplayOrigin(from);
    return this.#engine.outcomeFromHere(plan, seedOffset);
  }

  /**
   * @param {PlaybackEnd} end
   * @param {boolean} stopsAtSentence whether to stop earlier, at the picture of the next sentence
   * @param {number} untilNs the time at which it stops instead; 0 for none
   */
  play(end, stopsAtSentence, untilNs) {
    this.#now.player.play(end, stopsAtSentence, untilNs);
    return this.#now.reporter.report();
  }

  /** A full report of the current branch. */
  report() {
    return this.#now.reporter.reportBranch();
  }

  pause() {
    this.#now.player.pause();
    return this.#now.reporter.report();
  }

  /**
   * Advances the run while it plays.
   * @param {number} speed virtual seconds in a second
   * @param {boolean} stopsAtEvents
   * @param {number} limitNs
   */
  poll(speed, stopsAtEvents, limitNs) {
    const { player, reporter } = this.#now;
    player.poll(speed, stopsAtEvents, limitNs);
    return reporter.report(player.isPlaying);
  }

  skipSentence() {
    this.#now.player.skipSentence();
  }

  /** @param {number} byNs how far the run advances while the page waits for a click */
  serve(byNs) {
    this.#now.run.serve(byNs);
    return this.#now.reporter.report(true);
  }

  /** @param {boolean} on whether the view contains the logs: with many shards, they are most of it */
  showLogs(on) {
    this.#now.run.showLogs(on);
    return this.#now.reporter.report();
  }

  /**
   * @param {Command} command
   * @param {boolean} joins whether it comes from the same click as the command before it
   */
  async submit(command, joins) {
    const { run, reporter } = this.#now;
    await run.catchUp();
    if (run.article) this.#engine.checkMove(command);
    const opensBranch = run.position.isInPast;
    // The rest of a lesson's script may not fit the cluster any more.
    const endsLesson = run.commentary()?.lesson?.isFollowed && run.position.isRunningScript;
    if (command.type === 'elect' || command.type === 'pre_vote') this.#outlastLeases(command);
    run.submit(command);
    if (joins) this.#simulator.joinLastCommand();
    if (endsLesson) {
      this.#simulator.runScript('');
      run.advance({ to: 'moment', at: run.moment }, NO_STOPS, Number.POSITIVE_INFINITY);
    }
    return opensBranch ? reporter.reportBranch() : reporter.report();
  }

  /**
   * Lets the time pass that a real timeout would take, so that no voter still waits for a lost leader.
   * @param {{ shard: number, node: number }} election
   */
  #outlastLeases({ shard, node }) {
    const { run } = this.#now;
    const { timeNs, isInPast, isRunningScript } = run.position;
    const waitNs = isRunningScript ? 0 : this.#source.wasm?.engine.nsUntilElection(shard, node);
    if (!waitNs) return;
    if (isInPast) {
      this.#engine.branchWithoutRest();
      this.#engine.renameBranch(run.branch, `Time out n${node} (${clock(timeNs)})`);
    }
    run.advance({ to: 'time', at: timeNs + waitNs }, NO_STOPS, Number.POSITIVE_INFINITY);
  }

  /** Replaces the rest of the script with one that only holds the timers. */
  async takeOver() {
    const { run, reporter } = this.#now;
    const { isInPast } = run.position;
    // A command is what ends a lesson, also one that holds the timers itself.
    await this.runScript(
      `${run.commentary()?.holdsTimers ? 'release_timers' : ''}\nhold_timers`,
      false,
    );
    if (isInPast) this.#engine.renameBranch(run.branch, 'Your own run');
    run.advance({ to: 'time', at: run.position.timeNs + 1 }, NO_STOPS, Number.POSITIVE_INFINITY);
    return reporter.reportBranch();
  }

  stepForward() {
    return this.#seek({ to: 'steps', at: this.#now.run.position.steps + 1 });
  }

  stepBack() {
    const { steps } = this.#now.run.position;
    return steps > 0 ? this.#seek({ to: 'steps', at: steps - 1 }) : this.#now.reporter.report();
  }

  /**
   * @param {number} timeNs
   * @param {boolean} goesOn whether the run may continue to a time after its end
   */
  seek(timeNs, goesOn) {
    const { run } = this.#now;
    const at = Math.max(0, Math.round(timeNs));
    const isThere = goesOn || at < run.position.headNs;
    return this.#seek(isThere ? { to: 'time', at } : run.playback.head(null));
  }

  /**
   * Seeks the step at which an event happened, and finds its causes.
   * @param {number} event
   */
  async explain(event) {
    const report = await this.#seek({ to: 'event', at: event });
    return { report, causes: this.#now.run.playback.causesOf(event) };
  }

  /**
   * Goes to the end of a branch.
   * @param {number} branch
   */
  async openBranch(branch) {
    const { run, reporter } = this.#now;
    await run.seek(run.playback.head(branch), branch);
    return reporter.reportBranch();
  }

  /**
   * @param {number} branch
   * @param {string} name
   */
  renameBranch(branch, name) {
    this.#simulator.renameBranch(branch, name);
    return this.#now.reporter.report();
  }

  /** @param {number} branch */
  removeBranch(branch) {
    this.#simulator.removeBranch(branch);
    return this.#now.reporter.report();
  }

  /** Seeks the moment before the user's last command, and starts a branch without the command. */
  async undo() {
    const { run, reporter } = this.#now;
    const target = this.#simulator.beforeLastCommand();
    if (!target) throw new Error('There is no command to undo.');
    await run.seek(target);
    await run.catchUp();
    this.#simulator.branchWithoutRest();
    run.refresh();
    return reporter.reportBranch();
  }

  /** The recording of the whole branch. */
  recording() {
    return this.#simulator.recording(true);
  }

  /** The recording up to this moment. */
  recordingToHere() {
    return this.#simulator.recording(false);
  }

  /**
   * Answers a call of the page.
   * @param {string} name
   * @param {unknown[]} args
   * @returns {unknown}
   */
  answer(name, args) {
    const isIn = (/** @type {readonly string[]} */ names) => names.includes(name);
    /** @type {object} */
    let owner = this;
    if (isIn(QUERIES.playback)) owner = this.#source.playback;
    if (isIn(QUERIES.simulator)) owner = this.#simulator;
    if (isIn(QUERIES.wasm)) owner = this.#engine;
    return Reflect.get(owner, name).apply(owner, args);
  }

  cancelSeek() {
    this.#current?.run.cancelSeek();
  }

  /**
   * Takes keyframes while the page is idle.
   * @param {() => boolean} isInterrupted
   */
  async fillGaps(isInterrupted) {
    if (!this.#current || this.#current.player.isPlaying) return;
    const { run } = this.#current;
    await run.keyframing?.fillGaps(run.position, isInterrupted);
  }

  /**
   * Runs work that may panic. After a panic, the engine is unusable. Then the run stops, and the page gets what is needed to reproduce
   * the panic.
   * @template T
   * @param {() => T | Promise<T>} work
   */
  async guard(work) {
    try {
      return await work();
    } catch (error) {
      if (error instanceof WebAssembly.RuntimeError) {
        this.#current?.player.pause();
        const { seed = '', recording = '' } = this.#current?.run ?? {};
        send({
          type: 'panic',
          text: this.#loaded?.wasm?.lastPanic() || error.message,
          seed,
          recording,
        });
      }
      throw error;
    }
  }

  get #now() {
    if (!this.#current) throw new Error('No run has been started yet.');
    return this.#current;
  }

  get #source() {
    if (!this.#loaded) throw new Error('The engine has not been loaded yet.');
    return this.#loaded;
  }

  get #engine() {
    return required(this.#source, 'wasm').engine;
  }

  get #simulator() {
    return required(this.#source, 'simulator');
  }

  /**
   * @param {() => void} start see `Run`
   * @param {Run['article']} [article] if it is known
   */
  #begin(start, article = null) {
    const showsLogs = this.#current?.run.showsLogs ?? false;
    const run = new Run(this.#source, showsLogs, start, article);
    this.#current?.player.pause();
    const player = new Player(run, (work) => this.guard(work));
    this.#current = { run, player, reporter: new Reporter(run, player) };
    return this.#current;
  }

  /**
   * @param {SeekTarget} target
   * @returns {Promise<Report>}
   */
  async #seek(target) {
    const { run, reporter } = this.#now;
    await run.seek(target, null, () =>
      send({ type: 'seeking', timeNs: run.position.timeNs, report: reporter.report(true) }),
    );
    return reporter.report();
  }
}
