// The reader's turn in an exercise: keeps the verdict up to date, and shows why a goal is not met.

import { sentenceOf } from '../format.js';
import { openGoalOf } from '../model/lesson.js';
import { judge, momentKeyOf } from './judging.js';

/** @import { Session } from '../session.js' */
/** @import { Store } from '../state.js' */
/** @import { Check, State } from '../types.d.ts' */

export class Exercise {
  /**
   * @param {Store} store
   * @param {Session} session
   */
  constructor(store, session) {
    this.store = store;
    this.session = session;
    this.judged = '';
    /** Whether the stage is on its way to a detour. */
    this.isLeaving = false;
  }

  /** @param {State} state */
  update(state) {
    const { store, session } = this;
    const goal = state.article?.sections[openGoalOf(state)]?.goal;
    const isOwn = () => !this.isLeaving && !store.state.detour;
    const key = goal && isOwn() && !state.isOpening && !state.panic ? momentKeyOf(state) : '';
    if (key === this.judged) return;
    this.judged = key;
    if (!key) return void (state.verdict && store.set({ verdict: null }));
    // The run may have left its turn meanwhile.
    judge(session, [], (verdict) => store.set({ verdict }), isOwn).catch(() => {});
  }

  /**
   * Shows the moment, or the future, that a check names.
   * @param {Check} check
   */
  show({ script, pastNs, text }) {
    if (pastNs !== null) return this.session.playback.seek(pastNs);
    return this.#takeDetour(async () => {
      this.store.receive(await this.session.query('finishScript', script));
      return text;
    });
  }

  /** Repeats the reader's moves with the rule on, up to the first one that has another effect. */
  showWithRule() {
    return this.#takeDetour(async () => {
      const { recording, atNs, text } = await this.session.query('withRule');
      await this.session.runs.openRecording(recording, { at: { to: 'time', at: atNs } });
      return text;
    });
  }

  /** @param {() => Promise<string>} go returns what the stage then shows */
  async #takeDetour(go) {
    const { store, session } = this;
    const left = await session.runs.save();
    this.isLeaving = true;
    try {
      if (left) store.set({ detour: { text: await go(), left } });
    } catch (error) {
      store.set({ problem: sentenceOf(error) });
    }
    this.isLeaving = false;
  }
}
