// Finds the worker and the engine. They are separate files, or text blocks in the page if `cargo xtask dist` wrote it as a single file. Used by
// main.js, client.js and download.js.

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

/** Whether this page shows a user's application. The server or the file that provides the page sets the attribute. */
export function isOwnApplication() {
  return document.documentElement.hasAttribute('data-application') || isRecorded();
}

/** The seed of the application that is shown, if its server names one. */
export function ownSeed() {
  return document.documentElement.getAttribute('data-application') ?? '';
}

/** Whether this page shows a recording of the user's real processes. */
export function isRecorded() {
  return document.documentElement.hasAttribute('data-recorded');
}

/** Whether this page is a file with a film of a run. */
export function hasFilm() {
  return document.getElementById('film') !== null;
}

/**
 * The report in such a file, if it has one.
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
  if (isOwnApplication()) return OWN_APPLICATION;
  const text = atob(block('embedded-engine').trim());
  const bytes = new Uint8Array(text.length);
  for (let i = 0; i < bytes.length; i += 1) bytes[i] = text.charCodeAt(i);
  return text ? bytes.buffer : null;
}
