// The text of a lesson beside the stage, with its questions and goals. Where there is no room for the text, the question stands
// below the headline.

import { tasksOf } from '../controls/homework.js';
import { buttonById, byId } from '../dom.js';
import { showsText } from '../model/display.js';
import {
  askedOf,
  foldOf,
  goalOf,
  isAsking,
  openGoalOf,
  placeOf,
  questionOf,
} from '../model/lesson.js';
import { guard, html, nothing, render } from '../vendor/lit-html.js';
import { drawDeviation } from './deviations.js';
import { drawDetour, drawGoal, drawScore } from './goal.js';
import { drawHandIn, drawLogs, drawName, drawProgress, drawTask } from './homework.js';
import { drawProse } from './prose.js';

/** @import { LessonSteps } from '../controls/lesson-steps.js' */
/** @import { Article, ArticleQuestion, ArticleSection, Prose, State } from '../types.d.ts' */

/** On a phone, a stage with more nodes needs more height. */
const FEW_NODES = 5;

export class ArticleView {
  /**
   * @param {LessonSteps} steps
   * @param {import('../controls/exercise.js').Exercise} exercise
   * @param {import('../controls/marking.js').Marking} marking
   */
  constructor(steps, exercise, marking) {
    this.exercise = exercise;
    this.marking = marking;
    this.steps = steps;
    this.root = byId('article');
    this.belowHeadline = byId('prediction');
    /** @type {unknown[]} */
    this.seen = [];
    /** @type {unknown[]} */
    this.followed = [];
    const refit = () => {
      this.seen = [];
      steps.store.changed();
    };
    new ResizeObserver(refit).observe(this.root);
  }

