// The gallery: the scenarios as links with a picture of what happens, below those to the course and the classroom.
// Following such a link, here or from elsewhere, runs the scenario.

import { byId } from '../dom.js';
import { span } from '../format.js';
import { html, nothing, render } from '../vendor/lit-html.js';
import { OUTCOMES } from '../view/outcomes.js';
import { drawThumbnail, durationOf } from '../view/thumbnail.js';
import { OwnGallery } from './own-gallery.js';

/** @import { Session } from '../session.js' */
/** @import { Store } from '../state.js' */
/** @import { Scenario } from '../types.d.ts' */

/** The prefix of a URL fragment that names a scenario. */
const PREFIX = '#scenario=';

/** The card that leads from a scenario back to the default run. */
/** @type {Scenario} */
const FOUR_PHASES = {
  name: '',
  title: 'The four phases',
  about: 'A hot shard splits, one half moves to two idle nodes, and latency falls.',
  property: '',
  violatesProperty: false,
  showsBenefit: false,
  script: '',
};
/** @type {[string, (scenario: Scenario) => boolean][]} */
const GROUPS = [
  ['What happens when …', ({ showsBenefit }) => !showsBenefit],
  ['Speed it up', ({ showsBenefit }) => showsBenefit],
];

/** Width of a card's picture, in its own units. */
const CARD_WIDTH = 256;

/**
 * @param {Store} store
 * @param {Session} session
 * @param {import('./history.js').BrowserHistory} history
 * @param {import('./course.js').Course | null} course
 */
export function createGallery(store, session, history, course) {
  const dialog = /** @type {HTMLDialogElement} */ (byId('gallery-dialog'));
  /** @type {Scenario[]} */
  let scenarios = [];
  const follow = async (/** @type {MouseEvent} */ event) => {
    event.preventDefault();
    const { hash } = /** @type {HTMLAnchorElement} */ (event.currentTarget);
    dialog.close();
    await history.visit(hash.slice(PREFIX.length));
  };
  const draw = async () => {
    if (scenarios.length === 0) scenarios = [FOUR_PHASES, ...(await session.query('scenarios'))];
    const { scenario: shown } = store.state.view ?? {};
    // A script with a title has no name.
    const current = shown ? shown.name || null : '';
    const groups = GROUPS.map(([title, isIn]) => {
      const group = scenarios.filter(isIn);
      const card = (/** @type {Scenario} */ scenario) =>
        drawCard(scenario, scenario.name === current, follow);
      return html`<h3>${title}</h3><ul class="gallery">${group.map(card)}</ul>`;
    });
    const openCourse = () => {
      dialog.close();
      course?.open();
    };
    const ways = html`<p class="row ways">
      <button type="button" @click=${openCourse}>Lessons and exercises: the course</button>
      <a id="scenario=classroom" href="${PREFIX}classroom" @click=${follow}>The classroom: stage your own run</a>
    </p>`;
    const key = html`<p class="soft gallery-key">In the pictures, time runs to the right and keys from top to bottom, with the node that leads them. <b class="bad">Red</b> keys are unavailable for writes.</p>`;
    render([await own.draw(), course ? ways : nothing, ...groups, key], byId('gallery-list'));
  };
  const own = new OwnGallery(store, session, dialog, draw);
  const open = async () => {
    await draw();
    dialog.showModal();
  };
  return { open };
}

/**
 * @param {Scenario} scenario
 * @param {boolean} isCurrent
 * @param {(event: MouseEvent) => void} follow
 */
function drawCard(scenario, isCurrent, follow) {
  const { name, title, about } = scenario;
  const outcome = OUTCOMES[name];
  const durationMs = outcome ? durationOf(outcome) : 0;
  const isFirst = name === '';
  const width = isFirst ? 2 * CARD_WIDTH : CARD_WIDTH;
  const figures = outcome?.figures;
  const figure = figures
    ? `${figures.before} → ${figures.after} ${figures.unit}`
    : span(durationMs * 1e6);
  // The id makes the card the target of its own link, which assistive technology expects to exist.
  return html`<li id=${PREFIX.slice(1) + name} class=${isFirst ? 'first' : nothing}>
    <a href=${PREFIX + name} aria-current=${isCurrent ? 'true' : nothing} @click=${follow}>
      ${outcome ? drawThumbnail(outcome, width) : nothing}
      <b>${title}</b><span class="figure">${figure}</span><span>${about}</span>
    </a>
  </li>`;
}
