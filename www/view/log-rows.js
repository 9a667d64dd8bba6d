// The open logs: an entry stands inside its replica, and an index is a row across the nodes. So a quorum is a band, and a
// conflict is two terms in one row. Part of the scene.

import { renderSvg } from '../dom.js';
import { hue, nodeName } from '../format.js';
import { shardName } from '../model/selection.js';
import { nothing, repeat, svg } from '../vendor/lit-html.js';
import { fitting, shortened, sizeToFit, widthOf } from './measure.js';

/** @import { Focus, LogRows, Quorum, RowEntry, View } from '../types.d.ts' */
/** @import { Box, Geometry } from './geometry.js' */

/** @type {Record<RowEntry['state'], string>} */
const STATES = {
  absent: '',
  open: 'not known to be committed',
  committed: 'committed',
  void: 'committed, without effect',
  doomed: 'replaced by a later leader',
};

/**
 * The end of a group's log, for a source without a narrator. It has only the logs of the view.
 * @param {View} view
 * @returns {LogRows | null}
 */
export function endOfLog({ shards: [shard], replicas, logs }) {
  if (!shard || logs.length === 0) return null;
  const ends = logs.map(({ entries }) => entries.at(-1)?.index ?? 0).sort((a, b) => b - a);
  const last = [1, 2, 3, 4].map((back) => (ends[0] ?? 0) - back);
  const indexes = [...new Set([...ends, ...last])].filter((index) => index > 0);
  const entries = logs.flatMap(({ replica, entries: all }) => {
    const committed = replicas.find(({ id }) => id === replica)?.committed ?? 0;
    return all
      .filter(({ index }) => indexes.includes(index))
      .map(({ index, term, kind, text }) => {
        const state = /** @type {RowEntry['state']} */ (index <= committed ? 'committed' : 'open');
        return { replica, index, term, words: [text || kind], note: '', state };
      });
  });
  return { shard: shard.id, indexes, subject: null, entries };
}

export class OpenLog {
  /**
   * @param {SVGGElement} root
   * @param {SVGGElement} bandRoot above the walls
   */
  constructor(root, bandRoot) {
    this.root = root;
    this.bandRoot = bandRoot;
    /** The index of each row of the first log. @type {number[]} */
    this.indexes = [];
  }

  /**
   * @param {LogRows[]} logs
   * @param {Focus['quorums']} quorums of the first log
   * @param {View} view
   * @param {Geometry} geometry
   */
  update(logs, quorums, view, geometry) {
    const [log] = logs;
    renderSvg(
      logs.map((it) => drawLog(it, view, geometry)),
      this.root,
    );
    if (!log) return renderSvg(nothing, this.bandRoot);
    this.indexes = indexesOf(log, geometry);
    const row = geometry.rowOf(log.shard);
    const boxOf = (/** @type {number} */ node) =>
      log.subject === null
        ? { ...geometry.chip(node - 1, row), h: geometry.row(row).chipH }
        : geometry.entry(node - 1, this.indexes.indexOf(log.subject));
    return renderSvg(drawQuorums(quorums, boxOf, row, geometry), this.bandRoot);
  }
}

/** @type {(log: LogRows, geometry: Geometry) => number[]} */
const indexesOf = (log, geometry) => log.indexes.slice(0, geometry.entries).sort((a, b) => a - b);

