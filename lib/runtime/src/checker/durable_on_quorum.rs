//! R6, committed entries are durable on a quorum: when a shard's entry is first applied, it is
//! durable on a majority of the voters, of both configurations while they are joint; learners never
//! count (Raft, sections 5.3 and 6; Ongaro's thesis, sections 4.2.1 and 10.2.1, where a leader
//! counts itself only once its own write is durable).
//!
//! Checks the disks of all nodes, including those that are down. A snapshot counts for the entries that it covers. An
//! entry also counts if it was durable on a disk that has since been lost, or on a replica that has since been
//! destroyed, because the leader counted that acknowledgement. This matters for frozen shards: a merge can destroy a
//! voter whose acknowledgement is still in flight.
//!
//! A configuration takes effect when it is appended, so a later configuration in the leader's log may legitimately
//! commit an earlier entry. Any configuration after the entry, in a log that has the entry, is accepted.

use litemap::LiteMap;

use super::disks::Disks;
use super::{Property, PropertyInfo, Topic};
use crate::id::{ReplicaAddress, ShardId};
use crate::probe::{Config, Fact, LogPoint};

/// The checker for `R6`.
#[derive(Default)]
pub(crate) struct DurableOnQuorum {
    /// The highest index that any replica has applied, for each shard.
    applied: LiteMap<ShardId, u64>,
}

impl DurableOnQuorum {
    /// Marks the entry at `at` as applied. Returns whether no replica had applied it before.
    fn is_first(&mut self, shard: ShardId, at: LogPoint) -> bool {
        let applied = self.applied.entry(shard).or_default();
        let is_first = at.index > *applied;
        *applied = at.index.max(*applied);
        is_first
    }
}

impl Property for DurableOnQuorum {
    fn info(&self) -> PropertyInfo {
        PropertyInfo {
            id: "R6",
            name: "committed entries are durable on a quorum",
            topics: &[Topic::EntryDigest],
        }
    }

    fn check_fact(&mut self, fact: &Fact, disks: &Disks, compared: &mut u64) -> Result<(), String> {
        let Fact::Applied { address: ReplicaAddress { node, shard, replica }, at, .. } = *fact
        else {
            return Ok(());
        };
        if !self.is_first(shard, at) {
            return Ok(());
        }
        let Some(config) = disks.written(node, replica).and_then(|rows| rows.config_at(at.index))
        else {
            return Ok(());
        };
        *compared += 1;
        let durable = |config: &Config| {
            config.has_quorum(|replica, node| disks.has_stored(node, replica, at))
        };
        if durable(config) {
            return Ok(());
        }
        let logs = config.nodes.iter().filter_map(|(replica, node)| disks.written(*node, *replica));
        let mut later =
            logs.filter(|rows| rows.has_entry(at)).flat_map(|rows| rows.configs_after(at.index));
        if later.any(|config| durable(config)) {
            return Ok(());
        }
        let holders =
            config.nodes.iter().filter(|(replica, node)| disks.has_stored(*node, *replica, at));
        let holders: Vec<String> = holders.map(|(replica, _)| replica.to_string()).collect();
        let LogPoint { term, index } = at;
        Err(format!(
            "{node} applied entry {index} of {shard} (term {term}), which is durable only on [{}], \
             not on a quorum of the voters {}",
            holders.join(" "),
            super::voter_names(config)
        ))
    }
}

#[cfg(test)]
mod tests {
    use super::super::test_events::CheckerTest;
    use super::super::test_facts::{
        config, config_entry, disk_crashed, durable, entry, entry_applied, first_rows, written,
    };
    use super::*;
    use crate::probe::RowFact;

    const AT: (u16, u64, u64) = (1, 1, 1);

    fn both(checker: &mut CheckerTest<DurableOnQuorum>, node: u16, rows: Vec<RowFact>) {
        checker.accepts_fact(&written(node, rows.clone()));
        checker.accepts_fact(&durable(node, rows));
    }

    /// Replicas 1, 2 and 3 of shard_a are voters, and 4 is a learner since entry 6, which is
    /// committed.
    fn new_checker() -> CheckerTest<DurableOnQuorum> {
        let mut checker = CheckerTest::new(DurableOnQuorum::default());
        let added = config(&[&[1, 2, 3]], &[4]);
        for n in 1..=4 {
            let replica = u64::from(n);
            both(&mut checker, n, first_rows((n, 1, replica)));
            both(&mut checker, n, vec![config_entry(replica, 6, 6, added.clone())]);
        }
        checker.accepts_fact(&entry_applied(AT, 6, 6));
        checker
    }

