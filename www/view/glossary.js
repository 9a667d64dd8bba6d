// The glossary of the help, with TiKV's names, and what the help says about this build.

import { byId } from '../dom.js';
import { bytes } from '../format.js';
import { pageSource } from '../source.js';
import { html, render } from '../vendor/lit-html.js';

/** @import { State } from '../types.d.ts' */

/** @type {[word: string, meaning: string][]} */
const WORDS = [
  ['node', 'a server with its own disk: up, paused or down (TiKV: store)'],
  ['shard', 'a key range with its own raft group (TiKV: region)'],
  ['replica', 'one shard on one node; its id is never reused (TiKV: peer)'],
  [
    'epoch',
    'the version of a shard’s range, which each split and merge raises; its config counts the membership changes (TiKV: RegionEpoch)',
  ],
  ['frozen shard', 'serves nothing until its left neighbour absorbs it, or the merge is cancelled'],
  ['descriptor', 'id, range, epoch and replicas of a shard'],
  ['leader', 'the replica that proposes entries and answers reads; at most one in each term'],
  ['term', 'the number of an election; a shard from a split starts after term 5, as in TiKV'],
  ['majority', 'more than half of all voters, whether they are up or not; also called a quorum'],
  ['apply', 'to carry out a committed entry, which changes the values of a replica'],
  ['voter', 'a replica with a vote; a majority of the voters must store each entry'],
  ['learner', 'a replica that receives the log but has no vote'],
  ['candidate', 'a replica that asks for votes in the next term'],
  [
    'entry',
    'one record of the log; committed once the leader that created it knows that a majority has it on disk, or once a later entry is committed',
  ],
  ['snapshot', 'range, epoch, data and sessions at one index; replaces the log up to there'],
  [
    'joint configuration',
    'old and new voters decide together until a membership change is complete',
  ],
  ['placement', 'the scheduler: allocates ids and moves replicas to the wanted layout (TiKV: PD)'],
  [
    'map',
    'what placement or a client knows of the shards; it can be outdated (TiKV: region cache)',
  ],
  ['route', 'one range in a client’s map, with its shard, epoch and leader'],
  ['link', 'one direction between two nodes: a cut one loses messages, a held one keeps them'],
  ['seed', 'the number from which all random choices follow: latencies, timeouts, client requests'],
  ['rerun', 'the same scenario again, with another seed'],
  ['tombstone', 'what remains of a destroyed replica, so that no late message recreates it'],
  [
    'outage',
    '250 ms or more in which a write to a range is waiting, and none is acknowledged; more if ordinary writes take that long',
  ],
  [
    'latency',
    'the time from a request to its reply, including retries; the median of the last second',
  ],
  ['violation', 'a state or reply that a safety property forbids'],
];

/** The glossary for a user's application, which has no shards. */
/** @type {[word: string, meaning: string][]} */
const OWN_WORDS = [
  ['node', 'a process of your application, with its stores: up, paused or down'],
  ['group', 'all nodes together: they keep the same log'],
  ['leader', 'the node that takes requests, and sends them to the others as entries'],
  ['voter', 'a node with a vote; a majority of the voters must store each entry'],
  ['learner', 'a node that receives the log but has no vote'],
  ['candidate', 'a node that asks for votes in the next term'],
  [
    'entry',
    'one record of the log; committed once the leader that created it knows that a majority has it on disk, or once a later entry is committed',
  ],
  ['snapshot', 'the state of a node at one entry; replaces the log up to there'],
  ['link', 'one direction between two nodes: a cut one loses messages, a held one keeps them'],
  [
    'seed',
    'the number from which all random choices follow: latencies, timeouts, requests, faults',
  ],
  ['rerun', 'the same faults again, with another seed'],
  ['outage', '250 ms or more in which a write is waiting, and none is acknowledged'],
  [
    'latency',
    'the time from a request to its reply, including retries; the median of the last second',
  ],
];

/** @param {[string, string][]} entries */
const list = (entries) =>
  entries.map(([name, meaning]) => html`<dt>${name}</dt><dd>${meaning}</dd>`);

export function fillGlossary() {
  render(list(pageSource().isSharded ? WORDS : OWN_WORDS), byId('glossary'));
}

/** The part of the help that describes this build. */
export class About {
  constructor() {
    this.root = byId('about');
    /** @type {State['versions']} */
    this.drawn = null;
  }

  /** @param {State} state */
  update({ versions }) {
    if (!versions || versions === this.drawn) return;
    this.drawn = versions;
    const files = /** @type {PerformanceResourceTiming[]} */ (
      performance.getEntriesByType('resource')
    );
    const loaded = files.reduce((sum, { encodedBodySize }) => sum + encodedBodySize, 0);
    render(
      list([
        ['ShardScope', versions.shardscope],
        [
          'OpenRaft',
          `${versions.openraft}, the published crate, ${pageSource().isSharded ? 'compiled to WebAssembly' : 'in your test'}`,
        ],
        [
          'Loaded',
          loaded > 0 ? `${bytes(loaded)} over the network, and the engine` : 'from one file',
        ],
        [
          'Stored',
          'your theme, your scenarios, and what the page has shown you, in this browser only',
        ],
      ]),
      this.root,
    );
  }
}
