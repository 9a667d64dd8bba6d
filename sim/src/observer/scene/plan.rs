//! Lists the steps of the change that placement is working on, and labels its orders.
//!
//! Placement has no such list: it stores only a target, and chooses one step at a time. A step is shown as finished if
//! placement remembers its order and the shard no longer needs it. The remaining steps are predicted by comparing the
//! shard with the target.

use serde::Serialize;

use crate::cluster::Cluster;
use shardscope_core::event::{MergeStep, PlacementStep};
use shardscope_core::id::NodeId;
use shardscope_core::key::Member;
use shardscope_core::message::{Message, PlacementOrder};
use shardscope_core::network::Payload;
use shardscope_core::placement::Layout;
use shardscope_core::placement::changes::{Change, Goal};
use shardscope_engine::words::names;

/// A change of one shard.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
#[cfg_attr(feature = "types", derive(ts_rs::TS))]
#[serde(rename_all = "camelCase")]
#[non_exhaustive]
pub struct Plan {
    /// The shard's id.
    pub shard: u64,
    /// Such as `Move shard_b to n4 and n5`.
    pub title: String,
    /// The figures that placement has compared; empty if an operator has asked for the change.
    pub reason: String,
    /// Its steps in their order.
    pub steps: Vec<String>,
    /// How many of them are done. The next one is under way.
    pub done: usize,
    /// The number of other changes that are under way.
    pub others: usize,
}

/// A step, and whether it is done.
type Step = (String, bool);

impl Plan {
    /// The newest change; `None` if there is none.
    pub(super) fn read(cluster: &Cluster) -> Option<Self> {
        let changes = cluster.placement.changes();
        let plans: Vec<_> = changes.iter().filter_map(|it| Some((it, Self::of(it)?))).collect();
        let others = plans.len().checked_sub(1)?;
        let rank = |it: &Change| (!matches!(it.goal, Goal::CleanUp), it.notes.began_at);
        plans.into_iter().max_by_key(|it| rank(it.0)).map(|it| Self { others, ..it.1 })
    }

    fn of(change: &Change) -> Option<Self> {
        let (known, ordered) = (&change.known.descriptor, &change.notes.ordered);
        let shard = known.shard;
        let (title, steps) = match change.goal {
            Goal::Split(key) => {
                let is_ordered = ordered.iter().any(|it| matches!(it, PlacementStep::Split { .. }));
                let steps = [("reserve ids", is_ordered), ("split", false)];
                (format!("Split {shard} at key {key}"), owned(&steps))
            }
            Goal::Merge(right) => merge_steps(&format!("{right} into {shard}"), ordered),
            Goal::Transfer => {
                (format!("Change the leader of {shard}"), owned(&[("hand over", false)]))
            }
            Goal::Move(ref target) => (title_of_move(change, target), move_steps(change, target)),
            Goal::CleanUp => {
                let target = Layout::of(known);
                (title_of_move(change, &target), move_steps(change, &target))
            }
        };
        Some(Self {
            shard: shard.0,
            title,
            reason: change.notes.reason.map(|it| it.to_string()).unwrap_or_default(),
            done: steps.iter().position(|it| !it.1)?,
            steps: steps.into_iter().map(|it| it.0).collect(),
            others: 0,
        })
    }
}

fn owned(steps: &[(&str, bool)]) -> Vec<Step> {
    steps.iter().map(|&(name, is_done)| (name.into(), is_done)).collect()
}

fn merge_steps(shards: &str, ordered: &[PlacementStep]) -> (String, Vec<Step>) {
    let has = |wanted| {
        ordered.iter().any(|it| matches!(it, PlacementStep::Merge { step, .. } if *step == wanted))
    };
    if has(MergeStep::Fence) {
        let steps = [("fence", has(MergeStep::Thaw)), ("thaw", false)];
        return (format!("Cancel the merge of {shards}"), owned(&steps));
    }
    let steps = [
        ("check all replicas", has(MergeStep::Freeze)),
        ("freeze", has(MergeStep::Absorb)),
        ("absorb", false),
    ];
    (format!("Merge {shards}"), owned(&steps))
}

fn title_of_move(change: &Change, Layout { voters, learners }: &Layout) -> String {
    let known = &change.known.descriptor;
    let stays = |it: &Member| !it.voter || voters.contains(&it.node);
    let is_voter = |node: &NodeId| known.member_on(*node).is_some_and(|it| it.voter);
    if !learners.is_empty() && known.members.iter().all(stays) && voters.iter().all(is_voter) {
        return format!("Copy {} to {}", known.shard, names(learners));
    }
    format!("Move {} to {}", known.shard, names(voters))
}

/// The steps of a move. A step is left out if it is neither needed nor has been ordered.
fn move_steps(Change { known, removed, notes, goal }: &Change, target: &Layout) -> Vec<Step> {
    let (members, mut wanted) =
        (&known.descriptor.members, target.voters.iter().chain(&target.learners));
    let has = |is_it: fn(&PlacementStep) -> bool| notes.ordered.iter().any(is_it);
    let is_voter = |node: &NodeId| known.descriptor.member_on(*node).is_some_and(|it| it.voter);
    let leaves = |it: &&Member| {
        !(target.voters.contains(&it.node) || !it.voter && target.learners.contains(&it.node))
    };

    let must_add = wanted.any(|node| known.descriptor.member_on(*node).is_none());
    let must_promote = !target.voters.iter().all(is_voter);
    let must_hand_over = known.leader.is_some_and(|it| !target.voters.contains(&it));
    let leaving: Vec<_> = members.iter().filter(leaves).map(|it| it.node).collect();
    let has_added = has(|it| matches!(it, PlacementStep::AddLearner { .. }));
    let has_promoted = has(|it| matches!(it, PlacementStep::Promote { .. }));
    let has_handed_over = has(|it| matches!(it, PlacementStep::Transfer { .. }));
    let has_removed = has(|it| matches!(it, PlacementStep::Remove { .. }));
    // Only the leader's reports tell whether learners lag. Until they have caught up, no later step is ordered.
    let is_waiting =
        matches!(goal, Goal::Move(_)) && !(has_promoted || has_handed_over || has_removed);
    let must_copy = must_add || is_waiting && (has_added || must_promote);
    let doomed = names(removed.iter().chain(&leaving));
    let steps = [
        ("add learners".into(), must_add, has_added),
        ("catch up".into(), must_copy, has_added || has_promoted),
        ("promote".into(), must_promote, has_promoted),
        ("hand over".into(), must_hand_over, has_handed_over),
        ("remove".into(), !leaving.is_empty(), has_removed),
        (format!("destroy on {doomed}"), !(removed.is_empty() && leaving.is_empty()), false),
    ];
    let shown = steps.into_iter().filter(|(_, is_needed, is_ordered)| *is_needed || *is_ordered);
    shown.map(|(name, is_needed, _)| (name, !is_needed)).collect()
}

/// The words on a message that changes a shard or ends a replica. Placement's other messages only ask.
pub(crate) fn label_of_order(message: &Message) -> Option<String> {
    match message {
        Message::Order(
            PlacementOrder::Status | PlacementOrder::CountKeys | PlacementOrder::Measure,
        ) => None,
        Message::Order(_) => Some(message.summary()),
        Message::DestroyReplicas(all) => {
            all.first().map(|&(_, replica)| PlacementOrder::Destroy { replica }.summary())
        }
        _ => None,
    }
}
