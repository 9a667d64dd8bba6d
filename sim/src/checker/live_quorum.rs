//! S22, shard changes keep a live quorum: if the current voters have a live majority, a leader proposes no membership
//! without one, and it splits its shard only if most voters can apply the split. Live replicas are on nodes that run,
//! can write, and have the shard's data (TiKV: `check_conf_change` in `components/raftstore/src/store/peer.rs` refuses
//! a change after which too few peers are healthy; CockroachDB: the allocator does not remove a replica if that would
//! leave no live quorum).
//!
//! Placement notices a crash only after a while, and a node may crash while an order is in flight.
//! So a node counts as gone only after it has been down for that long. A leader itself checks that
//! disks can write right before it proposes, so a stuck disk counts as gone sooner.

use std::collections::BTreeSet;
use std::rc::Rc;
use std::time::Duration;

use litemap::LiteMap;

use super::disks::{Disks, Rows};
use super::{Property, PropertyInfo, Topic};
use crate::fault::{ActiveFaults, Effect};
use crate::options::Options;
use shardscope_core::event::{Event, EventKind};
use shardscope_core::id::{NodeId, ReplicaId, ShardId};
use shardscope_core::order::inserted;
use shardscope_core::probe::{Config, EntryFact, Fact, RowFact, created_replicas};
use shardscope_core::runtime::Time;

/// How long a node must be down before it counts as gone: several heartbeats, and as long as
/// placement waits for an order.
const GONE_AFTER: Duration = Duration::from_secs(5);

/// The checker for `S22`.
pub(crate) struct LiveQuorum {
    /// How long a disk must be stuck, or a replica be without the shard's data, before the replica counts as
    /// gone. This is the longest election timeout, because a leader waits that long for its voters before it
    /// proposes a change.
    stuck_after: Duration,
    faults: ActiveFaults,
    /// The faults without the effect of crashes and deletions: a stuck replica applies nothing until it starts again.
    without_crashes: ActiveFaults,
    /// When the first replica of each shard got its data.
    created: LiteMap<ShardId, Time>,
    /// The newest membership of each shard, with its log index.
    memberships: LiteMap<ShardId, (u64, Rc<Config>)>,
    /// A split that was just proposed without a quorum. It is a violation unless raft drops it at once, as it does
    /// after a leader was paused between its health check and its proposal.
    bad_split: Option<(ShardId, Time, String)>,
}

impl LiveQuorum {
    pub(crate) fn new(options: &Options) -> Self {
        Self {
            stuck_after: Duration::from_millis(options.election_timeout_ms.1),
            faults: ActiveFaults::default(),
            without_crashes: ActiveFaults::default(),
            created: LiteMap::new(),
            memberships: LiteMap::new(),
            bad_split: None,
        }
    }

    /// Whether a replica has been down or unable to store for so long that the leader must know.
    fn is_gone(&self, node: NodeId, shard: ShardId, now: Time) -> bool {
        has_passed(self.faults.since(node, shard, Effect::EndsProcess), GONE_AFTER, now)
            || has_passed(
                self.faults.since(node, shard, Effect::StopsFlushes),
                self.stuck_after,
                now,
            )
    }

    fn record_membership(&mut self, shard: ShardId, index: u64, config: &Rc<Config>) {
        if self.memberships.get(&shard).is_none_or(|(newest, _)| *newest <= index) {
            self.memberships.insert(shard, (index, Rc::clone(config)));
        }
    }

    /// Checks a split that is proposed at `now`. Returns whether there was anything to compare.
    fn check_split(&self, shard: ShardId, now: Time) -> Result<bool, String> {
        let Some((_, config)) = self.memberships.get(&shard) else { return Ok(false) };
        let can_apply = |node: NodeId| {
            let stuck = self.without_crashes.since(node, shard, Effect::StopsApply);
            !self.is_gone(node, shard, now) && !has_passed(stuck, self.stuck_after, now)
        };
        if config.has_quorum(|_, node| can_apply(node)) {
            return Ok(true);
        }
        let voters = config.voters.iter().flatten().filter_map(|voter| config.node_of(*voter));
        let cannot = voters.filter(|node| !can_apply(*node)).map(|node| node.to_string());
        let cannot: BTreeSet<String> = inserted(cannot);
        let cannot = cannot.into_iter().collect::<Vec<_>>().join(" ");
        Err(format!(
            "{shard} is split while {cannot} cannot apply the split: it has no quorum then"
        ))
    }

