// Submits the reader's commands, and plays what each of them leads to.

import { headlineOf } from '../model/headline.js';
import { ENDLESS, TO_ANSWER } from './playback.js';

/** @import { Command, State } from '../types.d.ts' */
/** @import { Playback } from './playback.js' */
/** @import { ActionQueue } from './queue.js' */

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

/** The faults that leave the run at a decisive moment, so that the reader can combine them. */
/** @type {Command['type'][]} */
const AT_ONCE = ['crash', 'separate', 'isolate', 'pause'];

/**
 * One action of the reader. Its commands are one step of Undo, even if time passes between them.
 * @typedef {{ commandCount: number }} Click
 */

export class Commands {
  /**
   * @param {ActionQueue} queue
   * @param {Playback} playback
   */
  constructor(queue, playback) {
    this.queue = queue;
    this.store = queue.store;
    this.playback = playback;
  }

  /**
   * @param {Command} command
   * @param {'show' | 'answer'} [then] see `submitTogether`
   */
  submit(command, then) {
    return this.submitTogether(() => [command], then);
  }

  /**
   * Submits the commands of one click at one moment.
   * @param {(state: State) => Command[]} commandsFor is called when the earlier actions have taken effect
   * @param {'show' | 'answer'} [then] `show` plays at least until their effect has been shown. `answer` plays a paused
   * run up to the result of a request, or through the effect of a fault.
   */
  submitTogether(commandsFor, then) {
    return this.queue.addToThisRun(async () => {
      const [commands, click] = [commandsFor(this.store.state), { commandCount: 0 }];
      const last = commands.pop();
      if (!last) return;
      if (commands.length > 0) await this.playback.pauseNow();
      for (const command of commands) await this.submitNow(command, click);
      const stays = this.#staysPaused(last);
      if (!(await this.submitNow(last, click)) || stays || !then) return;
      await (then === 'show' ? this.#showEffect() : this.#showAnswer(last));
    });
  }

  /**
   * @param {Command} command
   * @param {Click} click
   * @returns {Promise<boolean>} whether it was accepted
   */
  async submitNow(command, click) {
    const { store, queue } = this;
    if (store.state.detour) {
      store.set({ problem: 'This is a copy. Go back to your run first.' });
      return false;
    }
    // Clear any error from an earlier command.
    store.set({ problem: '' });
    // The stop to which a lesson plays will not come.
    if (store.state.activity.followsText(store.state)) await this.playback.pauseNow();
    const hasCommanded = store.state.hasCommanded || !store.state.verdict?.isSolved;
    // Another click may have come in between, while this one was playing a phase.
    const joins = click.commandCount > 0 && click.commandCount === store.state.commandCount;
    if (!(await queue.show(queue.client.call('submit', command, joins)))) return false;
    click.commandCount = store.state.commandCount;
    store.set({ isWaiting: false, hasCommanded });
    return true;
  }

  /**
   * Runs a script from this moment on.
   * @param {string} text
   * @returns {Promise<string>} the script that leads to this moment
   * @throws {Error} with line and reason if the script has a mistake; the run then does not change
   */
  runScript(text) {
    const { store, queue, playback } = this;
    return queue.add(async () => {
      await playback.pauseNow();
      const prelude = await queue.client.call('scriptToHere');
      store.receive(await queue.client.call('runScript', text, false));
      store.set({ hasCommanded: store.state.hasCommanded || !store.state.verdict?.isSolved });
      await playback.playNow(ENDLESS);
      return prelude;
    });
  }

  async #showEffect() {
    const { playback } = this;
    const goesOn =
      playback.followUp || playback.end === ENDLESS || playback.end?.until === 'effect';
    if (!this.store.state.playing || !goesOn) await playback.playNow(playback.toEffect());
  }

  /** @param {Command} command */
  async #showAnswer({ type }) {
    const [{ commentary, playing }, { playback }] = [this.store.state, this];
    const isUntold = type === 'drop_message' && !commentary?.owesAnswer;
    const goesOn = playing && playback.end !== TO_ANSWER && !commentary?.holdsTimers;
    if (goesOn || ON_MESSAGES.includes(type) || isUntold) return;
    await playback.playNow(commentary && REQUESTS.includes(type) ? TO_ANSWER : playback.toEffect());
  }

  /** @param {Command} command */
  #staysPaused({ type }) {
    const { state } = this.store;
    const isDecisive =
      !state.playing && state.commentary?.holdsTimers && headlineOf(state)?.awaitsReader;
    return isDecisive && AT_ONCE.includes(type);
  }
}