    #[test]
    fn accepts_two_of_three_disks_also_while_one_node_is_down() {
        let mut checker = new_checker();
        both(&mut checker, 1, vec![entry(1, 7, 6)]);
        both(&mut checker, 2, vec![entry(2, 7, 6)]);
        checker.accepts_fact(&disk_crashed(2));
        checker.accepts_fact(&entry_applied(AT, 7, 6));
        checker.accepts_fact(&entry_applied((2, 1, 2), 7, 6));
        assert_eq!(checker.compared, 2, "each entry once");
    }

    /// Given an entry that two of three voters acknowledged, when one of them loses its disk before
    /// the entry is applied, then the entry still counts as committed. An entry that was only
    /// written there does not.
    #[test]
    fn entries_on_a_lost_disk_count_if_they_were_durable() {
        for acknowledged in [true, false] {
            let mut checker = new_checker();
            both(&mut checker, 1, vec![entry(1, 7, 6)]);
            checker.accepts_fact(&written(2, vec![entry(2, 7, 6)]));
            if acknowledged {
                checker.accepts_fact(&durable(2, vec![entry(2, 7, 6)]));
            }
            checker.accepts_fact(&Fact::DiskLost { node: crate::id::NodeId(2) });
            let applied = entry_applied(AT, 7, 6);
            if acknowledged {
                checker.accepts_fact(&applied);
            } else {
                checker.rejects_fact(&applied, "durable only on [r1]");
            }
        }
    }

    #[test]
    fn a_destroyed_replica_counts_only_for_what_it_had_stored() {
        let mut checker = new_checker();
        both(&mut checker, 1, vec![entry(1, 7, 6), entry(1, 8, 6)]);
        both(&mut checker, 2, vec![entry(2, 7, 6)]);
        both(&mut checker, 2, vec![RowFact::Deleted { replica: crate::id::ReplicaId(2) }]);
        checker.accepts_fact(&entry_applied(AT, 7, 6));
        checker.rejects_fact(&entry_applied(AT, 8, 6), "durable only on [r1]");
    }

    #[test]
    fn learners_unflushed_writes_and_different_entries_do_not_count() {
        let mut learner = new_checker();
        both(&mut learner, 1, vec![entry(1, 7, 6)]);
        both(&mut learner, 4, vec![entry(4, 7, 6)]);
        learner.rejects_fact(&entry_applied(AT, 7, 6), "durable only on [r1 r4]");
        let mut unflushed = new_checker();
        both(&mut unflushed, 1, vec![entry(1, 7, 6)]);
        unflushed.accepts_fact(&written(2, vec![entry(2, 7, 6)]));
        unflushed.rejects_fact(&entry_applied(AT, 7, 6), "durable only on [r1]");
        let mut other = new_checker();
        both(&mut other, 1, vec![entry(1, 7, 6)]);
        both(&mut other, 2, vec![entry(2, 7, 5)]);
        other.rejects_fact(&entry_applied(AT, 7, 6), "durable only on [r1]");
    }

    /// Given a joint configuration of three voters and one voter, when an entry is only on two of
    /// the three, then it has no quorum.
    #[test]
    fn a_joint_configuration_needs_both_majorities() {
        let mut checker = new_checker();
        let joint = config(&[&[1, 2, 3], &[4]], &[]);
        for n in 1..=2 {
            both(&mut checker, n, vec![config_entry(u64::from(n), 7, 6, joint.clone())]);
        }
        checker.rejects_fact(&entry_applied(AT, 7, 6), "durable only on [r1 r2]");
    }

    /// Given an entry between a joint configuration and the uniform one after it, when a quorum of
    /// the uniform one has the entry, then it is committed.
    #[test]
    fn a_later_configuration_may_commit_an_earlier_entry() {
        let mut checker = new_checker();
        let joint = config(&[&[1, 2, 3], &[4]], &[]);
        for n in 1..=4 {
            both(&mut checker, n, vec![config_entry(u64::from(n), 7, 6, joint.clone())]);
        }
        checker.accepts_fact(&entry_applied(AT, 7, 6));
        let left = config(&[&[4]], &[1]);
        both(&mut checker, 4, vec![entry(4, 8, 6), config_entry(4, 9, 6, left)]);
        checker.accepts_fact(&entry_applied((4, 1, 4), 8, 6));
    }
}
