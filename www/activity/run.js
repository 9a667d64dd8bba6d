// What all activities have in common: a run that the reader can change. Each activity overrides a part of it.

import { nextPhaseOf } from '../model/cut.js';
import { awaitsRecovery } from '../model/effect.js';
import { sentenceBeside } from '../model/headline.js';
import { unitOf } from '../model/lesson.js';

/** @import { Action, ReaderActivity, State } from '../types.d.ts' */

/** @type {Action} */
export const NEXT_SENTENCE = {
  type: 'step',
  label: 'Continue',
  about: 'Go on to the next sentence',
};

/** @type {Omit<ReaderActivity, 'kind' | 'next'>} */
export const RUN = {
  needsText: false,
  handsIn: false,
  nameOf: () => null,
  isComplete: () => false,
  aboutLink: () => ({ text: '', offersStart: false }),
  followsText: () => false,
  continuation(state) {
    const { view, commentary, isRunningScript } = state;
    if (isRunningScript) return 'script';
    if (holdsTimersByHand(state)) return 'effect';
    const isRecovering = view?.incidents.some((fault) => awaitsRecovery(fault, state));
    if (commentary && (commentary.owesAnswer || isRecovering)) return 'effect';
    const next = state.activity.next(state);
    if (next.type !== 'command') return nextPhaseOf(state) ? 'phase' : '';
    return commentary && !next.isEncore ? 'command' : '';
  },
  tools: ({ commentary, isRunningScript, allCommands }) => ({
    commands: allCommands,
    byHand: Boolean(commentary?.hasClassroomTools) && !isRunningScript,
    ask: true,
    splitAtKey: false,
    setLogs: false,
    phases: false,
    takeOver: false,
    resume: false,
  }),
  stage: () => ({ hidden: [], expectsRequests: false, isBuilding: false, hasExtras: true }),
};

/**
 * Whether the reader has the tools of the classroom, and the timers are held. No story goes on then.
 * @param {State} state
 */
export function holdsTimersByHand(state) {
  return state.activity.tools(state).byHand && state.commentary?.holdsTimers;
}

/**
 * The action in a run that only the reader drives. After steps back, it retraces them.
 * @param {State} state
 * @returns {Action}
 */
export function letTimePass(state) {
  if (state.playing) return { ...NEXT_SENTENCE, type: 'skip' };
  if (sentenceBeside(state, 1)) return NEXT_SENTENCE;
  return { type: 'playEffect', label: 'Continue', about: 'Let time pass' };
}

/**
 * @param {State} state
 * @returns {Action}
 */
export function toResult({ playing }) {
  if (playing) return { ...NEXT_SENTENCE, type: 'skip' };
  return { type: 'playToAnswer', label: 'Continue', about: 'Go on to the result' };
}

/**
 * @param {State} state
 * @returns {Action}
 */
export function toNextUnit(state) {
  const next = unitOf(state, 1);
  if (!next)
    return { type: 'end', label: 'What else can happen?', about: 'See the other scenarios' };
  const label = next.isExercise ? 'Your turn' : 'Next lesson';
  return { type: 'visit', label, about: next.title, scenario: next.name };
}