/** @type {(log: LogRows, view: View, geometry: Geometry) => unknown} */
function drawLog(log, view, geometry) {
  const indexes = indexesOf(log, geometry);
  const entries = log.entries.filter(({ index }) => indexes.includes(index));
  // The mark of nextIndex reaches into the margin.
  const right = geometry.left - (geometry.size.hasVariables ? 6 : 2);
  const drawIndex = (/** @type {number} */ index, /** @type {number} */ position) => {
    const { y, h } = geometry.entry(0, position, log.shard);
    const text = index < 1e4 ? `${index}` : `…${index % 100}`;
    const size = sizeToFit(text, geometry.left - 2, geometry.font.small);
    const isAfterGap = index - (indexes[position - 1] ?? index) > 1;
    return svg`<path class="gap" d=${isAfterGap ? `M3 ${y - 2}H${geometry.left}` : ''}></path><text class="small index ${index === log.subject ? 'subject' : ''}" x=${right} y=${y + h / 2 + 4} .style=${`font-size: ${size}px`}>${text}</text>`;
  };
  const draw = (/** @type {RowEntry} */ entry) =>
    drawEntry(entry, indexes.indexOf(entry.index), entry.index === log.subject, view, geometry);
  return svg`<g class=${hue(log.shard)}>
    <text class="small index subject" x=${geometry.left - 2} y=${geometry.entry(0, 0, log.shard).y - 3}>${indexes.length > 0 ? 'log' : ''}</text>
    ${indexes.map(drawIndex)}${repeat(entries, ({ replica, index }) => `${replica} ${index}`, draw)}
  </g>`;
}

/**
 * @param {RowEntry} entry
 * @param {number} position
 * @param {boolean} isSubject
 * @param {View} view
 * @param {Geometry} geometry
 */
function drawEntry(
  { replica: id, index, term, words, note, state },
  position,
  isSubject,
  view,
  geometry,
) {
  const replica = view.replicas.find((it) => it.id === id);
  if (!replica) return nothing;
  const { x, y, w, h } = geometry.entry(replica.node - 1, position, replica.shard);
  const size = geometry.font.small;
  const termW =
    term === 0 || words.length === 0 || geometry.size.hidden.includes('terms')
      ? 0
      : Math.max(geometry.roomy ? h : 0, widthOf(`${term}`, size, true) + 6);
  const wordings = words.length > 0 ? words : [`term ${term}`, `${term}`];
  const [left, baseline] = [termW + (geometry.roomy ? 6 : 2), h / 2 + size * 0.36];
  const room = w - left - (geometry.roomy ? 5 : 1);
  const withNote = note ? fitting(wordings, room - widthOf(note, size) - 4, size, isSubject) : '';
  const text =
    withNote ||
    fitting(wordings, room, size, isSubject) ||
    shortened(wordings.at(-1) ?? '', room, size);
  const isCentred = words.length === 0 && !withNote;
  const [node, isEntry] = [nodeName(replica.node), term > 0];
  const shade = geometry.size.isPaper && isEntry ? `tinted ${hue(term)}` : `term-${term % 3}`;
  const look = `entry ${state} ${shade} ${isSubject ? 'subject' : ''} ${replica.role === 'asleep' ? 'on-disk' : ''}`;
  const label = [
    `entry ${index} on ${node}`,
    isEntry && `term ${term}`,
    words[0],
    STATES[state],
    note,
  ];
  return svg`<g class=${look} role="img" aria-label=${label.filter(Boolean).join(', ')} .style=${`transform: translate(${x}px, ${y}px)`}
    data-testid=${isEntry ? 'entry' : nothing} data-node=${node} data-shard=${shardName(view, replica.shard)} data-index=${index} data-term=${term}>
    <rect class="back" rx="4" width=${w} height=${h}></rect>
    <rect class="term" rx="4" width=${termW} height=${h}></rect>
    <text class="small term" x=${termW / 2} y=${baseline}>${termW > 0 ? term : ''}</text>
    <text class="small words ${isCentred ? 'centred' : ''}" x=${isCentred ? w / 2 : left} y=${baseline}>${text}</text>
    <text class="small remark" x=${left + room} y=${baseline}>${withNote && note}</text>
  </g>`;
}

/**
 * A band around each set of voters, with its count below the row. The old voters of a joint configuration are dashed.
 * @param {Quorum[]} quorums
 * @param {(node: number) => Box} boxOf what a band surrounds
 * @param {number} row
 * @param {Geometry} geometry
 */
