// The Numbers panel: what each phase and each fault cost, the availability of each shard, and the messages sent.

import { byId } from '../dom.js';
import { bytes, clock, count, hue, span } from '../format.js';
import { guard, render } from '../vendor/lit-html.js';
import { describeGap } from './gaps.js';
import { hasKeys } from './scale.js';
import { table } from './table.js';

/** @import { State, View } from '../types.d.ts' */
/** @import { Row } from './table.js' */

/** The tables: caption, heads, rows, what is shown if there are no rows, and a note. */
/** @type {[string, string[], (view: View, state: State) => Row[], string, string?][]} */
const TABLES = [
  [
    'Phases',
    ['phase', 'time', 'messages', 'bytes', 'longest gap', 'throughput*', 'latency*'],
    ({ phase: { costs, names } }, state) =>
      costs.map((cost) => {
        const { unwritableNs, roundTripNs, operations } = cost;
        const roundTrips = roundTripNs > 0 ? unwritableNs / roundTripNs : 0;
        return {
          cells: [
            `${cost.phase} ${names[cost.phase - 1]}`,
            span(cost.durationNs),
            count(cost.messages),
            bytes(cost.bytes),
            unwritableNs > 0
              ? `${describeGap(unwritableNs, state)}, ${roundTrips.toFixed(1)} round trips`
              : 'none',
            operations > 0 ? `${count(cost.operationsPerSecond)} requests/s` : '–',
            cost.latencyNs > 0 ? span(cost.latencyNs) : '–',
          ],
        };
      }),
    'no phase is complete yet',
    '* In the last second before the next phase, a fault or now. For a short phase, that second begins before the phase.',
  ],
  [
    'Shards',
    ['shard', 'now', 'for', 'longest gap', 'load', 'latency'],
    ({ shards }, state) =>
      shards.map((shard) => ({
        hue: hue(shard.id),
        cells: [
          shard.name,
          shard.availability,
          span(shard.sinceNs),
          shard.longestGapNs > 0 ? describeGap(shard.longestGapNs, state) : 'none',
          `${count(shard.opsPerSecond)} requests/s`,
          shard.latencyNs > 0 ? span(shard.latencyNs) : '–',
        ],
      })),
    'there is no shard yet',
  ],
  [
    'Faults',
    ['fault', 'suspected outage*'],
    ({ incidents }, state) =>
      incidents.map(({ text, atNs, affectedKeys, outageNs }) => ({
        cells: [
          `${clock(atNs)} ${text}`,
          !affectedKeys ? '–' : outageNs === null ? 'not over yet' : describeGap(outageNs, state),
        ],
      })),
    'no fault yet',
    '* A guess from times and nodes. A fault without one may have contributed too.',
  ],
  [
    'Sent',
    ['kind', 'messages', 'bytes'],
    ({ traffic }) =>
      traffic.map(({ kind, messages, bytes: sent }) => ({
        cells: [kind.replace('_', '-'), count(messages), bytes(sent)],
      })),
    'nothing was sent yet',
  ],
];

export class Numbers {
  constructor() {
    this.root = byId('panel-numbers');
  }

  /** @param {State} state */
  update(state) {
    const { view, tab } = state;
    if (!view || tab !== 'numbers') return;
    const draw = () =>
      (hasKeys() ? TABLES : TABLES.slice(1)).map(([caption, heads, rows, placeholder, note]) => {
        const isGroup = caption === 'Shards' && !hasKeys();
        const [name, first] = isGroup ? ['The group', ''] : [caption, heads[0] ?? ''];
        return table(name, [first, ...heads.slice(1)], rows(view, state), placeholder, note);
      });
    render(guard([view], draw), this.root);
  }
}
