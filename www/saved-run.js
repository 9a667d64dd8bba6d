// The one value that says where the reader is. Links, files, the embed snippet, a reload and the browser's history are
// all made from it. The engine defines its format (lib/engine/src/session/saved.rs), and reports it with each view.

import { pickOf, selectionFor } from './selection.js';
import { captionsOf, headlineOf } from './view/headline.js';

/** @import { ReaderState, SavedRun, State } from './types.d.ts' */

/**
 * The run on screen; `null` if its source cannot open it again, as with real processes.
 * @param {State} state
 * @returns {SavedRun | null}
 */
export function savedRunOf(state) {
  const { saved, bookmark, startOptions, selection, guess, cutKey, isWaiting, panic } = state;
  if (!saved || !bookmark || panic) return null;
  const headline = headlineOf(state);
  const sentence = headline && headline.id !== captionsOf(state).at(-1)?.id ? headline.id : null;
  const reader = { ...bookmark.reader, selection: pickOf(selection), sentence, guess, cutKey };
  return { ...saved, bookmark: { ...bookmark, reader }, startOptions, isWaiting };
}

/**
 * What the page adds to the engine's report when it opens a bookmark.
 * @param {State} state
 * @param {Partial<ReaderState>} reader
 * @returns {Partial<State>}
 */
export function stateFor(state, { selection, sentence, guess = null, cutKey = null }) {
  return {
    ...(state.view && selection ? selectionFor(state.view, selection) : {}),
    caption: { id: sentence ?? '', newestId: captionsOf(state).at(-1)?.id ?? '' },
    guess,
    cutKey,
  };
}
