// Finds submissions in files, mails and archives. The module that does so is loaded when it is first needed.

import { embeddedFinder } from '../engine/embedded.js';

/**
 * A link's fragment without `#hand-in=`, or why a file has none.
 * @typedef {{ source: string, packed: string, problem: string }} Found
 */
/** @typedef {{ find(name: string, bytes: Uint8Array): (Found & { free(): void })[] }} Finder */

/** As `FILE_MAX` in crates/submissions. */
const FILE_MAX = 512 << 20;

/** @type {Promise<Finder> | undefined} */
let finder;

/** @returns {Promise<Finder>} */
async function load() {
  const address = (/** @type {string} */ end) =>
    new URL(`pkg/submissions/shardscope_submissions${end}`, document.baseURI).href;
  try {
    const { script, module } = embeddedFinder() ?? {
      script: address('.js'),
      module: fetch(address('_bg.wasm')).then((it) => it.arrayBuffer()),
    };
    const bindings = await import(script);
    await bindings.default({ module_or_path: await module });
    return bindings;
  } catch {
    finder = undefined;
    throw new Error('This part of the page could not be loaded: check the network, and try again.');
  }
}

/**
 * Reads one file at a time, so that a class needs no more memory than its largest file.
 * @param {File[]} files
 */
export async function submissionsIn(files) {
  finder ??= load();
  const { find } = await finder;
  /** @type {Found[]} */
  const all = [];
  for (const file of files) {
    const bytes = file.size > FILE_MAX ? null : await file.arrayBuffer().catch(() => null);
    const problem = 'It cannot be read: it is a folder, or larger than 512 MB.';
    if (!bytes) all.push({ source: file.name, packed: '', problem });
    for (const found of bytes ? find(file.name, new Uint8Array(bytes)) : []) {
      all.push({ source: found.source, packed: found.packed, problem: found.problem });
      found.free();
    }
  }
  return all;
}
