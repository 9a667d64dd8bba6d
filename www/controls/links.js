// Reads and writes the fragments of links. They name a run and a moment: `#scenario=leader-crash&at=2.4s`,
// `#phases&steps=120&on=node:2`, `#script=…`, or just `#…`. Here `…` is the deflated text of a script, or that of a run with its
// bookmark. Such a run names the engine that made it; other links name it as `v`.

/** @import { Bookmark, Opening, SeekTarget } from '../types.d.ts' */

/** What precedes the deflated JSON of a student's submission. */
export const HAND_IN = '#hand-in=';
/** The maximum length of a link. A recording of commands is far shorter. */
const HASH_MAX = 200_000;
/** The longest recording that the engine reads. A short link may inflate to more. */
const RECORDING_MAX = 16 << 20;
/** Any fragment that does not match this begins with a recording. */
const WITHOUT_RECORDING = /^#(phases(&|$)|(scenario|script|steps|at|hand-in)=.)/;
/** The parameter for each field of a bookmark, in a link that has only the name of its run. */
const TEXTS = /** @type {const} */ ({ selection: 'on', sentence: 'sentence', answers: 'answers' });
const NUMBERS = /** @type {const} */ ({
  guess: 'guess',
  section: 'section',
  cutKey: 'cut',
  waitingSinceNs: 'waiting',
});
/** The time units of a link, in nanoseconds. The default is seconds. */
const UNITS = { '': 1e9, s: 1e9, ms: 1e6 };

/**
 * Parses a URL. `scenario` is '' for the four phases. `script` is a packed script, and `file` the URL of a script.
 * @param {{ hash: string, search: string }} address
 */
export function readAddress({ hash, search }) {
  // Unlike `decodeURIComponent`, this never throws: a damaged name is refused like an unknown one.
  const fragment = new URLSearchParams(hash.slice(1));
  const recording =
    hash.length < 2 || WITHOUT_RECORDING.test(hash) ? '' : hash.slice(1).split('&', 1).join();
  const query = new URLSearchParams(search);
  const scenario = fragment.get('scenario') ?? query.get('scenario') ?? '';
  const script = fragment.get('script') ?? '';
  return {
    recording,
    scenario: recording || script ? '' : scenario,
    script,
    file: recording || script || scenario ? '' : (query.get('script') ?? ''),
    engine: fragment.get('v') ?? '',
  };
}

/**
 * The parameters that `openingOf` reads.
 * @param {Bookmark} bookmark
 */
export function describeBookmark({ at, reader }) {
  const parameters = [`moment=${at.timeNs}-${at.fired}-${at.commands}`];
  for (const [field, name] of Object.entries({ ...TEXTS, ...NUMBERS })) {
    const value = reader[/** @type {keyof typeof reader} */ (field)];
    if (value !== null && value !== undefined) parameters.push(`${name}=${value}`);
  }
  return parameters.join('&');
}

/**
 * Where a link opens its run.
 * @param {string} hash
 * @returns {Opening}
 * @throws {Error} with a message for the user, if it cannot be read
 */
export function openingOf(hash) {
  const fragment = new URLSearchParams(hash.slice(1));
  const numberOf = (/** @type {string} */ name) =>
    /^\d{1,15}$/.test(fragment.get(name) ?? '') ? Number(fragment.get(name)) : null;
  const reader = Object.fromEntries([
    ...Object.entries(TEXTS).map(([field, name]) => [field, fragment.get(name)]),
    ...Object.entries(NUMBERS).map(([field, name]) => [field, numberOf(name)]),
  ]);
  return { at: targetOf(fragment), reader };
}

/**
 * @param {URLSearchParams} fragment
 * @returns {SeekTarget | null}
 */
function targetOf(fragment) {
  const steps = Number.parseInt(fragment.get('steps') ?? '', 10);
  if (steps >= 0) return { to: 'steps', at: steps };
  const [at, moment] = [fragment.get('at'), fragment.get('moment')];
  if (at) return { to: 'time', at: nanoseconds(at) };
  if (!moment) return null;
  if (!/^\d+-\d+-\d+$/.test(moment)) throw new Error('The moment in this link is damaged.');
  const [timeNs = 0, fired = 0, commands = 0] = moment.split('-').map(Number);
  return { to: 'moment', at: { timeNs, fired, commands, steps: 0, event: 0 } };
}

/**
 * A virtual time such as `2.4s`, `850ms` or `2.4`, in nanoseconds.
 * @param {string} text
 * @throws {Error} with a message for the user, if it cannot be read
 */
export function nanoseconds(text) {
  const [, number = '', unit = ''] = /^\s*(\d+(?:\.\d+)?)\s*(m?s|)\s*$/.exec(text) ?? [];
  if (!number) throw new Error(`There is no time "${text}": write it like 2.4s or 850ms.`);
  return Math.round(Number(number) * UNITS[/** @type {keyof typeof UNITS} */ (unit)]);
}

/**
 * The text of a recording in a link.
 * @param {string} packed
 * @throws {Error} with a message for the user, if it cannot be read
 */
export async function unpackRecording(packed) {
  try {
    if (packed.length > HASH_MAX) throw new Error('too long');
    const recording = await unpack(packed);
    JSON.parse(recording);
    return recording;
  } catch {
    throw new Error('The recording in this link is damaged: it cannot be opened.');
  }
}

/** @param {string} text */
export async function pack(text) {
  const stream = new Blob([text]).stream().pipeThrough(new CompressionStream('deflate-raw'));
  const bytes = new Uint8Array(await new Response(stream).arrayBuffer());
  const binary = Array.from(bytes, (byte) => String.fromCharCode(byte)).join('');
  return btoa(binary).replaceAll('+', '-').replaceAll('/', '_').replaceAll('=', '');
}

/**
 * The text that was packed.
 * @param {string} packed
 * @throws {Error} if it is damaged or too long
 */
export async function unpack(packed) {
  const binary = atob(packed.replaceAll('-', '+').replaceAll('_', '/'));
  const bytes = Uint8Array.from(binary, (character) => character.charCodeAt(0));
  const stream = new Blob([bytes]).stream().pipeThrough(new DecompressionStream('deflate-raw'));
  const text = new TextDecoder();
  let recording = '';
  for (const reader = stream.getReader(); ; ) {
    const { done, value } = await reader.read();
    if (done) return recording + text.decode();
    recording += text.decode(value, { stream: true });
    if (recording.length > RECORDING_MAX) {
      await reader.cancel();
      throw new Error('too long');
    }
  }
}
