// Shows a film that is embedded in the page, as in the file that a failed test writes. It replaces client.js, and needs
// no worker.

import { Film } from './film.js';
import { EngineHost } from './host.js';

/** @import { Calls } from '../types.d.ts' */
/** @import { Caller } from './client.js' */
/** @import { FilmPart } from './film.js' */

/** The film in this page. */
async function readFilm() {
  const packed = atob(document.getElementById('film')?.textContent ?? '');
  const bytes = Uint8Array.from(packed, (byte) => byte.charCodeAt(0));
  const stream = new Blob([bytes]).stream().pipeThrough(new DecompressionStream('gzip'));
  /** @type {FilmPart[]} */
  const parts = await new Response(stream).json();
  const film = new Film();
  for (const part of parts) film.add(part);
  return film;
}

/** @implements {Caller} */
export class FilmClient {
  constructor() {
    this.host = new EngineHost();
    /** Script time spent on answers since loop.js last reset it, in milliseconds. */
    this.receiveMs = 0;
  }

  /**
   * @template {keyof Calls} Name
   * @param {Name} name
   * @param {Parameters<Calls[Name]>} args
   * @returns {Promise<Awaited<ReturnType<Calls[Name]>>>}
   */
  async call(name, ...args) {
    const { host } = this;
    const given = name === 'load' ? [{ film: await readFilm() }] : args;
    const answer = await host.guard(() => host.answer(name, given));
    return /** @type {Awaited<ReturnType<Calls[Name]>>} */ (answer);
  }

  cancelSeek() {
    this.host.cancelSeek();
  }
}
