// Where the page's run comes from, and what the page can therefore do. engine/source.js is the worker's side of this.

/** @import { PageSource } from './types.d.ts' */

/** @type {PageSource} */
const ENGINE = {
  kind: 'engine',
  isSharded: true,
  takesCommands: true,
  isSimulated: true,
  isPublic: true,
};

/** @type {Record<PageSource['kind'], PageSource>} */
const SOURCES = {
  engine: ENGINE,
  application: { ...ENGINE, kind: 'application', isSharded: false, isPublic: false },
  film: { ...ENGINE, kind: 'film', isSharded: false, takesCommands: false, isPublic: false },
  recording: {
    kind: 'recording',
    isSharded: false,
    takesCommands: false,
    isSimulated: false,
    isPublic: false,
  },
  processes: { ...ENGINE, kind: 'processes', isSimulated: false, isPublic: false },
};

/** The source of this page. The server or the file that provides the page marks it. */
export function pageSource() {
  const { dataset } = document.documentElement;
  if ('live' in dataset) return SOURCES.processes;
  if ('recorded' in dataset) return SOURCES.recording;
  if (document.getElementById('film')) return SOURCES.film;
  return 'application' in dataset ? SOURCES.application : SOURCES.engine;
}
