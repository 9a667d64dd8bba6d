// The line below the headline: the link from a sentence to its lesson, the way back, the switch of a lesson's rule, and
// the way on.

import { byId } from '../dom.js';
import { showsText } from '../model/display.js';
import { ENDING, FIRST_VIEW, headlineOf } from '../model/headline.js';
import { placeOf, unitOf } from '../model/lesson.js';
import { html, nothing, render } from '../vendor/lit-html.js';

/** @import { Session } from '../session.js' */
/** @import { State } from '../types.d.ts' */
/** @import { Address } from './address.js' */

const FIRST_CHALLENGE = 'challenge-throughput';

export class LessonLine {
  /**
   * @param {Session} session
   * @param {Address} address
   * @param {import('./history.js').BrowserHistory} history
   * @param {import('./course.js').Course | null} course
   * @param {import('./lesson-steps.js').LessonSteps} steps
   */
  constructor(session, address, history, course, steps) {
    this.steps = steps;
    this.course = course;
    this.session = session;
    this.address = address;
    this.history = history;
    this.root = byId('lesson-line');
    this.more = /** @type {HTMLDetailsElement} */ (byId('more'));
    /** The lesson that a sentence has led to, and the link to that sentence. */
    this.origin = { lesson: '', hash: '' };
    this.lesson = '';
    this.hasMetSwitch = false;
  }

  /** @param {State} state */
  update(state) {
    const name = state.activity.nameOf(state) ?? '';
    if (name !== this.lesson) {
      if (name !== this.origin.lesson) this.origin = { lesson: '', hash: '' };
      [this.lesson, this.hasMetSwitch] = [name, false];
      this.more.open = name !== '';
      document.body.classList.toggle('in-lesson', name !== '');
    }
    const { hash } = this.origin;
    const back =
      hash && name === this.origin.lesson
        ? html`<a href=${hash} title="Back to the sentence that led here">Back</a>`
        : nothing;
    render(
      html`${this.#drawSwitch(state)}${this.#drawWhy(state)}${this.#drawTry(state)}${back}${this.#drawWayOn(state)}`,
      this.root,
    );
  }

  /** @param {State} state */
  #drawSwitch(state) {
    const { article, commentary } = state;
    const { lesson, ruleOff } = commentary ?? {};
    if (!article?.switch || !lesson)
      return ruleOff
        ? html`<span class="rule" role="note">${ruleOff}: <b>switched off</b></span>`
        : nothing;
    // The text introduces the switch.
    this.hasMetSwitch ||= lesson.run === 1 || article.sections[placeOf(state)]?.run === 1;
    if (showsText(state) && !this.hasMetSwitch) return nothing;
    const isOn = article.rule ? lesson.run === 0 : lesson.run === 1;
    return html`<button type="button" class="rule ${article.rule ? '' : 'choice'}" role="switch" data-testid="rule" aria-checked=${isOn} @click=${() => this.steps.flip()}><i></i>${article.switch} <b aria-hidden="true">${isOn ? 'on' : 'off'}</b></button>`;
  }

  /** @param {State} state */
  #drawWhy(state) {
    const headline = headlineOf(state);
    if (!headline?.why || !state.activity.stage(state).hasExtras) return nothing;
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
  #drawTry(state) {
    const { takeOver, resume } = state.activity.tools(state);
    if (takeOver)
      return html`<button type="button" class="link" title="Stop the lesson here, and go on by hand" @click=${() => this.session.branches.takeOver()}>Try it yourself</button>`;
    return resume
      ? html`<button type="button" class="link" @click=${() => this.steps.resume()}>Back to the lesson</button>`
      : nothing;
  }

  /**
   * After the four phases, the next lesson for a reader who has begun the course.
   * @param {State} state
   */
  #drawWayOn(state) {
    if (!state.commentary || headlineOf(state)?.id !== ENDING) return nothing;
    const next = this.course?.hasBegun && unitOf(state, 1);
    return next
      ? this.#drawLink(next.name, 'Next lesson', next.title)
      : this.#drawLink(FIRST_CHALLENGE, 'Your turn: four challenges');
  }

  /**
   * @param {string} name of a scenario
   * @param {string} text
   * @param {string} [title]
   */
  #drawLink(name, text, title) {
    const follow = (/** @type {MouseEvent} */ event) => {
      if (event.ctrlKey || event.metaKey || event.shiftKey) return;
      event.preventDefault();
      this.history.visit(name);
    };
    return html`<a href="#scenario=${name}" title=${title ?? nothing} @click=${follow}>${text}</a>`;
  }
}
