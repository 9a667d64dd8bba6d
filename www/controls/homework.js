// A student's way through a homework: the name, the variant, the answers and the moves. A link or a file hands them in.

import { copy } from '../clipboard.js';
import { sentenceOf } from '../format.js';
import { remember, remembered } from '../memory.js';
import { goalOf, isOfCourse, openGoalOf } from '../model/lesson.js';
import { pageAddress } from './address.js';
import { save } from './files.js';
import { HAND_IN, pack, unpack } from './links.js';
import { fileForStudents } from './student-copy.js';
import { StudentWork, timeNow } from './student-work.js';
import { submissionsIn } from './submissions.js';

/** @import { Session } from '../session.js' */
/** @import { Store } from '../state.js' */
/** @import { Article, State, Submission, TaskWork, Variant, Verdict } from '../types.d.ts' */

/** The item of local storage with the last name. */
const NAME = 'shardscope-student';
/** How long a student waits at most for the effect of their last move, when they hand in or go on. */
const EFFECT_MAX_MS = 20_000;
/** These come along when a name is pasted, and would choose another variant. */
const INVISIBLE = /[\u00ad\u200b\u200e\u200f\u2060\ufeff]/g;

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
    /** Whether the reader wants to enter another name. */
    this.isRenaming = false;
    /** The work of that name on the homework on screen, and its variant; `null` until they are known. */
    /** @type {{ work: StudentWork, variant: Variant } | null} */
    this.own = null;
    /** All work that this page has seen. The storage may have refused some of it. */
    /** @type {StudentWork[]} */
    this.seen = [];
    /** The run for which `own` was last looked up. */
    this.runId = 0;
    /** @type {Verdict | null} */
    this.noted = null;
    /** The link that the browser has refused to copy. */
    this.uncopied = '';
  }

  /** Whether the run on screen is the variant of the student's name. */
  get hasBegun() {
    const { article, view } = this.store.state;
    const { work, variant } = this.own ?? {};
    const isOwn = work?.title === article?.title && view?.seed === String(variant?.seed);
    return Boolean(article?.homework) && isOwn && !this.isRenaming;
  }

  /**
   * The work on each task. A task is reopened if it was not there when the student began, and has no work yet.
   * @returns {(TaskWork & { isReopened: boolean })[]}
   */
  get tasks() {
    const ids = this.store.state.article?.homework?.tasks ?? [];
    const { tasks = {}, first = [] } = this.own?.work.stored ?? {};
    return ids.map((id) => {
      const { text = '', work = '', isSolved = false } = tasks[id] ?? {};
      return {
        id,
        text,
        work,
        isSolved,
        isReopened: first.length > 0 && !first.includes(id) && !tasks[id],
      };
    });
  }

  /** @param {State} state */
  update(state) {
    const { article, verdict } = state;
    if (!article?.homework) return;
    if (this.name && state.runId !== this.runId && !state.isOpening) {
      this.runId = state.runId;
      // Another run may have replaced the homework meanwhile.
      this.#lookUp(article).catch(() => {});
    }
    if (this.hasBegun && verdict && verdict !== this.noted) this.#note(verdict);
    const isWorkDone = this.hasBegun && this.openTasks(article).length === 0;
    if (isWorkDone !== state.isWorkDone) this.store.set({ isWorkDone });
  }

  /**
   * The numbers of the tasks that are neither answered nor solved.
   * @param {Article} article
   */
  openTasks(article) {
    const { tasks } = this;
    return tasksOf(article).flatMap((section, i) =>
      (article.sections[section]?.goal ? tasks[i]?.isSolved : tasks[i]?.work) ? [] : i + 1,
    );
  }

  /** @param {Verdict} verdict of the moment on screen */
  #note(verdict) {
    const { state } = this.store;
    const task = state.article ? tasksOf(state.article).indexOf(openGoalOf(state)) : -1;
    const { moves, attempt, isSolved, checks } = verdict;
    this.noted = verdict;
    if (moves.length === 0 || task < 0 || state.view?.timeNs !== state.headNs) return;
    // Further moves do not spoil a solution, but another version of ShardScope can.
    const before = this.tasks[task];
    const isRefuted = attempt === before?.work && checks.every((it) => it.truth !== null);
    if (isSolved || isRefuted || !before?.isSolved) this.set(task, attempt, isSolved);
  }

  /** Lets the last move take effect, pauses, and notes the moves so far, even if the page has not judged them yet. */
  async keep() {
    const { store, session } = this;
    await session.queue.last;
    if (!this.hasBegun || openGoalOf(store.state) < 0 || store.state.detour) return;
    const endMs = performance.now() + EFFECT_MAX_MS;
    while (store.state.playing && store.state.willPause && performance.now() < endMs) {
      await session.playback.skipSentence();
      await new Promise(requestAnimationFrame);
    }
    await session.playback.pause();
    this.#note((await session.query('judge', [], [], false)).verdict);
  }

  /**
   * @param {string} name
   * @param {Article} article
   */
  async #workOf(name, article) {
    const { seed } = await this.session.query('variantOfName', name);
    const known = this.seen.find((it) => it.student === seed && it.title === article.title);
    const work = known ?? new StudentWork(seed, article.title);
    if (!known) this.seen.push(work);
    work.read();
    const shape = tasksOf(article).map((i) => article.sections[i]?.task?.answers.length ?? 0);
    for (const json of work.stored.variant ? [] : work.inFirstFormat(name, shape)) {
      // Work on other logs belongs to another homework with this title.
      const submission = await this.session.query('readSubmission', json).catch(() => null);
      if (submission) work.add(submission);
    }
    return work;
  }

  /** @param {Article} article */
  async #lookUp(article) {
    const { name } = this;
    const work = await this.#workOf(name, article);
    const variant = await this.session.query('variantOfStudent', name, work.stored.variant);
    if (name === this.name) this.own = { work, variant };
    this.store.set({});
    return variant;
  }

  /** @param {string} name */
  async begin(name) {
    const { article } = this.store.state;
    if (!article) return;
    this.name = name.normalize().replaceAll(INVISIBLE, '').trim();
    remember(NAME, this.name);
    const { seed } = await this.#lookUp(article);
    await this.session.runs.startLessonRun(0, null, '', String(seed));
    this.isRenaming = false;
    this.store.set({});
  }

  /**
   * Continues from a submission that the student has saved.
   * @param {File} file
   */
  async resume(file) {
    const { store, session } = this;
    try {
      const [found, other] = await submissionsIn([file]);
      const problem = other ? 'It has more than one submission.' : found?.problem;
      if (problem || !found || !store.state.article) throw new Error(problem);
      const submission = await session.query('readSubmission', await unpack(found.packed));
      const isWhole = (await this.#workOf(submission.name, store.state.article)).add(submission);
      await this.begin(submission.name);
      const newer = 'This browser has newer work on some tasks, and keeps that';
      store.set({ notice: isWhole ? `You continue from ${file.name}` : newer });
    } catch (error) {
      store.set({ problem: `You cannot continue from ${file.name}. ${sentenceOf(error)}` });
    }
  }

  /**
   * @param {number} task
   * @param {string} work the digits of the chosen answers, or an attempt
   * @param {boolean} [isSolved]
   */
  set(task, work, isSolved = false) {
    const { tasks: ids = [], texts = [] } = this.store.state.article?.homework ?? {};
    const [id, text = ''] = [ids[task], texts[task]];
    if (!id || !this.own) return;
    const wasKept = this.own.work.isKept;
    this.own.work.set(this.own.variant, ids, { [id]: { text, work, isSolved } });
    const problem = 'This browser cannot keep your work. Press Save my file before you leave.';
    this.store.set(wasKept && !this.own.work.isKept ? { problem } : {});
  }

  /**
   * The student's moves so far in a run; '' if there are none.
   * @param {number} run
   */
  attemptIn(run) {
    const { article } = this.store.state;
    if (!article || !this.hasBegun) return '';
    return this.tasks[tasksOf(article).indexOf(goalOf(article, run))]?.work ?? '';
  }

  async link() {
    await this.keep();
    const { state } = this.store;
    if (!this.own || !state.article) throw new Error('Enter your name first.');
    this.own.work.read();
    /** @type {Submission} */
    const submission = {
      homework: 2,
      engine: state.versions?.engine ?? '',
      title: state.article.title,
      isPractice: isOfCourse(state),
      name: this.name,
      variant: this.own.variant,
      time: timeNow(),
      tasks: this.tasks.map(({ id, text, work, isSolved }) => ({ id, text, work, isSolved })),
    };
    // The path of a file can name the student's account.
    const page = location.protocol === 'file:' ? 'shardscope.html' : pageAddress();
    return page + HAND_IN + (await pack(JSON.stringify(submission)));
  }

  async saveFile() {
    save(new Blob([`${await this.link()}\n`]), `homework ${this.name}.txt`);
  }

  /** The run on screen has only the students' copy. */
  async linkForStudents() {
    return `${pageAddress()}#script=${await pack(await this.session.query('lessonFile'))}`;
  }

  async saveForStudents() {
    const { text, ending } = await fileForStudents(await this.session.query('lessonFile'));
    save(new Blob([text]), `${this.store.state.article?.title} (for students).${ending}`);
  }

  /** @param {Promise<string>} link */
  async copy(link) {
    this.uncopied = (await copy(link)) ? '' : await link;
    this.store.set({ notice: this.uncopied ? 'Copy the link from its field' : 'Link copied' });
  }
}
