//! All records on one clock, with each request matched to its effect. Nothing is interpreted here.

use std::collections::BTreeMap;

use openraft_recorder::{Content, Members, Outcome, RaftState, Record, Request, State};
use shardscope_runtime::id::NodeId;
use shardscope_runtime::majority::has_majority;
use shardscope_runtime::traffic::MessageKind;

use crate::clocks::{Clocks, Done, Effects};
use crate::sources::{Source, Sources};

pub(crate) const MS: u64 = 1_000_000;
/// Nothing shorter is reported as a fault or an outage.
pub(crate) const NOTABLE_NS: u64 = 250 * MS;
/// A process that records nothing for this long was not running. It normally records a state every 100 ms.
pub(crate) const SILENCE_NS: u64 = 350 * MS;
/// Three batches of entries within this time are a steady load.
pub(crate) const LOAD_NS: u64 = 500 * MS;
/// Longer than any real recording, and short enough that sums of times cannot overflow.
const LONGEST_NS: u64 = 1 << 58;

/// A period in nanoseconds since the start of the recordings.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Period {
    /// Its start.
    pub from: u64,
    /// Its end; `None` if it lasts until the recordings end.
    pub to: Option<u64>,
}

impl Period {
    pub(crate) fn new(from: u64, to: u64) -> Self {
        Self { from, to: Some(to) }
    }

    pub(crate) fn has(&self, at: u64) -> bool {
        self.meets(at, at)
    }

    pub(crate) fn meets(&self, from: u64, to: u64) -> bool {
        self.from <= to && self.to.is_none_or(|end| from < end)
    }

    /// Its length, if the recordings end at `end`.
    #[must_use]
    pub fn length(&self, end: u64) -> u64 {
        self.to.unwrap_or(end).saturating_sub(self.from)
    }

    /// Extends the period to the end of `other`, if that is later.
    pub(crate) fn extend(&mut self, other: Self) {
        self.to = self.to.zip(other.to).map(|(one, other)| one.max(other));
    }
}

/// A record with its node, by the common clock.
pub(crate) struct Fact<'a> {
    pub(crate) at: u64,
    pub(crate) node: NodeId,
    /// Counts the starts of the node's process.
    pub(crate) start: u16,
    pub(crate) content: Content<'a>,
    /// The other node that it names.
    pub(crate) peer: Option<NodeId>,
    /// When it ended, and how.
    pub(crate) ended: Option<(u64, Outcome)>,
}

impl Fact<'_> {
    pub(crate) fn raft_state(&self) -> Option<RaftState> {
        if let Content::State(state) = self.content { Some(state) } else { None }
    }

    /// The leader that it names, and the term. States are sampled, so a stored vote shows an election earlier, and may
    /// be the only sign of it.
    pub(crate) fn leader(&self) -> Option<(NodeId, u64)> {
        match self.content {
            Content::State(raft) if raft.state == State::Leader => Some((self.node, raft.term)),
            Content::State(RaftState { term, .. }) | Content::Vote { term, is_elected: true } => {
                Some((self.peer?, term))
            }
            _ => None,
        }
    }
}

/// A request to another node, and its outcome.
pub(crate) struct Flight {
    pub(crate) kind: MessageKind,
    pub(crate) from: NodeId,
    pub(crate) to: NodeId,
    pub(crate) term: u64,
    pub(crate) sent: u64,
    /// When the receiver recorded it. That can be after the sender stopped waiting.
    pub(crate) done: Option<u64>,
    /// Whether the receiver had already done what the request asks for. Then nothing shows whether it arrived.
    pub(crate) is_repeated: bool,
    pub(crate) ended: Option<(u64, Outcome)>,
    /// The entries that it carries: the index before the first one, and the last index.
    pub(crate) entries: (u64, u64),
}

impl Flight {
    /// When its answer came.
    pub(crate) fn answered(&self) -> Option<u64> {
        self.ended
            .filter(|(_, how)| matches!(how, Outcome::Done | Outcome::Refused))
            .map(|end| end.0)
    }

    pub(crate) fn is_granted(&self) -> bool {
        matches!(self.ended, Some((_, Outcome::Done)))
    }

