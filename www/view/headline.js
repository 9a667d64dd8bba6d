// The captions of the run, and which one is the headline. The engine provides their text.

import { FIGURES_NS } from '../engine/stops.js';

/** @import { Caption, Scenario, State } from '../types.d.ts' */

/** The caption that the page opens with, and the last one of the four phases. */
export const [FIRST_VIEW, ENDING] = ['hot', 'won-back'];

/** The captions that are about log entries. While one of them is the headline, each replica shows the end of its log. */
const ABOUT_LOGS = [
  'commit',
  'propose-split',
  'split-lost',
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
 * The captions whose events have happened. Each describes its own moment, and the last one is the headline.
 * @param {Pick<State, 'view' | 'commentary'>} state
 * @returns {Caption[]}
 */
export function shownCaptions({ view, commentary }) {
  const own = view?.captions.filter(({ shownNs }) => shownNs !== null) ?? [];
  own.sort((a, b) => (a.shownNs ?? 0) - (b.shownNs ?? 0));
  const { steps = [], hasHeadline = false } = commentary ?? {};
  return hasHeadline ? [...own, ...steps] : [...steps, ...own];
}

/**
 * The shown captions; before the first one, the title of a scenario.
 * @param {State} state
 */
export function captionsOf(state) {
  const shown = shownCaptions(state);
  return shown.length === 0 && state.view?.scenario ? [openingOf(state.view.scenario)] : shown;
}

/**
 * The engine's statement about the present, even if a step is the headline.
 * @param {State} state
 */
export function statementOf({ view }) {
  return shownCaptions({ view, commentary: null }).at(-1)?.statement;
}

/**
 * Whether a node is back after a fault, but still lacks entries.
 * @param {State} state
 */
export function isCatchingUp(state) {
  const statement = statementOf(state);
  return statement?.kind === 'over' && statement.isBehind;
}

/**
 * The caption that is the headline: the newest, unless the user went back to an earlier one and nothing new has happened since.
 * @param {State} state
 */
export function headlineOf(state) {
  const captions = captionsOf(state);
  const [{ id, newestId }, newest] = [state.caption, captions.at(-1)];
  return captions.find((caption) => caption.id === id && newest?.id === newestId) ?? newest;
}

/**
 * The kind of step that the headline describes; '' if it is no such stop.
 * @param {State} state
 */
export function stopOf(state) {
  const headline = headlineOf(state);
  return headline && isStop(headline) ? (headline.topic ?? headline.id) : '';
}

/**
 * Whether a caption describes one moment: a step of the four phases, of the merge scenario or of the narrator.
 * @param {Caption} caption
 */
export function isStop({ id, phase, topic, statement }) {
  return (phase > 0 || topic !== undefined || id.startsWith('merge-')) && !statement;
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
 * second after their phase, to show the figures of that second, or just before the next caption if that is earlier.
 * @param {Caption} caption
 * @param {Caption[]} captions all that are known
 */
export function momentOf(caption, captions) {
  const shownNs = caption.shownNs ?? 0;
  if (caption.phase === 0 || ![FIRST_VIEW, ENDING].includes(caption.id)) return shownNs + 1;
  const next = captions.find((other) => (other.shownNs ?? 0) > shownNs);
  // The next caption may be that of a command at the very end of that second.
  return Math.min(shownNs + FIGURES_NS, (next?.shownNs ?? Number.POSITIVE_INFINITY) - 1);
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
