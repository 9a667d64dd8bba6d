// The nodes. The head of each card has the node's name, its switch and its faults, and the foot has its load. Lines
// between the heads are links with a fault. Heads and links stay visible when the scene scrolls. Part of the scene.

import { renderSvg } from '../dom.js';
import { count, hue, offset, span } from '../format.js';
import { shardName } from '../model/selection.js';
import { nothing, svg } from '../vendor/lit-html.js';
import { fitting, widthOf } from './measure.js';

/** @import { Node, PartitionSide, State, View } from '../types.d.ts' */
/** @import { Geometry } from './geometry.js' */

/** The labels of nodes that run but do not serve. The first one that applies is shown. */
const SERVICE_STATES = /** @type {const} */ (['halted', 'starting', 'drained', 'draining']);

/**
 * The active faults of a node as a whole, the most important first.
 * @param {View} view
 * @param {number} id
 */
export function faultsOf({ faults }, id) {
  return faults.filter(({ node, shard }) => node === id && shard === null);
}

/** @typedef {{ mark: string, text: string, isBroken: boolean }} LinkFault a short mark, and a sentence */

/**
 * The faults of the link from one node to another.
 * @param {View} view
 * @param {number} from
 * @param {number} to
 * @returns {LinkFault[]}
 */
export function linkFaults(view, from, to) {
  return view.links.flatMap((link) => {
    if (link.from !== from || link.to !== to) return [];
    const { cut, held, slowNs, lossPermille, duplicatePermille, reorderNs, shard, kind } = link;
    const only = [shard && shardName(view, shard), kind?.replace('_', '-')].filter(Boolean);
    const scope = only.length > 0 ? ` (only ${only.join(', ')})` : '';
    /** @type {[boolean, string, string][]} */
    const faults = [
      [cut, '✕', 'cut: all messages are lost'],
      [held, '‖', 'held: messages wait until it is released'],
      [slowNs > 0, `+${span(slowNs)}`, `slow: messages take ${span(slowNs)} longer`],
      [
        lossPermille > 0,
        `−${lossPermille / 10} %`,
        `lossy: loses ${lossPermille / 10} % of messages`,
      ],
      [duplicatePermille > 0, '×2', `${duplicatePermille / 10} % of messages arrive twice`],
      [reorderNs > 0, '⇄', `messages are reordered by up to ${span(reorderNs)}`],
    ];
    return faults
      .filter(([isOn]) => isOn)
      .map(([, mark, text]) => ({ mark, text: text + scope, isBroken: cut || held }));
  });
}

/**
 * The links with a fault, from node to node. A wall replaces those between two sides.
 * @param {View} view
 * @param {PartitionSide[]} sides
 * @returns {[from: number, to: number][]}
 */
export function drawnLinks({ nodes, links }, sides) {
  const isIsolated = (/** @type {number} */ id) => nodes[id - 1]?.isolated;
  const sideOf = (/** @type {number} */ id) => sides.find((side) => side.nodes.includes(id));
  const drawn = links.filter(
    ({ from, to }) => !isIsolated(from) && !isIsolated(to) && sideOf(from) === sideOf(to),
  );
  return [
    ...new Map(
      drawn.map(({ from, to }) => [`${from}-${to}`, /** @type {[number, number]} */ ([from, to])]),
    ).values(),
  ];
}

export class Cards {
  /**
   * @param {SVGGElement} root
   * @param {SVGGElement} linkRoot
   * @param {SVGGElement} headRoot
   */
  constructor(root, linkRoot, headRoot) {
    this.root = root;
    this.linkRoot = linkRoot;
    this.headRoot = headRoot;
  }

