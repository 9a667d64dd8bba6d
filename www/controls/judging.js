// Asks the engine what a moment of the run says about claims. The engine runs one trial a call, so that the reader's own
// actions never wait for long.

/** @import { Session } from '../session.js' */
/** @import { State, Trial, Verdict } from '../types.d.ts' */

/** While the run plays, goals are judged this often. */
const PLAYING_MS = 400;

/**
 * Changes whenever a verdict may.
 * @param {State} state
 */
export function momentKeyOf({ runId, branches, commandCount, playing, view }) {
  const time = playing ? `playing ${Math.floor(performance.now() / PLAYING_MS)}` : view?.timeNs;
  return `${runId} ${branches.find((it) => it.current)?.id} ${commandCount} ${time}`;
}

/**
 * Reports the verdict after each trial, until it is complete or the run has moved on.
 * @param {Session} session
 * @param {string[]} claims none for the goals of the run
 * @param {(verdict: Verdict) => void} show
 * @param {() => boolean} [isWanted]
 * @throws {Error} if the run has no goal, or its engine has stopped
 */
export async function judge(session, claims, show, isWanted = () => true) {
  const { store } = session;
  const [key, { runId, commandCount, playing }] = [momentKeyOf(store.state), store.state];
  /** @type {Trial[]} */
  const trials = [];
  for (;;) {
    const { verdict, trial } = await session.query('judge', claims, trials, !playing);
    const now = store.state;
    const isCurrent = playing
      ? now.playing && now.runId === runId && now.commandCount === commandCount
      : momentKeyOf(now) === key;
    if (!isCurrent || !isWanted()) return;
    show(verdict);
    if (!trial) return;
    trials.push(trial);
  }
}
