// Messages to the user: the alert, short confirmations, the progress of a long replay, the panic dialog, and the polite live region, which
// tells screen readers what happens, at most once a second.

import { buttonById, byId, setAttribute, setText } from '../dom.js';
import { clock } from '../format.js';

/** @import { Store } from '../state.js' */
/** @import { State } from '../types.d.ts' */

const ANNOUNCE_EVERY_MS = 1000;
const CONFIRMATION_MS = 3200;

export class Notices {
  /**
   * @param {Store} store
   * @param {() => void} cancel ends a long replay
   */
  constructor(store, cancel) {
    this.store = store;
    this.progress = byId('progress');
    this.loading = byId('loading');
    buttonById('cancel').addEventListener('click', cancel);
    this.problem = byId('problem');
    this.earlierVersion = /** @type {HTMLAnchorElement} */ (byId('earlier-version'));
    const dismiss = () => store.set({ problem: '' });
    this.problem.querySelector('button')?.addEventListener('click', dismiss);
    this.confirmation = byId('notice');
    this.announcer = byId('announcer');
    this.panic = /** @type {HTMLDialogElement} */ (byId('panic-dialog'));
    this.panicText = /** @type {HTMLTextAreaElement} */ (byId('panic-text'));
    this.panic.addEventListener('cancel', (event) => event.preventDefault());
    buttonById('panic-again').addEventListener('click', () => location.reload());
    buttonById('panic-copy').addEventListener('click', () => this.#copyPanic());
    this.announced = '';
    this.announcedMs = 0;
    this.confirmed = '';
    /** @type {ReturnType<typeof setTimeout> | undefined} */
    this.timer = undefined;
    /** @type {ReturnType<typeof setTimeout> | undefined} */
    this.announcement = undefined;
  }

  /** @param {State} state */
  update(state) {
    const [problem, progress] = [this.problem, this.progress].map((e) => e.firstElementChild);
    this.problem.toggleAttribute('hidden', state.problem === '');
    if (problem) setText(problem, state.problem);
    const { earlierVersion } = state;
    this.earlierVersion.toggleAttribute('hidden', earlierVersion.problem !== state.problem);
    setAttribute(this.earlierVersion, 'href', earlierVersion.address || '.');
    this.progress.toggleAttribute('hidden', state.seekingNs === 0);
    if (progress) setText(progress, `Running: ${clock(state.seekingNs)}`);
    this.loading.toggleAttribute('hidden', state.loadedPercent === null);
    const bar = this.loading.lastElementChild;
    if (bar) setAttribute(bar, 'value', state.loadedPercent);
    this.#confirm(state.notice);
    if (state.panic && !this.panic.open) {
      const { text, seed, recording } = state.panic;
      this.panicText.value = `${text}\n\nseed ${seed}\n\n${recording}\n`;
      const rule = state.commentary?.ruleOff;
      if (rule)
        setText(
          byId('panic-about'),
          `The rule “${rule}” is switched off, so the run reached a state that OpenRaft does not allow. Its assertion is below.`,
        );
      this.panic.showModal();
    }
    this.#announceCaption(state);
  }

  /** @param {string} notice */
  #confirm(notice) {
    if (notice === this.confirmed) return;
    this.confirmed = notice;
    this.confirmation.classList.toggle('on', notice !== '');
    if (notice === '') return;
    setText(this.confirmation, notice);
    setText(this.announcer, notice);
    this.announcedMs = performance.now();
    clearTimeout(this.timer);
    this.timer = setTimeout(() => this.store.set({ notice: '' }), CONFIRMATION_MS);
  }

  /** @param {State} state */
  #announceCaption({ view, caption }) {
    if (!view) return;
    const { completed, running } = view.phase;
    const done = completed > 0 && running === 0 ? `Phase ${completed} is complete. ` : '';
    const parts = [
      caption.id === '' && '#headline',
      '.asking [data-testid=prediction] p',
      '#prediction > p',
    ];
    const texts = parts.map((it) => it && document.querySelector(it)?.textContent?.trim());
    const text = done + texts.filter(Boolean).join(' ');
    if (text === this.announced || text === '') return;
    const nowMs = performance.now();
    const waitMs = this.announcedMs + ANNOUNCE_EVERY_MS - nowMs;
    clearTimeout(this.announcement);
    if (waitMs > 0) {
      // Schedule a frame for later, because a paused run draws none.
      this.announcement = setTimeout(() => this.store.changed(), waitMs);
      return;
    }
    this.announced = text;
    this.announcedMs = nowMs;
    setText(this.announcer, text);
  }

  async #copyPanic() {
    this.panicText.select();
    await navigator.clipboard
      .writeText(this.panicText.value)
      .catch(() => document.execCommand('copy'));
  }
}
