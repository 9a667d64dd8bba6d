// Moves through a lesson: to a section, to another run, and past a question.

import { byId } from '../dom.js';
import { showsText } from '../model/display.js';
import {
  foldOf,
  goalOf,
  isAsking,
  openGoalOf,
  placeOf,
  questionOf,
  SKIPPED,
  stepOf,
} from '../model/lesson.js';

/** @import { Session } from '../session.js' */
/** @import { Store } from '../state.js' */
/** @import { State } from '../types.d.ts' */

/** The space around the text of a section, in pixels. It may be out of view. */
const PADDING = 10;

export class LessonSteps {
  /**
   * @param {Store} store
   * @param {Session} session
   * @param {import('./homework.js').Homework} homework
   */
  constructor(store, session, homework) {
    this.homework = homework;
    this.store = store;
    this.session = session;
    /** The lesson whose first stop the reader has been shown. */
    /** @type {State['article']} */
    this.revealed = null;
    // The page's own shortcuts come later, and skip a key that was handled.
    addEventListener('keydown', (event) => this.#press(event), { capture: true });
  }

  /** @param {State} state */
  update(state) {
    const place = placeOf(state);
    if (place >= 0 && place !== state.section) this.store.set({ section: place });
    if (foldOf(state) >= 0 && foldOf(state) < place) this.#skipUpTo(place);
  }

  /** @param {number} place */
  #skipUpTo(place) {
    const { article, answers } = this.store.state;
    const passed = article?.sections.slice(0, place).map((_, i) => [i, SKIPPED]) ?? [];
    this.store.set({ answers: { ...Object.fromEntries(passed), ...answers } });
  }

