// The state of the page. Only `set` and `receive` change it.

import { chooseActivity } from './activity/choose.js';
import { PHASES } from './activity/phases.js';
import { shownCaptions } from './model/headline.js';
import { toMark, violationEvent } from './model/marks.js';
import { updatedSelection } from './model/selection.js';

/** @import { Caption, MarkedEvent, Report, RunState, State, View, Violation } from './types.d.ts' */

/** Largest number of events in the list. Nobody scrolls through more. */
const EVENTS_MAX = 2000;
/** Largest number of marks on the timeline. More would overlap on any screen. */
const MARKS_MAX = 300;
/** Largest number of captions that the user can go back to. */
const CAPTIONS_MAX = 500;

/** The headline is the newest caption. */
export const NEWEST_CAPTION = { id: '', newestId: '' };

/**
 * Inserts an item into a list that is sorted by sequence number. It replaces an item with the same number.
 * @template {{ seq: number }} T
 * @param {T[]} list
 * @param {T} item
 */
function insert(list, item) {
  const others = list.filter(({ seq }) => seq !== item.seq);
  return [...others, item].sort((a, b) => a.seq - b.seq);
}

/**
 * Merges captions into those seen so far, sorted by time. If a caption changes, its newest text wins. The exception is
 * the engine's statement about the present: it changes constantly, and only the first text describes the moment that the
 * caption links to.
 * @param {Caption[]} seen
 * @param {Caption[]} captions
 * @param {number} seenNs the time of their view
 */
function withCaptions(seen, captions, seenNs) {
  const all = new Map(seen.map((caption) => [caption.id, caption]));
  for (const caption of captions.filter(({ isListed = true }) => isListed)) {
    const isComplete = !caption.statement && caption.holdsNs !== null;
    if (isComplete || !all.has(caption.id)) all.set(caption.id, { ...caption, seenNs });
  }
  return [...all.values()].sort((a, b) => (a.shownNs ?? 0) - (b.shownNs ?? 0)).slice(-CAPTIONS_MAX);
}

/**
 * @param {View | null} a
 * @param {View | null} b
 */
function isSamePhase(a, b) {
  return a?.phase.completed === b?.phase.completed && a?.phase.running === b?.phase.running;
}

/**
 * The state of a run before the first report about it.
 * @returns {RunState}
 */
function emptyRun() {
  return {
    view: null,
    sceneDetails: null,
    commentary: null,
    events: [],
    playing: false,
    isWaiting: false,
    isServing: false,
    willPause: true,
    canUndo: false,
    hasCommanded: false,
    hasReadOn: false,
    isWorkDone: false,
    nextSentenceNs: null,
    isLagging: false,
    isRunningScript: false,
    commandCount: 0,
    headNs: 0,
    drawnNs: 0,
    selection: { kind: 'none', id: 0, node: 0 },
    requests: [],
    cutKey: null,
    dragged: null,
    saved: null,
    bookmark: null,
    verdict: null,
    detour: null,
    section: 0,
    logShard: 0,
    caption: NEWEST_CAPTION,
    seenCaptions: [],
    marks: [],
    interruptions: [],
    branches: [],
    difference: null,
    explained: { seq: 0, causes: [] },
    phaseEndNs: [],
    startOptions: null,
  };
}

export class Store {
  /** @param {Pick<State, 'source' | 'display'> & Partial<State>} initial */
  constructor(initial) {
    /** @type {State} */
    this.state = {
      runId: 0,
      ...emptyRun(),
      versions: null,
      speed: 0.01,
      chosenSpeed: 0,
      spanNs: 0,
      activity: PHASES,
      allCommands: [],
      commands: [],
      units: [],
      article: null,
      ownHomework: null,
      answers: {},
      tab: '',
      isDetailed: false,
      problem: '',
      earlierVersion: { problem: '', address: '' },
      notice: '',
      seekingNs: 0,
      loadedPercent: null,
      panic: null,
      isOpening: false,
      reducedMotion: false,
      still: false,
      ...initial,
    };
    /** Called after each change. loop.js then draws the next frame. */
    this.changed = () => {};
    /** Whether the user did something since the last frame. The next frame then draws all panels. */
    this.acted = false;
  }

  /** @param {Partial<State>} patch */
  set(patch) {
    Object.assign(this.state, patch);
    this.#derive();
    this.acted = true;
    this.changed();
  }

