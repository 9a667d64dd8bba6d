// The Share sheet, which copies a link to this moment. files.js handles the rest of the
// sheet.

import { copy } from '../clipboard.js';
import { byId, fieldOf } from '../dom.js';
import { html, nothing, render } from '../vendor/lit-html.js';

/** @import { Address } from './address.js' */
/** @import { Store } from '../state.js' */

/** Most browsers deny clipboard access in a frame. */
const NOT_COPIED = 'The browser does not allow this page to copy';

/**
 * @param {Store} store
 * @param {import('../session.js').Session} session
 * @param {Address} address
 * @param {import('./captions.js').CaptionSteps} captions
 */
export function createShareSheet(store, session, address, captions) {
  return {
    async open() {
      // A move between sentences would go on behind the sheet.
      captions.cancel();
      if (!store.state.source.isPublic) {
        const name = `seed-${store.state.view?.seed}.html`;
        render(
          html`<a href="run.html" download=${name}>Save the run as a page</a>: it opens in any browser, and shows what happened so far.`,
          byId('share-link'),
        );
        byId('share-dialog').showPopover();
        await session.playback.pause();
        return;
      }
      const made = captions.lastMove.then(() => address.showNow());
      const isCopied = await copy(made);
      const link = await made;
      const notice = isCopied
        ? `Link copied${store.state.detour ? '' : ': it opens this run, at this moment'}`
        : NOT_COPIED;
      const select = (/** @type {Event} */ event) => fieldOf(event).select();
      // In a frame, there is no address bar with the link.
      const field = html`<input class="link-field" readonly aria-label="Link" .value=${link} @focus=${select} />`;
      const { text, offersStart } = store.state.activity.aboutLink(store.state);
      const start = offersStart && address.linkToStart();
      const forOthers = html` To let others begin from the start, copy <a href=${start}>this link</a> instead.`;
      render(
        [`${notice}. `, isCopied ? nothing : field, text, start ? forOthers : nothing],
        byId('share-link'),
      );
      byId('share-dialog').showPopover();
      store.set({ notice });
    },
    async copyDigest() {
      const isCopied = await copy(store.state.view?.digest ?? '');
      store.set({ notice: isCopied ? 'Digest copied' : NOT_COPIED });
    },
  };
}
