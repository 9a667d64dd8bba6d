// Start-up: reads the address, connects the parts of the page, and starts the engine.

import { Address, SEED } from './controls/address.js';
import { CaptionSteps } from './controls/captions.js';
import { CutHandle } from './controls/cut-handle.js';
import { Dialogs } from './controls/dialogs.js';
import { wireDock } from './controls/dock.js';
import { Dragging } from './controls/dragging.js';
import { BrowserHistory } from './controls/history.js';
import { wireKeyboard, wireRoving } from './controls/keyboard.js';
import { wireLecture } from './controls/lecture.js';
import { readAddress } from './controls/links.js';
import { Next } from './controls/next.js';
import { wirePlayback } from './controls/playback.js';
import { limitRequests } from './controls/policy.js';
import { wireScript } from './controls/script.js';
import { wireTheme } from './controls/theme.js';
import { Tools } from './controls/tools.js';
import { byId, surviveTranslation } from './dom.js';
import { EngineClient } from './engine/client.js';
import { engineSource } from './engine/download.js';
import { embeddedFirstView, openSingleFile, ownSeed } from './engine/embedded.js';
import { COMMANDS, LiveClient } from './engine/live.js';
import { SPEEDS } from './engine/pacing.js';
import { sentenceOf } from './format.js';
import { whenNearWindow } from './in-view.js';
import { Loop } from './loop.js';
import { selectionFor } from './model/selection.js';
import { Session } from './session.js';
import { pageSource } from './source.js';
import { Store } from './state.js';
import { adaptToSource } from './view/attached.js';
import { drawDisplay } from './view/display.js';
import { FocusKeeper } from './view/focus.js';
import { Notices } from './view/notices.js';
import { RoleTable } from './view/roles.js';
import { Scene } from './view/scene.js';
import { Story } from './view/story.js';
import { Timeline } from './view/timeline.js';
import { Transport } from './view/transport.js';
import { ViolationAlert } from './view/violation.js';

/** @import { Part } from './types.d.ts' */

const address = new URLSearchParams(location.search);
const source = pageSource();

/** The speed in the URL, in virtual seconds per real second; 0 if the page chooses it. */
function askedSpeed() {
  const label = address.get('speed') ?? 'auto';
  if (label === 'auto') return 0;
  const speed = SPEEDS.get(label);
  if (speed === undefined)
    throw new Error(
      `There is no speed "${label}": it can be auto, ${[...SPEEDS.keys()].join(', ')}.`,
    );
  return speed;
}

/** The number of shards in the URL; 0 if the page chooses it. */
function askedShards() {
  const text = address.get('shards') ?? '0';
  const shards = Number(text);
  if (!/^\d+$/.test(text) || shards > 1024)
    throw new Error(
      `The number of shards must be from 1 to 1024, and not greater than the number of keys. It is "${text}".`,
    );
  return shards;
}

/** The known URL parameters. A recording or a scenario can follow in the fragment. */
const PARAMETERS = [
  'seed',
  'speed',
  'shards',
  'still',
  'embed',
  'lecture',
  'theme',
  'scenario',
  'script',
];

/** A notice that lists unknown URL parameters; '' if there are none. */
function describeUnknownParameters() {
  const names = [...address.keys()].filter((name) => !PARAMETERS.includes(name));
  if (names.length === 0) return '';
  const list = names.map((name) => `"${name}"`).join(', ');
  return `The address has unknown parameters: ${list}. Known ones are ${PARAMETERS.join(', ')}.`;
}

/** A WebAssembly module with a `v128` type. Only browsers with SIMD accept it. */
const SIMD = Uint8Array.of(0, 0x61, 0x73, 0x6d, 1, 0, 0, 0, 1, 5, 1, 0x60, 0, 1, 0x7b);

/** The oldest versions that support everything the page uses. The README lists them too. */
const BROWSERS = 'Chrome 123, Firefox 125, Safari 17.5, or newer';

