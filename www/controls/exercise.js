// The reader's turn in an exercise: keeps the verdict up to date, limits the tools, and shows why a goal is not met.

import { byId } from '../dom.js';
import { sentenceOf } from '../format.js';
import { goalOf } from '../view/lesson.js';
import { judge, momentKeyOf } from './judging.js';

/** @import { Session } from '../session.js' */
/** @import { Store } from '../state.js' */
/** @import { Check, State } from '../types.d.ts' */

/**
 * The section with the goal of the run; -1 outside the reader's turn.
 * @param {State} state
 */
export function turnOf({ article, commentary }) {
  const { run, isTurn } = commentary?.lesson ?? {};
  return isTurn ? goalOf(article, run) : -1;
}

export class Exercise {
  /**
   * @param {Store} store
   * @param {Session} session
   */
  constructor(store, session) {
    this.store = store;
    this.session = session;
    this.judged = '';
    /** The engine's commands, while an exercise allows only some. */
    /** @type {string[] | null} */
    this.allCommands = null;
    /** Whether the stage is on its way to a detour. */
    this.isLeaving = false;
    /** The element that last had the keyboard's focus in an exercise. */
    /** @type {Element | null} */
    this.focused = null;
  }

  /** @param {State} state */
  update(state) {
    const { store, session } = this;
    const goal = state.article?.sections[turnOf(state)]?.goal;
    if (goal && state.commands !== goal.tools) {
      this.allCommands ??= state.commands;
      store.set({ commands: goal.tools });
    } else if (!goal && this.allCommands) {
      store.set({ commands: this.allCommands });
      this.allCommands = null;
    }
    this.#keepFocus(Boolean(goal));
    const isOwn = () => !this.isLeaving && !store.state.detour;
    const key = goal && isOwn() && !state.isOpening && !state.panic ? momentKeyOf(state) : '';
    if (key === this.judged) return;
    this.judged = key;
    if (!key) return void (state.verdict && store.set({ verdict: null }));
    // The run may have left its turn meanwhile.
    judge(session, [], (verdict) => store.set({ verdict }), isOwn).catch(() => {});
  }

  /**
   * A move can remove its own button, and the keyboard must not lose its place.
   * @param {boolean} isTurn
   */
  #keepFocus(isTurn) {
    const isGone = this.focused?.checkVisibility() === false;
    if (isGone && document.activeElement === document.body) byId('next').focus();
    this.focused = isTurn ? document.querySelector(':focus-visible') : null;
  }

  /**
   * Shows the moment, or the future, that a check names.
   * @param {Check} check
   */
  show({ script, pastNs, text }) {
    if (pastNs !== null) return this.session.seek(pastNs);
    return this.#takeDetour(async () => {
      this.store.receive(await this.session.query('finishScript', script));
      return text;
    });
  }

  /** Repeats the reader's moves with the rule on, up to the first one that has another effect. */
  showWithRule() {
    return this.#takeDetour(async () => {
      const { recording, atNs, text } = await this.session.query('withRule');
      await this.session.openRecording(recording, { at: { to: 'time', at: atNs } });
      return text;
    });
  }

  /** @param {() => Promise<string>} go returns what the stage then shows */
  async #takeDetour(go) {
    const { store, session } = this;
    const left = await session.save();
    this.isLeaving = true;
    try {
      if (left) store.set({ detour: { text: await go(), left } });
    } catch (error) {
      store.set({ problem: sentenceOf(error) });
    }
    this.isLeaving = false;
  }
}
