// Tells engines apart that have a film of the past instead of keyframes. Used by host.js, run.js and keyframing.js.

/** @import { Engine } from '../types.d.ts' */
/** @import { FilmEngine } from './film-engine.js' */

/**
 * Whether the past of a run is only a film, so that the engine has to catch up before a command there.
 * @param {Engine} engine
 * @returns {engine is Engine & FilmEngine}
 */
export function isFilmed(engine) {
  return 'catchUp' in engine;
}
