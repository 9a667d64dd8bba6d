// The Futures panel: replays of the run with other seeds, from the start or from this moment on. They show whether an outage was bad
// luck, when its outcome was decided, and what would have changed it.

import { byId, setAttribute, watchSize } from '../dom.js';
import { addToSeed, ReplayWorkers } from '../engine/replays.js';
import { sentenceOf } from '../format.js';
import { html, nothing, render } from '../vendor/lit-html.js';
import { describeDecision, drawDecision } from './decision.js';
import { describeExperiment, drawExperiment, pairsOf } from './experiment.js';
import {
  describeQuestion,
  describeReplays,
  drawReplays,
  longestFirst,
  REPLAYS,
  REPLAYS_MIN,
} from './replays.js';

/** @import { Session } from '../session.js' */
/** @import { Store } from '../state.js' */
/** @import { State, ReplayComparison, ReplayStatistics, DecisionSearch, Experiment, Replay, Mark } from '../types.d.ts' */

/** Wall time between two updates while replays arrive, because the workers need the processor. */
const DRAW_EVERY_MS = 250;

/**
 * @typedef {{
 *   source: { recording: string, plan: string, experiments: Experiment[] },
 *   seed: string,
 *   steps: number,
 *   branch: number,
 *   marks: Mark[],
 *   replays: Replay[],
 *   tally: import('./replays.js').Tally | null,
 *   statistics: ReplayStatistics | null,
 *   decision: DecisionSearch | null,
 *   hasOutcome: boolean,
 *   experiment: Experiment | null,
 *   changed: Replay[],
 *   comparison: ReplayComparison | null,
 * }} Study the replays of one run: they begin at `steps` of a branch, or at the start for -1; `changed` are the replays of the experiment
 */

/** @returns {Study} */
const emptyStudy = () => ({
  source: { recording: '', plan: '', experiments: [] },
  seed: '',
  steps: -1,
  branch: 0,
  marks: [],
  replays: [],
  tally: null,
  statistics: null,
  decision: null,
  hasOutcome: true,
  experiment: null,
  changed: [],
  comparison: null,
});

export class Futures {
  /**
   * @param {Store} store
   * @param {Session} session
   */
  constructor(store, session) {
    this.store = store;
    this.session = session;
    this.workers = new ReplayWorkers();
    this.root = byId('panel-futures');
    this.study = emptyStudy();
    /** @type {'replays' | 'decision' | 'experiment'} */
    this.shown = 'replays';
    this.isBusy = false;
    /** Where the user was before opening a replay. */
    /** @type {import('../types.d.ts').SavedRun | null} */
    this.ownRun = null;
    this.willDraw = false;
    this.runId = 0;
    this.size = { width: 0, height: 0 };
    this.#draw();
    watchSize(/** @type {Element} */ (this.root.querySelector('.picture')), (size) => {
      this.size = size;
      this.#draw();
    });
  }

  /**
   * Clears the panel when another run is shown.
   * @param {State} state
   */
  update({ runId }) {
    if (runId === this.runId) return;
    this.runId = runId;
    this.study = emptyStudy();
    this.shown = 'replays';
    this.ownRun = null;
    this.#stop();
  }

