// Builds the report that the page gets after each call. It contains only what has changed since the last report. Used
// by host.js.

/** @import { Report } from '../types.d.ts' */
/** @import { Player } from './player.js' */
/** @import { Run } from './run.js' */

export class Reporter {
  /**
   * @param {Run} run
   * @param {Player} player
   */
  constructor(run, player) {
    this.run = run;
    this.player = player;
    /** The last view that was sent. */
    /** @type {import('../types.d.ts').View | null} */
    this.sent = null;
    /** The last warning that was sent. A seek repeats the script, but should not repeat its warning. */
    this.warned = '';
  }

  /**
   * @param {boolean} [isProgress] whether only time has passed since the last report
   * @returns {Report}
   */
  report(isProgress = false) {
    const view = this.run.view();
    const isNew = view !== this.sent;
    const sentSeq = this.sent?.eventSeq ?? 0;
    // The page keeps only the latest events, so after a seek back it may lack the earlier ones.
    const since = view.eventSeq < sentSeq ? 0 : sentSeq;
    const events = view.eventSeq > since ? this.run.playback.eventsSince(since) : [];
    return this.#report(isNew ? view : null, events, null, isProgress);
  }

  /**
   * A report after a change of the branch. It contains all events of the new branch.
   * @returns {Report}
   */
  reportBranch() {
    const view = this.run.view();
    const marks = this.run.playback.marks();
    return this.#report(view, this.run.playback.eventsSince(0), marks, false);
  }

  /**
   * @param {Report['view']} view
   * @param {Report['events']} events
   * @param {Report['marks']} marks
   * @param {boolean} isProgress
   * @returns {Report}
   */
  #report(view, events, marks, isProgress) {
    const { run, player } = this;
    const article = this.sent ? null : run.article;
    this.sent = view ?? this.sent;
    const warning = view ? run.scriptWarning() : '';
    const isNew = warning !== '' && warning !== this.warned;
    const scriptError = player.scriptError || (isNew ? warning : '');
    player.scriptError = '';
    this.warned = warning || this.warned;
    return {
      runId: run.id,
      view,
      article,
      sceneDetails: view && run.sceneDetails(),
      commentary: view && run.commentary(),
      events,
      interruptions: view && run.playback.interruptions(),
      marks,
      branches: player.isPlaying ? null : run.playback.branches(),
      playing: player.isPlaying,
      nextSentenceNs: player.nextSentenceNs(),
      isLagging: player.isLagging,
      headNs: run.position.headNs,
      isRunningScript: run.position.isRunningScript || player.endNs > 0,
      commandCount: run.position.commands,
      scriptError,
      bookmark: run.bookmark(),
      ...(isProgress
        ? {}
        : { saved: run.save(), canUndo: Boolean(run.source.simulator?.beforeLastCommand()) }),
    };
  }
}
