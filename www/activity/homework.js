// A homework: exercises and questions whose answers the student hands in.

import { aboutDetour, EXERCISE, hasNoMoves, nextInTasks } from './exercise.js';

/** @type {import('../types.d.ts').ReaderActivity} */
export const HOMEWORK = {
  ...EXERCISE,
  kind: 'homework',
  handsIn: true,
  isComplete: ({ isWorkDone }) => isWorkDone,
  aboutLink: (state) => ({
    text: `${aboutDetour(state)}It has ${hasNoMoves(state) ? 'neither your name nor' : 'your moves in this exercise, but not'} your answers. To hand in your work, use “Hand in” at the end of the text.`,
    offersStart: true,
  }),
  tools: (state) => ({ ...EXERCISE.tools(state), ask: false, takeOver: false }),
  next: (state) => nextInTasks(state, { type: 'handIn', label: 'Hand in', about: '' }),
};
