// Downloads and compiles the engine's module, once for all workers. Used by main.js and replays.js.

import { sentenceOf } from '../format.js';
import { embeddedSource } from './embedded.js';

/** @import { EngineSource } from './module.js' */

/** @type {Promise<EngineSource> | undefined} */
let source;

/**
 * What a worker needs to load the engine.
 * @param {(percent: number) => void} [onProgress] gets the progress of the download, if this call starts it
 */
export function engineSource(onProgress = () => {}) {
  source ??= Promise.resolve(embeddedSource() ?? download(onProgress));
  return source;
}

/** @param {(percent: number) => void} onProgress */
async function download(onProgress) {
  const address = (/** @type {string} */ end) =>
    new URL(`pkg/shardscope_web${end}`, document.baseURI).href;
  try {
    // The worker then finds the bindings in the cache.
    fetch(address('.js')).catch(() => {});
    // The published page has made this request already.
    /** @type {Response} */
    const response = await (Reflect.get(globalThis, 'shardscopeModule') ??
      fetch(address('_bg.wasm')));
    if (!response.ok) throw new Error(`Its host responds with ${response.status}`);
    const total = Number(document.body.dataset.moduleBytes ?? Number.POSITIVE_INFINITY);
    let bytes = 0;
    const counter = new TransformStream({
      transform(chunk, next) {
        bytes += chunk.length;
        onProgress(Math.min(99, Math.floor((100 * bytes) / total)));
        next.enqueue(chunk);
      },
    });
    const headers = { 'Content-Type': 'application/wasm' };
    const counted = new Response(response.body?.pipeThrough(counter), { headers });
    return { bindings: address('.js'), module: await WebAssembly.compileStreaming(counted) };
  } catch (error) {
    throw new Error(
      `The engine could not be loaded. Reload the page to try again. (${sentenceOf(error)})`,
    );
  }
}
