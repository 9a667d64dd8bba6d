// Earlier versions of the page. A run replays exactly only on the engine that recorded it, so a published page keeps the page of every version
// in `v/…/`, named after its engine. `cargo xtask dist` lists them in index.html.

/** @import { Store } from '../state.js' */

/**
 * Offers to open a link in the version that made it, if this site has that version.
 * @param {Store} store
 * @param {string} engine of that version
 * @param {string} link the query and the fragment
 */
export function offerVersion(store, engine, link) {
  const { versions, problem } = store.state;
  const known = document.body.dataset.versions?.split(' ') ?? [];
  if (!engine || engine === versions?.engine || !known.includes(engine)) return;
  const text = problem || 'An earlier version of ShardScope made this link. This one may differ.';
  store.set({ problem: text, earlierVersion: { problem: text, address: `v/${engine}/${link}` } });
}