  /**
   * @param {View} view
   * @param {Geometry} geometry
   * @param {State} state
   */
  update(view, geometry, { selection, isDetailed, sceneDetails: details }) {
    const { sides = [], busyMs = [] } = details ?? {};
    const holders = view.replicas.filter((r) => r.role !== 'tombstone').map((r) => r.node);
    const isEmpty = (/** @type {Node} */ { id, sleepingReplicas }) =>
      sleepingReplicas === 0 && !holders.includes(id);
    const [shard] = view.shards;
    const hotNode = view.shards.length === 1 && !isDetailed ? shard?.leader : null;
    const cards = view.nodes.map((node) => {
      const { id, status, isolated } = node;
      const isSelected = selection.kind === 'node' && selection.id === id;
      const isWell = status === 'up' && !isolated;
      const look = [
        'card',
        isWell ? 'well' : status,
        isolated && 'isolated',
        isEmpty(node) && 'empty',
        id === hotNode && `hot ${hue(shard?.id ?? null)}`,
        isSelected && 'chosen',
      ];
      const hasTombstone = view.replicas.some((replica) => replica.node === id);
      // Where keys are drawn, an empty card needs no words.
      const isUnused = !geometry.size.keyed && isEmpty(node) && !hasTombstone && isWell;
      const service = SERVICE_STATES.find((state) => details?.[state].includes(id)) ?? '';
      const clock =
        isDetailed && geometry.roomy && node.clockOffsetNs !== 0 ? offset(node.clockOffsetNs) : '';
      // The box of the one client says which nodes it reaches, and the offset of a clock says more than a badge.
      const faults = faultsOf(view, id).filter(
        ({ effects }) =>
          !(geometry.clientBox && effects.includes('blocksClients')) &&
          !(clock && effects.includes('skewsClock')),
      );
      const labels = faults.length > 0 ? faults.map(({ name }) => name) : [service || clock];
      const label = labels.join(', ');
      const room =
        geometry.power(id - 1).x - geometry.card(id - 1).x - besideName(node, geometry) - 18;
      const isTrouble = label !== clock;
      // What finds no room beside the name stands in the foot. A fault leaves at least a sign in the head.
      const sign = faults.length > 0 && status === 'up' ? '!' : '';
      const inHead = fitting([label, labels[0] ?? ''], room, 11, true) || sign;
      const rest = inHead === label || !isTrouble ? [] : labels.filter((it) => it !== inHead);
      // The card's look shows that a node is down, so the last fault is the one that needs words.
      const inFoot = rest.length > 0 ? [rest.join(', '), rest.at(-1) ?? ''] : [];
      return {
        node,
        label,
        isTrouble,
        inHead,
        inFoot,
        look: look.filter(Boolean).join(' '),
        isSelected,
        isUnused,
      };
    });
    renderSvg(
      cards.map((card) =>
        drawCard(card, drawGauge(card, busyMs[card.node.id - 1], view, geometry), geometry),
      ),
      this.root,
    );
    renderSvg(
      cards.map((card) => drawHead(card, geometry)),
      this.headRoot,
    );
    renderSvg(
      drawnLinks(view, sides).map(([from, to]) =>
        drawLink(from, to, linkFaults(view, from, to), geometry),
      ),
      this.linkRoot,
    );
  }
}

/**
 * @typedef {{
 *   node: Node, label: string, isTrouble: boolean, inHead: string, inFoot: string[], look: string, isSelected: boolean,
 *   isUnused: boolean,
 * }} Card
 */

/** @type {(node: Node, geometry: Geometry) => number} */
const besideName = ({ name }, geometry) =>
  nameStart(geometry) + widthOf(name, geometry.font.title + 2, true) + 6;
/** @param {Geometry} geometry */
const nameStart = ({ roomy, isStacked }) => (roomy ? 14 : isStacked ? 5 : 8);

/**
 * @param {Card} card
 * @param {unknown} gauge
 * @param {Geometry} geometry
 */
function drawCard({ node: { id, sleepingReplicas }, look, isUnused, inFoot }, gauge, geometry) {
  const { x, y, w, h } = geometry.card(id - 1);
  const { small } = geometry.font;
  const asleep = count(sleepingReplicas);
  const sleeping =
    sleepingReplicas > 0 && !geometry.pinsNodes
      ? [`${asleep} replicas asleep`, `${asleep} asleep`]
      : [];
  const isWarning = inFoot.length > 0;
  const foot = geometry.pinsNodes
    ? ''
    : fitting(isWarning ? inFoot : sleeping, w - 2, small, isWarning);
  return svg`<g class=${look}>
    <rect class="back" rx=${geometry.isStacked ? 6 : 10} x=${x} y=${y} width=${w} height=${h}></rect>
    <rect class="veil" rx="10" x=${x} y=${y} width=${w} height=${h}></rect>
    <text class="small" x=${x + w / 2} y=${y + h / 2} text-anchor="middle">${isUnused ? fitting(['holds no data', 'no data'], w, small) : ''}</text>
    <text class="small ${isWarning ? 'bad' : ''}" x=${x + w / 2} y=${y + h - 4} text-anchor="middle">${foot}</text>
    ${foot ? nothing : gauge}
  </g>`;
}

/**
 * How much of the last second a node has spent on clients and on following. An idle node has no gauge.
 * @param {Card} card
 * @param {[number, number] | undefined} busyMs
 * @param {View} view
 * @param {Geometry} geometry
 */
