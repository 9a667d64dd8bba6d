// Chooses what the reader is doing. This is the only place that tells the activities apart.

import { CLASSROOM } from './classroom.js';
import { EXERCISE } from './exercise.js';
import { FILM, failureAfterNow } from './film.js';
import { HOMEWORK } from './homework.js';
import { LESSON } from './lesson.js';
import { PHASES } from './phases.js';
import { SCENARIO } from './scenario.js';

/** @import { ReaderActivity, State } from '../types.d.ts' */

/**
 * @param {State} state
 * @returns {ReaderActivity}
 */
export function chooseActivity(state) {
  const { source, article, view, detour } = state;
  if (!source.takesCommands || (!source.isSharded && failureAfterNow(state))) return FILM;
  if (article?.homework) return HOMEWORK;
  // The copy that a detour shows may have no text.
  if (detour || article?.sections.some(({ goal }) => goal)) return EXERCISE;
  if (article) return LESSON;
  if (view?.scenario) return view.scenario.name === 'classroom' ? CLASSROOM : SCENARIO;
  return PHASES;
}
