//! The recordings of all nodes, with a number and a name for each node.

use std::collections::{BTreeMap, BTreeSet};

use openraft_recorder::{Content, Recording};
use shardscope_runtime::id::NodeId;

/// Longer ids are shortened to this many characters, if they stay unique.
const SHORT_ID: usize = 8;
const LONG_ID: usize = 16;

/// A process of a node, from start to end: its clock does not jump.
pub(crate) type Process = (NodeId, u16);

/// A node that recordings mention.
#[derive(Clone, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub struct RecordedNode {
    /// Its position in the order of the ids, from 1. The page and the simulator number nodes like this.
    pub number: NodeId,
    /// Its id in the application.
    pub id: String,
    /// Its display name: `n0`, `frankfurt-1`, or the beginning of a UUID.
    pub name: String,
    /// Whether the node's own recording is among the files.
    pub is_recorded: bool,
}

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

/// All recordings, and all nodes that they mention.
pub(crate) struct Sources {
    pub(crate) all: Vec<Source>,
    pub(crate) nodes: Vec<RecordedNode>,
}

impl Sources {
    pub(crate) fn new(recordings: Vec<Recording>) -> Result<Self, String> {
        let mut nodes = nodes_of(&recordings);
        let mut all: Vec<Source> = Vec::new();
        for recording in recordings {
            let number = |id: &String| Some(nodes.iter().find(|node| node.id == *id)?.number);
            let peers: Vec<Option<NodeId>> = recording.names.iter().map(number).collect();
            let node = peers.first().copied().flatten().ok_or("a recording has no node")?;
            if all.iter().any(|other| other.node == node) {
                return Err(format!(
                    "two of the recordings are of node {}",
                    printable(&recording.names[0])
                ));
            }
            all.push(Source { node, recording, peers });
        }
        all.sort_by_key(|source| source.node);
        for node in &mut nodes {
            node.is_recorded = all.iter().any(|source| source.node == node.number);
        }
        Ok(Self { all, nodes })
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

/// Runs `write` with node numbers displayed as names.
pub(crate) fn with_names<T>(nodes: &[RecordedNode], write: impl FnOnce() -> T) -> T {
    NodeId::with_names(nodes.iter().map(|node| (node.number, node.name.clone())).collect(), write)
}

/// The term that a node was in, if its record shows that.
pub(crate) fn term_of(content: Content<'_>) -> Option<u64> {
    match content {
        Content::Vote { term, .. } => Some(term),
        Content::State(raft) => Some(raft.term),
        _ => None,
    }
}

/// Text from a file, without terminal control characters.
pub(crate) fn printable(text: &str) -> String {
    text.replace(char::is_control, " ")
}

fn nodes_of(recordings: &[Recording]) -> Vec<RecordedNode> {
    let ids = recordings.iter().flat_map(|recording| &recording.names).filter(|id| !id.is_empty());
    let as_number = |id: &str| id.parse::<u128>().ok().filter(|number| number.to_string() == id);
    let ids: BTreeSet<(Option<u128>, &String)> = ids.map(|id| (as_number(id), id)).collect();
    let are_numbers = ids.iter().all(|(number, _)| number.is_some());
    let short = |id: &str| -> String {
        id.chars().take(if id.chars().count() > LONG_ID { SHORT_ID } else { LONG_ID }).collect()
    };
    let can_shorten =
        ids.iter().map(|(_, id)| short(id)).collect::<BTreeSet<_>>().len() == ids.len();
    let node = |(position, (_, id)): (u16, &(Option<u128>, &String))| {
        let name = if can_shorten && !are_numbers { short(id) } else { (*id).clone() };
        RecordedNode {
            number: NodeId(position),
            id: (*id).clone(),
            name: if are_numbers { format!("n{name}") } else { printable(&name) },
            is_recorded: false,
        }
    };
    (1..=u16::MAX).zip(&ids).map(node).collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    fn named(ids: &[&str]) -> Vec<(u16, String)> {
        let names = ids.iter().map(|id| (*id).to_owned()).collect();
        let nodes = nodes_of(&[Recording { names, ..Recording::default() }]);
        nodes.into_iter().map(|node| (node.number.0, node.name)).collect()
    }

    #[test]
    fn nodes_keep_their_ids() {
        assert_eq!(named(&["7", "3"]), [(1, "n3".into()), (2, "n7".into())]);
        assert_eq!(named(&["1", "0"]), [(1, "n0".into()), (2, "n1".into())]);
        assert_eq!(named(&["100000", "90000"]), [(1, "n90000".into()), (2, "n100000".into())]);
        assert_eq!(named(&["paris\u{1b}", "n1"]), [(1, "n1".into()), (2, "paris ".into())]);
    }

    #[test]
    fn long_ids_are_shortened_if_they_still_differ() {
        let [a, b] =
            ["0f8fad5b-d9cb-469f-a165-70867728950e", "7c9e6679-7425-40de-944b-e07fc1f90ae7"];
        assert_eq!(named(&[a, b]), [(1, "0f8fad5b".into()), (2, "7c9e6679".into())]);
        let [a, b] = ["storage-node-frankfurt-1", "storage-node-frankfurt-2"];
        assert_eq!(named(&[a, b]), [(1, a.into()), (2, b.into())]);
    }
}
