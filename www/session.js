// The user's actions on the run: each calls the engine and passes the answer to the store. Also decides when playback
// stops. Actions run one at a time, so that each sees the effect of the earlier ones, however quickly the user triggers
// them.

import { EFFECT_CHECK_NS, hasShownEffect } from './effect.js';
import { FIGURES_NS } from './engine/stops.js';
import { clock, sentenceOf } from './format.js';
import { savedRunOf, stateFor } from './saved-run.js';
import { selectionFor } from './selection.js';
import { NEWEST_CAPTION } from './state.js';
import { ownCutOf } from './view/cut.js';
import { headlineOf } from './view/headline.js';
import { endOfPlayNs, isOfCourse } from './view/lesson.js';
import { continuationOf } from './view/next-action.js';

/** @import { Caller } from './engine/client.js' */
/** @import { Store } from './state.js' */
/** @import { Answer, Call, Calls, Command, Load, Mark, Opening, PlaybackEnd, Report, SavedRun, State } from './types.d.ts' */

/**
 * What ends playback. The worker knows all but `effect`: the effect of all commands since that time has been shown.
 * The run waits at `checkNs` until the page has decided that.
 * @typedef {{ until: PlaybackEnd } | { until: 'effect', fromNs: number, checkNs: number }} Goal
 */

/** @type {[Goal, Goal, Goal, Goal]} */
const [ENDLESS, TO_STOP, TO_PHASE_END, TO_ANSWER] = [
  { until: 'pause' },
  { until: 'pause' },
  { until: 'phaseEnd' },
  { until: 'answer' },
];

/** The commands whose result the narrator tells. */
/** @type {Command['type'][]} */
const REQUESTS = [
  'split',
  'merge',
  'move',
  'drain',
  'transfer_leader',
  'elect',
  'pre_vote',
  'read',
  'write',
  'delete',
  'drop_message',
];

/** The commands that leave a message in flight. The run stays paused, because it would be gone at once. */
/** @type {Command['type'][]} */
const ON_MESSAGES = ['delay_message', 'duplicate_message', 'release_message'];

/** The faults that leave the run at a decisive moment, so that the user can combine them. */
/** @type {Command['type'][]} */
const AT_ONCE = ['crash', 'separate', 'isolate', 'pause'];

/** The page chooses the moment at which the run opens. */
/** @type {Opening} */
const FIRST_VIEW = { at: null };

/** @param {Mark} mark */
const endsRest = ({ name, rank }) => rank > 0 || name === 'phase_started';

export class Session {
  /**
   * @param {Store} store
   * @param {Caller} client
   */
  constructor(store, client) {
    this.store = store;
    this.client = client;
    /** Requests data from the engine. This does not change the store. */
    /** @type {Call} */
    this.query = (name, ...args) => client.call(name, ...args);
    /** Settles when the user's last action is complete. */
    /** @type {Promise<unknown>} */
    this.lastAction = Promise.resolve();
    /** The run plays to the end of this phase; 0 for no phase. */
    this.targetPhase = 0;
    /** @type {Goal | null} `null` after a pause */
    this.goal = null;
    this.isPolling = false;
    /** The virtual time for which the waiting cluster has yet to serve. */
    this.owedNs = 0;
    /** Up to when it has served since the first view, without a command. */
    this.firstViewUntilNs = 0;
    /** The serial number of the latest seek request. Only that one takes effect. */
    this.lastSeek = 0;
    /** Whether the user has cancelled a seek since the last problem. */
    this.isCancelled = false;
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
    return this.#replaceRun(how, 'start', seed, null, shards || null, opening);
  }

  /**
   * Shows the default run before the engine has loaded. The user's actions wait until the engine has taken over.
   * @param {Report} report what the engine will say about this seed
   * @param {string} seed
   */
  startFrom(report, seed) {
    const { store } = this;
    store.receive(report);
    store.set({ startOptions: { scenario: '', shards: 0, script: '' } });
    this.wait();
    this.lastAction = this.#show(this.client.call('start', seed, null, null, FIRST_VIEW));
    return this.lastAction;
  }

  /** @param {Load} load */
  startWithLoad(load) {
    return this.#orShowProblem(this.#replaceRun({ waits: true }, 'startWithLoad', load));
  }