    /// Whether the replica can accept entries.
    fn is_live(&self, shard: ShardId, (replica, node): (ReplicaId, NodeId), disks: &Disks) -> bool {
        let has_data = || {
            let rows = [disks.written(node, replica), disks.once_durable(node, replica)];
            rows.into_iter().flatten().any(Rows::is_initialized)
        };
        let is_new = !has_passed(self.created.get(&shard).copied(), self.stuck_after, disks.now);
        !self.is_gone(node, shard, disks.now) && (is_new || has_data())
    }

    /// Checks the membership `config` that the replica appended at `index`. Returns whether there
    /// was anything to compare.
    fn check_proposal(
        &self,
        (node, replica, index): (NodeId, ReplicaId, u64),
        config: &Rc<Config>,
        disks: &Disks,
    ) -> Result<bool, String> {
        let Some(rows) = disks.written(node, replica) else { return Ok(false) };
        let leads = rows.vote.is_some_and(|vote| vote.is_won_by(replica));
        let Some(before) = rows.config_at(index - 1).filter(|_| leads) else { return Ok(false) };
        let shard = rows.shard.unwrap_or_default();
        let is_live = |replica, node| self.is_live(shard, (replica, node), disks);
        if !before.has_quorum(is_live) || config.has_quorum(is_live) {
            return Ok(true);
        }
        let voters = config.voters.iter().flatten();
        let voters = voters.filter_map(|voter| Some((*voter, config.node_of(*voter)?)));
        let gone = voters.filter(|(voter, node)| !is_live(*voter, *node));
        let mut gone: Vec<String> = gone.map(|(_, node)| node.to_string()).collect();
        gone.dedup();
        Err(format!(
            "{replica} on {node} proposed the voters {} for {shard} instead of {}, which \
             leaves no live quorum: [{}] are down, stuck or without the shard's data",
            super::voter_names(config),
            super::voter_names(before),
            gone.join(" ")
        ))
    }
}

fn has_passed(since: Option<Time>, time: Duration, now: Time) -> bool {
    since.is_some_and(|since| since + time <= now)
}

impl Property for LiveQuorum {
    fn info(&self) -> PropertyInfo {
        PropertyInfo {
            id: "S22",
            name: "shard changes keep a live quorum",
            topics: &[Topic::OtherEvent, Topic::OtherRowsWritten],
        }
    }

    fn check_event(&mut self, event: &Event, compared: &mut u64) -> Result<(), String> {
        match event.kind {
            EventKind::SplitProposed { shard, .. } => match self.check_split(shard, event.time) {
                Ok(is_compared) => *compared += u64::from(is_compared),
                Err(why) => _ = self.bad_split.get_or_insert((shard, event.time, why)),
            },
            EventKind::SplitDropped { shard, .. } => {
                self.bad_split.take_if(|(of, at, _)| (*of, *at) == (shard, event.time));
            }
            EventKind::NodeCrashed { .. } | EventKind::ReplicaDestroyed { .. } => {}
            _ => _ = self.without_crashes.note(event),
        }
        self.faults.note(event);
        let bad_split = self.bad_split.take_if(|(_, at, _)| *at < event.time);
        bad_split.map_or(Ok(()), |(.., why)| Err(why))
    }

    fn check_fact(&mut self, fact: &Fact, disks: &Disks, compared: &mut u64) -> Result<(), String> {
        let Fact::Written { node, rows, .. } = fact else { return Ok(()) };
        for (created, shard) in created_replicas(rows) {
            self.created.entry(shard).or_insert(disks.now);
            for row in rows.iter() {
                if let RowFact::Snapshot { replica, snapshot } = row
                    && *replica == created
                {
                    self.record_membership(shard, snapshot.at.index, &snapshot.config);
                }
            }
        }
        for row in rows.iter() {
            if let RowFact::Entry { replica, index, entry } = row
                && let EntryFact { config: Some(config), .. } = entry
            {
                let is_compared = self.check_proposal((*node, *replica, *index), config, disks)?;
                *compared += u64::from(is_compared);
                let shard = disks.written(*node, *replica).and_then(|rows| rows.shard);
                if let Some(shard) = shard {
                    self.record_membership(shard, *index, config);
                }
            }
        }
        Ok(())
    }
}

