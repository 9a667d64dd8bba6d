//! Chooses the headline. Everything that is true now is a candidate: the most severe one wins, and of equally severe
//! ones the newest.

use super::circumstances::{Circumstances, Writes};
use super::obstacle::{obstacle, replica_on};
use super::wording;
use crate::history::OutageHistory;
use crate::id::NodeId;
use crate::runtime::Time;
use crate::status::LEARNER_LAG_MAX;
use crate::view::{
    Availability, CaptionView, Effect, Fault, IncidentView, Interruption, NodeStatus,
    OUTAGE_MIN_NS, Obstacle, Outage, ShardView, Statement, View,
};
use shardscope_runtime::order::Order as _;

/// If a phase makes no progress for this long, an earlier fault takes priority over its last step.
const STEP_MAX_NS: u64 = 500_000_000;

/// The state of a run's script and phases, which the view does not contain.
#[derive(Clone, Copy, Default)]
pub struct Story {
    /// When the script that gave the newest caption ended.
    pub script_ended: Option<Time>,
    /// Whether the newest caption is no longer true.
    pub is_caption_outdated: bool,
    /// The node for which the running phase waits.
    pub awaited: Option<u16>,
}

#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum Severity {
    /// The current leaders, or that the cluster is idle.
    State,
    /// A fault began or ended, an outage ended, or a phase advanced.
    Change,
    Unavailable,
    /// Clients cannot reach a leader, and there is no other obstacle.
    Hidden,
    AllDown,
}

/// A statement that is true now, and since when. `None` if no event made it true.
pub(super) type Candidate = (Severity, Option<u64>, Statement);

/// A moment of a run.
pub(super) struct Present<'a> {
    pub(super) view: &'a View,
    pub(super) interruptions: &'a [Interruption],
}

/// Adds the headline to the captions, unless the newest caption already is the headline. Corrects that caption if it is
/// outdated.
pub fn set_headline(
    view: &mut View,
    history: &OutageHistory,
    interruptions: &[Interruption],
    story: Story,
) {
    let writes = Writes::of(history, interruptions, view);
    place_headline(view, interruptions, writes, story);
}

pub(super) fn place_headline(
    view: &mut View,
    interruptions: &[Interruption],
    writes: Writes,
    story: Story,
) {
    let (present, newest) = (Present { view, interruptions }, newest_caption(view));
    let to_caption = |began_ns, time_ns, statement| {
        let circumstances = Circumstances::of(&statement, &present, writes, story.awaited);
        caption(began_ns, time_ns, statement, &circumstances)
    };
    match (present.after(newest, story.script_ended), newest) {
        // The page shows the newest caption. An outage can be older than a caption of a phase, and still matters more.
        (Some((at_ns, statement)), _) => {
            let told_ns = newest.map_or(at_ns, |(told_ns, _)| told_ns.max(at_ns));
            let headline = to_caption(at_ns, told_ns, statement);
            view.captions.push(headline);
        }
        (None, Some((told_ns, at))) if story.is_caption_outdated || is_all_down(view) => {
            let CaptionView { id, phase, .. } = view.captions[at].clone();
            view.captions[at] =
                CaptionView { id, phase, ..to_caption(0, told_ns, present.state()) };
        }
        _ => {}
    }
}

/// When the newest caption was shown, and its position in the view.
#[must_use]
pub fn newest_caption(view: &View) -> Option<(u64, usize)> {
    view.captions.iter().enumerate().filter_map(|(i, caption)| Some((caption.shown_ns?, i))).max()
}

/// The current state as one statement. It ignores earlier events.
#[must_use]
pub fn current_state(view: &View, interruptions: &[Interruption]) -> Statement {
    Present { view, interruptions }.state()
}

