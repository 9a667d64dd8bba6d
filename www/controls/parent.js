// Exchanges messages with the parent page, usually with its element `<shard-scope>`. `?embed=ORIGIN` names the origin
// of that page; messages from other origins are ignored. The frame accepts `play`, `pause`, `next` and `seek`, and
// sends `ready`, `phase`, `violation` and `time`.

import { sentenceOf } from '../format.js';
import { nanoseconds } from './links.js';

/** @import { Session } from '../session.js' */
/** @import { Next } from './next.js' */
/** @import { Store } from '../state.js' */
/** @import { State } from '../types.d.ts' */

export class ParentPage {
  /**
   * @param {Store} store
   * @param {Session} session
   * @param {Next} next
   * @param {string} origin
   */
  constructor(store, session, next, origin) {
    this.store = store;
    this.session = session;
    this.next = next;
    this.origin = origin;
    /** The last message sent of each type. */
    /** @type {Map<string, string>} */
    this.sent = new Map();
    let queue = Promise.resolve();
    addEventListener('message', ({ source, origin: sender, data }) => {
      if (source === parent && sender === origin) queue = queue.then(() => this.#receive(data));
    });
  }

  /** @param {State} state */
  update(state) {
    const { view } = state;
    // The first view appears before the engine, which may still fail to load.
    if (
      !view ||
      state.loadedPercent !== null ||
      !(state.versions || state.source.kind === 'processes')
    )
      return;
    const { phase, safety, timeNs } = view;
    this.#send('ready', {});
    // A scenario has no phases.
    const current = phase.running || phase.completed;
    if (current) this.#send('phase', { phase: current, isRunning: phase.running > 0 });
    const { violation } = safety;
    if (!violation) this.sent.delete('violation');
    else this.#send('violation', { id: violation.id, name: violation.name, text: violation.text });
    this.#send('time', { seconds: timeNs / 1e9 });
  }

  /**
   * Sends a message, unless it equals the last one of its type.
   * @param {string} type
   * @param {object} detail
   */
  #send(type, detail) {
    const text = JSON.stringify(detail);
    if (this.sent.get(type) === text) return;
    this.sent.set(type, text);
    parent.postMessage({ shardscope: type, detail }, this.origin);
  }

  /** @param {unknown} message */
  async #receive(message) {
    const { shardscope: name, at } = /** @type {{ shardscope?: unknown, at?: unknown }} */ (
      message ?? {}
    );
    if (name === 'next') {
      await this.next.finish();
      this.next.go();
      return;
    }
    // A move between sentences would go on after a pause or a seek.
    this.next.captions.cancel();
    if (name === 'play') this.session.playback.play();
    if (name === 'pause') this.session.playback.pause();
    if (name !== 'seek') return;
    try {
      this.session.playback.seek(nanoseconds(String(at)), true);
    } catch (error) {
      this.store.set({ problem: sentenceOf(error) });
    }
  }
}
