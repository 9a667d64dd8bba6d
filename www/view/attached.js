// Adapts the page to real processes: hides the controls that need a simulation, and links to the simulator.

import { buttonById, byId, setText } from '../dom.js';
import { embeddedReport, hasFilm, isRecorded } from '../engine/embedded.js';
import { html, render } from '../vendor/lit-html.js';

/** The elements that need an engine, and not just a film. */
const FILMED = ['share', 'undo', 'digest', 'tab-futures', 'tab-compare', 'tab-script'];

/** The elements that need a simulation. */
const SIMULATED = [
  'course',
  'gallery',
  'share',
  'reset',
  'step-back',
  'play',
  'step-forward',
  'undo',
  'digest',
  'tab-messages',
  'tab-clients',
  'tab-futures',
  'tab-compare',
  'tab-report',
  'tab-script',
];

/** The elements to hide for a user's application, which has no scenarios and no URL that others can open. */
const SHARDED = ['course', 'gallery', 'script-save', 'script-link', 'copy-test'];

/** The title and the description of an application that is simulated, and of one that was recorded. */
const SIMULATION = [
  'your application, with the real OpenRaft, in virtual time',
  'Your own log store, state machine and requests run here with the real OpenRaft crate, on a virtual clock and a virtual network. All random choices, and the faults of the test, follow from one seed.',
];
const RECORDED = [
  'what your nodes have recorded',
  'Your nodes have recorded this while they ran. Their clocks were aligned by the messages between them. Times are in UTC. A link is drawn as cut while requests over it get no answer; they may or may not have arrived. The requests of clients are not recorded.',
];

/** Adapts the page to an application that somebody tests with the crate `openraft-simulator`. */
export function attachToApplication() {
  for (const id of SHARDED) buttonById(id).hidden = true;
  byId('embed').hidden = true;
  setText(
    byId('file-about'),
    'This page opens the file again, as long as the program of the test is the same.',
  );
  byId('assertions').closest('details')?.remove();
  const tagline = document.querySelector('.tagline');
  const [title, about] = isRecorded() ? RECORDED : SIMULATION;
  if (tagline) setText(tagline, title);
  document.title = `ShardScope: ${title}`;
  setText(byId('help-about'), about);
  if (!hasFilm()) return;
  for (const id of FILMED) buttonById(id).hidden = true;
  buttonById('tab-report').hidden = embeddedReport() === null;
  if (isRecorded()) {
    buttonById('tab-clients').hidden = true;
    const seed = byId('seed').parentElement;
    if (seed) seed.hidden = true;
  }
  document.body.classList.add('film');
}

export function attach() {
  for (const id of SIMULATED) buttonById(id).hidden = true;
  // Speed, seed and step number.
  /** @type {NodeListOf<HTMLElement>} */
  const run = document.querySelectorAll('.run > :not(:nth-child(2))');
  for (const part of run) part.hidden = true;
  const tagline = document.querySelector('.tagline');
  if (tagline) setText(tagline, 'five processes on this machine run the real OpenRaft');
  setText(
    byId('help-about'),
    'Five processes on this machine run the real OpenRaft crate, with sockets, files and real time. Crashing a node sends SIGKILL, and pausing it sends SIGSTOP. Only the four commands behind Next phase are scripted; the rest is Raft.',
  );
  const transport = /** @type {HTMLElement} */ (document.querySelector('.transport'));
  render(
    html`<p class="elsewhere"><a href="simulator/">The simulator</a><span> can go back in time.</span></p>`,
    transport,
    { renderBefore: transport.firstChild },
  );
}
