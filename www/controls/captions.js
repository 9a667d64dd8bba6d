// Steps forward and back through the run's captions, and moves the scene along. Stepping past the newest caption plays
// the run until the next one appears.

import { byId } from '../dom.js';
import {
  captionsOf,
  ENDING,
  isStop,
  momentOf,
  seenCaptions,
  sentenceBeside,
  statementOf,
} from '../model/headline.js';
import { earlierRunOf } from '../model/lesson.js';

/** @import { Session } from '../session.js' */
/** @import { Store } from '../state.js' */
/** @import { State } from '../types.d.ts' */

export class CaptionSteps {
  /**
   * @param {Store} store
   * @param {Session} session
   */
  constructor(store, session) {
    this.store = store;
    this.session = session;
    /** Set while playing to the next caption: called when playback ends, with whether it was cancelled. */
    /** @type {((isCancelled: boolean) => void) | null} */
    this.playing = null;
    /** Settles when the last move is complete. */
    /** @type {Promise<unknown>} */
    this.lastMove = Promise.resolve();
    /** Counts cancellations. Each one drops the queued moves. */
    this.cancellations = 0;
    /** Takes over in a lesson. details.js sets it. */
    /** @type {import('./lesson-steps.js').LessonSteps | null} */
    this.lesson = null;
  }

  /**
   * Shows the caption before or after the headline, once earlier moves and actions are complete.
   * @param {1 | -1} by
   */
  move(by) {
    if (by < 0 && this.playing) this.cancel();
    const { cancellations } = this;
    const move = async () => {
      await this.session.queue.last;
      if (cancellations === this.cancellations) await this.#move(by);
    };
    const lastMove = this.lastMove.then(move, move);
    this.lastMove = lastMove;
    // The headline is final only in the frame after the move.
    const headline = byId('headline');
    headline.setAttribute('aria-busy', 'true');
    const settle = () => this.lastMove === lastMove && headline.removeAttribute('aria-busy');
    const end = () => requestAnimationFrame(() => requestAnimationFrame(settle));
    lastMove.then(end, end);
    return lastMove;
  }

  /** @param {1 | -1} by */
  #move(by) {
    const { state } = this.store;
    if (state.activity.followsText(state)) return this.lesson?.move(by);
    const { captions, index } = seenCaptions(state);
    const [nowNs, next] = [state.view?.timeNs ?? 0, sentenceBeside(state, by)];
    if (next) return this.show(next.id);
    if (by < 0)
      return earlierRunOf(state) < 0 ? undefined : this.lesson?.show(earlierRunOf(state), false);
    const last = captions[index];
    const lacksFigures = last?.id === ENDING && momentOf(last, captions) > nowNs;
    return lacksFigures ? this.show(ENDING) : this.#playToNext();
  }

  /**
   * Goes to the moment of a caption.
   * @param {string} id
   */
  async show(id) {
    const { store, session } = this;
    const { captions } = seenCaptions(store.state);
    const caption = captions.find((other) => other.id === id);
    if (!caption) return;
    const { runId, headNs, phaseEndNs } = store.state;
    // The effect that the last caption describes may appear only some time after its event, so go to the end of the
    // run, unless the caption is a step in the middle of a phase.
    const isStep = caption.phase > 0 ? phaseEndNs[caption.phase] === undefined : isStop(caption);
    const goesToHead = caption === captions.at(-1) && !isStep;
    await session.playback.seek(
      Math.max(momentOf(caption, captions), goesToHead ? headNs : 0),
      true,
    );
    if (store.state.runId !== runId) return;
    // Other captions may have the same timestamp, so select this one explicitly.
    const newestId = captionsOf(store.state).at(-1)?.id ?? '';
    store.set({ caption: { id, newestId } });
    if (id === newestId && goesToHead) session.waiting.begin();
  }

  /** Continues the run up to its next caption. */
  async #playToNext() {
    const { store, session } = this;
    const { seenCaptions: seen } = store.state;
    const continuation = store.state.activity.continuation(store.state);
    const action = store.state.activity.next(store.state);
    if (continuation === 'command' && action.type === 'command') {
      const { command } = action;
      // The last caption may lie before the end of the run, and a command in the past would open a branch.
      await session.playback.seek(store.state.headNs);
      await session.commands.submit(command);
      // An outage has its sentence at once. A repair or a harmless crash takes time to show, but that would skip the
      // sentences that the narrator still has to tell.
      const isOutage = command.type === 'crash' && statementOf(store.state)?.kind !== 'harmless';
      const isTold =
        isOutage || store.state.commentary?.owesAnswer || store.state.view?.phase.running;
      if (!isTold) await session.playback.playEffect();
    }
    if (continuation === 'command' || !continuation) return;
    const { cancellations } = this;
    await (continuation === 'phase'
      ? session.phases.playToSentence()
      : session.playback.playToSentence(continuation));
    if (cancellations !== this.cancellations) return;
    const isCancelled = await new Promise((end) => {
      this.playing = end;
      store.changed();
    });
    if (isCancelled) return;
    const [next, ...later] = store.state.seenCaptions.filter(
      ({ id }) => !seen.some((it) => it.id === id),
    );
    if (!next) {
      // An effect can end without another sentence.
      const isOver =
        continuation === 'effect' && store.state.activity.continuation(store.state) !== 'effect';
      await (isOver ? this.#playToNext() : this.cancel());
    } else if (later.length > 0 && !next.statement) {
      // Another sentence came at the same instant, or before the picture was complete.
      await this.show(next.id);
    }
  }

  /** Drops the queued moves. */
  cancel() {
    this.cancellations += 1;
    this.playing?.(true);
    this.playing = null;
  }

  /** @param {State} state */
  update({ playing }) {
    if (playing) return;
    this.playing?.(false);
    this.playing = null;
  }
}
