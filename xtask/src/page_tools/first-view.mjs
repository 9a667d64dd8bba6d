// Runs the page's own worker code, and prints the first view of the default run as JSON.
// `node first-view.mjs FOLDER` takes the engine from the published page in that folder.

import { readFileSync } from 'node:fs';
import { join } from 'node:path';

import { SEED } from '../../../www/controls/address.js';
import { EngineHost } from '../../../www/engine/host.js';

const read = (/** @type {string} */ name) => readFileSync(join(process.argv[2] ?? '', 'pkg', name));
const host = new EngineHost();
await host.load({
  bindings: `data:text/javascript;base64,${read('shardscope_web.js').toString('base64')}`,
  module: await WebAssembly.compile(read('shardscope_web_bg.wasm')),
});
const [units, allCommands] = [await host.answer('course', []), await host.answer('commands', [])];
// The page needs neither the list of events nor the run's text before the engine has taken over.
const { saved: _, ...report } = await host.start(SEED, null, null, { at: null });
const first = { units, allCommands, report: { ...report, events: [] } };
// The worker's message port would keep node running.
process.stdout.write(JSON.stringify(first), () => process.exit());
