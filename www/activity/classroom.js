// The classroom: a small cluster in which nothing happens unless the reader makes it happen.

import { letTimePass } from './run.js';
import { SCENARIO } from './scenario.js';

/** @type {import('../types.d.ts').ReaderActivity} */
export const CLASSROOM = {
  ...SCENARIO,
  kind: 'classroom',
  nameOf: () => 'classroom',
  tools: (state) => ({ ...SCENARIO.tools(state), setLogs: true }),
  next: (state) => (SCENARIO.tools(state).byHand ? letTimePass(state) : SCENARIO.next(state)),
};
