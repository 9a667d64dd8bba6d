//! What a run is like at a stop. The figures in a lesson's text and the right answers to its questions come from here.

use litemap::LiteMap;

use super::{Stop, names};
use crate::checker::display_value;
use crate::cluster::Cluster;
use crate::observer::ClusterHistory;
use crate::phase::PhasePlan;
use crate::stage::{Exchange, StoredLog};
use shardscope_core::client::Client;
use shardscope_core::event::{EventKind, Role};
use shardscope_core::id::{ClientId, NodeId, ShardId};
use shardscope_core::operation::{Answer, Change, Operation};
use shardscope_core::runtime::nanos;
use shardscope_runtime::time_text::span;

/// The number of clients whose own latency a lesson can name.
const CLIENTS_MAX: u64 = 12;
/// Of an event that repeats itself more often, the first ones and the last one are remembered.
const REPEATS_MAX: usize = 8;

#[derive(Clone, Default)]
pub(crate) struct Facts {
    /// The node of the stop's cue.
    pub(crate) node: Option<NodeId>,
    /// Whether each node has accepted the last AppendEntries or RequestVote that it has answered.
    pub(crate) answers: LiteMap<NodeId, bool>,
    /// The major events and the narrator's steps since the stop before, in order, each with its node.
    pub(super) events: Vec<(&'static str, Option<NodeId>)>,
    /// The shards that have answered a scan.
    scanned: Vec<ShardId>,
    /// The last request that a command has given. `took_ns` also counts while it waits.
    pub(super) request: Option<Exchange>,
    /// The first read that has returned a value which its client had overwritten.
    pub(crate) stale_read: Option<Exchange>,
    /// The throughput in the last second.
    pub(crate) rate: u64,
    /// The median latency in the last second: of all clients, and then of each.
    latencies_ns: Vec<u64>,
    /// Whether every key has a working leader.
    pub(super) is_writable: bool,
    outage_ns: u64,
    failed: u64,
    /// The nodes that believe that they lead the first shard.
    pub(super) leaders: Vec<NodeId>,
    /// The logs of that shard.
    pub(crate) logs: Vec<StoredLog>,
    pub(super) shards: u64,
    pub(super) fewest_voters: u64,
}

impl Facts {
    pub(crate) fn note_scan(&mut self, event: &EventKind, cluster: &Cluster) {
        if let EventKind::Scanned { start, .. } = *event {
            let shard = cluster.shards().into_iter().find(|it| it.range.contains(start));
            let new = shard.map(|it| it.shard).filter(|it| !self.scanned.contains(it));
            self.scanned.extend(new);
        }
    }

    /// Notes a major event, or a step.
    pub(crate) fn note(&mut self, name: &'static str, node: Option<NodeId>) {
        let mut same = (0..self.events.len()).filter(|at| self.events[*at] == (name, node));
        if let Some(last) = same.nth(REPEATS_MAX) {
            self.events.remove(last);
        }
        self.events.push((name, node));
    }

    /// Clears the recorded events after a stop.
    pub(crate) fn forget_events(&mut self) {
        (self.events, self.stale_read) = (Vec::new(), None);
    }

    /// The facts that have accumulated, with those of this moment.
    pub(crate) fn at_present(
        &self,
        mut request: Option<Exchange>,
        cluster: &Cluster,
        history: &ClusterHistory,
    ) -> Self {
        let now = cluster.runtime.now();
        if let Some(waiting) = request.as_mut().filter(|it| it.outcome.is_none()) {
            waiting.took_ns = nanos(now.since(waiting.since));
        }
        let performance = history.load.performance(now);
        let of_client = |id| history.load.latency_of(&[ClientId(id)], now).median_ns;
        let nodes = || cluster.nodes.iter().map(shardscope_core::node::Node::id);
        let role = |node| Some(cluster.running_replica(node, PhasePlan::PARENT)?.raft?.role);
        let shards = cluster.shards();
        let voters = shards.iter().map(|it| it.members.iter().filter(|it| it.voter).count() as u64);
        let clients = cluster.clients.iter().map(Client::activity);
        Self {
            request,
            rate: performance.requests_per_second.into(),
            latencies_ns: [performance.latency_ns]
                .into_iter()
                .chain((1..=CLIENTS_MAX).map(of_client))
                .collect(),
            is_writable: history.unwritable().is_none(),
            outage_ns: history.longest_gap(now),
            failed: clients.map(|client| client.failed + client.unknown).sum(),
            leaders: nodes().filter(|node| role(*node) == Some(Role::Leader)).collect(),
            logs: StoredLog::all(cluster),
            shards: shards.len() as u64,
            fewest_voters: voters.min().unwrap_or(0),
            ..self.clone()
        }
    }

