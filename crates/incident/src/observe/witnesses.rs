//! Finds signs in the records of other nodes that a node ran, or did not, while its own file shows nothing.
//!
//! A file shares the fate of its disk. On a new disk it begins late, and an old copy lacks the time since the copy was
//! made. The file itself then looks like that of a node that was down.

use openraft_recorder::{Content, QuorumAck, RaftState, State};
use shardscope_runtime::id::NodeId;

use crate::timeline::{Fact, Flight, MS, SILENCE_NS, Timeline};

/// A sign this close to the node's own records proves nothing: messages are delayed, a killed process loses its last
/// records, and a file can be opened just after Raft has started.
const MARGIN_NS: u64 = 1_000 * MS;
/// A leader repeats a failed request within this time. In a longer pause between requests, a node may have run.
const RETRY_NS: u64 = 1_000 * MS;

/// The first time that a node led or accepted a request, if that was well before its file `begins`.
pub(super) fn first_sign(timeline: &Timeline<'_>, node: NodeId, begins: u64) -> Option<u64> {
    let limit = begins.checked_sub(MARGIN_NS)?;
    let granted = timeline.sent(0, limit).iter().filter(|one| one.to == node && one.is_granted());
    let answered = granted.filter_map(Flight::answered).find(|at| *at <= limit);
    let mut facts = timeline.facts.iter().take_while(|fact| fact.at <= limit);
    let led = facts.find(|fact| fact.leader().is_some_and(|(leader, _)| leader == node));
    answered.into_iter().chain(led.map(|fact| fact.at)).min()
}

/// The last time that a node certainly led, between its records at `last` and `next`. Nobody sends requests to a
/// leader, so only the states of its followers show that it runs.
pub(super) fn led_until(
    timeline: &Timeline<'_>,
    node: NodeId,
    last: u64,
    next: u64,
) -> Option<u64> {
    let own = timeline.between(node, 0, last).rev().find_map(Fact::raft_state);
    let last_entry = own.map_or(0, |raft| raft.last);
    let sign = |follower: NodeId| {
        let facts = timeline.between(follower, last + MARGIN_NS, next);
        let states = facts.filter_map(|fact| Some((fact, fact.raft_state()?)));
        let states: Vec<_> = states.filter(|(fact, _)| fact.peer == Some(node)).collect();
        let commit = states.iter().rfind(|(fact, raft)| {
            raft.committed > last_entry.max(timeline.committed(fact.at - 1))
                && !is_loaded(timeline, fact)
        });
        commit.map(|(fact, _)| fact.at).max(last_heartbeat(timeline, &states))
    };
    timeline.nodes().filter(|other| *other != node).filter_map(sign).max()
}

/// Whether a state is the first that its process has read from the disk. Its commit index can be of any age.
fn is_loaded(timeline: &Timeline<'_>, state: &Fact<'_>) -> bool {
    let earlier = timeline.between(state.node, 0, state.at - 1).rev();
    !earlier.take_while(|fact| fact.start == state.start).any(|fact| {
        matches!(fact.content, Content::Append { .. })
            || fact.raft_state().is_some_and(|raft| raft.term > 0)
    })
}

/// Since when other nodes kept trying a node in vain, after it was last `seen` and until its next process `started`.
pub(super) fn unanswered_since(
    timeline: &Timeline<'_>,
    node: NodeId,
    seen: u64,
    started: u64,
) -> Option<u64> {
    let requests = timeline.sent(seen + 1, started).iter().rev();
    requests.filter(|one| one.to == node && one.answered().is_none()).fold(None, |since, one| {
        let ended = one.ended.map_or(one.sent, |(at, _)| at);
        if ended + RETRY_NS >= since.unwrap_or(started) { Some(one.sent) } else { since }
    })
}

/// The last time after which an idle follower must have heard from its leader, because nobody called an election.
fn last_heartbeat(timeline: &Timeline<'_>, states: &[(&Fact<'_>, RaftState)]) -> Option<u64> {
    timeline.election_ns.filter(|ns| *ns > 0)?;
    let would_show_campaign = |(fact, raft): &(&Fact<'_>, RaftState)| {
        raft.state == State::Follower
            && raft.quorum_ack != QuorumAck::Asleep
            && raft.last <= raft.on_disk.min(raft.applied)
            && timeline.messages_since.get(&fact.node).is_none_or(|since| *since < fact.at)
    };
    let quiet = states.chunk_by(|a, b| {
        would_show_campaign(a)
            && a.0.start == b.0.start
            && b.0.at - a.0.at <= SILENCE_NS
            && !timeline.sent(a.0.at, b.0.at).iter().any(Flight::is_campaign)
    });
    quiet.rev().find_map(|states| {
        let (first, last) = (states.first()?.0, states.last()?.0);
        let heard = last.at.checked_sub(timeline.longest_wait())?;
        (heard >= first.at && !timeline.is_stuck(last.node, heard.midpoint(last.at)))
            .then_some(heard)
    })
}
