//! Converts observations to the engine's faults. The page draws these, and the report's test injects them.

use openraft_recorder::{Call, Content, State};
use shardscope_engine::group::ALL;
use shardscope_engine::report::{Report, ReportSection};
use shardscope_engine::view::{DiskFault, Fault, IncidentView, Outage};
use shardscope_runtime::id::{NodeId, ShardId};
use shardscope_runtime::traffic::MessageKind;

use crate::analysis::Analysis;
use crate::cause::Cause;
use crate::observe::{Observation, Seen, Traffic};
use crate::outages::WriteOutage;
use crate::text::list;
use crate::timeline::{Fact, Flight, MS, NOTABLE_NS, Period, Timeline};
use crate::wording::meaning;

/// Links that fail within this time have one cause.
const TOGETHER_NS: u64 = 300 * MS;

/// The faults sorted by time, each with the outages that it likely caused.
pub(crate) fn faults(analysis: &Analysis, timeline: &Timeline<'_>) -> Vec<IncidentView> {
    let mut all = Vec::new();
    for (at, one) in analysis.observations.iter().enumerate() {
        let node = one.node.0;
        let fault = match one.seen {
            Seen::RaftStopped { .. } | Seen::Restarted { .. } | Seen::Ended => {
                Fault::Crash { node }
            }
            Seen::Paused { .. } | Seen::Blocked | Seen::NoRequests => Fault::Pause { node },
            Seen::SlowCalls { call, .. } if call.is_none_or(Call::is_of_log) => {
                Fault::Disk { node, state: DiskFault::Stuck }
            }
            Seen::NotFlushed => Fault::Disk { node, state: DiskFault::Stuck },
            Seen::SlowCalls { call: Some(Call::Apply), .. } | Seen::NotApplied => {
                Fault::Apply { node, shard: ShardId::GROUP.0 }
            }
            Seen::Delayed { ref peers, .. } | Seen::Lossy { ref peers, .. } => {
                Fault::SlowLink { from: node, to: peers[0].0 }
            }
            _ => continue,
        };
        // An error is the cause in place of the stop that follows it.
        let is_its_error = |other: &Observation| {
            one.seen.is_absence()
                && other.node == one.node
                && other.seen.is_alarm()
                && other.period.from.abs_diff(one.period.from) < TOGETHER_NS
        };
        let parts: Vec<usize> =
            analysis.observations.iter().position(is_its_error).into_iter().chain([at]).collect();
        all.push(view(analysis, meaning(one), fault, one.period, &parts));
    }
    all.extend(cuts(analysis, timeline));
    all.sort_by_key(|fault| fault.at_ns);
    all
}

/// `parts` are the observations of the fault.
fn view(
    analysis: &Analysis,
    what: String,
    fault: Fault,
    period: Period,
    parts: &[usize],
) -> IncidentView {
    let is_caused = |outage: &WriteOutage| {
        let mut named =
            outage.explanation.cause.observations().iter().chain(&outage.explanation.prolonged_by);
        outage.leader_before.is_some() && named.any(|at| parts.contains(at))
    };
    // An election that a fault has started can depose the leader just as the fault ends. Clients see a single outage.
    let (mut caused, mut lengths) = (Vec::<&WriteOutage>::new(), Vec::new());
    for outage in &analysis.outages {
        let is_next = caused
            .last()
            .and_then(|it| it.period.to)
            .is_some_and(|to| outage.period.from <= to + MS);
        let continues = is_next && matches!(outage.explanation.cause, Cause::Election { .. });
        if continues || is_caused(outage) {
            let before = lengths.pop_if(|_| continues).unwrap_or(0);
            lengths.push(before + outage.period.length(0));
            caused.push(outage);
        }
    }
    let ends: Option<Vec<u64>> = caused.iter().map(|outage| outage.period.to).collect();
    let last = ends.and_then(|ends| ends.into_iter().max());
    let mut elected: Vec<u16> =
        caused.iter().filter_map(|outage| Some(outage.leader_after?.0)).collect();
    elected.sort_unstable();
    elected.dedup();
    IncidentView {
        text: what,
        node: fault.node().map(|node| node.0),
        fault,
        at_ns: period.from,
        ended_ns: period.to,
        affected_keys: (!caused.is_empty()).then_some((ALL.start.0, ALL.last().0)),
        noticed_after_ns: None,
        recovered_after_ns: last.map(|ns| ns.saturating_sub(period.from)),
        outage_ns: lengths.into_iter().max().filter(|_| last.is_some()),
        elected,
    }
}

