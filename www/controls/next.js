// "Next": what the main button, Page Down and the element's `next()` do. view/next-action.js chooses the action.

import { nextAction } from '../view/next-action.js';

/** @import { Session } from '../session.js' */
/** @import { Store } from '../state.js' */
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
   * @param {{ openGallery(): unknown }} dialogs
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
    this.pending += 1;
    try {
      await this.#act();
    } finally {
      this.pending -= 1;
    }
  }

  /** Skips the sentences of what `go` has begun, so that the next call acts on its result. */
  async finish() {
    const { store, session } = this;
    const endNs = (store.state.view?.timeNs ?? 0) + ACTION_MAX_NS;
    for (;;) {
      await session.lastAction;
      const { playing, view } = store.state;
      const isUnderWay = this.pending > 0 || (playing && session.willPause);
      if (!isUnderWay || (view?.timeNs ?? 0) > endNs) return;
      if (playing) await session.skipSentence();
      await new Promise(requestAnimationFrame);
    }
  }

  async #act() {
    const { store, session } = this;
    const action = nextAction(store.state);
    const { command, scenario, calls } = action;
    if (action.busy || store.state.isOpening) return undefined;
    if (action.skips) return session.skipSentence();
    if (action.steps) return this.captions.move(1);
    if (action.resumes) return this.captions.lesson?.resume();
    if (action.goesOn) return this.captions.lesson?.goOn();
    if (calls) return session[calls]();
    if (action.plays) return session.toggle();
    if (action.answers) return session.playToAnswer();
    if (action.opensGallery) return this.dialogs.openGallery();
    if (scenario !== undefined) return this.history.visit(scenario);
    const { view, isRunningScript, bookmark } = store.state;
    if (!view?.phase.running) {
      if (command?.type === 'move') return session.submitAndAnswer(command);
      return command ? session.submitAndShow(command) : session.nextPhase();
    }
    // Continue the running phase. The command may complete it at once, and the next phase must not start then.
    if (command) session.submit(command);
    const followsScript = isRunningScript && view.timeNs >= (bookmark?.reader.openingEndNs ?? 0);
    return followsScript ? session.play() : session.runToPhase(view.phase.running);
  }
}
