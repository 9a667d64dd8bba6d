// Starts the worker that the engine runs in, and calls it. Used by main.js, session/ and replays.js.

import { workerAddress } from './embedded.js';

/** @import { Calls, FromWorker, Panic, ToWorker } from '../types.d.ts' */

/**
 * Answers the page's calls: the engine in a worker, or real processes (live.js). A refused call rejects with an `Error` whose message the
 * page shows.
 * @typedef {{
 *   receiveMs: number,
 *   call: import('../types.d.ts').Call,
 *   cancelSeek(): void,
 * }} Caller
 */

/** @implements {Caller} */
export class EngineClient {
  /**
   * @param {(panic: Panic) => void} onPanic
   * @param {(timeNs: number, report?: import('../types.d.ts').Report) => void} onSeeking gets what a seek has reached
   */
  constructor(onPanic, onSeeking) {
    const { url, type } = workerAddress();
    this.worker = new Worker(url, { type: /** @type {WorkerType} */ (type) });
    this.lastId = 0;
    /** Calls wait here until the engine has been downloaded. */
    /** @type {ToWorker[] | null} */
    this.held = null;
    /** Pending calls, by id. */
    /** @type {Map<number, { resolve: (value: any) => void, reject: (error: Error) => void }>} */
    this.pending = new Map();
    /** Script time spent on answers since loop.js last reset it, in milliseconds. */
    this.receiveMs = 0;
    this.worker.onmessage = (/** @type {MessageEvent<FromWorker>} */ { data }) => {
      const start = performance.now();
      if (data.type === 'panic') onPanic(data);
      else if (data.type === 'seeking') onSeeking(data.timeNs, data.report);
      else this.#settle(data);
      this.receiveMs += performance.now() - start;
    };
    /** Why no call can succeed any more. */
    /** @type {unknown} */
    this.failure = null;
    this.worker.onerror = ({ message }) =>
      this.#fail(new Error(message || 'The engine could not be loaded.'));
  }

  /**
   * Loads the engine. Later calls need not wait for that.
   * @param {Promise<import('./module.js').EngineSource>} download
   */
  async load(download) {
    /** @type {ToWorker[]} */
    const held = [];
    this.held = held;
    const source = await download.catch((error) => {
      this.#fail(error);
      throw error;
    });
    this.held = null;
    const versions = this.call('load', source);
    for (const message of held) this.#send(message);
    return versions;
  }

  /** @param {Error} error */
  #fail(error) {
    // A worker that has answered before can go on after an error.
    if (this.held) this.failure = error;
    for (const { reject } of this.pending.values()) reject(error);
    this.pending.clear();
  }

  /**
   * @template {keyof Calls} Name
   * @param {Name} name
   * @param {Parameters<Calls[Name]>} args
   * @returns {Promise<Awaited<ReturnType<Calls[Name]>>>}
   */
  call(name, ...args) {
    if (this.failure) return Promise.reject(this.failure);
    this.lastId += 1;
    const id = this.lastId;
    return new Promise((resolve, reject) => {
      this.pending.set(id, { resolve, reject });
      this.#send({ type: 'call', id, name, args });
    });
  }

  /** Stops a seek at the moment that it has reached. */
  cancelSeek() {
    this.#send({ type: 'cancel' });
  }

  close() {
    this.worker.terminate();
    this.pending.clear();
  }

  /** @param {ToWorker} message */
  #send(message) {
    if (this.held) this.held.push(message);
    else this.worker.postMessage(message);
  }

  /** @param {Extract<FromWorker, { type: 'answer' }>} answer */
  #settle({ id, value, error }) {
    const call = this.pending.get(id);
    this.pending.delete(id);
    if (error === undefined) call?.resolve(value);
    else call?.reject(new Error(error));
  }
}