/// A time in which two recorded nodes got no answers from each other, with the observations that show it.
struct Cut {
    nodes: (NodeId, NodeId),
    period: Period,
    parts: Vec<usize>,
}

/// The links that seem to be cut. Those that fail together are one fault. A link counts as cut in both directions,
/// unless the records show that one direction worked.
fn cuts(analysis: &Analysis, timeline: &Timeline<'_>) -> Vec<IncidentView> {
    let was_running = |node: NodeId, at: u64| {
        let mut states = timeline.between(node, at, at + NOTABLE_NS).filter_map(Fact::raft_state);
        states.any(|raft| !matches!(raft.state, State::Stopped | State::Starting | State::Absent))
    };
    let mut cuts: Vec<Cut> = Vec::new();
    for (at, one) in analysis.observations.iter().enumerate() {
        let Seen::Unanswered { peers, traffic: Traffic::All, were_peers_well, .. } = &one.seen
        else {
            continue;
        };
        // Format 1 can rarely show that a peer was healthy.
        let is_cut = |peer: &&NodeId| {
            *were_peers_well
                || was_running(**peer, one.period.from)
                    && !timeline.records_calls(**peer, one.period.from)
        };
        for &peer in peers.iter().filter(is_cut) {
            let nodes = (one.node.min(peer), one.node.max(peer));
            match cuts
                .iter_mut()
                .rev()
                .find(|cut| cut.nodes == nodes && cut.period.has(one.period.from))
            {
                Some(cut) => {
                    cut.period.extend(one.period);
                    cut.parts.push(at);
                }
                None => cuts.push(Cut { nodes, period: one.period, parts: vec![at] }),
            }
        }
    }
    let fault = |together: &[Cut]| {
        let mut period = together[0].period;
        together.iter().for_each(|cut| period.extend(cut.period));
        let ways = together
            .iter()
            .flat_map(|cut| [(cut.nodes, cut.period), ((cut.nodes.1, cut.nodes.0), cut.period)]);
        let lost = ways.filter(|((from, to), period)| {
            !arrives(timeline, *from, *to, *period, analysis.length_ns)
        });
        let mut links: Vec<(u16, u16)> = lost.map(|((from, to), _)| (from.0, to.0)).collect();
        links.sort_unstable();
        links.dedup();
        let nodes = timeline.voters(period.from);
        let is_alone = |node: &&NodeId| {
            let others = nodes.iter().filter(|other| other != node);
            let ways: Vec<(u16, u16)> =
                others.flat_map(|other| [(node.0, other.0), (other.0, node.0)]).collect();
            nodes.len() > 2
                && ways.len() == links.len()
                && ways.iter().all(|way| links.contains(way))
        };
        let fault =
            nodes.iter().find(is_alone).map_or(Fault::Links { links: links.clone() }, |node| {
                Fault::Isolation { node: node.0 }
            });
        let parts: Vec<usize> = together.iter().flat_map(|cut| cut.parts.clone()).collect();
        let what = meaning(&analysis.observations[parts[0]]);
        (!links.is_empty()).then(|| view(analysis, what, fault, period, &parts))
    };
    cuts.chunk_by(|a, b| b.period.from <= a.period.from + TOGETHER_NS).filter_map(fault).collect()
}

