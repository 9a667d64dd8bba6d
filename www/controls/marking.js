// The dialog in which a teacher marks submissions. Workers mark them in this browser.
//
// The homework comes only from the course, or from a text that the teacher has chosen by itself. So no link, and no file
// among the submissions, can take its place.

import { fieldOf } from '../dom.js';
import { ReplayWorkers, WORKERS } from '../engine/replays.js';
import { sentenceOf } from '../format.js';
import { isOfCourse } from '../model/lesson.js';
import { readText } from '../text-file.js';
import { html, nothing, render } from '../vendor/lit-html.js';
import { save } from './files.js';
import { HAND_IN, unpack } from './links.js';
import { submissionsIn } from './submissions.js';

/** @import { Session } from '../session.js' */
/** @import { Store } from '../state.js' */
/** @import { Found } from './submissions.js' */
/** @typedef {{ name: string, text: string }} NamedText */
/** @typedef {[cells: string[], details: string[]]} Row */

export class Marking {
  /**
   * @param {Store} store
   * @param {Session} session
   */
  constructor(store, session) {
    this.store = store;
    this.session = session;
    this.dialog = Object.assign(document.createElement('dialog'), {
      id: 'marking',
      className: 'wide',
    });
    this.dialog.setAttribute('aria-labelledby', 'marking-title');
    document.body.append(this.dialog);
    /** The homework that was chosen in this dialog, and the reader's own one at that time. */
    /** @type {{ file: NamedText, insteadOf: NamedText | null } | null} */
    this.chosen = null;
    /** The text against which the rows were marked. */
    this.markedAgainst = '';
    /** Each submission, and its row once it is marked. */
    /** @type {(Found & { row?: Row })[]} */
    this.all = [];
    /** @type {[Row[], string]} */
    this.table = [[], ''];
    this.problem = '';
    this.isOwn = false;
    /** Each pasted text is a source of its own. */
    this.pastes = 0;
    /** Settles when all submissions so far are marked. */
    this.marked = Promise.resolve();
    const openLink = (/** @type {string} */ text) =>
      text.includes(HAND_IN) && this.open([new File([text], 'link')]);
    // By now, the address bar names the run on screen.
    openLink(performance.getEntriesByType('navigation')[0]?.name ?? '');
    addEventListener('hashchange', ({ newURL }) => openLink(newURL));
  }

  /** Whether the page shows a homework of the course. */
  get isBuiltIn() {
    const { state } = this.store;
    return state.activity.handsIn && isOfCourse(state);
  }

  /** The teacher's homework: the one that they have opened or chosen last. */
  get file() {
    const { ownHomework } = this.store.state;
    return this.chosen?.insteadOf === ownHomework ? this.chosen.file : ownHomework;
  }

  /**
   * Marks against this file, unless it is not a teacher's homework.
   * @param {File} file
   */
  async choose(file) {
    try {
      const text = await readText(file);
      await this.session.query('markTable', text, []);
      this.#use({ name: file.name, text });
      await this.open([]);
    } catch (error) {
      this.problem = `${file.name}: ${sentenceOf(error)}`;
      this.#draw();
    }
  }

