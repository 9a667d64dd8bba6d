// A lesson: a text whose run waits at each stop. A command of the reader's own leaves the text.

import { isAsking, placeOf, stepOf } from '../model/lesson.js';
import { RUN, toNextUnit, toResult } from './run.js';
import { beforeEnd } from './scenario.js';

/** @import { Action, ReaderActivity, State } from '../types.d.ts' */

/** @param {State} state */
const followsText = ({ commentary }) => Boolean(commentary?.lesson?.isFollowed);

/** @type {ReaderActivity} */
export const LESSON = {
  ...RUN,
  kind: 'lesson',
  nameOf: ({ article }) => article?.runs[0] ?? null,
  followsText,
  isComplete(state) {
    const stops = state.article?.sections.flatMap(({ stop }, i) => (stop ? i : [])) ?? [];
    // A lesson with a single stop opens at its last one.
    const isAtEnd =
      placeOf(state) >= (stops.at(-1) ?? 0) && (stops.length > 1 || stepOf(state, 1) < 0);
    return isAtEnd && state.hasReadOn;
  },
  aboutLink({ answers }) {
    const hasAnswers = Object.values(answers).some((answer) => answer >= 0);
    return { text: hasAnswers ? 'It has your answers too.' : '', offersStart: true };
  },
  continuation: (state) => (followsText(state) ? 'script' : RUN.continuation(state)),
  tools(state) {
    const [tools, follows] = [RUN.tools(state), followsText(state)];
    const takeOver = follows && Boolean(state.commentary?.hasClassroomTools);
    const resume = state.commentary?.lesson?.isFollowed === false;
    return { ...tools, byHand: tools.byHand && !follows, takeOver, resume };
  },
  stage: (state) =>
    followsText(state) ? stageOfText(state) : { ...RUN.stage(state), hasExtras: false },
  next(state) {
    if (followsText(state)) return nextStep(state) ?? toNextUnit(state);
    const back = { label: 'Back to the lesson', about: 'Drop your changes' };
    const owesAnswer = state.commentary?.owesAnswer;
    return beforeEnd(state) ?? (owesAnswer ? toResult(state) : { ...back, type: 'resume' });
  },
};

/**
 * The stage with only what the text has introduced.
 * @type {ReaderActivity['stage']}
 */
export const stageOfText = ({ article, commentary }) => ({
  hidden: article?.hidden ?? [],
  expectsRequests: Boolean(article?.hasRequests[commentary?.lesson?.run ?? 0]),
  isBuilding: false,
  hasExtras: false,
});

/**
 * The way to the next section; `null` at the end of the text.
 * @param {State} state
 * @returns {Action | null}
 */
export function nextStep(state) {
  const { article, commentary, playing } = state;
  const next = article?.sections[stepOf(state, 1)];
  if (!article || !next) return null;
  if (isAsking(state) && !playing)
    return { type: 'step', label: 'Just show me', about: 'Skip the question' };
  if (!next.stop || !article.switch || next.run === commentary?.lesson?.run)
    return { type: 'step', label: 'Next', about: '' };
  return { type: 'step', label: article.rule ? 'Switch it off' : 'Compare', about: article.switch };
}
