//! T1, clients are answered in time: while a quorum of a key's shard runs, is connected and can
//! take entries, and the client can reach it, an operation on the key completes within a bound that
//! follows from the options (the liveness phase of TigerBeetle's simulator; CockroachDB's roachtest
//! `failover`, which bounds how long a range is unavailable).
//!
//! Availability is derived from the true state of the cluster (`servable_keys`), not from which replica leads or which
//! one the client asks. At least one replica of the quorum must be able to lead and to apply entries. A replica whose
//! apply loop is stuck stops counting once it is sent a snapshot. The keys of a frozen shard count only while its left
//! neighbour can serve too, because that shard's log decides the merge.
//!
//! The bound is 5 s with the default options, and each part of a scan gets the full bound. It grows with slower links
//! and disks, and if there are more clients than a node can queue. It also grows with each forced election that is
//! still pending, because such elections queue up behind a stuck disk. With that many clients, it also grows by the
//! time in office of each leader that is replaced before a client can find it and get through its queue.
//!
//! The bound restarts when a lost quorum returns, and after anything that may require another election:
//!
//! - a fault of the leader's node,
//! - a forced election,
//! - a clock change on one of the shard's nodes,
//! - a delayed message of the shard.
//!
//! Only operations that had a quorum throughout count as compared. A full swarm batch fails unless at least half of its
//! operations do.

use std::time::Duration;

use litemap::LiteMap;

use super::disks::Disks;
use super::servable_keys::ServableKeys;
use super::{Property, PropertyInfo, Topic};
use crate::options::Options;
use shardscope_core::event::{Event, EventKind, Role};
use shardscope_core::id::{ClientId, ShardId};
use shardscope_core::key::Key;
use shardscope_core::probe::Fact;
use shardscope_core::runtime::Time;
use shardscope_core::traffic::Endpoint;

/// The number of maximum election timeouts that a failover may take: one until the followers miss the leader, up to two
/// for split votes, and one for clients that back off before they retry.
const ELECTION_TIMEOUTS: u32 = 4;
/// The allowance for the client's backoff and the response when links and disks are fast.
const SLACK: Duration = Duration::from_millis(200);
/// The number of one-way trips over the slowest link during a failover: a round trip each for the pre-vote, the vote,
/// the new leader's first entry, the operation's entry and the client's request, and one more if the request is
/// redirected.
const LINK_CROSSINGS: u32 = 12;

/// The number of sequential flushes during a failover: four for the election, and two each for the new leader's first
/// entry and the operation's entry.
const FLUSHES: u32 = 8;
/// A candidate waits for a flush in progress, and then flushes its vote.
const FLUSHES_PER_CAMPAIGN: u32 = 2;

/// The checker for `T1`.
pub(crate) struct AnsweredInTime {
    bound: Duration,
    /// How long a replica needs to start an election.
    campaign: Duration,
    /// How many elections were forced in each shard since it last elected a leader. Raft starts them one by one.
    forced: LiteMap<ShardId, u32>,
    /// How long a client needs to find an overloaded leader and get through its queue; zero without overload.
    queueing: Duration,
    elected_at: LiteMap<ShardId, Time>,
    servable: ServableKeys,
    waiting: LiteMap<ClientId, Waiting>,
    /// The last operation reported as late.
    late: Option<(ClientId, u64)>,
    /// No operation is late before this time.
    next_deadline: Time,
    now: Time,
}

/// An operation without a response yet.
#[derive(Clone, Copy, Debug)]
struct Waiting {
    serial: u64,
    key: Key,
    since: Time,
    /// The shard to which the last attempt was sent.
    shard: Option<ShardId>,
    /// For how long that shard has had leaders that were replaced too soon.
    excused: Duration,
}

impl AnsweredInTime {
    pub(crate) fn new(options: &Options) -> Self {
        let longest = Duration::from_millis(options.election_timeout_ms.1);
        let crossings = Duration::from_nanos(options.max_latency_ns()) * LINK_CROSSINGS;
        let flush = Duration::from_nanos(options.flush_latency_ns);
        // With more clients than a node can queue, a client waits for its turn: at the old leader, and at the new one.
        let turn = Duration::from_secs(options.clients.into()).checked_div(options.node_capacity);
        let turn = turn.filter(|turn| *turn > options.timeouts().serve).unwrap_or_default();
        let bound = longest * ELECTION_TIMEOUTS + SLACK.max(crossings + flush * FLUSHES) + turn * 2;
        let servable = Default::default();
        let waiting = Default::default();
        let late = Default::default();
        let campaign = flush * FLUSHES_PER_CAMPAIGN;
        let forced = Default::default();
        Self {
            bound,
            campaign,
            forced,
            queueing: if turn.is_zero() { Duration::ZERO } else { options.timeouts().serve * 2 },
            elected_at: LiteMap::new(),
            servable,
            waiting,
            late,
            next_deadline: Time::ZERO,
            now: Time::ZERO,
        }
    }

