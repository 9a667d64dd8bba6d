// The actions for each kind of selection; tools.js shows them as buttons. Only the most common reasons to disable an
// action are checked here: the engine refuses any impossible command.

import { FAULTS } from '../engine/faults.js';
import { layoutOf } from '../model/moves.js';
import { shardOf } from '../model/selection.js';
import { buildWall, crossWall, sidesOf } from '../model/sides.js';
import { pageSource } from '../source.js';

/** @import { Command, Effect, Link, Node, Replica, SceneDetails, Selection, Shard, View } from '../types.d.ts' */

/** The ids of the selection; 0 for those that do not apply. A link goes from `node` to the node `id`. */
/** @typedef {{ id: number, node: number, shard: number, key: number }} Target */
/** What the view knows about the selection. */
/** @typedef {{ view: View, node?: Node, replica?: Replica, shard?: Shard, link?: Link, isDraining?: boolean, sides: number[][], layout: ReturnType<typeof layoutOf> }} Facts */
/**
 * A button. It is disabled if there is an obstacle.
 * @typedef {[
 *   label: string,
 *   title: string,
 *   commands: (target: Target, facts: Facts) => Command | Command[],
 *   obstacle?: (facts: Facts, target: Target) => string | false | undefined,
 * ]} Button
 */
/** A button, or a toggle: a pair of buttons of which the second undoes the first. */
/** @typedef {Button | { isOn: (facts: Facts, target: Target) => boolean | undefined, begin: Button, end: Button }} Action */

/** How much later a delayed message arrives: a few hops. */
const DELAY_NS = 20e6;
/** Matches all messages on a link, whatever their shard or kind. */
const ALL = { shard: null, kind: null };

/**
 * @param {(facts: Facts, target: Target) => boolean | undefined} isOn
 * @param {Button} begin
 * @param {Button} end
 */
const toggle = (isOn, begin, end) => ({ isOn, begin, end });

/**
 * The buttons of the faults that a node, a replica or placement can have.
 * @param {(typeof FAULTS)[number]['of']} place
 * @returns {Action[]}
 */
function faultActions(place) {
  // A user's application has no placement.
  const exists = (/** @type {Effect[]} */ effects) =>
    pageSource().isSharded || !effects.includes('blocksPlacement');
  const faults = FAULTS.filter(({ of, effects }) => of === place && exists(effects));
  return faults.map(({ name, effects, inject, repair }) => {
    /** @type {(button: typeof inject) => Button} */
    const aimed = ({ label, title, command }) => [
      label,
      title,
      ({ node, shard }) => ({
        ...command,
        ...('node' in command && { node }),
        ...('shard' in command && { shard }),
      }),
      ({ node }) =>
        node?.status === 'down' && !effects.includes('survivesCrash') && `${node.name} is down`,
    ];
    /** @type {(facts: Facts, target: Target) => boolean} */
    const isOn = ({ view }, { node, shard }) =>
      view.faults.some(
        (it) => it.name === name && (it.node ?? node) === node && (it.shard ?? shard) === shard,
      );
    return repair ? toggle(isOn, aimed(inject), aimed(repair)) : aimed(inject);
  });
}

/**
 * Places the selected shard on the selected node, or removes it from there.
 * @param {'voter' | 'learner' | 'gone'} role
 * @returns {Button[2]}
 */
const move = (role) => (target, facts) => {
  const others = (/** @type {number[]} */ nodes) => nodes.filter((id) => id !== target.node);
  const [voters, learners] = [others(facts.layout.voters), others(facts.layout.learners)];
  if (role === 'voter') voters.push(target.node);
  if (role === 'learner') learners.push(target.node);
  return { type: 'move', shard: target.shard, voters, learners };
};

/**
 * @param {number} loss_permille
 * @returns {Button[2]}
 */
const loseMessages = (loss_permille) => (link) => ({
  type: 'lossy_link',
  from: link.node,
  to: link.id,
  loss_permille,
  duplicate_permille: 0,
  reorder_ns: 0,
});

/** @type {Button[3]} */
const isGone = ({ view }, { id }) =>
  !view.messages.some((m) => m.id === id) && 'The message is no longer in flight';

/** @type {Button[3]} */
const isNotHeld = (facts, target) => {
  const message = facts.view.messages.find((m) => m.id === target.id);
  const { sentNs = 0, dueNs = 0 } = message ?? {};
  const isLate = dueNs === null || dueNs - sentNs >= DELAY_NS;
  return isGone(facts, target) || (!isLate && 'It is in flight, and neither held nor delayed');
};

