// Adapts the page to its source: hides the controls that the source lacks, and says what is running.

import { byId, setText } from '../dom.js';
import { embeddedReport } from '../engine/embedded.js';
import { html, render } from '../vendor/lit-html.js';

/** @import { PageSource } from '../types.d.ts' */

/** A user's application has no scenarios, and no URL that others can open. */
const OF_ENGINE = 'course gallery script-save script-link copy-test embed deviations';
/** These need to run the cluster again. */
const OF_REPLAYS = 'share undo digest tab-futures tab-compare tab-script';

const SIMULATION = {
  title: 'your application, with the real OpenRaft, in virtual time',
  about:
    'Your own log store, state machine and requests run here with the real OpenRaft crate, on a virtual clock and a virtual network. All random choices, and the faults of the test, follow from one seed.',
};

/**
 * For each source but the engine: its title, its description in the help, and the ids of the elements that it lacks.
 * @type {Record<Exclude<PageSource['kind'], 'engine'>, { title: string, about: string, lacks: string }>}
 */
const PAGES = {
  application: { ...SIMULATION, lacks: OF_ENGINE },
  film: { ...SIMULATION, lacks: `${OF_ENGINE} ${OF_REPLAYS}` },
  recording: {
    title: 'what your nodes have recorded',
    about:
      'Your nodes have recorded this while they ran. Their clocks were aligned by the messages between them. Times are in UTC. A link is drawn as cut while requests over it get no answer; they may or may not have arrived. The requests of clients are not recorded.',
    lacks: `${OF_ENGINE} ${OF_REPLAYS} tab-clients position`,
  },
  processes: {
    title: 'five processes on this machine run the real OpenRaft',
    about:
      'Five processes on this machine run the real OpenRaft crate, with sockets, files and real time. Crashing a node sends SIGKILL, and pausing it sends SIGSTOP. Only the four commands behind Next phase are scripted; the rest is Raft.',
    lacks: `${OF_REPLAYS} course gallery reset step-back play step-forward tab-messages tab-clients tab-report speed-field position`,
  },
};

/** @param {PageSource} source */
export function adaptToSource({ kind, takesCommands }) {
  if (kind === 'engine') return;
  const { title, about, lacks } = PAGES[kind];
  for (const id of lacks.split(' ')) byId(id).hidden = true;
  setText(byId('tagline'), title);
  document.title = `ShardScope: ${title}`;
  setText(byId('help-about'), about);
  setText(
    byId('file-about'),
    'This page opens the file again, as long as the program of the test is the same.',
  );
  byId('assertions').closest('details')?.remove();
  document.body.classList.toggle('film', !takesCommands);
  if (!takesCommands) byId('tab-report').hidden = embeddedReport() === null;
  if (kind !== 'processes') return;
  const transport = /** @type {HTMLElement} */ (document.querySelector('.transport'));
  render(
    html`<p class="elsewhere"><a href="simulator/">The simulator</a><span> can go back in time.</span></p>`,
    transport,
    { renderBefore: transport.firstChild },
  );
}
