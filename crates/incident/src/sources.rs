//! The recordings of all nodes, and the numbers that the page gives to these.

use std::collections::{BTreeMap, BTreeSet};

use openraft_recorder::Recording;
use shardscope_runtime::id::NodeId;

/// A process of a node, from start to end: its clock does not jump.
pub(crate) type Process = (NodeId, u16);

/// The recording of one node.
pub(crate) struct Source {
    pub(crate) node: NodeId,
    pub(crate) recording: Recording,
    /// The nodes with the names in the recording.
    peers: Vec<Option<NodeId>>,
}

impl Source {
    /// The node with this name in the recording; `None` if there is none.
    pub(crate) fn peer(&self, name: usize) -> Option<NodeId> {
        self.peers.get(name).copied().flatten()
    }
}

/// All recordings, and the names of all nodes that they mention.
pub(crate) struct Sources {
    pub(crate) all: Vec<Source>,
    pub(crate) names: BTreeMap<NodeId, String>,
}

impl Sources {
    /// Gives each node a number: its own one if all ids are numbers.
    pub(crate) fn new(recordings: Vec<Recording>) -> Result<Self, String> {
        let mentioned = recordings.iter().flat_map(|recording| &recording.names);
        let mentioned: BTreeSet<&String> = mentioned.filter(|name| !name.is_empty()).collect();
        let number = |name: &str| name.parse::<u16>().ok().filter(|number| *number > 0);
        let are_numbers = mentioned.iter().all(|name| number(name).is_some());
        let numbers: BTreeMap<String, NodeId> = (1..)
            .zip(&mentioned)
            .map(|(position, name)| {
                let own = number(name).filter(|_| are_numbers);
                ((*name).clone(), NodeId(own.unwrap_or(position)))
            })
            .collect();
        let names = numbers.iter().map(|(name, node)| {
            let shown = if are_numbers { node.to_string() } else { format!("{node} {name}") };
            (*node, shown)
        });
        let names = names.collect();
        let mut all: Vec<Source> = Vec::new();
        for recording in recordings {
            let peers: Vec<Option<NodeId>> =
                recording.names.iter().map(|name| numbers.get(name).copied()).collect();
            let node = peers.first().copied().flatten().ok_or("a recording has no node")?;
            if all.iter().any(|other| other.node == node) {
                return Err(format!("two of the recordings are of node {}", recording.names[0]));
            }
            all.push(Source { node, recording, peers });
        }
        all.sort_by_key(|source| source.node);
        Ok(Self { all, names })
    }
    /// The first and the last record of each process, by its own clock.
    pub(crate) fn spans(&self) -> BTreeMap<Process, (u64, u64)> {
        let mut spans: BTreeMap<Process, (u64, u64)> = BTreeMap::new();
        for source in &self.all {
            for record in &source.recording.records {
                let at = record.time_ns;
                let (first, last) = spans.entry((source.node, record.start)).or_insert((at, at));
                (*first, *last) = (at.min(*first), at.max(*last));
            }
        }
        spans
    }
}
