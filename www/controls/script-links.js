// Scripts in URLs: `#script=…` holds the deflated text, and `?script=URL` names a file. Only the engine's own parser
// reads a script; it is never evaluated as code.

import { pageSource } from '../source.js';
import { showScript } from './editor.js';
import { pack, unpack } from './links.js';
import { studentCopyOf } from './student-copy.js';

/** @import { Session } from '../session.js' */
/** @typedef {Parameters<Session['runs']['startScript']>[2]} StartOptions */

/** The maximum length of a script, in characters. It is enough for a thousand lines. */
const SCRIPT_MAX = 100_000;
/** The timeout for fetching a script. */
const FETCH_MS = 15_000;

/**
 * The fragment of a link to a script.
 * @param {Session} session
 * @param {string} script
 */
export async function scriptHash(session, script) {
  return `#script=${await pack(await textForOthers(session, script))}`;
}

/**
 * No address and no run has more of a homework than the students' copy.
 * @param {Session} session
 * @param {string} script
 */
async function textForOthers(session, script) {
  if (!pageSource().isSharded) return script;
  return (await studentCopyOf(session, script))?.text ?? session.query('textForOthers', script);
}

/**
 * Runs a script from the start of a run, and shows it in the Script tab.
 * @param {Session} session
 * @param {string} script
 * @param {string} [file] the address of its file
 * @param {StartOptions} [options]
 * @throws {Error} with line and reason if it has a mistake; the run then does not change
 */
export async function openScript(session, script, file = '', options = {}) {
  if (script.length > SCRIPT_MAX) throw new Error('This script is too long: the limit is 100 KB.');
  showScript(script);
  const text = await textForOthers(session, script);
  await session.runs.startScript(text, file ? `?${file}` : await pack(text), options);
}

/**
 * As `openScript`, for a text that the reader has chosen.
 * @param {Session} session
 * @param {string} text
 * @param {string} name of its file
 */
export async function openOwnScript(session, text, name) {
  if (text.length <= SCRIPT_MAX) showScript(text);
  if (!(await openOwnHomework(session, text, name))) await openScript(session, text);
}

/**
 * Runs a text of the reader's own, if it is a teacher's homework. Submissions are then marked against it.
 * @param {Session} session
 * @param {string} text
 * @param {string} name of its file
 * @returns {Promise<boolean>} whether it is one
 * @throws {Error} as `openScript`
 */
export async function openOwnHomework(session, text, name) {
  const copy = pageSource().isSharded ? await studentCopyOf(session, text) : null;
  if (!copy) return false;
  await session.runs.startScript(copy.text, await pack(copy.text));
  const title = session.store.state.article?.title ?? '';
  session.store.set({ ownHomework: { name, text, title, copy } });
  return true;
}

/**
 * Opens the script that a link contains or names.
 * @param {Session} session
 * @param {string} packed the script itself, or ''
 * @param {string} file the address of its file
 * @param {StartOptions} options
 * @throws {Error} with a message for the user, if it cannot be opened
 */
export async function openLinkedScript(session, packed, file, options) {
  if (!packed) return openScript(session, await fetchScript(file), file, options);
  const script = await unpack(packed).catch(() => {
    throw new Error('The script in this link is damaged: it cannot be opened.');
  });
  return openScript(session, script, '', options);
}

/**
 * Fetches a text file from this host, or from another one that allows cross-origin requests.
 * @param {string} address
 * @throws {Error} with a message for the user, if that fails
 */
async function fetchScript(address) {
  const fail = (/** @type {string} */ reason) =>
    new Error(`The script at ${address} cannot be opened: ${reason}.`);
  const options = /** @type {const} */ ({ credentials: 'omit', referrerPolicy: 'no-referrer' });
  const signal = AbortSignal.timeout(FETCH_MS);
  const response = await fetch(address, { ...options, signal }).catch(() => {
    throw fail('its host does not respond, or does not allow other pages to load it');
  });
  if (!response.ok) throw fail(`its host responds with ${response.status}`);
  const type = response.headers.get('content-type') ?? '';
  if (!/^(text\/(?!html)|application\/octet-stream|$)/.test(type))
    throw fail(`it is not a text file, but ${type.split(';', 1)}`);
  const text = new TextDecoder();
  let script = '';
  const reader = response.body?.getReader();
  for (;;) {
    const { done = true, value } = (await reader?.read()) ?? {};
    if (done) return script + text.decode();
    script += text.decode(value, { stream: true });
    if (script.length <= SCRIPT_MAX) continue;
    await reader?.cancel();
    throw fail('it is longer than 100 KB');
  }
}