  /** @param {NamedText} file */
  #use(file) {
    this.chosen = { file, insteadOf: this.store.state.ownHomework };
  }

  /**
   * Adds submissions, and marks them.
   * @param {File[]} files
   * @param {boolean} [isOwn] whether the reader checks their own work, which replaces all other
   */
  async open(files, isOwn = false) {
    if (this.isBuiltIn && !this.dialog.open) {
      const name = `the course’s “${this.store.state.article?.title}”`;
      this.#use({ name, text: await this.session.query('lessonFile') });
    }
    if (isOwn || this.isOwn) this.#clear();
    [this.isOwn, this.problem] = [isOwn, ''];
    try {
      const keyOf = (/** @type {Found} */ it) => `${it.packed} ${it.source}`;
      const found = files.length > 0 ? await submissionsIn(files) : [];
      const known = new Set(this.all.map(keyOf));
      this.all = [...this.all, ...found.filter((it) => !known.has(keyOf(it)))];
    } catch (error) {
      this.problem = sentenceOf(error);
    }
    if (this.file && this.file.text !== this.markedAgainst) {
      this.all = this.all.map(({ source, packed, problem }) => ({ source, packed, problem }));
      [this.markedAgainst, this.table] = [this.file.text, [[], '']];
    }
    this.#draw();
    if (!this.dialog.open) this.dialog.showModal();
    this.marked = this.marked.then(() => this.#markAll());
  }

  #clear() {
    [this.all, this.table, this.problem] = [[], [[], ''], ''];
  }

  async #markAll() {
    const [text, left] = [this.markedAgainst, this.all.filter(({ row }) => !row)];
    if (!this.file) return;
    const work = async () => {
      const worker = new ReplayWorkers();
      for (let next = left.shift(); next && this.all.includes(next); next = left.shift()) {
        const { source, packed, problem } = next;
        const json = problem ? '' : await unpack(packed).catch(() => '');
        next.row = await worker.call('mark', text, source, json, problem).catch(() => {
          worker.cancel();
          return this.session.query(
            'mark',
            text,
            source,
            '',
            'These moves make the cluster panic.',
          );
        });
        this.#draw();
      }
      worker.cancel();
    };
    await Promise.all(Array.from({ length: WORKERS }, work));
    const [{ all }, rows] = [this, this.all.flatMap(({ row }) => (row ? [row] : []))];
    const table = await this.session.query('markTable', this.markedAgainst, rows);
    if (all === this.all) this.table = table;
    this.#draw();
  }

  #draw() {
    const { file, all, problem, isOwn } = this;
    const [[head, ...rows], csv] = this.table;
    const done = all.filter(({ row }) => row).length;
    /** @type {(then: (files: File[]) => unknown) => (event: Event) => void} */
    const choose = (then) => (event) => {
      const field = fieldOf(event);
      then([...(field.files ?? [])]);
      // So that the same file can be chosen again.
      field.value = '';
    };
    const useFile = choose(([own]) => own && this.choose(own));
    const paste = (/** @type {InputEvent} */ event) => {
      const field = fieldOf(event);
      if (event.inputType === 'insertText' && !field.value.includes(HAND_IN)) return;
      this.pastes += 1;
      if (field.value.trim()) this.open([new File([field.value], `paste ${this.pastes}`)]);
      field.value = '';
    };
    const clear = () => {
      this.#clear();
      this.#draw();
    };
    const isComplete = done === all.length && rows.length === done;
    const status = !file
      ? `Choose your own file of the homework, or drop it here.${all.some((it) => it.packed) ? ' If you are the student: this holds your work, so hand it in as it is.' : ''}`
      : !isComplete
        ? `Marking: ${done} of ${all.length}`
        : `Marked against ${file.name}: ${done}. Nothing leaves this browser.`;
    const inputs = html`<p class="row"><label class="button">Choose your homework file<input type="file" class="hidden" @change=${useFile}></label>
      <label class="button">Add submissions<input type="file" class="hidden" multiple @change=${choose((files) => this.open(files))}></label>
      <textarea rows="1" aria-label="Paste links" placeholder="or paste links, or drop files" @input=${paste}></textarea>
      <button type="button" ?disabled=${all.length === 0} @click=${clear}>Clear the rows</button>
      <button type="button" class="primary" ?disabled=${rows.length === 0 || !isComplete} @click=${() => save(new Blob([csv]), 'marks.csv')}>Save as CSV</button></p>`;
    const drawRow = (/** @type {Row} */ [[name, ...cells], details]) =>
      html`<tr><th scope="row">${name || html`<span class="hidden">no name</span>`}</th>${cells.map((it) => html`<td>${it}</td>`)}<td>${details.length > 0 && !isOwn ? html`<details><summary>Why</summary>${drawDetails(cells, details)}</details>` : nothing}</td></tr>`;
    const table = html`<div class="scroll" tabindex="0" role="region" aria-label="Marks"><table><thead><tr>${head?.[0].map((it) => html`<th scope="col">${it}</th>`)}<td></td></tr></thead><tbody>${rows.map(drawRow)}</tbody></table></div>`;
    const [[, ...own] = [], why = []] = rows[0] ?? [];
    const result = html`<p role="status">${own[0] ? `You have ${own[0]} of ${why.length} points.` : 'Marking…'}</p>${drawDetails(own, why)}`;
    render(
      html`<form method="dialog"><h2 id="marking-title">${isOwn ? 'Your answers' : 'Mark homework'}</h2><button type="submit" class="icon" aria-label="Close">×</button></form>
        ${isOwn ? result : html`${inputs}<p role="status" class=${problem ? 'fault' : nothing}>${problem || status}</p>${rows.length > 0 ? table : nothing}`}`,
      this.dialog,
    );
  }
}

/**
 * @param {string[]} cells the sum, and then the points of each task
 * @param {string[]} details
 */
function drawDetails(cells, details) {
  const drawTask = (/** @type {string} */ text, /** @type {number} */ i) =>
    html`<li>${cells[i + 1] === '1' ? html`<b class="right">Right.</b>` : html`<b class="wrong">${cells[i + 1] ? 'Wrong.' : 'No mark.'}</b>`} ${text}</li>`;
  return html`<ol>${details.map(drawTask)}</ol>`;
}
