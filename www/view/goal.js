// The goals of an exercise, with what the run says about each. They stand in the text of its lesson.

import { html, nothing, repeat } from '../vendor/lit-html.js';

/** @import { Exercise } from '../controls/exercise.js' */
/** @import { ArticleGoal, Check, State } from '../types.d.ts' */

/** The sign of a goal, and its name. */
const SIGNS = {
  true: ['✓', 'met'],
  false: ['✗', 'unmet'],
  undecided: ['?', 'undecided'],
  open: ['…', 'open'],
};

const movesOf = (/** @type {number} */ count) => `${count} ${count === 1 ? 'move' : 'moves'}`;

/**
 * @param {ArticleGoal} goal
 * @param {State} state in the reader's turn
 * @param {Exercise} exercise
 * @param {() => unknown} startAgain
 */
export function drawGoal(goal, state, exercise, startAgain) {
  const { items, hint, solution } = goal;
  const { verdict, playing } = state;
  if (state.detour) return drawDetour(state.detour.text);
  /** @type {(text: string, check: Check | undefined) => unknown} */
  const drawItem = (text, check) => {
    const [sign, name] = SIGNS[check?.truth ?? 'open'];
    const hasEvidence = check?.truth === 'false' && (check.script || check.pastNs);
    const waiting = playing ? 'This is tested when the run pauses.' : 'Testing…';
    return html`<li class=${name}><b role="img" aria-label=${name}>${sign}</b><span>${text} <small>${check?.text ? `${check.text} ${check.assumed}`.trim() : waiting}${hasEvidence ? html` <button type="button" class="link" @click=${() => exercise.show(check)}>Show me</button>` : nothing}</small></span></li>`;
  };
  const offersRule = verdict?.isSolved && state.commentary?.ruleOff;
  return html`<div class="goal" role="group" aria-label="Your goal">
    <ul data-testid="checks">${items.map((text, i) => drawItem(text, verdict?.checks[i]))}</ul>
    <p role="status" data-testid="verdict">${drawScore(goal, state)}</p>
    <p class="row">${verdict?.deadEnd ? html`<button type="button" @click=${() => exercise.session.branches.undo()}>Undo the last move</button>` : nothing}${offersRule ? html`<button type="button" @click=${() => exercise.showWithRule()}>Repeat my moves with the rule on</button>` : nothing}<button type="button" @click=${startAgain}>Start again</button></p>
    ${repeat(
      [goal],
      (it) => it,
      () => html`${hint ? html`<details><summary>A hint</summary><p>${hint}</p></details>` : nothing}
      ${solution.length > 0 ? html`<details><summary>A solution</summary><ol>${solution.map((it) => html`<li>${it}</li>`)}</ol></details>` : nothing}`,
    )}
  </div>`;
}

/**
 * Whether the goals are met, and with how many moves.
 * @param {ArticleGoal} goal
 * @param {State} state
 */
export function drawScore({ movesMax, solution }, { verdict }) {
  const count = verdict?.moves.length ?? 0;
  if (verdict?.deadEnd && !verdict.problem)
    return html`<b class="wrong">A dead end.</b> ${verdict.deadEnd}`;
  const result = verdict?.isSolved
    ? html`<b class="right">Solved</b> in ${movesOf(count)}.`
    : verdict?.problem
      ? html`<b class="wrong">${verdict.problem}</b>`
      : `${movesOf(count)} so far${movesMax === null ? '' : `, of at most ${movesMax}`}.`;
  return html`${result} ${solution.length > 0 ? `The fewest that we know: ${solution.length}.` : nothing}`;
}

/** @param {string} text */
export function drawDetour(text) {
  const [first, ...rest] = text.split('\n');
  return html`<div class="goal" role="status" data-testid="detour"><p><b>${first}</b></p>${rest.map((it) => html`<p>${it}</p>`)}</div>`;
}
