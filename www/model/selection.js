// Creates selections from short names such as `replica:7`, which the scene, the tables and links use, and describes them.

import { nodeName } from '../format.js';

/** @import { Selection, State, View } from '../types.d.ts' */

/**
 * The selection with a name such as `replica:7`, `link:1-4`, `place:2-5`, or `shard:1-30` with one of its keys. Selecting a shard or a replica also shows its log.
 * @param {View} view
 * @param {string} pick
 * @returns {Partial<State>}
 */
export function selectionFor(view, pick) {
  const [word = '', ids = ''] = pick.split(':');
  const kind = /** @type {Selection['kind']} */ (word);
  const [id = 0, node = 0] = ids.split('-').map(Number);
  if (kind === 'none') return { selection: { kind, id: 0, node: 0 } };
  if (kind === 'node') return { selection: { kind, id, node: id } };
  if (kind === 'placement') return { selection: { kind, id, node: 0 } };
  if (kind === 'link') return { selection: { kind, id: node, node: id } };
  if (kind === 'shard') {
    const shard = view.shards.find((s) => s.id === id);
    const key = node || (shard ? shard.first + Math.floor((shard.last - shard.first + 1) / 2) : 0);
    return { selection: { kind, id, node: shard?.leader ?? 0, key }, logShard: id };
  }
  if (kind === 'place') {
    const here = view.replicas.find((r) => r.shard === id && r.node === node);
    if (here && here.role !== 'tombstone')
      return { selection: { kind: 'replica', id: here.id, node }, logShard: id };
    return { selection: { kind, id, node }, logShard: id };
  }
  const replica = kind === 'replica' ? view.replicas.find((r) => r.id === id) : undefined;
  if (!replica) return { selection: { kind, id, node: 0 } };
  return { selection: { kind, id, node: replica.node }, logShard: replica.shard };
}

/**
 * The name from which `selectionFor` makes this selection; `null` for none.
 * @param {Selection} selection
 */
export function pickOf({ kind, id, node, key }) {
  if (kind === 'none') return null;
  if (kind === 'link') return `link:${node}-${id}`;
  if (kind === 'shard') return `shard:${id}-${key ?? 0}`;
  return kind === 'place' ? `place:${id}-${node}` : `${kind}:${id}`;
}

/**
 * Carries a selection over to a newer view, in which a replica may have been created at the selected place, or deleted.
 * @param {View} before
 * @param {View} now
 * @param {Selection} selection
 */
export function updatedSelection(before, now, selection) {
  const { kind, id, node } = selection;
  const [was, is] = [before, now].map(({ replicas }) => replicas.find((r) => r.id === id)?.role);
  const isDeleted = !is || (is === 'tombstone' && was !== is);
  const isStill = kind === 'replica' ? !isDeleted : kind !== 'place';
  const shard = isStill ? 0 : shardOf(before, selection);
  return (shard && selectionFor(now, `place:${shard}-${node}`).selection) || selection;
}

/**
 * The shard of a selection; 0 for none.
 * @param {View} view
 * @param {Selection} selection
 */
export function shardOf(view, { kind, id }) {
  if (kind === 'shard' || kind === 'place') return id;
  if (kind === 'replica') return view.replicas.find((r) => r.id === id)?.shard ?? 0;
  if (kind === 'message') return view.messages.find((m) => m.id === id)?.shard ?? 0;
  return 0;
}

/**
 * The name of a shard, or its id if the view does not contain it because it sleeps or was deleted.
 * @param {View} view
 * @param {number | null} id
 */
export function shardName(view, id) {
  // The view omits shards that were merged away, and sleeping shards in a large cluster.
  return view.shards.find((shard) => shard.id === id)?.name ?? `shard_${shardLetter(id)}`;
}

/**
 * What distinguishes a shard's name from the others.
 * @param {number | null} id
 */
export function shardLetter(id) {
  return id && id <= 26 ? (id + 9).toString(36) : String(id);
}

/**
 * The node at one end of a message; 0 for a client or placement.
 * @param {Pick<View, 'nodes'>} view
 * @param {View['messages'][number]['from']} end
 */
export function nodeAtEnd({ nodes }, end) {
  return nodes.find(({ id }) => end === `n${id}`)?.id ?? 0;
}

/**
 * The name of a selection on the page.
 * @param {View} view
 * @param {Selection} selection
 */
export function nameOf(view, { kind, id, node }) {
  const shard = shardName(view, shardOf(view, { kind, id, node }));
  if (kind === 'none') return '';
  if (kind === 'node') return nodeName(id);
  if (kind === 'placement') return 'placement';
  if (kind === 'link') return `${nodeName(node)} → ${nodeName(id)}`;
  if (kind === 'place' || kind === 'replica') return `${shard} on ${nodeName(node)}`;
  if (kind === 'client') return `client ${id}`;
  return kind === 'message' ? 'message' : shard;
}
