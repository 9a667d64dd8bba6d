// The Embed section of the Share sheet: an iframe snippet for this moment, and a preview of that iframe.

import { copy } from '../clipboard.js';
import { byId, fieldOf } from '../dom.js';
import { savedRunOf } from '../model/saved-run.js';
import { html, nothing, render } from '../vendor/lit-html.js';

/** @import { Store } from '../state.js' */
/** @import { Address } from './address.js' */

/** Tall enough for the headline, the cluster and playback. */
const HEIGHT = '360';

/**
 * @param {Store} store
 * @param {Address} address
 */
export function wireEmbedding(store, address) {
  const section = /** @type {HTMLDetailsElement} */ (byId('embed'));
  const content = /** @type {HTMLElement} */ (section.lastElementChild);
  section.addEventListener('toggle', async () => {
    // Closing the section removes the iframe, which would otherwise keep running.
    render(section.open ? drawSnippet(store, await frameOf(store, address)) : nothing, content);
  });
  byId('share-dialog').addEventListener('toggle', () => {
    section.open = false;
  });
}

/**
 * @param {Store} store
 * @param {Address} address
 */
async function frameOf(store, address) {
  const link = new URL(await address.linkTo(savedRunOf(store.state)));
  link.search = `?embed${link.search.replace('?', '&')}`;
  const frame = document.createElement('iframe');
  frame.src = link.href;
  frame.loading = 'lazy';
  frame.width = '100%';
  frame.height = HEIGHT;
  // No other attribute removes the border, and the Content Security Policy of many pages forbids inline styles.
  frame.setAttribute('frameborder', '0');
  frame.allow = 'fullscreen';
  frame.title = 'ShardScope';
  return frame;
}

/**
 * @param {Store} store
 * @param {HTMLIFrameElement} frame
 */
function drawSnippet(store, frame) {
  const snippet = frame.outerHTML;
  const copySnippet = async () => {
    const isCopied = await copy(snippet);
    store.set({
      notice: isCopied ? 'Snippet copied' : 'The browser does not allow this page to copy',
    });
  };
  const select = (/** @type {Event} */ event) => fieldOf(event).select();
  return html`<p>Paste this into a page. It shows this moment, as below.</p>
    <textarea readonly rows="3" aria-label="Snippet" .value=${snippet} @focus=${select}></textarea>
    <p class="row"><button type="button" class="primary" @click=${copySnippet}>Copy snippet</button></p>
    ${frame}`;
}
