//! The sentences that only the four phases have.

use std::time::Duration;

use super::{Hold, Sentence, of};
use crate::course::narrator::nodes::Nodes;
use crate::course::narrator::step::{PhaseResult, PhaseStep, Step};
use crate::course::stage::{Subject, Which};
use crate::course::topic::Topic;
use crate::phase::PhasePlan;
use crate::view::{PhaseView, View};
use shardscope_engine::statements::leaders_text;
use shardscope_engine::words::list;
use shardscope_runtime::status::LEARNER_LAG_MAX;

/// Rates and latencies cover the last second, so they show a change only after this time.
pub(in crate::course::narrator) const FIGURES: Hold = Hold::After(Duration::from_secs(1));

pub(in crate::course::narrator) fn of_phase(step: PhaseStep) -> Sentence {
    let shard = PhasePlan::PARENT;
    match step {
        PhaseStep::Start => Sentence::new(
            Topic::Start,
            "Five nodes. Three of them store **every key**; two are idle.",
            "All keys form one shard, shard_a: a key range with its own Raft group. n1, n2 and n3 each hold a \
             replica of it.",
        )
        .with_names(("Raft::new(id, config, network, log_store, state_machine)", "Raft::new"), "Region, Peer, Store")
        .shows(Subject::Ranges(shard, shard)),
        PhaseStep::Elected(node) => Sentence::new(
            Topic::Leader,
            format!("**{node}** has won the election and is the leader."),
            "Every write goes through the leader, which appends it to its own log and sends it to the followers.",
        )
        .with_names(("raft.trigger().elect(false)", "elect"), "campaign")
        .shows(Subject::Votes(shard, node))
        .about(shard),
        PhaseStep::Committed { index } => Sentence::new(
            Topic::Commit,
            "A write is **committed** once two of three replicas have stored it.",
            "The leader knows that first, and applies the entry to its data. The followers learn it from its next \
             message. Any one node can now fail without losing the write.",
        )
        .with_names(("raft.client_write(operation)", "client_write"), "Propose, Commit, Apply")
        .shows(Subject::Entry(shard, Which::At(index))),
        PhaseStep::Split(cut, step) => of(&Step::Split(cut, step)),
        PhaseStep::Move(step) => of(&Step::Move(PhasePlan::CHILD, step)),
        PhaseStep::End { phase: 1, leaders, keys, .. } => Sentence { hold: FIGURES, ..hot(leaders, keys) },
        PhaseStep::End { phase: phase @ (2 | 3), result: PhaseResult::OwnLayout, .. } => Sentence::new(
            if phase == 2 { Topic::OwnSplit } else { Topic::OwnLearners },
            format!("Phase {phase} is **complete**, with your changes."),
            "The next phase continues from this layout.",
        ),
        PhaseStep::End { phase: 2, leaders, .. } => Sentence::new(
            Topic::TwoShards,
            match leaders.len() {
                1 => format!("Two shards, but **{leaders}** leads both: there is still **one queue**."),
                _ => format!("There are **two shards** now, and {leaders} lead them."),
            },
            "Both shards are still on the same nodes. Another leader would help only in part, because each node \
             also works as a follower. But each shard can now move on its own.",
        )
        .in_tikv("balance-hot-region scheduler")
        .about(PhasePlan::CHILD),
        PhaseStep::End { phase: 3, .. } => Sentence::new(
            Topic::CaughtUp,
            format!("n4 and n5 have **caught up** to within {LEARNER_LAG_MAX} entries, and can safely vote."),
            "A learner has caught up if it is only a few entries behind the leader. It can then acknowledge new \
             entries at once. So it no longer delays a majority that includes it.",
        )
        .with_names(("raft.metrics().replication", "replication"), "pending_peers is empty")
        .shows(Subject::Log(PhasePlan::CHILD))
        .on(PhasePlan::NEW_NODES)
        .about(PhasePlan::CHILD),
        PhaseStep::End { leaders, result, .. } => Sentence { hold: FIGURES, ..won_back(leaders, result) },
    }
}

fn hot(leaders: Nodes, keys: u64) -> Sentence {
    Sentence::new(
        Topic::Hot,
        leaders_text(&leaders.iter().map(|node| node.0).collect::<Vec<_>>(), keys),
        "Adding nodes does not help yet: a shard has one leader, and every request goes through it.",
    )
    .with_names(("raft.metrics()", "metrics"), "load-based split")
}

fn won_back(leaders: Nodes, result: PhaseResult) -> Sentence {
    let names: Vec<_> = leaders.iter().map(|node| format!("**{node}**")).collect();
    let (text, details) = match result {
        PhaseResult::OneKey(key) => (
            format!("Every request is for key {key}, and **no split** can divide one key."),
            "A key is in one shard, and that shard has one leader. The application has to spread its writes over \
             several keys, or cache its reads. Any small gain is because shard_b has fewer replicas.",
        ),
        PhaseResult::IncreasingKeys => (
            "The hot spot moves, and **one shard at a time** gets every request.".into(),
            "As with timestamps, all clients use the same few keys, and then the next ones. No split can divide them. \
             After the last key, they begin again at the first. Any small gain is because shard_b has fewer replicas.",
        ),
        _ if leaders.len() == 1 => (
            format!("**{leaders}** leads every shard, so there is still **one queue**."),
            "Shards spread the load only if different nodes lead them.",
        ),
        PhaseResult::Uneven(node) => (
            format!("{leaders} lead now, but **{node}** gets **most of the requests**."),
            "A cut helps most where it divides the requests evenly, which need not be the middle of the keys. Go \
             back to phase 1, and try another one.",
        ),
        PhaseResult::OwnLayout => (
            format!("{} **share** the load now, in your layout.", list(&names, "and")),
            "Several nodes serve requests at the same time. A leader that also follows another shard has less \
             time for its own clients.",
        ),
        PhaseResult::AsPlanned => (
            format!("{} share the load now: **two queues** instead of one.", names.join(" and ")),
            "Two nodes serve requests at the same time, and neither spends time on following the other. But shard_b \
             has only two replicas: if one fails, its keys are unavailable.",
        ),
    };
    Sentence::new(Topic::WonBack, text, details)
}

pub(in crate::course::narrator) fn script_waits(view: &View, awaits_placement: bool) -> Sentence {
    let PhaseView { running, waiting_for, .. } = &view.phase;
    let rule = "A line after a phase runs only when that phase is complete, unless it begins with a time, as in “at 5 s”.";
    let waits = format!("The script **waits** for phase {running}");
    if !awaits_placement {
        return Sentence::new(Topic::ScriptWaits, format!("{waits}: {waiting_for}."), rule);
    }
    let cut = if view.links.iter().any(|link| link.cut) { ", and links are still cut" } else { "" };
    let details = format!("{rule} For now, {waiting_for}.");
    Sentence::new(Topic::ScriptWaits, format!("{waits} to finish{cut}."), details)
}
