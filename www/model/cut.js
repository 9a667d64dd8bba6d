// The next phase, and where it will cut the keys.

/** @import { State } from '../types.d.ts' */

/**
 * The next phase; `null` if there is none, or if its shard is already split. The phases of real processes cannot
 * continue after a move by hand either.
 * @param {State} state
 */
export function nextPhaseOf({ view, commentary }) {
  const next = view?.phase.next ?? null;
  const shard = next && view?.shards.find(({ id }) => id === next.shard);
  if (!next || !shard) return next;
  const isDone =
    next.key === null
      ? !commentary && shard.voters.every((node) => next.nodes.includes(node))
      : shard.last < next.key;
  return isDone ? null : next;
}

/**
 * The key at the handle of the cut; `null` if the handle is hidden.
 * @param {State} state
 */
export function handleKeyOf(state) {
  const { view, selection, commentary, cutKey } = state;
  const selected = view?.shards.find(({ id }) => selection.kind === 'shard' && id === selection.id);
  if (selected) return selection.key ?? selected.first;
  const [first] = view?.shards ?? [];
  if (state.activity.stage(state).isBuilding && first)
    return cutKey ?? Math.ceil((first.first + first.last) / 2);
  const planned =
    commentary && view?.phase.running === 0 ? (nextPhaseOf(state)?.key ?? null) : null;
  return planned === null ? null : (cutKey ?? planned);
}

/**
 * The key at which the user wants the next phase to split; `null` if it does not split, or at its own key.
 * @param {State} state
 */
export function ownCutOf(state) {
  const [planned = null, handle] = [nextPhaseOf(state)?.key, handleKeyOf(state)];
  if (planned === null || handle === null || !state.commentary) return null;
  // The first key must stay in the old shard.
  const key = Math.max(handle, (state.view?.keySpace.first ?? 0) + 1);
  return key === planned ? null : key;
}
