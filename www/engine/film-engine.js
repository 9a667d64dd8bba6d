// Plays a run from its film. remote.js adds the calls that need a running process.

/** @import { Engine, MarkedEvent, Moment, Playback, PlaybackPosition, SeekTarget, StopConditions } from '../types.d.ts' */
/** @import { Film, Frame } from './film.js' */

/**
 * A position in a film.
 * @typedef {{ film: Film, at: number, timeNs: number }} Place
 */

/** @implements {Playback} */
export class FilmEngine {
  /** @param {Film} film of one frame or more, except in `RemoteEngine` */
  constructor(film) {
    /** The position on screen: a frame, and a time between it and the next frame. */
    /** @type {Place} */
    this.place = { film, at: 0, timeNs: 0 };
    /** Whether the next target may lie in the past. */
    this.isSeeking = false;
  }

  versions() {
    return { shardscope: '', engine: '', openraft: '' };
  }

  /** @returns {string[]} */
  commands() {
    return [];
  }

  scenarios() {
    return [];
  }

  commandReference() {
    return [];
  }

  start() {
    this.place = { ...this.place, at: 0, timeNs: 0 };
    return null;
  }

  restart() {
    return this.start();
  }

  planSeek() {
    this.isSeeking = true;
    return { keyframe: null, tree: '' };
  }

  /** @returns {SeekTarget} */
  head() {
    return { to: 'time', at: this.headNs };
  }

  get headNs() {
    return this.place.film.frames.at(-1)?.timeNs ?? 0;
  }

  get moment() {
    return this.place.film.moment(this.place.at);
  }

  /** @returns {PlaybackPosition} */
  position() {
    return this.positionAfter('targetReached');
  }

  /**
   * @param {PlaybackPosition['stop']} stop
   * @returns {PlaybackPosition}
   */
  positionAfter(stop) {
    const { timeNs } = this.place;
    const { headNs } = this;
    return {
      ...this.moment,
      timeNs,
      stop,
      headNs,
      isInPast: timeNs < headNs,
      isRunningScript: false,
      divergedNs: null,
    };
  }

  /**
   * @param {SeekTarget} target
   * @param {StopConditions} stops
   * @param {number | null} [_sliceMs] a film is always fast enough
   * @returns {PlaybackPosition}
   */
  advance(target, stops, _sliceMs) {
    const stop = this.moveTo(target, stops);
    return this.positionAfter(stop ?? 'filmEnd');
  }

  /**
   * Moves to the frame of a target. Returns why it stopped; `null` if the film ends before the target.
   * @param {SeekTarget} target
   * @param {StopConditions} stops
   * @returns {PlaybackPosition['stop'] | null}
   */
  moveTo(target, stops) {
    const { film, at: from, timeNs } = this.place;
    const { frames } = film;
    const last = frames.length - 1;
    const { isSeeking } = this;
    this.isSeeking = false;
    const found = findFrame(frames, target, this.moment);
    const at = Math.max(isSeeking ? 0 : from, Math.min(found, last));
    const stop = isSeeking ? null : this.#stopBetween(from, at, stops);
    if (stop) {
      this.place = { film, at: stop.at, timeNs: film.frames[stop.at]?.timeNs ?? 0 };
      return stop.why;
    }
    const frameNs = frames[at]?.timeNs ?? 0;
    // Between two frames, nothing changes but the time.
    const isTime = target.to === 'time' && found < last;
    const wantedNs = isTime ? Math.max(frameNs, target.at) : frameNs;
    this.place = { film, at, timeNs: isSeeking ? wantedNs : Math.max(timeNs, wantedNs) };
    return isThere(frames[last], target) ? 'targetReached' : null;
  }