/// Turns a statement into a caption. `began_ns` distinguishes it from others, and `time_ns` is when it became true.
pub(super) fn caption(
    began_ns: u64,
    time_ns: u64,
    statement: Statement,
    circumstances: &Circumstances,
) -> CaptionView {
    let (text, details) = wording::words(&statement, circumstances);
    CaptionView {
        id: format!("fault-{began_ns}"),
        phase: 0,
        text,
        details,
        call: String::new(),
        tikv: String::new(),
        shown_ns: Some(time_ns),
        statement: Some(statement),
    }
}

/// The nodes that lead a shard now.
#[must_use]
pub fn leaders(view: &View) -> Vec<u16> {
    let leads = |node: &u16| view.shards.iter().any(|shard| shard.leader == Some(*node));
    view.nodes.iter().map(|node| node.id).filter(leads).collect()
}

impl Present<'_> {
    fn state(&self) -> Statement {
        best(self.candidates().into_iter().filter(|one| one.0 != Severity::Change)).2
    }

    /// The statement that replaces the newest caption, and the time of the last change; `None` if that caption stays.
    pub(super) fn after(
        &self,
        newest: Option<(u64, usize)>,
        script_ended: Option<Time>,
    ) -> Option<(u64, Statement)> {
        let candidates = self.candidates();
        let changed_ns = candidates.iter().filter_map(|candidate| candidate.1).max();
        let (severity, _, statement) = best(candidates.into_iter());
        let is_news = match newest.map(|(told_ns, at)| (told_ns, self.view.captions[at].phase)) {
            // A scenario shows its title until its first caption, and a phase has none until its first event.
            None if self.view.scenario.is_some() => false,
            None => changed_ns.is_some() || self.view.phase.next.is_none(),
            Some((told_ns, 1..)) => {
                let is_stuck =
                    self.view.phase.running > 0 && self.view.time_ns > told_ns + STEP_MAX_NS;
                let has_fault = self.view.incidents.iter().any(|fault| fault.ended_ns.is_none());
                severity > Severity::Change || changed_ns >= Some(told_ns) || is_stuck && has_fault
            }
            // The author of a script describes its faults, and how they end.
            Some((told_ns, 0)) => {
                // A run pauses at the end of its script, so a person's fault often has that very time.
                let ended_ns = script_ended.map(Time::as_nanos);
                let fault_ns = self.view.incidents.last().map(|fault| fault.at_ns);
                fault_ns > Some(told_ns) && fault_ns >= ended_ns
                    || ended_ns.is_some_and(|ns| changed_ns > Some(told_ns.max(ns)))
            }
        };
        is_news.then_some((changed_ns.unwrap_or(0), statement))
    }

    fn candidates(&self) -> Vec<Candidate> {
        let view = self.view;
        let unavailable = not_writable(view);
        let began_ns = self.failures().filter(|one| one.is_open()).map(began_ns).max();
        let is_hidden = |node: &u16| view.health(*node).has(Effect::BlocksClients);
        let hidden = leaders(view).into_iter().find(is_hidden).filter(|node| match &unavailable {
            Some(Statement::NotWritable { obstacle, others, .. }) if began_ns.is_some() => {
                others.is_empty() && *obstacle == Obstacle::UnconfirmedLeader { node: *node }
            }
            _ => true,
        });
        let severity = if began_ns.is_some() { Severity::Unavailable } else { Severity::State };
        let all = [
            Some((Severity::State, None, usual(view))),
            last_fault(view).map(|(at_ns, statement)| (Severity::Change, Some(at_ns), statement)),
            self.last_outage().map(|(at_ns, statement)| (Severity::Change, Some(at_ns), statement)),
            unavailable.map(|statement| (severity, began_ns, statement)),
            hidden.map(|node| (Severity::Hidden, None, Statement::NoClients { node })),
            is_all_down(view).then_some((Severity::AllDown, None, Statement::AllDown)),
        ];
        all.into_iter().flatten().collect()
    }

    /// The interruptions, without the pauses of splits and leader transfers.
    fn failures(&self) -> impl Iterator<Item = &Interruption> + Clone {
        let is_ordered = |one: &Interruption| one.explanation.is_some_and(|e| e.handover.is_none());
        self.interruptions.iter().filter(move |one| one.is_failure() || is_ordered(one))
    }

    /// The interruptions that the headline summarizes. If some were measured, only those count.
    pub(super) fn recent(&self) -> Vec<Interruption> {
        let mut recent = self.since_last_fault();
        let is_measured = recent.iter().any(Interruption::is_measured);
        recent.retain(|one| one.is_measured() == is_measured);
        recent
    }

    /// The longest interruption, if [`recent`](Self::recent) leaves it out. The page has shown its keys as unavailable
    /// for all that time.
    pub(super) fn longer_inferred(&self) -> Option<Interruption> {
        let all = self.since_last_fault();
        let longest = Interruption::longest(&all, 0)?;
        (longest.lasted_ns(0) > Interruption::worst(&all, 0)?.lasted_ns(0)).then_some(*longest)
    }

    /// The interruptions since the fault that preceded the most recently ended one.
    fn since_last_fault(&self) -> Vec<Interruption> {
        let ended = self.failures().filter(|one| !one.is_open());
        let Some(last) = ended.clone().max_by_key(|one| one.to_ns) else { return Vec::new() };
        // A fault can come shortly after the last acknowledgement.
        let latest_cause_ns = |one: &Interruption| {
            one.onset().map_or(one.from_ns + OUTAGE_MIN_NS, |state| state.from_ns)
        };
        let faults = self.view.incidents.iter().map(|incident| incident.at_ns);
        let since_ns = faults.filter(|ns| *ns <= latest_cause_ns(last)).max();
        let since_ns = since_ns.unwrap_or(last.from_ns).min(last.to_ns.unwrap_or(0));
        ended.filter(|one| *one == last || one.to_ns > Some(since_ns)).copied().collect()
    }

    /// A summary of the recent interruptions, and when the last one ended.
    fn last_outage(&self) -> Option<(u64, Statement)> {
        let recent = self.recent();
        let last = recent.iter().max_by_key(|one| one.to_ns)?;
        let on = |key: u64| recent.iter().filter(|one| one.touches(key, key)).count();
        let times = recent.iter().map(|one| on(one.first)).max()?;
        // A leader that was elected much earlier or later did not end the outage.
        let end_of = |one: &Interruption| {
            let is_near = |state: &Outage| {
                state
                    .to_ns
                    .zip(one.to_ns)
                    .is_some_and(|(led, ended)| led.abs_diff(ended) <= OUTAGE_MIN_NS)
            };
            one.explanation.filter(is_near).unwrap_or_default()
        };
        let longest_ns = recent.iter().map(|one| one.lasted_ns(0)).max()?;
        // If a range has had several outages, the sentence goes on about the longest one.
        let named = recent.iter().filter(|one| times == 1 || one.lasted_ns(0) == longest_ns);
        let explanations = || named.clone().map(end_of);
        // A node may have lost its leadership since.
        let mut leaders = leaders(self.view);
        leaders.retain(|node| explanations().any(|state| state.leader_after == Some(*node)));
        let statement = Statement::WasNotWritable {
            keys: joined(recent.iter().map(|one| (one.first, one.last)).collect()),
            times: u32::try_from(times).unwrap_or(u32::MAX),
            longest_ns,
            leaders,
            is_new_leader: explanations().all(|state| state.leader_before != state.leader_after),
            deposed_by: last.onset().and_then(|state| state.deposed_by),
        };
        Some((self.failures().filter_map(|one| one.to_ns).max()?, statement))
    }
}