/** @type {Record<Selection['kind'], Action[]>} */
const ACTIONS = {
  none: [],
  node: [
    ...faultActions('node').slice(0, 1),
    [
      'Isolate',
      'Cut every link to and from the node',
      ({ node }) => ({ type: 'isolate', node }),
      ({ node }) => node?.isolated && `${node.name} is already isolated`,
    ],
    toggle(
      ({ sides }) => sides.length > 1,
      [
        'Wall',
        'Split the network to the right of the node',
        ({ node }, { sides }) => buildWall(sides.flat(), node),
        ({ sides }, { node }) => sides.flat().at(-1) === node && 'No node stands to its right',
      ],
      [
        'Cross the wall',
        'Put the node on the other side',
        ({ node }, { sides }) => {
          const isAlone =
            sides.length === 2 && sides.some((it) => it.length === 1 && it[0] === node);
          return [{ type: 'heal_node', node }, ...(isAlone ? [] : [crossWall(sides, node)])];
        },
      ],
    ),
    [
      'Heal',
      'End the faults of all links',
      () => ({ type: 'heal' }),
      ({ view }) => view.links.length === 0 && 'No link has a fault',
    ],
    ...faultActions('node').slice(1),
    toggle(
      ({ isDraining }) => isDraining,
      [
        'Drain',
        'Move its leaderships and replicas to other nodes',
        ({ node }) => ({ type: 'drain', node }),
      ],
      [
        'Undrain',
        'Let it get leaderships and replicas again',
        ({ node }) => ({ type: 'undrain', node }),
      ],
    ),
  ],
  replica: [
    [
      'Campaign',
      'Expire its election timeout now, so that it starts an election without a pre-vote',
      ({ shard, node }) => ({ type: 'elect', shard, node }),
      ({ replica }) =>
        !['follower', 'candidate'].includes(replica?.role ?? '') && 'Only a follower can campaign',
    ],
    [
      'Pre-vote',
      'Let it ask whether it could win, and start an election only then',
      ({ shard, node }) => ({ type: 'pre_vote', shard, node }),
      ({ replica }) =>
        !['follower', 'candidate'].includes(replica?.role ?? '') && 'Only a follower can campaign',
    ],
    [
      'Make voter',
      'Promote this learner to a voter',
      move('voter'),
      ({ replica }) => replica?.role !== 'learner' && 'Only a learner can be promoted',
    ],
    ['Remove', 'Remove this replica from the shard, and delete its data', move('gone')],
    ...faultActions('replica'),
  ],
  shard: [
    [
      'Split here',
      'Split the shard: the new one begins with this key',
      ({ shard, key }) => ({ type: 'split', shard, key }),
      ({ shard }, { key }) => shard?.first === key && `${shard.name} begins with this key`,
    ],
    [
      'Merge',
      'Merge the shard with its left neighbour, or the first shard with its right one',
      ({ shard }, { view }) => ({ type: 'merge', shard, with: neighbourOf(view, shard) ?? shard }),
      ({ view }, { shard }) =>
        neighbourOf(view, shard) === undefined && 'No neighbour of it is shown',
    ],
    [
      'Write',
      'Client 1 writes the current step number to the key',
      ({ key }, { view }) => ({ type: 'write', key, value: view.steps }),
    ],
    ['Read', 'Client 1 reads the key', ({ key }) => ({ type: 'read', key })],
    ['Delete', 'Client 1 deletes the key', ({ key }) => ({ type: 'delete', key })],
  ],
  placement: faultActions('placement'),
  client: [
    [
      'Try its old route',
      'Let this client read a key for which its map is outdated',
      ({ id }, { view }) => [
        { type: 'client', number: id },
        { type: 'read', key: outdatedKeyOf(view, id) ?? 0 },
      ],
      ({ view }, { id }) =>
        outdatedKeyOf(view, id) === undefined && 'Its map is right about every key',
    ],
    ['Stop load', 'Clients send no more requests', () => ({ type: 'load', on: false })],
    [
      'Start load',
      'Clients send requests again',
      () => ({ type: 'load', on: true }),
      ({ view }) => view.clients.some((c) => c.pending) && 'Clients still have requests',
    ],
  ],
  place: [
    ['Add voter here', 'Add a replica on this node, and promote it to a voter', move('voter')],
    ['Add learner here', 'Add a replica on this node, as a learner', move('learner')],
  ],
  link: [
    [
      'Cut',
      'Drop all messages in this direction',
      ({ node, id }) => ({ type: 'cut', from: node, to: id, ...ALL }),
      ({ link }) => link?.cut && 'It is already cut',
    ],
    toggle(
      ({ link }) => link?.held,
      [
        'Hold',
        'Hold all messages in this direction',
        ({ node, id }) => ({ type: 'hold', from: node, to: id, ...ALL }),
      ],
      [
        'Release',
        'Deliver the held messages, in order',
        ({ node, id }) => ({ type: 'release', from: node, to: id, ...ALL }),
      ],
    ),
    toggle(
      ({ link }) => (link?.slowNs ?? 0) > 0,
      [
        'Slow',
        'Every message takes 20 ms longer',
        ({ node, id }) => ({ type: 'slow_link', from: node, to: id, by_ns: DELAY_NS }),
      ],
      [
        'Normal speed',
        'Remove the extra delay',
        ({ node, id }) => ({ type: 'slow_link', from: node, to: id, by_ns: 0 }),
      ],
    ),
    toggle(
      ({ link }) => (link?.lossPermille ?? 0) > 0,
      ['Lossy', 'Drop a third of the messages', loseMessages(333)],
      ['Lose nothing', 'Stop dropping messages', loseMessages(0)],
    ),
    [
      'Heal link',
      'End all faults of this direction',
      ({ node, id }) => ({ type: 'heal_link', from: node, to: id, ...ALL }),
    ],
  ],
  message: [
    ['Drop', 'Drop this message', ({ id }) => ({ type: 'drop_message', id }), isGone],
    [
      'Delay',
      'Deliver it 20 ms later',
      ({ id }) => ({ type: 'delay_message', id, by_ns: DELAY_NS }),
      isGone,
    ],
    ['Duplicate', 'Deliver it twice', ({ id }) => ({ type: 'duplicate_message', id }), isGone],
    [
      'Release',
      'Deliver this message now',
      ({ id }) => ({ type: 'release_message', id }),
      isNotHeld,
    ],
  ],
};

