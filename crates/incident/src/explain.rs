//! Finds the likely cause of an outage among the observations. It names one only if that is enough to stop writes.
//!
//! The cause is a fault of the leader at the start of the outage, the faults that cost the leader its majority, or the
//! election that deposed it. Otherwise it is unknown. If the next leader fails within about 200 ms, the two outages can
//! appear as one, with the cause of the first.

use std::collections::BTreeSet;

use openraft_recorder::{Call, Content, State};
use shardscope_runtime::id::NodeId;
use shardscope_runtime::majority::is_majority;
use shardscope_runtime::traffic::MessageKind;

use crate::cause::{Cause, Explanation};
use crate::observe::{Observation, Seen, Traffic};
use crate::outages::WriteOutage;
use crate::sources::term_of;
use crate::timeline::{Fact, Flight, MS, NOTABLE_NS, Timeline};

/// Two records of the same moment can be this far apart.
const NEAR_NS: u64 = 150 * MS;

impl Seen {
    /// Whether the node can neither store entries nor answer.
    fn blocks_raft(&self) -> bool {
        match *self {
            // Replication and applying read in tasks of their own.
            Self::SlowCalls { call, longest_ns, .. } => {
                longest_ns > NOTABLE_NS
                    && call.is_none_or(|call| call.is_of_log() && call != Call::ReadEntries)
            }
            _ => self.is_absence() || *self == Self::NoRequests,
        }
    }

    /// Whether this condition on the leader stops all writes.
    fn stops_leader(&self) -> bool {
        match *self {
            Self::SlowCalls {
                call: Some(Call::Apply | Call::ReadEntries | Call::GetSnapshot),
                longest_ns,
                ..
            } => longest_ns > NOTABLE_NS,
            _ => self.blocks_raft() || *self == Self::NotApplied,
        }
    }

    /// Whether entries fail to reach the node's peers in time.
    fn blocks_entries(&self) -> bool {
        match *self {
            Self::Unanswered { traffic, .. } => traffic != Traffic::Snapshots,
            _ => matches!(self, Self::Delayed { .. }),
        }
    }
}

/// Explains outages.
pub(crate) struct Explainer<'a> {
    pub(crate) timeline: &'a Timeline<'a>,
    pub(crate) observations: &'a [Observation],
    pub(crate) end: u64,
}

