// Messages from the worker to the page. Used by everything that runs in the worker.

/** @import { FromWorker } from '../types.d.ts' */

/** @param {FromWorker} message */
export function send(message) {
  postMessage(message);
}

const { port1, port2 } = new MessageChannel();
/** @type {(() => void)[]} */
const waiting = [];
port1.onmessage = () => waiting.shift()?.();

/**
 * Yields to the event loop, so that the worker handles pending messages during long
 * work.
 * @returns {Promise<void>}
 */
export function yieldToMessages() {
  return new Promise((resolve) => {
    waiting.push(resolve);
    port2.postMessage(0);
  });
}
