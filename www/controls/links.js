// Reads and writes the fragments of links. They name a run and a moment: `#scenario=leader-crash&at=2.4s`, `#phases&steps=120`,
// `#script=…&steps=120`, or `#…&steps=120&on=node:2`. Here `…` is the deflated text of a script, or the recording of a run that somebody has
// changed. A recording names the engine that made it; other links name it as `v`.

/** @import { SeekTarget } from '../types.d.ts' */

/** The maximum length of a link. A recording of commands is far shorter. */
const HASH_MAX = 200_000;
/** The longest recording that the engine reads. A short link may inflate to more. */
const RECORDING_MAX = 16 << 20;
/** Any fragment that does not match this begins with a recording. */
const WITHOUT_RECORDING = /^#(phases&|(scenario|script|steps|at)=.)/;
/** The time units of a link, in nanoseconds. The default is seconds. */
const UNITS = { '': 1e9, s: 1e9, ms: 1e6 };

/**
 * Parses a URL. `scenario` is '' for the four phases. `script` is a packed script, and `file` the URL of a script. `on`
 * names the selection.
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
    steps: fragment.get('steps') ?? '',
    at: fragment.get('at') ?? '',
    on: fragment.get('on') ?? 'none:0',
    engine: fragment.get('v') ?? '',
  };
}

/**
 * The moment that a link names by its step or its time; `null` if it names none.
 * @param {{ steps: string, at: string }} moment
 * @returns {SeekTarget | null}
 * @throws {Error} with a message for the user, if it cannot be read
 */
export function momentOf({ steps, at }) {
  const step = Number.parseInt(steps, 10);
  if (step >= 0) return { to: 'steps', at: step };
  return at ? { to: 'time', at: nanoseconds(at) } : null;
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
