// Where a replica or a crown can go, and the command that takes it there. The engine still refuses what is impossible
// for a rarer reason.

import { nodeName } from '../format.js';

/** @import { Command, Piece, SceneDetails, Shard, State } from '../types.d.ts' */

/**
 * A command, with a short label and a sentence. Without a command, these name the obstacle.
 * @typedef {{ command: Command | null, label: string, text: string }} Move
 */

/**
 * The nodes that a shard will have. A new command must build on these, or it would take back a move that is under way.
 * @param {Shard | undefined} shard
 * @param {SceneDetails | null} details
 * @returns {{ voters: number[], learners: number[] }}
 */
export function layoutOf(shard, details) {
  return (
    details?.destinations.find((it) => it.shard === shard?.id) ??
    shard ?? { voters: [], learners: [] }
  );
}

/**
 * What happens if a piece is dropped on another node.
 * @param {State} state
 * @param {Piece} piece
 * @param {number} to
 * @returns {Move}
 */
export function moveOf({ view, sceneDetails, commands }, { kind, shard: id, node: from }, to) {
  const shard = view?.shards.find((it) => it.id === id);
  if (!view || !shard) return { command: null, label: '', text: 'This shard does not exist now' };
  const { name } = shard;
  const target = nodeName(to);
  const { voters, learners } = layoutOf(shard, sceneDetails);
  const members = [...voters, ...learners];
  const { status, isolated } = view.nodes.find((it) => it.id === to) ?? {};
  const trouble = status === 'up' ? isolated && 'cut off' : status;
  const isCrown = kind === 'crown';
  /** @type {[applies: unknown, label: string, text: string][]} */
  const obstacles = [
    [!commands.includes(isCrown ? 'transfer_leader' : 'move'), '', 'This run does not allow that'],
    [!isCrown && !members.includes(from), '', `${name} is already leaving ${nodeName(from)}`],
    [!isCrown && members.includes(to), '', `${target} already has a replica of ${name}`],
    [
      isCrown && !members.includes(to),
      'no replica',
      `${target} has no replica of ${name}, so it cannot lead`,
    ],
    [isCrown && !shard.voters.includes(to), '', `${target} does not vote yet, so it cannot lead`],
    [trouble, `${trouble}`, `${target} is ${trouble}`],
    [sceneDetails?.draining.includes(to), 'drained', `${target} is out of service`],
    [view.placementDown, 'no placement', 'Placement is down, so nothing can move'],
    [shard.handover === 'frozen', 'merging', `${name} is being merged`],
    [
      sceneDetails?.withoutMajority.includes(id),
      'no majority',
      `${name} cannot change without a majority of its voters`,
    ],
  ];
  const [isBlocked, label = '', text = ''] = obstacles.find(([applies]) => applies) ?? [];
  if (isBlocked) return { command: null, label, text };
  if (isCrown)
    return {
      command: { type: 'transfer_leader', shard: id, node: to },
      label: '',
      text: `Let ${target} lead ${name}`,
    };
  // The first voter becomes the leader if the old one leaves, so the crown moves with its replica.
  const replace = (/** @type {number[]} */ nodes) =>
    nodes.includes(from) ? [to, ...nodes.filter((it) => it !== from)] : nodes;
  return {
    command: { type: 'move', shard: id, voters: replace(voters), learners: replace(learners) },
    label: 'Move here',
    text: `Move ${name} from ${nodeName(from)} to ${target}`,
  };
}

/**
 * What the user holds: the dragged piece, or else the selected replica and its crown.
 * @param {State} state
 * @returns {Piece[]}
 */
export function heldPieces({ dragged, selection, view }) {
  if (dragged) return [dragged];
  const replica = view?.replicas.find(
    ({ id }) => selection.kind === 'replica' && id === selection.id,
  );
  if (!replica || replica.role === 'tombstone') return [];
  const { shard, node, role } = replica;
  /** @type {Piece['kind'][]} */
  const kinds = role === 'leader' ? ['replica', 'crown'] : ['replica'];
  return kinds.map((kind) => ({ kind, shard, node }));
}

/**
 * After the four phases, the move that gives a third voter to the new shard, if it has only two.
 * @param {State} state
 * @returns {Extract<Command, { type: 'move' }> | null}
 */
export function thirdReplicaOf(state) {
  const { view, commentary, sceneDetails, activity } = state;
  const [first, moved] = view?.shards ?? [];
  const isAtRest =
    view?.phase.completed === 4 &&
    commentary &&
    activity.stage(state).hasExtras &&
    sceneDetails?.destinations.length === 0;
  if (!isAtRest || moved?.voters.length !== 2 || moved.availability !== 'writable') return null;
  const spare = view.nodes.findLast(
    ({ id, status }) => status === 'up' && !moved.voters.includes(id) && id !== first?.leader,
  );
  return spare
    ? { type: 'move', shard: moved.id, voters: [...moved.voters, spare.id], learners: [] }
    : null;
}
