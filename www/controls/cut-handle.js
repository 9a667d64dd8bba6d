// The handle of the cut, below the keys, and the load on each side of it.

import { byId, setAttribute } from '../dom.js';
import { count, keyRange } from '../format.js';
import { handleKeyOf } from '../model/cut.js';
import { html, render } from '../vendor/lit-html.js';
import { partOf } from '../view/scale.js';

/** @import { Session } from '../session.js' */
/** @import { Store } from '../state.js' */
/** @import { Shard, State } from '../types.d.ts' */
/** @import { Scene } from '../view/scene.js' */

export class CutHandle {
  /**
   * @param {Store} store
   * @param {Session} session
   * @param {Scene} scene
   */
  constructor(store, session, scene) {
    this.store = store;
    this.session = session;
    this.scene = scene;
    this.slider = /** @type {HTMLInputElement} */ (byId('key'));
    this.shares = byId('shares');
    /** The key of each request in the last second, and the view that they belong to. */
    /** @type {{ keys: number[], view: State['view'], isLoading: boolean }} */
    this.recent = { keys: [], view: null, isLoading: false };
    for (const type of ['input', 'pointerdown'])
      this.slider.addEventListener(type, () => this.#select());
    this.slider.addEventListener('keydown', ({ key }) => {
      const selected = key === 'Enter' && this.#select();
      if (selected)
        session.commands.submit({ type: 'split', shard: selected.id, key: selected.key }, 'answer');
    });
  }

  /** @param {State} state */
  update(state) {
    const { slider } = this;
    const { view, selection } = state;
    const key = handleKeyOf(state);
    const shard = this.#shardAt(key);
    // Sleeping shards are condensed on the bar, but the slider moves evenly.
    slider.hidden =
      !shard || !this.scene.geometry?.size.hasBar || Boolean(view?.sleepingRanges.length);
    const isPreviewed = selection.kind === 'shard' && state.commentary;
    const sides =
      isPreviewed && shard && key !== null && key > shard.first ? this.#sidesOf(shard, key) : [];
    this.shares.toggleAttribute('hidden', sides.length === 0);
    render(sides.map(drawSide), this.shares);
    if (slider.hidden || !view) return;
    setAttribute(slider, 'min', view.keySpace.first);
    setAttribute(slider, 'max', view.keySpace.last);
    if (slider.value !== String(key)) slider.value = String(key);
    setAttribute(slider, 'aria-valuetext', `key ${key} in ${shard?.name}`);
    const { left, top, width, height } = this.scene.barPosition();
    slider.style.setProperty('--left', `${left}px`);
    slider.style.top = `${top + height}px`;
    slider.style.setProperty('--track', `${partOf(view, view.keySpace.last) * width}px`);
  }

  /**
   * @param {Shard} shard
   * @param {number} key
   */
  #sidesOf({ first, last }, key) {
    this.#loadKeys();
    const within = (/** @type {number} */ from, /** @type {number} */ to) =>
      this.recent.keys.filter((it) => from <= it && it <= to).length;
    const side = (/** @type {number} */ from, /** @type {number} */ to) => ({
      keys: keyRange(from, to)[0],
      requests: within(from, to),
      all: within(first, last),
    });
    return [side(first, key - 1), side(key, last)];
  }

  async #loadKeys() {
    const { view } = this.store.state;
    if (this.recent.isLoading || this.recent.view === view) return;
    this.recent.isLoading = true;
    const keys = await this.session.query('recentKeys').catch(() => []);
    this.recent = { keys, view, isLoading: false };
    this.store.changed();
  }

  /** @param {number | null} key */
  #shardAt(key) {
    return this.store.state.view?.shards.find(
      ({ first, last }) => key !== null && first <= key && key <= last,
    );
  }

  #select() {
    const key = Number(this.slider.value);
    const shard = this.#shardAt(key);
    if (!shard) return null;
    const selection = {
      kind: /** @type {const} */ ('shard'),
      id: shard.id,
      node: shard.leader ?? 0,
      key,
    };
    this.store.set({ selection, logShard: shard.id, cutKey: key });
    return selection;
  }
}

/** @param {{ keys: string, requests: number, all: number }} side */
function drawSide({ keys, requests, all }) {
  return html`<span><small>${keys}:</small> <b>${count(requests)}</b> requests/s <progress aria-hidden="true" max=${all || 1} value=${requests}></progress></span>`;
}
