//! What an answer, a goal or an `expect` line says about a run, such as `reads 20` or `leader n2 and not n3 has entry 2`.
//!
//! `parse` reads a claim without a run, and `judge` compares it with the facts of a moment.

mod finding;
mod judge;
mod parse;

use crate::course::run_history::Kind;
use crate::options::Given;
pub(crate) use finding::Finding;
pub use finding::Truth;
pub(crate) use judge::Case;
pub(super) use parse::number;
use shardscope_core::id::NodeId;

/// Assertions that must all hold.
pub(crate) struct Claim(Vec<Part>);

struct Part {
    assertion: Assertion,
    is_negated: bool,
    /// Whether it ends with `of shard_a`.
    names_shard: bool,
}

impl Claim {
    /// Whether it is about the first shard without saying so.
    pub(crate) fn implies_shard(&self) -> bool {
        self.0.iter().any(|it| it.assertion.is_of_shard() && !it.names_shard)
    }
}

impl Assertion {
    fn is_of_shard(&self) -> bool {
        match self {
            Self::LeaderCount(_)
            | Self::Leaders(_)
            | Self::Answers { .. }
            | Self::Has(..)
            | Self::IsLost { .. }
            | Self::CanLoseEntryOf { .. } => true,
            Self::Query(query) => matches!(query, Query::CanWin { .. } | Query::CanLose { .. }),
            Self::Reads(_)
            | Self::NoAnswer
            | Self::Written { .. }
            | Self::StaleRead
            | Self::Happened(_)
            | Self::Writable
            | Self::ShardsAtMost(_)
            | Self::VotersAtLeast(_)
            | Self::WasDown { .. }
            | Self::Impossible(_)
            | Self::Rate { .. }
            | Self::Latency { .. }
            | Self::SurvivesEach(..) => false,
        }
    }
}

enum Assertion {
    Reads(Option<u64>),
    NoAnswer,
    Written {
        is_late: bool,
    },
    StaleRead,
    LeaderCount(u64),
    Leaders(Vec<NodeId>),
    Answers {
        node: NodeId,
        accepts: bool,
    },
    /// Without a node, it is about the leader.
    Has(Option<NodeId>, Possession),
    IsLost {
        index: u64,
        term: u64,
    },
    Happened(Vec<(Kind, Option<NodeId>)>),
    Writable,
    ShardsAtMost(u64),
    VotersAtLeast(u64),
    WasDown {
        node: NodeId,
        for_ns: u64,
    },
    Impossible(Vec<Given>),
    /// With `of_stop`, the limit is a percentage of the throughput at that stop.
    Rate {
        is_above: bool,
        limit: u64,
        of_stop: Option<String>,
    },
    Latency {
        site: Option<u16>,
        is_above: bool,
        limit_ms: u64,
    },
    CanLoseEntryOf {
        node: NodeId,
        index: u64,
    },
    /// All these faults, and a noun for one.
    SurvivesEach(Vec<Query>, &'static str),
    Query(Query),
}

/// What a log can have.
#[derive(Clone, Copy)]
enum Possession {
    Entry { index: u64, term: Option<u64> },
    Committed(u64),
}

/// What the facts of a stop do not say. The answer needs the whole run, or copies of it that go on.
#[derive(Clone, Copy)]
pub(crate) enum Query {
    Rate,
    /// That of all clients, or of those in a site.
    Latency(Option<u16>),
    Healthy,
    NoOutage,
    SurvivesCrash(NodeId),
    SurvivesSiteLoss(u16),
    /// With `restarts`, the nodes that are down come back.
    CanWin {
        node: NodeId,
        restarts: bool,
    },
    CanLose {
        index: u64,
        term: u64,
    },
}
