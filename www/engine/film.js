// A film of a run: what the page draws at each moment. Rust writes it (lib/engine/src/cluster/film.rs). It lets the
// page go back in time without rerunning anything. Used by film-engine.js.

import { nodeAtEnd } from '../model/selection.js';

/** @import { Activity, Cause, MarkedEvent, Interruption, Message, MessageDiagram, Moment, Operation, Operations, SentMessage, View } from '../types.d.ts' */

/** @typedef {[fired: number, timeNs: number, commands: number, steps: number, event: number, view: { $: number }]} PackedFrame */
/** @typedef {Moment & { view: { $: number } }} Frame a moment, and the number of its view */
/**
 * What was added to a film.
 * @typedef {{
 *   values: unknown[],
 *   frames: PackedFrame[],
 *   marks: MarkedEvent[],
 *   causes: [number, Cause[]][],
 *   interruptions: Interruption[],
 *   messages: [number, SentMessage][],
 *   operations: Operations,
 *   activities: Activity[],
 * }} FilmPart
 */

/** The limits on messages and events in the Messages panel, and on events in a list. */
const [MESSAGES_MAX, MESSAGE_EVENTS_MAX, EVENTS_MAX] = [600, 300, 1000];
/** With more messages than this, the Messages panel leaves out the routine ones. */
const UNFOLDED_MAX = 300;

/** An older message has either arrived or is held, and the frame lists the held ones. */
const FLIGHT_MAX_NS = 1e9;

export class Film {
  constructor() {
    /** The objects and lists of all views, as Rust wrote them. They refer to each other by index. */
    /** @type {unknown[]} */
    this.values = [];
    /** The same values with their references resolved, built on demand. */
    /** @type {unknown[]} */
    this.built = [];
    /** @type {Frame[]} */
    this.frames = [];
    /** @type {MarkedEvent[]} */
    this.marks = [];
    /** @type {Map<number, Cause[]>} */
    this.causes = new Map();
    /** @type {Interruption[]} */
    this.interruptions = [];
    /** @type {SentMessage[]} */
    this.messages = [];
    /** @type {Map<string, Operation>} */
    this.operations = new Map();
    this.clients = 0;
    /** @type {Activity[]} */
    this.activities = [];
  }

  /** @param {FilmPart} part */
  add({ values, frames, marks, causes, interruptions, messages, operations, activities }) {
    this.activities = activities;
    for (const value of values) this.values.push(value);
    for (const [fired, timeNs, commands, steps, event, view] of frames)
      this.frames.push({ fired, timeNs, commands, steps, event, view });
    this.marks.push(...marks);
    for (const [seq, events] of causes) this.causes.set(seq, events);
    this.interruptions = interruptions;
    for (const [at, message] of messages) this.messages[at] = message;
    this.clients = Math.max(this.clients, operations.clients);
    for (const operation of operations.operations)
      this.operations.set(`${operation.client} ${operation.serial}`, operation);
  }

  /**
   * @param {number} at the position of a frame; -1 for the last one
   * @returns {Moment} the start, if there is no frame yet
   */
  moment(at) {
    const { fired = 0, timeNs = 0, commands = 0, steps = 0, event = 0 } = this.frames.at(at) ?? {};
    return { fired, timeNs, commands, steps, event };
  }