    fn begin(&mut self, client: ClientId, waiting: Waiting) {
        self.next_deadline = self.next_deadline.min(waiting.since + self.bound);
        self.waiting.insert(client, waiting);
    }

    fn note_election(&mut self, shard: ShardId) {
        self.forced.remove(&shard);
        let in_office = self.elected_at.insert(shard, self.now).map(|at| self.now.since(at));
        let Some(in_office) = in_office.filter(|it| *it < self.queueing) else { return };
        for (_, waiting) in self.waiting.iter_mut().filter(|it| it.1.shard == Some(shard)) {
            waiting.excused += in_office;
        }
    }

    /// Reports an operation that has exceeded the bound, and computes the next deadline.
    fn check_deadlines(&mut self) -> Result<(), String> {
        let mut next = self.now + self.bound;
        let mut late = None;
        let forced = self.campaign * self.forced.values().copied().max().unwrap_or(0);
        for (client, waiting) in &self.waiting {
            let Some(servable) = self.servable.since(waiting.key) else { continue };
            let due =
                waiting.since.max(servable) + self.bound.saturating_add(forced) + waiting.excused;
            if due < self.now {
                late = Some((*client, *waiting));
            } else {
                next = next.min(due);
            }
        }
        self.next_deadline = next;
        let Some((client, Waiting { serial, key, since, .. })) = late else { return Ok(()) };
        // Each operation is reported once.
        self.waiting.remove(&client);
        self.late = Some((client, serial));
        self.next_deadline = self.now;
        let waited = self.now.since(since).as_millis();
        Err(format!(
            "{client}'s operation {serial} on key {key} has had no response for {waited} ms, \
             although a quorum could have served it for the last {} ms",
            self.bound.as_millis()
        ))
    }
}

impl Property for AnsweredInTime {
    fn info(&self) -> PropertyInfo {
        PropertyInfo {
            id: "T1",
            name: "answered in time",
            topics: &[
                Topic::MessageDelivered,
                Topic::ClientOperation,
                Topic::OtherEvent,
                Topic::ServableKeys,
            ],
        }
    }

    fn check_event(&mut self, event: &Event, compared: &mut u64) -> Result<(), String> {
        self.now = event.time;

        match event.kind {
            EventKind::Invoked { client, serial, key, .. } => {
                let (since, excused) = (event.time, Duration::ZERO);
                self.begin(client, Waiting { serial, key, since, shard: None, excused });
            }
            EventKind::MessageDelivered {
                from: Endpoint::Client(client),
                shard: Some(shard),
                ..
            } => {
                if let Some(waiting) = self.waiting.get_mut(&client) {
                    waiting.shard = Some(shard);
                }
            }
            EventKind::ElectionForced { shard, .. } => *self.forced.entry(shard).or_default() += 1,
            EventKind::RoleChanged { shard, role: Role::Leader, .. } => self.note_election(shard),
            EventKind::Scanned { client, next, .. } => {
                if let Some(waiting) = self.waiting.get(&client).copied() {
                    self.begin(
                        client,
                        Waiting {
                            key: next,
                            since: event.time,
                            excused: Duration::ZERO,
                            ..waiting
                        },
                    );
                }
            }
            EventKind::Completed { client, .. } => {
                if let Some(waiting) = self.waiting.remove(&client) {
                    let servable = self.servable.since(waiting.key);
                    *compared += u64::from(servable.is_some_and(|at| at <= waiting.since));
                }
            }
            _ => {}
        }
        if self.now <= self.next_deadline { Ok(()) } else { self.check_deadlines() }
    }

    fn operations(&self) -> Vec<(ClientId, u64)> {
        self.late.into_iter().collect()
    }

    fn check_fact(&mut self, fact: &Fact, _: &Disks, _: &mut u64) -> Result<(), String> {
        self.servable.on_fact(fact);
        Ok(())
    }
}

#[cfg(test)]
mod tests {
    use std::rc::Rc;

    use super::super::test_events::{CheckerTest, ended, invoked, role};
    use super::*;
    use shardscope_core::event::OperationOutcome;
    use shardscope_core::id::{NodeId, ReplicaId};
    use shardscope_core::key::KeyRange;
    use shardscope_core::operation::{Answer, Operation};
    use shardscope_core::traffic::MessageKind;

    fn new_checker() -> CheckerTest<AnsweredInTime> {
        CheckerTest::new(AnsweredInTime::new(&Options::default()))
    }

    /// Sets the time of the following events.
    fn at(checker: &mut CheckerTest<AnsweredInTime>, seconds: u64) {
        checker.at(seconds * 1_000_000);
    }