    pub(crate) fn is_campaign(&self) -> bool {
        matches!(self.kind, MessageKind::PreVote | MessageKind::Vote)
    }

    pub(crate) fn is_append(&self) -> bool {
        matches!(self.kind, MessageKind::Append | MessageKind::Heartbeat)
    }
}

/// The membership of the group from a given time on.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct Membership {
    pub(crate) at: u64,
    pub(crate) version: u64,
    pub(crate) voters: Vec<NodeId>,
    /// The voters again, as the sets that each need a majority: two while they change.
    pub(crate) sets: Vec<Vec<NodeId>>,
    pub(crate) learners: Vec<NodeId>,
}

impl Membership {
    pub(crate) fn new(at: u64, members: &Members<'_>, source: &Source) -> Self {
        let nodes = |names: &mut dyn Iterator<Item = usize>| {
            let mut found: Vec<NodeId> = names.filter_map(|name| source.peer(name)).collect();
            found.sort_unstable();
            found
        };
        let (voters, learners) = (nodes(&mut members.voters()), nodes(&mut members.learners()));
        let sets = members.voter_sets().map(|mut set| nodes(&mut set)).collect();
        Self { at, version: members.version, voters, sets, learners }
    }

    pub(crate) fn has(&self, node: NodeId) -> bool {
        self.voters.contains(&node) || self.learners.contains(&node)
    }
}

/// The records of all nodes, sorted by time.
pub(crate) struct Timeline<'a> {
    /// Nanoseconds since 1970 at time 0.
    pub(crate) start_ns: u64,
    /// The time of the last record.
    pub(crate) last: u64,
    pub(crate) facts: Vec<Fact<'a>>,
    pub(crate) flights: Vec<Flight>,
    /// The positions of each node's facts.
    by_node: BTreeMap<NodeId, Vec<usize>>,
    /// Each time that a record showed a higher commit index than all before it, and that index.
    commits: Vec<(u64, u64)>,
    pub(crate) memberships: Vec<Membership>,
    /// Since when the messages and entries of a node are known, if older ones are overwritten.
    pub(crate) messages_since: BTreeMap<NodeId, u64>,
    /// The nodes whose times may be wrong by any amount.
    pub(crate) unaligned: Vec<NodeId>,
    /// The longest interval of heartbeats, and the longest wait before an election. They are 0 if there are none, and
    /// `None` if unknown.
    pub(crate) heartbeat_ns: Option<u64>,
    pub(crate) election_ns: Option<u64>,
}

impl<'a> Timeline<'a> {
    pub(crate) fn new(sources: &'a Sources, effects: &Effects, clocks: &Clocks) -> Self {
        let aligned = |node, record: &Record| clocks.time((node, record.start), record.time_ns);
        let all =
            || sources.all.iter().flat_map(|s| s.recording.records.iter().map(move |r| (s, r)));
        let start_ns =
            all().map(|(source, record)| aligned(source.node, record)).min().unwrap_or(0);
        let since_start = |process, time_ns| clocks.time(process, time_ns).saturating_sub(start_ns);
        let (mut facts, mut flights, mut memberships) = (Vec::new(), Vec::new(), Vec::new());
        for (source, record) in all() {
            let at = aligned(source.node, record) - start_ns;
            // Files are untrusted input.
            if at > LONGEST_NS {
                continue;
            }
            let fact = Fact::new(at, source, record);
            if let Content::Members(members) = &fact.content {
                memberships.push(Membership::new(at, members, source));
            }
            let found = effects.of(source, record).map_or(&[][..], |(_, found)| found);
            let at_receiver = |to, (start, time_ns): &Done| since_start((to, *start), *time_ns);
            flights.extend(fact.peer.and_then(|to| {
                Flight::new(
                    &fact,
                    to,
                    found.iter().map(|done| at_receiver(to, done).min(LONGEST_NS)),
                )
            }));
            facts.push(fact);
        }
        facts.sort_by_key(|fact| fact.at);
        flights.sort_by_key(|flight| flight.sent);
        let mut by_node: BTreeMap<NodeId, Vec<usize>> = BTreeMap::new();
        facts
            .iter()
            .enumerate()
            .for_each(|(i, fact)| by_node.entry(fact.node).or_default().push(i));
        let messages_since = sources.all.iter().filter_map(|source| {
            let since = source.recording.messages_since?;
            Some((source.node, since_start((source.node, since.start), since.time_ns)))
        });
        let longest = |field: fn(&Members<'_>) -> u64| {
            let ms = facts.iter().filter_map(|fact| match &fact.content {
                Content::Members(members) => Some(field(members)),
                _ => None,
            });
            ms.max().map(|ms| ms.saturating_mul(MS).min(LONGEST_NS))
        };
        Self {
            start_ns,
            last: facts
                .iter()
                .map(|fact| fact.ended.map_or(fact.at, |end| end.0))
                .max()
                .unwrap_or(0),
            heartbeat_ns: longest(|members| members.heartbeat_ms),
            election_ns: longest(|members| members.election_timeout_ms),
            flights,
            by_node,
            commits: commits(&facts),
            memberships: in_order(memberships),
            messages_since: messages_since.collect(),
            unaligned: clocks.unaligned.clone(),
            facts,
        }
    }

