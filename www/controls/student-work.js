// One student's work on one homework, as this browser keeps it. Each task is stored under its identity, so a corrected
// homework finds the work on its unchanged tasks, and only that.

import { remember, remembered, rememberedKeys } from '../memory.js';

/** @import { Submission, Variant } from '../types.d.ts' */
/** @typedef {{ text: string, work: string, isSolved: boolean }} StoredTask */
/**
 * `first` has the tasks with which the student has begun, and `time` is that of the last change.
 * @typedef {{ variant: Variant | null, time: string, first: string[], tasks: Record<string, StoredTask> }} Stored
 */

/** The prefixes of the items in local storage: that of this format, and that of format 1. */
const [WORK, FIRST_FORMAT] = ['shardscope-work', 'shardscope-homework'];

/** The time as a submission has it. */
export const timeNow = () => `${new Date().toISOString().slice(0, 19).replace('T', ' ')} UTC`;

export class StudentWork {
  /**
   * @param {number} student the seed of the name, which is the same for each spelling
   * @param {string} title
   */
  constructor(student, title) {
    this.student = student;
    this.title = title;
    this.key = `${WORK} ${student} ${title}`;
    /** Whether the storage has all of it. Otherwise only this page does. */
    this.isKept = true;
    /** @type {Stored} */
    this.stored = { variant: null, time: '', first: [], tasks: {} };
    this.read();
  }

  /** Takes over what another tab has changed. */
  read() {
    const text = remembered(this.key);
    if (this.isKept && text) this.stored = JSON.parse(text);
  }

  /**
   * @param {Variant} variant
   * @param {string[]} ids of all its tasks
   * @param {Record<string, StoredTask>} changed
   */
  set(variant, ids, changed) {
    this.read();
    const first = this.stored.variant ? this.stored.first : ids;
    this.#write({ variant, time: timeNow(), first, tasks: { ...this.stored.tasks, ...changed } });
  }

  /**
   * Adds the work in a submission. Where both have some, the newer stays.
   * @param {Submission} submission
   * @returns {boolean} whether all of its work was taken
   */
  add({ variant, time, tasks }) {
    this.read();
    const done = tasks.flatMap(({ id, ...task }) =>
      task.work ? [/** @type {const} */ ([id, task])] : [],
    );
    const first = tasks.map(({ id }) => id);
    const [own, added] = [this.stored, { variant, time, first, tasks: Object.fromEntries(done) }];
    const [older, newer] = own.time > time ? [added, own] : [own, added];
    this.#write({ ...newer, tasks: { ...older.tasks, ...newer.tasks } });
    return done.every(([id, { work }]) => this.stored.tasks[id]?.work === work);
  }

  /** @param {Stored} stored */
  #write(stored) {
    this.stored = stored;
    this.isKept = remember(this.key, JSON.stringify(stored));
  }

  /**
   * The work that is stored in format 1, as submissions of that format.
   * @param {string} name
   * @param {number[]} shape the number of answers of each task, by which that format tells homeworks apart
   */
  inFirstFormat(name, shape) {
    const { student, title } = this;
    return rememberedKeys().flatMap((key) => {
      const variant = key.split(' ')[2];
      if (key !== `${FIRST_FORMAT} ${student} ${variant} ${shape} ${title}`) return [];
      const work = shape.map((_, i) => JSON.parse(remembered(key)).work[i] ?? '');
      const submission = { homework: 1, title, file: '', variant, name, work };
      return work.some(Boolean) ? JSON.stringify(submission) : [];
    });
  }
}
