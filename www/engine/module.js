// Loads the source of the run, usually the engine's WebAssembly module. Used by host.js.

import { sentenceOf } from '../format.js';
import { OWN_APPLICATION } from './embedded.js';
import { Keyframes } from './keyframes.js';

/** @import { EngineModule } from '../types.d.ts' */
/** @import { Film } from './film.js' */

/**
 * The size of the table of references to JavaScript values: more than any call needs at once. The table must not grow later, because a
 * restored keyframe expects the old size.
 */
const REFERENCES = 2048;

/**
 * The engine of a run that has a film: it needs no keyframes.
 * @typedef {{ film: Film }} FilmSource
 */
/**
 * The address of the bindings, or a film. In the single file, it is the gzipped module, and the bindings are a global variable.
 * @typedef {string | ArrayBuffer | FilmSource} EngineSource
 */

/**
 * @param {EngineSource} source
 * @returns {Promise<import('./source.js').Source>}
 * @throws {Error} if the module cannot be loaded
 */
export async function loadEngine(source) {
  if (source === OWN_APPLICATION) return (await import('./remote.js')).openProcess();
  if (typeof source === 'object' && 'film' in source)
    return (await import('./remote.js')).openFilm(source.film);
  try {
    const isAddress = typeof source === 'string';
    /** @type {EngineModule} */
    const bindings = isAddress
      ? await import(source)
      : Reflect.get(globalThis, 'shardscopeBindings');
    const options = isAddress ? undefined : { module_or_path: await unzip(source) };
    const exports = await bindings.default(options);
    reserveReferences(exports);
    const wasm = {
      engine: new bindings.Engine(),
      lastPanic: bindings.lastPanic,
      /** An empty set of keyframes of the engine's memory. */
      createKeyframes: () =>
        new Keyframes(exports.memory, exports.__wbindgen_externrefs, bindings.pageHashes),
    };
    return { playback: wasm.engine, simulator: wasm.engine, wasm };
  } catch (error) {
    throw new Error(`The engine could not be loaded: ${sentenceOf(error)}.`);
  }
}

/** @param {ArrayBuffer} gzipped */
function unzip(gzipped) {
  const stream = new Blob([gzipped]).stream().pipeThrough(new DecompressionStream('gzip'));
  return new Response(stream).arrayBuffer();
}

/** @param {Awaited<ReturnType<EngineModule['default']>>} exports */
function reserveReferences(exports) {
  const references = Array.from({ length: REFERENCES }, () => exports.__externref_table_alloc());
  for (const reference of references) exports.__externref_table_dealloc(reference);
}
