// Detects engines that use a film of the past instead of keyframes. Used by host.js, run.js and keyframing.js.

/** @import { Engine } from '../types.d.ts' */
/** @import { FilmEngine } from './film-engine.js' */

/**
 * Whether a run's past is only a film, so that the engine must catch up before it applies a command there.
 * @param {Engine} engine
 * @returns {engine is Engine & FilmEngine}
 */
export function isFilmed(engine) {
  return 'catchUp' in engine;
}
