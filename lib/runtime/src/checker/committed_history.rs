//! R7, committed entries never change: every replica that applies an index of a shard applies the
//! same entry (Raft, section 3.6.3 of Ongaro's thesis; the harness of TigerBeetle calls it the
//! history of commits).
//!
//! Compares the contents of entries: the client's write, the membership or the split, and whether
//! it took effect. `R5` compares the resulting states, which may be equal although the entries
//! differ.

use super::log_history::LogHistory;
use super::{Property, PropertyInfo, Topic};
use crate::event::{Event, EventKind};
use crate::id::{ClientId, ShardId};
use crate::key::{Epoch, Key};
use crate::operation::{Change, WriteAnswer};
use crate::trace::digest_of;

/// The checker for `R7`.
#[derive(Default)]
pub(crate) struct CommittedHistory {
    entries: LogHistory<Entry>,
}

/// The contents of an entry.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Entry {
    Write {
        client: ClientId,
        serial: u64,
        key: Key,
        change: Change,
        answer: WriteAnswer,
        fresh: bool,
    },
    Membership {
        digest: u64,
    },
    Split {
        child: ShardId,
        at: Key,
    },
    Stale {
        named: Epoch,
        current: Epoch,
    },
}

impl std::fmt::Display for Entry {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        match self {
            Self::Write { client, serial, key, change, fresh, .. } => {
                let retry = if *fresh { "" } else { "a retry of " };
                write!(f, "{retry}write {serial} of {client} to key {key} ({change})")
            }
            Self::Membership { digest } => write!(f, "a membership with the digest {digest:016x}"),
            Self::Split { child, at } => write!(f, "a split at {at} into {child}"),
            Self::Stale { named, current } => {
                write!(f, "an entry for epoch {named}, refused at epoch {current}")
            }
        }
    }
}

impl Property for CommittedHistory {
    fn info(&self) -> PropertyInfo {
        PropertyInfo {
            id: "R7",
            name: "committed history",
            topics: &[Topic::WriteApplied, Topic::OtherEvent],
        }
    }

    fn check_event(&mut self, event: &Event, compared: &mut u64) -> Result<(), String> {
        self.entries.on_event(&event.kind);
        let Some((shard, index, now)) = entry(&event.kind) else { return Ok(()) };
        let Some(first) = self.entries.first_seen(shard, index, now) else { return Ok(()) };
        *compared += 1;
        if first == now {
            return Ok(());
        }
        Err(format!("{shard} has two different entries at index {index}: first {first}, now {now}"))
    }
}

fn entry(kind: &EventKind) -> Option<(ShardId, u64, Entry)> {
    Some(match *kind {
        EventKind::WriteApplied {
            shard,
            index,
            client,
            serial,
            key,
            change,
            answer,
            fresh,
            ..
        } => (shard, index, Entry::Write { client, serial, key, change, answer, fresh }),
        EventKind::MembershipApplied { ref descriptor, index, .. } => {
            let digest = digest_of(&(&descriptor.members, descriptor.joint));
            (descriptor.shard, index, Entry::Membership { digest })
        }
        EventKind::SplitApplied { ref parent, ref child, index, .. } => {
            (parent.shard, index, Entry::Split { child: child.shard, at: child.range.start })
        }
        EventKind::StaleRefused { shard, index, epoch, current, .. } => {
            (shard, index, Entry::Stale { named: epoch, current })
        }
        _ => return None,
    })
}

#[cfg(test)]
mod tests {
    use super::super::test_events::{CheckerTest, epoch, membership, split, wrote};
    use super::*;
    use crate::id::NodeId;

    #[test]
    fn accepts_the_same_entries_on_all_replicas() {
        let mut checker = CheckerTest::new(CommittedHistory::default());
        for node in 1..=3 {
            checker.accepts(wrote((node, 1, u64::from(node)), 8, (1, 4), (50, 500)));
            checker.accepts(split(node));
        }
        checker.accepts(membership(10, 2, &[1, 2, 3], &[9], false));
        assert_eq!(checker.compared, 4);
    }

    #[test]
    fn rejects_different_entries_at_the_same_index() {
        let mut checker = CheckerTest::new(CommittedHistory::default());
        checker.accepts(wrote((1, 1, 1), 8, (1, 4), (50, 500)));
        checker.rejects(wrote((2, 1, 2), 8, (1, 4), (50, 501)), "at index 8: first write 4");
        let (node, shard) = (NodeId(2), ShardId(1));
        let (named, current) = (epoch(1, 1), epoch(2, 1));
        let refused = EventKind::StaleRefused { node, shard, index: 8, epoch: named, current };
        checker.rejects(refused, "at index 8: first write 4");
        checker.accepts(membership(9, 2, &[1, 2, 3], &[9], false));
        checker
            .rejects(membership(9, 2, &[1, 2, 3], &[8], false), "at index 9: first a membership");
        checker.rejects(split(3), "at index 9: first a membership");
    }
}
