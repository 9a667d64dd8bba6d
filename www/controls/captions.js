// Goes from one caption of the run to the next one and back, with the scene. After the newest one, the run plays on until there is another.

import { captionsOf, ENDING, momentOf } from '../view/headline.js';
import { seenCaptions } from '../view/story.js';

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
    /** The newest caption when the run began to play to the next one; `null` if it does not. */
    /** @type {string | null} */
    this.playsFrom = null;
    /** Whether it has begun to play since. */
    this.hasBegun = false;
  }

  /**
   * Shows the caption before or after the headline.
   * @param {1 | -1} by
   */
  move(by) {
    const { captions, index } = seenCaptions(this.store.state);
    const next = captions[index + by];
    if (next) return this.show(next.id);
    if (by > 0 && captions[index]?.id === ENDING) return this.show(ENDING);
    return by > 0 ? this.playToNext() : undefined;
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
    // What the last caption says may be visible only some time after its event, unless it is a step in the middle of a phase.
    const isStep = caption.phase > 0 && phaseEndNs[caption.phase] === undefined;
    const goesToHead = caption === captions.at(-1) && !isStep;
    await session.seek(Math.max(momentOf(caption, captions), goesToHead ? headNs : 0), true);
    if (store.state.runId !== runId) return;
    // Others may have the same time.
    const newestId = captionsOf(store.state).at(-1)?.id ?? '';
    if (id !== newestId) store.set({ caption: { id, newestId } });
  }

  /** Plays the running phase or script, or else the next phase, up to its next caption. */
  playToNext() {
    const { state } = this.store;
    if (!state.view) return undefined;
    const { phase, scenario } = state.view;
    const isStory = !scenario && (phase.next !== null || phase.running > 0);
    if (!isStory && !state.isRunningScript) return undefined;
    [this.playsFrom, this.hasBegun] = [state.seenCaptions.at(-1)?.id ?? '', false];
    return isStory ? this.session.nextPhase() : this.session.play();
  }

  /** Lets the run play past the next caption. */
  cancel() {
    this.playsFrom = null;
  }

  /** @param {State} state */
  update(state) {
    if (this.playsFrom === null) return;
    const { seenCaptions: seen } = state;
    const next = seen[seen.findIndex(({ id }) => id === this.playsFrom) + 1];
    // The user has paused it.
    if (!next && this.hasBegun && !state.playing) this.cancel();
    this.hasBegun ||= state.playing;
    if (!next) return;
    this.cancel();
    // The run may have played on a little, and several captions may be new.
    this.session.seek(momentOf(next, seen), true);
  }
}
