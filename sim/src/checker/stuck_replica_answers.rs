//! T9, a stuck replica answers: while a replica applies no entries, but its node runs and can write, it answers the
//! raft messages of other replicas. Its shard may need its log and its vote.
//!
//! A heartbeat needs a reply only if a leader sent it. The notice that wakes a sleeping shard is of the same kind, but
//! has no reply.
//!
//! A stuck replica that has been sent a snapshot is not checked, because OpenRaft then stores no entry and no vote.

use std::time::Duration;

use litemap::LiteMap;

use super::{Property, PropertyInfo, Topic};
use crate::fault::{ActiveFaults, Effect};
use crate::options::Options;
use shardscope_core::event::{Event, EventKind, Role};
use shardscope_core::id::{NodeId, ShardId};
use shardscope_core::runtime::Time;
use shardscope_core::traffic::{Endpoint, MessageKind};

/// The number of maximum election timeouts that a reply may take. With a slow disk, a vote and some entries may have to
/// be stored first.
const ELECTION_TIMEOUTS: u32 = 3;

/// The checker for `T9`.
pub(crate) struct StuckReplicaAnswers {
    bound: Duration,
    faults: ActiveFaults,
    /// The replicas that apply nothing, each with the time of its first message without a reply.
    stuck: LiteMap<(NodeId, ShardId), Option<Time>>,
    /// Whether each replica leads.
    leads: LiteMap<(NodeId, ShardId), bool>,
}

impl StuckReplicaAnswers {
    pub(crate) fn new(options: &Options) -> Self {
        let bound = Duration::from_millis(options.election_timeout_ms.1) * ELECTION_TIMEOUTS;
        let faults = ActiveFaults::new(options.flush_latency_ns);
        Self { bound, faults, stuck: LiteMap::new(), leads: LiteMap::new() }
    }

    /// Follows the replicas that get stuck or recover, and forgets the messages of those whose node cannot answer.
    fn note_faults(&mut self, event: &Event) {
        let has_changed = self.faults.note(event);
        let Some(node) = event.kind.node().filter(|_| has_changed) else { return };
        if let Some(shard) = event.kind.shard() {
            self.stuck.insert((node, shard), None);
        }
        let health = |(node, shard): &(NodeId, ShardId)| self.faults.replica_health(*node, *shard);
        self.stuck.retain(|at, _| health(at).has(Effect::StopsApply));
        for (at, since) in &mut self.stuck {
            since.take_if(|_| !health(at).can_store_promptly());
        }
    }

    /// Checks a message to a replica.
    fn check_delivery(&mut self, at: (NodeId, ShardId), now: Time) -> Result<(), String> {
        let is_healthy = || self.faults.health(at.0).can_store_promptly();
        let Some(since) = self.stuck.get_mut(&at).filter(|_| is_healthy()) else {
            return Ok(());
        };
        let waits_since = *since.get_or_insert(now);
        if now.since(waits_since) <= self.bound {
            return Ok(());
        }
        *since = Some(now);
        Err(format!(
            "{}'s replica of {} has answered no raft message for {} ms, because it applies no entries",
            at.0,
            at.1,
            self.bound.as_millis()
        ))
    }
}

impl Property for StuckReplicaAnswers {
    fn info(&self) -> PropertyInfo {
        PropertyInfo {
            id: "T9",
            name: "a stuck replica answers",
            topics: &[Topic::MessageSent, Topic::MessageDelivered, Topic::OtherEvent],
        }
    }