/**
 * The current buttons for a selection; none if it no longer exists. A button keeps its id when its label changes.
 * @param {View} view
 * @param {Selection} selection
 * @param {SceneDetails | null} details
 */
export function buttonsFor(view, selection, details) {
  const { kind, id, node, key = 0 } = selection;
  const target = { id, node, key, shard: shardOf(view, selection) };
  const shard = view.shards.find((s) => s.id === target.shard);
  /** @type {Facts} */
  const facts = {
    view,
    node: view.nodes.find((n) => n.id === node),
    replica: view.replicas.find((r) => r.id === id),
    shard,
    layout: layoutOf(shard, details),
    link: view.links.find((l) => l.from === node && l.to === id),
    isDraining: details?.draining.includes(node),
    sides: sidesOf(view, details),
  };
  const isDeleted = kind === 'replica' && facts.replica?.role === 'tombstone';
  return (kind === 'shard' && !shard ? [] : ACTIONS[isDeleted ? 'place' : kind]).map((action) => {
    const { isOn, begin, end } = 'isOn' in action ? action : toggle(() => false, action, action);
    const [label, title, commands, obstacle] = isOn(facts, target) ? end : begin;
    const reason = obstacle?.(facts, target) || '';
    const all = [commands(target, facts)].flat();
    const command = /** @type {Command} */ (all.pop());
    return { id: begin[0], label, title, before: all, command, reason };
  });
}

/**
 * A key that is no longer where a client's map has it.
 * @type {(view: View, client: number) => number | undefined}
 */
function outdatedKeyOf({ clients }, client) {
  const [keys] = clients.find(({ id }) => id === client)?.routes.flatMap((it) => it.outdated) ?? [];
  return keys && Math.floor((keys[0] + keys[1]) / 2);
}

/**
 * The id of the shard before this one; for the first shard, of the one after it.
 * @param {View} view
 * @param {number} id
 */
function neighbourOf({ shards, keySpace }, id) {
  const { first = 0, last = 0 } = shards.find((shard) => shard.id === id) ?? {};
  const key = first > keySpace.first ? first - 1 : last + 1;
  return shards.find((shard) => shard.first <= key && key <= shard.last)?.id;
}