    /// The nodes with records.
    pub(crate) fn nodes(&self) -> impl Iterator<Item = NodeId> {
        self.by_node.keys().copied()
    }

    pub(crate) fn of(&self, node: NodeId) -> impl DoubleEndedIterator<Item = &Fact<'a>> + Clone {
        self.between(node, 0, u64::MAX)
    }

    /// The facts of a node that began from `from` to `to`.
    pub(crate) fn between(
        &self,
        node: NodeId,
        from: u64,
        to: u64,
    ) -> impl DoubleEndedIterator<Item = &Fact<'a>> + Clone {
        let all = self.by_node.get(&node).map(Vec::as_slice).unwrap_or_default();
        let all = &all[all.partition_point(|i| self.facts[*i].at < from)..];
        all[..all.partition_point(|i| self.facts[*i].at <= to)].iter().map(|i| &self.facts[*i])
    }

    pub(crate) fn states(
        &self,
        node: NodeId,
    ) -> impl DoubleEndedIterator<Item = (&Fact<'a>, RaftState)> + Clone {
        self.of(node).filter_map(|fact| Some((fact, fact.raft_state()?)))
    }

    /// The requests that were sent from `from` to `to`.
    pub(crate) fn sent(&self, from: u64, to: u64) -> &[Flight] {
        let all = &self.flights[self.flights.partition_point(|flight| flight.sent < from)..];
        &all[..all.partition_point(|flight| flight.sent <= to)]
    }

    /// The membership at a given time. Before the first known one, it returns that one.
    pub(crate) fn members(&self, at: u64) -> Option<&Membership> {
        let after = self.memberships.partition_point(|members| members.at <= at);
        self.memberships.get(after.saturating_sub(1))
    }

    pub(crate) fn voters(&self, at: u64) -> &[NodeId] {
        self.members(at).map_or(&[], |members| &members.voters)
    }

    /// Whether the voters for which `holds` is true are a majority at a given time. False if the voters are unknown.
    pub(crate) fn is_majority(&self, at: u64, holds: impl Fn(NodeId) -> bool) -> bool {
        let agrees = |set: &Vec<NodeId>| has_majority(set, |node| holds(*node));
        self.members(at).is_some_and(|members| members.sets.iter().all(agrees))
    }

    /// Whether a node records all calls of its log store at a time.
    pub(crate) fn records_calls(&self, node: NodeId, at: u64) -> bool {
        let newest = self.between(node, 0, at).rev().find_map(|fact| match fact.content {
            Content::Members(members) => Some(members.records_calls()),
            _ => None,
        });
        newest == Some(true)
    }

    /// Whether a call of a node's log store hangs. Then it cannot campaign, and keeps naming its old leader.
    pub(crate) fn is_stuck(&self, node: NodeId, at: u64) -> bool {
        let facts = self.between(node, 0, at);
        let start = facts.clone().next_back().map(|fact| fact.start);
        facts.filter(|fact| Some(fact.start) == start).any(|fact| {
            matches!(fact.content, Content::SlowCall(call) if call.is_of_log())
                && fact.ended.is_none_or(|(ended, _)| ended > at)
        })
    }

    /// The highest commit index that any node had recorded by a time.
    pub(crate) fn committed(&self, at: u64) -> u64 {
        let so_far = &self.commits[..self.commits.partition_point(|(since, _)| *since <= at)];
        so_far.last().map_or(0, |(_, index)| *index)
    }

    /// Whether a node was under a steady load until a time.
    pub(crate) fn has_load(&self, node: NodeId, at: u64) -> bool {
        let recent = self.between(node, at.saturating_sub(LOAD_NS), at);
        recent.filter(|fact| matches!(fact.content, Content::Append { .. })).count() >= 3
    }

    /// After this long without its leader, a follower has certainly campaigned. One that has seen a longer log waits
    /// twice as long as the others.
    pub(crate) fn longest_wait(&self) -> u64 {
        2 * self.election_ns.unwrap_or(0) + NOTABLE_NS
    }

    /// A leader that no majority has answered for this long is not merely idle.
    pub(crate) fn patience(&self) -> u64 {
        NOTABLE_NS.max(3 * self.heartbeat_ns.unwrap_or(0))
    }
}

