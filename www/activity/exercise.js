// An exercise: a lesson whose text leads to a goal, which the reader then meets with moves of their own.

import { goalOf, openGoalOf, stepOf } from '../model/lesson.js';
import { LESSON, nextStep, stageOfText } from './lesson.js';
import { letTimePass, toNextUnit } from './run.js';

/** @import { Action, ReaderActivity, State } from '../types.d.ts' */

/** @param {State} state */
const goalAhead = ({ article, commentary }) => goalOf(article, commentary?.lesson?.run) >= 0;
/** @param {State} state */
const openGoal = (state) => state.article?.sections[openGoalOf(state)]?.goal;

/** @param {State} state */
export const hasNoMoves = ({ detour, saved }) => (detour?.left ?? saved)?.isUnchanged;
/** @param {State} state */
export const aboutDetour = ({ detour }) =>
  detour ? 'It opens your own run, and not the copy on screen. ' : '';

/** @type {ReaderActivity} */
export const EXERCISE = {
  ...LESSON,
  kind: 'exercise',
  needsText: true,
  isComplete: ({ verdict, hasCommanded }) => Boolean(verdict?.isSolved) && hasCommanded,
  aboutLink(state) {
    const shows = state.verdict?.isSolved ? ', so it shows your solution' : ' too';
    const text = hasNoMoves(state) ? LESSON.aboutLink(state).text : `It has your moves${shows}.`;
    return { text: aboutDetour(state) + text, offersStart: true };
  },
  continuation: (state) =>
    openGoal(state) && !state.isRunningScript ? 'effect' : LESSON.continuation(state),
  tools(state) {
    const [tools, goal] = [LESSON.tools(state), openGoal(state)];
    if (!goal) return { ...tools, takeOver: tools.takeOver && !goalAhead(state) };
    // The search would solve the task for its reader.
    return { ...tools, commands: goal.tools, ask: false, splitAtKey: true, resume: false };
  },
  stage: (state) =>
    openGoal(state)
      ? { ...stageOfText(state), isBuilding: !state.commentary?.hasClassroomTools }
      : LESSON.stage(state),
  next(state) {
    const next = nextInTasks(state, toNextUnit(state));
    const skips = openGoal(state) && !state.verdict?.isSolved && !state.detour;
    return skips && state.saved?.isUnchanged && !state.playing
      ? { ...next, label: 'Skip this exercise', about: '' }
      : next;
  },
};

/**
 * The way through a text with goals.
 * @param {State} state
 * @param {Action} atEnd
 * @returns {Action}
 */
export function nextInTasks(state, atEnd) {
  const { article, commentary, playing, verdict, saved, detour } = state;
  const run = commentary?.lesson?.run;
  if (detour) return { type: 'undo', label: 'Back to my run', about: '' };
  if (openGoal(state)) {
    if (playing || !(verdict?.isSolved || saved?.isUnchanged)) return letTimePass(state);
    const isLast = run === article?.sections.at(-1)?.run;
    return isLast ? atEnd : { type: 'nextRun', label: 'Next', about: '' };
  }
  if (!LESSON.followsText(state)) return LESSON.next(state);
  if (goalAhead(state) && article?.sections[stepOf(state, 1)]?.run !== run)
    return { type: 'resume', label: 'Back to your turn', about: '' };
  return nextStep(state) ?? atEnd;
}
