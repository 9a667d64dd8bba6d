// The commands that heal faults which can keep a phase from completing.

/** @import { Command, Commentary, View } from '../types.d.ts' */

/** @typedef {{ about: string, command: Command, isAwaited: boolean }} Remedy `isAwaited` if the running phase cannot end without it */

/**
 * One remedy for each such fault. Slow and lossy links delay a phase, but do not stop it.
 * @param {View} view
 * @param {Commentary | null} commentary
 * @returns {Remedy[]}
 */
export function remediesFor({ nodes, links, replicas, placementDown, phase, shards }, commentary) {
  // Real processes have no commentary, and their phases wait for every node.
  const needed = commentary
    ? [commentary.awaitedNode]
    : [...shards.flatMap(({ voters }) => voters), ...(phase.next?.nodes ?? [])];
  /** @type {Remedy[]} */
  const remedies = [];
  // The nodes of an unavailable shard come first.
  const urgent = shards.flatMap((shard) =>
    shard.availability === 'unavailable' ? shard.voters : [],
  );
  const inOrder = nodes.toSorted(
    (a, b) => Number(urgent.includes(b.id)) - Number(urgent.includes(a.id)),
  );
  for (const { id: node, name, status, diskHeld, diskFull, noPlacement, noClients } of inOrder) {
    const add = (/** @type {string} */ about, /** @type {Command} */ command, isAwaited = false) =>
      remedies.push({ about, command, isAwaited });
    if (status === 'down') add(`Restart ${name}`, { type: 'restart', node }, needed.includes(node));
    if (status === 'paused') add(`Resume ${name}`, { type: 'resume', node }, needed.includes(node));
    if (diskHeld) add(`Release ${name}’s disk`, { type: 'release_disk', node });
    if (diskFull) add(`Free ${name}’s disk`, { type: 'free_disk', node });
    if (noPlacement || noClients) {
      const to = noPlacement ? 'placement' : 'clients';
      add(`Connect ${name} to ${to}`, { type: 'reconnect', node, to });
    }
  }
  if (links.some(({ cut, held }) => cut || held))
    remedies.push({ about: 'Heal the links', command: { type: 'heal' }, isAwaited: false });
  if (placementDown) {
    const command = /** @type {const} */ ({ type: 'restart_placement' });
    remedies.push({ about: 'Restart placement', command, isAwaited: phase.running > 1 });
  }
  for (const { node, shard, applyHeld } of replicas) {
    if (!applyHeld) continue;
    const about = `Let n${node} apply entries`;
    remedies.push({ about, command: { type: 'release_apply', node, shard }, isAwaited: false });
  }
  return remedies;
}
