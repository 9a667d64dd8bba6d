// The toolbar beside the selection, with its actions. A disabled button gives the reason in its tooltip.

import { buttonById, byId, setAttribute, setText } from '../dom.js';
import { openGoalOf } from '../model/lesson.js';
import { nameOf, selectionFor } from '../model/selection.js';
import { html, render, repeat } from '../vendor/lit-html.js';
import { buttonsFor } from './actions.js';

/** @import { Session } from '../session.js' */
/** @import { Store } from '../state.js' */
/** @import { Selection, State, View } from '../types.d.ts' */
/** @import { Scene } from '../view/scene.js' */

/** How many buttons are shown until the user asks for more. */
const TOOLS_MAX = 5;
/** In a narrower window, the toolbar covers the switches of the nodes. */
const PHONE_MAX = 640;

export class Tools {
  /**
   * @param {Store} store
   * @param {Session} session
   * @param {Scene} scene
   */
  constructor(store, session, scene) {
    this.store = store;
    this.session = session;
    this.scene = scene;
    this.root = byId('tools');
    this.group = byId('tool-buttons');
    this.more = buttonById('more-tools');
    this.showsAll = false;
    this.placed = '';
    this.more.addEventListener('click', () => {
      this.showsAll = !this.showsAll;
      store.changed();
    });
    this.load = buttonById('change-load');
    wireToolbar(this.root);
  }

  /** @param {State} state */
  update(state) {
    const { view, selection, commands, isDetailed, sceneDetails, commentary, dragged } = state;
    if (!view) return;
    const all = buttonsFor(view, selection, sceneDetails).filter(({ before, command }) =>
      [...before, command].every(({ type }) => commands.includes(type)),
    );
    const areFew = all.length <= TOOLS_MAX + 1;
    this.root.toggleAttribute('hidden', all.length === 0 || dragged !== null);
    const keepsLoad =
      !commentary ||
      !state.activity.tools(state).phases ||
      !['shard', 'client'].includes(selection.kind);
    this.load.toggleAttribute('hidden', keepsLoad);
    this.more.toggleAttribute('hidden', areFew);
    setAttribute(this.more, 'aria-expanded', String(this.showsAll));
    setText(this.more, this.showsAll ? 'Less' : 'More…');
    const shown = areFew || this.showsAll ? all : all.slice(0, TOOLS_MAX);
    const button = (/** @type {typeof all[number]} */ { id, label, title, reason }) =>
      html`<button type="button" ?disabled=${reason !== ''} title=${reason || title} @click=${(/** @type {MouseEvent} */ event) => this.#submit(id, event.shiftKey)}>${label}</button>`;
    render(
      repeat(shown, ({ id }) => id, button),
      this.group,
    );
    setAttribute(this.root, 'aria-label', `Commands for ${nameOf(view, selection)}`);
    const key = selection.key === undefined ? '' : `, key ${selection.key}`;
    setAttribute(this.root, 'data-subject', nameOf(view, selection) + key);
    if (isDetailed) [this.placed, this.root.style.transform] = ['', ''];
    else this.#placeTools(view, selection);
  }

  /**
   * Submits the command of a button. The state may have changed since the button was drawn.
   * @param {string} id
   * @param {boolean} staysPaused so that the user can combine several faults at one moment
   */
  #submit(id, staysPaused) {
    const { view, selection } = this.store.state;
    const find = (/** @type {State} */ state) =>
      state.view &&
      buttonsFor(state.view, selection, state.sceneDetails).find((it) => it.id === id);
    const button = find(this.store.state);
    if (!view || !button) return;
    // The toolbar would hide the new replica or the lost message, and on a phone the split or an exercise's switches.
    if (
      (selection.kind === 'place' && !this.store.state.isDetailed) ||
      button.command.type === 'drop_message' ||
      (button.command.type === 'split' && this.scene.geometry?.isStacked) ||
      (openGoalOf(this.store.state) >= 0 && innerWidth < PHONE_MAX)
    )
      this.store.set(selectionFor(view, 'none:0'));
    const commandsFor = (/** @type {State} */ state) => {
      const now = find(state);
      return now?.label === button.label ? [...now.before, now.command] : [];
    };
    this.session.commands.submitTogether(commandsFor, staysPaused ? undefined : 'answer');
  }

  /**
   * @param {View} view
   * @param {Selection} selection
   */
  #placeTools(view, selection) {
    const { root } = this;
    const { geometry } = this.scene;
    if (!geometry || root.hidden) return;
    const { x, y, below } = this.scene.toolsPosition(view, selection);
    // Reading the size forces a layout, so do it only when something has changed.
    const placed = [x, y, below, root.textContent, geometry.size.width].join();
    if (placed === this.placed) return;
    this.placed = placed;
    const left = Math.max(0, Math.min(x, this.scene.stageSize.width - root.offsetWidth));
    const top = below ? y + 8 : Math.max(0, y - root.offsetHeight - 8);
    root.classList.toggle('below', below);
    root.style.transform = `translate(${Math.round(left)}px, ${Math.round(top)}px)`;
    root.style.setProperty('--tip', `${Math.round(Math.min(x - left, root.offsetWidth - 34))}px`);
  }

  /**
   * Crashes placement or nodes, or restarts them if all are down.
   * @param {number[] | 'placement'} [target] the selection if it is left out
   */
  toggleCrash(target) {
    const { kind, node } = this.store.state.selection;
    const ids = target ?? (kind === 'placement' ? kind : [node]);
    this.session.commands.submitTogether(({ view }) => {
      if (ids === 'placement')
        return [{ type: view?.placementDown ? 'restart_placement' : 'crash_placement' }];
      const nodes = view?.nodes.filter(({ id }) => ids.includes(id)) ?? [];
      if (nodes.length === 0)
        this.store.set({ notice: 'Select a node first: K then crashes it, or restarts it' });
      const running = nodes.filter(({ status }) => status !== 'down');
      const type = running.length > 0 ? 'crash' : 'restart';
      return (running.length > 0 ? running : nodes).map(({ id }) => ({ type, node: id }));
    }, 'show');
  }
}

/**
 * The left and right arrows move through a toolbar's buttons.
 * @param {HTMLElement} toolbar
 */
function wireToolbar(toolbar) {
  toolbar.addEventListener('keydown', (event) => {
    const by = { ArrowLeft: -1, ArrowRight: 1 }[event.key];
    if (by === undefined || !(event.target instanceof HTMLButtonElement)) return;
    event.preventDefault();
    const buttons = [...toolbar.querySelectorAll('button')].filter(
      (button) => !button.disabled && !button.hidden,
    );
    const index = buttons.indexOf(event.target);
    buttons[(index + by + buttons.length) % buttons.length]?.focus();
  });
}
