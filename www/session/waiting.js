// Lets the cluster keep serving while the page waits for a click.

import { FIGURES_NS } from '../engine/stops.js';

/** @import { ActionQueue } from './queue.js' */

export class Waiting {
  /** @param {ActionQueue} queue */
  constructor(queue) {
    this.queue = queue;
    this.store = queue.store;
    /** The virtual time for which the cluster has yet to serve. */
    this.owedNs = 0;
    /** Up to when it has served since the first view, without a command. */
    this.firstViewUntilNs = 0;
  }

  /** Begins to wait, if nothing but a click can come next. */
  begin() {
    const { state } = this.store;
    const { view, commentary, playing, headNs, still, reducedMotion } = state;
    if (!view || !commentary || playing || still || reducedMotion || view.timeNs < headNs) return;
    const isOver =
      view.phase.running === 0 &&
      !['script', 'effect'].includes(state.activity.continuation(state));
    this.store.set({ isWaiting: isOver });
  }

  /**
   * Advances the waiting cluster. Called by loop.js.
   * @param {number} byNs
   */
  async serve(byNs) {
    const { store, queue } = this;
    this.owedNs = Math.min(this.owedNs, 4 * byNs) + byNs;
    if (queue.isPolling) return;
    queue.isPolling = true;
    await queue.addToThisRun(async () => {
      if (!store.state.isWaiting) return;
      const [owedNs, isFirstView] = [this.owedNs, this.endsAtFirstView];
      this.owedNs = 0;
      const served = queue.client.call('serve', owedNs).then((it) => store.receive(it, true));
      if (!(await queue.orShowProblem(served))) store.set({ isWaiting: false });
      if (isFirstView) this.firstViewUntilNs = store.state.headNs;
    });
    queue.isPolling = false;
  }

  /** Whether nothing has happened on this branch since the page has opened it. */
  get endsAtFirstView() {
    const { headNs, phaseEndNs } = this.store.state;
    return headNs === (phaseEndNs[1] ?? 0) + FIGURES_NS || headNs === this.firstViewUntilNs;
  }
}
