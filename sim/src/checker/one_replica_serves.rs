//! S3, one replica serves each key: once a shard has served a key under a newer version, no other
//! shard serves an operation on it that arrives later; and once a leader of a newer term has
//! served, no leader of an older term does (TiKV: `inspect_lease` and the epoch check of a read
//! index, `components/raftstore/src/store/peer.rs`; Ongaro's thesis, section 6.4).
//!
//! A deposed leader does not know that it is deposed until it has asked a quorum, so the checker
//! cannot ask replicas whether they would serve. It compares the responses that leave nodes, with
//! the time at which each request arrived: a response from before a split may leave late if its
//! request arrived early enough.
//!
//! `S6` and `S19` check reads on leases. Any replica may return the outcome of a completed write.

use std::collections::BTreeMap;

use super::disks::Disks;
use super::{Property, PropertyInfo, Topic};
use litemap::LiteMap;
use shardscope_core::id::ShardId;
use shardscope_core::key::{Key, KeyRange};
use shardscope_core::probe::{Answered, Fact, ProofKind};
use shardscope_core::runtime::Time;

/// How many terms are remembered for each shard: more than there are elections during one
/// operation.
const TERMS_MAX: usize = 16;

/// The checker for `S3`.
#[derive(Default)]
pub(crate) struct OneReplicaServes {
    /// The shards that served under the newest version, by first key. No two pieces overlap.
    pieces: BTreeMap<Key, Piece>,
    /// When the leader of each term of a shard first served.
    terms: LiteMap<ShardId, BTreeMap<u64, Time>>,
    contested: Option<KeyRange>,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
struct Piece {
    end: Key,
    shard: ShardId,
    version: u64,
    since: Time,
}

impl OneReplicaServes {
    /// The pieces that overlap `range`, by first key.
    fn overlapping(&self, range: KeyRange) -> impl Iterator<Item = (Key, &Piece)> {
        let before = self.pieces.range(..range.start).next_back();
        let before = before.filter(|(_, piece)| piece.end > range.start);
        let within = self.pieces.range(range.start..range.end.max(range.start));
        before.into_iter().chain(within).map(|(start, piece)| (*start, piece))
    }

    /// Records that `shard` serves `range`, unless another shard does under a version at least as
    /// new.
    fn record(&mut self, range: KeyRange, shard: ShardId, version: u64, since: Time) {
        let same = |piece: &Piece| piece.shard == shard && piece.version == version;
        if self.pieces.get(&range.start).is_some_and(|piece| piece.end == range.end && same(piece))
        {
            return;
        }
        let older = |piece: &Piece| piece.version < version || same(piece);
        if self.overlapping(range).any(|(_, piece)| !older(piece)) {
            return;
        }
        let cut: Vec<(Key, Piece)> =
            self.overlapping(range).map(|(start, piece)| (start, *piece)).collect();
        for (start, piece) in cut {
            self.pieces.remove(&start);
            if start < range.start {
                self.pieces.insert(start, Piece { end: range.start, ..piece });
            }
            if range.end < piece.end {
                self.pieces.insert(range.end, piece);
            }
        }
        self.pieces.insert(range.start, Piece { end: range.end, shard, version, since });
    }

    fn check_keys(&self, shard: ShardId, answered: &Answered) -> Result<(), String> {
        let Answered { keys, version, arrived, .. } = *answered;
        let other = |piece: &Piece| {
            piece.shard != shard && piece.version >= version && piece.since < arrived
        };
        match self.overlapping(keys).find(|(_, piece)| other(piece)) {
            None => Ok(()),
            Some((_, newer)) => Err(format!(
                "{shard} served {keys} under version {version}, although the request arrived after \
                 {} had served under version {}",
                newer.shard, newer.version
            )),
        }
    }

