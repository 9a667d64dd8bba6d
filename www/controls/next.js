// "Next": what the main button, Page Down and the element's `next()` do. The activity chooses the action.

/** @import { Session } from '../session.js' */
/** @import { Store } from '../state.js' */
/** @import { Action, Command } from '../types.d.ts' */
/** @import { CaptionSteps } from './captions.js' */
/** @import { BrowserHistory } from './history.js' */

/** An action that takes more virtual time than this waits for something that will not come. */
const ACTION_MAX_NS = 30e9;

export class Next {
  /**
   * @param {Store} store
   * @param {Session} session
   * @param {CaptionSteps} captions
   * @param {BrowserHistory} history
   * @param {{ noteProgress(): unknown }} dialogs
   */
  constructor(store, session, captions, history, dialogs) {
    this.store = store;
    this.session = session;
    this.captions = captions;
    this.history = history;
    this.dialogs = dialogs;
    /** How many actions have not returned yet. One that plays a phase returns when the phase starts. */
    this.pending = 0;
  }

  async go() {
    const { state } = this.store;
    if (state.isOpening) return;
    this.pending += 1;
    try {
      await this.#act(state.activity.next(state));
    } finally {
      this.pending -= 1;
    }
  }

  /** Skips the sentences of what `go` has begun, so that the next call acts on its result. */
  async finish() {
    const { store, session } = this;
    const endNs = (store.state.view?.timeNs ?? 0) + ACTION_MAX_NS;
    for (;;) {
      await session.queue.last;
      const { playing, willPause, view } = store.state;
      const isUnderWay = this.pending > 0 || (playing && willPause);
      if (!isUnderWay || (view?.timeNs ?? 0) > endNs) return;
      if (playing) await session.playback.skipSentence();
      await new Promise(requestAnimationFrame);
    }
  }

  /** @param {Action} action */
  #act(action) {
    const [{ playback }, { lesson }] = [this.session, this.captions];
    switch (action.type) {
      case 'none':
        return undefined;
      case 'toggle':
      case 'playEffect':
      case 'playToAnswer':
        return playback[action.type]();
      case 'skip':
        return playback.skipSentence();
      case 'step':
        return this.captions.move(1);
      case 'undo':
        return this.history.undo();
      case 'resume':
      case 'nextRun':
      case 'handIn':
        return lesson?.[action.type]();
      case 'phase':
        return this.#playPhase();
      case 'command':
        return this.#submit(action.command);
      case 'visit':
        this.#noteEnd();
        return this.history.visit(action.scenario);
      case 'end':
        return this.#noteEnd();
    }
  }

  #noteEnd() {
    this.store.set({ hasReadOn: true });
    this.dialogs.noteProgress();
  }

  /** @param {Command} command */
  #submit(command) {
    const { commands } = this.session;
    if (!this.store.state.view?.phase.running)
      return commands.submit(command, command.type === 'move' ? 'answer' : 'show');
    commands.submit(command);
    return this.#playPhase();
  }

  /** A command may complete the running phase at once, and the next phase must not start then. */
  #playPhase() {
    const { view, isRunningScript, bookmark } = this.store.state;
    const { phases, playback } = this.session;
    if (!view?.phase.running) return phases.runTo();
    const followsScript = isRunningScript && view.timeNs >= (bookmark?.reader.openingEndNs ?? 0);
    return followsScript ? playback.play() : phases.runTo(view.phase.running);
  }
}