function drawGauge({ node: { id, status } }, busyMs, { shards }, geometry) {
  const { footH, chipW: w, font } = geometry;
  const [serving = 0, copying = 0] = (busyMs ?? []).map((ms) => Math.round(ms / 50) * 5);
  if (geometry.pinsNodes || status === 'down' || serving + copying === 0) return nothing;
  const [card, { x }] = [geometry.card(id - 1), geometry.chip(id - 1, 0)];
  const y = card.y + card.h - (footH > 22 ? 9 : 7);
  const following = Math.min(copying, 100 - serving);
  const busy = `${serving + following}% busy`;
  // A node that leads nothing can still redirect clients, or serve their reads.
  const own = shards.some(({ leader }) => leader === id) ? 'as leader' : 'with clients';
  const why = following === 0 ? own : serving === 0 ? 'as follower' : '';
  return svg`<g class="load">
    <rect class="idle" x=${x} y=${y} width=${w} height="4"></rect>
    <rect class="leading" x=${x} y=${y} width=${(serving * w) / 100} height="4"></rect>
    <rect class="following" x=${x + (serving * w) / 100} y=${y} width=${(following * w) / 100} height="4"></rect>
    <text class="small" x=${x} y=${y - 3}>${footH < 19 ? '' : fitting([`${busy} ${why}`, busy], w, font.small)}</text>
  </g>`;
}

/**
 * @param {Card} card
 * @param {Geometry} geometry
 */
function drawHead({ node, label, isTrouble, inHead, look, isSelected }, geometry) {
  const { id, name, status } = node;
  const { headH, isStacked } = geometry;
  const [{ x, y, w }, power] = [geometry.card(id - 1), geometry.power(id - 1)];
  // The position is a style, so that its change can be animated.
  return svg`<g class=${look}>
    <g
      class="head"
      role="button"
      tabindex="-1"
      data-pick="node:${id}"
      aria-label=${`node ${name} ${label}${isTrouble ? '' : ', up'}`.replace(' ,', ',')}
      aria-pressed=${isSelected}
      .style=${`transform: translate(${x}px, ${y}px)`}
    >
      <rect class="tap" rx="9" width=${isStacked ? w - 28 : w} height=${headH}></rect>
      <text class="name" x=${nameStart(geometry)} y=${headH / 2 + 5}>${name}</text>
      <text class="clock ${isTrouble ? 'bad' : ''}" x=${besideName(node, geometry)} y=${headH / 2 + 4.5}>${inHead}</text>
    </g>
    ${drawSwitch([id], name, status === 'down', power, geometry)}
  </g>`;
}

/**
 * The switch that crashes these nodes or placement, or restarts them.
 * @param {number[] | 'placement'} target
 * @param {string} name
 * @param {boolean} isOff
 * @param {import('./geometry.js').Point} middle
 * @param {Geometry} geometry
 */
export function drawSwitch(target, name, isOff, { x, y }, { isStacked }) {
  return svg`<g
    class="power"
    role="button"
    tabindex="-1"
    data-power=${[target].flat().join(' ')}
    aria-label="${isOff ? 'Restart' : 'Crash'} ${name}"
    .style=${`transform: translate(${x}px, ${y}px)`}
  >
    <rect class="tap" x=${isStacked ? -13 : -21} y="-13" width=${isStacked ? 29 : 42} height="26" rx="8"></rect>
    <g transform=${isStacked ? 'scale(0.8)' : nothing}>
      <rect class="track" x="-15" y="-8" width="30" height="16" rx="8"></rect>
      <circle class="thumb" r="5.5"></circle>
    </g>
  </g>`;
}

/**
 * A line between two heads. Longer lines are lower, and the two directions do not overlap.
 * @param {number} from
 * @param {number} to
 * @param {LinkFault[]} faults
 * @param {Geometry} geometry
 */
function drawLink(from, to, faults, geometry) {
  const isBroken = faults.some((fault) => fault.isBroken);
  const [first, last] = [geometry.card(from - 1), geometry.card(to - 1)];
  const direction = first.x < last.x ? 1 : -1;
  const distance = Math.min(3, Math.abs(to - from) - 1);
  const edge = first.y + geometry.headH - 3;
  const depth = edge + 8 + distance + (direction > 0 ? 0 : 2);
  const [start, end] = [first.x + first.w / 2 + 8 * direction, last.x + last.w / 2 - 8 * direction];
  const marks = faults.map(({ mark }) => mark);
  const text = fitting([marks.join(' '), marks[0] ?? '', '!'], geometry.colW - 12, 12, true);
  return svg`<g class="link ${isBroken ? 'cut' : ''}" data-pick="link:${from}-${to}">
    <path d="M${start} ${edge}V${depth}H${end}V${edge}m-3 4l3-4l3 4"></path>
    <text text-anchor=${direction > 0 ? 'end' : 'start'} x=${end - direction * (6 + distance * 12)} y=${depth + 4}>${text}</text>
  </g>`;
}