    pub(crate) fn describe_request(&self) -> String {
        self.request.map_or_else(|| "The client has sent no request.".into(), |it| it.describe())
    }

    pub(crate) fn describe_leaders(&self) -> String {
        match self.leaders[..] {
            [] => "No node leads.".into(),
            [node] => format!("{node} leads."),
            _ => format!("{} believe that they lead.", names(&self.leaders)),
        }
    }

    pub(crate) fn latency_ns(&self, client: u64) -> u64 {
        self.latencies_ns.get(client as usize).copied().unwrap_or(0)
    }

    fn figure(&self, words: &[&str]) -> Option<String> {
        Some(match *words {
            ["node"] => self.node.map_or("a node".into(), |it| it.to_string()),
            ["value"] => match self.request.map(|it| (it.operation, it.answer)) {
                Some((_, Some(Answer::Value(value)))) => display_value(value),
                Some((Operation::Write(Change::Put { value }), _)) => value.to_string(),
                _ => "no answer".into(),
            },
            ["time"] => span(self.request.map_or(0, |it| it.took_ns)),
            ["rate"] => self.rate.to_string(),
            ["latency"] => span(self.latency_ns(0)),
            ["latency", "of", "client", id] => {
                span(self.latency_ns(id.parse().ok().filter(|it| (1..=CLIENTS_MAX).contains(it))?))
            }
            ["outage"] => span(self.outage_ns),
            ["scanned"] => self.scanned.len().to_string(),
            ["failures"] if self.failed == 0 => "no request failed".into(),
            ["failures"] => format!("{} of the requests failed", self.failed),
            ["writes"] if self.is_writable => "writes continue".into(),
            ["writes"] if self.rate == 0 => "no write succeeds".into(),
            ["writes"] => "some keys are unavailable".into(),
            _ => return None,
        })
    }
}

/// The stops of a run up to some moment, and the facts of those that it has reached.
#[derive(Clone, Copy)]
pub(crate) struct Known<'a> {
    pub(crate) stops: &'a [Stop],
    pub(crate) facts: &'a [Option<Facts>],
}

impl Known<'_> {
    pub(crate) const NOTHING: Self = Self { stops: &[], facts: &[] };

    /// The facts at the stop with this id, or else at the last one.
    pub(crate) fn at(self, id: Option<&str>) -> Result<Facts, String> {
        let index = self.stops.iter().rposition(|stop| id.is_none_or(|id| stop.id == id));
        let index = index.ok_or_else(|| match id {
            Some(id) => format!("this run has no stop \"{id}\" up to here"),
            None => "a figure needs a stop: put it below a heading that has a run block".into(),
        })?;
        Ok(self.facts.get(index).cloned().flatten().unwrap_or_default())
    }

    /// The text of `rate`, or of `rate at before`.
    pub(super) fn figure(self, name: &str) -> Result<String, String> {
        let (figure, stop) = name.split_once(" at ").map_or((name, None), |it| (it.0, Some(it.1)));
        self.at(stop)?.figure(&figure.split_whitespace().collect::<Vec<_>>()).ok_or_else(|| {
            format!(
                "there is no figure {{{name}}}; the figures are node, value, time, rate, latency, \
                 outage, failures, writes and scanned. To show braces, put them in backticks"
            )
        })
    }

    /// Replaces each name in braces by its figure.
    pub(crate) fn fill(self, text: &str) -> String {
        let figure = |name| self.figure(name).map(|it| (format!("{{{name}}}"), it));
        let figures = names_in(text).filter_map(|name| figure(name).ok());
        figures.fold(text.into(), |text, (name, figure)| text.replace(&name, &figure))
    }
}

/// What a text has in braces.
pub(super) fn names_in(text: &str) -> impl Iterator<Item = &str> {
    text.split('{').skip(1).filter_map(|it| Some(it.split_once('}')?.0))
}
