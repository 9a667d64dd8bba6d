// The reader's actions on the run. Each calls the engine, and passes the answer to the store.

import { Branches } from './session/branches.js';
import { Commands } from './session/commands.js';
import { Phases } from './session/phases.js';
import { Playback } from './session/playback.js';
import { ActionQueue } from './session/queue.js';
import { Runs } from './session/runs.js';
import { Waiting } from './session/waiting.js';

/** @import { Caller } from './engine/client.js' */
/** @import { Store } from './state.js' */
/** @import { Call } from './types.d.ts' */

export class Session {
  /**
   * @param {Store} store
   * @param {Caller} client
   */
  constructor(store, client) {
    this.store = store;
    /** Requests data from the engine. This does not change the store. */
    /** @type {Call} */
    this.query = (name, ...args) => client.call(name, ...args);
    this.queue = new ActionQueue(store, client);
    this.waiting = new Waiting(this.queue);
    this.playback = new Playback(this.queue, this.waiting);
    this.commands = new Commands(this.queue, this.playback);
    this.phases = new Phases(this.queue, this.playback, this.commands, this.waiting);
    this.runs = new Runs(this.queue, this.playback, this.waiting);
    this.branches = new Branches(this.queue, this.playback);
  }
}
