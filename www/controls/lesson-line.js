// The line below the headline: the link from a sentence to its lesson, the way back, and the switch of a lesson's rule.

import { byId } from '../dom.js';
import { html, nothing, render } from '../vendor/lit-html.js';
import { ENDING, FIRST_VIEW, headlineOf } from '../view/headline.js';
import { FIRST_CHALLENGE } from '../view/next-action.js';

/** @import { Session } from '../session.js' */
/** @import { Store } from '../state.js' */
/** @import { State } from '../types.d.ts' */
/** @import { Address } from './address.js' */

export class LessonLine {
  /**
   * @param {Store} store
   * @param {Session} session
   * @param {Address} address
   */
  constructor(store, session, address) {
    this.store = store;
    this.session = session;
    this.address = address;
    this.root = byId('lesson-line');
    this.more = /** @type {HTMLDetailsElement} */ (byId('more'));
    /** The lesson that a sentence has led to, and the link to that sentence. */
    this.origin = { lesson: '', hash: '' };
    this.lesson = '';
  }

  /** @param {State} state */
  update(state) {
    const { lesson, ruleOff } = state.commentary ?? {};
    const name = lesson?.name ?? '';
    if (name !== this.lesson) {
      if (name !== this.origin.lesson) this.origin = { lesson: '', hash: '' };
      this.lesson = name;
      this.more.open = name !== '';
      document.body.classList.toggle('in-lesson', name !== '');
    }
    const { hash } = this.origin;
    const back =
      hash && name === this.origin.lesson
        ? html`<a href=${hash} title="Back to the sentence that led here">Back</a>`
        : nothing;
    const notice = ruleOff
      ? html`<span class="rule" role="note">${ruleOff}: <b>switched off</b></span>`
      : nothing;
    const rule = lesson?.rule
      ? html`<button type="button" class="rule" role="switch" data-testid="rule" aria-checked=${!ruleOff} @click=${() => this.#flip()}><i></i>${lesson.rule.label} <b aria-hidden="true">${ruleOff ? 'off' : 'on'}</b></button>`
      : notice;
    render(html`${rule}${this.#drawWhy(state)}${back}${this.#drawYourTurn(state)}`, this.root);
  }

  /** @param {State} state */
  #drawWhy(state) {
    const headline = headlineOf(state);
    if (!headline?.why || state.commentary?.lesson?.rule) return nothing;
    const [lesson, title] = headline.why;
    const follow = async (/** @type {MouseEvent} */ event) => {
      if (event.ctrlKey || event.metaKey || event.shiftKey) return;
      event.preventDefault();
      await this.session.pause();
      this.origin = { lesson, hash: new URL(await this.address.showNow(true)).hash };
      await this.address.visit(lesson);
    };
    const [look, text] =
      headline.id === FIRST_VIEW && headline.phase > 0
        ? ['', `New to Raft? ${title}`]
        : ['short', 'Why?'];
    return html`<a class=${look} href="#scenario=${lesson}" title=${title} @click=${follow}>${text}</a>`;
  }

  /** @param {State} state */
  #drawYourTurn(state) {
    if (headlineOf(state)?.id !== ENDING || !state.commentary) return nothing;
    const follow = (/** @type {MouseEvent} */ event) => {
      if (event.ctrlKey || event.metaKey || event.shiftKey) return;
      event.preventDefault();
      this.address.visit(FIRST_CHALLENGE);
    };
    return html`<a href="#scenario=${FIRST_CHALLENGE}" @click=${follow}>Your turn: three challenges</a>`;
  }

  /** Shows the same moment of the other run. */
  async #flip() {
    const { store, session } = this;
    await session.lastAction;
    const { commentary, view, playing } = store.state;
    const lesson = commentary?.lesson;
    if (!lesson?.rule || !view) return;
    const other = commentary?.ruleOff ? lesson.name : lesson.rule.nameWithout;
    await session.startScenario(other, { at: { to: 'time', at: view.timeNs + 1 } });
    if (!commentary?.followsLesson)
      store.set({ notice: 'This is the lesson without your changes' });
    if (playing && store.state.isRunningScript) await session.play();
  }
}
