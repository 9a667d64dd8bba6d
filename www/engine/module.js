// Loads the source of the run, usually the engine's WebAssembly module. Used by host.js.

import { sentenceOf } from '../format.js';
import { unzip } from './embedded.js';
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
 * The compiled module with the address of its bindings, a film, or `OWN_APPLICATION`. In the single file, it is the gzipped module, and the
 * bindings and the course are global variables.
 * @typedef {{ bindings: string, module: WebAssembly.Module } | ArrayBuffer | FilmSource | string} EngineSource
 */

/**
 * @param {EngineSource} source
 * @returns {Promise<import('./source.js').Source>}
 * @throws {Error} if the module cannot be loaded
 */
export async function loadEngine(source) {
  if (typeof source === 'string') return (await import('./remote.js')).openProcess();
  if ('film' in source) return (await import('./remote.js')).openFilm(source.film);
  try {
    const isCompiled = 'module' in source;
    /** @type {EngineModule} */
    const bindings = isCompiled
      ? await import(source.bindings)
      : Reflect.get(globalThis, 'shardscopeBindings');
    const exports = await bindings.default({
      module_or_path: isCompiled ? source.module : await unzip(source),
    });
    reserveReferences(exports);
    const wasm = {
      engine: new bindings.Engine(),
      lastPanic: bindings.lastPanic,
      /** @param {string} path */
      readCourse: async (path) =>
        isCompiled
          ? download(new URL(`course/${path}`, source.bindings))
          : Reflect.get(globalThis, 'shardscopeCourse')[path],
      /** An empty set of keyframes of the engine's memory. */
      createKeyframes: () =>
        new Keyframes(exports.memory, exports.__wbindgen_externrefs, bindings.pageHashes),
    };
    return { playback: wasm.engine, simulator: wasm.engine, wasm };
  } catch (error) {
    throw new Error(`The engine could not be loaded: ${sentenceOf(error)}.`);
  }
}

/** @param {URL} address */
async function download(address) {
  const response = await fetch(address).catch(() => null);
  if (response?.ok) return response.text();
  throw new Error('This lesson could not be loaded: check the network, and try again.');
}

/** @param {Awaited<ReturnType<EngineModule['default']>>} exports */
function reserveReferences(exports) {
  const references = Array.from({ length: REFERENCES }, () => exports.__externref_table_alloc());
  for (const reference of references) exports.__externref_table_dealloc(reference);
}
