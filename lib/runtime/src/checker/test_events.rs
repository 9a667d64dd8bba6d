//! A test harness for properties, and constructors for events. It must not depend on any particular property.
#![allow(missing_docs, reason = "each function is named after what it makes")]

use std::collections::BTreeSet;
use std::rc::Rc;

use super::disks::Disks;
use super::{Property, Topic};
use crate::event::{EntryKind, Event, EventKind, OperationOutcome, Origin, Role};
use crate::id::{ClientId, NodeId, ReplicaAddress, ReplicaId, ShardId};
use crate::key::{Descriptor, Epoch, Key, KeyRange, Member};
use crate::operation::{Answer, Change, Operation, WriteAnswer};
use crate::probe::{ClusterState, Fact, ShardFact};
use crate::runtime::Time;

/// Feeds one property with events and facts, and asserts what it finds.
pub struct CheckerTest<P> {
    pub property: P,
    disks: Disks,
    seq: u64,
    time: Time,
    /// The number of comparisons that the property has made so far.
    pub compared: u64,
}

impl<P: Property> CheckerTest<P> {
    pub fn new(property: P) -> Self {
        let disks = Disks::default();
        Self { property, disks, seq: 0, time: Time::ZERO, compared: 0 }
    }

    /// Sets the time of the following events.
    pub fn at(&mut self, micros: u64) {
        self.time = Time::from_nanos(micros * 1_000);
    }

    /// Checks an event, if the property subscribes to its topic.
    pub fn check(&mut self, kind: EventKind) -> Result<(), String> {
        self.seq += 1;
        let event = Event { seq: self.seq, time: self.time, kind };
        self.disks.now = event.time;
        if !self.property.info().topics.contains(&Topic::of_event(&event.kind)) {
            return Ok(());
        }
        self.property.check_event(&event, &mut self.compared)
    }

    /// Checks a fact, if the property subscribes to its topic.
    pub fn check_fact(&mut self, fact: &Fact) -> Result<(), String> {
        self.disks.on_fact(fact);
        if !self.property.info().topics.contains(&Topic::of_fact(fact)) {
            return Ok(());
        }
        self.property.check_fact(fact, &self.disks, &mut self.compared)
    }

    /// Asserts that the event causes no violation.
    pub fn accepts(&mut self, kind: EventKind) {
        let text = format!("{kind:?}");
        assert_eq!(self.check(kind), Ok(()), "{text}");
    }

    /// Asserts that the fact causes no violation.
    pub fn accepts_fact(&mut self, fact: &Fact) {
        assert_eq!(self.check_fact(fact), Ok(()), "{fact:?}");
    }

    /// Asserts that the event is a violation whose text contains `reason`.
    pub fn rejects(&mut self, kind: EventKind, reason: &str) {
        let text = format!("{kind:?}");
        assert_violation(self.check(kind), reason, &text);
    }

    /// Asserts that the fact is a violation whose text contains `reason`.
    pub fn rejects_fact(&mut self, fact: &Fact, reason: &str) {
        assert_violation(self.check_fact(fact), reason, &format!("{fact:?}"));
    }
}

fn assert_violation(result: Result<(), String>, reason: &str, checked: &str) {
    match result {
        Err(text) => assert!(text.contains(reason), "another violation than {reason:?}: {text}"),
        Ok(()) => panic!("no violation: {checked}"),
    }
}

/// Node, shard and replica, in that order.
pub type At = (u16, u64, u64);

pub fn address(at: At) -> ReplicaAddress {
    ReplicaAddress { node: NodeId(at.0), shard: ShardId(at.1), replica: ReplicaId(at.2) }
}

pub fn started(at: At, origin: Origin, range: Option<(u64, u64)>) -> EventKind {
    let ReplicaAddress { node, shard, replica } = address(at);
    let range = range.map(|(first, last)| KeyRange::inclusive(first, last));
    let epoch = range.map_or_else(Epoch::default, |_| epoch(1, 1));
    EventKind::ReplicaStarted { node, shard, replica, origin, range, epoch }
}

