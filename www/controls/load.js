// The sheet that changes the load: the number of clients, and where the hot keys are.

import { byId, setText } from '../dom.js';

/** @import { Session } from '../session.js' */
/** @import { HotKeys } from '../types.d.ts' */

/** @param {Session} session */
export function wireLoad(session) {
  const sheet = byId('load-sheet');
  const field = (/** @type {string} */ name) =>
    /** @type {HTMLInputElement} */ (byId(`load-${name}`));
  const [clients, keys, key] = [field('clients'), field('keys'), field('key')];
  const draw = () => {
    key.disabled = !['oneRange', 'oneKey'].includes(keys.value);
    for (const { nextElementSibling: output, disabled, value } of [clients, key])
      if (output) setText(output, disabled ? '' : value);
  };
  sheet.addEventListener('beforetoggle', async (event) => {
    if (!(event instanceof ToggleEvent) || event.newState !== 'open') return;
    const load = await session.query('currentLoad');
    [clients.value, keys.value, key.value] = [String(load.clients), load.keys, String(load.key)];
    draw();
  });
  sheet.addEventListener('toggle', () => clients.focus());
  sheet.addEventListener('input', draw);
  let changes = 0;
  sheet.addEventListener('change', async () => {
    // A held arrow key changes a slider faster than runs can start.
    changes += 1;
    const change = changes;
    await session.queue.last;
    if (change !== changes) return;
    const spread = /** @type {HotKeys} */ (keys.value);
    await session.runs.startWithLoad({
      clients: Number(clients.value),
      keys: spread,
      key: Number(key.value),
    });
  });
}
