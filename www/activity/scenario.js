// A script that plays by itself, from the gallery or from the reader.

import { headlineOf } from '../model/headline.js';
import { remediesFor } from '../model/remedy.js';
import { PHASES } from './phases.js';
import { holdsTimersByHand, letTimePass, NEXT_SENTENCE, RUN, toNextUnit } from './run.js';

/** @import { Action, ReaderActivity, State } from '../types.d.ts' */

/** @type {ReaderActivity} */
export const SCENARIO = {
  ...RUN,
  kind: 'scenario',
  next: (state) => beforeEnd(state) ?? toNextUnit(state),
};

/**
 * The action while a script has not ended, or the reader drives its run; otherwise `null`.
 * @param {State} state
 * @returns {Action | null}
 */
export function beforeEnd(state) {
  const { view, commentary, isRunningScript } = state;
  if (holdsTimersByHand(state)) return letTimePass(state);
  const isStuck = headlineOf(state)?.topic === 'script-waits';
  if (isStuck && view && remediesFor(view, commentary).length > 0) return PHASES.next(state);
  return isRunningScript ? NEXT_SENTENCE : null;
}
