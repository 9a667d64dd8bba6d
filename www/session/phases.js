// Plays the four phases, and goes back to the end of one.

import { FIGURES_NS } from '../engine/stops.js';
import { ownCutOf } from '../model/cut.js';
import { selectionFor } from '../model/selection.js';
import { ENDLESS, TO_PHASE_END } from './playback.js';

/** @import { Command, Mark } from '../types.d.ts' */
/** @import { Click, Commands } from './commands.js' */
/** @import { Playback } from './playback.js' */
/** @import { ActionQueue } from './queue.js' */
/** @import { Waiting } from './waiting.js' */

/** @param {Mark} mark */
const endsRest = ({ name, rank }) => rank > 0 || name === 'phase_started';

export class Phases {
  /**
   * @param {ActionQueue} queue
   * @param {Playback} playback
   * @param {Commands} commands
   * @param {Waiting} waiting
   */
  constructor(queue, playback, commands, waiting) {
    this.queue = queue;
    this.store = queue.store;
    this.playback = playback;
    this.commands = commands;
    this.waiting = waiting;
  }

  /**
   * Plays to the end of a phase, or goes back to it.
   * @param {number} [phase] by default the next one
   */
  runTo(phase) {
    return this.queue.add(async () => {
      const { state } = this.store;
      const { view, phaseEndNs, marks } = state;
      if (!view || !state.activity.tools(state).phases) return;
      const target = phase ?? view.phase.completed + 1;
      const end = phaseEndNs[target];
      if (target > view.phase.completed) await this.#playTo(target, { commandCount: 0 });
      else if (end !== undefined) {
        // At the end of the first and the last phase, the figures still show the second before it.
        const restNs = target === 1 || target === 4 ? FIGURES_NS : 0;
        const nextNs = marks.find((mark) => mark.timeNs > end && endsRest(mark))?.timeNs;
        await this.playback.seekNow(
          Math.min(end + restNs, (nextNs ?? Number.POSITIVE_INFINITY) - 1),
        );
      }
    });
  }

  /** Plays the running phase, or the next one, but only up to the next sentence. */
  playToSentence() {
    return this.queue.add(async () => {
      await this.playback.pauseNow();
      const isRunning = this.store.state.view?.phase.running !== 0;
      if (isRunning || (await this.#start({ commandCount: 0 })))
        await this.playback.playNow(TO_PHASE_END, true);
    });
  }

  /**
   * Plays to the end of the running phase, or of the next one, and repeats that up to `target`. If the reader has
   * pressed Play, playback continues after it.
   * @param {number} target
   * @param {Click} click
   */
  async #playTo(target, click) {
    const { store, playback } = this;
    const { view, playing } = store.state;
    playback.followUp = async () => {
      const { completed = 0, running } = store.state.view?.phase ?? {};
      if (completed >= target) playback.followUp = null;
      else if (running === 0) await this.#playTo(target, click);
    };
    if (view?.phase.running === 0 && !(await this.#start(click))) playback.followUp = null;
    else if (!playing || playback.end !== ENDLESS) await playback.playNow(TO_PHASE_END);
  }

  /**
   * Starts the next phase. After a step back through the story, it starts where it did or would have, so that the
   * story repeats itself on the same branch.
   * @param {Click} click
   * @returns {Promise<boolean>} whether it runs
   */
  async #start(click) {
    const { store, queue, commands } = this;
    const { view, marks, headNs } = store.state;
    const { eventSeq = 0, timeNs = 0 } = view ?? {};
    const next = marks.find((mark) => mark.seq > eventSeq && endsRest(mark));
    const cut = ownCutOf(store.state);
    if (cut !== null && view) store.set({ cutKey: cut, ...selectionFor(view, 'none:0') });
    if (
      next?.name === 'phase_started' &&
      (view?.phase.completed !== 1 || cut === (await this.#recordedCut()))
    )
      return queue.show(queue.client.call('seek', next.timeNs + 1, true));
    if (!next && this.waiting.endsAtFirstView && timeNs < headNs)
      await queue.show(queue.client.call('seek', headNs, false));
    if (cut !== null && view?.phase.next) {
      const { shard } = view.phase.next;
      if (!(await commands.submitNow({ type: 'split', shard, key: cut }, click))) return false;
    }
    return commands.submitNow({ type: 'next_phase' }, click);
  }

  /** The key of the branch's next command, if that is a split. */
  async #recordedCut() {
    /** @type {{ commands: { command: Command }[] }} */
    const { commands } = JSON.parse(await this.queue.client.call('recording'));
    const next = commands[this.store.state.commandCount]?.command;
    return next?.type === 'split' ? next.key : null;
  }
}
