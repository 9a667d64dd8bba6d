//! Constructors for the facts in the checkers' tests. They must not depend on any particular property.
#![allow(missing_docs, reason = "each function is named after what it makes")]

use std::rc::Rc;

use super::test_events::{At, address};
use crate::id::{NodeId, ReplicaId, ShardId};
use crate::key::KeyRange;
use crate::probe::{
    Answered, Config, EntryFact, Fact, LogPoint, Promise, ProofKind, ReplyProof, RowFact,
    SnapshotFact, VoteFact,
};
use crate::runtime::{Owner, Time};

/// A batch of rows written by the node itself.
pub fn written(node: u16, rows: Vec<RowFact>) -> Fact {
    written_by(node, 0, rows)
}

/// A batch of rows written by the replica `scope`, or by the node itself if that is 0.
pub fn written_by(node: u16, scope: u64, rows: Vec<RowFact>) -> Fact {
    let by = Owner { node, scope };
    Fact::Written { node: NodeId(node), by, rows: Rc::new(rows) }
}

pub fn durable(node: u16, rows: Vec<RowFact>) -> Fact {
    Fact::Durable { node: NodeId(node), rows: Rc::new(rows) }
}

pub fn disk_crashed(node: u16) -> Fact {
    Fact::Crashed { node: NodeId(node) }
}

/// A membership with replica 1 on `n1`, replica 2 on `n2`, and so on.
pub fn config(voters: &[&[u64]], learners: &[u64]) -> Rc<Config> {
    let all = voters.iter().flat_map(|ids| ids.iter()).chain(learners);
    let mut ids: Vec<u64> = all.copied().collect();
    ids.sort_unstable();
    ids.dedup();
    let node = |id: u64| (ReplicaId(id), NodeId(u16::try_from(id).unwrap_or(u16::MAX)));
    Rc::new(Config {
        voters: voters.iter().map(|ids| ids.iter().copied().map(ReplicaId).collect()).collect(),
        nodes: ids.into_iter().map(node).collect(),
    })
}

pub fn record(at: At, destroyed: bool) -> RowFact {
    RowFact::Record { replica: ReplicaId(at.2), shard: ShardId(at.1), destroyed }
}

/// A vote of a replica for another one.
pub fn vote(replica: u64, term: u64, candidate: u64, won: bool) -> RowFact {
    let candidate = ReplicaId(candidate);
    RowFact::Vote { replica: ReplicaId(replica), vote: VoteFact { term, candidate, won } }
}

/// An entry whose digest equals its term.
pub fn entry(replica: u64, index: u64, term: u64) -> RowFact {
    let entry = EntryFact { term, digest: term, config: None };
    RowFact::Entry { replica: ReplicaId(replica), index, entry }
}

pub fn config_entry(replica: u64, index: u64, term: u64, config: Rc<Config>) -> RowFact {
    let entry = EntryFact { term, digest: term, config: Some(config) };
    RowFact::Entry { replica: ReplicaId(replica), index, entry }
}

pub fn purged(replica: u64, term: u64, index: u64) -> RowFact {
    RowFact::Purged { replica: ReplicaId(replica), at: LogPoint { term, index } }
}

pub fn snapshot(replica: u64, term: u64, index: u64, config: Rc<Config>) -> RowFact {
    let at = LogPoint { term, index };
    let range = KeyRange::inclusive(1, 200);
    RowFact::Snapshot { replica: ReplicaId(replica), snapshot: SnapshotFact { at, range, config } }
}

/// The first rows of a replica whose shard has voters 1, 2 and 3.
pub fn first_rows(at: At) -> Vec<RowFact> {
    let replica = at.2;
    vec![
        record(at, false),
        vote(replica, 5, replica, false),
        RowFact::Committed { replica: ReplicaId(replica), at: LogPoint { term: 5, index: 5 } },
        purged(replica, 5, 5),
        snapshot(replica, 5, 5, config(&[&[1, 2, 3]], &[])),
    ]
}

/// A replica applies an entry whose digest equals its term.
pub fn entry_applied(at: At, index: u64, term: u64) -> Fact {
    Fact::Applied { address: address(at), at: LogPoint { term, index }, digest: term }
}

pub fn promised(at: At, promise: Promise) -> Fact {
    Fact::ReplySent { address: address(at), promise }
}

/// A client's request and how it was served. The default is a read of key 1, confirmed by a quorum
/// in term 6.
#[derive(Clone, Copy)]
pub struct Request {
    /// The replica that confirmed the read, if it is not the one that answers.
    pub confirmed_by: Option<u64>,
    pub start: u32,
    pub key: u64,
    pub version: u64,
    pub range: Option<(u64, u64)>,
    pub term: u64,
    pub proof: ProofKind,
}

impl Default for Request {
    fn default() -> Self {
        let (confirmed_by, range) = (None, None);
        let proof = ProofKind::Quorum;
        Self { confirmed_by, start: 1, key: 1, version: 1, range, term: 6, proof }
    }
}

/// An answer to a request that arrived and was answered at these times, in microseconds.
pub fn answered(at: At, (arrived, left): (u64, u64), request: Request) -> Fact {
    let time = |micros: u64| Time::from_nanos(micros * 1_000);
    let answered = Answered {
        start: request.start,
        arrived: time(arrived),
        left: time(left),
        keys: KeyRange::inclusive(request.key, request.key),
        version: request.version,
        range: request.range.map(|(first, last)| KeyRange::inclusive(first, last)),
        proof: ReplyProof {
            replica: request.confirmed_by.map_or(address(at).replica, ReplicaId),
            term: request.term,
            kind: request.proof,
        },
    };
    Fact::Answered { address: address(at), answered }
}
