//! Links: one for each direction between two endpoints, with latency, faults and message counts.

use std::collections::BTreeSet;
use std::time::Duration;

use litemap::LiteMap;

use super::locations::Sites;
use super::{Envelope, Locations, Payload};
use crate::id::{NodeId, ShardId};
use crate::runtime::Time;
use crate::trace::digest_of;
use crate::traffic::{Endpoint, ExternalPeer, LinkFaults, MessageKind, Traffic};

/// One direction between two endpoints.
#[derive(Clone, Debug, Default)]
pub(crate) struct Link {
    /// The base latency, drawn once from the seed.
    pub latency_ns: u64,
    /// Extra latency from a slow-link fault.
    pub slow_ns: u64,
    /// The rates at which messages are lost, duplicated and reordered.
    pub lossy: LinkFaults,
    /// When the last message sent on it arrives.
    pub busy_until: Time,
    /// The number of messages sent, by kind.
    sent: LiteMap<Kind, Counter>,
}

/// Messages of the same kind on a link: their shard, message kind, and whether they are replies.
type Kind = (Option<ShardId>, MessageKind, bool);

#[derive(Clone, Copy, Debug)]
struct Counter {
    /// Digest of the link's ends and the kind.
    digest: u64,
    count: u64,
}

/// Latency between a client and the node that it is next to, as within a data centre.
const LOCAL_LATENCY_NS: u64 = 200_000;

impl Link {
    /// Whether the link is slow or lossy.
    fn has_fault(&self) -> bool {
        self.slow_ns > 0 || self.lossy != LinkFaults::default()
    }

    fn clear_faults(&mut self) {
        self.slow_ns = 0;
        self.lossy = LinkFaults::default();
    }

    /// Counts the message, and returns a unique name for its random draws: the link and kind, and
    /// how many messages of that kind came before. So other messages do not change its draws.
    pub(super) fn name_next<P: Payload>(&mut self, message: &Envelope<P>) -> [u64; 2] {
        let ends = (message.from, message.to);
        let kind = (message.shard, message.payload.kind(), message.in_reply_to.is_some());
        let new = || Counter { digest: digest_of(&(ends, kind)), count: 0 };
        let counter = self.sent.entry(kind).or_insert_with(new);
        counter.count += 1;
        [counter.digest, counter.count]
    }
}

impl Latencies {
    /// The base latency of a link. It depends only on the seed and the link's ends, not on when the
    /// link is first used.
    fn latency_ns(&self, from: Endpoint, to: Endpoint) -> u64 {
        let (low, high) = self.latency_ns;
        let (from, to) = (self.sites.locate(from), self.sites.locate(to));
        if from == to {
            return LOCAL_LATENCY_NS;
        }
        let drawn = low + digest_of(&(self.seed, from, to)) % (high - low + 1);
        drawn + self.sites.extra_latency_ns(from, to)
    }
}

/// All links. Each is created at its first use.
pub(crate) struct Links {
    table: LiteMap<(Endpoint, Endpoint), Link>,
    /// The traffic that is lost. A short list: commands add entries one at a time.
    pub(super) cuts: BTreeSet<Traffic>,
    /// The traffic that is held in flight.
    pub(super) holds: BTreeSet<Traffic>,
    /// The nodes that are cut off from clients or placement.
    pub(super) cut_off: BTreeSet<(NodeId, ExternalPeer)>,
    latencies: Latencies,
}

/// Determines the base latency of every link.
struct Latencies {
    seed: u64,
    /// The lowest and the highest latency between two nodes of one site.
    latency_ns: (u64, u64),
    sites: Sites,
}

impl Links {
    pub(crate) fn new(seed: u64, latency_ns: (u64, u64), locations: Locations) -> Self {
        Self {
            table: LiteMap::default(),
            cuts: BTreeSet::default(),
            holds: BTreeSet::default(),
            cut_off: BTreeSet::default(),
            latencies: Latencies { seed, latency_ns, sites: locations.into() },
        }
    }

    pub(super) fn set_sites(&mut self, of_nodes: Vec<(NodeId, u16)>) {
        assert!(self.table.is_empty(), "a link keeps its latency, so no message has been sent yet");
        self.latencies.sites.of_nodes = of_nodes;
    }

