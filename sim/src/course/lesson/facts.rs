//! What a run is like at a stop. The figures in a lesson's text and the right answers to its questions come from here.

use litemap::LiteMap;

use super::Stop;
use crate::checker::display_value;
use crate::cluster::Cluster;
use crate::course::run_history::{
    Downtime, Entries, Occurrences, Request, RunHistory, StaleRead, StoredLog,
};
use crate::observer::{ClusterHistory, is_writable};
use crate::phase::PhasePlan;
use shardscope_core::client::Client;
use shardscope_core::event::Role;
use shardscope_core::id::{ClientId, NodeId};
use shardscope_core::node::Node;
use shardscope_core::operation::{Answer, Change, Operation};
use shardscope_core::runtime::Time;
use shardscope_engine::words::names;
use shardscope_runtime::time_text::span;

/// The number of clients whose own latency a lesson can name.
const CLIENTS_MAX: u64 = 12;

/// A moment of a run. The fields from `request` to `occurrences` are those of its [`RunHistory`].
#[derive(Clone, Default)]
pub(crate) struct Facts {
    pub(super) time: Time,
    /// The last request that a command has given.
    pub(crate) request: Option<Request>,
    pub(super) stale_read: Option<StaleRead>,
    pub(super) answers: LiteMap<NodeId, bool>,
    pub(super) downtimes: LiteMap<NodeId, Downtime>,
    pub(super) entries: Entries,
    pub(super) occurrences: Occurrences,
    /// The throughput in the last second.
    pub(crate) rate: u64,
    /// The median latency in the last second: of all clients, and then of each.
    latencies_ns: Vec<u64>,
    /// Whether every key has a working leader; `None` if the run cannot tell.
    pub(super) is_writable: Option<bool>,
    outage_ns: u64,
    failed: u64,
    /// The nodes that believe that they lead the first shard. A paused node keeps that belief.
    pub(crate) leaders: Vec<NodeId>,
    /// The logs of that shard.
    pub(crate) logs: Vec<StoredLog>,
    pub(super) shards: u64,
    pub(super) fewest_voters: u64,
    /// At a stop, the node of its cue.
    node: Option<NodeId>,
    /// At a stop, the number of shards that have answered a scan.
    scanned: usize,
}

impl Facts {
    pub(crate) fn read(cluster: &Cluster, history: &ClusterHistory, run: &RunHistory) -> Self {
        let now = cluster.runtime.now();
        let performance = history.load.performance(now);
        let of_client = |id| history.load.latency_of(&[ClientId(id)], now).median_ns;
        let role = |node: &Node| Some(node.replica_status(PhasePlan::PARENT)?.raft?.role);
        let shards = history.all_shards([cluster.shards(), cluster.first_shards.clone()].concat());
        let voters = shards.iter().map(|it| it.members.iter().filter(|it| it.voter).count() as u64);
        let clients = cluster.clients.iter().map(Client::activity);
        Self {
            time: now,
            request: run.requests.last,
            stale_read: run.stale_read,
            answers: run.answers.clone(),
            downtimes: run.downtimes.clone(),
            entries: run.entries.clone(),
            occurrences: run.occurrences.clone(),
            rate: performance.requests_per_second.into(),
            latencies_ns: [performance.latency_ns]
                .into_iter()
                .chain((1..=CLIENTS_MAX).map(of_client))
                .collect(),
            is_writable: is_writable(cluster, history),
            outage_ns: history.longest_gap(now),
            failed: clients.map(|client| client.failed + client.unknown).sum(),
            leaders: cluster
                .nodes
                .iter()
                .filter(|it| role(it) == Some(Role::Leader))
                .map(Node::id)
                .collect(),
            logs: StoredLog::all(cluster),
            shards: shards.len() as u64,
            fewest_voters: voters.min().unwrap_or(0),
            node: None,
            scanned: 0,
        }
    }

    pub(crate) fn at_stop(self, node: Option<NodeId>, scanned: usize) -> Self {
        Self { node, scanned, ..self }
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
            ["time"] => span(self.request.map_or(0, |it| it.took_ns(self.time))),
            ["rate"] => self.rate.to_string(),
            ["latency"] => span(self.latency_ns(0)),
            ["latency", "of", "client", id] => {
                span(self.latency_ns(id.parse().ok().filter(|it| (1..=CLIENTS_MAX).contains(it))?))
            }
            ["outage"] => span(self.outage_ns),
            ["scanned"] => self.scanned.to_string(),
            ["failures"] if self.failed == 0 => "no request failed".into(),
            ["failures"] => format!("{} of the requests failed", self.failed),
            ["writes"] if self.is_writable == Some(true) => "writes continue".into(),
            ["writes"] if self.is_writable.is_none() => "writes may be stuck".into(),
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

impl<'a> Known<'a> {
    pub(crate) const NOTHING: Self = Self { stops: &[], facts: &[] };

    /// The position of the stop with this id, or else of the last one.
    pub(super) fn position(self, id: Option<&str>) -> Result<usize, String> {
        let index = self.stops.iter().rposition(|stop| id.is_none_or(|id| stop.id == id));
        index.ok_or_else(|| match id {
            Some(id) => format!("this run has no stop \"{id}\" up to here"),
            None => "a figure needs a stop: put it below a heading that has a run block".into(),
        })
    }

    /// The facts at that stop, if the run has reached it.
    pub(crate) fn reached(self, id: Option<&str>) -> Option<&'a Facts> {
        self.facts.get(self.position(id).ok()?)?.as_ref()
    }

    /// The text of `rate`, or of `rate at before`.
    pub(super) fn figure(self, name: &str) -> Result<String, String> {
        let (figure, stop) = name.split_once(" at ").map_or((name, None), |it| (it.0, Some(it.1)));
        self.position(stop)?;
        self.reached(stop).unwrap_or(&Facts::default()).figure(&figure.split_whitespace().collect::<Vec<_>>()).ok_or_else(|| {
            format!(
                "there is no figure {{{name}}}; the figures are node, value, time, rate, latency, \
                 outage, failures, writes and scanned. To show braces, write \\{{"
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

/// The names in braces that are meant as figures, even if they are misspelled. Sets and formulas are none.
pub(super) fn figures_in(text: &str) -> impl Iterator<Item = &str> {
    let figure = |(at, _): (usize, &str)| {
        let name = text[at + 1..].split_once('}')?.0;
        let word = name.split(' ').next()?;
        let is_argument =
            text[..at].ends_with(|it: char| it.is_alphabetic() || "\\}_^".contains(it));
        let is_word = word.len() > 2 && word.chars().all(|it| it.is_ascii_alphabetic());
        (Facts::default().figure(&[word]).is_some() && !name.contains('{')
            || is_word && !is_argument)
            .then_some(name)
    };
    text.match_indices('{').filter_map(figure)
}

/// What a text has in braces.
fn names_in(text: &str) -> impl Iterator<Item = &str> {
    text.split('{').skip(1).filter_map(|it| Some(it.split_once('}')?.0))
}