    fn check_event(&mut self, event: &Event, compared: &mut u64) -> Result<(), String> {
        use EventKind as E;
        match event.kind {
            E::RoleChanged { node, shard, role, .. } => {
                self.leads.insert((node, shard), role == Role::Leader);
            }
            E::MessageDelivered {
                kind: MessageKind::Heartbeat,
                shard: Some(shard),
                from: Endpoint::Node(from),
                ..
            } if self.leads.get(&(from, shard)) == Some(&false) => {}
            E::MessageDelivered { kind, reply: false, shard, to: Endpoint::Node(node), .. } => {
                use MessageKind::{Append, Heartbeat, PreVote, Vote};
                if let Some(shard) = shard
                    && matches!(kind, Append | Heartbeat | PreVote | Vote)
                {
                    return self.check_delivery((node, shard), event.time);
                }
                // A snapshot cannot be installed until the entries queued before it are applied.
                if let (MessageKind::Snapshot, Some(shard)) = (kind, shard) {
                    self.stuck.remove(&(node, shard));
                }
            }
            E::MessageSent {
                reply: true, shard: Some(shard), from: Endpoint::Node(node), ..
            } => {
                if let Some(since) = self.stuck.get_mut(&(node, shard)) {
                    *compared += u64::from(since.take().is_some());
                }
            }
            _ => self.note_faults(event),
        }
        Ok(())
    }
}

#[cfg(test)]
mod tests {
    use super::super::test_events::CheckerTest;
    use super::*;
    use shardscope_core::id::ReplicaId;

    const NODE: NodeId = NodeId(2);
    const SHARD: ShardId = ShardId(1);

    /// A checker for a replica that applies nothing.
    fn with_stuck_replica() -> CheckerTest<StuckReplicaAnswers> {
        let mut checker = CheckerTest::new(StuckReplicaAnswers::new(&Options::default()));
        let replica = ReplicaId(2);
        checker.accepts(EventKind::ApplyHeld { node: NODE, shard: SHARD, replica });
        checker
    }

    fn append() -> EventKind {
        let (from, to) = (Endpoint::Node(NodeId(1)), Endpoint::Node(NODE));
        let (kind, shard) = (MessageKind::Append, Some(SHARD));
        EventKind::MessageDelivered { id: 1, kind, reply: false, shard, from, to }
    }

    fn reply() -> EventKind {
        let (from, to) = (Endpoint::Node(NODE), Endpoint::Node(NodeId(1)));
        let (kind, shard) = (MessageKind::Append, Some(SHARD));
        EventKind::MessageSent { id: 2, kind, reply: true, shard, from, to, bytes: 48 }
    }

    #[test]
    fn a_stuck_replica_must_answer() {
        let mut checker = with_stuck_replica();
        for seconds in 0..10 {
            checker.at(seconds * 1_000_000);
            checker.accepts(append());
            checker.accepts(reply());
        }
        assert_eq!(checker.compared, 10);
        for (seconds, is_late) in [(10, false), (13, false), (14, true)] {
            checker.at(seconds * 1_000_000);
            if is_late {
                checker.rejects(append(), "n2's replica of shard_a has answered no raft message");
            } else {
                checker.accepts(append());
            }
        }
    }

    #[test]
    fn only_the_heartbeats_of_a_leader_need_a_reply() {
        let (node, replica) = (NodeId(1), ReplicaId(1));
        let (from, to) = (Endpoint::Node(node), Endpoint::Node(NODE));
        let (kind, shard) = (MessageKind::Heartbeat, Some(SHARD));
        let heartbeat =
            || EventKind::MessageDelivered { id: 1, kind, reply: false, shard, from, to };
        let role = |role| EventKind::RoleChanged { node, shard: SHARD, replica, role, term: 5 };
        let mut checker = with_stuck_replica();
        checker.accepts(role(Role::Learner));
        checker.accepts(heartbeat());
        checker.at(4_000_000);
        checker.accepts(role(Role::Leader));
        checker.accepts(heartbeat());
        checker.at(8_000_000);
        checker.rejects(heartbeat(), "has answered no raft message");
    }

    #[test]
    fn it_may_be_silent_while_its_disk_is_stuck_too() {
        let mut checker = with_stuck_replica();
        checker.accepts(EventKind::DiskHeld { node: NODE });
        for seconds in 0..100 {
            checker.at(seconds * 1_000_000);
            checker.accepts(append());
        }
    }
}
