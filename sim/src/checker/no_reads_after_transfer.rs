//! S19, the old leader serves no reads after a leadership transfer: once the transfer is complete,
//! it answers no read that arrives later, neither on its lease nor otherwise (Ongaro's thesis,
//! section 6.4.1, on leases and leadership transfer; TiKV: `maybe_renew_leader_lease` suspends the
//! lease before `MsgTransferLeader` is sent).
//!
//! A transfer counts as complete when its target becomes leader sooner than an election could have
//! started on its own.

use std::time::Duration;

use litemap::LiteMap;

use super::disks::Disks;
use super::{Property, PropertyInfo, Topic};
use crate::options::Options;
use shardscope_core::event::{Event, EventKind, Role};
use shardscope_core::id::{NodeId, ShardId};
use shardscope_core::probe::{Fact, ProofKind};
use shardscope_core::runtime::Time;

/// The checker for `S19`.
pub(crate) struct NoReadsAfterTransfer {
    /// The shortest election timeout.
    min_election_timeout: Duration,
    /// Transfers in progress: the target and the start time. At most one for each shard.
    started: LiteMap<ShardId, (NodeId, Time)>,
    /// The last complete transfer: the new leader's term, and the time. At most one for each shard.
    completed: LiteMap<ShardId, (u64, Time)>,
}

impl NoReadsAfterTransfer {
    pub(crate) fn new(options: &Options) -> Self {
        let min_election_timeout = Duration::from_millis(options.election_timeout_ms.0);
        Self { min_election_timeout, started: LiteMap::new(), completed: LiteMap::new() }
    }
}

impl Property for NoReadsAfterTransfer {
    fn info(&self) -> PropertyInfo {
        PropertyInfo {
            id: "S19",
            name: "no reads by the old leader after a transfer",
            topics: &[Topic::OtherEvent, Topic::ClientAnswered],
        }
    }

    fn check_event(&mut self, event: &Event, _: &mut u64) -> Result<(), String> {
        match event.kind {
            EventKind::TransferStarted { shard, to, .. } => {
                self.started.insert(shard, (to, event.time));
            }
            EventKind::RoleChanged { node, shard, role: Role::Leader, term, .. } => {
                if let Some((to, since)) = self.started.remove(&shard)
                    && to == node
                    && event.time < since + self.min_election_timeout
                {
                    self.completed.insert(shard, (term, event.time));
                }
            }
            _ => {}
        }
        Ok(())
    }

    fn check_fact(&mut self, fact: &Fact, _: &Disks, compared: &mut u64) -> Result<(), String> {
        let Fact::Answered { address, answered } = fact else { return Ok(()) };
        let Some((term, since)) = self.completed.get(&address.shard) else { return Ok(()) };
        let by_leader = matches!(answered.proof.kind, ProofKind::Lease | ProofKind::Quorum);
        if !by_leader || answered.arrived <= *since {
            return Ok(());
        }
        *compared += 1;
        if answered.proof.term >= *term {
            return Ok(());
        }
        Err(format!(
            "{} on {} answered a read of {} as leader of term {}, although the read arrived after \
             the transfer to the leader of term {term}",
            address.replica, address.node, address.shard, answered.proof.term
        ))
    }
}

#[cfg(test)]
mod tests {
    use super::super::test_events::{CheckerTest, role};
    use super::super::test_facts::{Request, answered};
    use super::*;

    fn read(term: u64, proof: ProofKind) -> Request {
        Request { term, proof, ..Request::default() }
    }

    /// At 100 µs, r1 of shard_a on `n1`, the leader of term 6, starts a transfer to `n2`. That node
    /// becomes leader in term 7 after `later_us`.
    fn new_checker(later_us: u64) -> CheckerTest<NoReadsAfterTransfer> {
        let mut checker = CheckerTest::new(NoReadsAfterTransfer::new(&Options::default()));
        checker.at(100);
        let (node, shard, to) = (NodeId(1), ShardId(1), NodeId(2));
        checker.accepts(EventKind::TransferStarted { node, shard, to });
        checker.at(100 + later_us);
        checker.accepts(role((2, 1, 2), Role::Leader, 7));
        checker
    }

    #[test]
    fn the_old_leader_may_answer_earlier_reads() {
        let mut checker = new_checker(50);
        checker.accepts_fact(&answered((1, 1, 1), (149, 160), read(6, ProofKind::Lease)));
        checker.accepts_fact(&answered((2, 1, 2), (160, 161), read(7, ProofKind::Lease)));
        assert_eq!(checker.compared, 1);
    }

    #[test]
    fn rejects_later_reads_by_the_old_leader() {
        for proof in [ProofKind::Lease, ProofKind::Quorum] {
            let late = answered((1, 1, 1), (151, 160), read(6, proof));
            new_checker(50).rejects_fact(&late, "transfer to the leader of term 7");
        }
    }

    #[test]
    fn a_later_election_is_no_transfer() {
        let mut checker = new_checker(600_000);
        let late = answered((1, 1, 1), (700_000, 700_001), read(6, ProofKind::Lease));
        checker.accepts_fact(&late);
        assert_eq!(checker.compared, 0);
    }
}
