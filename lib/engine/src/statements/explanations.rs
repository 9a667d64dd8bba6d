//! Explains what is stuck: questions and answers for the page.
//!
//! Each answer follows from the view alone, so a reader can check it against the page.

use super::circumstances::emptied_nodes;
use super::obstacle::{obstacle, own_trouble, replica_on};
use super::wording::{FROZEN, UNCONFIRMED, leader_trouble, node_names, number, troubles, word};
use crate::majority::majority_of;
use crate::status::LEARNER_LAG_MAX;
use crate::view::{
    ClientView, Effect, ExplanationView, Handover, Obstacle, ReplicaView, RoleView, ShardView, View,
};
use crate::words::list;

/// Maximum number of explanations, to keep their list readable.
const EXPLANATIONS_MAX: usize = 24;

/// Explains everything that is stuck, the most urgent first.
#[must_use]
pub fn explanations(view: &View) -> Vec<ExplanationView> {
    let mut explanations = Vec::new();
    for shard in &view.shards {
        explanations.extend(unwritable_shard(view, shard));
    }
    explanations.extend(running_phase(view));
    explanations.extend(view.clients.iter().filter_map(pending_operation));
    for shard in &view.shards {
        explanations.extend(uncommitted_entry(view, shard));
    }
    explanations.extend(view.replicas.iter().filter_map(|replica| nonvoter(view, replica)));
    explanations.truncate(EXPLANATIONS_MAX);
    explanations
}

fn explanation(kind: &str, id: u64, question: String, answer: String) -> ExplanationView {
    ExplanationView { kind: kind.into(), id, question, answer }
}

/// Why a shard cannot be written.
fn unwritable_shard(view: &View, shard: &ShardView) -> Option<ExplanationView> {
    let obstacle = obstacle(view, shard)?;
    let emptied = emptied_nodes(view);
    let troubles = |missing| troubles(missing, &emptied);
    let answer = match &obstacle {
        Obstacle::Handover { handover: Handover::Split } => {
            "Writes wait until the split is applied.".into()
        }
        Obstacle::Handover { handover: Handover::Transfer } => {
            "Writes wait until the leader transfer is complete.".into()
        }
        Obstacle::Handover { handover: Handover::Merge } => {
            "Writes wait until a step of the merge is applied.".into()
        }
        Obstacle::Handover { handover: Handover::Wake } => {
            "It has just woken, and its leader must be elected again.".into()
        }
        Obstacle::Handover { handover: Handover::Frozen } => {
            format!("It is frozen for a merge. {FROZEN}")
        }
        Obstacle::NoQuorum { left, missing, needed } => {
            let voters = left.len() + missing.len();
            let needed = match voters {
                1 => "the only voter".into(),
                2 => format!("{} voters", number(*needed)),
                _ => format!("{} of {} voters", number(*needed), number(voters)),
            };
            let left = match &left[..] {
                [] if voters == 1 => "it cannot".into(),
                [] => "none of them can".into(),
                left => format!("only {} can", list(&node_names(left), "and")),
            };
            format!("A write must be stored by {needed}, and {left}: {}.", troubles(missing))
        }
        Obstacle::StuckLeader { leader } => {
            format!("n{} leads, but {}.", leader.node, leader_trouble(leader.trouble))
        }
        Obstacle::Campaign { node, term } => format!("n{node} asks for votes in term {term}."),
        Obstacle::UnconfirmedLeader { node } if view.health(*node).has(Effect::BlocksClients) => {
            format!("n{node} leads, but no client can reach it.")
        }
        Obstacle::UnconfirmedLeader { node } => {
            format!("n{node} leads, but acknowledges no writes. {UNCONFIRMED}")
        }
        Obstacle::NoLeader { next, .. } => {
            let node = next.map_or_else(String::new, |node| format!(", probably on n{node}"));
            format!(
                "It has no leader. An election starts when the first election timeout ends{node}."
            )
        }
        Obstacle::JointConfiguration { missing } => {
            let cause = match &missing[..] {
                [] => String::new(),
                missing => format!(" {}.", troubles(missing)),
            };
            format!(
                "Its members are changing: a write needs a majority of the old ones and one of the \
                 new ones.{cause}"
            )
        }
    };
    let question = format!("Why is {} unavailable for writes?", shard.name);
    Some(explanation("shard", shard.id, question, answer))
}