fn commits(facts: &[Fact<'_>]) -> Vec<(u64, u64)> {
    let all = facts.iter().filter_map(|fact| match fact.content {
        Content::Exchange { committed, .. } => Some((fact.at, committed)),
        _ => Some((fact.at, fact.raft_state()?.committed)),
    });
    let mut all: Vec<(u64, u64)> = all.collect();
    all.dedup_by(|next, highest| next.1 <= highest.1);
    all
}

/// Each change of the members, from the moment when the first node knew it.
fn in_order(mut all: Vec<Membership>) -> Vec<Membership> {
    all.retain(|members| !members.voters.is_empty());
    all.sort_by_key(|members| members.at);
    all.dedup_by(|next, known| next.version <= known.version);
    all.dedup_by(|next, known| (&next.sets, &next.learners) == (&known.sets, &known.learners));
    all
}

impl<'a> Fact<'a> {
    fn new(at: u64, source: &Source, record: &'a Record) -> Self {
        let content = record.content();
        let has_ending = matches!(
            content,
            Content::Vote { .. }
                | Content::Append { .. }
                | Content::Applied { .. }
                | Content::Exchange { .. }
                | Content::SnapshotInstalled { .. }
                | Content::SlowFlush
                | Content::SlowCall(_)
        );
        let ending = record.ending().filter(|_| has_ending);
        let ended = ending.map(|ending| (at + ending.took_ns, ending.outcome));
        Self {
            at,
            node: source.node,
            start: record.start,
            content,
            peer: source.peer(record.peer),
            ended,
        }
    }
}

impl Flight {
    /// The request of a fact, if it is one. `effects` are the times at which the receiver did what it asks for.
    fn new(
        fact: &Fact<'_>,
        to: NodeId,
        effects: impl Iterator<Item = u64> + Clone,
    ) -> Option<Self> {
        let Content::Exchange { request, term, before, last, .. } = fact.content else {
            return None;
        };
        // Allow for the error in the clock alignment.
        let done = effects.clone().filter(|done| done + MS / 2 >= fact.at).min();
        Some(Self {
            kind: match request {
                Request::Vote => MessageKind::Vote,
                Request::PreVote => MessageKind::PreVote,
                Request::Append if last > before => MessageKind::Append,
                Request::Append => MessageKind::Heartbeat,
                Request::Snapshot => MessageKind::Snapshot,
                Request::Transfer => MessageKind::Transfer,
            },
            from: fact.node,
            to,
            term,
            sent: fact.at,
            done,
            is_repeated: done.is_none() && { effects }.next().is_some(),
            ended: fact.ended,
            entries: (before, last),
        })
    }

    /// When the receiver recorded it, if the sender was still waiting.
    pub(crate) fn done_in_time(&self) -> Option<u64> {
        self.done.filter(|done| self.ended.is_none_or(|(ended, _)| done + MS / 2 <= ended))
    }
}
