// The teacher's part of a homework: how to hand it out, what the students' copy lacks, and the way to the marks.

import { isLocalPage } from '../controls/student-copy.js';
import { isSingleFile } from '../engine/embedded.js';
import { html, nothing } from '../vendor/lit-html.js';

/** @import { Homework } from '../controls/homework.js' */
/** @import { Marking } from '../controls/marking.js' */
/** @import { Article, StudentCopy } from '../types.d.ts' */

/**
 * @param {Article} article
 * @param {Homework} homework
 * @param {Marking} marking
 */
export function drawTeacher(article, homework, marking) {
  const own = homework.store.state.ownHomework;
  const mark = html`<button type="button" aria-haspopup="dialog" @click=${() => marking.open([])}>Mark submissions</button>`;
  const link = html`<button type="button" @click=${() => homework.copy(homework.linkForStudents())}>Copy the link for students</button>`;
  const file = html`<button type="button" @click=${() => homework.saveForStudents()}>Save the file for students</button>`;
  const howToOpen = isSingleFile()
    ? 'Students open that file in their browser.'
    : 'Students drop that file on a ShardScope page of their own, of the same version.';
  const content = marking.isBuiltIn
    ? html`<p class="paper">This sheet shows its answers, so it is only for practice. Write your own for marks that count.</p><p class="row">${mark}</p>`
    : html`<p class="row">${isLocalPage() ? nothing : link}${file}${mark}</p>
      ${isLocalPage() ? html`<p class="paper">This page runs on your computer, so students cannot open a link to it. ${howToOpen}</p>` : nothing}
      ${own?.title === article.title ? drawCopy(own.copy) : nothing}`;
  return html`<details class="teacher"><summary>For the teacher</summary>${content}</details>`;
}

/** @param {StudentCopy} copy */
function drawCopy({ text, aboutVariants, leftOut }) {
  const lines = leftOut.map(
    ([line, words]) => html`<li><span class="soft">Line ${line}:</span> ${words}</li>`,
  );
  return html`<p>${aboutVariants}</p>
    <p>Students get a copy without the claims of the answers, the commands after <code>&gt;</code>, and the <code>expect</code> lines.${lines.length > 0 ? ' It also leaves out:' : nothing}</p>
    ${lines.length > 0 ? html`<ul data-testid="left-out">${lines}</ul>` : nothing}
    <details><summary>Show the students’ copy</summary><pre>${text}</pre></details>`;
}