    fn check_term(&mut self, shard: ShardId, answered: &Answered) -> Result<(), String> {
        let Answered { arrived, left, .. } = *answered;
        let term = answered.proof.term;
        let terms = self.terms.entry(shard).or_default();
        let newer = terms.range(term + 1..).find(|(_, first)| **first < arrived);
        let newer = newer.map(|(newer, _)| *newer);
        terms.entry(term).or_insert(left);
        if terms.len() > TERMS_MAX {
            terms.pop_first();
        }
        match newer {
            None => Ok(()),
            Some(newer) => Err(format!(
                "the leader of {shard} in term {term} served a request that arrived after the \
                 leader of term {newer} had served"
            )),
        }
    }
}

impl Property for OneReplicaServes {
    fn info(&self) -> PropertyInfo {
        PropertyInfo {
            id: "S3",
            name: "one replica serves each key",
            topics: &[Topic::ClientAnswered],
        }
    }

    fn check_fact(&mut self, fact: &Fact, _: &Disks, compared: &mut u64) -> Result<(), String> {
        let Fact::Answered { address, answered } = fact else { return Ok(()) };
        let mut result = Ok(());
        let proof = answered.proof.kind;
        if !matches!(
            proof,
            ProofKind::Lease | ProofKind::FollowerRead { lease: true } | ProofKind::RetriedWrite
        ) {
            *compared += u64::from(!self.pieces.is_empty());
            result = self.check_keys(address.shard, answered);
        }
        if matches!(proof, ProofKind::AppliedEntry | ProofKind::Quorum) {
            result = result.and(self.check_term(address.shard, answered));
        }
        if let Some(range) = answered.range {
            self.record(range, address.shard, answered.version, answered.left);
        }
        result.inspect_err(|_| self.contested = Some(answered.keys))
    }

    fn contested_keys(&self) -> Option<KeyRange> {
        self.contested
    }
}

#[cfg(test)]
mod tests {
    use super::super::test_events::CheckerTest;
    use super::super::test_facts::{Request, answered};
    use super::*;

    const PARENT: (u16, u64, u64) = (1, 1, 1);
    const CHILD: (u16, u64, u64) = (2, 2, 5);

    fn request(key: u64, version: u64, range: (u64, u64)) -> Request {
        Request { key, version, range: Some(range), ..Request::default() }
    }

    /// shard_a served keys 1 to 200 under version 1, with a request from 10 µs to 12 µs. shard_b
    /// served keys 101 to 200 under version 2, from 20 µs to 22 µs.
    fn new_checker() -> CheckerTest<OneReplicaServes> {
        let mut checker = CheckerTest::new(OneReplicaServes::default());
        checker.accepts_fact(&answered(PARENT, (10, 12), request(150, 1, (1, 200))));
        checker.accepts_fact(&answered(CHILD, (20, 22), request(150, 2, (101, 200))));
        checker
    }

    #[test]
    fn accepts_both_halves_and_late_responses_to_earlier_requests() {
        let mut checker = new_checker();
        checker.accepts_fact(&answered(PARENT, (21, 30), request(150, 1, (1, 200))));
        checker.accepts_fact(&answered(PARENT, (31, 32), request(50, 1, (1, 200))));
        checker.accepts_fact(&answered(PARENT, (33, 34), request(50, 2, (1, 100))));
        checker.accepts_fact(&answered(CHILD, (35, 36), request(101, 2, (101, 200))));
        assert_eq!(checker.compared, 5);
    }

    #[test]
    fn rejects_the_parent_for_keys_of_its_child() {
        let late = answered(PARENT, (23, 24), request(150, 1, (1, 200)));
        new_checker().rejects_fact(&late, "after shard_b had served under version 2");
        let mut lease = request(150, 1, (1, 200));
        lease.proof = ProofKind::Lease;
        new_checker().accepts_fact(&answered(PARENT, (23, 24), lease));
    }

    #[test]
    fn rejects_an_old_leader_after_the_new_one_has_served() {
        let of = |term| Request { term, ..request(50, 1, (1, 200)) };
        let mut checker = CheckerTest::new(OneReplicaServes::default());
        checker.accepts_fact(&answered((1, 1, 1), (10, 12), of(6)));
        checker.accepts_fact(&answered((2, 1, 2), (20, 22), of(7)));
        checker.accepts_fact(&answered((1, 1, 1), (22, 30), of(6)));
        checker.rejects_fact(
            &answered((1, 1, 1), (23, 30), of(6)),
            "after the leader of term 7 had served",
        );
    }
}
