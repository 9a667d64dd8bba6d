// Keyboard shortcuts for the whole page, and the arrow keys that move the focus within the scene.

import { buttonById, byId } from '../dom.js';
import { isLarge } from '../model/display.js';

/** @import { Session } from '../session.js' */

/**
 * The weight of the distance perpendicular to an arrow key's direction: an element straight ahead wins over a nearer
 * one to the side.
 */
const ACROSS_WEIGHT = 6;
/** Elements that handle keys themselves. */
const OWN_KEYS = 'input, textarea, select, [contenteditable]';
/** A slider keeps the focus after a drag, and needs only these keys. */
const SLIDER_KEYS = /^(Arrow|Home|End)/;
/** Shortcuts are disabled while one of these is open. */
const DIALOGS = 'dialog:modal, :popover-open';

function scrolls() {
  const { scrollHeight, clientHeight } = document.documentElement;
  return scrollHeight > clientHeight;
}

/**
 * @param {Session} session
 * @param {{
 *   captions: { move(by: 1 | -1): unknown },
 *   next: { go(): unknown },
 *   undo(): unknown,
 *   tools: { toggleCrash(): void },
 *   dock: { open(tab: 'script'): void, toggleEverything(): void },
 *   dialogs: { openGallery(): void, openHelp(): void },
 *   lecture: { toggle(): void } | null,
 *   leave(): void,
 * }} parts
 */
export function wireKeyboard(
  session,
  { captions, next, undo, tools, dock, dialogs, lecture, leave },
) {
  const lettersOn = /** @type {HTMLInputElement} */ (byId('keys-on'));
  buttonById('help').addEventListener('click', () => dialogs.openHelp());
  /** @type {Record<string, () => unknown>} */
  const actions = {
    ' ': () => session.playback.toggle(),
    ArrowRight: () => (isLarge(session.store.state) ? captions.move(1) : session.playback.step(1)),
    ArrowLeft: () => (isLarge(session.store.state) ? captions.move(-1) : session.playback.step(-1)),
    PageDown: () => next.go(),
    PageUp: () => captions.move(-1),
    n: () => captions.move(1),
    p: () => captions.move(-1),
    ArrowDown: () => captions.move(1),
    ArrowUp: () => captions.move(-1),
    c: () => buttonById('explain').click(),
    k: () => tools.toggleCrash(),
    e: () => dock.toggleEverything(),
    f: () => dock.open('script'),
    g: () => dialogs.openGallery(),
    '?': () => dialogs.openHelp(),
    l: () => lecture?.toggle(),
    Escape: leave,
  };
  for (const phase of [1, 2, 3, 4]) actions[phase] = () => session.phases.runTo(phase);
  /** Whether the last key's action is still in progress. */
  let isActing = false;
  document.addEventListener('keydown', async (event) => {
    const { target, key } = event;
    const isOurs =
      target instanceof Element &&
      (!target.closest(OWN_KEYS) || (target.matches('[type=range]') && !SLIDER_KEYS.test(key)));
    const isReady = session.store.state.view !== null || key === '?';
    if (!isOurs || !isReady || document.querySelector(DIALOGS)) return;
    if ((event.ctrlKey || event.metaKey) && !event.shiftKey && key === 'z') {
      event.preventDefault();
      undo();
      return;
    }
    if (event.defaultPrevented || event.ctrlKey || event.metaKey || event.altKey) return;
    if (key.startsWith('Arrow') && target.closest('.scroll, [role="toolbar"], [role="tablist"]'))
      return;
    if (key.startsWith('Page') && target.closest('#dock .scroll')) return;
    // If the page is taller than the window, these keys scroll it.
    if (/^(Arrow|Page)(Up|Down)$/.test(key) && !isLarge(session.store.state) && scrolls()) return;
    if (key === ' ' && target.closest('button, summary, [role="button"]')) return;
    if (key.length === 1 && key !== ' ' && !lettersOn.checked) return;
    // The browser closes a sheet on Escape, unless the page handles the key.
    if (key === 'Escape' && document.querySelector(':popover-open')) return;
    const action = actions[key.length === 1 ? key.toLowerCase() : key];
    if (!action) return;
    event.preventDefault();
    // A held arrow key repeats only as fast as the page can follow. Other keys do not repeat.
    if (event.repeat && (isActing || !key.startsWith('Arrow'))) return;
    isActing = true;
    await action();
    isActing = false;
  });
}

/**
 * Makes the scene a single tab stop. Within it, arrow keys move the focus between nodes, replicas, clients and messages.
 * @param {HTMLElement} scene
 */
export function wireRoving(scene) {
  const focusable = () =>
    /** @type {SVGGElement[]} */ ([...scene.querySelectorAll('svg [role="button"]')]).filter(
      (element) => element.checkVisibility(),
    );
  /** The element that Tab focuses. */
  /** @type {Element | null} */
  let tabStop = null;
  const setTabStop = (/** @type {Element} */ element) => {
    tabStop?.setAttribute('tabindex', '-1');
    tabStop = element;
    tabStop.setAttribute('tabindex', '0');
  };
  scene.addEventListener('focusin', (event) => {
    if (event.target instanceof SVGElement) setTabStop(event.target);
  });
  scene.addEventListener('keydown', (event) => {
    const from = event.target;
    if (!(from instanceof SVGElement)) return;
    if (event.key === 'Enter' || event.key === ' ') {
      event.preventDefault();
      from.dispatchEvent(new MouseEvent('click', { bubbles: true }));
      return;
    }
    if (!event.key.startsWith('Arrow')) return;
    event.preventDefault();
    nearest(from, focusable(), event.key, !scene.classList.contains('paused'))?.focus();
  });
  return {
    /** Chooses another tab stop when the last one was removed. */
    update() {
      if (tabStop?.isConnected) return;
      const first = scene.querySelector('[data-pick^="node:"]');
      if (first) setTabStop(first);
    },
  };
}

/**
 * The nearest element in a direction.
 * @param {Element} from
 * @param {SVGGElement[]} all
 * @param {string} key
 * @param {boolean} isPlaying whether messages move: they are skipped then
 */
function nearest(from, all, key, isPlaying) {
  const middle = (/** @type {Element} */ element) => {
    const { left, top, width, height } = element.getBoundingClientRect();
    return { x: left + width / 2, y: top + height / 2 };
  };
  const here = middle(from);
  const dx = key === 'ArrowLeft' ? -1 : key === 'ArrowRight' ? 1 : 0;
  const dy = key === 'ArrowUp' ? -1 : key === 'ArrowDown' ? 1 : 0;
  // Messages lie between the nodes, and some cross a column. Up and down skip them, to stay among the replicas.
  const isMessage = (/** @type {Element} */ element) => element.classList.contains('dot');
  const takesMessages = !isPlaying && (dx !== 0 || isMessage(from));
  let best;
  let least = Number.POSITIVE_INFINITY;
  for (const element of all) {
    if (element === from || (isMessage(element) && !takesMessages)) continue;
    const { x, y } = middle(element);
    const ahead = (x - here.x) * dx + (y - here.y) * dy;
    const across = Math.abs((x - here.x) * dy) + Math.abs((y - here.y) * dx);
    const cost = ahead + ACROSS_WEIGHT * across;
    if (ahead > 4 && cost < least) {
      least = cost;
      best = element;
    }
  }
  return best;
}
