// The dialog in which a teacher marks submissions. Workers mark them in this browser.
//
// The homework comes only from the course, or from a file that the teacher has chosen by itself. So no link, and no file
// among the submissions, can take its place.

import { fieldOf } from '../dom.js';
import { ReplayWorkers, WORKERS } from '../engine/replays.js';
import { sentenceOf } from '../format.js';
import { readText } from '../text-file.js';
import { html, nothing, render } from '../vendor/lit-html.js';
import { isOfCourse } from '../view/lesson.js';
import { save } from './files.js';
import { HAND_IN, unpack } from './links.js';

/** @import { Session } from '../session.js' */
/** @import { Store } from '../state.js' */
/** @typedef {{ name: string, text: string }} NamedText */
/** @typedef {[cells: string[], details: string[]]} Row */

/** A larger file is no submission, and no list of links. */
const FILE_MAX = 32 << 20;

/**
 * @param {File[]} files
 * @returns {Promise<NamedText[]>}
 */
function readAll(files) {
  const textOf = (/** @type {File} */ file) =>
    file.size > FILE_MAX ? '' : readText(file).catch(() => '');
  return Promise.all(files.map(async (file) => ({ name: file.name, text: await textOf(file) })));
}

/**
 * Each link in a text, with its source. A text without one counts as a broken submission.
 * @param {NamedText} file
 * @returns {{ source: string, packed: string | null }[]}
 */
function linksIn({ name, text }) {
  /** @type {Map<string, number>} */
  const lines = new Map();
  for (const [i, line] of text.split('\n').entries())
    for (const [, packed = ''] of line.matchAll(/#hand-in=([\w-]*)/g))
      if (!lines.has(packed)) lines.set(packed, i + 1);
  if (lines.size === 0) return [{ source: name, packed: null }];
  return [...lines].map(([packed, line]) => ({
    source: lines.size > 1 ? `${name}, line ${line}` : name,
    packed,
  }));
}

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
    /** The teacher's file. */
    /** @type {NamedText | null} */
    this.file = null;
    /** Each submission, and its row once it is marked. */
    /** @type {{ source: string, packed: string | null, row?: Row }[]} */
    this.all = [];
    /** @type {[Row[], string]} */
    this.table = [[], ''];
    this.problem = '';
    this.isOwn = false;
    /** Settles when all submissions so far are marked. */
    this.marked = Promise.resolve();
    const openLink = (/** @type {string} */ text) =>
      text.includes(HAND_IN) && this.open([{ name: 'link', text }]);
    // By now, the address bar names the run on screen.
    openLink(performance.getEntriesByType('navigation')[0]?.name ?? '');
    addEventListener('hashchange', ({ newURL }) => openLink(newURL));
  }

  /** Whether the page shows a homework of the course. */
  get isBuiltIn() {
    const { state } = this.store;
    return Boolean(state.article?.homework) && isOfCourse(state);
  }

  /** @param {NamedText} file */
  use(file) {
    if (file.text !== this.file?.text)
      this.all = this.all.map(({ source, packed }) => ({ source, packed }));
    this.file = file;
  }

  /** @param {File[]} files */
  async add(files) {
    await this.open(await readAll(files));
  }

  /**
   * Adds submissions, and marks them.
   * @param {NamedText[]} files
   * @param {boolean} [isOwn] whether the reader checks their own work, which replaces all other
   */
  async open(files, isOwn = false) {
    if (this.isBuiltIn && !this.dialog.open) {
      const name = `the course’s “${this.store.state.article?.title}”`;
      this.use({ name, text: await this.session.query('lessonFile') });
    }
    if (isOwn || this.isOwn) [this.all, this.table] = [[], [[], '']];
    this.isOwn = isOwn;
    const isNew = (/** @type {Marking['all'][number]} */ one) =>
      !this.all.some((it) => it.source === one.source && it.packed === one.packed);
    this.all.push(...files.flatMap(linksIn).filter(isNew));
    this.#draw();
    if (!this.dialog.open) this.dialog.showModal();
    this.marked = this.marked.then(() => this.#markAll());
  }

  async #markAll() {
    const [{ file }, left] = [this, this.all.filter(({ row }) => !row)];
    if (!file) return;
    const work = async () => {
      const worker = new ReplayWorkers();
      for (let next = left.shift(); next; next = left.shift()) {
        const { source, packed } = next;
        const json = packed === null ? '' : await unpack(packed).catch(() => '');
        const reason = json
          ? ''
          : packed === null
            ? 'It has no link of a submission.'
            : 'Its link is damaged, or cut off.';
        next.row = await worker.call('mark', file.text, source, json, reason).catch(() => {
          worker.cancel();
          return this.session.query(
            'mark',
            file.text,
            source,
            '',
            'These moves make the cluster panic.',
          );
        });
        this.#draw();
      }
      worker.cancel();
    };
    const renew = async () => {
      this.table = await this.session.query(
        'markTable',
        file.text,
        this.all.flatMap(({ row }) => (row ? [row] : [])),
      );
    };
    try {
      // This refuses a file that is no homework.
      await renew();
      this.problem = '';
      await Promise.all(Array.from({ length: WORKERS }, work));
      await renew();
    } catch (error) {
      [this.problem, this.file, this.table] = [
        `${file.name}: ${sentenceOf(error)}`,
        null,
        [[], ''],
      ];
    }
    this.#draw();
  }

  #draw() {
    const { file, all, problem, isOwn } = this;
    const [[head, ...rows], csv] = this.table;
    const done = all.filter(({ row }) => row).length;
    /** @type {(then: (files: NamedText[]) => unknown) => (event: Event) => Promise<void>} */
    const choose = (then) => async (event) => {
      const field = fieldOf(event);
      const files = await readAll([...(field.files ?? [])]);
      // So that the same file can be chosen again.
      field.value = '';
      then(files);
    };
    const useFile = choose(([own]) => {
      if (own) this.use(own);
      this.open([]);
    });
    const paste = (/** @type {Event} */ event) => {
      const field = fieldOf(event);
      if (!field.value.includes(HAND_IN)) return;
      this.open([{ name: 'pasted', text: field.value }]);
      field.value = '';
    };
    const status = !file
      ? 'Choose your own file of the homework.'
      : done < all.length
        ? `Marking: ${done} of ${all.length}`
        : `Marked against ${file.name}: ${done}. Nothing leaves this browser.`;
    const inputs = html`<p class="row"><label class="button">Choose your homework file<input type="file" class="hidden" @change=${useFile}></label>
      <label class="button">Add submissions<input type="file" class="hidden" multiple @change=${choose((files) => this.open(files))}></label>
      <textarea rows="1" aria-label="Paste links" placeholder="or paste links, or drop files" @input=${paste}></textarea>
      <button type="button" class="primary" ?disabled=${rows.length === 0 || done < all.length} @click=${() => save(new Blob([csv]), 'marks.csv')}>Save as CSV</button></p>`;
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
    html`<li>${cells[i + 1] === '1' ? html`<b class="right">Right.</b>` : html`<b class="wrong">${cells[i + 1] ? 'Wrong.' : 'Left out.'}</b>`} ${text}</li>`;
  return html`<ol>${details.map(drawTask)}</ol>`;
}
