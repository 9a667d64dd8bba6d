// The test of a challenge: runs its checks one by one, and turns their results into a headline.

import { selectionFor } from './selection.js';

/** @import { Store } from './state.js' */
/** @import { Call, Caption, Check, State, Verdict } from './types.d.ts' */

/**
 * Stops at the first check that fails, and shows the moment of its failure.
 * @param {Store} store
 * @param {Call} call
 */
export async function runTest(store, call) {
  const { state } = store;
  /** @type {Check[]} */
  const checks = [];
  const show = (/** @type {Verdict['result']} */ result) =>
    store.set({
      verdict: { result, checks: checks.filter(({ text }) => text), shownAt: placeOf(state) },
    });
  store.receive(await call('seek', state.headNs, false));
  if (state.view) store.set({ problem: '', ...selectionFor(state.view, 'none:0') });
  try {
    for (let index = 0; ; index += 1) {
      show('testing');
      const check = await call('checkChallenge', index);
      if (!check) return show('passed');
      checks.push(check);
      if (!check.failure) continue;
      store.receive(await call('showFailure', index, check.failure));
      return show('failed');
    }
  } catch (error) {
    store.set({ verdict: null });
    throw error;
  }
}

/** @param {State} state */
function placeOf({ view, commandCount, branches }) {
  return {
    branch: branches.find((it) => it.current)?.id ?? 0,
    commandCount,
    timeNs: view?.timeNs ?? 0,
  };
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

/**
 * The verdict as the headline, while the page shows its moment.
 * @param {State} state
 * @returns {Caption | undefined}
 */
export function verdictCaption(state) {
  const verdict = currentVerdict(state);
  if (!verdict || verdict.shownAt.timeNs !== state.view?.timeNs) return undefined;
  const { result, checks, shownAt } = verdict;
  const opening = { testing: 'Testing…', passed: '**Solved.**', failed: '**Not yet.**' }[result];
  return {
    id: `test-${result}`,
    phase: 0,
    text: `${opening} ${checks.at(-1)?.text ?? ''}`,
    details: '',
    call: '',
    tikv: '',
    shownNs: shownAt.timeNs,
    statement: null,
  };
}