function drawQuorums(quorums, boxOf, row, geometry) {
  const { left, font, size } = geometry;
  const last = geometry.card((size.order.at(-1) ?? 1) - 1);
  const width = last.x + last.w + 0.5;
  const labelY = geometry.row(row).y + geometry.row(row).h + 3;
  const labelled = quorums.map((quorum, i) => {
    const name = quorums.length > 1 ? (['old', 'new'][i] ?? '') : '';
    const room = (width - left) / quorums.length - 16;
    const text = fitting(labelsOf(quorum, name, size.order), room, font.small, true);
    const bands = bandsOf(quorum.nodes, size.order, boxOf, i === 0 ? 1.5 : 4);
    const [from = 0, to = 0] = [bands[0]?.x, Math.max(...bands.map(({ x, w }) => x + w))];
    return { ...quorum, name, text, bands, from, to, w: widthOf(text, font.small, true) + 12 };
  });
  // A single label hangs from the first voter that counts, and two from the outer ends of their bands.
  labelled.sort((a, b) => a.from + a.to - b.from - b.to);
  let free = left - 2;
  return labelled.map(({ name, text, bands, from, to, w, counted, needed, isOfOldTerm }, i) => {
    const nearest = quorums.length === 1 && size.order.find((it) => counted.includes(it));
    const stem = nearest ? boxOf(nearest).x - 1.5 : i === 0 ? from : to;
    const end = width - 1 - (labelled[i + 1]?.w ?? -4) - 4;
    const x = Math.max(free, Math.min(i === 0 ? stem : stem - w, end - w));
    free = x + w + 4;
    return svg`<g class="quorum ${name} ${counted.length >= needed && !isOfOldTerm ? 'reached' : ''}">
      ${bands.map((it) => svg`<rect class="band" rx="6" x=${it.x} y=${it.y} width=${it.w} height=${it.h}></rect>`)}
      <path class="band" d="M${stem} ${(bands[0]?.y ?? 0) + 9}V${labelY}H${x + w / 2}"></path>
      <rect class="back" rx="5" x=${x} y=${labelY} width=${w} height="16"></rect>
      <text class="small" x=${x + 6} y=${labelY + 12}>${text}</text>
    </g>`;
  });
}

/**
 * A box around each run of neighbouring voters.
 * @type {(voters: number[], order: number[], boxOf: (node: number) => Box, margin: number) => Box[]}
 */
function bandsOf(voters, order, boxOf, margin) {
  const votes = order.map((node) => voters.includes(node));
  return order.flatMap((node, i) => {
    if (!votes[i] || votes[i - 1]) return [];
    const { x, y, h } = boxOf(node);
    const last = boxOf(order.find((_, at) => at >= i && !votes[at + 1]) ?? node);
    return { x: x - margin, y: y - margin, w: last.x + last.w - x + 2 * margin, h: h + 2 * margin };
  });
}

/**
 * The count of a quorum, from the longest wording to the shortest.
 * @type {(quorum: Quorum, name: string, order: number[]) => string[]}
 */
function labelsOf({ nodes, counted, needed, claim, isOfOldTerm, isReplaced }, name, order) {
  const dots = order.map((it) => (counted.includes(it) ? '●' : nodes.includes(it) ? '○' : ''));
  const count = `${dots.join('')} ${counted.length} of ${nodes.length}`;
  const enough = isOfOldTerm
    ? [': a majority, but not committed', ', not committed']
    : [': a majority ✓', ' ✓'];
  const open =
    counted.length < needed ? [`, but ${needed} are needed`, `, needs ${needed}`] : enough;
  const [long, short] = isReplaced ? ['. The new leader lacks it', ', replaced'] : open;
  const [voters, who] = [name && `${name} voters `, counted.map(nodeName).join(', ')];
  const whole = voters + count + (name && who ? ` (${who})` : ` ${claim}`) + long;
  return [whole, voters + count + short, `${name} ${count}${short}`, `${name} ${count}`];
}