pub fn destroyed(at: At) -> EventKind {
    let ReplicaAddress { node, shard, replica } = address(at);
    EventKind::ReplicaDestroyed { node, shard, replica, epoch: epoch(1, 1) }
}

pub fn crashed(node: u16) -> EventKind {
    EventKind::NodeCrashed { node: NodeId(node), unflushed: 1 }
}

pub fn role(at: At, role: Role, term: u64) -> EventKind {
    let ReplicaAddress { node, shard, replica } = address(at);
    EventKind::RoleChanged { node, shard, replica, role, term }
}

pub fn applied(at: At, index: u64, term: u64, digest: u64) -> EventKind {
    let ReplicaAddress { node, shard, replica } = address(at);
    EventKind::Applied { node, shard, replica, index, term, kind: EntryKind::Data, digest }
}

pub fn snapshot_taken(at: At, index: u64) -> EventKind {
    let ReplicaAddress { node, shard, replica } = address(at);
    EventKind::SnapshotTaken { node, shard, replica, index }
}

/// A replica installs a snapshot of keys `range` at epoch 1.1, whose last entry has term 6.
pub fn installed(at: At, index: u64, range: (u64, u64), digest: u64) -> EventKind {
    let ReplicaAddress { node, shard, replica } = address(at);
    let range = KeyRange::inclusive(range.0, range.1);
    let epoch = epoch(1, 1);
    let (term, keys) = (6, range.width());
    EventKind::SnapshotInstalled { node, shard, replica, index, term, range, epoch, keys, digest }
}

/// Five nodes, all healthy and trusted except the `sick` ones, and shard_a on `n1` to `n3`, with `changes`.
pub fn cluster_state(seconds: u64, sick: &[u16], changes: impl FnOnce(&mut ClusterState)) -> Fact {
    let Descriptor { shard, range, members, .. } = descriptor(1, (1, 200), epoch(1, 1), 1);
    let sick = sick.iter().copied().map(NodeId).collect();
    let healthy: BTreeSet<NodeId> =
        (1..=5).map(NodeId).filter(|node| !BTreeSet::contains(&sick, node)).collect();
    let mut state = ClusterState {
        at: Time::from_nanos(seconds * 1_000_000_000),
        trusted: healthy.clone(),
        healthy,
        sick,
        down: BTreeSet::new(),
        has_placement: true,
        shards: vec![ShardFact { shard, range, members, target: None, misplaced: BTreeSet::new() }],
    };
    changes(&mut state);
    Fact::ClusterState(Rc::new(state))
}

pub fn epoch(version: u64, conf_ver: u64) -> Epoch {
    Epoch { version, conf_ver }
}

/// A shard with three voters: `replica` on `n1`, `replica` + 1 on `n2`, and `replica` + 2 on `n3`.
pub fn descriptor(shard: u64, range: (u64, u64), epoch: Epoch, replica: u64) -> Descriptor {
    let member = |n: u16| Member {
        replica: ReplicaId(replica + u64::from(n) - 1),
        node: NodeId(n),
        voter: true,
    };
    Descriptor {
        shard: ShardId(shard),
        range: KeyRange::inclusive(range.0, range.1),
        epoch,
        members: (1..=3).map(member).collect(),
        joint: false,
    }
}

/// The node splits shard_a, keys 1 to 200, at key 101. The child is shard_b. The entry is at index
/// 9, and the new version is 2.
pub fn split(node: u16) -> EventKind {
    EventKind::SplitApplied {
        node: NodeId(node),
        parent: Box::new(descriptor(1, (1, 100), epoch(2, 1), 1)),
        child: Box::new(descriptor(2, (101, 200), epoch(2, 1), 4)),
        replica: ReplicaId(u64::from(node)),
        index: 9,
        born: true,
        before: 30,
        left: 10,
        right: 20,
    }
}

