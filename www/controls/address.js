// Opens the run that the page's URL asks for, and keeps the URL in sync with the run on screen. The URL holds the seed,
// and a scenario or a link to a moment for as long as the page shows it. Other parameters are left alone.

import { SPEEDS } from '../engine/pacing.js';
import { savedRunOf } from '../model/saved-run.js';
import { describeBookmark, openingOf, pack, readAddress, unpackRecording } from './links.js';
import { offerVersion } from './versions.js';

/** @import { Session } from '../session.js' */
/** @import { Store } from '../state.js' */
/** @import { SavedRun, State } from '../types.d.ts' */

/** The parameters that control how this page looks when it is embedded. */
const ONLY_EMBEDDED = ['embed', 'theme', 'still'];

/** The default seed. */
export const SEED = '7';

export class Address {
  /**
   * @param {Store} store
   * @param {Session} session
   */
  constructor(store, session) {
    this.store = store;
    this.session = session;
    /** A link to the moment on screen. */
    this.link = { moment: '', hash: '' };
    /** The number of entries of the browser's history that are being opened. The URL is theirs meanwhile. */
    this.changes = 0;
  }

  /**
   * Opens the run and the moment named in a URL's fragment, if any.
   * @param {{ hash: string, search: string }} address
   * @throws {Error} with a message for the user, if it cannot be opened; nothing has changed then
   */
  async open(address) {
    const { store, session } = this;
    const { recording, scenario, script, file, ...link } = readAddress(address);
    const opening = openingOf(address.hash);
    /** The engine that made the link, if the run may differ here. */
    let { engine } = link;
    const { runId } = store.state;
    const query = new URLSearchParams(address.search);
    const [seed, shards] = [query.get('seed') ?? SEED, Number(query.get('shards'))];
    if (recording) {
      const text = await unpackRecording(recording);
      engine = await session.runs.openRecording(text, opening.at && opening);
    } else if (script || file) {
      const { openLinkedScript } = await import('./script-links.js');
      await openLinkedScript(session, script, file, { seed, shards, opening });
    } else if (scenario) await session.runs.startScenario(scenario, { seed, opening });
    else if (opening.at || store.state.view) await session.runs.start(seed, shards, opening);
    if (store.state.runId === runId || !(recording || opening.at)) return;
    this.#show(address.hash);
    offerVersion(store, engine, address.search + address.hash);
  }

  /**
   * Pauses, and puts a link to this moment in the address bar until the page moves on.
   * @returns {Promise<string>} the link
   */
  async showNow() {
    const link = await this.linkTo(await this.session.runs.save(), []);
    this.#show(new URL(link).hash);
    return link;
  }

  /**
   * A link to the run on screen. If a name reproduces the run, the link has that name instead of its text: it is short,
   * and still fits a lesson that has been revised.
   * @param {SavedRun | null} run
   * @param {string[]} [without] the parameters of this page that it does not have
   */
  async linkTo(run, without = ONLY_EMBEDDED) {
    const { state } = this.store;
    const search = new URLSearchParams(location.search);
    for (const name of without) search.delete(name);
    const [query = '', start = ''] = addressOf(state, search.size ? `?${search}` : '').split('#');
    const hasName = run?.isUnchanged && run.startOptions?.script === '';
    const fragment = hasName
      ? `${start || 'phases'}&${describeBookmark(run.bookmark)}&v=${state.versions?.engine}`
      : await pack(await this.session.runs.sharedText(run));
    return `${pageAddress()}${query}#${fragment}`;
  }

  /** A link to the start of the run; '' if no address reproduces it. */
  linkToStart() {
    const { state } = this.store;
    return state.startOptions ? pageAddress() + addressOf(state, location.search) : '';
  }

  /** @param {string} hash */
  #show(hash) {
    this.link = { moment: momentOf(this.store.state), hash };
    history.replaceState(history.state, '', hash);
  }

  /** @param {State} state */
  update(state) {
    if (!state.view || state.isOpening || this.changes > 0) return;
    if (this.link.hash && this.link.moment !== momentOf(state)) this.link.hash = '';
    const { hash } = this.link;
    const shown = hash ? location.search + hash : addressOf(state, location.search);
    if (shown === location.search + location.hash) return;
    try {
      history.replaceState(history.state, '', location.pathname + shown);
    } catch {
      // Some browsers refuse this for a local file, or in a frame.
    }
  }
}

export const pageAddress = () => location.href.split(/[?#]/, 1).join();

/**
 * Changes whenever a link would.
 * @param {State} state
 */
function momentOf(state) {
  const branch = state.branches.find(({ current }) => current)?.id;
  return JSON.stringify([state.runId, branch, savedRunOf(state)?.bookmark]);
}

/**
 * The query and fragment that reproduce this run. For a run from a file, a script or a replay, they hold only the seed.
 * @param {State} state
 * @param {string} search the query so far
 */
function addressOf({ view, startOptions, chosenSpeed }, search) {
  const query = new URLSearchParams(search);
  const { scenario = '', shards = 0, script = '' } = startOptions ?? {};
  const correct = (/** @type {string} */ name, /** @type {string} */ value, normal = '') => {
    if ((query.get(name) ?? normal) === value) return;
    if (value === normal) query.delete(name);
    else query.set(name, value);
  };
  correct('seed', view?.seed ?? SEED, SEED);
  correct('shards', String(shards), '0');
  const speed = [...SPEEDS].find(([, value]) => value === chosenSpeed)?.[0] ?? 'auto';
  if (query.has('speed')) correct('speed', speed, 'auto');
  const isInQuery = query.get('scenario') === scenario;
  if (!isInQuery) query.delete('scenario');
  const isFile = script.startsWith('?');
  correct('script', isFile ? script.slice(1) : '');
  // If no parameter changed, keep the query as the user wrote it.
  const isRight = String(query) === String(new URLSearchParams(search));
  const corrected = isRight ? search : query.size > 0 ? `?${query}` : '';
  if (script && !isFile) return `${corrected}#script=${script}`;
  return corrected + (scenario && !isInQuery ? `#scenario=${scenario}` : '');
}
