// The entry point of the engine's worker. It answers the calls of client.js one at a time, and adds keyframes while it
// is idle.

import { sentenceOf } from '../format.js';
import { EngineHost } from './host.js';
import { send } from './messages.js';

/** @import { ToWorker } from '../types.d.ts' */

/** Wall time without a call after which the page counts as idle. */
const IDLE_MS = 250;

const host = new EngineHost();
/** The end of the queue of calls. */
let queue = Promise.resolve();
/** The number of messages so far. */
let messages = 0;
let idleTimer = 0;

addEventListener('message', (/** @type {MessageEvent<ToWorker>} */ { data }) => {
  messages += 1;
  clearTimeout(idleTimer);
  // A cancellation does not wait for the calls in the queue.
  if (data.type === 'cancel') host.cancelSeek();
  else queue = queue.then(() => answer(data));
});

/** @param {Extract<ToWorker, { type: 'call' }>} call */
async function answer({ id, name, args }) {
  try {
    const value = await host.guard(() => host.answer(name, args));
    send({ type: 'answer', id, value });
    clearTimeout(idleTimer);
    idleTimer = setTimeout(whenIdle, IDLE_MS);
  } catch (error) {
    send({ type: 'answer', id, error: sentenceOf(error) });
  }
}

function whenIdle() {
  const now = messages;
  // A panic has been reported already.
  const work = () => host.guard(() => host.fillGaps(() => messages !== now)).catch(() => {});
  queue = queue.then(work);
}