  /** @param {State} state */
  update(state) {
    const { article, answers } = state;
    const [turn, isReading] = [openGoalOf(state), showsText(state)];
    const place = Math.max(placeOf(state), turn);
    const asks = isAsking(state) && !state.playing;
    document.body.classList.toggle('reading', isReading);
    document.body.classList.toggle(
      'following',
      turn < 0 ? place >= 0 : Boolean(state.saved?.isUnchanged),
    );
    document.body.classList.toggle('unsolved', turn >= 0 && !state.verdict?.isSolved);
    const { isBuilding } = state.activity.stage(state);
    document.body.classList.toggle('building', isBuilding);
    // The tools of an exercise take room too.
    const room = FEW_NODES - Number(turn >= 0 && !isBuilding);
    document.body.classList.toggle('crowded', (state.view?.nodes.length ?? 0) > room);
    document.body.classList.toggle('asking', asks);
    render(isReading ? nothing : this.#drawAlone(state, asks), this.belowHeadline);
    const { homework } = this.steps;
    const ofTasks = [
      state.verdict,
      turn >= 0 && state.playing,
      state.detour,
      homework.hasBegun,
      homework.own?.work.stored,
      state.ownHomework,
      homework.uncopied,
    ];
    const [seen, before] = [[article, place, isReading, answers, ...ofTasks], this.seen];
    if (seen.every((it, i) => it === before[i])) return;
    this.seen = seen;
    this.root.hidden = !isReading;
    render(article && isReading ? this.#draw(state, article, place) : nothing, this.root);
    if (isReading && place >= 0) this.#follow(state, before, turn >= 0);
  }

  /**
   * Scrolls to what has changed.
   * @param {State} state
   * @param {unknown[]} before what was drawn last; empty if only the size has changed
   * @param {boolean} isTurn
   */
  #follow(state, before, isTurn) {
    const [[article, place, , answers], last] = [this.seen, this.followed];
    const result = state.detour ?? (isTurn && (state.verdict?.isSolved || state.verdict?.deadEnd));
    this.followed = [article, place, result];
    const isByHand = isTurn ? !state.saved?.isUnchanged : state.activity.handsIn;
    const isSame = last[0] === article && last[1] === place;
    if (result && (result !== last[2] || before.length === 0))
      this.root
        .querySelector('.goal .row, [data-testid=detour]')
        ?.scrollIntoView({ block: 'nearest' });
    // The reader of a task scrolls by hand, while the headline below it grows and shrinks.
    else if (!isSame || !(isByHand || before[3] === answers))
      this.#scroll(state, before[0] === article && before[1] === place);
  }

  /**
   * @param {State} state
   * @param {Article} article
   * @param {number} place
   */
  #draw(state, article, place) {
    const { title, paper, sections, rule } = article;
    const { homework } = this.steps;
    const [run, turn] = [state.commentary?.lesson?.run, openGoalOf(state)];
    const fold = foldOf(state);
    const second = sections.findIndex(({ run }) => run > 0);
    const prose = (/** @type {Prose[]} */ all) => guard([all], () => drawProse(all));
    const drawSection = (/** @type {ArticleSection} */ section, /** @type {number} */ i) => {
      const { heading, body, stop, question } = section;
      // A homework shows one exercise at a time, so that no question stands beside the wrong logs.
      const isClosed = state.activity.handsIn && i > 0 && section.run !== run;
      const isFirst = sections.findIndex((it) => it.run === section.run && it.stop) === i;
      // The text after a goal may give its solution away.
      const goalAt = goalOf(state.article, section.run);
      const isRevealed = turn === goalAt && (state.verdict?.isSolved || state.detour);
      if ((isClosed && !isFirst) || (goalAt >= 0 && i > goalAt && !isRevealed)) return nothing;
      const show = (/** @type {Event} */ { target }) => {
        const isOther = target instanceof Element && target.closest('a, button:not(.go-here)');
        if (heading.length > 0 && !isOther && getSelection()?.isCollapsed) this.steps.show(i, true);
      };
      const look = [stop ? 'stop' : '', place >= 0 && i > place && heading.length ? 'ahead' : ''];
      return html`<section class=${look.join(' ')} data-stop=${stop?.id ?? nothing} aria-current=${i === place ? 'step' : nothing} @click=${show}>
          ${heading.length > 0 ? html`<h3><button type="button" class="go-here">${prose(heading)}</button></h3>` : nothing}
          ${isClosed ? drawProgress(article, section.run, homework) : prose(body)}${drawDeviation(stop ?? undefined)}
          ${i === second && rule ? html`<p class="deviation"><button type="button" aria-haspopup="dialog" @click=${() => buttonById('explain').click()}>Show the code of this rule</button></p>` : nothing}
        </section>
        ${question ? this.#drawQuestion(question, i, state.answers[i], i === questionOf(state)) : nothing}
        ${isClosed ? nothing : this.#drawTask(state, article, i)}`;
    };
    if (state.activity.handsIn)
      return html`<h2>${title}</h2>${this.marking.isBuiltIn ? html`<p class="paper">For practice: you can check your answers</p>` : nothing}${sections.slice(0, 1).map(drawSection)}${drawName(homework)}
        ${homework.hasBegun ? sections.map((it, i) => (i > 0 ? drawSection(it, i) : nothing)) : nothing}
        ${drawHandIn(article, homework, this.marking)}`;
    return html`<h2>${title}</h2>${paper ? html`<p class="paper">${paper}</p>` : nothing}
      ${sections.slice(0, fold < 0 ? undefined : fold + 1).map(drawSection)}
      ${fold < 0 || fold === sections.length - 1 ? nothing : html`<p class="fold">The text goes on after this question.</p>`}`;
  }

