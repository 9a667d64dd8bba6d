// Where the reader is in a lesson. Places are indexes of the article's sections, and follow from the time of the run.

import { showsText } from './display.js';

/** @import { State } from '../types.d.ts' */

/** The answer to a question that the reader has passed without one. */
export const SKIPPED = -1;

/**
 * The current section: the stop that the run is at or on its way to, or a heading after that stop which the reader has
 * gone on to. -1 outside a lesson, and after a command of the reader's own.
 * @param {State} state
 */
export function placeOf({ article, commentary, view, section }) {
  const { run, isFollowed } = commentary?.lesson ?? {};
  if (!article || !view || !isFollowed) return -1;
  const stops = article.sections.map((it) => (it.run === run && it.stop ? it.stop.atNs : -1));
  const ahead = stops.findIndex((atNs) => atNs >= view.timeNs);
  const place = ahead < 0 ? stops.findLastIndex((atNs) => atNs >= 0) : ahead;
  const between = article.sections.slice(place + 1, section + 1);
  return section > place && !between.some(({ stop }) => stop) ? section : place;
}

/**
 * The section before or after the current one; -1 if there is none. Without the text, only stops count.
 * @param {State} state
 * @param {1 | -1} by
 */
export function stepOf(state, by) {
  const sections = state.article?.sections ?? [];
  const [place, first] = [placeOf(state), sections.findIndex(({ stop }) => stop)];
  const steps = sections.flatMap(({ stop, heading }, i) =>
    stop || (heading.length > 0 && i > first && showsText(state)) ? i : [],
  );
  return (by > 0 ? steps.find((i) => i > place) : steps.findLast((i) => i < place)) ?? -1;
}

/**
 * The section with the goal that the reader is working on; -1 while the text still leads there, or without a goal.
 * @param {State} state
 */
export function openGoalOf({ article, commentary }) {
  const { run, isTurn } = commentary?.lesson ?? {};
  return isTurn ? goalOf(article, run) : -1;
}

/**
 * The first section whose question is neither answered nor skipped; -1 if there is none.
 * @param {State} state
 */
export function foldOf({ article, answers }) {
  return article?.sections.findIndex(({ question }, i) => question && !(i in answers)) ?? -1;
}

/**
 * The section whose question comes before the next step; -1 if there is none. A skipped question is asked again when
 * the reader comes back to it. So is an answered one, if no text shows its answer.
 * @param {State} state
 */
export function questionOf(state) {
  const [place, next] = [placeOf(state), stepOf(state, 1)];
  const here = (state.article?.sections ?? []).flatMap(({ question }, i) =>
    question && place >= 0 && i >= place && (next < 0 || i < next) ? i : [],
  );
  const open = here.find((i) => (state.answers[i] ?? SKIPPED) === SKIPPED);
  return open ?? (next < 0 || showsText(state) ? -1 : (here[0] ?? -1));
}

/** @param {State} state */
export const isAsking = (state) => questionOf(state) >= 0;

/**
 * The last section with a question that this run has reached; -1 if there is none.
 * @param {State} state
 */
export function askedOf(state) {
  const [place, run] = [placeOf(state), state.commentary?.lesson?.run];
  const isAsked = (/** @type {import('../types.d.ts').ArticleSection} */ it) =>
    it.run === run && it.question;
  return state.article?.sections.slice(0, place + 1).findLastIndex(isAsked) ?? -1;
}

/**
 * When Play stops: at the next open question, or else at the last stop. 0 if neither lies ahead.
 * @param {State} state
 */
export function endOfPlayNs(state) {
  const { article, answers, commentary, view } = state;
  let endNs = 0;
  for (const [i, { run, stop, question }] of article?.sections.entries() ?? []) {
    if (run !== commentary?.lesson?.run || placeOf(state) < 0) continue;
    if (stop && stop.atNs > (view?.timeNs ?? 0)) endNs = stop.atNs;
    if (endNs > 0 && question && !(i in answers)) break;
  }
  return endNs;
}

/**
 * The part of the way to the next stop that the run is in; `null` after the last stop.
 * @param {State} state
 */
export function stretchOf({ article, commentary, view }) {
  const { run, isFollowed } = commentary?.lesson ?? {};
  const stops = isFollowed ? article?.sections.filter((it) => it.run === run) : [];
  let fromNs = 0;
  for (const { stop } of stops ?? []) {
    for (const [i, toNs] of stop?.spans.flat().entries() ?? []) {
      if (toNs > (view?.timeNs ?? 0)) return { fromNs, toNs, isWait: i % 2 === 0 };
      fromNs = Math.max(fromNs, toNs);
    }
  }
  return null;
}

/**
 * The section that has the goal of a run; -1 if the run has no goal.
 * @param {State['article']} article
 * @param {number | undefined} run
 */
export const goalOf = (article, run) =>
  article?.sections.findIndex((it) => it.run === run && it.goal) ?? -1;

/**
 * Whether the open lesson is a unit of the course, and not somebody's own file.
 * @param {State} state
 */
export const isOfCourse = ({ article, units }) =>
  units.some(({ name }) => name === article?.runs[0]);

/**
 * The unit of the course that is on screen, or with `by` a later one.
 * @param {State} state
 */
export function unitOf(state, by = 0) {
  const index = state.units.findIndex(({ name }) => name === state.activity.nameOf(state));
  return index < 0 ? undefined : state.units[index + by];
}

/**
 * While the reader works on a goal, the last stop of the run before this one; otherwise -1.
 * @param {State} state
 */
export function earlierRunOf(state) {
  const run = openGoalOf(state) < 0 ? 0 : (state.commentary?.lesson?.run ?? 0);
  return state.article?.sections.findLastIndex((it) => it.stop && it.run < run) ?? -1;
}
