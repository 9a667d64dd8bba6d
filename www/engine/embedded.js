// Finds the worker and the engine. They are separate files, or text blocks in the page if `cargo xtask dist` wrote it as a single file. Used by
// main.js, client.js and download.js.

import { pageSource } from '../source.js';

/** @import { IncidentReport } from '../types.d.ts' */

/** @param {string} id */
function block(id) {
  return document.getElementById(id)?.textContent ?? '';
}

/** The address of the worker's script. */
export function workerAddress() {
  const script = block('embedded-worker');
  if (!script) return { url: new URL('engine/worker.js', document.baseURI), type: 'module' };
  return { url: URL.createObjectURL(new Blob([script])), type: 'classic' };
}

/** The engine source for a user's application, which runs in the process that serves this page. */
export const OWN_APPLICATION = 'own application';

/** The seed of the application that is shown, if its server names one. */
export function ownSeed() {
  return document.documentElement.getAttribute('data-application') ?? '';
}

/**
 * The report in a file with a film, if it has one.
 * @returns {IncidentReport | null}
 */
export function embeddedReport() {
  return JSON.parse(block('film-report') || 'null');
}

/**
 * The first view of the default run, if the page was published with it.
 * @returns {import('../types.d.ts').FirstView | null}
 */
export function embeddedFirstView() {
  return JSON.parse(block('first-view') || 'null');
}

/**
 * The source of the engine, unless it has to be downloaded: the user's application, or the gzipped module of a single file.
 * @returns {string | ArrayBuffer | null}
 */
export function embeddedSource() {
  if (!pageSource().isSharded) return OWN_APPLICATION;
  return isSingleFile() ? bytesOf('embedded-engine') : null;
}

/** The address of the bindings that find submissions, and their module, if the page is a single file. */
export function embeddedFinder() {
  if (!isSingleFile()) return null;
  const script = new Blob([block('embedded-finder')], { type: 'text/javascript' });
  return { script: URL.createObjectURL(script), module: unzip(bytesOf('embedded-finder-module')) };
}

/** @param {string} id of a block in Base64 */
function bytesOf(id) {
  const text = atob(block(id).trim());
  const bytes = new Uint8Array(text.length);
  for (let i = 0; i < bytes.length; i += 1) bytes[i] = text.charCodeAt(i);
  return bytes.buffer;
}

/** @param {ArrayBuffer} gzipped */
export function unzip(gzipped) {
  const stream = new Blob([gzipped]).stream().pipeThrough(new DecompressionStream('gzip'));
  return new Response(stream).arrayBuffer();
}

/** Whether this page is the single file that contains the engine. */
export function isSingleFile() {
  return document.getElementById('embedded-engine') !== null;
}

/** That file as it was opened, before the page has drawn anything into it. */
/** @type {HTMLElement | null} */
let original = null;

/** Keeps the single file for `singleFileWith`, and opens the run that it names. This must come before all drawing. */
export function openSingleFile() {
  if (!isSingleFile()) return;
  original = /** @type {HTMLElement} */ (document.documentElement.cloneNode(true));
  if (original.dataset.opens && !location.hash)
    history.replaceState(history.state, '', original.dataset.opens);
}

/**
 * The text of a single file that opens a link's fragment by itself; '' if this page is no single file.
 * @param {string} hash
 */
export function singleFileWith(hash) {
  original?.setAttribute('data-opens', hash);
  return original ? `<!doctype html>\n${original.outerHTML}` : '';
}
