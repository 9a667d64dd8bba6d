// Where a run comes from, and what can be done with it there. Used by host.js and run.js.
//
// | source                | playback | simulator | has          |
// | --------------------- | -------- | --------- | ------------ |
// | the wasm module       | yes      | yes       | `wasm`       |
// | a user's test program | yes      | yes       | `process`    |
// | a film in the page    | yes      | no        |              |
//
// Real processes have no run to play or seek, so live.js replaces the whole worker.

/** @import { Engine, Playback, SeekTarget, Simulator } from '../types.d.ts' */
/** @import { Keyframes } from './keyframes.js' */
/** @import { RemoteEngine } from './remote.js' */

/**
 * @typedef {object} Source
 * @property {Playback} playback shows any moment of the run
 * @property {Simulator} [simulator] changes the run, and replays it
 * @property {{ engine: Engine, lastPanic(): string, readCourse(path: string): Promise<string>, createKeyframes(): Keyframes }} [wasm] the sharded cluster, which goes back in time with keyframes
 * @property {RemoteEngine} [process] shows its past from a film, and must catch up before a command there
 * @property {() => SeekTarget[]} [opening] the target to advance to first, such as a failure, and the one to open at
 * @property {string} [refusal] why the missing parts are missing, for the user
 */

/**
 * A part of a source that a call cannot do without.
 * @template {'simulator' | 'wasm'} Part
 * @param {Source} source
 * @param {Part} part
 * @throws {Error} with the source's refusal if it lacks the part
 */
export function required(source, part) {
  const found = source[part];
  if (!found) throw new Error(source.refusal);
  return found;
}
