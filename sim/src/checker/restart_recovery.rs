//! S12, a restart recovers all durable state: a node starts with exactly the live replicas of its
//! durable catalog, including the children of applied splits, each with its durable vote, log and
//! snapshot (Raft, figure 2, "persistent state on all servers"; TiKV: `RaftPollerBuilder::init` in
//! `components/raftstore/src/store/fsm/store.rs`, which scans all region states).

use super::disks::{Disks, Image};
use super::{Property, PropertyInfo, Topic};
use shardscope_core::probe::{Fact, Found};

/// The checker for `S12`.
pub(crate) struct RestartRecovery;

/// The live replicas that a node must find on this disk when it starts.
fn live_replicas(image: &Image) -> Vec<Found> {
    let live = image.iter().filter_map(|(replica, rows)| {
        let shard = rows.shard.filter(|_| !rows.destroyed)?;
        let snapshot = rows.snapshot.as_ref().map(|snapshot| snapshot.at);
        let last = rows.last_log_index();
        Some(Found { replica: *replica, shard, vote: rows.vote, snapshot, last })
    });
    live.collect()
}

impl Property for RestartRecovery {
    fn info(&self) -> PropertyInfo {
        PropertyInfo {
            id: "S12",
            name: "a restart recovers all durable state",
            topics: &[Topic::NodeStarted],
        }
    }

    fn check_fact(&mut self, fact: &Fact, disks: &Disks, compared: &mut u64) -> Result<(), String> {
        let Fact::NodeStarted { node, found } = fact else { return Ok(()) };
        let mut durable = disks.durable_on(*node).map(live_replicas).unwrap_or_default();
        for found in found {
            *compared += 1;
            let Some(at) = durable.iter().position(|was| was.replica == found.replica) else {
                let Found { replica, shard, .. } = found;
                return Err(format!(
                    "{node} started with {replica} of {shard}, which was not durable"
                ));
            };
            let was = durable.remove(at);
            if was != *found {
                let (replica, found, was) = (found.replica, describe(found), describe(&was));
                return Err(format!(
                    "{node} started {replica} with {found}, but {was} was durable"
                ));
            }
        }
        match durable.first() {
            None => Ok(()),
            Some(Found { replica, shard, .. }) => {
                Err(format!("{node} started without {replica} of {shard}, which was durable"))
            }
        }
    }
}

fn describe(rows: &Found) -> String {
    let vote = rows
        .vote
        .map_or("no vote".into(), |it| format!("a vote for {} in term {}", it.candidate, it.term));
    let snapshot = rows.snapshot.unwrap_or_default().index;
    format!("a snapshot up to entry {snapshot}, a log up to entry {} and {vote}", rows.last)
}

#[cfg(test)]
mod tests {
    use super::super::test_events::CheckerTest;
    use super::super::test_facts::{
        disk_crashed, durable, entry, first_rows, record, vote, written,
    };
    use super::*;
    use shardscope_core::id::{NodeId, ReplicaId, ShardId};
    use shardscope_core::probe::{LogPoint, VoteFact};

    /// `n1` has crashed. It had r1 of shard_a, with a vote for r2 and entry 6, and r4 of shard_b,
    /// which was destroyed. Entry 7 was not durable.
    fn new_checker() -> CheckerTest<RestartRecovery> {
        let mut checker = CheckerTest::new(RestartRecovery);
        for rows in [
            first_rows((1, 1, 1)),
            vec![vote(1, 6, 2, true), entry(1, 6, 6), record((1, 2, 4), true)],
        ] {
            checker.accepts_fact(&written(1, rows.clone()));
            checker.accepts_fact(&durable(1, rows));
        }
        checker.accepts_fact(&written(1, vec![entry(1, 7, 6)]));
        checker.accepts_fact(&disk_crashed(1));
        checker
    }

    fn found(last: u64) -> Found {
        let vote = VoteFact { term: 6, candidate: ReplicaId(2), won: true };
        Found {
            replica: ReplicaId(1),
            shard: ShardId(1),
            vote: Some(vote),
            snapshot: Some(LogPoint { term: 5, index: 5 }),
            last,
        }
    }

    fn starts(found: Vec<Found>) -> Fact {
        Fact::NodeStarted { node: NodeId(1), found }
    }

    #[test]
    fn accepts_a_start_with_all_durable_state() {
        let mut checker = new_checker();
        checker.accepts_fact(&starts(vec![found(6)]));
        assert_eq!(checker.compared, 1);
    }

    #[test]
    fn rejects_missing_lost_and_destroyed_state() {
        new_checker().rejects_fact(&starts(vec![]), "without r1 of shard_a");
        new_checker().rejects_fact(&starts(vec![found(7)]), "was durable");
        let back = Found { replica: ReplicaId(4), shard: ShardId(2), ..found(0) };
        new_checker()
            .rejects_fact(&starts(vec![found(6), back]), "r4 of shard_b, which was not durable");
    }
}
