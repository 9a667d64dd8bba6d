//! What the records show about each node. Observations state facts and name no causes.

mod links;
mod presence;
mod safety;
mod stores;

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
    /// When it was so. An event has the same start and end.
    pub period: Period,
    /// What was seen.
    pub seen: Seen,
}

/// What the records can show.
#[derive(Clone, Debug, PartialEq, Eq)]
#[non_exhaustive]
#[allow(missing_docs, reason = "each variant says what its fields are")]
pub enum Seen {
    /// A violation: its log ended at `has` after a restart, and was durable up to `had` before.
    LostEntries { had: u64, has: u64 },
    /// A violation: it was in the term `has` after a restart, and had stored a vote of the term `had`.
    LostVote { had: u64, has: u64 },
    /// A violation: it applied an entry of another term than another node.
    DifferentEntry { index: u64, term: u64, other: NodeId, other_term: u64 },
    /// A call of a store failed, or raft stopped with an error.
    Error { text: String },
    /// Raft had stopped. Whether the process recorded on is known only with format 2.
    RaftStopped { did_process_run: bool },
    /// Raft recorded nothing, and then ran in a new process. `was_slow` if that needed seconds to start it.
    Restarted { was_slow: bool },
    /// Its recording ends, and the others miss it from then on.
    Ended,
    /// It recorded nothing, and then the same process went on. `during` is a call that had not returned.
    Paused { during: Option<Call> },
    /// The recorder's thread ran, but not the tasks of raft.
    Blocked,
    /// Calls of a store took long, one after the other. The longest was `call`; `None` is a flush of the disk.
    SlowCalls { call: Option<Call>, count: u32, longest_ns: u64 },
    /// Entries were appended, and not reported as flushed.
    NotFlushed,
    /// Entries were committed and stored, and none was applied.
    NotApplied,
    /// It led and ran, but sent no request.
    NoRequests,
    /// Its requests to `peers` got no answer. `were_peers_well` if the records show that nothing kept these from answering.
    Unanswered { peers: Vec<NodeId>, traffic: Traffic, count: u32, were_peers_well: bool },
    /// Its requests to `peers` arrived or were answered only after about `delay_ns`, or timed out.
    Delayed { peers: Vec<NodeId>, delay_ns: u64, were_peers_well: bool },
    /// Of its `sent` requests to `peers`, some failed again and again, and others were answered.
    Lossy { peers: Vec<NodeId>, failed: usize, sent: usize },
    /// It called an election, and no record shows that it won.
    Campaigned { term: u64 },
    /// It became the leader.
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
    pub fn is_alarm(&self) -> bool {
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
    pub fn peers(&self) -> &[NodeId] {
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

/// Periods in which a node cannot be expected to answer, however short. Its states are missing then, or stand still.
#[derive(Default)]
pub(crate) struct Hindrances(Vec<(NodeId, Period)>);

impl Hindrances {
    /// Those of one node, merged, for fast lookups.
    pub(crate) fn of(&self, node: NodeId) -> Vec<Period> {
        let mut all: Vec<Period> =
            self.0.iter().filter(|one| one.0 == node).map(|one| one.1).collect();
        all.sort_by_key(|period| period.from);
        all.dedup_by(|next, last| last.has(next.from).then(|| last.extend(*next)).is_some());
        all
    }
}

/// Whether one of these periods meets a time. They are in order, and do not overlap.
pub(crate) fn any_meets(periods: &[Period], from: u64, to: u64) -> bool {
    let before = periods.partition_point(|period| period.from <= to);
    before.checked_sub(1).is_some_and(|last| periods[last].meets(from, to))
}

/// For how long two periods both last, if the recordings end at `end`.
fn overlap(one: Period, other: Period, end: u64) -> u64 {
    one.to.unwrap_or(end).min(other.to.unwrap_or(end)).saturating_sub(one.from.max(other.from))
}

/// Everything that the records show, in the order of time.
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
        // What happens to a node that was removed is no fault of the group.
        all.retain(|one| matches!(one.seen, Seen::Error { .. }) || is_member(one.node, one.period));
        all.retain(|one| one.period.from <= presence.end || one.seen.is_alarm());
        for one in all.iter_mut().filter(|one| !one.seen.is_alarm()) {
            one.period.to = one.period.to.filter(|to| *to <= presence.end);
        }
        all.sort_by_key(|one| (one.period.from, !one.seen.is_alarm()));
        Self { all, presence, hindrances, checks }
    }
}

/// Who became the leader, and who tried in vain. A restarted leader that goes on in its old term is not elected again.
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
