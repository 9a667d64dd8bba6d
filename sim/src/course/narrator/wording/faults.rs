//! The sentences of faults and setbacks, and the background of scenarios.

use super::{Sentence, clients};
use crate::course::deviation::Deviation;
use crate::course::narrator::nodes::Nodes;
use crate::course::narrator::step::{Background, DropStep, Flight, Setback};
use crate::course::stage::{Subject, Which};
use crate::course::topic::Topic;
use crate::phase::PhasePlan;
use shardscope_core::event::{EntryKind, PlacementStep, Refusal};
use shardscope_core::id::{NodeId, ShardId};
use shardscope_core::placement::RequestResult;
use shardscope_core::raft::types::Entry;
use shardscope_core::traffic::MessageKind;

pub(super) fn divergence(
    shard: ShardId,
    node: NodeId,
    entries: &[Entry],
    overwritten_by: Option<&str>,
) -> Sentence {
    let count = entries.len();
    let noun = if count == 1 { "entry" } else { "entries" };
    let (topic, text) = match overwritten_by {
        None => (
            Topic::Diverged,
            format!(
                "{node} has **{count} {noun}** that no majority stored, and that cannot commit."
            ),
        ),
        Some(by) => (
            Topic::Overwritten,
            format!("{node} follows the new leader, whose {by} **overwrites** its {count} {noun}."),
        ),
    };
    let details = "These entries were never committed, so no client was told that they are done. The clients send \
                   their writes again, to the new leader.";
    let mut sentence = Sentence::new(topic, text, details);
    sentence.entries = entries.to_vec();
    sentence
        .with_names(("RaftLogStorage::truncate_after", "RaftLogStorage::truncate_after"), "")
        .shows(Subject::Divergence(shard, node))
        .on([node])
}

pub(super) fn dropped(
    Flight { shard, from, to, kind, is_reply }: Flight,
    step: DropStep,
) -> Sentence {
    let what = match kind {
        _ if is_reply => "reply".into(),
        MessageKind::Append => "log entry".into(),
        MessageKind::Heartbeat | MessageKind::Snapshot => kind.to_string(),
        _ => format!("{kind} request"),
    };
    let details = "Raft expects lost messages. A leader repeats whatever a follower has not confirmed, and a follower \
                   times out only after many missing heartbeats.";
    let sentence = match step {
        DropStep::Lost => Sentence::new(
            Topic::Dropped,
            format!("A {what} from {from} to {to} is **lost**. Neither node is told."),
            details,
        ),
        DropStep::Replaced(id) => {
            let text = match kind {
                MessageKind::Append if !is_reply => {
                    format!("{from} sends {to} the lost entry **again**.")
                }
                _ => format!("{from} sends {to} **another {what}**, which replaces the lost one."),
            };
            return Sentence::new(Topic::Resent, text, details)
                .shows_in_flight(Subject::Message(shard, id))
                .on([from, to]);
        }
        DropStep::NotReplaced => Sentence::new(
            Topic::NotResent,
            format!("{from} has sent {to} **no other {what}** for a second."),
            details,
        ),
    };
    sentence.shows(Subject::Log(shard)).on([from, to])
}

