// The gallery: the built-in scenarios as links with a picture of what happens. Following such a link, here or from elsewhere, runs the scenario.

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
  ['Start here, then break something', ({ showsBenefit }) => !showsBenefit],
  ['Speed it up', ({ showsBenefit }) => showsBenefit],
];

/** Width of a card's picture, in its own units. */
const CARD_WIDTH = 256;

/**
 * @param {Store} store
 * @param {Session} session
 */
export function createGallery(store, session) {
  const dialog = /** @type {HTMLDialogElement} */ (byId('gallery-dialog'));
  /** @type {Scenario[]} */
  let scenarios = [];
  const follow = async (/** @type {MouseEvent} */ event) => {
    event.preventDefault();
    const { hash } = /** @type {HTMLAnchorElement} */ (event.currentTarget);
    dialog.close();
    const name = hash.slice(PREFIX.length);
    if ((name ? hash : '') !== location.hash)
      history.pushState(null, '', name ? hash : location.pathname + location.search);
    if (name) await session.startScenario(name);
    else await session.start(store.state.view?.seed ?? '');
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
    render([await own.draw(), ...groups], byId('gallery-list'));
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