  /**
   * The question of a homework, or the goal, that follows a section.
   * @param {State} state
   * @param {Article} article
   * @param {number} index
   */
  #drawTask(state, article, index) {
    const { steps } = this;
    const { task, goal, stop } = article.sections[index] ?? {};
    const number = tasksOf(article).indexOf(index);
    if (task) return [stop ? drawLogs(task.logs) : nothing, drawTask(task, number, steps.homework)];
    if (!goal || index !== openGoalOf(state))
      return goal ? html`<p class="goal">Your turn begins at this stop.</p>` : nothing;
    const { homework } = steps;
    const startAgain = async () => {
      await steps.startAgain();
      if (homework.hasBegun && !homework.tasks[number]?.isSolved) homework.set(number, '');
    };
    const isKept =
      homework.hasBegun && homework.tasks[number]?.isSolved && state.verdict?.isSolved === false;
    return html`${drawGoal(goal, state, this.exercise, startAgain)}${isKept ? html`<p class="paper">You will hand in your earlier solution.</p>` : nothing}`;
  }

  /**
   * @param {ArticleQuestion} question
   * @param {number} index of its section
   * @param {number | undefined} chosen
   * @param {boolean} isOpen whether the run is at this question
   */
  #drawQuestion({ text, answers }, index, chosen, isOpen) {
    const result = answers[chosen ?? -1];
    const drawAnswer = (
      /** @type {ArticleQuestion['answers'][number]} */ [words, isRight],
      /** @type {number} */ i,
    ) =>
      html`<button type="button" class=${result && isRight ? 'right' : nothing} ?disabled=${Boolean(result)} aria-pressed=${result ? i === chosen : nothing} aria-keyshortcuts=${isOpen ? i + 1 : nothing} @click=${() => this.steps.answer(index, i)}>${words}</button>`;
    return html`<div class="ask" data-testid=${isOpen ? 'prediction' : nothing} role="group" aria-labelledby="ask-${index}"><p id="ask-${index}">${text}</p>${answers.map(drawAnswer)}<div role="status">${result ? drawResult(result) : nothing}</div></div>`;
  }

  /**
   * The open question, or what the run has made of the last answer.
   * @param {State} state
   * @param {boolean} asks
   */
  #drawAlone(state, asks) {
    if (state.detour) return drawDetour(state.detour.text);
    const goal = state.article?.sections[openGoalOf(state)]?.goal;
    if (goal)
      return html`<p role="status"><b>Goal:</b> ${goal.items.join(' ')} ${drawScore(goal, state)}</p>`;
    const index = asks ? questionOf(state) : askedOf(state);
    const question = state.article?.sections[index]?.question;
    if (question && asks) return this.#drawQuestion(question, index, undefined, true);
    const result = question?.answers[state.answers[index] ?? -1];
    return result && state.view?.timeNs === question?.decidedNs ? drawResult(result) : nothing;
  }

  /**
   * Brings the current section into view, with as much of what belongs to it as fits.
   * @param {State} state
   * @param {boolean} hasAnswered whether only an answer is new
   */
  #scroll(state, hasAnswered) {
    const { root } = this;
    const current = root.querySelector('[aria-current]');
    if (!(current instanceof HTMLElement)) return;
    let last = current;
    while (last.nextElementSibling?.matches(':not(.ahead, .fold)'))
      last = /** @type {HTMLElement} */ (last.nextElementSibling);
    const showsEnd = last.offsetTop + last.offsetHeight + 48 - root.clientHeight;
    const isFirst = root.querySelector('.stop') === current;
    // The first stop leaves the title in view, unless that would hide the heading of an exercise.
    const headingEnd = current.offsetTop + (current.querySelector('h3')?.offsetHeight ?? 0) + 24;
    const start = openGoalOf(state) < 0 ? 0 : Math.max(0, headingEnd - root.clientHeight);
    const top = hasAnswered
      ? Math.max(root.scrollTop, showsEnd)
      : Math.min(isFirst ? start : current.offsetTop - 4, Math.max(showsEnd, root.scrollTop));
    root.scrollTo({ top, behavior: state.reducedMotion || isFirst ? 'instant' : 'smooth' });
  }
}

/** @param {ArticleQuestion['answers'][number]} answer */
function drawResult([, isRight, reason]) {
  return html`<p data-testid="result"><b class=${isRight ? 'right' : nothing}>${isRight ? 'You were right.' : 'Not quite.'}</b> ${reason}</p>`;
}
