// Opens, switches, names and compares the branches of the run.

/** @import { Calls } from '../types.d.ts' */
/** @import { Playback } from './playback.js' */
/** @import { ActionQueue } from './queue.js' */

export class Branches {
  /**
   * @param {ActionQueue} queue
   * @param {Playback} playback
   */
  constructor(queue, playback) {
    this.queue = queue;
    this.client = queue.client;
    this.playback = playback;
  }

  /** Returns to the moment before the reader's last click, on a new branch without its commands. */
  undo() {
    // A key can repeat faster than the page learns that nothing is left.
    return this.queue.addToThisRun(async () => {
      if (this.queue.store.state.canUndo) await this.#whilePausedNow('undo');
    });
  }

  /** Leaves the script of a lesson at this moment, and holds the timers. */
  takeOver() {
    return this.queue.addToThisRun(() => this.#whilePausedNow('takeOver'));
  }

  /**
   * Replays a branch from a step on with another seed, as a new branch.
   * @param {Parameters<Calls['branchWithSeed']>} args
   */
  replayWithSeed(...args) {
    return this.queue.addToThisRun(() => this.#whilePausedNow('branchWithSeed', ...args));
  }

  /**
   * Goes to the end of a branch.
   * @param {number} branch
   */
  open(branch) {
    return this.queue.addToThisRun(() => this.#whilePausedNow('openBranch', branch));
  }

  /**
   * @param {number} branch
   * @param {string} name
   */
  rename(branch, name) {
    const { queue, client } = this;
    return queue.addToThisRun(() => queue.show(client.call('renameBranch', branch, name)));
  }

  /**
   * @param {number} branch
   * @returns {Promise<unknown>} whether it is gone
   */
  remove(branch) {
    const { queue, client } = this;
    return queue.addToThisRun(() => queue.show(client.call('removeBranch', branch)));
  }

  /**
   * Compares the current branch with another one.
   * @param {number | null} branch `null` to end the comparison
   */
  compareWith(branch) {
    // The branch may have been deleted meanwhile.
    return this.#showDifference(
      branch === null ? null : this.client.call('compareWithBranch', branch).catch(() => null),
    );
  }

  /**
   * Compares the current branch with any other run.
   * @param {string} summary of that run, from another worker
   */
  compareWithSummary(summary) {
    return this.#showDifference(this.client.call('compareWithSummary', summary));
  }

  /** @param {Promise<import('../types.d.ts').Comparison | null> | null} answer */
  async #showDifference(answer) {
    const { store } = this.queue;
    const { runId } = store.state;
    const difference = await answer;
    if (runId === store.state.runId) store.set({ difference });
  }

  /**
   * Pauses, makes a call, and shows the answer.
   * @template {'branchWithSeed' | 'takeOver' | 'undo' | 'openBranch'} Name
   * @param {Name} name
   * @param {Parameters<Calls[Name]>} args
   */
  async #whilePausedNow(name, ...args) {
    await this.playback.pauseNow();
    await this.queue.show(this.client.call(name, ...args));
  }
}