  /**
   * @param {number} at the position of a frame
   * @returns {View}
   */
  view(at) {
    return /** @type {View} */ (this.#build(this.frames[at]?.view));
  }

  /**
   * The view between a frame and the next one. Only messages move then.
   * @param {number} at the position of the frame
   * @param {number} timeNs
   * @returns {View}
   */
  viewAt(at, timeNs) {
    const view = this.view(at);
    if (timeNs === view.timeNs) return view;
    return { ...view, timeNs, messages: this.#messagesAt(view, timeNs) };
  }

  /**
   * @param {View} view of the last frame
   * @param {number} timeNs
   */
  #messagesAt(view, timeNs) {
    const known = view.messages;
    const ofClients = known.filter(
      ({ from, to, dueNs }) =>
        !(nodeAtEnd(view, from) && nodeAtEnd(view, to)) && (dueNs ?? timeNs) >= timeNs,
    );
    /** @type {Message[]} */
    const inFlight = [];
    for (let i = this.#countSentUntil(timeNs) - 1; i >= 0; i -= 1) {
      const sent = this.messages[i];
      if (!sent || sent.sentNs < timeNs - FLIGHT_MAX_NS) break;
      const { kind, reply, shard, from, to, sentNs, endedNs } = sent;
      if (endedNs !== null && endedNs < timeNs) continue;
      const same = known.find((one) => one.sentNs === sentNs && one.from === from && one.to === to);
      const rest = { ok: true, bytes: 0, summary: '', dueNs: endedNs };
      inFlight.push(same ?? { ...rest, id: -i - 1, kind, reply, shard, from, to, sentNs });
    }
    return [...inFlight.reverse(), ...ofClients];
  }

  /** @param {number} timeNs */
  #countSentUntil(timeNs) {
    let [low, high] = [0, this.messages.length];
    while (low < high) {
      const middle = (low + high) >> 1;
      if ((this.messages[middle]?.sentNs ?? 0) > timeNs) high = middle;
      else low = middle + 1;
    }
    return low;
  }

  /**
   * @param {unknown} value
   * @returns {unknown}
   */
  #build(value) {
    if (typeof value !== 'object' || value === null) return value;
    if (Array.isArray(value)) return value.map((item) => this.#build(item));
    const fields = /** @type {Record<string, unknown>} */ (value);
    const { $: number } = fields;
    if (typeof number !== 'number')
      return Object.fromEntries(
        Object.entries(fields).map(([name, field]) => [name, this.#build(field)]),
      );
    this.built[number] ??= this.#build(this.values[number]);
    return this.built[number];
  }

  /**
   * The events that the page lists, between two sequence numbers.
   * @param {number} after
   * @param {number} last
   */
  events(after, last) {
    return this.marks.filter(({ seq }) => seq > after && seq <= last).slice(-EVENTS_MAX);
  }

  /**
   * The messages of a period, as `RunLog::message_diagram` in Rust lists them.
   * @param {number} fromNs
   * @param {number} toNs
   * @param {number} nowNs the moment that is shown: what ends later has not ended yet
   * @returns {MessageDiagram}
   */
  messageDiagram(fromNs, toNs, nowNs) {
    /** @type {(startNs: number, endNs: number | null) => boolean} */
    const overlaps = (startNs, endNs) => startNs <= toNs && (endNs ?? toNs) >= fromNs;
    const all = this.messages.filter(({ sentNs, endedNs }) => overlaps(sentNs, endedNs));
    const listed = all.length > UNFOLDED_MAX ? all.filter(({ isRoutine }) => !isRoutine) : all;
    const messages = listed
      .slice(-MESSAGES_MAX)
      .map((one) => ((one.endedNs ?? 0) > nowNs ? { ...one, endedNs: null, arrived: null } : one));
    const events = this.marks.filter(
      ({ node, timeNs }) => node !== null && overlaps(timeNs, timeNs),
    );
    return {
      fromNs,
      toNs,
      messages,
      events: events.slice(-MESSAGE_EVENTS_MAX),
      folded: all.length - listed.length,
      completeFromNs: listed.at(-MESSAGES_MAX - 1)?.sentNs ?? 0,
      activities: this.activities
        .filter((one) => overlaps(one.fromNs, one.toNs))
        .map((one) => ((one.toNs ?? 0) > nowNs ? { ...one, toNs: null } : one)),
    };
  }

  /**
   * The client operations in the `spanNs` nanoseconds before `toNs`.
   * @param {number} toNs
   * @param {number} spanNs
   * @returns {Operations}
   */
  operationsOf(toNs, spanNs) {
    const fromNs = Math.max(0, toNs - spanNs);
    const isShown = (/** @type {Operation} */ { startedNs, endedNs }) =>
      (startedNs ?? 0) <= toNs && (endedNs ?? toNs) >= fromNs;
    /** @type {(operation: Operation) => Operation} */
    const then = (operation) =>
      (operation.endedNs ?? 0) > toNs
        ? { ...operation, endedNs: null, completed: null, status: 'waiting' }
        : operation;
    const operations = [...this.operations.values()].filter(isShown).map(then);
    operations.sort((a, b) => a.client - b.client || a.serial - b.serial);
    return { fromNs, toNs, clients: this.clients, operations };
  }
}