/** A message that lists the features this browser lacks; '' if there are none. */
function describeMissingFeatures() {
  /** @type {[string, boolean][]} */
  const features = [
    ['WebAssembly with SIMD', globalThis.WebAssembly?.validate(SIMD)],
    ['workers', typeof Worker === 'function'],
    ['popovers', 'popover' in HTMLElement.prototype],
    ['the CSS function light-dark()', CSS.supports('color', 'light-dark(red, red)')],
  ];
  const missing = features.filter(([, isThere]) => !isThere).map(([name]) => name);
  return missing.length === 0
    ? ''
    : `ShardScope needs ${missing.join(', ')}, which this browser does not offer. Use ${BROWSERS}.`;
}

/**
 * Runs work that may fail, and shows the reason on the page.
 * @template T
 * @param {Store} store
 * @param {() => T | Promise<T>} work
 * @returns {Promise<T | undefined>}
 */
async function orShowProblem(store, work) {
  try {
    return await work();
  } catch (error) {
    if (!store.state.panic) store.set({ problem: sentenceOf(error) });
    return undefined;
  }
}

/** The seed to use if the URL has none. */
function firstSeed() {
  return ownSeed() || SEED;
}

/** Whether the URL names no other run than the four phases with the default seed, at their start. */
function asksForDefaultRun() {
  const namesRun = ['shards', 'scenario', 'script'].some((name) => address.has(name));
  return source.isPublic && !(namesRun || location.hash) && (address.get('seed') ?? SEED) === SEED;
}

/**
 * Starts the run that the URL asks for, or else the default one.
 * @param {Store} store
 * @param {Session} session
 * @param {Address} addressBar
 * @param {BrowserHistory} entries
 */
async function startRun(store, session, addressBar, entries) {
  if (await orShowProblem(store, () => entries.restore())) return;
  await orShowProblem(store, () => addressBar.open(new URL(location.href)));
  if (!store.state.view)
    await orShowProblem(store, () =>
      session.runs.start(address.get('seed') ?? firstSeed(), askedShards()),
    );
  if (!store.state.view) await session.runs.start(firstSeed());
}

/**
 * Loads the engine, and starts the run.
 * @param {Store} store
 * @param {Session} session
 * @param {import('./engine/client.js').Caller} client
 * @param {Address} addressBar
 * @param {Dialogs} dialogs
 * @param {BrowserHistory} entries
 */
async function load(store, session, client, addressBar, dialogs, entries) {
  const onProgress = (/** @type {number} */ percent) => {
    if (percent !== store.state.loadedPercent) store.set({ loadedPercent: percent });
  };
  const loading =
    client instanceof EngineClient
      ? client.load(engineSource(onProgress))
      : client.call('load', '');
  const first = asksForDefaultRun() && !entries.mayRestore ? embeddedFirstView() : null;
  store.set({
    loadedPercent: 0,
    ...(first && { units: first.units, allCommands: first.allCommands }),
  });
  const started = first && session.runs.startFrom(first.report, SEED);
  dialogs.load();
  const versions = await orShowProblem(store, () => loading);
  if (versions) store.set({ versions });
  if (started) await started;
  else if (versions) {
    const units = source.isPublic ? await client.call('course') : [];
    store.set({ units, allCommands: await client.call('commands') });
    await orShowProblem(store, () => startRun(store, session, addressBar, entries));
  }
  store.set({ loadedPercent: null });
  const notice = describeUnknownParameters();
  if (notice) store.set({ notice });
}

/**
 * Creates the page's back end: the engine in a worker, a film, or real processes.
 * @param {Store} store
 */
async function createClient(store) {
  if (source.kind === 'processes') return new LiveClient();
  if (!source.takesCommands) return new (await import('./engine/film-client.js')).FilmClient();
  return new EngineClient(
    (panic) => store.set({ panic, playing: false }),
    (seekingNs, report) => {
      if (report) store.receive(report);
      store.set({ seekingNs });
    },
  );
}

