// The sides of a partition, and the commands that build a wall, remove one, or take a node across one.

/** @import { Command, SceneDetails, View } from '../types.d.ts' */

/**
 * The nodes of each side, from left to right. Without a partition, there is one side.
 * @param {View} view
 * @param {SceneDetails | null} details
 */
export function sidesOf({ nodes }, details) {
  return details?.sides.length ? details.sides.map((it) => it.nodes) : [nodes.map(({ id }) => id)];
}

/**
 * @param {number[][]} groups
 * @returns {Command}
 */
const separate = (groups) => ({ type: 'separate', groups, one_way: false });

/**
 * Builds a wall to the right of a node.
 * @param {number[]} order all nodes, from left to right
 * @param {number} node
 */
export function buildWall(order, node) {
  const at = order.indexOf(node) + 1;
  return separate([order.slice(0, at), order.slice(at)]);
}

/**
 * Joins a side with the one to its right. Other faults stay.
 * @param {number[][]} sides
 * @param {number} index
 * @param {View} view
 * @returns {Command[]}
 */
export function removeWall(sides, index, { faults, links }) {
  const [left = [], right = []] = sides.slice(index);
  const crosses = (/** @type {View['links'][number]} */ { from, to }) =>
    !sides.some((side) => side.includes(from) && side.includes(to));
  const isCutOff = faults.some(({ remedy }) => remedy?.[1].type === 'reconnect');
  if (links.every(crosses) && !isCutOff) {
    const rest = sides.toSpliced(index, 2, [...left, ...right]);
    return [{ type: 'heal' }, ...(rest.length > 1 ? [separate(rest)] : [])];
  }
  /** @type {(from: number, to: number) => Command} */
  const heal = (from, to) => ({ type: 'heal_link', from, to, shard: null, kind: null });
  return left.flatMap((a) => right.flatMap((b) => [heal(a, b), heal(b, a)]));
}

/**
 * Takes a node to the next side, or from the last side to the one before it. Its links must be healed first.
 * @param {number[][]} sides
 * @param {number} node
 */
export function crossWall(sides, node) {
  const from = sides.findIndex((side) => side.includes(node));
  const to = from === sides.length - 1 ? from - 1 : from + 1;
  const moved = sides.map((side, i) =>
    i === to ? [...side, node] : side.filter((it) => it !== node),
  );
  return separate(moved.filter((side) => side.length > 0));
}
