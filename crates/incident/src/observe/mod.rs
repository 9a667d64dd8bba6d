//! What the records show about each node. Observations state facts and name no causes.

mod links;
mod presence;
mod safety;
mod stores;
mod witnesses;

use openraft_recorder::{Call, Content};
use shardscope_runtime::id::NodeId;

use crate::timeline::{Period, Timeline};
pub(crate) use presence::Presence;
pub use safety::SafetyChecks;

/// Something that the records show about a node.
#[derive(Clone, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub struct Observation {
    /// The node.
    pub node: NodeId,
    /// When it applied. For a single event, the start and the end are equal.
    pub period: Period,
    /// What was seen.
    pub seen: Seen,
}

/// What the records can show.
#[derive(Clone, Debug, PartialEq, Eq)]
#[non_exhaustive]
#[allow(missing_docs, reason = "each variant says what its fields are")]
pub enum Seen {
    /// A violation: the node's log ended at `has` after a restart, although it had been durable up to `had`.
    LostEntries { had: u64, has: u64 },
    /// A violation: the node was in term `has` after a restart, although it had stored a vote in term `had`.
    LostVote { had: u64, has: u64 },
    /// A violation: the node and `other` applied entries of different terms at the same index.
    DifferentEntry { index: u64, term: u64, other: NodeId, other_term: u64 },
    /// A store call failed, or Raft stopped with an error.
    Error { text: String },
    /// Raft had stopped. Only format 2 shows whether the process kept running.
    RaftStopped { did_process_run: bool },
    /// Raft recorded nothing, and then ran in a new process. `was_slow` is true if that process took seconds to start
    /// Raft.
    Restarted { was_slow: bool },
    /// The node's recording ends, and the other nodes cannot reach it from then on.
    Ended,
    /// The node recorded nothing, and then the same process continued. `during` is a call that had not returned.
    Paused { during: Option<Call> },
    /// The recorder's thread ran, but Raft's tasks did not.
    Blocked,
    /// Consecutive store calls were slow. The slowest was `call`, or a disk flush if that is `None`.
    SlowCalls { call: Option<Call>, count: u32, longest_ns: u64 },
    /// Entries were appended, and not reported as flushed.
    NotFlushed,
    /// Entries were committed and stored, and none was applied.
    NotApplied,
    /// The node was a running leader, but sent no request.
    NoRequests,
    /// The node's requests to `peers` got no response. `were_peers_well` is true if the records show that the peers
    /// could have answered.
    Unanswered { peers: Vec<NodeId>, traffic: Traffic, count: u32, were_peers_well: bool },
    /// The node's requests to `peers` arrived or were answered only after about `delay_ns`, or timed out.
    Delayed { peers: Vec<NodeId>, delay_ns: u64, were_peers_well: bool },
    /// The node's requests to `peers` failed intermittently: `failed` out of `sent`.
    Lossy { peers: Vec<NodeId>, failed: usize, sent: usize },
    /// The node started an election, and no record shows that it won.
    Campaigned { term: u64 },
    /// The node became the leader.
    Leads { term: u64 },
}

/// Which requests an observation is about.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub enum Traffic {
    /// All of them.
    All,
    /// Only those with entries: heartbeats were answered.
    Entries,
    /// Only snapshots.
    Snapshots,
}

impl Seen {
    /// Whether a safety property is violated.
    #[must_use]
    pub fn is_violation(&self) -> bool {
        matches!(
            self,
            Self::LostEntries { .. } | Self::LostVote { .. } | Self::DifferentEntry { .. }
        )
    }

    /// Whether it is a violation or an error, which readers must see first.
    #[must_use]
    pub(crate) fn is_alarm(&self) -> bool {
        self.is_violation() || matches!(self, Self::Error { .. })
    }

    /// Whether raft did not run on the node.
    #[must_use]
    pub fn is_absence(&self) -> bool {
        matches!(
            self,
            Self::RaftStopped { .. }
                | Self::Restarted { .. }
                | Self::Ended
                | Self::Paused { .. }
                | Self::Blocked
        )
    }

    /// The nodes whose answers were missing or late.
    #[must_use]
    pub(crate) fn peers(&self) -> &[NodeId] {
        match self {
            Self::Unanswered { peers, .. }
            | Self::Delayed { peers, .. }
            | Self::Lossy { peers, .. } => peers,
            _ => &[],
        }
    }
}