async function main() {
  openSingleFile();
  limitRequests(readAddress(location).file);
  surviveTranslation();
  const still = address.has('still');
  const motion = matchMedia('(prefers-reduced-motion: reduce)');
  const embedded = address.has('embed');
  const display = embedded ? 'frame' : address.has('lecture') ? 'lecture' : 'page';
  const store = new Store({ source, display, reducedMotion: motion.matches, still });
  drawDisplay(store.state);
  motion.addEventListener('change', () => store.set({ reducedMotion: motion.matches }));
  document.body.classList.toggle('still', still);
  const notices = new Notices(store, () => session.queue.cancelSeek());
  store.changed = () => notices.update(store.state);
  const live = source.kind === 'processes';
  await orShowProblem(store, () => store.set({ chosenSpeed: askedSpeed() }));
  const missing = describeMissingFeatures();
  if (missing) return store.set({ problem: missing });
  adaptToSource(source);
  if (live) store.set({ chosenSpeed: 1, allCommands: COMMANDS });

  await whenNearWindow();
  const client = await createClient(store);
  const session = new Session(store, client);
  const addressBar = new Address(store, session);
  // An embedded page always starts where its parent page says, so it restores nothing.
  const entries = new BrowserHistory(store, session, addressBar, !embedded && !still);
  const captions = new CaptionSteps(store, session);
  // People who test their application want to see its log.
  const startsOpen = !source.isSharded && matchMedia('(min-width: 1000px)').matches;
  const dock = wireDock(store, embedded, startsOpen);
  const root = byId('scene');
  const scene = new Scene(root, store, (target) => tools.toggleCrash(target));
  const tools = new Tools(store, session, scene);
  const found = new ViolationAlert(store, session, () => dock.open('events'));
  /** @type {Part[]} */
  const drawn = [
    { update: drawDisplay },
    new FocusKeeper(),
    captions,
    new Story(captions),
    found,
    scene,
    wireRoving(root),
    new CutHandle(store, session, scene),
    new Dragging(store, session, scene),
    tools,
    notices,
  ];
  /** @type {Part[]} */
  const read = [new RoleTable(store), dock, new Transport(entries), new Timeline(store, session)];
  if (source.isSimulated && source.takesCommands) read.push(wireScript(session));
  if (source.isPublic) read.push(addressBar);
  const lecture = embedded ? null : wireLecture(store);
  const loop = new Loop(store, session, client, drawn, read);
  const dialogs = new Dialogs(store, session, addressBar, entries, captions, scene, loop);
  const next = new Next(store, session, captions, entries, dialogs);
  const undo = () => entries.undo();
  wirePlayback(store, session, next, undo, () => dialogs.openGallery());
  const leave = () => {
    const explanation = /** @type {HTMLDialogElement} */ (byId('explain-dialog'));
    if (explanation.open) return explanation.close();
    if (store.state.display === 'lecture') return lecture?.toggle();
    if (store.state.view) store.set(selectionFor(store.state.view, 'none:0'));
    return undefined;
  };
  wireKeyboard(session, { captions, next, undo, tools, dock, dialogs, lecture, leave });
  // An embedded page follows its parent page's theme, not the stored one.
  wireTheme(address.get('theme') ?? (embedded ? 'auto' : null));
  if (embedded) {
    const { createFrameParts } = await import('./controls/frame.js');
    read.push(...createFrameParts(store, session, next, addressBar, address.get('embed') ?? ''));
  }
  Object.assign(globalThis, { shardscopeFrameStats: () => loop.statistics() });

  if (client instanceof LiveClient) await orShowProblem(store, () => session.runs.start(''));
  else await load(store, session, client, addressBar, dialogs, entries);
  performance.mark('ready');
  await dialogs.load();
  // A hidden tab gets no animation frames, but the page must be drawn before it reports that it
  // is ready.
  loop.frame(performance.now());
  document.body.dataset.ready = String(
    store.state.view !== null && (live || store.state.versions !== null),
  );
  return undefined;
}

main();