    fn served(ranges: &[(u64, u64)], seconds: u64) -> Fact {
        let ranges =
            ranges.iter().map(|(first, last)| KeyRange::inclusive(*first, *last)).collect();
        Fact::ServableKeys {
            ranges: Rc::new(ranges),
            at: Time::from_nanos(seconds * 1_000_000_000),
        }
    }

    fn done(client: u64, key: u64) -> EventKind {
        ended(client, 1, key, Operation::Read, OperationOutcome::Ok, Some(Answer::Value(None)))
    }

    fn heartbeat(id: u64) -> EventKind {
        let (from, to) = (Endpoint::Node(NodeId(1)), Endpoint::Node(NodeId(2)));
        let (kind, shard) = (MessageKind::Heartbeat, Some(ShardId(1)));
        EventKind::MessageDelivered { id, kind, reply: false, shard, from, to }
    }

    #[test]
    fn a_late_response_is_rejected() {
        let mut checker = new_checker();
        checker.accepts_fact(&served(&[(1, 200)], 0));
        checker.accepts(invoked(1, 1, 50, Operation::Read));
        checker.accepts(invoked(2, 1, 60, Operation::Read));
        at(&mut checker, 4);
        checker.accepts(done(1, 50));
        assert_eq!(checker.compared, 1);
        at(&mut checker, 6);
        checker.rejects(
            invoked(1, 2, 50, Operation::Read),
            "c2's operation 1 on key 60 has had no response",
        );
    }

    #[test]
    fn time_without_a_quorum_does_not_count() {
        let mut checker = new_checker();
        checker.accepts_fact(&served(&[(1, 200)], 0));
        checker.accepts(invoked(1, 1, 150, Operation::Read));
        at(&mut checker, 4);
        checker.accepts_fact(&served(&[(1, 100)], 4));
        at(&mut checker, 20);
        checker.accepts(invoked(2, 1, 50, Operation::Read));
        checker.accepts_fact(&served(&[(1, 100), (101, 200)], 20));
        at(&mut checker, 24);
        checker.accepts(done(2, 50));
        checker.accepts(invoked(2, 2, 50, Operation::Read));
        at(&mut checker, 26);
        checker.rejects(done(2, 50), "c1's operation 1 on key 150");
        assert_eq!(checker.compared, 2);
    }

    #[test]
    fn forced_elections_extend_the_bound() {
        let options = Options { flush_latency_ns: 100_000_000, ..Options::default() };
        let mut checker = CheckerTest::new(AnsweredInTime::new(&options));
        checker.accepts_fact(&served(&[(1, 200)], 0));
        checker.accepts(invoked(1, 1, 50, Operation::Read));
        for _ in 0..10 {
            let (node, shard, replica) = (NodeId(1), ShardId(1), ReplicaId(1));
            checker.accepts(EventKind::ElectionForced { node, shard, replica });
        }
        at(&mut checker, 6);
        checker.accepts(heartbeat(1));
        at(&mut checker, 8);
        checker.rejects(heartbeat(2), "c1's operation 1 on key 50 has had no response");
    }

    #[test]
    fn only_short_terms_of_an_overloaded_shard_extend_the_bound() {
        let after_elections = |clients, shard, every_ms| {
            let options = Options { clients, node_capacity: 100, ..Options::default() };
            let mut checker = CheckerTest::new(AnsweredInTime::new(&options));
            checker.accepts_fact(&served(&[(1, 200)], 0));
            checker.accepts(invoked(1, 1, 50, Operation::Read));
            let (from, to) = (Endpoint::Client(ClientId(1)), Endpoint::Node(NodeId(1)));
            let (id, kind, reply, shard) = (1, MessageKind::Read, false, Some(ShardId(shard)));
            checker.accepts(EventKind::MessageDelivered { id, kind, reply, shard, from, to });
            for ms in (0..4_000).step_by(every_ms) {
                checker.at(ms * 1_000);
                checker.accepts(role((1, 1, 1), Role::Leader, ms));
            }
            at(&mut checker, 8);
            checker
        };
        after_elections(50, 1, 200).accepts(heartbeat(2));
        for (clients, shard, every_ms) in [(5, 1, 200), (50, 2, 200), (50, 1, 600)] {
            after_elections(clients, shard, every_ms).rejects(heartbeat(2), "has had no response");
        }
    }

    #[test]
    fn a_split_does_not_restart_the_bound() {
        let mut checker = new_checker();
        checker.accepts_fact(&served(&[(1, 200)], 0));
        checker.accepts(invoked(1, 1, 150, Operation::Read));
        at(&mut checker, 3);
        checker.accepts_fact(&served(&[(1, 100), (101, 200)], 3));
        at(&mut checker, 6);
        checker.rejects(invoked(2, 1, 50, Operation::Read), "c1's operation 1");
    }
}
