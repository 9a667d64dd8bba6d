// The table of the differences between this cluster, the Raft paper and TiKV. A sentence that depends on one links to its row.

import { byId } from '../dom.js';
import { html, nothing, render } from '../vendor/lit-html.js';

/** @import { Caption, Deviation } from '../types.d.ts' */

/** @typedef {[subject: string, paper: string, here: string, tikv: string]} Row */

const NO_SHARDS = 'The paper has no shards.';

/** @type {Record<Deviation, Row>} */
const LINKED = {
  'pre-vote': [
    'Pre-vote',
    'None: a node that times out raises its term at once. Ongaro’s thesis adds the pre-vote.',
    'A node first asks whether it could win. ShardScope switches this option of OpenRaft on, and lets the best of several candidates go first. The paper’s rules switch it off.',
    'On by default.',
  ],
  lease: [
    'Votes while a leader is alive',
    'Figure 2 has no such rule. Section 6 lets a node ignore candidates shortly after it has heard from its leader.',
    'OpenRaft’s followers refuse candidates for the longest election timeout, the leader’s lease. Their own timers start after that. The exceptions are the leader itself, and the successor that it has named.',
    'A follower ignores candidates for the shortest election timeout, except for the successor that its leader has named.',
  ],
  'step-down': [
    'A leader without a majority',
    'It leads until it learns of a higher term.',
    'ShardScope makes it step down after its lease, unless the timers are held or the paper’s rules are on.',
    'It steps down (check quorum).',
  ],
  'leased-writes': [
    'Writes to such a leader',
    'It appends them, but cannot commit them.',
    'OpenRaft refuses them once the lease has ended.',
    'It appends them until it steps down.',
  ],
  'refusal-term': [
    'A higher term',
    'A node adopts it from every request and reply.',
    'In OpenRaft, a node that refuses its vote keeps its own term.',
    'A node adopts it, except from a request for a pre-vote, or from a candidate that it ignores.',
  ],
  'stored-vote': [
    'votedFor',
    'It is empty in a new term, until the node votes.',
    'OpenRaft stores a term only together with a node. So votedFor also names a leader or a candidate that the node has merely learned of. If a lesson starts a node in a term but names no vote, that node cannot vote until the next term.',
    'As in the paper.',
  ],
  'one-leader': [
    'Leaders in one term',
    'At most one.',
    'At most one. ShardScope chooses that: by default, OpenRaft allows several, and orders them by node id.',
    'At most one.',
  ],
  'empty-entry': [
    'A new leader’s first entry',
    'Figure 2 has none. Section 8 adds an empty entry, so that the leader learns what is committed.',
    'OpenRaft always appends an empty entry.',
    'Always an empty entry.',
  ],
  'next-index': [
    'Repairing a log',
    'After a refusal, the leader lowers nextIndex by one. The follower deletes entries only when it accepts new ones.',
    'OpenRaft bisects in steps of eight, so in a short log it starts again at entry 1. A follower deletes an entry of another term, and all after it, as it refuses.',
    'The follower’s refusal says where to continue.',
  ],
  'first-term': [
    'The first term and index',
    'Both count from 1.',
    'From 1 in a simulated cluster’s first shards. A shard from a split starts after term 5 and index 5, so that its replicas are newer than one that has no data yet.',
    'Every region starts after term 5 and index 5.',
  ],
  'split-writes': [
    'A write that a split overtakes',
    NO_SHARDS,
    'ShardScope’s leader corrects its epoch, or hands it to the new shard.',
    'It usually stays out of the log. The leader holds it until the split is applied, and refuses it with EpochNotMatch. The client retries.',
  ],
  configuration: [
    'When a configuration takes effect',
    'As soon as it is in a node’s log, committed or not.',
    'As in the paper.',
    'When the node applies it.',
  ],
};

