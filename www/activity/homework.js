// A homework: exercises and questions whose answers the student hands in.

import { EXERCISE, nextInTasks } from './exercise.js';

/** @type {import('../types.d.ts').ReaderActivity} */
export const HOMEWORK = {
  ...EXERCISE,
  kind: 'homework',
  needsText: true,
  handsIn: true,
  isComplete: ({ article, commentary, hasReadOn }) =>
    commentary?.lesson?.run === (article?.runs.length ?? 0) - 1 && hasReadOn,
  aboutLink: ({ saved }) => ({
    text: `It has ${saved?.isUnchanged ? 'neither your name nor' : 'your moves in this exercise, but not'} your answers. To hand in your work, use “Hand in” at the end of the text.`,
    offersStart: true,
  }),
  tools: (state) => ({ ...EXERCISE.tools(state), ask: false, takeOver: false }),
  next: (state) => nextInTasks(state, { type: 'handIn', label: 'Hand in', about: '' }),
};
