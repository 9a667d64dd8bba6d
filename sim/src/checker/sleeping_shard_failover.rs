//! T2, a sleeping shard gets a new leader: if the node of a sleeping shard's leader crashes or
//! freezes, the shard has a new leader within the bound that holds for an active shard, while a
//! quorum of it runs, is connected and can take entries (TiKV: `check_peer_stale_state` wakes
//! hibernated regions; CockroachDB: a quiesced range follows the liveness of its leader's node).
//!
//! `T1` does not cover this: it measures client operations, and a sleeping shard has none.
//!
//! With the default options, a failover takes at most 4 s.

use std::time::Duration;

use litemap::LiteMap;

use super::disks::Disks;
use super::servable_keys::ServableKeys;
use super::{Property, PropertyInfo, Topic};
use crate::options::Options;
use shardscope_core::event::{Event, EventKind, Role};
use shardscope_core::id::{NodeId, ShardId};
use shardscope_core::key::Key;
use shardscope_core::probe::Fact;
use shardscope_core::runtime::Time;

/// The number of maximum election timeouts that a failover may take: one until the followers miss the leader, and two
/// for split votes.
const ELECTION_TIMEOUTS: u32 = 3;
/// The allowance for the votes, and for the interval at which a node checks its sleeping shards, when links and disks
/// are fast.
const SLACK: Duration = Duration::from_millis(300);
/// The number of one-way trips over the slowest link during a failover: a round trip each for the pre-vote and the
/// vote, and one crossing for messages already in flight.
const LINK_CROSSINGS: u32 = 5;

/// The checker for `T2`.
pub(crate) struct SleepingShardFailover {
    bound: Duration,
    servable: ServableKeys,
    shards: LiteMap<ShardId, Leadership>,
    /// No failover is overdue before this time.
    next_deadline: Time,
}

/// The leader of a shard.
struct Leadership {
    /// A key of the shard.
    key: Key,
    leader: Option<NodeId>,
    asleep: bool,
    /// When the shard lost its leader while it slept.
    lost_at: Option<Time>,
}

impl SleepingShardFailover {
    pub(crate) fn new(options: &Options) -> Self {
        let longest = Duration::from_millis(options.election_timeout_ms.1);
        let crossings = Duration::from_nanos(options.max_latency_ns()) * LINK_CROSSINGS;
        let flushes = Duration::from_nanos(options.flush_latency_ns) * LINK_CROSSINGS;
        let bound = longest * ELECTION_TIMEOUTS + SLACK + crossings + flushes;
        let servable = Default::default();
        let shards = Default::default();
        Self { bound, servable, shards, next_deadline: Time::MAX }
    }

    /// The node has crashed or frozen.
    fn on_node_lost(&mut self, node: NodeId, now: Time) {
        for (_, shard) in self.shards.iter_mut().filter(|(_, shard)| shard.leader == Some(node)) {
            if std::mem::take(&mut shard.asleep) {
                shard.lost_at = Some(now);
                self.next_deadline = self.next_deadline.min(now + self.bound);
            }
        }
    }

    /// Reports a shard that has been without a leader for too long, and computes the next deadline.
    fn check_deadlines(&mut self, now: Time) -> Result<(), String> {
        let mut next = Time::MAX;
        let mut late = None;
        for (id, shard) in self.shards.iter_mut() {
            let Some(lost_at) = shard.lost_at else { continue };
            let servable = self.servable.since(shard.key);
            match servable.map(|since| since.max(lost_at) + self.bound) {
                Some(due) if due < now => {
                    // Each loss is reported once.
                    shard.lost_at = None;
                    late = Some((*id, shard.leader, lost_at));
                }
                due => next = next.min(due.unwrap_or(now + self.bound)),
            }
        }
        self.next_deadline = next;
        let Some((shard, leader, lost_at)) = late else { return Ok(()) };
        let node = leader.map_or_else(String::new, |node| format!(" on {node}"));
        Err(format!(
            "{shard} was asleep when it lost its leader{node}, and has had no new leader for {} ms",
            now.since(lost_at).as_millis()
        ))
    }
}

impl Property for SleepingShardFailover {
    fn info(&self) -> PropertyInfo {
        PropertyInfo {
            id: "T2",
            name: "a sleeping shard gets a new leader",
            topics: &[Topic::MessageDelivered, Topic::OtherEvent, Topic::ServableKeys],
        }
    }