/** @type {Row[]} */
const OTHERS = [
  [
    'Heartbeats',
    'An AppendEntries without entries, which names the entry before nextIndex.',
    'OpenRaft’s heartbeats name the entry at matchIndex, and travel apart from the entries.',
    'A message of its own.',
  ],
  [
    'commitIndex',
    'It starts at 0 after a restart.',
    'ShardScope stores it with the log, but does not wait for the disk, so a crash can lower it. A new leader sends leaderCommit 0 until it has committed an entry of its own.',
    'It is stored with the term and the vote.',
  ],
  [
    'InstallSnapshot',
    'In chunks, with offset and done.',
    'In one message, after the leader has asked whether it is needed.',
    'As files, over a connection of their own.',
  ],
  [
    'Reads',
    'The leader exchanges heartbeats with a majority first. Section 8 mentions leases as an alternative.',
    'As in the paper, with ReadIndex. Leases are an option.',
    'With a lease by default, and with ReadIndex if that has expired.',
  ],
  [
    'A repeated write',
    'Section 8 numbers each client’s requests, and applies each number once.',
    'As in the paper. Splits and merges carry these numbers along.',
    'A region has no such numbers, so a raw write is applied again. A transaction’s repeated prewrite or commit is recognized by its start timestamp.',
  ],
  [
    'Who decides to split',
    NO_SHARDS,
    'Placement.',
    'Mostly the region’s leader. PD gives it the new ids.',
  ],
  [
    'Which half keeps the id',
    NO_SHARDS,
    'The one with the smaller keys.',
    'By default, the one with the larger keys.',
  ],
  [
    'What a split writes to disk',
    NO_SHARDS,
    'A snapshot of each half.',
    'Only metadata, because by default all regions of a store share one RocksDB.',
  ],
  [
    'A move',
    'New nodes catch up without a vote. Then one joint configuration replaces the old ones.',
    'One joint configuration promotes the learners, and a second removes the old voters. The four phases leave shard_b with two voters, so it cannot survive a crash.',
    'One joint configuration promotes the new voters and demotes the old ones. PD keeps three voters by default.',
  ],
  [
    'A merge',
    NO_SHARDS,
    'It waits until every replica is frozen, as in CockroachDB.',
    'It does not wait for every replica to freeze: CommitMerge carries the entries that some may lack.',
  ],
  [
    'Placement',
    NO_SHARDS,
    'One process with one disk. While it is down, shards serve requests, but none splits or moves.',
    'PD is replicated with etcd.',
  ],
];

/**
 * Opens the table.
 * @param {Deviation | null} marked the row to show
 */
export function showDeviations(marked) {
  const draw = (/** @type {Row} */ [subject, paper, here, tikv], isMarked = false) =>
    html`<tr aria-current=${isMarked ? 'true' : nothing}><th scope="row">${subject}</th><td data-of="Paper">${paper}</td><td data-of="Here">${here}</td><td data-of="TiKV">${tikv}</td></tr>`;
  const dialog = /** @type {HTMLDialogElement} */ (byId('deviations-dialog'));
  render(
    html`<form method="dialog"><h2 id="deviations-title">What is Raft, and what is not</h2><button type="submit" class="icon" aria-label="Close">×</button></form>
      <table class="deviations">
        <thead><tr><td></td><th scope="col">The Raft paper</th><th scope="col">OpenRaft and ShardScope</th><th scope="col">TiKV</th></tr></thead>
        <tbody>${Object.entries(LINKED).map(([name, row]) => draw(row, name === marked))}${OTHERS.map((row) => draw(row))}</tbody>
      </table>
      <p>To switch on the paper’s rules, press <b>Set the logs</b> in the classroom, or write <code>option paper_rules = on</code> in a script.</p>`,
    dialog,
  );
  dialog.showModal();
  dialog.querySelector('[aria-current]')?.scrollIntoView({ block: 'center' });
}

/**
 * The link from a sentence to its row.
 * @param {Pick<Caption, 'deviation'> | undefined} caption
 */
export function drawDeviation(caption) {
  const name = caption?.deviation;
  return name
    ? html`<p class="deviation"><button type="button" aria-haspopup="dialog" @click=${() => showDeviations(name)}>Compare with the paper and TiKV: ${LINKED[name][0]}</button></p>`
    : nothing;
}