  /**
   * Applies a report of the worker. A report about another run resets all state of the previous run.
   * @param {Report} report
   * @param {boolean} [polled] whether the report answers a poll, not an action of the user
   */
  receive(report, polled = false) {
    const { state } = this;
    if (report.runId !== state.runId) this.#resetRun(report);
    const view = report.view ?? state.view;
    // All panels are drawn at once when a phase begins or ends.
    const acted = this.acted || !polled || !isSamePhase(view, state.view);
    if (view && state.view) state.selection = updatedSelection(state.view, view, state.selection);
    if (report.marks) this.#showBranch(report.marks, report.branches ?? []);
    else if (view && state.view && view.timeNs < state.view.timeNs) this.#rewind(view.eventSeq);
    const [first] = report.events;
    if (first) {
      const older = state.events.filter(({ seq }) => seq < first.seq);
      state.events = [...older, ...report.events].slice(-EVENTS_MAX);
      this.#mark(report.events);
    }
    if (view?.safety.violation) this.#markViolation(view.safety.violation);
    if (report.view)
      [state.sceneDetails, state.commentary] = [report.sceneDetails, report.commentary];
    state.requests = report.requests ?? state.sceneDetails?.requests ?? [];
    state.interruptions = report.interruptions ?? state.interruptions;
    if (report.branches) state.branches = report.branches;
    state.bookmark = report.bookmark ?? null;
    if (report.saved) state.saved = report.saved;
    state.canUndo = report.canUndo ?? state.canUndo;
    const { playing, isLagging, headNs, isRunningScript, scriptError, commandCount } = report;
    state.nextSentenceNs = report.nextSentenceNs ?? null;
    if (scriptError) state.problem = scriptError;
    const nowNs = view?.timeNs ?? 0;
    state.seenCaptions = withCaptions(state.seenCaptions, shownCaptions(report), nowNs);
    const later = report.captionsAtHead?.filter(({ shownNs }) => (shownNs ?? 0) >= nowNs);
    if (later) state.seenCaptions = withCaptions(state.seenCaptions, later, headNs);
    const patch = { view, playing, isLagging, headNs, isRunningScript, commandCount, seekingNs: 0 };
    Object.assign(state, patch);
    this.#derive();
    this.acted = acted;
    this.changed();
  }

  #derive() {
    const { state } = this;
    state.activity = chooseActivity(state);
    state.commands = state.activity.tools(state).commands;
  }

  /** @param {Report} report */
  #resetRun({ runId, article = null }) {
    const { state } = this;
    // An error from before the first run concerns the URL or the engine, so keep it.
    if (state.runId !== 0) state.problem = '';
    Object.assign(state, emptyRun(), { runId });
    // Both runs of a lesson share its text and the answers.
    if (JSON.stringify(article) !== JSON.stringify(state.article))
      Object.assign(state, { article, answers: {} });
  }

  /**
   * Shows another branch, including its part after this moment.
   * @param {MarkedEvent[]} marks
   * @param {State['branches']} branches
   */
  #showBranch(marks, branches) {
    const [before, now] = [this.state.branches, branches].map((all) =>
      all.find((it) => it.current),
    );
    // Past statements are only in this list. A new branch shares those before its start. A later command can make
    // a statement about an earlier time, so for statements it counts when they were seen.
    const sharedNs = now && now.parent === before?.id ? now.fromNs : 0;
    Object.assign(this.state, {
      events: [],
      marks: [],
      phaseEndNs: [],
      seenCaptions: this.state.seenCaptions.filter(
        (it) => ((it.statement ? it.seenNs : it.shownNs) ?? 0) < sharedNs,
      ),
    });
    this.state.caption = NEWEST_CAPTION;
    this.#mark(marks);
  }

  /**
   * Removes the events after this moment from the list. Their marks stay on the timeline and their captions in the story, so that the
   * user can return to them.
   * @param {number} seq
   */
  #rewind(seq) {
    const { state } = this;
    state.events = state.events.filter((event) => event.seq <= seq);
    state.caption = NEWEST_CAPTION;
  }

  /** @param {MarkedEvent[]} events */
  #mark(events) {
    const { state } = this;
    const known = state.marks.at(-1)?.seq ?? 0;
    const marks = events.filter((event) => event.major && event.seq > known).map(toMark);
    if (marks.length > 0) state.marks = [...state.marks, ...marks].slice(-MARKS_MAX);
    for (const { milestone, timeNs } of marks) {
      if (milestone?.kind === 'phaseCompleted') state.phaseEndNs[milestone.phase] = timeNs;
    }
  }

  /**
   * Marks the event at which a checker found a violation.
   * @param {Violation} violation
   */
  #markViolation(violation) {
    const { state } = this;
    if (state.marks.some(({ name }) => name === 'violation')) return;
    state.marks = insert(state.marks, toMark(violationEvent(violation)));
  }
}