impl Explainer<'_> {
    /// Explains an outage. If its cause came shortly after the last sign of a working leader, the start of the outage
    /// moves to that cause.
    pub(crate) fn explain(&self, outage: &mut WriteOutage) {
        let (from, to) = (outage.period.from, outage.period.to.unwrap_or(self.end));
        let cause = match outage.leader_before {
            _ if self.timeline.memberships.is_empty()
                && outage.period.to.is_none()
                && outage.leader_before.is_none() =>
            {
                Cause::NoVoters
            }
            Some(leader) => {
                let within =
                    if outage.was_busy { NOTABLE_NS } else { self.timeline.patience() + NEAR_NS };
                match self.onset(leader, from, to.min(from + within)) {
                    // A leader change is not an outage, unless the new leader fails at once.
                    cause @ (Cause::Unknown | Cause::Transfer { .. } | Cause::Election { .. }) => {
                        let election = self.election(from.saturating_sub(NEAR_NS), from + NEAR_NS);
                        let is_unknown = |one: &Observation| {
                            let later = one.period.from + NEAR_NS;
                            self.timeline.between(one.node, later, u64::MAX).next().is_none()
                        };
                        match election.and_then(|one| self.failed_leader(one, to)) {
                            Some(stop) => {
                                outage.leader_before = Some(self.observations[stop].node);
                                Cause::Leader(stop)
                            }
                            None if election.is_some_and(is_unknown) => Cause::Unknown,
                            None => cause,
                        }
                    }
                    cause => cause,
                }
            }
            None => self
                .moments(from, to)
                .find_map(|at| self.without_any_majority(at).map(Cause::NoMajority))
                .or_else(|| self.failed_leader(self.election(from, to)?, to).map(Cause::Leader))
                .unwrap_or_default(),
        };
        let began = cause.observations().iter().map(|i| self.observations[*i].period.from).max();
        if let Some(began) =
            began.filter(|at| outage.leader_before.is_some() && (from..to).contains(at))
        {
            outage.period.from = began;
        }
        let later = self.moments(outage.period.from + NEAR_NS, to.saturating_sub(NOTABLE_NS));
        let mut prolonged_by: Vec<usize> =
            later.filter_map(|at| self.without_any_majority(at)).flatten().collect();
        prolonged_by.sort_unstable();
        prolonged_by.dedup();
        prolonged_by.retain(|i| !cause.observations().contains(i));
        outage.explanation = Explanation { cause, prolonged_by };
    }

    /// `from`, and each later start of an observation or change of the members before `to`.
    fn moments(&self, from: u64, to: u64) -> impl Iterator<Item = u64> {
        let changes = self.timeline.memberships.iter().map(|members| members.at);
        let starts = self.observations.iter().map(|one| one.period.from).chain(changes);
        let starts: BTreeSet<u64> = starts.filter(|at| (from + 1..to).contains(at)).collect();
        std::iter::once(from).chain(starts).take_while(move |at| *at < to)
    }

    /// The observations that hold at a time, and for a while after it.
    fn active(&self, at: u64) -> impl Iterator<Item = (usize, &Observation)> + Clone {
        self.observations
            .iter()
            .enumerate()
            .filter(move |(_, one)| one.period.has(at) && one.period.has(at + NEAR_NS))
    }

    fn onset(&self, leader: NodeId, from: u64, to: u64) -> Cause {
        let own = |at: u64, is_it: fn(&Seen) -> bool| {
            let found = self.active(at).filter(|(_, one)| one.node == leader && is_it(&one.seen));
            // A slow call is more informative than the silence that it causes.
            found
                .min_by_key(|(_, one)| matches!(one.seen, Seen::Blocked | Seen::NotApplied))
                .map(|(i, _)| Cause::Leader(self.error_before(i)))
        };
        let deposed = self.deposed(leader, from, to);
        let until = deposed.as_ref().map_or(to, |(at, _)| *at.max(&(from + 1)));
        let stopped = |at| {
            own(at, Seen::stops_leader).or_else(|| {
                self.without_majority(leader, at, Seen::blocks_entries).map(Cause::NoMajority)
            })
        };
        // A restart can be shorter than the outage that it causes.
        let is_restart = |(_, one): &(usize, &Observation)| {
            one.node == leader && one.seen.is_absence() && (from..until).contains(&one.period.from)
        };
        let restart = || {
            self.observations
                .iter()
                .enumerate()
                .find(is_restart)
                .map(|(i, _)| Cause::Leader(self.error_before(i)))
        };
        // These stop writes only with some versions of OpenRaft, or under load.
        let is_slow = |seen: &Seen| {
            matches!(
                seen,
                Seen::NotFlushed
                    | Seen::SlowCalls {
                        call: None | Some(Call::Append | Call::SaveCommitted | Call::Apply),
                        ..
                    }
            )
        };
        let slow = || self.moments(from, until).find_map(|at| own(at, is_slow));
        let is_bad = |seen: &Seen| seen.blocks_entries() || matches!(seen, Seen::Lossy { .. });
        let lossy = || {
            self.moments(from, until)
                .find_map(|at| self.without_majority(leader, at, is_bad))
                .map(Cause::NoMajority)
        };
        let is_voter = |at: u64| self.timeline.voters(at).contains(&leader);
        let removed = || {
            (!is_voter(to) && is_voter(from.saturating_sub(2 * NOTABLE_NS)))
                .then_some(Cause::Removed)
        };
        let found = self.moments(from, until).find_map(stopped).or_else(restart);
        found
            .or(deposed.map(|(_, cause)| cause))
            .or_else(removed)
            .or_else(lossy)
            .or_else(slow)
            .unwrap_or_default()
    }

    /// The first election that was won between `from` and `to`.
    fn election(&self, from: u64, to: u64) -> Option<&Observation> {
        self.observations.iter().find(|one| {
            matches!(one.seen, Seen::Leads { .. }) && (from..to).contains(&one.period.from)
        })
    }

    /// What stopped a leader before `end`, right after its election.
    fn failed_leader(&self, election: &Observation, end: u64) -> Option<usize> {
        let soon = election.period.from..end.min(election.period.from + NEAR_NS);
        let is_stop = |one: &Observation| {
            one.node == election.node && one.seen.is_absence() && soon.contains(&one.period.from)
        };
        self.observations.iter().position(is_stop).map(|i| self.error_before(i))
    }

    /// The error with which raft stopped or the process ended; otherwise the observation itself.
    fn error_before(&self, at: usize) -> usize {
        let stop = &self.observations[at];
        let is_its_error = |one: &Observation| {
            one.node == stop.node
                && matches!(one.seen, Seen::Error { .. })
                && one.period.from.abs_diff(stop.period.from) <= NOTABLE_NS
        };
        self.observations
            .iter()
            .position(is_its_error)
            .filter(|_| stop.seen.is_absence())
            .unwrap_or(at)
    }

    /// The observations that keep a node from reaching a majority of the voters; `None` if it reaches one. `blocks`
    /// selects the link faults that count.
    fn without_majority(
        &self,
        node: NodeId,
        at: u64,
        blocks: fn(&Seen) -> bool,
    ) -> Option<Vec<usize>> {
        let obstacle = |voter: NodeId| {
            let is_own = |one: &Observation| {
                one.node == voter && (one.seen.blocks_raft() || one.seen == Seen::NotFlushed)
            };
            let is_link = |one: &Observation| {
                one.node == node && blocks(&one.seen) && one.seen.peers().contains(&voter)
            };
            let own = self.active(at).find(|(_, one)| is_own(one));
            own.or_else(|| self.active(at).find(|(_, one)| is_link(one)))
                .map(|(i, _)| self.error_before(i))
        };
        // While the voters change, only a set that lacks its majority counts.
        let sets = self.timeline.members(at)?.sets.iter();
        let lacking = sets
            .map(|set| (set.len(), set.iter().copied().filter_map(obstacle).collect::<Vec<_>>()));
        let found: BTreeSet<usize> = lacking
            .filter(|(all, lost)| !is_majority(all - lost.len(), *all))
            .flat_map(|(_, lost)| lost)
            .collect();
        (!found.is_empty()).then(|| found.into_iter().collect())
    }

    /// The observations that keep every voter from reaching a majority. A voter that sends nothing counts only if
    /// another one campaigns without success.
    fn without_any_majority(&self, at: u64) -> Option<Vec<usize>> {
        let is_blocked = |node: NodeId| {
            self.active(at).any(|(_, one)| one.node == node && one.seen.blocks_raft())
        };
        let voters = self.timeline.voters(at).iter().copied();
        let mut able: Vec<NodeId> = voters.clone().filter(|node| !is_blocked(*node)).collect();
        // Nodes that were never initialized cannot campaign.
        able.retain(|node| {
            self.timeline.of(*node).next().is_none()
                || self.timeline.states(*node).any(|(_, raft)| raft.term > 0)
        });
        if able.is_empty() {
            return self.without_majority(voters.clone().next()?, at, Seen::blocks_entries);
        }
        let each: Option<Vec<Vec<usize>>> = able
            .into_iter()
            .map(|node| self.without_majority(node, at, Seen::blocks_entries))
            .collect();
        let mut all = each?.concat();
        all.sort_unstable();
        all.dedup();
        Some(all)
    }

    /// When the leader gave up its leadership because of another node, and why.
    fn deposed(&self, leader: NodeId, from: u64, to: u64) -> Option<(u64, Cause)> {
        let timeline = self.timeline;
        let is_transfer = |one: &&Flight| one.from == leader && one.kind == MessageKind::Transfer;
        let transfer = timeline.sent(from.saturating_sub(NEAR_NS), to).iter().find(is_transfer);
        // Its last writes can complete after it has stepped down.
        let mut states = timeline.between(leader, 0, from).rev().filter_map(Fact::raft_state);
        let led = states.find(|raft| raft.state == State::Leader)?.term;
        let mut facts = timeline.between(leader, from.saturating_sub(NOTABLE_NS), to);
        let newer = facts
            .find_map(|fact| Some((fact.at, term_of(fact.content).filter(|term| *term > led)?)));
        let election = newer.and_then(|(at, term)| {
            let is_campaign = |fact: &&Fact<'_>| {
                fact.content == Content::Vote { term, is_elected: false }
                    && fact.peer == Some(fact.node)
                    && fact.node != leader
            };
            let mut earlier =
                timeline.facts[..timeline.facts.partition_point(|fact| fact.at <= at + MS)].iter();
            Some((at, Cause::Election { node: earlier.find(is_campaign)?.node, term }))
        });
        match transfer {
            // All voters get the request, and the first candidate after it is the one that it names.
            Some(one) => match election {
                Some((_, Cause::Election { node, .. })) => {
                    Some((one.sent, Cause::Transfer { node }))
                }
                _ => None,
            },
            None => election,
        }
    }
}
