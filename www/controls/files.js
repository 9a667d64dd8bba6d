// Files to download and open: recordings, tests, events for other tools, pictures.

import { copy } from '../clipboard.js';
import { buttonById, byId } from '../dom.js';
import { ReplayWorkers } from '../engine/replays.js';
import { sentenceOf } from '../format.js';
import { readText } from '../text-file.js';
import { isLesson } from './editor.js';
import { pack } from './links.js';
import { pictureOf } from './pictures.js';
import { openOwnScript } from './script-links.js';
import { offerVersion } from './versions.js';

/** @import { Session } from '../session.js' */
/** @import { Store } from '../state.js' */
/** @import { Export, TestAssertions } from '../types.d.ts' */

/** The file extension of each format. */
/** @type {Record<Export, string>} */
const EXTENSIONS = {
  text: 'txt',
  json: 'events.json',
  perfetto: 'trace.json',
  mermaid: 'mmd',
};

/** Files that can have a submission, although their text does not show it. */
const CONTAINERS = /\.(zip|eml|mbox|docx|odt)$/i;
/** The marker of a submission, also in percent-encoding. */
const SUBMISSION = /hand(-|%2D|%252D)in[=%]/i;

/** Safari asks the user first and reads the file only then, so the URL must outlive the click. */
const REVOKE_MS = 60_000;

/**
 * @param {Store} store
 * @param {Session} session
 * @param {import('./captions.js').CaptionSteps} captions
 * @param {import('./homework.js').Homework} homework
 * @param {import('./marking.js').Marking} marking
 * @param {(() => Promise<TestAssertions>) | null} chooseAssertions `null` if there is no Rust test to copy
 */
export function wireFiles(store, session, captions, homework, marking, chooseAssertions) {
  const dialog = byId('share-dialog');
  const input = /** @type {HTMLInputElement} */ (byId('open-file'));
  const span = /** @type {HTMLSelectElement} */ (byId('export-span'));
  const download = (/** @type {string | Blob} */ content, /** @type {string} */ name) => {
    const ms = Math.round((store.state.view?.timeNs ?? 0) / 1e6);
    save(new Blob([content]), `shardscope-${store.state.view?.seed}-${ms}ms${name}`);
  };
  const open = async (/** @type {File[]} */ all) => {
    dialog.hidePopover();
    const [file] = all;
    if (!file || all.length > 1 || CONTAINERS.test(file.name)) return marking.open(all);
    try {
      const text = await readText(file);
      if (marking.dialog.open)
        return await (isLesson(text) && !SUBMISSION.test(text)
          ? marking.choose(file)
          : marking.open(all));
      if (SUBMISSION.test(text) && !isLesson(text)) {
        const isStudent = store.state.activity.handsIn && !marking.isBuiltIn && !marking.file;
        return await (isStudent ? homework.resume(file) : marking.open(all));
      }
      if (!text.trim()) throw new Error(`${file.name} is empty.`);
      if (text.includes('\ufffd'))
        throw new Error(`${file.name} is not UTF-8 text: save it as UTF-8.`);
      if (isLesson(text) || !/^\s*[[{]/.test(text)) await openOwnScript(session, text, file.name);
      else offerVersion(store, await session.runs.openRecording(text), `#${await pack(text)}`);
      store.set({ notice: `Opened ${file.name}` });
    } catch (error) {
      store.set({ problem: sentenceOf(error) });
    }
  };
  buttonById('save').addEventListener('click', async () =>
    download(await session.runs.sharedText(await session.runs.save()), '.json'),
  );
  buttonById('copy-test').addEventListener('click', async () => {
    if (!chooseAssertions) return;
    const test = chooseAssertions().then((assertions) => session.query('rustTest', assertions));
    if (await copy(test)) store.set({ notice: 'Test copied' });
    else download(await test, '.rs');
  });
  buttonById('handout').addEventListener('click', async () => {
    dialog.hidePopover();
    const { handoutOf } = await import('./handout.js');
    save(new Blob([await handoutOf(store, session, captions)]), 'shardscope-handout.html');
  });
  buttonById('open').addEventListener('click', () => input.click());
  dialog.addEventListener('click', async ({ target }) => {
    const button = target instanceof Element ? target.closest('[data-export]') : null;
    const [what = '', format = ''] = button?.getAttribute('data-export')?.split(' ') ?? [];
    if (what === 'events') {
      const known = /** @type {Export} */ (format);
      const events = await exportEvents(session, known, Number(span.value));
      download(events, `.${EXTENSIONS[known]}`);
    } else if (what) {
      download(
        (await pictureOf(what, format, store.state.commentary?.ruleOff)) ?? '',
        `-${what}.${format}`,
      );
    }
  });
  return { open };
}

/**
 * All events of the last `spanNs` nanoseconds. The engine keeps only the latest ones, so another worker runs the recording again.
 * @param {Session} session
 * @param {Export} format
 * @param {number} spanNs
 */
async function exportEvents(session, format, spanNs) {
  const recording = await session.query('recordingToHere');
  const workers = new ReplayWorkers();
  return workers.during(() => workers.call('exportRecording', recording, format, spanNs));
}

/**
 * @param {Blob} blob
 * @param {string} name
 */
export function save(blob, name) {
  const link = document.createElement('a');
  link.href = URL.createObjectURL(blob);
  link.download = name;
  link.click();
  setTimeout(() => URL.revokeObjectURL(link.href), REVOKE_MS);
}