  /**
   * The first frame after `from`, up to `to`, that meets a stop condition.
   * @param {number} from
   * @param {number} to
   * @param {StopConditions} stops
   * @returns {{ at: number, why: PlaybackPosition['stop'] } | null}
   */
  #stopBetween(from, to, { atEvents, atFindings }) {
    const { film } = this.place;
    const isFound = (/** @type {number} */ at) => film.view(at).safety.violation !== null;
    if (atFindings && to > from && isFound(to) && !isFound(from)) {
      let [before, after] = [from, to];
      while (after - before > 1) {
        const middle = (before + after) >> 1;
        if (isFound(middle)) after = middle;
        else before = middle;
      }
      return { at: after, why: 'violation' };
    }
    const [seen, last] = [film.frames[from]?.event ?? 0, film.frames[to]?.event ?? 0];
    const mark = atEvents ? film.marks.find(({ seq }) => seq > seen && seq <= last) : undefined;
    if (!mark) return null;
    return { at: film.frames.findIndex(({ event }) => event >= mark.seq), why: 'event' };
  }

  view() {
    const { film, at, timeNs } = this.place;
    return film.viewAt(at, timeNs);
  }

  /**
   * @param {number} seq
   * @returns {MarkedEvent[]}
   */
  eventsSince(seq) {
    return this.place.film.events(seq, this.moment.event);
  }

  interruptions() {
    return this.place.film.interruptions;
  }

  marks() {
    const { film } = this.place;
    const { marks, frames } = film;
    const violation = film.view(frames.length - 1)?.safety?.violation;
    if (!violation) return marks;
    // The film extends to the failure, so the timeline can mark it in advance.
    const { event } = violation;
    const [name, text] = ['violation', '✗ the test fails here'];
    const failure = { ...event, name, text, major: true, milestone: null, problem: violation.text };
    const [before, after] = [
      marks.filter(({ seq }) => seq < event.seq),
      marks.filter(({ seq }) => seq > event.seq),
    ];
    return [...before, failure, ...after];
  }

  /** @returns {ReturnType<Engine['branches']>} */
  branches() {
    const { film } = this.place;
    const { incidents = [], safety } = film.view(film.frames.length - 1);
    const outages = incidents.map(({ outageNs }) => outageNs ?? 0);
    const longestOutageNs = Math.max(0, ...outages);
    const violations = safety?.violation ? 1 : 0;
    const none = { unwritableSinceNs: null, operationsPerSecond: 0, latencyNs: null };
    return [
      {
        id: 0,
        parent: null,
        name: 'Recorded run',
        fromNs: 0,
        headNs: this.headNs,
        current: true,
        outcome: { outageNs: longestOutageNs, failedOperations: 0, violations },
        result: { ...none, longestOutageNs, failedOperations: 0, violations },
        gaps: [],
      },
    ];
  }

  /** @param {number} event */
  causesOf(event) {
    return this.place.film.causes.get(event) ?? [];
  }

  /**
   * @param {number} fromNs
   * @param {number} toNs
   */
  messageDiagram(fromNs, toNs) {
    const { film, timeNs } = this.place;
    return film.messageDiagram(fromNs, toNs, timeNs);
  }

  /** @param {number} spanNs */
  operations(spanNs) {
    const { film, timeNs } = this.place;
    return film.operationsOf(timeNs, spanNs);
  }
}

/**
 * The frame that shows a target: the last one at or before it, or, for an event or a step forward, the first one at or
 * after it.
 * @param {Frame[]} frames
 * @param {SeekTarget} target
 * @param {Moment} now
 */
function findFrame(frames, target, now) {
  const firstWith = (/** @type {(frame: Frame) => boolean} */ isAfter) => {
    let [low, high] = [0, frames.length];
    while (low < high) {
      const middle = (low + high) >> 1;
      const frame = frames[middle];
      if (frame && isAfter(frame)) high = middle;
      else low = middle + 1;
    }
    return low;
  };
  switch (target.to) {
    case 'time':
      return firstWith(({ timeNs }) => timeNs > target.at) - 1;
    case 'timers':
      return firstWith(({ fired }) => fired > target.at) - 1;
    case 'event':
      return firstWith(({ event }) => event >= target.at);
    case 'steps':
      // Not every step has a frame: round up when stepping forward, and down when stepping back.
      return target.at > now.steps
        ? firstWith(({ steps }) => steps >= target.at)
        : firstWith(({ steps }) => steps > target.at) - 1;
    case 'moment':
      return firstWith((frame) => isLater(frame, target.at)) - 1;
  }
}

/**
 * @param {Moment} one
 * @param {Moment} other
 */
function isLater(one, other) {
  return (
    (one.fired - other.fired || one.timeNs - other.timeNs || one.commands - other.commands) > 0
  );
}

/**
 * Whether a film that ends with this frame contains the target.
 * @param {Frame | undefined} last
 * @param {SeekTarget} target
 */
function isThere(last, target) {
  if (!last) return false;
  const { fired, timeNs, steps, event } = last;
  switch (target.to) {
    case 'time':
      return timeNs >= target.at;
    case 'timers':
      return fired >= target.at;
    case 'event':
      return event >= target.at;
    case 'steps':
      return steps >= target.at;
    case 'moment':
      return !isLater(target.at, last);
  }
}
