//! R3, log matching on the committed prefix: all replicas have the same entry at a committed index,
//! in their logs and in what they apply (Raft, figure 3; TLA+ `LogMatching`).
//!
//! The first replica to apply an index sets its term and digest. Every other replica must apply the
//! same, and each must apply the entry that is on its own disk. `R5` and `R7` compare the effects
//! of entries.

use super::disks::Disks;
use super::log_history::LogHistory;
use super::{Property, PropertyInfo, Topic};
use crate::event::Event;
use crate::id::ReplicaAddress;
use crate::probe::{Fact, LogPoint};

/// The checker for `R3`.
#[derive(Default)]
pub(crate) struct LogMatching {
    /// Term and digest.
    entries: LogHistory<(u64, u64)>,
}

impl Property for LogMatching {
    fn info(&self) -> PropertyInfo {
        PropertyInfo {
            id: "R3",
            name: "log matching",
            topics: &[Topic::OtherEvent, Topic::EntryDigest],
        }
    }

    fn check_event(&mut self, event: &Event, _: &mut u64) -> Result<(), String> {
        self.entries.on_event(&event.kind);
        Ok(())
    }

    fn check_fact(&mut self, fact: &Fact, disks: &Disks, compared: &mut u64) -> Result<(), String> {
        let Fact::Applied { address, at: LogPoint { term, index }, digest } = *fact else {
            return Ok(());
        };
        let ReplicaAddress { node, shard, replica } = address;
        let now = (term, digest);
        let own = disks.written(node, replica).and_then(|rows| rows.log.get(&index));
        *compared += 1;
        let Some(own) = own else {
            return Err(format!(
                "{node} applied entry {index} of {shard}, which is not in its log"
            ));
        };
        if (own.term, own.digest) != now {
            return Err(format!(
                "{node} applied a different entry {index} of {shard} than the one of term {} in \
                 its log",
                own.term
            ));
        }
        let first = self.entries.first_seen(shard, index, now).unwrap_or(now);
        if first == now {
            return Ok(());
        }
        Err(format!(
            "{shard} has two different entries at index {index}: one of term {} (digest {:016x}) was seen \
             first, and {replica} on {node} has applied one of term {term} (digest {digest:016x})",
            first.0, first.1
        ))
    }
}

#[cfg(test)]
mod tests {
    use super::super::test_events::{CheckerTest, address, started};
    use super::super::test_facts::{entry, entry_applied, first_rows, written};
    use super::*;
    use crate::event::Origin;

    /// Replicas 1 and 2 of shard_a have an entry of term 6 at index 6. Replica 3 has one of term 7
    /// there.
    fn new_checker() -> CheckerTest<LogMatching> {
        let mut checker = CheckerTest::new(LogMatching::default());
        for (n, term) in [(1, 6), (2, 6), (3, 7)] {
            let at = (n, 1, u64::from(n));
            checker.accepts(started(at, Origin::Bootstrap, Some((1, 200))));
            checker.accepts_fact(&written(n, first_rows(at)));
            checker.accepts_fact(&written(n, vec![entry(u64::from(n), 6, term)]));
        }
        checker
    }

    #[test]
    fn accepts_the_same_entries_on_all_replicas() {
        let mut checker = new_checker();
        checker.accepts_fact(&entry_applied((1, 1, 1), 6, 6));
        checker.accepts_fact(&entry_applied((2, 1, 2), 6, 6));
        assert_eq!(checker.compared, 2);
    }

    #[test]
    fn rejects_entries_that_differ_or_are_not_in_the_log() {
        let mut checker = new_checker();
        checker.accepts_fact(&entry_applied((1, 1, 1), 6, 6));
        checker.rejects_fact(&entry_applied((3, 1, 3), 6, 7), "at index 6: one of term 6");
        checker.rejects_fact(&entry_applied((2, 1, 2), 7, 6), "which is not in its log");
        let other = Fact::Applied {
            address: address((1, 1, 1)),
            at: LogPoint { term: 6, index: 6 },
            digest: 9,
        };
        new_checker().rejects_fact(&other, "applied a different entry 6");
    }
}
