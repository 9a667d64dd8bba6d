// A run that is only watched: a film, or an application whose test is about to fail.

import { span } from '../format.js';
import { RUN } from './run.js';

/** @import { ReaderActivity, State } from '../types.d.ts' */

/** @param {State} state */
export function failureAfterNow({ marks, view }) {
  return marks.find(({ name, timeNs }) => name === 'violation' && timeNs > (view?.timeNs ?? 0));
}

/** @type {ReaderActivity} */
export const FILM = {
  ...RUN,
  kind: 'film',
  next(state) {
    const [nowNs, failure] = [state.view?.timeNs ?? 0, failureAfterNow(state)];
    if (nowNs >= state.headNs)
      return { type: 'none', label: 'End of the run', about: 'Go back on the timeline' };
    if (state.playing) return { type: 'toggle', label: 'Pause', about: 'Inspect this moment' };
    if (!failure) return { type: 'toggle', label: 'Keep playing', about: 'See what happens next' };
    const about = `The test fails ${span(failure.timeNs - nowNs)} later`;
    return { type: 'toggle', label: 'See it fail', about };
  },
};
