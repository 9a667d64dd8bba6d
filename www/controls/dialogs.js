// Opens the dialogs. Their code, and that of the panels, is in details.js. It is loaded while the engine prepares the first run, or earlier if a
// click needs it.

import { buttonById, byId } from '../dom.js';
import { ONLY_SIMULATED } from '../engine/live.js';
import { sentenceOf } from '../format.js';

/** @import { createDetails } from '../details.js' */
/** @import { Loop } from '../loop.js' */
/** @import { Session } from '../session.js' */
/** @import { Store } from '../state.js' */
/** @import { Scene } from '../view/scene.js' */
/** @import { Address } from './address.js' */
/** @import { CaptionSteps } from './captions.js' */
/** @import { BrowserHistory } from './history.js' */

const NOT_LOADED = 'This part of the page could not be loaded: check the network, and try again.';

/** @typedef {NonNullable<ReturnType<typeof createDetails>['dialogs']>} LoadedDialogs */

export class Dialogs {
  /**
   * @param {Store} store
   * @param {Session} session
   * @param {Address} address
   * @param {BrowserHistory} history
   * @param {CaptionSteps} captions
   * @param {Scene} scene
   * @param {Loop} loop gets the panels
   */
  constructor(store, session, address, history, captions, scene, loop) {
    this.store = store;
    this.session = session;
    this.address = address;
    this.history = history;
    this.captions = captions;
    this.scene = scene;
    this.loop = loop;
    /** @type {Promise<LoadedDialogs | null | undefined> | null} */
    this.loaded = null;
    buttonById('share').addEventListener('click', () => this.#open(({ share }) => share.open()));
    buttonById('gallery').addEventListener('click', () => this.openGallery());
    buttonById('course').addEventListener('click', () =>
      this.#open(({ course }) => course?.open()),
    );
    buttonById('digest').addEventListener('click', () =>
      this.#open(({ share }) => share.copyDigest()),
    );
    const openFile = (/** @type {FileList | null | undefined} */ list) => {
      const all = [...(list ?? [])];
      if (all.length > 0) this.#open(({ files }) => files.open(all));
    };
    const input = /** @type {HTMLInputElement} */ (byId('open-file'));
    input.addEventListener('change', () => {
      openFile(input.files);
      // So that the same file can be chosen again.
      input.value = '';
    });
    addEventListener('dragover', (event) => event.preventDefault());
    addEventListener('drop', (event) => {
      event.preventDefault();
      openFile(event.dataTransfer?.files);
    });
  }

  async openHelp() {
    await this.load();
    /** @type {HTMLDialogElement} */ (byId('help-dialog')).showModal();
  }

  /** Lets the course tick the unit on screen, which may be gone by the next frame. */
  noteProgress() {
    const state = { ...this.store.state };
    this.load().then((dialogs) => dialogs?.course?.note(state));
  }

  openGallery() {
    return this.#open(({ gallery }) => gallery.open());
  }

  /** @param {(dialogs: LoadedDialogs) => unknown} open */
  async #open(open) {
    const dialogs = await this.load();
    try {
      if (!dialogs) throw new Error(dialogs === null ? ONLY_SIMULATED : NOT_LOADED);
      await open(dialogs);
    } catch (error) {
      this.store.set({ problem: sentenceOf(error) });
    }
  }

  /** Loads details.js once. Returns `undefined` if that fails; the next call then tries again. */
  load() {
    this.loaded ??= this.#createDetails().catch(() => {
      this.loaded = null;
      return undefined;
    });
    return this.loaded;
  }

  async #createDetails() {
    const { createDetails } = await import('../details.js');
    const { store, session, address, history, captions, scene } = this;
    const { story, parts, dialogs } = createDetails(
      store,
      session,
      address,
      history,
      captions,
      scene,
    );
    this.loop.scene.push(...story);
    this.loop.panels.push(...parts);
    // Draws whatever the user opened during loading.
    this.store.set({});
    return dialogs;
  }
}
