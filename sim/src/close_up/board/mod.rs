//! The picture of a lesson: every value and the end of every log, above the requests of one client.

mod client;
mod nodes;
mod past;

use serde::Serialize;

use super::picture::CloseUpCell;
use super::{Exchange, Source};
use crate::cluster::Cluster;
use crate::view::View;
pub(crate) use past::BoardPast;

/// A phone has room for no more.
const KEYS_MAX: u64 = 8;
const NODES_MAX: u16 = 5;
const SHARDS_MAX: usize = 2;

/// A small cluster and its client.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
#[cfg_attr(feature = "types", derive(ts_rs::TS))]
#[serde(rename_all = "camelCase")]
#[non_exhaustive]
pub struct Board {
    /// The nodes, by id.
    pub nodes: Vec<BoardNode>,
    /// The keys that are in no replica of any node.
    pub lost_keys: Vec<u64>,
    /// The client's latest requests, each with its result.
    pub requests: Vec<BoardItem>,
    /// The key and the value that the page offers for a request by hand.
    pub next_write: (u64, u64),
    /// The client's routes, once the shard was split.
    pub routes: String,
    /// The id and the content of each request, reply, entry and vote in flight.
    pub messages: Vec<(u64, String)>,
}

/// A node with its replicas.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
#[cfg_attr(feature = "types", derive(ts_rs::TS))]
#[serde(rename_all = "camelCase")]
#[non_exhaustive]
pub struct BoardNode {
    /// Its number.
    pub id: u16,
    /// Its faults, in words.
    pub faults: Vec<&'static str>,
    /// Whether it has come back from a crash.
    pub has_restarted: bool,
    /// The newest write or replica that it had only in memory when it crashed.
    pub lost_in_crash: Option<String>,
    /// Its part in earlier elections.
    pub remarks: Vec<String>,
    /// Its replicas that have keys.
    pub replicas: Vec<BoardReplica>,
}

/// A replica with its values and its log.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
#[cfg_attr(feature = "types", derive(ts_rs::TS))]
#[serde(rename_all = "camelCase")]
#[non_exhaustive]
pub struct BoardReplica {
    /// The id of its shard.
    pub shard: u64,
    /// The replica's role. After a split, the shard's name comes first.
    pub title: String,
    /// Its term or its epoch, and other facts that matter in this run.
    pub facts: Vec<String>,
    /// Each key of its range, and any other that it stores.
    pub keys: Vec<BoardItem>,
    /// Its last writes, splits and changes of voters.
    pub log: Vec<BoardItem>,
}

/// A key, an entry or a request.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
#[cfg_attr(feature = "types", derive(ts_rs::TS))]
#[serde(rename_all = "camelCase")]
#[non_exhaustive]
pub struct BoardItem {
    /// What it is.
    pub name: String,
    /// Its value, state or result.
    pub cell: CloseUpCell,
    /// A remark.
    pub note: String,
}

impl Board {
    /// `None` if the cluster is too large.
    pub(crate) fn read(
        cluster: &Cluster,
        view: &View,
        requests: &[Exchange],
        past: &BoardPast,
    ) -> Option<Self> {
        let fits = cluster.options.key_space().width() <= KEYS_MAX
            && cluster.options.nodes <= NODES_MAX
            && view.shards.len() <= SHARDS_MAX;
        let source = Source { cluster, view, carriers: &[] };
        fits.then(|| Self {
            nodes: view.nodes.iter().map(|node| source.board_node(node, past)).collect(),
            lost_keys: source.lost_keys(),
            requests: source.requests(requests),
            next_write: (
                requests.last().map_or(cluster.options.first_key, |it| it.key.0),
                requests.iter().rev().find_map(Exchange::value).unwrap_or(0) % 90 + 10,
            ),
            routes: source.route_text(),
            messages: source.messages(),
        })
    }
}

impl Source<'_> {
    /// Shards and epochs are shown only where they matter.
    fn has_split(&self) -> bool {
        self.view.shards.len() > 1 || self.view.replicas.iter().any(|replica| replica.epoch.0 > 1)
    }
}
