// Short answers to common questions about Raft and sharding. Each stands with the lesson that shows it, or with the classroom.

import { byId } from '../dom.js';
import { html, nothing, render } from '../vendor/lit-html.js';
import { drawDeviation } from './deviations.js';
import { headlineOf } from './headline.js';

/** @import { State } from '../types.d.ts' */

/** @type {[question: string, answer: string, lesson: string][]} */
const QUESTIONS = [
  [
    'What starts an election, and why are the timeouts random?',
    'A follower that hears no heartbeat cannot tell a dead leader from a broken link. After a timeout it starts an election. Here, it first waits for its leader’s lease and holds a pre-vote, which are additions to Raft. Random timeouts make one follower first. If the votes are split anyway, the candidates time out again and try a new term.',
    'why-random',
  ],
  [
    'Can a node with an old log win?',
    'Not if it lacks a committed entry. A voter refuses a candidate whose log is older than its own: it compares the terms of the last entries, and then the lengths.',
    'why-log-check',
  ],
  [
    'Can there be two leaders?',
    'Not in one term, because each node votes once. (OpenRaft can allow that, but ShardScope follows the Raft paper.) An old leader may not know of its successor yet, but has no majority. If a partition leaves no side with a majority, neither side can write.',
    'why-vote',
  ],
  [
    'What if a leader runs, but its disk is stuck or full?',
    'Its heartbeats prevent an election, so Raft alone would keep it. Here, a node watches its own disk, and hands its leadership to a healthy follower.',
    'why-flush',
  ],
  [
    'Can I choose the leader?',
    'Raft has no priorities. A leader can hand over to a follower that has caught up, which then starts an election at once. Schedulers use that to place leaders.',
    'why-random',
  ],
  [
    'Is an entry committed as soon as a majority has it?',
    'Only if it is from the leader’s own term. An older one could still be overwritten by a node with a newer last entry (figure 8 of the Raft paper). So a new leader first commits an empty entry, which commits all before it.',
    'why-old-term',
  ],
  [
    'What happens to entries that were not committed?',
    'They are committed once a leader that has them commits an entry of its own term. Until then, a later leader that lacks them can overwrite them, even if a majority has them. A committed entry is never overwritten.',
    'why-old-term',
  ],
  [
    'Has a write failed if it times out?',
    'The client cannot know. It retries with the same number, and the write takes effect once.',
    'why-serial',
  ],
  [
    'Do reads enter the log? Can followers serve them?',
    'A read needs no entry: the leader confirms its leadership with one round of heartbeats (ReadIndex). A follower asks the leader for the newest committed entry, and answers once it has applied that.',
    'why-read',
  ],
  [
    'Does Raft depend on clocks?',
    'Only for its timeouts, so a wrong clock can cause elections, but loses no data. Lease reads skip the round of heartbeats, and are correct only if the clocks run at similar speeds.',
    'why-read',
  ],
  [
    'What must be on disk?',
    'The log, the term and the vote, before the replica answers. It can learn the commit index again, and rebuild its values from a snapshot and the log.',
    'why-flush',
  ],
  [
    'How does a follower catch up? Does the log grow for ever?',
    'The leader finds the last entry that both logs share, and sends the rest. Each replica replaces its old entries with a snapshot. A follower that needs those gets the snapshot.',
    'why-log-check',
  ],
  [
    'What if a majority is down?',
    'The shard serves nothing until enough nodes return. If their disks are lost, an operator has to start a new group from the remaining data, which may lack acknowledged writes.',
    'why-three',
  ],
  [
    'How are nodes added and removed?',
    'A new node first catches up as a learner, without a vote. Then two entries change the voters, with a joint configuration between them. Here, a leader hands over before it is removed.',
    'why-joint',
  ],
  [
    'Do more replicas make it faster?',
    'Not for writes: the leader handles each one, and sends more copies. More shards do, because each has its own leader. A node holds replicas of many shards, so that load can move in small pieces.',
    'more-replicas',
  ],
  [
    'Should I shard by range or by hash?',
    'Ranges keep neighbouring keys together, so scans are cheap, but keys that only increase all land in one shard. Hashes spread the writes, and make each scan ask every shard.',
    'increasing-keys',
  ],
  [
    'Does it help to split in advance?',
    'Not with keys that only increase: the hot spot visits one shard after another. With hashed keys it does, because all shards get writes from the start.',
    'increasing-keys',
  ],
  [
    'Can I fail over to a second data centre?',
    'Not automatically, if the first has the majority. A third site needs only one voter, and no clients, to decide which of the two goes on.',
    'data-centres',
  ],
  [
    'Are several shards consistent with each other?',
    'Each key is linearizable, because one shard owns it at a time. But shards share no log. An atomic change of several needs a protocol on top, such as two-phase commit, which ShardScope does not have.',
    'why-route',
  ],
  [
    'What do clients notice of a split or a merge?',
    'Both raise the epoch of the remaining shards. A request with the old epoch is refused once, and the client retries with the new ranges. After a split, the leader corrects writes itself, so only the new shard pauses, for its election.',
    'why-route',
  ],
  [
    'Does Raft survive a node that lies?',
    'No. It survives crashes, and lost, late or repeated messages. It trusts every message, and every disk that reports a flush.',
    'why-flush',
  ],
  [
    'How do I stage a split vote?',
    'Crash n1, and build a wall between n3 and n4. Then time out one node on each side.',
    'classroom',
  ],
  [
    'How do I stage figure 8 of the Raft paper?',
    'Build a wall between n2 and n3, write, and crash n1. Time out n5. When it has won, build a wall to its left, and crash it. Remove the first wall, restart n1, and time it out until it wins. Continue until three nodes have the write, and crash n1. Remove the other wall, restart n5, time it out until it wins, and continue.',
    'classroom',
  ],
];

/**
 * The headline's link to the table of differences, and the questions of the run's lesson with their answers folded away.
 * @param {State} state
 */
export function drawQuestions(state) {
  const { view, commentary } = state;
  const name = commentary?.lesson?.name ?? view?.scenario?.name;
  const own = QUESTIONS.filter(([, , lesson]) => lesson === name);
  const items = own.map(
    ([question, answer]) => html`<details><summary>${question}</summary><p>${answer}</p></details>`,
  );
  const questions = items.length > 0 ? html`<div class="questions">${items}</div>` : nothing;
  return [drawDeviation(headlineOf(state)), questions];
}

/** Shows them below the details of the headline. */
export class RelatedQuestions {
  /** @param {State} state */
  update(state) {
    render(drawQuestions(state), byId('more-questions'));
  }
}
