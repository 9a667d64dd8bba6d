//! S6, at most one leader lease: no leader answers a read on its lease if the read arrives after a
//! leader of a newer term has committed an entry (Ongaro's thesis, section 6.4.1; TiKV: `Lease` in
//! `components/raftstore/src/store/util.rs`).
//!
//! A lease is valid only while the replicas that granted it keep their promise and clocks run at the same rate. So
//! leases are not checked for twice the maximum election timeout after a clock change.

use std::time::Duration;

use litemap::LiteMap;

use super::disks::Disks;
use super::{Property, PropertyInfo, Topic};
use crate::options::Options;
use shardscope_core::event::{Event, EventKind};
use shardscope_core::id::ShardId;
use shardscope_core::key::KeyRange;
use shardscope_core::probe::{Fact, ProofKind};
use shardscope_core::runtime::Time;

/// The checker for `S6`.
pub(crate) struct Leases {
    /// How long leases are not checked after a clock change.
    grace_period: Duration,
    /// Leases are not checked until then.
    unchecked_until: Time,
    /// The newest term in which an entry of the shard was applied, and when that first happened.
    newest: LiteMap<ShardId, (u64, Time)>,
    contested: Option<KeyRange>,
}

impl Leases {
    pub(crate) fn new(options: &Options) -> Self {
        let grace_period = Duration::from_millis(2 * options.election_timeout_ms.1);
        Self { grace_period, unchecked_until: Time::ZERO, newest: LiteMap::new(), contested: None }
    }
}

impl Property for Leases {
    fn info(&self) -> PropertyInfo {
        PropertyInfo {
            id: "S6",
            name: "at most one leader lease",
            topics: &[Topic::EntryApplied, Topic::OtherEvent, Topic::ClientAnswered],
        }
    }

    fn check_event(&mut self, event: &Event, _: &mut u64) -> Result<(), String> {
        match event.kind {
            EventKind::ClockSet { .. } => {
                self.unchecked_until = event.time + self.grace_period;
            }
            EventKind::Applied { shard, term, .. } => {
                let newest = self.newest.entry(shard).or_default();
                if term > newest.0 {
                    *newest = (term, event.time);
                }
            }
            _ => {}
        }
        Ok(())
    }

    fn check_fact(&mut self, fact: &Fact, _: &Disks, compared: &mut u64) -> Result<(), String> {
        let Fact::Answered { address, answered } = fact else { return Ok(()) };
        if answered.proof.kind != ProofKind::Lease || answered.left <= self.unchecked_until {
            return Ok(());
        }
        let Some((term, since)) = self.newest.get(&address.shard) else { return Ok(()) };
        *compared += 1;
        if answered.proof.term >= *term || answered.arrived <= *since {
            return Ok(());
        }
        self.contested = Some(answered.keys);
        Err(format!(
            "{} on {} answered a read of {} on its lease from term {}, although an entry of term \
             {term} was committed before the read arrived",
            address.replica, address.node, address.shard, answered.proof.term
        ))
    }

    fn contested_keys(&self) -> Option<KeyRange> {
        self.contested
    }
}

#[cfg(test)]
mod tests {
    use super::super::test_events::{CheckerTest, applied};
    use super::super::test_facts::{Request, answered};
    use super::*;
    use shardscope_core::id::NodeId;

    fn lease(term: u64) -> Request {
        Request { term, proof: ProofKind::Lease, ..Request::default() }
    }

    fn started(node: u16) -> EventKind {
        EventKind::NodeStarted { node: NodeId(node), replicas: 1 }
    }

    /// An entry of term 7 is applied four seconds after the nodes have started.
    fn new_checker() -> CheckerTest<Leases> {
        let mut checker = CheckerTest::new(Leases::new(&Options::default()));
        (1..=3).for_each(|node| checker.accepts(started(node)));
        checker.at(4_000_000);
        checker.accepts(applied((2, 1, 2), 8, 7, 0));
        checker
    }

    #[test]
    fn an_old_leader_may_answer_earlier_reads() {
        let mut checker = new_checker();
        checker.accepts_fact(&answered((2, 1, 2), (4_000_010, 4_000_011), lease(7)));
        checker.accepts_fact(&answered((1, 1, 1), (3_999_999, 4_000_011), lease(6)));
        assert_eq!(checker.compared, 2);
    }

    #[test]
    fn rejects_reads_on_an_old_lease_except_right_after_a_clock_change() {
        let late = answered((1, 1, 1), (4_000_010, 4_000_011), lease(6));
        new_checker()
            .rejects_fact(&late, "an entry of term 7 was committed before the read arrived");
        let mut restarted = new_checker();
        restarted.accepts(started(3));
        restarted.rejects_fact(&late, "an entry of term 7 was committed before the read arrived");
        let mut jumped = new_checker();
        jumped.accepts(EventKind::ClockSet { node: NodeId(3), offset_ns: 1, drift_ppm: 0 });
        jumped.accepts_fact(&late);
        assert_eq!(jumped.compared, 0);
    }
}
