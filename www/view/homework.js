// The parts of a homework's text: the student's name, its questions, and how to hand it in.

import { tasksOf } from '../controls/homework.js';
import { fieldOf } from '../dom.js';
import { hue, nodeName } from '../format.js';
import { html, live, nothing } from '../vendor/lit-html.js';
import { drawTeacher } from './teacher.js';

/** @import { Homework } from '../controls/homework.js' */
/** @import { Marking } from '../controls/marking.js' */
/** @import { Article, ArticleTask } from '../types.d.ts' */

const NOT_KEPT = html`<p class="wrong" role="status">This browser cannot keep your work. Press <b>Save my file</b> before you leave, and continue from that file.</p>`;

/** @param {Homework} homework */
export function drawName(homework) {
  const rename = () => {
    homework.isRenaming = true;
    homework.store.set({});
  };
  if (homework.hasBegun)
    return html`<p class="student">For <b>${homework.name}</b>. <button type="button" class="link" @click=${rename}>Change the name</button></p>${drawWarnings(homework)}`;
  const begin = (/** @type {SubmitEvent} */ event) => {
    event.preventDefault();
    homework.begin(String(new FormData(/** @type {HTMLFormElement} */ (event.target)).get('name')));
  };
  const resume = (/** @type {Event} */ event) => {
    const field = fieldOf(event);
    const [file] = field.files ?? [];
    if (file) homework.resume(file);
    // So that the same file can be chosen again.
    field.value = '';
  };
  return html`<form class="ask" @submit=${begin}><p><label for="student">Your name or student number</label></p>
    <input id="student" name="name" required maxlength="100" pattern=".*\\S.*" autocomplete="off" .value=${homework.name}><button type="submit">Begin</button>
    <div class="soft">It chooses your variant, so a change begins another one. This browser keeps your work.</div>
    <label class="button">Continue from my file<input type="file" class="hidden" @change=${resume}></label></form>`;
}

/**
 * What the student must know before they rely on their work.
 * @param {Homework} homework
 */
function drawWarnings({ tasks, own }) {
  const reopened = tasks.flatMap((it, i) => (it.isReopened ? i + 1 : []));
  const [task, is, it] = reopened.length > 1 ? ['Tasks', 'are', 'them'] : ['Task', 'is', 'it'];
  const changed = html`<p class="wrong" role="status">Your teacher has corrected this homework. ${task} ${reopened.join(', ')} ${is} new or different for you: do ${it}, and hand in anew.</p>`;
  return [reopened.length > 0 ? changed : nothing, own?.work.isKept ? nothing : NOT_KEPT];
}

/** @param {number[][]} logs */
export function drawLogs(logs) {
  const longest = Math.max(0, ...logs.map((it) => it.length));
  if (longest === 0) return nothing;
  const indexes = Array.from({ length: longest }, (_, i) => html`<th scope="col">${i + 1}</th>`);
  const drawLog = (/** @type {number[]} */ terms, /** @type {number} */ i) =>
    html`<tr><th scope="row">${nodeName(i + 1)}</th>${terms.map((it) => html`<td class=${hue(it)}>${it}</td>`)}</tr>`;
  return html`<table class="logs-given" aria-label="The term of each entry"><tr><td></td>${indexes}</tr>${logs.map(drawLog)}</table>`;
}

/**
 * @param {ArticleTask} task
 * @param {number} index among the tasks
 * @param {Homework} homework
 */
export function drawTask({ text, answers, digits, takesSeveral }, index, homework) {
  const chosen = homework.tasks[index]?.work ?? '';
  const choose = (/** @type {Event} */ event) => {
    const { value, checked } = fieldOf(event);
    const others = takesSeveral ? chosen.replace(value, '') : '';
    homework.set(index, others + (checked ? value : ''));
  };
  return html`<fieldset class="task"><legend>${index + 1}. ${text}${takesSeveral ? html` <span class="soft">Tick all that apply.</span>` : nothing}</legend>${answers.map(
    (words, i) =>
      html`<label><input type=${takesSeveral ? 'checkbox' : 'radio'} name="task-${index}" value=${digits.charAt(i)} .checked=${live(chosen.includes(digits.charAt(i)))} @change=${choose}>${words}</label>`,
  )}</fieldset>`;
}

/**
 * The tasks of a run, and which of them are done.
 * @param {Article} article
 * @param {number} run
 * @param {Homework} homework
 */
export function drawProgress(article, run, { tasks }) {
  const own = tasksOf(article).flatMap((section, i) => {
    const { run: its, goal } = article.sections[section] ?? {};
    const state = goal
      ? tasks[i]?.isSolved
        ? 'solved'
        : 'not solved'
      : tasks[i]?.work
        ? 'answered'
        : 'not answered';
    return its === run ? `Task ${i + 1}: ${state}` : [];
  });
  return html`<p class="paper">${own.join(' · ')}</p>`;
}

/**
 * @param {Article} article
 * @param {Homework} homework
 * @param {Marking} marking
 */
export function drawHandIn(article, homework, marking) {
  const [{ uncopied }, left] = [homework, homework.openTasks(article)];
  const check = async () => marking.open([new File([await homework.link()], 'this page')], true);
  const forStudent = html`<div class="goal" id="hand-in" tabindex="-1" role="group" aria-label="Hand in">
    <p><b>Hand in</b> your name, answers and moves. ${left.length > 0 ? `Still open: ${left.join(', ')}.` : 'All tasks are done.'} After a change, hand in anew. Keep your file: you can continue from it in any browser.</p>${drawWarnings(homework)}
    <p class="row"><button type="button" @click=${() => homework.copy(homework.link())}>Copy my link</button><button type="button" @click=${() => homework.saveFile()}>Save my file</button>${marking.isBuiltIn ? html`<button type="button" aria-haspopup="dialog" @click=${check}>Check my answers</button>` : nothing}</p></div>`;
  return html`${homework.hasBegun ? forStudent : nothing}
    ${drawTeacher(article, homework, marking)}
    ${uncopied ? html`<input class="link-field" readonly aria-label="Link" .value=${uncopied} @focus=${(/** @type {Event} */ event) => fieldOf(event).select()}>` : nothing}`;
}
