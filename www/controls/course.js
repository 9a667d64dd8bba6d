// The course: its dialog, the reader's place in it, and what is done in this browser.

import { buttonById, byId, setText } from '../dom.js';
import { remember, remembered } from '../memory.js';
import { unitOf } from '../model/lesson.js';
import { html, nothing, render } from '../vendor/lit-html.js';

/** @import { Store } from '../state.js' */
/** @import { CourseUnit, State } from '../types.d.ts' */
/** @import { BrowserHistory } from './history.js' */

/** The names of the units that are done, each after a space, and the unit that was opened last. */
const [DONE, LAST] = ['shardscope-course-done', 'shardscope-course-last'];
/** The four phases have no name of their own. */
const PHASES = 'phases';

export class Course {
  /**
   * @param {Store} store
   * @param {BrowserHistory} history
   */
  constructor(store, history) {
    this.store = store;
    this.history = history;
    this.dialog = /** @type {HTMLDialogElement} */ (byId('course-dialog'));
    this.count = /** @type {HTMLElement} */ (buttonById('course').querySelector('small'));
    this.done = new Set(remembered(DONE).split(' '));
    this.last = remembered(LAST);
  }

  get units() {
    return this.store.state.units;
  }

  /** Whether the reader has opened a lesson. */
  get hasBegun() {
    return this.last !== '' && this.last !== PHASES;
  }

  /** Where the reader continues: the first unit that is not done, from the last one on. */
  get next() {
    const from = this.hasBegun ? this.units.findIndex((it) => idOf(it) === this.last) : 0;
    const open = (/** @type {CourseUnit} */ unit) => !this.done.has(idOf(unit));
    return this.units.slice(Math.max(0, from)).find(open) ?? this.units.find(open);
  }

  /** @param {State} state */
  update(state) {
    const { units } = this;
    const current = unitOf(state);
    this.note(state);
    const done = units.filter((it) => this.done.has(idOf(it))).length;
    setText(this.count, done > 0 ? `${done}/${units.length}` : '');
    const place = current?.name
      ? `${current.chapter} · ${units.indexOf(current) + 1} of ${units.length}`
      : '';
    setText(byId('place'), place);
    if (this.dialog.open) this.#draw(current);
  }

  open() {
    this.#draw(unitOf(this.store.state));
    this.dialog.showModal();
    byId('course-list').querySelector('a')?.focus();
  }

  /**
   * Remembers the unit of this state, and ticks it if it is complete.
   * @param {State} state
   */
  note(state) {
    const unit = unitOf(state);
    if (!unit || state.isOpening) return;
    // Every visit begins with the four phases.
    if (unit.name && unit.name !== this.last) {
      this.last = unit.name;
      remember(LAST, this.last);
    }
    if (this.done.has(idOf(unit)) || !state.activity.isComplete(state)) return;
    // Another tab may have added some.
    this.done = new Set([...this.done, ...remembered(DONE).split(' '), idOf(unit)]);
    remember(DONE, [...this.done].join(' '));
  }

  /** @param {CourseUnit | undefined} current */
  #draw(current) {
    const { units, next } = this;
    const follow = (/** @type {string} */ name) => (/** @type {MouseEvent} */ event) => {
      if (event.ctrlKey || event.metaKey || event.shiftKey) return;
      event.preventDefault();
      this.dialog.close();
      this.history.visit(name);
    };
    const hrefOf = (/** @type {string} */ name) => (name ? `#scenario=${name}` : `#${PHASES}`);
    const drawUnit = (/** @type {CourseUnit} */ unit) => {
      const { name, title } = unit;
      const isDone = this.done.has(idOf(unit));
      // The id makes the item the target of its own link, which assistive technology expects to exist.
      return html`<li id=${name ? `scenario=${name}` : nothing}><a href=${hrefOf(name)} class=${isDone ? 'done' : nothing} aria-current=${unit === current ? 'step' : nothing} @click=${follow(name)}><b aria-hidden="true">${isDone ? '✓' : units.indexOf(unit) + 1}</b>${title}${isDone ? html`<span class="hidden">, done</span>` : nothing}</a></li>`;
    };
    const chapters = [...new Set(units.map(({ chapter }) => chapter))].map(
      (title) =>
        html`<section><h3>${title}</h3><ol>${units.filter(({ chapter }) => chapter === title).map(drawUnit)}</ol></section>`,
    );
    const start = next
      ? html`<a class="resume" href=${hrefOf(next.name)} @click=${follow(next.name)}><b>${this.hasBegun ? 'Continue' : 'Begin'}</b> ${next.title}</a>`
      : html`<p class="resume">You have completed the course.</p>`;
    render(
      html`${start}<div class="course">${chapters}</div>
        <p class="row ways"><button type="button" @click=${follow('classroom')}>The classroom: stage your own run</button>${document.body.dataset.course ? html`<a href=${document.body.dataset.course}>Read or print the whole text</a>` : nothing}<span class="soft">Ticks stay in this browser.</span></p>`,
      byId('course-list'),
    );
  }
}

/** @param {CourseUnit} unit */
const idOf = ({ name }) => name || PHASES;