#[cfg(test)]
mod tests {
    use super::super::test_events::{CheckerTest, address, crashed};
    use super::super::test_facts::{config, config_entry, first_rows, vote, written};
    use super::*;
    use shardscope_core::id::ReplicaAddress;
    use shardscope_core::key::Key;

    /// r1 on `n1` leads shard_a with voters 1, 2 and 3. `n4` has been down for `down_us`.
    fn new_checker(down_us: u64) -> CheckerTest<LiveQuorum> {
        checker_with_data_on(&[1, 2, 3, 4], down_us)
    }

    /// The same, with the shard's data only on `nodes`.
    fn checker_with_data_on(nodes: &[u16], down_us: u64) -> CheckerTest<LiveQuorum> {
        let mut checker = CheckerTest::new(LiveQuorum::new(&Options::default()));
        for node in nodes {
            checker.accepts_fact(&written(*node, first_rows((*node, 1, u64::from(*node)))));
        }
        checker.accepts_fact(&written(1, vec![vote(1, 6, 1, true)]));
        checker.accepts(crashed(4));
        checker.at(down_us);
        checker.accepts(EventKind::NodePaused { node: NodeId(5) });
        checker
    }

    #[test]
    fn a_node_whose_disk_is_stuck_counts_as_gone() {
        let mut checker = new_checker(0);
        checker.accepts(EventKind::DiskHeld { node: NodeId(2) });
        checker.at(2_000_000);
        checker.accepts(EventKind::NodePaused { node: NodeId(5) });
        checker.rejects_fact(&proposes(&[&[1, 2, 3], &[1, 2]]), "[n2] are down, stuck or");
    }

    #[test]
    fn a_node_that_has_not_applied_the_split_counts_as_gone() {
        let step = proposes(&[&[1, 2, 3], &[1, 2]]);
        checker_with_data_on(&[1, 3], 2_000_000).rejects_fact(&step, "[n2] are down, stuck or");
        checker_with_data_on(&[1, 3], 500_000).accepts_fact(&step);
    }

    fn proposes(voters: &[&[u64]]) -> Fact {
        written(1, vec![config_entry(1, 6, 6, config(voters, &[]))])
    }

    #[test]
    fn accepts_nodes_that_run_or_have_just_gone_down() {
        let mut checker = new_checker(6_000_000);
        checker.accepts_fact(&proposes(&[&[1, 2, 3], &[1, 2, 4]]));
        assert_eq!(checker.compared, 1);
        new_checker(4_000_000).accepts_fact(&proposes(&[&[1, 2, 3], &[1, 4]]));
    }

    #[test]
    fn rejects_a_membership_that_needs_a_node_that_is_down() {
        let step = proposes(&[&[1, 2, 3], &[1, 4]]);
        new_checker(6_000_000).rejects_fact(&step, "[n4] are down, stuck or");
    }

    #[test]
    fn a_split_needs_a_quorum_that_applies_it() {
        let split = || EventKind::SplitProposed {
            node: NodeId(1),
            shard: ShardId(1),
            key: Key(101),
            child: ShardId(2),
        };
        let held = |node| {
            let ReplicaAddress { node, shard, replica } = address((node, 1, node.into()));
            EventKind::ApplyHeld { node, shard, replica }
        };
        let mut checker = new_checker(0);
        checker.accepts(held(2));
        checker.at(2_000_000);
        checker.accepts(split());
        checker.accepts(held(3));
        checker.accepts(split());
        checker.at(4_000_000);
        checker.accepts(split());
        checker.accepts(EventKind::SplitDropped { node: NodeId(1), shard: ShardId(1) });
        checker.at(5_000_000);
        checker.accepts(split());
        checker.at(6_000_000);
        checker.rejects(crashed(5), "shard_a is split while n2 n3 cannot apply the split");
        assert_eq!(checker.compared, 2);
    }

    #[test]
    fn a_shard_without_a_quorum_may_change_its_membership() {
        let mut checker = new_checker(0);
        checker.accepts(crashed(2));
        checker.accepts(crashed(3));
        checker.at(6_000_000);
        checker.accepts(EventKind::NodePaused { node: NodeId(5) });
        checker.accepts_fact(&proposes(&[&[1, 2, 3], &[1, 4]]));
    }
}