/// Of equal candidates, the last one wins.
fn best(candidates: impl Iterator<Item = Candidate>) -> Candidate {
    let best = candidates.max_by_key(|(severity, since_ns, _)| (*severity, *since_ns));
    best.expect("the usual state is always a candidate")
}

/// When an interruption became known. An outage that follows the loss of a leader is not reported as a second event.
fn began_ns(one: &Interruption) -> u64 {
    one.onset().map_or(one.from_ns, |state| state.from_ns)
}

fn is_all_down(view: &View) -> bool {
    view.nodes.iter().all(|node| node.status == NodeStatus::Down)
}

/// The statement for a cluster without failures.
fn usual(view: &View) -> Statement {
    let is_idle = view.clients.iter().all(|client| client.pending.is_empty())
        && view.shards.iter().all(|shard| shard.ops_per_second == 0);
    if is_idle {
        return Statement::Idle;
    }
    Statement::Leaders {
        nodes: leaders(view),
        keys: view.key_space.last - view.key_space.first + 1,
    }
}

/// The fault that began or ended last, and when.
fn last_fault(view: &View) -> Option<(u64, Statement)> {
    let latest = |incident: &&IncidentView| incident.ended_ns.unwrap_or(incident.at_ns);
    let last = view.incidents.iter().max_by_key(latest)?;
    let fault = last.fault.clone();
    let statement = match (last.ended_ns, &fault) {
        (None, _) => Statement::Harmless { fault },
        // The links that were healed together are one fault.
        (Some(_), Fault::Links { .. }) => {
            let healed = view.incidents.iter().filter(|other| other.ended_ns == last.ended_ns);
            let links = healed.flat_map(|incident| match &incident.fault {
                Fault::Links { links } => links.clone(),
                _ => Vec::new(),
            });
            Statement::Over { fault: Fault::Links { links: links.collect() }, is_behind: false }
        }
        (Some(_), _) => Statement::Over { is_behind: is_behind(view, &fault), fault },
    };
    Some((latest(&last), statement))
}