/// The scenarios inject their faults into the first shard.
#[expect(clippy::too_many_lines, reason = "a table of sentences")]
pub(super) fn background(step: Background) -> Sentence {
    let voters = Subject::Voters(PhasePlan::PARENT);
    match step {
        Background::Crashed(node) | Background::LeftLeaderless(node) => Sentence::new(
            Topic::Crash,
            match step {
                Background::Crashed(_) => format!("**{node} crashes**, and keeps only what its disk has flushed."),
                _ => format!("{node} crashes, and **no node leads**."),
            },
            "Acknowledged writes are safe, because a majority has flushed them. A leader forgets that it led.",
        )
        .hints(if matches!(step, Background::Crashed(_)) { "" } else { super::CLICK_A_TIMER })
        .in_tikv("store down")
        .shows(voters)
        .on([node]),
        Background::LostDisk(node) => Sentence::new(
            Topic::Crash,
            format!("{node} crashes, and **loses its disk**."),
            "Raft relies on each replica to remember its vote and its log. One that has forgotten them could vote twice, \
             or help to elect a leader without a committed entry.",
        )
        .shows(voters)
        .on([node]),
        Background::RestartedEmpty(node) => Sentence::new(
            Topic::Restart,
            format!("{node} is back, but has forgotten its votes. So it **must not vote**."),
            "It refuses all messages for its old replica. Placement removes that member from the shard, and adds a new one.",
        )
        .shows(voters)
        .on([node]),
        Background::Restarted(node) => Sentence::new(
            Topic::Restart,
            format!("{node} is back, as a **follower**."),
            "It starts with the vote and the log on its disk. It cannot know what has happened meanwhile, so it no \
             longer claims to lead.",
        )
        .with_names(("Raft::new(…) on what the disk holds", "Raft::new"), "peer recovered")
        .shows(Subject::Log(PhasePlan::PARENT))
        .on([node]),
        Background::Isolated(node) => Sentence::new(
            Topic::Isolated,
            format!("**{node} is cut off** from the other nodes. Clients can still reach it."),
            "A node that is cut off commits nothing. A leader can still believe that it leads, however long that \
             lasts. Its lease only limits how long it takes writes and answers lease reads.",
        )
        .in_tikv("leader lease")
        .depends_on(Deviation::StepDown)
        .shows(voters)
        .on([node]),
        Background::Separated(first, others, sides) => Sentence::new(
            Topic::Separated,
            match sides {
                2 => format!("A **wall** separates {first} from {others}."),
                _ => format!("**Walls** split the network into {sides} sides."),
            },
            "No message crosses a wall, and no node is told. Only a side with a majority of the voters can elect a \
             leader, or commit an entry.",
        )
        .shows(Subject::Log(PhasePlan::PARENT)),
        Background::Timers { are_held } => Sentence::new(
            Topic::Timers,
            if are_held { "The **timers are held**. A node times out only if you click its ring." } else { "The **timers run** again." },
            "A follower's ring is its election timer. Each heartbeat refills it.",
        )
        .shows(Subject::Log(PhasePlan::PARENT)),
        Background::Healed => Sentence::new(
            Topic::Healed,
            "The links **work again**.",
            "A replica learns what it has missed only from the leader's next message.",
        )
        .shows(Subject::Log(PhasePlan::PARENT)),
        Background::ClocksAhead(nodes) => Sentence::new(
            Topic::Clocks,
            format!("Time jumps ahead on {nodes}, so there the leader's **lease ends early**."),
            "A lease is the followers' promise to elect no other leader for a while. Each node measures it with its \
             own monotonic clock, so setting the time of day does no harm. The danger is a clock that stalls, or runs \
             at another rate than the others. This jump has the same effect.",
        )
        .with_names(("raft.get_read_linearizer(ReadPolicy::LeaseRead)", "get_read_linearizer"), "LeaseRead")
        .shows(Subject::Clocks(PhasePlan::PARENT))
        .on(nodes.iter()),
        Background::Written(exchange) => clients::written(exchange),
        Background::Rerouted(reroute) => clients::reroute(reroute),
        Background::Compacted(shard, node) => Sentence::new(
            Topic::Compacted,
            format!("The log **keeps growing**. {node} saves a snapshot, to delete old entries."),
            "A replica that needs deleted entries gets a snapshot instead.",
        )
        .with_names(("Config::snapshot_policy", "Config::snapshot_policy"), "CompactLog")
        .shows(Subject::Log(shard))
        .about(shard),
        Background::Woke(shard) => Sentence::new(
            Topic::Woke,
            format!("A request **wakes** {shard}, which starts from its disk."),
            "Its leader asks for votes at once, without an election timeout. So the request takes only a few more \
             round trips.",
        )
        .with_names(("Raft::new(…)", "Raft::new"), "hibernated region")
        .shows(Subject::Ranges(shard, shard))
        .about(shard),
        Background::Slept(shard) => Sentence::new(
            Topic::Slept,
            format!("{shard} is idle, and **falls asleep**."),
            "Its leader asks the followers first: they sleep only if they have the whole log. Nodes exchange one \
             heartbeat for all sleeping shards.",
        )
        .in_tikv("GroupState::Idle")
        .shows(Subject::Ranges(shard, shard))
        .about(shard),
    }
}

