// The test of a challenge: runs its checks one by one. The engine makes each result the headline.

import { selectionFor } from './selection.js';

/** @import { Store } from './state.js' */
/** @import { Call, Check, State, Verdict } from './types.d.ts' */

/**
 * Stops at the first check that fails, and shows the moment of its failure.
 * @param {Store} store
 * @param {Call} call
 */
export async function runTest(store, call) {
  const { state } = store;
  /** @type {Check[]} */
  const checks = [];
  const show = async (/** @type {Verdict['result']} */ result) => {
    const shown = checks.filter(({ text }) => text);
    const hasPassed = result === 'testing' ? null : result === 'passed';
    store.receive(await call('showTest', { hasPassed, text: shown.at(-1)?.text ?? '' }));
    store.set({ verdict: { result, checks: shown, shownAt: placeOf(state) } });
  };
  store.receive(await call('seek', state.headNs, false));
  if (state.view) store.set({ problem: '', ...selectionFor(state.view, 'none:0') });
  try {
    for (let index = 0; ; index += 1) {
      await show('testing');
      const check = await call('checkChallenge', index);
      if (!check) return await show('passed');
      checks.push(check);
      if (!check.failure) continue;
      store.receive(await call('showFailure', index, check.failure));
      return await show('failed');
    }
  } catch (error) {
    store.set({ verdict: null });
    if (!state.panic) store.receive(await call('showTest', null));
    throw error;
  }
}

/** @param {State} state */
function placeOf({ commandCount, branches }) {
  return { branch: branches.find((it) => it.current)?.id ?? 0, commandCount };
}

/**
 * The last verdict, unless the run has had other commands since.
 * @param {State} state
 */
export function currentVerdict(state) {
  const [{ verdict }, { branch, commandCount }] = [state, placeOf(state)];
  return verdict?.shownAt.branch === branch && verdict.shownAt.commandCount === commandCount
    ? verdict
    : null;
}

/**
 * Where the current verdict shows its failure, if it has one.
 * @param {State} state
 */
export function failureKindOf(state) {
  return state.verdict && currentVerdict(state)?.checks.at(-1)?.failure?.kind;
}