/// The keys that are unavailable for writes, and why. Keys with the same reason are grouped.
fn not_writable(view: &View) -> Option<Statement> {
    let mut groups: Vec<(Obstacle, Vec<(u64, u64)>)> = Vec::new();
    for shard in view.shards.iter().filter(|s| s.availability != Availability::Writable) {
        let Some(why) = obstacle(view, shard) else { continue };
        let keys = (shard.first, shard.last);
        match groups.iter_mut().find(|(other, _)| is_same_reason(other, &why)) {
            Some((_, all)) => all.push(keys),
            None => groups.push((why, vec![keys])),
        }
    }
    let count =
        |at: &usize| groups[*at].1.iter().map(|(first, last)| last - first + 1).sum::<u64>();
    let widest = (0..groups.len()).rev().max_by_key(count)?;
    let (obstacle, keys) = groups.remove(widest);
    let others = groups.into_iter().flat_map(|(_, keys)| keys).collect();
    Some(Statement::NotWritable { keys: joined(keys), obstacle, others: joined(others) })
}

/// Whether one sentence describes both obstacles.
fn is_same_reason(one: &Obstacle, other: &Obstacle) -> bool {
    match (one, other) {
        // Who campaigns first differs from shard to shard.
        (Obstacle::NoLeader { failed: a, .. }, Obstacle::NoLeader { failed: b, .. }) => a == b,
        _ => one == other,
    }
}

/// Sorts the ranges, and merges adjacent and overlapping ones.
pub(crate) fn joined(mut ranges: Vec<(u64, u64)>) -> Vec<(u64, u64)> {
    ranges.order();
    ranges.dedup_by(|next, before| {
        let touches = next.0 <= before.1 + 1;
        before.1 = if touches { before.1.max(next.1) } else { before.1 };
        touches
    });
    ranges
}

/// Whether a node still lacks entries that its leaders have committed.
fn is_behind(view: &View, fault: &Fault) -> bool {
    let Some(NodeId(node)) = fault.node() else { return false };
    let lacks = |shard: &ShardView| {
        let leader = shard.leader.and_then(|leader| replica_on(view, shard.id, leader));
        let held = replica_on(view, shard.id, node);
        let is_member = shard.voters.contains(&node) || shard.learners.contains(&node);
        leader.is_some_and(|leader| {
            is_member && held.is_none_or(|r| r.applied + LEARNER_LAG_MAX < leader.committed)
        })
    };
    view.shards.iter().any(lacks)
}
