// A student's work on a homework: the name, the answers and the moves. This browser keeps it for each name, and a link
// hands it in.

import { copy } from '../clipboard.js';
import { remember, remembered } from '../memory.js';
import { turnOf } from './exercise.js';
import { save } from './files.js';
import { HAND_IN, pack } from './links.js';
import { scriptHash } from './script-links.js';

/** @import { Session } from '../session.js' */
/** @import { Store } from '../state.js' */
/** @import { Article, State, Verdict } from '../types.d.ts' */

/** The items of local storage: the last name, and after this prefix, a file and a seed, the work of a student. */
const [NAME, WORK] = ['shardscope-student', 'shardscope-homework'];

/**
 * The sections that have a question or a goal.
 * @param {Article} article
 */
export function tasksOf({ sections }) {
  return sections.flatMap(({ task, goal }, i) => (task || goal ? i : []));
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
    const { article, verdict, view, headNs } = state;
    if (!article?.homework) return;
    if (this.name && !this.key) {
      this.key = 'loading';
      this.#findSeed();
    }
    if (!this.hasBegun) return;
    const key = `${WORK}-${article.homework}-${this.seed}`;
    if (key !== this.key) {
      this.key = key;
      this.#change(() => {});
    }
    const isComplete = verdict?.checks.every((it) => it.holds !== null) && view?.timeNs === headNs;
    const task = tasksOf(article).indexOf(turnOf(state));
    if (!verdict?.moves.length || verdict === this.noted || !isComplete || task < 0) return;
    this.noted = verdict;
    // Further moves do not spoil a solution.
    if (verdict.isSolved || !this.tasks.solved[task])
      this.set(task, verdict.attempt, verdict.isSolved);
  }

  async #findSeed() {
    this.seed = await this.session.query('seedOfName', this.name);
    this.store.set({});
  }

  /** @param {string} name */
  async begin(name) {
    [this.name, this.key] = [name.normalize().trim(), 'loading'];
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
    const task = tasksOf(article).findIndex(
      (i) => article.sections[i]?.run === run && article.sections[i].goal,
    );
    return this.tasks.work[task] ?? '';
  }

  async link() {
    const { article } = this.store.state;
    const work = (article ? tasksOf(article) : []).map((_, task) => this.tasks.work[task] ?? '');
    const { title, homework: file } = article ?? {};
    const submission = { homework: 1, title, file, name: this.name, work };
    return pageAddress() + HAND_IN + (await pack(JSON.stringify(submission)));
  }

  async saveFile() {
    const name = this.name.replaceAll(/[^\p{L}\p{N}]+/gu, '-');
    save(new Blob([`${await this.link()}\n`]), `homework-${name}.txt`);
  }

  async linkForStudents() {
    const { article, units } = this.store.state;
    const name = article?.runs[0];
    if (units.some((it) => it.name === name)) return `${pageAddress()}#scenario=${name}`;
    return pageAddress() + (await scriptHash(this.session, await this.session.query('lessonFile')));
  }

  /** @param {Promise<string>} link */
  async copy(link) {
    this.uncopied = (await copy(link)) ? '' : await link;
    this.store.set({ notice: this.uncopied ? 'Copy the link from its field' : 'Link copied' });
  }
}

const pageAddress = () => location.href.split(/[?#]/, 1).join();
