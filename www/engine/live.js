// Connects the page to real processes, if `cargo xtask cluster` serves it. It replaces client.js and uses HTTP. Calls that need a simulation
// are refused.

/** @import { Calls, Command, MarkedEvent, Interruption, PendingRequest, Report, View } from '../types.d.ts' */
/** @import { Caller } from './client.js' */

/** The time between two requests for the state. The processes report about as often. */
const POLL_EVERY_MS = 50;
/** The delay before the next request if the server does not respond. */
const NO_ANSWER_MS = 1000;

/** The commands that real processes can carry out. */
export const COMMANDS = [
  'crash',
  'restart',
  'pause',
  'resume',
  'isolate',
  'cut',
  'heal',
  'heal_link',
  'split',
  'merge',
  'transfer_leader',
  'move',
  'crash_placement',
  'restart_placement',
  'write',
  'read',
  'delete',
];

/** The error message for all other calls. */
export const ONLY_SIMULATED =
  'Only the simulator can do this: the time of real processes cannot be stopped or turned back.';

/** @param {number} ms */
function sleep(ms) {
  return new Promise((resolve) => setTimeout(resolve, ms));
}

/**
 * The calls that real processes support.
 * @typedef {{
 *   [Name in 'start' | 'poll' | 'submit' | 'play' | 'pause' | 'showLogs']:
 *     (...args: Parameters<Calls[Name]>) => Promise<Report>
 * }} LiveCalls
 */

/** @implements {Caller} */
export class LiveClient {
  constructor() {
    /** Runs the sharding layer's own clients, which read and write over a WebSocket. */
    this.clients = new Worker(new URL('clients/worker.js', document.baseURI), { type: 'module' });
    /** Script time spent on answers since loop.js last reset it, in milliseconds. */
    this.receiveMs = 0;
    this.requestedAtMs = 0;
    /** The sequence number of the last event that the page has received. */
    this.lastEvent = 0;
    /** The process id of the server; 0 before the first answer. */
    this.serverPid = 0;
    /** Settles with the last request. Each request waits for the previous one, so that answers arrive in order. */
    this.lastRequest = Promise.resolve();
    const report = () => this.#request();
    /** @type {LiveCalls} */
    this.calls = {
      start: report,
      play: report,
      pause: report,
      showLogs: report,
      poll: async () => {
        await sleep(Math.max(0, this.requestedAtMs + POLL_EVERY_MS - performance.now()));
        return this.#request();
      },
      submit: (command) => this.#request(command),
    };
  }

  /**
   * @template {keyof Calls} Name
   * @param {Name} name
   * @param {Parameters<Calls[Name]>} args
   * @returns {Promise<Awaited<ReturnType<Calls[Name]>>>}
   */
  async call(name, ...args) {
    const known = /** @type {Partial<Record<string, (...args: any[]) => Promise<any>>>} */ (
      this.calls
    );
    const method = known[name];
    if (!method) throw new Error(ONLY_SIMULATED);
    return method(...args);
  }

  /** Real processes do not seek. */
  cancelSeek() {}

  /**
   * @param {Command} [command]
   * @returns {Promise<Report>}
   */
  #request(command) {
    const answer = this.lastRequest.then(() => this.#fetch(command));
    this.lastRequest = answer.then(
      () => {},
      () => {},
    );
    return answer;
  }

  /** @param {Command} [command] */
  async #fetch(command) {
    this.requestedAtMs = performance.now();
    const body = JSON.stringify({ lastEvent: this.lastEvent, command });
    const headers = { 'content-type': 'application/json' };
    const response = await fetch('live', { method: 'POST', headers, body }).catch(() => null);
    if (!response?.ok) {
      await sleep(NO_ANSWER_MS);
      throw new Error('The cluster does not answer. If it has stopped, run `cargo xtask cluster`.');
    }
    const answer = await response.json();
    const start = performance.now();
    if (answer.refused) throw new Error(answer.refused);
    const report = this.#report(answer.report);
    this.receiveMs += performance.now() - start;
    return report;
  }

  /**
   * @param {{ serverPid: number, view: View, marks: MarkedEvent[], interruptions: Interruption[], requests: PendingRequest[] }} answer
   * @returns {Report}
   */
  #report({ serverPid, view, marks: events, interruptions, requests }) {
    // The server was restarted, so its events have new numbers.
    if (this.serverPid !== 0 && serverPid !== this.serverPid) location.reload();
    this.serverPid = serverPid;
    this.lastEvent = view.eventSeq;
    return {
      runId: serverPid,
      view,
      sceneDetails: null,
      commentary: null,
      requests,
      events,
      interruptions,
      marks: null,
      branches: null,
      playing: true,
      isRunningScript: false,
      commandCount: 0,
      scriptError: '',
      isLagging: false,
      headNs: view.timeNs,
    };
  }
}
