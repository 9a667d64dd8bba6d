// The commands that heal faults which can keep a phase from completing.

/** @import { ActiveFault, Command, Commentary, View } from '../types.d.ts' */

/** @typedef {{ about: string, command: Command, isAwaited: boolean }} Remedy `isAwaited` if the running phase cannot end without it */

/**
 * One remedy for each such fault. Slow and lossy links delay a phase, but do not stop it.
 * @param {View} view
 * @param {Commentary | null} commentary
 * @returns {Remedy[]}
 */
export function remediesFor({ faults, phase, shards }, commentary) {
  // Real processes have no commentary, and their phases wait for every node.
  const needed = commentary
    ? [commentary.awaitedNode]
    : [...shards.flatMap(({ voters }) => voters), ...(phase.next?.nodes ?? [])];
  // The nodes of an unavailable shard come first.
  const urgent = shards.flatMap((shard) =>
    shard.availability === 'unavailable' ? shard.voters : [],
  );
  const rankOf = (/** @type {ActiveFault} */ { node, shard }) =>
    shard !== null ? 2 : Number(!urgent.includes(node ?? 0));
  const inOrder = faults.toSorted((a, b) => rankOf(a) - rankOf(b));
  return inOrder.flatMap(({ node, effects, remedy }) => {
    // The first phase does not need placement.
    const isAwaited =
      node === null
        ? effects.includes('blocksPlacement') && phase.running > 1
        : effects.includes('stopsTasks') && needed.includes(node);
    return remedy ? [{ about: remedy[0], command: remedy[1], isAwaited }] : [];
  });
}