  /** @param {boolean} fromHere */
  async #replay(fromHere) {
    const { view, headNs, marks } = this.store.state;
    if (!view) return;
    const study = emptyStudy();
    study.seed = view.seed;
    study.steps = fromHere ? view.steps : -1;
    study.marks = marks.filter(({ isFault, problem }) => isFault && !problem);
    this.study = study;
    this.shown = 'replays';
    await this.#work(async () => {
      const source = await this.workers.waitFor(this.session.query('replaySource'));
      study.branch = source.branch;
      // After a step back, only a replay of the recording can tell what comes later in the run.
      const isBack = view.timeNs < headNs;
      study.source = isBack ? await this.workers.call('readRecording', source.recording) : source;
      const { recording, plan } = study.source;
      // The first one is the user's own run.
      const numbers = Array.from({ length: REPLAYS }, (_, i) => i);
      const add = (/** @type {Replay} */ replay) => this.#add(study.replays, replay);
      if (fromHere) {
        const at = /** @type {const} */ ({ to: 'steps', at: study.steps });
        await this.workers.replayRest(recording, plan, at, numbers.map(String), add);
      } else {
        const seeds = numbers.map((number) => addToSeed(study.seed, number));
        await this.workers.replayAll(plan, seeds, add);
      }
      await this.#findCommonEvent();
    });
  }

  async #findCommonEvent() {
    const { study } = this;
    const replays = this.#ownFirst();
    if (replays.length > 0) study.statistics = await this.workers.call('replayStatistics', replays);
  }

  async #findDecision() {
    const { study } = this;
    this.shown = 'decision';
    study.decision = null;
    await this.#work(async () => {
      if (!study.statistics) await this.#findCommonEvent();
      const question = study.statistics?.question;
      if (!question) return;
      const { recording, plan } = study.source;
      const show = (/** @type {DecisionSearch} */ decision) => {
        study.decision = decision;
        this.#draw();
      };
      const { seed } = study;
      study.hasOutcome = await this.workers.searchDecision(recording, plan, seed, question, show);
    });
  }

  /** All replays, the user's own run first; none if it has not arrived. */
  #ownFirst() {
    const { replays } = this.study;
    const own = replays.find(({ seed }) => seed === this.#ownSeed());
    return own ? [own, ...replays.filter((replay) => replay !== own)] : [];
  }

  /** Asks the engine to summarize the outcomes of the replays so far. */
  async #count() {
    const { study, session } = this;
    const brief = (/** @type {Replay[]} */ replays) =>
      replays.map((replay) => ({ ...replay, events: [] }));
    const [own, replays] = [brief(this.#ownFirst()), brief(study.replays)];
    study.tally = {
      summary: await session.query('summarizeReplays', replays),
      slower: await session.query('countSlowerReplays', own),
    };
    const pairs = pairsOf(study.replays, study.changed);
    if (pairs.length === 0) return;
    const [before, after] = /** @type {const} */ (['before', 'after']).map((side) =>
      brief(pairs.map((pair) => pair[side])),
    );
    study.comparison = await session.query('compareReplays', before ?? [], after ?? []);
  }

  /** @param {Experiment} experiment */
  async #try(experiment) {
    const { study } = this;
    this.shown = 'experiment';
    study.experiment = experiment;
    const changed = /** @type {Replay[]} */ ([]);
    study.changed = changed;
    study.comparison = null;
    await this.#work(async () => {
      const plan = await this.workers.call('changePlan', study.source.plan, experiment.change);
      const seeds = study.replays.map(({ seed }) => seed);
      await this.workers.replayAll(plan, seeds, (replay) => this.#add(changed, replay));
    });
  }

  /** @param {() => Promise<void>} work takes a while, and can be cancelled */
  async #work(work) {
    this.isBusy = true;
    this.#draw();
    try {
      await this.workers.during(work);
    } catch (error) {
      this.store.set({ problem: sentenceOf(error) });
    }
    this.#stop();
  }

  #stop() {
    this.workers.cancel();
    this.isBusy = false;
    this.#draw();
    if (this.study.replays.length > 0) this.#count().then(() => this.#draw());
  }

  /**
   * Opens a replay in place of this run, or as a branch of it.
   * @param {string} seed
   */
  async #open(seed) {
    const { source, steps, branch } = this.study;
    // This panel may not have been drawn since another run was opened.
    const { runId } = this;
    if (runId !== this.store.state.runId) return;
    if (steps >= 0) {
      await this.session.branches.replayWithSeed(source.plan, branch, steps, Number(seed));
      return;
    }
    const ownRun = this.ownRun ?? (await this.session.runs.save());
    // Saving has waited for earlier actions, which may have replaced the run.
    if (runId !== this.store.state.runId) return;
    this.ownRun = ownRun;
    await this.session.runs.openReplay(source.plan, seed);
    this.#keep();
  }

  async #return() {
    const { ownRun } = this;
    try {
      if (ownRun) await this.session.runs.reopen(ownRun);
      this.ownRun = null;
    } catch (error) {
      // The user cancelled the seek, and can try again.
      this.store.set({ problem: sentenceOf(error) });
    }
    this.#keep();
  }

  /** Keeps the study when the panel itself opens another run. */
  #keep() {
    this.runId = this.store.state.runId;
    this.#draw();
  }

  /** The seed, or the seed offset, that identifies the user's own run among the replays. */
  #ownSeed() {
    return this.study.steps >= 0 ? '0' : this.study.seed;
  }

  /**
   * @param {Replay[]} list
   * @param {Replay} replay
   */
  #add(list, replay) {
    list.push(replay);
    if (this.willDraw) return;
    this.willDraw = true;
    setTimeout(async () => {
      await this.#count();
      this.willDraw = false;
      this.#draw();
    }, DRAW_EVERY_MS);
  }

  #draw() {
    const { study, shown, isBusy, size } = this;
    const replays = study.replays.filter(({ isRefused }) => !isRefused);
    replays.sort(longestFirst);
    const own = replays.find(({ seed }) => seed === this.#ownSeed());
    const hasReplays = study.replays.length > 0;
    const views = {
      replays: () => ({
        text: describeReplays(study.tally, own, study.statistics, study.replays),
        picture: drawReplays(replays, own, size, (seed) => this.#open(seed)),
        done: study.replays.length,
      }),
      decision: () => ({
        text: describeDecision(
          study.decision,
          describeQuestion(study.statistics?.question ?? null),
          study.hasOutcome,
        ),
        picture: study.decision ? drawDecision(study.decision, study.marks, size) : nothing,
        done: null,
      }),
      experiment: () => {
        const pairs = pairsOf(study.replays, study.changed);
        return {
          text: describeExperiment(study.experiment?.question ?? '', study.comparison, pairs),
          picture: drawExperiment(pairs, this.#ownSeed(), size),
          done: study.changed.length,
        };
      },
    };
    const { text, picture, done } = views[shown]();
    setAttribute(this.root, 'data-asked', hasReplays || isBusy ? REPLAYS : 0);
    setAttribute(this.root, 'data-done', study.replays.length);
    render(
      html`<div class="scroll" tabindex="0">
          <h2>Was that bad luck?</h2>
          <p class="soft" ?hidden=${hasReplays}>
            Runs the same scenario ${REPLAYS} times with other seeds, from the start or from this moment on. Each line is one rerun,
            red for its longest write outage.
          </p>
          <p class="row">
            <button type="button" class="primary" @click=${() => this.#replay(false)}>From the start</button>
            <button type="button" @click=${() => this.#replay(true)}>From here</button>
            <button type="button" ?hidden=${!isBusy} @click=${() => this.#stop()}>Cancel${done === null ? '' : ` (${done} of ${REPLAYS})`}</button>
            <button type="button" ?hidden=${!this.ownRun} @click=${() => this.#return()}>Back to your own run</button>
          </p>
          <p role="status">${text}</p>
          ${shown === 'replays' && hasReplays ? this.#drawEnds(replays) : nothing}
          <p class="soft">Here, a time without a working leader counts as an outage, even if no write was waiting.</p>
        </div>
        <div class="futures" ?hidden=${!hasReplays}>
          ${this.#drawQuestions(own !== undefined && replays.length >= REPLAYS_MIN)}
          <div class="picture">
            <svg aria-hidden="true" width=${size.width} height=${size.height}>${size.width > 0 ? picture : nothing}</svg>
          </div>
        </div>`,
      this.root,
    );
  }

  /** @param {Replay[]} replays the longest outage first */
  #drawEnds(replays) {
    const open = (/** @type {number} */ i) => () => this.#open(replays.at(i)?.seed ?? '');
    return html`<p class="row">
      <button type="button" @click=${open(0)}>Open the longest</button>
      <button type="button" @click=${open(-1)}>Open the shortest</button>
    </p>`;
  }

  /**
   * The follow-up questions, offered once there are enough replays from the start.
   * @param {boolean} hasEnough
   */
  #drawQuestions(hasEnough) {
    const { study, shown, isBusy } = this;
    if (!hasEnough || study.steps >= 0 || (isBusy && shown === 'replays')) return nothing;
    const isShown = (/** @type {Experiment} */ experiment) =>
      shown === 'experiment' && experiment.name === study.experiment?.name;
    const showReplays = () => {
      this.shown = 'replays';
      this.#draw();
    };
    return html`<p class="row">
      <button type="button" aria-pressed=${shown === 'replays'} @click=${showReplays}>All ${REPLAYS}</button>
      <button type="button" aria-pressed=${shown === 'decision'} @click=${() => this.#findDecision()}>When was it decided?</button>
      What if:
      ${study.source.experiments.map(
        (experiment) =>
          html`<button type="button" title="What if ${experiment.question}" aria-pressed=${isShown(experiment)} @click=${() => this.#try(experiment)}>${experiment.name}</button>`,
      )}
    </p>`;
  }
}
