// The line below the headline: the link from a sentence to its lesson, the way back, the switch of a lesson's rule, and
// the way on.

import { byId } from '../dom.js';
import { html, nothing, render } from '../vendor/lit-html.js';
import { ENDING, FIRST_VIEW, headlineOf } from '../view/headline.js';
import { FIRST_CHALLENGE, isClassroom, nextUnitOf } from '../view/next-action.js';

/** @import { Session } from '../session.js' */
/** @import { Store } from '../state.js' */
/** @import { State } from '../types.d.ts' */
/** @import { Address } from './address.js' */

export class LessonLine {
  /**
   * @param {Store} store
   * @param {Session} session
   * @param {Address} address
   * @param {import('./history.js').BrowserHistory} history
   * @param {import('./course.js').Course | null} course
   */
  constructor(store, session, address, history, course) {
    this.course = course;
    this.store = store;
    this.session = session;
    this.address = address;
    this.history = history;
    this.root = byId('lesson-line');
    this.more = /** @type {HTMLDetailsElement} */ (byId('more'));
    /** The lesson that a sentence has led to, and the link to that sentence. */
    this.origin = { lesson: '', hash: '' };
    this.lesson = '';
  }

  /** @param {State} state */
  update(state) {
    const { lesson, lessonSwitch, ruleOff } = state.commentary ?? {};
    const name = lesson?.name ?? (isClassroom(state) ? 'classroom' : '');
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
    const rule = lessonSwitch
      ? html`<button type="button" class="rule ${lesson?.rule ? '' : 'choice'}" role="switch" data-testid="rule" aria-checked=${lessonSwitch.isOn} @click=${() => this.#flip()}><i></i>${lessonSwitch.label} <b aria-hidden="true">${lessonSwitch.isOn ? 'on' : 'off'}</b></button>`
      : notice;
    render(
      html`${rule}${this.#drawWhy(state)}${this.#drawTry(state)}${back}${this.#drawWayOn(state)}`,
      this.root,
    );
  }

  /** @param {State} state */
  #drawWhy(state) {
    const headline = headlineOf(state);
    if (!headline?.why || state.commentary?.lesson) return nothing;
    const isFirst = headline.id === FIRST_VIEW && headline.phase > 0;
    const next = isFirst && this.course?.hasBegun ? this.course.next : null;
    if (next?.name) return this.#drawLink(next.name, 'Continue the course', next.title);
    const [lesson, title] = headline.why;
    const follow = async (/** @type {MouseEvent} */ event) => {
      if (event.ctrlKey || event.metaKey || event.shiftKey) return;
      event.preventDefault();
      // A link to this moment would have to wait for the engine.
      if (this.session.store.state.loadedPercent === null)
        this.origin = { lesson, hash: new URL(await this.address.showNow()).hash };
      await this.history.visit(lesson);
    };
    const [look, text] = isFirst ? ['', `New to Raft? ${title}`] : ['short', 'Why?'];
    return html`<a class=${look} href="#scenario=${lesson}" title=${title} @click=${follow}>${text}</a>`;
  }

  /** @param {State} state */
  #drawTry({ commentary }) {
    const { lesson, lessonSwitch, followsLesson, hasClassroomTools } = commentary ?? {};
    if (!lesson || (followsLesson && !hasClassroomTools)) return nothing;
    const name = lessonSwitch?.thisRun ?? lesson.name;
    return followsLesson
      ? html`<button type="button" class="link" title="Stop the lesson here, and go on by hand" @click=${() => this.session.takeOver()}>Try it yourself</button>`
      : html`<button type="button" class="link" @click=${() => this.session.startScenario(name)}>Restart the lesson</button>`;
  }

  /**
   * After the introduction, the four phases. After these, the next lesson for a reader who has begun the course.
   * @param {State} state
   */
  #drawWayOn(state) {
    const id = state.commentary && headlineOf(state)?.id;
    const lesson = state.commentary?.lesson;
    if (id === 'ending' && lesson && !state.commentary?.lessonSwitch)
      return this.#drawLink('', 'Or split the shard now');
    if (id !== ENDING) return nothing;
    const next = this.course?.hasBegun && nextUnitOf(state);
    return next
      ? this.#drawLink(next.name, `Next: ${next.chapter.toLowerCase()}`, next.title)
      : this.#drawLink(FIRST_CHALLENGE, 'Your turn: four challenges');
  }

  /**
   * @param {string} name of a scenario; '' for the four phases
   * @param {string} text
   * @param {string} [title]
   */
  #drawLink(name, text, title) {
    const follow = (/** @type {MouseEvent} */ event) => {
      if (event.ctrlKey || event.metaKey || event.shiftKey) return;
      event.preventDefault();
      this.history.visit(name);
    };
    return html`<a href=${name ? `#scenario=${name}` : '#phases'} title=${title ?? nothing} @click=${follow}>${text}</a>`;
  }

  /** Shows the same moment of the other run. That of a choice has other commands, so it starts from its beginning. */
  async #flip() {
    const { store, session } = this;
    await session.lastAction;
    const { commentary, view, playing, isRunningScript } = store.state;
    const other = commentary?.lessonSwitch?.otherRun;
    if (!other || !view) return;
    if (!commentary?.lesson?.rule) {
      await session.startScenario(other);
      return;
    }
    await session.startScenario(other, {
      opening: { at: { to: 'time', at: view.timeNs + 1 } },
      plays: playing && isRunningScript,
    });
    if (!commentary?.followsLesson)
      store.set({ notice: 'This is the lesson without your changes' });
  }
}