pub(super) fn setback(shard: ShardId, setback: &Setback) -> Sentence {
    match setback {
        Setback::SplitLost { first, again } => Sentence::new(
            Topic::SplitLost,
            format!("The split entry of {first} was **lost**, so {again} proposes a new one."),
            "The first entry was never committed, and the new leader's log does not have it. Placement repeats its \
             order until the split is applied.",
        )
        .shows_in_flight(Subject::Entry(shard, Which::Proposed(EntryKind::Split))),
        Setback::MergeCancelled(why) => Sentence::new(
            Topic::MergeCancelled,
            format!("The merge is **cancelled**: {why}."),
            "Both shards remain, and neither is frozen. A merge needs every replica, not only a majority.",
        )
        .in_tikv("RollbackMerge"),
        Setback::LearnerGivenUp(node) => Sentence::new(
            Topic::LearnerGivenUp,
            format!("Placement **gives up** on {node}, a slow learner of {shard}."),
            "Placement removes the learner. It may try the same node again later, with a new replica.",
        ),
        Setback::Replacing { reason, spare } => Sentence::new(
            Topic::Replacing,
            format!("{reason}. Placement **replaces** it with {spare} in {shard}."),
            "The new replica gets the data and a vote first. Then the old one is removed.",
        )
        .in_tikv("max-store-down-time"),
        Setback::PlacementDown => Sentence::new(
            Topic::PlacementDown,
            format!("Without placement, the change of {shard} **pauses** after this step."),
            "An order that has already left still takes effect. Every step leaves the shard in a safe state, and clients \
             need placement only for lookups. Its disk keeps the target.",
        ),
        Setback::PlacementBack => Sentence::new(
            Topic::PlacementBack,
            format!("Placement finds the unfinished change of {shard} **on its disk**, and resumes it."),
            "It has forgotten which orders it gave. It asks the leader for the shard's members, compares them with the \
             target, and orders the next step. Each order names an epoch, so a repeated one has no effect.",
        ),
        Setback::Refused(step, why) => refused_step(shard, step, why),
        Setback::TransferFailed(node) => Sentence::new(
            Topic::TransferFailed,
            format!("{node} has **not** taken over {shard}."),
            "A transfer needs a working leader, and a successor that reaches a majority.",
        ),
        Setback::NotCarriedOut(result) => {
            let (word, reason) = result.words();
            let text = match result {
                RequestResult::Unknown => "The result of the command is **unknown**.".into(),
                _ => format!("The command was **{word}**."),
            };
            Sentence::new(Topic::NotCarriedOut, text, format!("The reason: {}.", reason.unwrap_or_default()))
        }
        Setback::Stuck(note) => Sentence::new(
            Topic::Stuck,
            format!("The change of {shard} is **stuck** for now."),
            format!("Placement has stored the request, and continues when it can. It reports: “{note}”."),
        ),
    }
}

fn refused_step(shard: ShardId, step: &PlacementStep, why: &Refusal) -> Sentence {
    let step = match step {
        PlacementStep::Promote { nodes } => format!("give {} a vote", Nodes::of(nodes)),
        PlacementStep::Remove { nodes } => format!("remove {}", Nodes::of(nodes)),
        PlacementStep::AddLearner { node, .. } => format!("add {node} as a learner"),
        other => other.to_string(),
    };
    let why = match why {
        Refusal::NoQuorum { live, voters } => {
            format!("only {live} of {voters} voters would be healthy")
        }
        other => other.to_string(),
    };
    Sentence::new(
        Topic::Refused,
        format!("{shard} **cannot** {step}, because {why}."),
        "The step was refused before it changed anything.",
    )
}
