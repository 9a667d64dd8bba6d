// The branches of the run, below the timeline and on its scale. Each shows where it starts and its longest outage.

import { byId, watchSize } from '../dom.js';
import { clock, plural, span } from '../format.js';
import { html, nothing, render, repeat, svg } from '../vendor/lit-html.js';
import { scaleOf } from './time-scale.js';

/** @import { Session } from '../session.js' */
/** @import { Branch, Outcome, State } from '../types.d.ts' */
/** @import { Scale } from './time-scale.js' */

const HEIGHT = 8;

export class Branches {
  /**
   * @param {Session} session
   * @param {import('../controls/history.js').BrowserHistory} history
   */
  constructor(session, history) {
    this.history = history;
    this.session = session;
    this.root = byId('branches');
    this.width = 0;
    this.drawn = '';
    /** @type {Branch[]} */
    this.seen = [];
    /** Identifies the branch that the list last scrolled to, and what its height depends on. */
    this.inSight = '';
    watchSize(byId('timeline'), ({ width }) => {
      this.width = Math.floor(width);
    });
  }

  /** @param {State} state */
  update(state) {
    const { branches, view, playing } = state;
    if (!view) return;
    this.root.toggleAttribute('hidden', branches.length < 2);
    if (this.root.hidden) return;
    const scale = scaleOf(state, view.timeNs, this.width);
    const drawn = [scale.from, scale.to, this.width, playing].join();
    if (branches === this.seen && drawn === this.drawn) return;
    [this.seen, this.drawn] = [branches, drawn];
    const id = (/** @type {Branch} */ branch) => branch.id;
    render(
      repeat(branches, id, (branch) => this.#drawBranch(branch, scale, playing)),
      this.root,
    );
    const index = branches.findIndex(({ current }) => current);
    const item = /** @type {HTMLElement | undefined} */ (this.root.children[index]);
    const shown = JSON.stringify([branches[index]?.id, branches[index]?.name, this.width]);
    // `scrollIntoView` would scroll the page, too.
    if (item && shown !== this.inSight) this.root.scrollTop = item.offsetTop - this.root.offsetTop;
    this.inSight = shown;
  }

  /**
   * @param {Branch} branch
   * @param {Scale} scale
   * @param {boolean} playing
   */
  #drawBranch({ id, name, current, result, parent, fromNs, headNs, gaps }, { x, width }, playing) {
    const beginNs = parent === null ? 0 : fromNs;
    const box = (/** @type {number} */ from, /** @type {number} */ to) => {
      const [left, right] = [Math.max(0, x(Math.max(from, beginNs))), x(to)];
      return right > left ? `M${left} 0H${Math.max(right, left + 1.5)}v${HEIGHT}H${left}z` : '';
    };
    const visit = () => this.session.branches.open(id);
    const change = current
      ? { sign: '✎', label: `Rename ${name}`, act: () => this.#rename(id, name) }
      : { sign: '×', label: `Delete ${name}`, act: () => this.history.removeBranch(id, name) };
    // The engine reports outcomes only when the run pauses.
    const outcome = current && playing ? 'playing' : describeOutcome(result);
    return html`<li aria-current=${current ? 'true' : nothing}>
      <span>
        <button type="button" class="visit" @click=${visit}><b>${name}</b> <small>${outcome}</small></button>
        <button type="button" class="icon" aria-label=${change.label} @click=${change.act}>${change.sign}</button>
      </span>
      <svg width=${width} height=${HEIGHT} aria-hidden="true" @click=${visit}>
        <path class="band" d=${box(beginNs, headNs)}></path>
        <path class="shut" d=${gaps.map(([from, to]) => box(from, to)).join('')}></path>
        ${parent === null ? nothing : svg`<circle r="3.5" cx=${x(fromNs)} cy=${HEIGHT / 2}></circle>`}
      </svg>
    </li>`;
  }

  /**
   * @param {number} id
   * @param {string} name
   */
  #rename(id, name) {
    const answer = prompt('Name of this branch:', name)?.trim();
    if (answer) this.session.branches.rename(id, answer);
  }
}

/**
 * A run's impact on users, in a few words.
 * @param {Outcome} outcome
 */
export function describeOutcome({
  longestOutageNs,
  unwritableSinceNs,
  failedOperations,
  violations,
  latencyNs,
}) {
  const longest = longestOutageNs === null ? '' : `unavailable for ${span(longestOutageNs)}`;
  const parts = [
    unwritableSinceNs === null
      ? longest || 'no outage'
      : `unavailable since ${clock(unwritableSinceNs)}`,
  ];
  if (failedOperations > 0)
    parts.push(`${plural(failedOperations, 'operation', 'operations')} failed`);
  if (violations > 0) parts.push('a property violated');
  if (latencyNs !== null) parts.push(`latency ${span(latencyNs)}`);
  return parts.join(', ');
}