  /**
   * @param {string[]} logs the lines of a script, without the word `given`
   * @param {boolean} hasPaperRules
   */
  startFromLogs(logs, hasPaperRules) {
    return this.#replaceRun({ plays: true }, 'startFromLogs', logs, hasPaperRules);
  }

  /** Starts the same run again: same seed, same options, same scenario. */
  restart() {
    // The run keeps the options of its script, which no address has without that script.
    const { startOptions: last } = this.store.state;
    return this.#replaceRun({ startOptions: last?.script ? null : last, waits: true }, 'restart');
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
    return this.#orShowProblem(this.#replaceRun(how, 'start', seed, name, null, opening));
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
    return this.#orShowProblem(this.#replaceRun(how, 'startLessonRun', run, atNs, attempt, seed));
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
    return this.#replaceRun(how, 'startScript', seed, shards || null, text, opening);
  }

  /** Pauses, and returns where the reader is. */
  save() {
    return this.#inTurn(async () => {
      const { store } = this;
      const { isWaiting } = store.state;
      if (!savedRunOf(store.state)) return null;
      await this.#pause();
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
    return this.query('sharedText', run.text, run.bookmark);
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
   * Runs a script.
   * @param {string} text
   * @param {boolean} fromStart whether to restart the run first
   * @returns {Promise<string | null>} otherwise the script that leads to the moment at which this one began
   * @throws {Error} with line and reason if the script has a mistake; the run then does not change
   */
  async runScript(text, fromStart) {
    if (fromStart) {
      await this.#replaceRun({ plays: true }, 'runScript', text, true);
      return null;
    }
    return this.#inTurn(async () => {
      await this.#pause();
      const prelude = await this.client.call('scriptToHere');
      this.store.receive(await this.client.call('runScript', text, false));
      await this.#play(ENDLESS);
      return prelude;
    });
  }

  /** @param {boolean} on whether the view contains the logs */
  showLogs(on) {
    return this.#show(this.client.call('showLogs', on));
  }

  /**
   * Replays a branch from a step on with another seed, as a new branch.
   * @param {string} plan
   * @param {number} branch
   * @param {number} steps
   * @param {number} seedOffset
   */
  branchWithSeed(plan, branch, steps, seedOffset) {
    return this.#whilePaused('branchWithSeed', plan, branch, steps, seedOffset);
  }

  /**
   * Replaces this run by a replay with another seed, and shows its end.
   * @param {string} plan
   * @param {string} seed
   */
  async openReplay(plan, seed) {
    if (!this.store.state.isOpening)
      await this.#orShowProblem(this.#replaceRun({}, 'openReplay', plan, seed));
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
    const { divergedNs } = await this.#replaceRun(how, 'openRecording', recording, opening);
    if (divergedNs === null) return '';
    const { runId } = this.store.state;
    const [isOurs, engine] = await this.query('originOf', recording);
    const cause = isOurs
      ? 'This recording was changed after it was saved.'
      : 'Another build of ShardScope recorded this run.';
    const problem = `${cause} It is the same up to ${clock(divergedNs)}, and differs after that.`;
    if (runId === this.store.state.runId) this.store.set({ problem });
    return engine;
  }

  /** Returns to the moment before the user's last command, on a new branch without it. */
  undo() {
    const { detour } = this.store.state;
    return detour ? this.reopen(detour.left) : this.#whilePaused('undo');
  }

  /**
   * Requests the next view. While the run plays, loop.js calls this once a frame. There is one request at a time.
   * @param {number} limitNs the run must not pass this time yet
   */
  async poll(limitNs = Number.POSITIVE_INFINITY) {
    if (this.isPolling) return;
    this.isPolling = true;
    try {
      const { speed, chosenSpeed } = this.store.state;
      const stopsAtEvents = chosenSpeed === 0;
      const endNs = this.goal?.until === 'effect' ? Math.min(limitNs, this.goal.checkNs) : limitNs;
      this.store.receive(await this.client.call('poll', speed, stopsAtEvents, endNs), true);
      await this.#inTurn(() => this.#followTarget());
    } catch (error) {
      // The next frame would fail in the same way.
      this.store.set({ playing: false });
      this.#showProblem(error);
    } finally {
      this.isPolling = false;
    }
  }

  /** Keeps the playing run at its time until the next poll. */
  rest() {
    const { playing, chosenSpeed } = this.store.state;
    if (playing)
      this.#show(this.client.call('poll', 0, chosenSpeed === 0, Number.POSITIVE_INFINITY));
  }

  /** Lets the cluster keep serving, if nothing but a click can come next. */
  wait() {
    const { state } = this.store;
    const { view, commentary, playing, headNs, still, reducedMotion } = state;
    if (!view || !commentary || playing || still || reducedMotion || view.timeNs < headNs) return;
    const isOver =
      view.phase.running === 0 && !['script', 'effect'].includes(continuationOf(state));
    this.store.set({ isWaiting: isOver });
  }

  /**
   * Advances the waiting cluster. Called by loop.js.
   * @param {number} byNs
   */
  async serve(byNs) {
    this.owedNs = Math.min(this.owedNs, 4 * byNs) + byNs;
    if (this.isPolling) return;
    this.isPolling = true;
    const { store } = this;
    await this.#inThisRun(async () => {
      if (!store.state.isWaiting) return;
      const [owedNs, isFirstView] = [this.owedNs, this.#endsAtFirstView()];
      this.owedNs = 0;
      const served = this.client
        .call('serve', owedNs)
        .then((report) => store.receive(report, true));
      if (!(await this.#orShowProblem(served))) store.set({ isWaiting: false });
      if (isFirstView) this.firstViewUntilNs = store.state.headNs;
    });
    this.isPolling = false;
  }

  /** Whether nothing has happened on this branch since the page has opened it. */
  #endsAtFirstView() {
    const { headNs, phaseEndNs } = this.store.state;
    return headNs === (phaseEndNs[1] ?? 0) + FIGURES_NS || headNs === this.firstViewUntilNs;
  }

  /** Goes on to the next sentence at once, and keeps playing. */
  skipSentence() {
    return this.#inThisRun(() => this.query('skipSentence'));
  }

  play() {
    return this.#inTurn(() => this.#play(ENDLESS, false, endOfPlayNs(this.store.state)));
  }

  /** @param {number} timeNs a stop of the lesson */
  playTo(timeNs) {
    return this.#inThisRun(() => this.#play(TO_STOP, false, timeNs));
  }

  /**
   * Submits a command, and plays at least until its effect has been shown.
   * @param {Command} command
   */
  submitAndShow(command) {
    return this.submitTogether(() => [command], 'show');
  }

  /**
   * Submits a command. If the run is paused, it plays up to the result of a request, or through the effect of a fault.
   * @param {Command} command
   */
  submitAndAnswer(command) {
    return this.submitTogether(() => [command], 'answer');
  }

  async #showEffect() {
    const goesOn = this.targetPhase > 0 || this.goal === ENDLESS || this.goal?.until === 'effect';
    if (!this.store.state.playing || !goesOn) await this.#play(this.#toEffect());
  }

  /** @param {Command} command */
  async #showAnswer({ type }) {
    const { commentary, playing } = this.store.state;
    const isUntold = type === 'drop_message' && !commentary?.owesAnswer;
    const goesOn = playing && this.goal !== TO_ANSWER && !commentary?.holdsTimers;
    if (goesOn || ON_MESSAGES.includes(type) || isUntold) return;
    await this.#play(commentary && REQUESTS.includes(type) ? TO_ANSWER : this.#toEffect());
  }

  /** @param {Command} command */
  #staysPaused({ type }) {
    const { state } = this.store;
    const isDecisive =
      !state.playing && state.commentary?.holdsTimers && headlineOf(state)?.awaitsReader;
    return isDecisive && AT_ONCE.includes(type);
  }

  /**
   * Submits the commands of one action at one moment.
   * @param {(state: State) => Command[]} commandsFor is called when the earlier actions have taken effect
   * @param {'show' | 'answer'} [then] continues as `submitAndShow` or `submitAndAnswer` does
   */
  submitTogether(commandsFor, then) {
    return this.#inThisRun(async () => {
      const commands = commandsFor(this.store.state);
      const last = commands.pop();
      if (!last) return;
      if (commands.length > 0) await this.#pause();
      for (const command of commands) await this.#submit(command);
      const stays = this.#staysPaused(last);
      if (!(await this.#submit(last)) || stays || !then) return;
      await (then === 'show' ? this.#showEffect() : this.#showAnswer(last));
    });
  }

  /** Leaves the script of a lesson at this moment, and holds the timers. */
  takeOver() {
    return this.#whilePaused('takeOver');
  }

  /** Plays until the effect of the earlier commands has been shown. */
  playEffect() {
    return this.#inTurn(() => this.#play(this.#toEffect()));
  }

  /** Plays until the narrator has told the result of the earlier commands. */
  playToAnswer() {
    return this.#inTurn(() => this.#play(TO_ANSWER));
  }

  /** Whether playback ends by itself. */
  get willPause() {
    return this.goal !== ENDLESS;
  }

  /**
   * Plays the next phase, the script, or the effect of the earlier commands, but only up to the next sentence.
   * @param {'phase' | 'script' | 'effect'} what
   */
  playToSentence(what) {
    return this.#inTurn(async () => {
      await this.#pause();
      const { phase } = this.store.state.view ?? {};
      if (what === 'phase' && phase?.running === 0 && !(await this.#startPhase())) return;
      await this.#play(
        { phase: TO_PHASE_END, script: ENDLESS, effect: this.#toEffect() }[what],
        true,
      );
    });
  }

  pause() {
    return this.#inTurn(() => this.#pause());
  }

  toggle() {
    const { playing, isServing } = this.store.state;
    return playing || isServing ? this.pause() : this.play();
  }

  /** @param {1 | -1} direction */
  step(direction) {
    return this.#inTurn(async () => {
      await this.#pause();
      this.store.set({ caption: NEWEST_CAPTION, problem: '' });
      await this.#show(this.client.call(direction > 0 ? 'stepForward' : 'stepBack'));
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
    return this.#inThisRun(async () => {
      if (seek === this.lastSeek) await this.#seek(timeNs, goesOn);
    });
  }

  /** Stops a seek at the moment that it has reached. */
  cancelSeek() {
    this.isCancelled = true;
    this.client.cancelSeek();
  }

  /**
   * @param {Command} command
   * @returns {Promise<unknown>}
   */
  submit(command) {
    return this.submitTogether(() => [command]);
  }

  /**
   * Seeks the moment of an event, and shows its causes.
   * @param {number} seq
   */
  explain(seq) {
    return this.#inThisRun(async () => {
      await this.#pause();
      const answer = this.client.call('explain', seq);
      if (await this.#show(answer.then(({ report }) => report)))
        this.store.set({ explained: { seq, causes: (await answer).causes } });
    });
  }

  /**
   * Goes to the end of a branch.
   * @param {number} branch
   */
  openBranch(branch) {
    return this.#whilePaused('openBranch', branch);
  }

  /**
   * @param {number} branch
   * @param {string} name
   */
  renameBranch(branch, name) {
    return this.#inThisRun(() => this.#show(this.client.call('renameBranch', branch, name)));
  }

  /** @param {number} branch */
  removeBranch(branch) {
    return this.#inThisRun(() => this.#show(this.client.call('removeBranch', branch)));
  }

  /**
   * Compares the current branch with another one.
   * @param {number | null} branch `null` to end the comparison
   */
  async compareWithBranch(branch) {
    const { runId } = this.store.state;
    // The branch may have been deleted meanwhile.
    const difference =
      branch === null
        ? null
        : await this.client.call('compareWithBranch', branch).catch(() => null);
    if (runId === this.store.state.runId) this.store.set({ difference });
  }

  /**
   * Compares the current branch with any other run.
   * @param {string} summary of that run, from another worker
   */
  async compareWithSummary(summary) {
    const { runId } = this.store.state;
    const difference = await this.client.call('compareWithSummary', summary);
    if (runId === this.store.state.runId) this.store.set({ difference });
  }

  /** Plays the next phase to its end. */
  nextPhase() {
    return this.#inTurn(() => this.#runToPhase((this.store.state.view?.phase.completed ?? 0) + 1));
  }

  /**
   * Plays to the end of a phase, or goes back to it.
   * @param {number} phase
   */
  runToPhase(phase) {
    return this.#inTurn(() => this.#runToPhase(phase));
  }

  /** @param {number} phase */
  async #runToPhase(phase) {
    const { view, phaseEndNs, marks } = this.store.state;
    // A scenario has no phases to choose from.
    if (!view || view.scenario) return;
    const end = phaseEndNs[phase];
    if (phase > view.phase.completed) {
      this.targetPhase = phase;
      await this.#playToTarget();
    } else if (end !== undefined) {
      // At the end of the first and the last phase, the figures still show the second before it.
      const restNs = phase === 1 || phase === 4 ? FIGURES_NS : 0;
      const next = marks.find((mark) => mark.timeNs > end && endsRest(mark));
      await this.#seek(Math.min(end + restNs, (next?.timeNs ?? Number.POSITIVE_INFINITY) - 1));
    }
  }

  /**
   * Pauses once the effect of the commands has been shown, and starts the next phase until the target phase is reached.
   */
  async #followTarget() {
    const { view } = this.store.state;
    if (!view) return;
    const [{ completed, running }, { goal }] = [view.phase, this];
    if (goal?.until === 'effect' && view.timeNs >= goal.checkNs) {
      goal.checkNs = view.timeNs + EFFECT_CHECK_NS;
      if (hasShownEffect(this.store.state, goal.fromNs)) await this.#pause();
    }
    if (completed >= this.targetPhase) this.targetPhase = 0;
    else if (running === 0) await this.#playToTarget();
    if (goal) this.wait();
  }

  /**
   * Plays to the end of the running phase, or of the next one. If the user has pressed Play, playback continues after
   * it.
   */
  async #playToTarget() {
    const { view, playing } = this.store.state;
    const isRunning = view?.phase.running !== 0;
    if (!isRunning && !(await this.#startPhase())) this.targetPhase = 0;
    else if (!playing || this.goal !== ENDLESS) await this.#play(TO_PHASE_END);
  }

  /**
   * Starts the next phase. After a step back through the story, it starts where it did or would have, so that the
   * story repeats itself on the same branch.
   * @returns {Promise<boolean>} whether it runs
   */
  async #startPhase() {
    const { view, marks, headNs } = this.store.state;
    const { eventSeq = 0, timeNs = 0 } = view ?? {};
    const next = marks.find((mark) => mark.seq > eventSeq && endsRest(mark));
    const cut = ownCutOf(this.store.state);
    if (cut !== null && view) this.store.set({ cutKey: cut, ...selectionFor(view, 'none:0') });
    if (
      next?.name === 'phase_started' &&
      (view?.phase.completed !== 1 || cut === (await this.#recordedCut()))
    )
      return this.#show(this.client.call('seek', next.timeNs + 1, true));
    if (!next && this.#endsAtFirstView() && timeNs < headNs)
      await this.#show(this.client.call('seek', headNs, false));
    if (cut !== null && view?.phase.next) {
      if (!(await this.#submit({ type: 'split', shard: view.phase.next.shard, key: cut })))
        return false;
    }
    return this.#submit({ type: 'next_phase' });
  }

  /** The key of the branch's next command, if that is a split. */
  async #recordedCut() {
    /** @type {{ commands: { command: Command }[] }} */
    const { commands } = JSON.parse(await this.client.call('recording'));
    const next = commands[this.store.state.commandCount]?.command;
    return next?.type === 'split' ? next.key : null;
  }

  /**
   * Queues an action behind the user's earlier ones.
   * @template T
   * @param {() => Promise<T>} action must not wait for another one
   * @returns {Promise<T>}
   */
  #inTurn(action) {
    const { view, versions, loadedPercent } = this.store.state;
    if (view && !versions && loadedPercent !== null)
      this.store.set({ notice: 'This happens as soon as the cluster has loaded' });
    const done = this.lastAction.then(action);
    this.lastAction = done.catch(() => {});
    return done;
  }

  /**
   * Like `#inTurn`, but skips the action if another run is on screen by then, because its subject no longer exists.
   * @param {() => Promise<unknown>} action
   */
  #inThisRun(action) {
    const { runId } = this.store.state;
    return this.#inTurn(async () => runId === this.store.state.runId && action());
  }

  /**
   * Pauses, makes a call, and shows the answer.
   * @template {'branchWithSeed' | 'takeOver' | 'undo' | 'openBranch'} Name
   * @param {Name} name
   * @param {Parameters<Calls[Name]>} args
   */
  #whilePaused(name, ...args) {
    return this.#inThisRun(async () => {
      await this.#pause();
      await this.#show(this.client.call(name, ...args));
    });
  }

  /**
   * Requests another run. The page shows the old one until the new one is ready.
   * @template {'start' | 'startWithLoad' | 'startFromLogs' | 'startScript' | 'startLessonRun' | 'restart' | 'runScript' | 'openReplay' | 'openRecording'} Name
   * @param {{ startOptions?: State['startOptions'], plays?: boolean, waits?: boolean, opening?: Opening }} how
   * @param {Name} name
   * @param {Parameters<Calls[Name]>} args
   * @returns {Promise<Answer<Name>>}
   */
  #replaceRun({ startOptions = null, plays = false, waits = false, opening }, name, ...args) {
    this.openings += 1;
    this.store.set({ isOpening: true });
    const replace = async () => {
      [this.targetPhase, this.goal, this.firstViewUntilNs] = [0, null, 0];
      const { store } = this;
      try {
        const answer = /** @type {Answer<Name>} */ (await this.client.call(name, ...args));
        const left = savedRunOf(store.state);
        store.receive('report' in answer ? answer.report : answer);
        const reader = 'report' in answer ? answer.reader : opening?.reader;
        store.set({ startOptions, ...(reader && stateFor(store.state, reader)) });
        this.onReplaced(left);
        if (plays && !store.state.article) await this.#play(ENDLESS);
        else if (waits) this.wait();
        return answer;
      } finally {
        this.openings -= 1;
        this.store.set({ isOpening: this.openings > 0 });
      }
    };
    return this.#inTurn(replace);
  }

  /** @returns {Goal} */
  #toEffect() {
    const fromNs = this.store.state.view?.timeNs ?? 0;
    return { until: 'effect', fromNs, checkNs: fromNs + EFFECT_CHECK_NS };
  }

  /**
   * @param {Goal} goal
   * @param {boolean} [stopsAtSentence]
   * @param {number} [untilNs] a stop of a lesson
   */
  async #play(goal, stopsAtSentence = false, untilNs = 0) {
    this.goal = goal;
    const end = goal.until === 'effect' ? 'pause' : goal.until;
    if (end !== 'phaseEnd') this.targetPhase = 0;
    this.store.set({ caption: NEWEST_CAPTION, isWaiting: false });
    this.store.receive(await this.client.call('play', end, stopsAtSentence, untilNs));
  }

  async #pause() {
    [this.targetPhase, this.goal] = [0, null];
    this.store.set({ isWaiting: false });
    if (this.store.state.playing) this.store.receive(await this.client.call('pause'));
  }

  /**
   * @param {number} timeNs
   * @param {boolean} [goesOn] see `seek`
   */
  async #seek(timeNs, goesOn = false) {
    await this.#pause();
    await this.#show(this.client.call('seek', timeNs, goesOn));
  }

  /**
   * @param {Command} command
   * @returns {Promise<boolean>} whether it was accepted
   */
  async #submit(command) {
    const { state } = this.store;
    if (state.detour) {
      this.store.set({ problem: 'This is a copy. Go back to your run first.' });
      return false;
    }
    // Clear any error from an earlier command.
    this.store.set({ problem: '' });
    // The stop to which a lesson plays will not come.
    if (state.commentary?.lesson?.isFollowed) await this.#pause();
    const isAccepted = await this.#show(this.client.call('submit', command));
    if (isAccepted) this.store.set({ isWaiting: false });
    return isAccepted;
  }

  /** @param {Promise<Report>} answer */
  #show(answer) {
    return this.#orShowProblem(answer.then((report) => this.store.receive(report)));
  }

  /**
   * Awaits `work`, and shows the error if it fails.
   * @param {Promise<unknown>} work
   * @returns {Promise<boolean>} whether it succeeded
   */
  async #orShowProblem(work) {
    try {
      await work;
      return true;
    } catch (error) {
      this.#showProblem(error);
      // A cancelled seek leaves the run at another moment.
      if (this.isCancelled) this.store.receive(await this.client.call('report'));
      this.isCancelled = false;
      return false;
    }
  }

  /** @param {unknown} error */
  #showProblem(error) {
    this.store.set({ seekingNs: 0 });
    if (this.store.state.panic) return;
    this.store.set({ problem: sentenceOf(error) });
  }
}
