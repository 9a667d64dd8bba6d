//! Reads the keys of replicas and snapshots as cells, which the page draws as a block.

use std::time::Duration;

use serde::Serialize;

use crate::checker::display_value;
use crate::cluster::Cluster;
use shardscope_core::event::EventKind;
use shardscope_core::id::ReplicaId;
use shardscope_core::key::{Key, KeyRange};
use shardscope_core::message::Message;
use shardscope_core::node::{Node, NodeStatus};
use shardscope_core::operation::WriteAnswer;
use shardscope_core::raft::message::{RaftMessage, Rpc};
use shardscope_core::raft::rows;
use shardscope_core::raft::state::ShardState;
use shardscope_core::trace::digest_of;
use shardscope_core::traffic::Endpoint;

/// The most cells of the whole key space. By default, each key has its own.
const CELLS_MAX: u64 = 200;
/// With at most this many keys, a cell has room for its value.
const VALUES_MAX: u64 = 8;
/// A value picks one of these shades, so that equal data form an equal pattern.
const SHADES: [char; 3] = ['1', '2', '3'];
const NO_VALUE: char = '0';
/// How long a write or a split stays marked. That is a few messages, so a write is marked on all replicas at once.
const RECENT: Duration = Duration::from_millis(15);
/// The most events that are searched for them. Only a benchmark's load has more in that time.
const RECENT_EVENTS_MAX: u64 = 2000;

/// The data in a range of keys.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
#[cfg_attr(feature = "types", derive(ts_rs::TS))]
#[non_exhaustive]
pub struct KeyBlock {
    /// First key.
    pub first: u64,
    /// Last key, inclusive.
    pub last: u64,
    /// A digit for each cell: 0 if none of its keys has a value, otherwise a shade from 1 to 3 for the first value.
    pub cells: String,
}

/// The keys in a replica's state machine. In a small key space, a node that is down shows those of its last snapshot.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
#[cfg_attr(feature = "types", derive(ts_rs::TS))]
#[serde(rename_all = "camelCase")]
#[non_exhaustive]
pub struct ReplicaKeys {
    /// The replica.
    pub replica: u64,
    /// Its data.
    pub block: KeyBlock,
    /// In a small key space, each key that it stores, with its value. That includes keys outside its range.
    pub values: Vec<(u64, String)>,
    /// The keys that it has just changed.
    pub written: Vec<u64>,
    /// Whether it has just applied a split.
    pub has_split: bool,
}

/// The keys in a snapshot that is in flight.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
#[cfg_attr(feature = "types", derive(ts_rs::TS))]
#[non_exhaustive]
pub struct SnapshotKeys {
    /// The id of its message.
    pub message: u64,
    /// The sending node.
    pub from: u16,
    /// The receiving node.
    pub to: u16,
    /// Its data.
    pub block: KeyBlock,
}

/// Divides a key space into equal cells.
pub(super) struct Cells {
    first_key: u64,
    pub(super) keys_per_cell: u64,
    pub(super) shows_values: bool,
}

impl Cells {
    pub(super) fn new(space: KeyRange) -> Self {
        Self {
            first_key: space.start.0,
            keys_per_cell: space.width().div_ceil(CELLS_MAX),
            shows_values: space.width() <= VALUES_MAX,
        }
    }

    pub(super) fn of_replicas(&self, cluster: &Cluster) -> Vec<ReplicaKeys> {
        let (mut writes, mut splits) = (Vec::new(), Vec::new());
        let (now, trace) = (cluster.runtime.now(), &cluster.trace);
        trace.for_each_since(trace.seq().saturating_sub(RECENT_EVENTS_MAX), |event| {
            match event.kind {
                _ if now.since(event.time) > RECENT => {}
                EventKind::WriteApplied {
                    replica,
                    key,
                    answer: WriteAnswer::Done,
                    fresh: true,
                    ..
                } => {
                    writes.push((replica, key));
                }
                EventKind::SplitApplied { replica, .. } => splits.push(replica),
                _ => {}
            }
        });
        let down =
            cluster.nodes.iter().filter(|it| self.shows_values && it.status() == NodeStatus::Down);
        let states =
            cluster.nodes.iter().flat_map(Node::shard_states).chain(down.flat_map(stored_states));
        let keys = states.map(|(replica, state)| {
            let own =
                writes.iter().filter(|(by, key)| *by == replica && state.range.contains(*key));
            ReplicaKeys {
                replica: replica.0,
                block: self.block(&state),
                values: state
                    .data
                    .iter()
                    .filter(|_| self.shows_values)
                    .map(|(key, it)| (key.0, display_value(Some(it.value))))
                    .collect(),
                written: own.map(|(_, key)| key.0).collect(),
                has_split: splits.contains(&replica),
            }
        });
        keys.collect()
    }

    pub(super) fn of_snapshots(&self, cluster: &Cluster) -> Vec<SnapshotKeys> {
        cluster.wire.in_flight(|messages| {
            let snapshots = messages.filter_map(|(e, _)| match (&e.payload, e.from, e.to) {
                (
                    Message::Raft(RaftMessage { rpc: Rpc::Snapshot { state, .. }, .. }),
                    Endpoint::Node(from),
                    Endpoint::Node(to),
                ) => Some(SnapshotKeys {
                    message: e.id,
                    from: from.0,
                    to: to.0,
                    block: self.block(state),
                }),
                _ => None,
            });
            snapshots.collect()
        })
    }

    fn block(&self, state: &ShardState) -> KeyBlock {
        let (first, last) = (state.range.start.0, state.range.last().0);
        let cell_of = |key: u64| (key - self.first_key) / self.keys_per_cell;
        let shade = |cell: u64| {
            let start = self.first_key + cell * self.keys_per_cell;
            let mut pairs =
                state.data.range(Key(start)..Key(start.saturating_add(self.keys_per_cell)));
            pairs.next().map_or(NO_VALUE, |(_, stored)| {
                SHADES[(digest_of(&stored.value) % SHADES.len() as u64) as usize]
            })
        };
        KeyBlock { first, last, cells: (cell_of(first)..=cell_of(last)).map(shade).collect() }
    }
}

/// The last snapshot of each replica on a node's disk.
fn stored_states(node: &Node) -> impl Iterator<Item = (ReplicaId, ShardState)> {
    rows::live(node.id(), node.disk()).into_iter().filter_map(|it| {
        Some((it.replica, ShardState::clone(&rows::snapshot(node.disk(), it.replica)?.state)))
    })
}
