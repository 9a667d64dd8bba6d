// Makes the students' copy of a teacher's homework, and hands it out as a link or as a file.

import { singleFileWith } from '../engine/embedded.js';
import { ReplayWorkers, WORKERS } from '../engine/replays.js';
import { pack } from './links.js';

/** @import { Session } from '../session.js' */
/** @import { StudentCopy } from '../types.d.ts' */

/** Playing all variants takes seconds, so the last result is kept. */
let last = { text: '', copy: /** @type {Promise<StudentCopy | null>} */ (Promise.resolve(null)) };

/**
 * @param {Session} session
 * @param {string} text
 * @returns {Promise<StudentCopy | null>} `null` if the text is not a teacher's homework
 * @throws {Error} with the first mistake, if no variant works
 */
export function studentCopyOf(session, text) {
  if (text !== last.text) last = { text, copy: makeCopy(session, text) };
  return last.copy;
}

/**
 * @param {Session} session
 * @param {string} text
 */
async function makeCopy(session, text) {
  const seeds = await session.query('variantSeeds', text);
  if (seeds.length === 0) return null;
  const [left, mistakes] = [[...seeds.entries()], seeds.map(() => '')];
  const work = async () => {
    const worker = new ReplayWorkers();
    for (let next = left.shift(); next; next = left.shift()) {
      const [i, seed] = next;
      session.store.set({ notice: `Checking variant ${i + 1} of ${seeds.length}` });
      mistakes[i] = await worker.call('mistakeInVariant', text, seed).catch((error) => {
        worker.cancel();
        return `the run fails: ${error.message}`;
      });
    }
    worker.cancel();
  };
  await Promise.all(Array.from({ length: WORKERS }, work));
  session.store.set({ notice: '' });
  return session.query('copyForStudents', text, mistakes);
}

/** Whether a link to this page works only on this computer. */
export function isLocalPage() {
  const { protocol, hostname } = location;
  return protocol === 'file:' || /(^|\.)localhost$|^127\.|^0\.0\.0\.0$|^\[::1]$/.test(hostname);
}

/**
 * The file that students get: the single file, which then opens their copy, or else that copy alone.
 * @param {string} copy
 * @returns {Promise<{ text: string, ending: string }>}
 */
export async function fileForStudents(copy) {
  const page = singleFileWith(`#script=${await pack(copy)}`);
  return page ? { text: page, ending: 'html' } : { text: copy, ending: 'md' };
}