    fn check_event(&mut self, event: &Event, compared: &mut u64) -> Result<(), String> {
        match event.kind {
            EventKind::ReplicaStarted { shard, range: Some(range), .. } => {
                let key = range.start;
                let new = || Leadership { key, leader: None, asleep: false, lost_at: None };
                self.shards.entry(shard).or_insert_with(new).key = key;
            }
            EventKind::RoleChanged { node, shard, role: Role::Leader, .. } => {
                if let Some(shard) = self.shards.get_mut(&shard) {
                    (shard.leader, shard.asleep) = (Some(node), false);
                    *compared += u64::from(shard.lost_at.take().is_some());
                }
            }
            EventKind::ReplicaSlept { node, shard, .. }
            | EventKind::ReplicaWoke { node, shard, .. } => {
                let asleep = matches!(event.kind, EventKind::ReplicaSlept { .. });
                let shard = self.shards.get_mut(&shard);
                if let Some(shard) = shard.filter(|shard| shard.leader == Some(node)) {
                    shard.asleep = asleep;
                }
            }
            EventKind::NodeCrashed { node, .. } | EventKind::NodePaused { node } => {
                self.on_node_lost(node, event.time);
            }
            // The node still leads the shard, unless another one has taken over.
            EventKind::NodeResumed { node } => {
                let led = self.shards.iter_mut().filter(|(_, shard)| shard.leader == Some(node));
                led.for_each(|(_, shard)| shard.lost_at = None);
            }
            _ => {}
        }
        if event.time <= self.next_deadline { Ok(()) } else { self.check_deadlines(event.time) }
    }

    fn check_fact(&mut self, fact: &Fact, _: &Disks, _: &mut u64) -> Result<(), String> {
        self.servable.on_fact(fact);
        Ok(())
    }
}

#[cfg(test)]
mod tests {
    use std::rc::Rc;

    use super::super::test_events::{CheckerTest, crashed, role, started};
    use super::*;
    use shardscope_core::event::Origin;
    use shardscope_core::id::ReplicaId;
    use shardscope_core::key::KeyRange;

    const SHARD: ShardId = ShardId(1);

    fn slept(node: u16) -> EventKind {
        let replica = ReplicaId(node.into());
        EventKind::ReplicaSlept { node: NodeId(node), shard: SHARD, replica }
    }

    fn served(ranges: &[(u64, u64)], seconds: u64) -> Fact {
        let ranges = ranges.iter().map(|(first, last)| KeyRange::inclusive(*first, *last));
        let at = Time::from_nanos(seconds * 1_000_000_000);
        Fact::ServableKeys { ranges: Rc::new(ranges.collect()), at }
    }

    /// `n1` leads shard_a and crashes after ten seconds, while the shard is asleep or not.
    fn new_checker(asleep: bool) -> CheckerTest<SleepingShardFailover> {
        let mut checker = CheckerTest::new(SleepingShardFailover::new(&Options::default()));
        checker.accepts(started((1, 1, 1), Origin::Bootstrap, Some((1, 200))));
        checker.accepts_fact(&served(&[(1, 200)], 0));
        checker.accepts(role((1, 1, 1), Role::Leader, 6));
        if asleep {
            [2, 3, 1].into_iter().for_each(|node| checker.accepts(slept(node)));
        }
        checker.at(10_000_000);
        checker.accepts(crashed(1));
        checker
    }

    #[test]
    fn accepts_a_new_leader_within_the_bound() {
        let mut checker = new_checker(true);
        checker.at(13_500_000);
        checker.accepts(role((2, 1, 2), Role::Leader, 7));
        checker.at(60_000_000);
        checker.accepts(crashed(5));
        assert_eq!(checker.compared, 1);
    }

    #[test]
    fn rejects_a_shard_without_a_new_leader() {
        let mut checker = new_checker(true);
        checker.at(15_000_000);
        checker.rejects(crashed(5), "shard_a was asleep when it lost its leader on n1");
        checker.accepts(crashed(4));
    }

    #[test]
    fn ignores_shards_that_are_active_or_without_a_quorum() {
        let mut alone = new_checker(true);
        alone.accepts_fact(&served(&[], 10));
        alone.at(60_000_000);
        alone.accepts(crashed(5));
        alone.accepts_fact(&served(&[(1, 200)], 60));
        alone.at(65_000_000);
        alone.rejects(crashed(4), "shard_a was asleep");
        let mut awake = new_checker(false);
        awake.at(60_000_000);
        awake.accepts(crashed(5));
    }
}