/// Replica 1 on `n1` applies a membership of shard_a, keys 1 to 200.
pub fn membership(
    index: u64,
    conf_ver: u64,
    voters: &[u64],
    learners: &[u64],
    joint: bool,
) -> EventKind {
    let member = |voter| {
        move |id: &u64| Member {
            replica: ReplicaId(*id),
            node: NodeId(u16::try_from(*id).unwrap_or(u16::MAX)),
            voter,
        }
    };
    let members = voters.iter().map(member(true)).chain(learners.iter().map(member(false)));
    let descriptor = Descriptor {
        shard: ShardId(1),
        range: KeyRange::inclusive(1, 200),
        epoch: epoch(1, conf_ver),
        members: members.collect(),
        joint,
    };
    EventKind::MembershipApplied { node: NodeId(1), descriptor, replica: ReplicaId(1), index }
}

/// A replica applies a new write for version 1. `who` is client and serial, `what` is key and
/// value.
pub fn wrote(at: At, index: u64, who: (u64, u64), what: (u64, u64)) -> EventKind {
    wrote_at_version(1, at, index, who, what)
}

pub fn wrote_at_version(
    version: u64,
    at: At,
    index: u64,
    who: (u64, u64),
    what: (u64, u64),
) -> EventKind {
    let ReplicaAddress { node, shard, replica } = address(at);
    let (client, serial) = (ClientId(who.0), who.1);
    let (key, change, fresh) = (Key(what.0), Change::Put { value: what.1 }, true);
    let answer = WriteAnswer::Done;
    EventKind::WriteApplied {
        node,
        shard,
        replica,
        index,
        client,
        serial,
        key,
        change,
        answer,
        version,
        fresh,
    }
}

/// Replica 1 of shard_a on `n1` applies a new change of `key`. `who` is client and serial.
pub fn at_key(
    index: u64,
    who: (u64, u64),
    key: u64,
    change: Change,
    answer: WriteAnswer,
) -> EventKind {
    EventKind::WriteApplied {
        node: NodeId(1),
        shard: ShardId(1),
        replica: ReplicaId(1),
        index,
        client: ClientId(who.0),
        serial: who.1,
        key: Key(key),
        change,
        answer,
        version: 1,
        fresh: true,
    }
}

pub fn invoked(client: u64, serial: u64, key: u64, operation: Operation) -> EventKind {
    EventKind::Invoked { client: ClientId(client), serial, key: Key(key), operation }
}

/// A client receives a part of a scan: the keys from `part.0` up to, not including, `part.1`.
pub fn scanned(client: u64, serial: u64, part: (u64, u64), pairs: &[(u64, u64)]) -> EventKind {
    let (client, start, next) = (ClientId(client), Key(part.0), Key(part.1));
    let pairs = pairs.iter().map(|(key, value)| (Key(*key), *value)).collect();
    EventKind::Scanned { client, serial, start, next, pairs }
}

pub fn ended(
    client: u64,
    serial: u64,
    key: u64,
    operation: Operation,
    outcome: OperationOutcome,
    answer: Option<Answer>,
) -> EventKind {
    let (client, key, attempts) = (ClientId(client), Key(key), 1);
    EventKind::Completed { client, serial, key, operation, outcome, answer, attempts }
}

/// Shard 2 of [`split`] freezes at index 10.
pub fn frozen(node: u16) -> EventKind {
    let ReplicaAddress { node, shard, replica } = address((node, 2, u64::from(node) + 3));
    EventKind::ShardFrozen { node, shard, replica, index: 10, version: 2, into: ShardId(1) }
}

/// Shard 1 absorbs shard 2 of [`split`] at index 30, and gets this last key and version.
pub fn merged(node: u16, last: u64, version: u64) -> EventKind {
    EventKind::MergeApplied {
        node: NodeId(node),
        merged: Box::new(descriptor(1, (1, last), epoch(version, 1), 1)),
        absorbed: Box::new(descriptor(2, (101, 200), epoch(2, 1), 4)),
        replica: ReplicaId(node.into()),
        index: 30,
    }
}
