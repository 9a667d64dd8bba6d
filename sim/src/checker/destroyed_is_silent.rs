//! S10, a destroyed replica is silent: it applies no entry, takes or installs no snapshot, does not
//! lead, and answers no read. A replica object from before its node's last start answers no read
//! either, nor does a newer replica in its place (TiKV: a destroyed peer's messages and its apply
//! fsm are dropped, `destroy_peer` in `components/raftstore/src/store/fsm/peer.rs`).
//!
//! A write that was applied before the destruction may still be answered.

use litemap::LiteMap;

use super::disks::Disks;
use super::tombstones::Tombstones;
use super::{Property, PropertyInfo, Topic};
use crate::options::Options;
use shardscope_core::event::{Event, EventKind, Role};
use shardscope_core::id::{NodeId, ReplicaAddress};
use shardscope_core::probe::{Fact, ProofKind};

/// The checker for `S10`.
pub(crate) struct DestroyedIsSilent {
    tombstones: Tombstones,
    /// How often each node has started.
    starts: LiteMap<NodeId, u32>,
}

impl DestroyedIsSilent {
    pub(crate) fn new(options: &Options) -> Self {
        Self { tombstones: Tombstones::new(options), starts: LiteMap::new() }
    }
}

impl Property for DestroyedIsSilent {
    fn info(&self) -> PropertyInfo {
        PropertyInfo {
            id: "S10",
            name: "destroyed is silent",
            topics: &[Topic::EntryApplied, Topic::OtherEvent, Topic::ClientAnswered],
        }
    }

    fn check_event(&mut self, event: &Event, compared: &mut u64) -> Result<(), String> {
        self.tombstones.on_event(event);
        let (node, shard, replica, did) = match event.kind {
            EventKind::Applied { node, shard, replica, .. } => {
                (node, shard, replica, "applied an entry")
            }
            EventKind::RoleChanged { node, shard, replica, role: Role::Leader, .. } => {
                (node, shard, replica, "became leader")
            }
            EventKind::SnapshotTaken { node, shard, replica, .. } => {
                (node, shard, replica, "took a snapshot")
            }
            EventKind::SnapshotInstalled { node, shard, replica, .. } => {
                (node, shard, replica, "installed a snapshot")
            }
            EventKind::NodeStarted { node, .. } => {
                *self.starts.entry(node).or_default() += 1;
                return Ok(());
            }
            _ => return Ok(()),
        };
        // Before the first destruction there is nothing to compare with.
        *compared += u64::from(!self.tombstones.is_empty());
        if self.tombstones.contains(node, replica) {
            return Err(format!("{replica} of {shard} on {node} {did} after it was destroyed"));
        }
        Ok(())
    }

    fn check_fact(&mut self, fact: &Fact, disks: &Disks, compared: &mut u64) -> Result<(), String> {
        let Fact::Answered { address: ReplicaAddress { node, shard, replica }, answered } = *fact
        else {
            return Ok(());
        };
        if answered.proof.kind == ProofKind::AppliedEntry {
            return Ok(());
        }
        *compared += 1;
        let confirmed = answered.proof.replica;
        if confirmed != replica {
            return Err(format!(
                "{replica} of {shard} on {node} answered a read that {confirmed} had confirmed"
            ));
        }
        if disks.written(node, replica).is_none_or(|rows| rows.destroyed) {
            return Err(format!(
                "{replica} of {shard} on {node} answered a read after it was destroyed"
            ));
        }
        let starts = self.starts.get(&node).copied().unwrap_or_default();
        if answered.start != starts {
            return Err(format!(
                "{replica} of {shard} on {node} answered a read from start {} of its node, which \
                 has started {starts} times",
                answered.start
            ));
        }
        Ok(())
    }
}

#[cfg(test)]
mod tests {
    use super::super::test_events::{
        CheckerTest, applied, crashed, destroyed, installed, role, snapshot_taken,
    };
    use super::super::test_facts::{Request, answered, first_rows, record, written};
    use super::*;

    /// r4 of shard_b on `n1` was destroyed.
    fn new_checker() -> CheckerTest<DestroyedIsSilent> {
        let mut checker = CheckerTest::new(DestroyedIsSilent::new(&Options::default()));
        checker.accepts(role((1, 2, 4), Role::Leader, 6));
        checker.accepts(applied((1, 2, 4), 6, 6, 0));
        checker.accepts(destroyed((1, 2, 4)));
        checker
    }

    #[test]
    fn accepts_other_replicas_and_destructions_undone_by_a_crash() {
        let mut checker = new_checker();
        checker.accepts(applied((2, 2, 5), 6, 6, 0));
        checker.accepts(role((1, 2, 4), Role::Learner, 6));
        checker.accepts(crashed(1));
        checker.accepts(applied((1, 2, 4), 6, 6, 0));
        assert_eq!(checker.compared, 1);
    }

    #[test]
    fn rejects_reads_by_destroyed_and_outdated_replicas() {
        let at = (1, 2, 4);
        let read = |start| answered(at, (10, 11), Request { start, ..Request::default() });
        let mut checker = CheckerTest::new(DestroyedIsSilent::new(&Options::default()));
        checker.accepts_fact(&written(1, first_rows(at)));
        checker.accepts(EventKind::NodeStarted { node: NodeId(1), replicas: 1 });
        checker.accepts_fact(&read(1));
        assert_eq!(checker.compared, 1);
        checker.accepts(EventKind::NodeStarted { node: NodeId(1), replicas: 1 });
        checker.rejects_fact(&read(1), "from start 1 of its node, which has started 2 times");
        let other = Request { start: 2, confirmed_by: Some(3), ..Request::default() };
        checker.rejects_fact(&answered(at, (10, 11), other), "that r3 had confirmed");
        checker.accepts_fact(&written(1, vec![record(at, true)]));
        checker.rejects_fact(&read(2), "answered a read after it was destroyed");
        let write = Request { start: 2, proof: ProofKind::AppliedEntry, ..Request::default() };
        checker.accepts_fact(&answered(at, (10, 11), write));
    }

    #[test]
    fn rejects_activity_of_a_destroyed_replica() {
        new_checker().rejects(applied((1, 2, 4), 7, 6, 0), "applied an entry after");
        new_checker().rejects(role((1, 2, 4), Role::Leader, 7), "became leader after");
        new_checker().rejects(snapshot_taken((1, 2, 4), 7), "took a snapshot after");
        new_checker().rejects(installed((1, 2, 4), 9, (101, 200), 0), "installed a snapshot after");
    }
}