/// Whether requests got from one node to another, so that only the answers can have been lost.
fn arrives(timeline: &Timeline<'_>, from: NodeId, to: NodeId, period: Period, end: u64) -> bool {
    let until = period.to.unwrap_or(end);
    // A request with an answer may have been sent after the fault, while an older one still waited for its timeout.
    let telling = timeline.sent(period.from, until).iter().filter(|one| {
        (one.from, one.to) == (from, to)
            && !one.is_repeated
            && one.answered().is_none()
            && matches!(one.kind, MessageKind::Append | MessageKind::Vote)
    });
    // A single request may already have been in flight.
    let done = telling.clone().filter(|one| one.done_in_time().is_some()).count();
    // A follower that heard nothing would ask for votes.
    let differs = timeline.between(to, period.from, until).rev().find(|fact| match fact.content {
        Content::State(raft) => fact.peer != Some(from) || raft.state != State::Follower,
        Content::Vote { .. } => fact.peer != Some(from),
        _ => false,
    });
    let followed_ns = until.saturating_sub(differs.map_or(period.from, |fact| fact.at));
    let is_answered = |one: &Flight| {
        (one.from, one.to) == (from, to)
            && one.answered().is_some_and(|at| at + TOGETHER_NS < until)
    };
    done > 1 && 2 * done > telling.count()
        || timeline.election_ns.is_some_and(|ns| ns > 0 && followed_ns > ns + ns / 2)
        || timeline.sent(period.from + TOGETHER_NS, until).iter().any(is_answered)
}

/// Converts the outages to the engine's type.
pub(crate) fn outages(analysis: &Analysis) -> Vec<Outage> {
    let outage = |one: &WriteOutage| Outage {
        first: ALL.start.0,
        last: ALL.last().0,
        shard: one.leader_before.map(|_| ShardId::GROUP.0),
        from_ns: one.period.from,
        to_ns: one.period.to,
        leader_before: one.leader_before.map(|node| node.0),
        leader_after: one.leader_after.map(|node| node.0),
        ..Outage::default()
    };
    analysis.outages.iter().map(outage).collect()
}

/// Numbers the nodes by their own ids, if all ids fit.
pub(crate) fn use_own_ids(
    analysis: &Analysis,
    faults: &mut [IncidentView],
    outages: &mut [Outage],
) {
    let ids = analysis.nodes.iter().map(|node| node.id.parse().ok().filter(|id| *id > 0));
    let Some(ids) = ids.collect::<Option<Vec<u16>>>() else { return };
    let rename = |node: &mut u16| *node = ids[usize::from(*node) - 1];
    for IncidentView { fault, node, elected, .. } in faults {
        node.iter_mut().chain(elected).for_each(rename);
        match fault {
            Fault::Links { links } => {
                links.iter_mut().flat_map(|(from, to)| [from, to]).for_each(rename);
            }
            Fault::SlowLink { from, to } => [from, to].into_iter().for_each(rename),
            Fault::Crash { node }
            | Fault::Pause { node }
            | Fault::Isolation { node }
            | Fault::Disk { node, .. }
            | Fault::Apply { node, .. } => rename(node),
            _ => {}
        }
    }
    outages
        .iter_mut()
        .flat_map(|one| one.leader_before.iter_mut().chain(&mut one.leader_after))
        .for_each(rename);
}

/// A test that injects the faults in the simulator.
pub(crate) fn test(analysis: &Analysis, faults: &[IncidentView]) -> Option<ReportSection> {
    let report = NodeId::with_names(Vec::new(), || {
        Report::of_recording(analysis.length_ns, &outages(analysis), faults, &[])
    });
    let mut section = report.sections.into_iter().find(|section| !section.code.is_empty())?;
    let renamed = analysis.nodes.iter().filter(|node| node.name != format!("n{}", node.number.0));
    let renamed: Vec<String> =
        renamed.map(|node| format!("n{} stands for {}", node.number.0, node.name)).collect();
    section
        .text
        .extend((!renamed.is_empty()).then(|| format!("In its script, {}.", list(&renamed))));
    section.text.push(
        "It only approximates the recordings: it has their crashes, pauses, cut links and stuck log stores, but no errors, lost data, \
         slow links or stuck state machines."
            .into(),
    );
    Some(section)
}
