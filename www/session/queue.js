// Runs the reader's actions one at a time, so that each sees the effect of the earlier ones, however quickly the reader
// triggers them. In this folder, a method whose name ends in `Now` is a part of an action, and does not enter the queue.

import { sentenceOf } from '../format.js';

/** @import { Caller } from '../engine/client.js' */
/** @import { Store } from '../state.js' */
/** @import { Report } from '../types.d.ts' */

export class ActionQueue {
  /**
   * @param {Store} store
   * @param {Caller} client
   */
  constructor(store, client) {
    this.store = store;
    this.client = client;
    /** Settles when the reader's last action is complete. */
    /** @type {Promise<unknown>} */
    this.last = Promise.resolve();
    /** Whether a frame waits for its view. There is one such request at a time. */
    this.isPolling = false;
    /** Whether the reader has cancelled a seek since the last problem. */
    this.isCancelled = false;
  }

  /**
   * Queues an action behind the reader's earlier ones.
   * @template T
   * @param {() => Promise<T>} action must not wait for another one
   * @returns {Promise<T>}
   */
  add(action) {
    const { view, versions, loadedPercent } = this.store.state;
    if (view && !versions && loadedPercent !== null)
      this.store.set({ notice: 'This happens as soon as the cluster has loaded' });
    const done = this.last.then(action);
    this.last = done.catch(() => {});
    return done;
  }

  /**
   * Like `add`, but skips the action if another run is on screen by then, because its subject no longer exists.
   * @param {() => Promise<unknown>} action
   */
  addToThisRun(action) {
    const { runId } = this.store.state;
    return this.add(async () => runId === this.store.state.runId && action());
  }

  /** Stops a seek at the moment that it has reached. */
  cancelSeek() {
    this.isCancelled = true;
    this.client.cancelSeek();
  }

  /** @param {Promise<Report>} answer */
  show(answer) {
    return this.orShowProblem(answer.then((report) => this.store.receive(report)));
  }

  /**
   * Awaits `work`, and shows the error if it fails.
   * @param {Promise<unknown>} work
   * @returns {Promise<boolean>} whether it succeeded
   */
  async orShowProblem(work) {
    try {
      await work;
      return true;
    } catch (error) {
      this.showProblem(error);
      // A cancelled seek leaves the run at another moment.
      if (this.isCancelled) this.store.receive(await this.client.call('report'));
      this.isCancelled = false;
      return false;
    }
  }

  /** @param {unknown} error */
  showProblem(error) {
    this.store.set({ seekingNs: 0 });
    if (!this.store.state.panic) this.store.set({ problem: sentenceOf(error) });
  }
}