    pub(crate) fn between(&mut self, from: Endpoint, to: Endpoint) -> &mut Link {
        self.table.entry((from, to)).or_insert_with(|| {
            let latency_ns = self.latencies.latency_ns(from, to);
            Link { latency_ns, ..Link::default() }
        })
    }

    /// Whether all of `traffic` is lost.
    pub(crate) fn is_cut(&self, traffic: &Traffic) -> bool {
        self.cuts.iter().any(|cut| cut.includes(traffic))
    }

    /// Whether all of `traffic` is lost or held.
    pub(crate) fn is_stopped(&self, traffic: &Traffic) -> bool {
        self.is_cut(traffic) || self.holds.iter().any(|hold| hold.includes(traffic))
    }

    /// Whether the message is lost because of a cut.
    pub(super) fn drops<P: Payload>(&self, envelope: &Envelope<P>) -> bool {
        let (from, to) = (envelope.from, envelope.to);
        let separates = |(node, outside): &(NodeId, ExternalPeer)| {
            let node = Endpoint::Node(*node);
            (from == node && outside.is(to)) || (to == node && outside.is(from))
        };
        self.cuts.iter().any(|cut| envelope.matches(cut)) || self.cut_off.iter().any(separates)
    }

    /// Whether all messages from one node to another arrive, and without much delay.
    pub(super) fn is_healthy(&self, from: NodeId, to: NodeId) -> bool {
        /// Far below any timeout for a response.
        const DELAY_MAX_NS: u64 = 10_000_000;
        let link = self.table.get(&(Endpoint::Node(from), Endpoint::Node(to)));
        let good = |link: &Link| {
            link.slow_ns + link.lossy.reorder_ns <= DELAY_MAX_NS && link.lossy.loss_permille == 0
        };
        let mut stopped = self.cuts.iter().chain(&self.holds);
        link.is_none_or(good) && !stopped.any(|traffic| (traffic.from, traffic.to) == (from, to))
    }

    /// Whether the message must wait in flight.
    pub(super) fn holds_back<P: Payload>(&self, envelope: &Envelope<P>) -> bool {
        self.holds.iter().any(|hold| envelope.matches(hold))
    }

    /// Removes the faults of `traffic`: of the whole link, or only of that part. Returns whether
    /// there were any.
    pub(super) fn heal(&mut self, traffic: &Traffic) -> bool {
        if !traffic.is_whole() {
            return self.cuts.remove(traffic) | self.holds.remove(traffic);
        }
        let before = self.cuts.len() + self.holds.len();
        self.cuts.retain(|cut| !traffic.includes(cut));
        self.holds.retain(|hold| !traffic.includes(hold));
        let mut had_faults = self.cuts.len() + self.holds.len() < before;
        let ends = (Endpoint::Node(traffic.from), Endpoint::Node(traffic.to));
        if let Some(link) = self.table.get_mut(&ends) {
            had_faults |= link.has_fault();
            link.clear_faults();
        }
        had_faults
    }

    /// Removes the faults of all links.
    pub(super) fn heal_all(&mut self) {
        self.cuts.clear();
        self.holds.clear();
        self.cut_off.clear();
        for (_, link) in &mut self.table {
            link.clear_faults();
        }
    }

    /// The links between nodes that are slow or lossy.
    pub(super) fn faulty(&self) -> impl Iterator<Item = (NodeId, NodeId, &Link)> {
        self.table.iter().filter(|(_, link)| link.has_fault()).filter_map(|(ends, link)| match ends
        {
            (Endpoint::Node(from), Endpoint::Node(to)) => Some((*from, *to, link)),
            _ => None,
        })
    }

    /// The mean round trip over all pairs of the first `nodes` nodes, without jitter.
    pub(crate) fn mean_round_trip(&self, nodes: u16) -> Duration {
        let pairs =
            (1..=nodes).flat_map(|a| (1..=nodes).map(move |b| (a, b))).filter(|(a, b)| a < b);
        let (mut sum, mut count) = (0u64, 0);
        for (a, b) in pairs {
            let (a, b) = (Endpoint::Node(NodeId(a)), Endpoint::Node(NodeId(b)));
            sum += self.latencies.latency_ns(a, b) + self.latencies.latency_ns(b, a);
            count += 1;
        }
        Duration::from_nanos(sum.checked_div(count).unwrap_or(0))
    }
}
