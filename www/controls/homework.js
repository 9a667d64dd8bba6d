// A student's work on a homework: the name, the answers and the moves. This browser keeps it for each name, and a link
// hands it in.

import { copy } from '../clipboard.js';
import { remember, remembered } from '../memory.js';
import { goalOf, isOfCourse } from '../view/lesson.js';
import { pageAddress } from './address.js';
import { turnOf } from './exercise.js';
import { save } from './files.js';
import { HAND_IN, pack } from './links.js';
import { scriptHash } from './script-links.js';

/** @import { Session } from '../session.js' */
/** @import { Store } from '../state.js' */
/** @import { Article, State, Verdict } from '../types.d.ts' */

/** The items of local storage: the last name, and after this prefix, a seed and a sheet, the work of a student. */
const [NAME, WORK] = ['shardscope-student', 'shardscope-homework'];
/** These come along when a name is pasted, and would choose another variant. */
const INVISIBLE = /[\u00ad\u200b\u200e\u200f\u2060\ufeff]/g;

/**
 * The sections that have a question or a goal.
 * @param {Article} article
 */
export function tasksOf({ sections }) {
  return sections.flatMap(({ task, goal }, i) => (task || goal ? i : []));
}

/**
 * The kinds of the tasks. A corrected text has the same ones, and keeps the work.
 * @param {Article} article
 */
function shapeOf(article) {
  return tasksOf(article).map((i) => article.sections[i]?.task?.answers.length ?? 0);
}

export class Homework {
  /**
   * @param {Store} store
   * @param {Session} session
   */
  constructor(store, session) {
    this.store = store;
    this.session = session;
    this.name = remembered(NAME);
    /** The seed of that name's variant; '' until it is known. */
    this.seed = '';
    /** Whether the reader wants to enter another name. */
    this.isRenaming = false;
    /** The item of storage that is loaded, and for each task what is handed in and whether that solves its goal. */
    this.key = '';
    this.loaded = '';
    /** @type {{ work: string[], solved: boolean[] }} */
    this.tasks = { work: [], solved: [] };
    /** @type {Verdict | null} */
    this.noted = null;
    /** The link that the browser has refused to copy. */
    this.uncopied = '';
  }

  /** Whether the run on screen is the variant of the student's name. */
  get hasBegun() {
    const { article, view } = this.store.state;
    return Boolean(article?.homework) && view?.seed === this.seed && !this.isRenaming;
  }

  /** @param {State} state */
  update(state) {
    const { article, verdict } = state;
    if (!article?.homework) return;
    if (this.name && !this.key) {
      this.key = 'loading';
      this.#findSeed();
    }
    if (!this.hasBegun) return;
    const key = `${WORK} ${this.seed} ${article.variant} ${shapeOf(article)} ${article.title}`;
    if (key !== this.key) {
      this.key = key;
      this.#change(() => {});
    }
    if (verdict && verdict !== this.noted) this.#note(verdict);
  }

  /** @param {Verdict} verdict of the moment on screen */
  #note(verdict) {
    const { state } = this.store;
    const task = state.article ? tasksOf(state.article).indexOf(turnOf(state)) : -1;
    const { moves, attempt, isSolved, checks } = verdict;
    this.noted = verdict;
    if (moves.length === 0 || task < 0 || state.view?.timeNs !== state.headNs) return;
    // Further moves do not spoil a solution, but a corrected goal can.
    const isRefuted = attempt === this.tasks.work[task] && checks.every((it) => it.truth !== null);
    if (isSolved || isRefuted || !this.tasks.solved[task]) this.set(task, attempt, isSolved);
  }

  /** Pauses, and notes the moves so far, even if the page has not judged them yet. */
  async keep() {
    const { store, session } = this;
    await session.lastAction;
    if (!this.hasBegun || turnOf(store.state) < 0 || store.state.detour) return;
    await session.pause();
    this.#note((await session.query('judge', [], [], false)).verdict);
  }

  async #findSeed() {
    this.seed = await this.session.query('seedOfName', this.name);
    this.store.set({});
  }

  /** @param {string} name */
  async begin(name) {
    [this.name, this.key] = [name.normalize().replaceAll(INVISIBLE, '').trim(), 'loading'];
    remember(NAME, this.name);
    await this.#findSeed();
    const first = this.store.state.article?.sections.find((it) => it.stop)?.stop;
    await this.session.startLessonRun(0, first?.atNs ?? 0, '', this.seed);
    this.isRenaming = false;
    this.store.set({});
  }

  /**
   * @param {number} task
   * @param {string} work the numbers of the chosen answers, or an attempt
   * @param {boolean} [isSolved]
   */
  set(task, work, isSolved = false) {
    this.#change((tasks) => {
      [tasks.work[task], tasks.solved[task]] = [work, isSolved];
    });
  }

  /** @param {(tasks: Homework['tasks']) => void} change */
  #change(change) {
    // Another tab may have changed it. Without storage, only this page knows it.
    const known = this.loaded === this.key ? this.tasks : { work: [], solved: [] };
    this.tasks = JSON.parse(remembered(this.key) || JSON.stringify(known));
    this.loaded = this.key;
    change(this.tasks);
    remember(this.key, JSON.stringify(this.tasks));
    this.store.set({});
  }

  /**
   * The student's moves so far in a run; '' if there are none.
   * @param {number} run
   */
  attemptIn(run) {
    const { article } = this.store.state;
    if (!article || !this.hasBegun) return '';
    const task = tasksOf(article).indexOf(goalOf(article, run));
    return this.tasks.work[task] ?? '';
  }

  async link() {
    await this.keep();
    const { article } = this.store.state;
    const time = `${new Date().toISOString().slice(0, 16).replace('T', ' ')} UTC`;
    const work = (article ? tasksOf(article) : []).map((_, task) => this.tasks.work[task] ?? '');
    const { title, homework: file, variant } = article ?? {};
    const submission = { homework: 1, title, file, variant, name: this.name, time, work };
    return pageAddress() + HAND_IN + (await pack(JSON.stringify(submission)));
  }

  async saveFile() {
    save(new Blob([`${await this.link()}\n`]), `homework ${this.name}.txt`);
  }

  async linkForStudents() {
    const { state } = this.store;
    if (isOfCourse(state)) return `${pageAddress()}#scenario=${state.article?.runs[0]}`;
    return pageAddress() + (await scriptHash(this.session, await this.session.query('lessonFile')));
  }

  /** @param {Promise<string>} link */
  async copy(link) {
    this.uncopied = (await copy(link)) ? '' : await link;
    this.store.set({ notice: this.uncopied ? 'Copy the link from its field' : 'Link copied' });
  }
}