/// Why the running phase is not complete, or what placement is doing between phases.
fn running_phase(view: &View) -> Option<ExplanationView> {
    let (running, waits) = (view.phase.running, &view.phase.waiting_for);
    if running > 0 && !waits.is_empty() {
        let question = format!("Why is phase {running} not complete?");
        return Some(explanation("phase", running.into(), question, format!("{waits}.")));
    }
    if running > 0 || view.placement_note.is_empty() {
        return None;
    }
    let answer = format!("{}.", view.placement_note);
    Some(explanation("phase", 0, "What is placement waiting for?".into(), answer))
}

/// Why a client's operation is not done: the result of its last attempt.
fn pending_operation(client: &ClientView) -> Option<ExplanationView> {
    if client.pending.is_empty() || client.last_error.is_empty() {
        return None;
    }
    let question = format!("Why is {} of client {} not done?", client.pending, client.id);
    let answer = format!("{} The client tries again.", client.last_error);
    Some(explanation("client", client.id, question, answer))
}

/// Why the first uncommitted entry is not committed.
fn uncommitted_entry(view: &View, shard: &ShardView) -> Option<ExplanationView> {
    let voters = &shard.voters;
    let leader = replica_on(view, shard.id, shard.leader?)?;
    let index = leader.committed + 1;
    if leader.last_log < index {
        return None;
    }
    let quorum = majority_of(voters.len());
    let mut confirmed = vec![format!("n{}", leader.node)];
    let mut missing = Vec::new();
    for other in voters.iter().filter(|node| **node != leader.node) {
        let matched = leader.progress.iter().find(|p| p.node == *other).map(|p| p.matched);
        // A new leader does not know its followers' progress yet.
        let matched = matched.filter(|matched| *matched > 0);
        if matched.is_some_and(|matched| matched >= index) {
            confirmed.push(format!("n{other}"));
            continue;
        }
        let progress = matched.map(|matched| format!("up to {matched}"));
        let state = own_trouble(view, shard, *other).map(|trouble| word(trouble).to_owned());
        let details: Vec<String> = progress.into_iter().chain(state).collect();
        let details =
            if details.is_empty() { "nothing confirmed yet".into() } else { details.join(", ") };
        missing.push(format!("n{other} ({details})"));
    }
    let missing = if missing.is_empty() { "nobody".into() } else { missing.join(", ") };
    let answer = format!(
        "It is committed once {} of {} voters have confirmed that it is on their disk. Confirmed by \
         {}; missing from {missing}.",
        number(quorum),
        number(voters.len()),
        confirmed.join(", "),
    );
    let question = format!("Why is entry {index} of {} not committed?", shard.name);
    Some(explanation("shard", shard.id, question, answer))
}

/// Why a replica has no vote.
fn nonvoter(view: &View, replica: &ReplicaView) -> Option<ExplanationView> {
    let answer = match replica.role {
        RoleView::Uninitialized if replica.awaits_split => {
            "The split has not reached this node yet. Then it creates this replica from the data that \
             it has."
                .to_string()
        }
        RoleView::Uninitialized => {
            "This replica has no data yet. It can become a voter once a snapshot or a split has given it data."
                .to_string()
        }
        RoleView::Learner => {
            let others = view.replicas.iter().filter(|r| r.shard == replica.shard);
            let last = others.map(|r| r.last_log).max().unwrap_or(replica.last_log);
            let behind = last.saturating_sub(replica.last_log);
            let next = if behind > LEARNER_LAG_MAX {
                format!(
                    "It is {behind} entries behind the leader. It can become a voter once it is at most \
                     {LEARNER_LAG_MAX} behind."
                )
            } else {
                "It has caught up with the leader, so it can become a voter.".into()
            };
            format!("It is a learner: it receives the log but does not vote. {next}")
        }
        _ => return None,
    };
    let shard = view.shards.iter().find(|s| s.id == replica.shard);
    let shard = shard.map_or_else(|| format!("shard {}", replica.shard), |s| s.name.clone());
    let question = format!("Why does n{} have no vote in {shard}?", replica.node);
    Some(explanation("replica", replica.id, question, answer))
}
