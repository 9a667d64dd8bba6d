// A test of the reader's cluster against its challenge. Used by host.js.
//
// The test never changes the reader's branch. Each check runs in a copy of the engine's memory. If the cluster does not
// survive a crash, the test shows that crash on a temporary branch, which is never saved and accepts no commands.

import { yieldToMessages } from './messages.js';

/** @import { Check, Engine, Evidence, Verdict } from '../types.d.ts' */
/** @import { Run } from './run.js' */

export class ChallengeTest {
  /**
   * @param {Run} run at the moment to test
   * @param {Engine} engine
   */
  constructor(run, engine) {
    this.run = run;
    this.engine = engine;
    this.at = run.moment;
    this.branch = run.branch;
    /** @type {Verdict['result']} */
    this.result = 'testing';
    /** @type {Check[]} */
    this.checks = [];
    /** The test's own branch, while the run is on it. */
    /** @type {number | null} */
    this.ownBranch = null;
    /** The number of commands up to the moment that shows the result. */
    this.shownCommands = this.at.commands;
  }

  /**
   * Runs the checks up to the first that fails, and goes to the moment of its failure.
   * @param {() => void} showProgress
   */
  async check(showProgress) {
    const { run, engine } = this;
    for (let index = 0; this.result === 'testing'; index += 1) {
      this.#showResult();
      showProgress();
      await yieldToMessages();
      const check = run.inCopy(() => engine.checkChallenge(index));
      if (check?.text) this.checks.push(check);
      if (check?.failure) await this.#showFailure(index, check.failure);
      if (!check || check.failure) this.result = check ? 'failed' : 'passed';
    }
    this.shownCommands = run.position.commands;
    this.#showResult();
  }

  /** Returns from the test's own branch to the reader's, and deletes it. */
  async leave() {
    const { run, ownBranch } = this;
    if (ownBranch === null) return;
    const at = run.position.timeNs < this.at.timeNs ? run.moment : this.at;
    // The run changes its branch before a seek can be cancelled.
    this.ownBranch = null;
    await run
      .seek({ to: 'moment', at }, this.branch)
      .finally(() => this.engine.removeBranch(ownBranch));
  }

  /** Whether the reader's cluster is still the tested one: it has had no command since. */
  get isCurrent() {
    const { run } = this;
    if (this.ownBranch !== null) return true;
    const head = run.playback.head(null);
    const commands = head.to === 'moment' && head.at.commands;
    return run.branch === this.branch && commands === this.at.commands;
  }

  /** @returns {Verdict} */
  verdict() {
    const { result, checks, isCurrent, shownCommands } = this;
    return { result, checks, isCurrent, shownCommands };
  }

  /**
   * @param {number} index
   * @param {Evidence} evidence
   */
  async #showFailure(index, evidence) {
    const { run, engine } = this;
    if (evidence.kind === 'past') await run.seek({ to: 'time', at: evidence.ns });
    if (evidence.kind !== 'afterCrash') return;
    run.save();
    engine.branchWithoutRest();
    this.ownBranch = run.branch;
    engine.renameBranch(this.ownBranch, 'The test’s crash');
    engine.checkChallenge(index);
    run.refresh();
  }

  #showResult() {
    const hasPassed = this.result === 'testing' ? null : this.result === 'passed';
    this.run.showTest({ hasPassed, text: this.checks.at(-1)?.text ?? '' });
  }
}
