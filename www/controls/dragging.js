// Moves a replica or a crown to another node: by a drag, or by a click on one of its targets.

import { byId, setText } from '../dom.js';
import { heldPieces, moveOf, thirdReplicaOf } from '../model/moves.js';
import { selectionFor } from '../model/selection.js';

/** @import { Move } from '../model/moves.js' */
/** @import { Session } from '../session.js' */
/** @import { Store } from '../state.js' */
/** @import { Piece } from '../types.d.ts' */
/** @import { Scene } from '../view/scene.js' */

/** A pointer that moves less than this, in pixels, clicks. */
const DRAG_MIN = 6;

export class Dragging {
  /**
   * @param {Store} store
   * @param {Session} session
   * @param {Scene} scene
   */
  constructor(store, session, scene) {
    this.store = store;
    this.session = session;
    this.scene = scene;
    this.label = byId('dragged');
    /** The press on a piece, until it becomes a click or a drag. */
    /** @type {{ piece: Piece, at: PointerEvent, isSelected: boolean } | null} */
    this.press = null;
    /** The last event of the pointer that drags. */
    /** @type {PointerEvent | null} */
    this.pointer = null;
    const { surface } = scene;
    surface.addEventListener('pointerdown', (event) => this.#press(event));
    addEventListener('pointermove', (event) => this.#move(event));
    addEventListener('pointerup', (event) => this.#drop(event));
    addEventListener('pointercancel', () => this.#end());
    addEventListener('keydown', ({ key }) => key === 'Escape' && this.#end());
    // Browsers ignore `touch-action` inside an SVG.
    surface.addEventListener(
      'touchmove',
      (event) => store.state.dragged && event.cancelable && event.preventDefault(),
      {
        passive: false,
      },
    );
    surface.addEventListener('click', (event) => this.#click(event), { capture: true });
  }

  /** The run may change under a resting pointer, so each frame renews the label. */
  update() {
    const { label, pointer } = this;
    const { dragged } = this.store.state;
    label.toggleAttribute('hidden', !dragged);
    if (!dragged || !pointer) return;
    const move = this.#moveAt(pointer);
    setText(label, move?.text ?? `Drop the ${dragged.kind} on another node`);
    label.classList.toggle('refused', move?.command === null);
    const x = Math.max(
      4,
      Math.min(pointer.clientX - label.offsetWidth / 2, innerWidth - label.offsetWidth - 4),
    );
    label.style.translate = `${x}px ${pointer.clientY}px`;
  }

  /** @param {PointerEvent} event */
  #press(event) {
    const { view, selection, commands } = this.store.state;
    const { target } = event;
    if (!view || !event.isPrimary || event.button !== 0 || !(target instanceof Element)) return;
    const pick = target.closest('.chip')?.getAttribute('data-pick');
    const replica = view.replicas.find(({ id }) => pick === `replica:${id}`);
    if (!replica) return;
    const { id, shard, node, role } = replica;
    const kind = role === 'leader' && target.closest('.badge') ? 'crown' : 'replica';
    if (!commands.includes(kind === 'crown' ? 'transfer_leader' : 'move')) return;
    const isSelected = selection.kind === 'replica' && selection.id === id;
    this.press = { piece: { kind, shard, node }, at: event, isSelected };
  }

  /** @param {PointerEvent} event */
  #move(event) {
    const { press, store } = this;
    if (!event.isPrimary) return;
    this.pointer = event;
    if (store.state.dragged) store.changed();
    if (!press) return;
    const [dx, dy] = [event.clientX - press.at.clientX, event.clientY - press.at.clientY];
    if (Math.hypot(dx, dy) < DRAG_MIN) return;
    this.press = null;
    // Where a finger could scroll, it drags only the selected replica.
    const scrolls = (/** @type {Element} */ it) =>
      Math.abs(dx) > Math.abs(dy)
        ? it.scrollWidth > it.clientWidth + 1
        : it.scrollHeight > it.clientHeight + 1;
    const mayScroll =
      parent !== window || [this.scene.stage, document.documentElement].some(scrolls);
    if (event.pointerType === 'touch' && mayScroll && !press.isSelected) return;
    // The click that follows the drop then goes to the background.
    this.scene.surface.setPointerCapture(event.pointerId);
    store.set({ dragged: press.piece });
  }

  /** @param {PointerEvent} event */
  #drop(event) {
    if (!event.isPrimary) return;
    const move = this.#moveAt(event);
    this.#end();
    if (move) this.#submit(move, event.shiftKey);
  }

  #end() {
    this.press = null;
    if (this.store.state.dragged) this.store.set({ dragged: null });
  }

  /** @param {MouseEvent} event */
  #click(event) {
    const target = event.target instanceof Element && event.target.closest('[data-target]');
    if (!target) return;
    event.stopPropagation();
    const node = Number(target.getAttribute('data-target'));
    const { state } = this.store;
    const offer = { command: thirdReplicaOf(state), label: '', text: '' };
    const move = [...heldPieces(state).map((piece) => moveOf(state, piece, node)), offer].find(
      ({ command }) => command,
    );
    // The target disappears, and the keyboard must not lose its place.
    const head = this.scene.surface.querySelector(`[data-pick="node:${node}"]`);
    if (event.detail === 0 && head instanceof SVGElement) head.focus();
    if (move) this.#submit(move, event.shiftKey);
  }

  /** @param {PointerEvent} event */
  #moveAt({ clientX, clientY }) {
    const { state } = this.store;
    const node = state.dragged && this.scene.nodeAt(clientX, clientY);
    return state.dragged && node && node !== state.dragged.node
      ? moveOf(state, state.dragged, node)
      : null;
  }

  /**
   * @param {Move} move
   * @param {boolean} staysPaused
   */
  #submit({ command, text }, staysPaused) {
    const { store, session } = this;
    if (store.state.view) store.set(selectionFor(store.state.view, 'none:0'));
    if (!command) store.set({ notice: text });
    else if (staysPaused) session.commands.submit(command);
    else session.commands.submit(command, 'answer');
  }
}
