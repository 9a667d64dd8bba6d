// The captions of the run, and which one is the headline. The engine provides their text.

import { FIGURES_NS } from '../engine/stops.js';

/** @import { Caption, Scenario, State } from '../types.d.ts' */

/** The caption that the page opens with, and the last one of the four phases. */
export const [FIRST_VIEW, ENDING] = ['hot', 'won-back'];

/** The captions that are about log entries. While one of them is the headline, each replica shows the end of its log. */
const ABOUT_LOGS = [
  'commit',
  'propose-split',
  'apply-split',
  'split',
  'child-leads',
  'stale-route',
  'promote',
  'leave-joint',
  'remove',
  'merge-propose',
  'merge-freeze',
  'merge-confirm',
  'merge-decide',
  'merge-absorb',
];

/**
 * The captions whose events have happened, in that order. Each describes its own moment, and the newest one the present.
 * @param {Pick<State, 'view'>} state
 * @returns {Caption[]}
 */
export function captionsOf({ view }) {
  if (!view) return [];
  const shown = view.captions.filter(({ shownNs }) => shownNs !== null);
  shown.sort((a, b) => (a.shownNs ?? 0) - (b.shownNs ?? 0));
  return shown.length === 0 && view.scenario ? [openingOf(view.scenario)] : shown;
}

/**
 * The caption that is the headline: the newest, unless the user went back to an earlier one and nothing new has happened since.
 * @param {State} state
 * @param {Caption[]} captions
 */
export function headlineIndex({ caption }, captions) {
  const index = captions.findIndex(({ id }) => id === caption.id);
  return index < 0 || captions.at(-1)?.id !== caption.newestId ? captions.length - 1 : index;
}

/**
 * The id of the headline if it is a caption of the four phases or of the merge scenario; otherwise ''.
 * @param {State} state
 */
export function stopOf(state) {
  const captions = captionsOf(state);
  const headline = captions[headlineIndex(state, captions)];
  return headline && isStop(headline) ? headline.id : '';
}

/**
 * Whether a caption describes one moment, with its evidence and its code.
 * @param {Caption} caption
 */
export function isStop({ id, phase, statement }) {
  return (phase > 0 || id.startsWith('merge-')) && !statement;
}

/**
 * Whether the scene shows logs. With "Show everything", the Log panel does that.
 * @param {State} state
 */
export function showsLogs(state) {
  return !state.isDetailed && ABOUT_LOGS.includes(stopOf(state));
}

/**
 * The time at which the scene shows what a caption says: just after its event. The first view and the ending come one
 * second after their phase, to show the figures of that second, or at the next caption if that is earlier.
 * @param {Caption} caption
 * @param {Caption[]} captions all that are known
 */
export function momentOf(caption, captions) {
  const shownNs = caption.shownNs ?? 0;
  if (caption.phase === 0 || ![FIRST_VIEW, ENDING].includes(caption.id)) return shownNs + 1;
  const next = captions.find((other) => (other.shownNs ?? 0) > shownNs);
  return Math.min(shownNs + FIGURES_NS, next?.shownNs ?? Number.POSITIVE_INFINITY);
}

/**
 * Shown until the first caption of a scenario.
 * @param {Scenario} scenario
 * @returns {Caption}
 */
function openingOf({ name, title, about }) {
  const id = `opening-${name}`;
  const facts = { call: '', tikv: '', shownNs: 0, statement: null };
  return { id, phase: 0, text: title, details: about, ...facts };
}
