//! Until when a follower heard from a leader whose own records are missing or have ended.
//!
//! A follower goes on naming a silent leader until its election timeout, so its last states prove little.

use openraft_recorder::{Content, RaftState};
use shardscope_runtime::id::NodeId;
use shardscope_runtime::traffic::MessageKind;

use crate::observe::Presence;
use crate::timeline::{Fact, NOTABLE_NS, Timeline};

/// Three batches of entries within this time are a steady load.
const LOAD_NS: u64 = 2 * NOTABLE_NS;

/// `stint` has the states in which one process names this leader in one term.
pub(crate) fn heard_until(
    timeline: &Timeline<'_>,
    presence: &Presence,
    leader: NodeId,
    stint: &[(&Fact<'_>, RaftState)],
) -> u64 {
    let ((first, raft), last) = (stint[0], stint[stint.len() - 1].0.at);
    let commits = stint.windows(2).filter(|two| shows_write(timeline, leader, two));
    let commits: Vec<u64> = commits.map(|two| two[1].0.at).collect();
    let could_wait_since = |at: u64| at.max(first.at) + timeline.longest_wait() > last;
    // Copying a file does not stop the writes.
    let stops_with_file = |end: &u64| {
        could_wait_since(*end) && commits.last().is_none_or(|at| *at < end + NOTABLE_NS)
    };
    if let Some(end) = busy_end(timeline, leader, first.at).filter(stops_with_file) {
        return end;
    }
    let is_content = last + NOTABLE_NS >= presence.end
        && !has_given_up(timeline, first, raft.term, last)
        && !(commits.is_empty() && follows_restart(timeline, first));
    match commits[..] {
        _ if is_content => last,
        // Under load, the last commit was its last message.
        [.., early, _, late] if late - early < LOAD_NS && could_wait_since(late) => late,
        _ => last.saturating_sub(timeline.election_ns.unwrap_or(0)),
    }
}

/// Whether two successive states of a follower show a write that the leader's records do not. A follower that was held up learns of
/// old ones late.
pub(crate) fn shows_write(
    timeline: &Timeline<'_>,
    leader: NodeId,
    two: &[(&Fact<'_>, RaftState)],
) -> bool {
    let [(_, before), (fact, now)] = [two[0], two[1]];
    let recorded = || {
        timeline.between(leader, 0, fact.at).rev().find_map(|fact| match fact.content {
            Content::Append { last, .. } => Some(last),
            _ => fact.raft_state().map(|raft| raft.last),
        })
    };
    now.committed > before.committed && recorded().is_none_or(|last| now.committed > last)
}

/// When a leader's file ends, if it was under load then, or the follower began to name it at about that time.
fn busy_end(timeline: &Timeline<'_>, leader: NodeId, named_since: u64) -> Option<u64> {
    let end = timeline.of(leader).next_back()?.at;
    let recent = timeline.between(leader, end.saturating_sub(LOAD_NS), end);
    let appends = recent.filter(|fact| matches!(fact.content, Content::Append { .. }));
    (appends.count() >= 3 || end.abs_diff(named_since) < LOAD_NS).then_some(end)
}

/// Whether the follower took part in an election near the end of its stint, at `last`.
fn has_given_up(timeline: &Timeline<'_>, first: &Fact<'_>, term: u64, last: u64) -> bool {
    let (from, to) =
        (first.at.max(last.saturating_sub(timeline.longest_wait())), last + NOTABLE_NS);
    let mut facts = timeline.between(first.node, from, to);
    let mut requests = timeline.sent(from, to).iter();
    facts.any(|fact| matches!(fact.content, Content::Vote { term: later, .. } if later > term))
        || requests.any(|one| one.from == first.node && one.kind == MessageKind::PreVote)
}

/// Whether it is the first state after a restart. That names the leader of the stored vote, also if that leader is long gone.
fn follows_restart(timeline: &Timeline<'_>, state: &Fact<'_>) -> bool {
    let mut before = timeline.between(state.node, 0, state.at.saturating_sub(1));
    before.rfind(|fact| fact.raft_state().is_some()).is_some_and(|fact| fact.start != state.start)
}