impl Observation {
    fn event(node: NodeId, at: u64, seen: Seen) -> Self {
        Self { node, period: Period::new(at, at), seen }
    }
}

/// Periods of any length in which a node cannot be expected to answer. Its states are missing or do not change then.
#[derive(Default)]
pub(crate) struct Hindrances(Vec<(NodeId, Period)>);

impl Hindrances {
    /// The periods of one node, sorted and merged for fast lookups.
    pub(crate) fn of(&self, node: NodeId) -> Vec<Period> {
        let mut all: Vec<Period> =
            self.0.iter().filter(|one| one.0 == node).map(|one| one.1).collect();
        all.sort_by_key(|period| period.from);
        all.dedup_by(|next, last| last.has(next.from).then(|| last.extend(*next)).is_some());
        all
    }
}

/// Whether any of the periods overlaps `from..=to`. They must be sorted and disjoint.
pub(crate) fn any_meets(periods: &[Period], from: u64, to: u64) -> bool {
    let before = periods.partition_point(|period| period.from <= to);
    before.checked_sub(1).is_some_and(|last| periods[last].meets(from, to))
}

/// The length of the overlap of two periods, if the recordings end at `end`.
pub(crate) fn overlap(one: Period, other: Period, end: u64) -> u64 {
    one.to.unwrap_or(end).min(other.to.unwrap_or(end)).saturating_sub(one.from.max(other.from))
}

/// All observations, sorted by time.
pub(crate) struct Observed {
    pub(crate) all: Vec<Observation>,
    pub(crate) presence: Presence,
    pub(crate) hindrances: Hindrances,
    pub(crate) checks: SafetyChecks,
}

impl Observed {
    pub(crate) fn new(timeline: &Timeline<'_>) -> Self {
        let (mut all, mut hindrances) = (Vec::new(), Hindrances::default());
        let presence = Presence::new(timeline, &mut all, &mut hindrances);
        stores::observe(timeline, &presence, &mut all, &mut hindrances);
        links::observe(timeline, &presence, &mut all, &hindrances);
        let checks = safety::check(timeline, &mut all);
        all.extend(elections(timeline));
        let is_member = |node: NodeId, Period { from, to }| {
            let later = timeline.memberships.iter().filter(|next| Period { from, to }.has(next.at));
            timeline
                .members(from)
                .is_none_or(|first| first.has(node) || { later }.any(|next| next.has(node)))
        };
        // Faults of a node that is not a member do not affect the group.
        all.retain(|one| matches!(one.seen, Seen::Error { .. }) || is_member(one.node, one.period));
        all.retain(|one| one.period.from <= presence.end || one.seen.is_alarm());
        for one in all.iter_mut().filter(|one| !one.seen.is_alarm()) {
            one.period.to = one.period.to.filter(|to| *to <= presence.end);
        }
        all.sort_by_key(|one| (one.period.from, !one.seen.is_alarm()));
        Self { all, presence, hindrances, checks }
    }
}

/// The elections that were won and lost. A restarted leader that resumes its old term is not elected again. The
/// election of a leader without records is listed when another node first hears of it.
fn elections(timeline: &Timeline<'_>) -> Vec<Observation> {
    let mut all: Vec<Observation> = Vec::new();
    for fact in &timeline.facts {
        let Some((leader, term)) = fact.leader() else { continue };
        let seen = Seen::Leads { term };
        if !all.iter().rev().any(|known| (known.node, &known.seen) == (leader, &seen)) {
            all.push(Observation::event(leader, fact.at, seen));
        }
    }
    let is_won = |node: NodeId, term: u64| {
        all.iter().any(|one| (one.node, &one.seen) == (node, &Seen::Leads { term }))
    };
    let lost = timeline.facts.iter().filter_map(|fact| match fact.content {
        Content::Vote { term, is_elected: false }
            if fact.peer == Some(fact.node) && !is_won(fact.node, term) =>
        {
            Some(Observation::event(fact.node, fact.at, Seen::Campaigned { term }))
        }
        _ => None,
    });
    [lost.collect(), all].concat()
}
