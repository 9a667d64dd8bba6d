// The one value that says where the reader is. Links, files, the embed snippet, a reload and the browser's history are
// all made from it. The engine defines its format (lib/engine/src/session/saved.rs), and reports it with each view.

import { captionsOf, headlineOf, sentenceBeside } from './headline.js';
import { askedOf, placeOf } from './lesson.js';
import { pickOf, selectionFor } from './selection.js';

/** @import { ReaderState, SavedRun, State } from '../types.d.ts' */

/**
 * The run on screen; `null` if its source cannot open it again, as with real processes.
 * @param {State} state
 * @returns {SavedRun | null}
 */
export function savedRunOf(state) {
  if (state.detour) return state.detour.left;
  const { saved, bookmark, startOptions, selection, cutKey, isWaiting, panic } = state;
  if (!saved || !bookmark || panic) return null;
  const headline = headlineOf(state);
  // A sentence that the reader has gone back to also decides what the main button does.
  const hasGoneBack =
    headline?.id !== captionsOf(state).at(-1)?.id || (state.caption.id && sentenceBeside(state, 1));
  const sentence = headline && hasGoneBack ? headline.id : null;
  const digits = questionsOf(state).map((i) =>
    i in state.answers ? (state.answers[i] ?? 0) + 1 : '',
  );
  const place = placeOf(state);
  const hasLeft = state.activity.tools(state).resume;
  const section = hasLeft
    ? state.section
    : state.article?.sections[place]?.stop === null
      ? place
      : null;
  const answers = digits.join('') || null;
  const reader = {
    ...bookmark.reader,
    selection: pickOf(selection),
    sentence,
    answers,
    section,
    cutKey,
  };
  return { ...saved, bookmark: { ...bookmark, reader }, startOptions, isWaiting };
}

/**
 * What the page adds to the engine's report when it opens a bookmark.
 * @param {State} state
 * @param {Partial<ReaderState>} reader
 * @returns {Partial<State>}
 */
export function stateFor(state, reader) {
  const { selection, sentence, answers, guess = null, section, cutKey = null } = reader;
  const digits = /^\d*/.exec(answers ?? '')?.[0] ?? '';
  const given = questionsOf(state)
    .slice(0, digits.length)
    .map((i, at) => [i, Number(digits[at]) - 1]);
  if (guess !== null) given.push([askedOf(state), guess]);
  return {
    ...(state.view && selection ? selectionFor(state.view, selection) : {}),
    caption: { id: sentence ?? '', newestId: captionsOf(state).at(-1)?.id ?? '' },
    answers: Object.fromEntries(given),
    section: section ?? 0,
    cutKey,
  };
}

/**
 * The sections of the lesson that have a question.
 * @param {State} state
 */
function questionsOf({ article }) {
  return article?.sections.flatMap(({ question }, i) => (question ? i : [])) ?? [];
}