  /** Waits for the reader's earlier actions. One of them may be loading another lesson, while this one still takes clicks. */
  async #staysInLesson() {
    const { article } = this.store.state;
    await this.session.queue.last;
    return this.store.state.article === article;
  }

  /** @param {1 | -1} by */
  move(by) {
    const { state } = this.store;
    if (state.activity.handsIn && !this.homework.hasBegun) return this.#focus('student');
    // A click that hurries the run on must not skip a question that has only just appeared.
    if (by > 0 && state.playing && isAsking(state)) return this.show(placeOf(state), false);
    if (by > 0 && this.#revealsFirstStop()) return undefined;
    const step = stepOf(state, by);
    return step < 0 ? undefined : this.show(step, by > 0);
  }

  /** A lesson opens at its title. If that leaves no room for the text of its first stop, scrolls there, once. */
  #revealsFirstStop() {
    const { article } = this.store.state;
    const [text, first] = [byId('article'), byId('article').querySelector('.stop')];
    if (!(first instanceof HTMLElement) || !first.ariaCurrent || this.revealed === article)
      return false;
    this.revealed = article;
    const isCutOff =
      first.offsetTop + first.offsetHeight > text.scrollTop + text.clientHeight + PADDING;
    if (!isCutOff || first.offsetTop <= text.scrollTop + PADDING) return false;
    text.scrollTo({ top: first.offsetTop - 4 });
    return true;
  }

  /** Goes to the first stop of the next run. */
  nextRun() {
    const { article, commentary } = this.store.state;
    const run = commentary?.lesson?.run ?? 0;
    const next = article?.sections.findIndex((it) => it.stop && it.run > run) ?? -1;
    return this.show(next, false);
  }

  handIn() {
    return this.#focus(this.homework.hasBegun ? 'hand-in' : 'student');
  }

  /** @param {string} id of a part of the text */
  async #focus(id) {
    // In a narrow window, a panel hides the text.
    if (!showsText(this.store.state)) {
      this.store.set({ tab: '', isDetailed: false });
      await new Promise(requestAnimationFrame);
    }
    document.getElementById(id)?.focus();
  }

  /** Drops the reader's moves in the exercise of this run. */
  async startAgain() {
    const { article, commentary } = this.store.state;
    if (!(await this.#staysInLesson())) return undefined;
    const run = commentary?.lesson?.run ?? 0;
    const last = article?.sections.findLast((it) => it.stop && it.run === run)?.stop;
    return this.session.runs.startLessonRun(run, last?.atNs ?? 0);
  }

  /** Returns to the lesson after commands of the reader's own. */
  resume() {
    const { article, commentary, section } = this.store.state;
    const first = article?.sections.findIndex(
      (it) => it.stop && it.run === commentary?.lesson?.run,
    );
    return this.show(Math.max(first ?? 0, section), false);
  }

  /**
   * Makes a section the current one.
   * @param {number} index
   * @param {boolean} plays whether the run plays there from the stop before, or jumps
   */
  async show(index, plays) {
    const { store, session } = this;
    if (!(await this.#staysInLesson())) return;
    const { article, commentary, saved, reducedMotion, still } = store.state;
    const stops = article?.sections.flatMap(({ run, stop }, i) =>
      stop ? { i, run, atNs: stop.atNs } : [],
    );
    const target = stops?.findLast(({ i }) => i <= index) ?? stops?.[0];
    if (!target) return;
    const shown = commentary?.lesson?.run;
    const hasGoal = goalOf(article, shown) >= 0;
    // A click on the text must not drop the reader's moves.
    if (hasGoal && target.run === shown && !saved?.isUnchanged)
      return void (
        openGoalOf(store.state) >= 0 || (await session.playback.seek(store.state.headNs))
      );
    await this.homework.keep();
    const attempt = target.run === shown ? '' : this.homework.attemptIn(target.run);
    if (attempt) return void (await session.runs.startLessonRun(target.run, target.atNs, attempt));
    const before = stops?.findLast(({ i, run }) => i < target.i && run === target.run);
    const glides = plays && target.i === index && !(reducedMotion || still);
    const fromNs = (glides ? before : undefined)?.atNs ?? target.atNs;
    if (target.run !== shown || !saved?.isUnchanged)
      await session.runs.startLessonRun(target.run, fromNs);
    else await session.playback.seek(fromNs, true);
    if (store.state.article !== article) return;
    store.set({ section: index, hasReadOn: store.state.hasReadOn || plays });
    this.#skipUpTo(index);
    if (fromNs < target.atNs) await session.playback.playTo(target.atNs);
  }

  /**
   * Shows the same moment of the other run, but nothing after an open question. The run of a choice has other commands,
   * so it starts at its first stop.
   */
  async flip() {
    const { store, session } = this;
    if (!(await this.#staysInLesson())) return;
    const { article, commentary, view, answers } = store.state;
    if (!article || !commentary?.lesson || !view) return;
    const { run, isFollowed } = commentary.lesson;
    const id = article.sections.slice(0, placeOf(store.state) + 1).findLast((it) => it.stop)
      ?.stop?.id;
    const open = article.sections.findIndex(
      (it, i) => it.run !== run && it.question && !(i in answers),
    );
    const reachable = article.sections.slice(0, open < 0 ? undefined : open + 1);
    const stops = reachable.flatMap((it) => (it.run !== run && it.stop) || []);
    const same = stops.find((it) => it.id === id) ?? stops.find((it) => it.atNs >= view.timeNs);
    const stop = article.rule ? (same ?? stops.at(-1)) : stops[0];
    await session.runs.startLessonRun(1 - run, stop?.atNs ?? 0);
    if (!isFollowed) store.set({ notice: 'This is the lesson without your changes' });
  }

  /**
   * @param {number} index of the question's section
   * @param {number} answer
   */
  answer(index, answer) {
    const { state } = this.store;
    // The buttons are about to be disabled, and the keyboard must not lose its place.
    if (document.activeElement?.closest('.ask')) byId('next').focus();
    this.store.set({ answers: { ...state.answers, [index]: answer } });
    // Beside the text, the reader first gets the reason.
    return showsText(state) ? undefined : this.move(1);
  }

  /** @param {KeyboardEvent} event */
  #press(event) {
    const { state } = this.store;
    const { key, target, ctrlKey, metaKey, altKey } = event;
    const isElsewhere =
      (target instanceof Element && target.closest('input, textarea, select, svg, #dock')) ||
      document.querySelector('dialog:modal, :popover-open');
    const takesDigits = /** @type {HTMLInputElement} */ (byId('keys-on')).checked;
    if (!isAsking(state) || isElsewhere || !takesDigits || ctrlKey || metaKey || altKey) return;
    const [index, answer] = [questionOf(state), Number(key) - 1];
    if (!state.article?.sections[index]?.question?.answers[answer]) return;
    this.answer(index, answer);
    event.preventDefault();
    event.stopPropagation();
  }
}
