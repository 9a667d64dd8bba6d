// The goal of a challenge, the checks of its last test, and a hint. They take the place of the phases.

import { byId } from '../dom.js';
import { html, nothing, render } from '../vendor/lit-html.js';
import { headlineOf } from './headline.js';
import { fresh } from './story.js';

/** @import { Session } from '../session.js' */
/** @import { State } from '../types.d.ts' */

export class Goal {
  /** @param {Session} session */
  constructor(session) {
    this.session = session;
  }

  /** @param {State} state */
  update(state) {
    const root = byId('goal');
    root.toggleAttribute('hidden', !state.commentary?.challenge);
    document.body.classList.toggle('in-challenge', !root.hidden);
    render(drawGoal(state, this.session), root);
  }
}

/**
 * @param {State} state
 * @param {Session} session
 */
export function drawGoal(state, session) {
  const challenge = state.commentary?.challenge;
  if (!challenge) return nothing;
  const { checks = [], isCurrent, result } = state.verdict ?? {};
  const goal = html`<p><b>Goal:</b> ${challenge.goal.replaceAll('**', '')}</p>`;
  const results = html`<p class="soft">${isCurrent ? 'This test' : 'Your last test'}:</p>
    <ul data-testid="checks">${checks.map(
      ({ text, failure }) =>
        html`<li class=${failure ? 'failed' : 'met'}><b>${failure ? '✗' : '✓'}</b> ${text}</li>`,
    )}</ul>`;
  const advice = html`<p class="soft">Drag the cut, a replica or a crown. Click an empty place to add a replica.</p>`;
  const handIn = html`<p><b>Share</b> gives you a link to this solution. The test runs again for whoever opens it.</p>`;
  const rates = state.view?.shards.map(({ name, opsPerSecond }) => `${name}\u00a0${opsPerSecond}`);
  return html`${headlineOf(state)?.topic === 'goal' ? nothing : goal}
    ${checks.length > 0 ? results : advice}
    ${isCurrent && result === 'passed' ? handIn : nothing}
    <p class="soft">Requests in the last second: ${rates?.join(' · ')}</p>
    <p class="row"><button type="button" @click=${() => session.restart()}>Start again</button></p>
    ${fresh(
      challenge.name,
      html`<details><summary>How it is tested</summary><p>${challenge.method}</p></details>
    <details><summary>A hint</summary><p>${challenge.hint}</p></details>`,
    )}`;
}
