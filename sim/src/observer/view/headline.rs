//! Chooses the headline: what is most important about the present.
//!
//! A caption of a phase or of a scenario is the headline while it is the newest thing that happened and still true.
//! Otherwise the headline is a [`Statement`] that follows from the state of the cluster.

use shardscope_core::id::ShardId;
use shardscope_core::runtime::Time;
use shardscope_engine::statements::{caption, leaders, newest_statement, present, texts};

use crate::observer::ClusterHistory;
use crate::phase::{PhasePlan, phase_caption};
use crate::view::{CaptionView, NodeStatus, Outage, ShardView, Statement, View};

/// Adds the headline to the captions, or corrects the last one if it is no longer true.
pub(super) fn add_headline(view: &mut View, history: &ClusterHistory) {
    let outages = &history.outages()[..];
    let told = view.captions.iter().enumerate().filter_map(|(i, c)| Some((c.told_ns?, i)));
    let newest = told.max();
    if let Some((began_ns, statement)) =
        newest_statement(view, outages, newest, history.script_ended)
    {
        // The page shows the newest. An outage can be older than a caption of a phase, and still matters more.
        let time_ns = newest.map_or(began_ns, |(told_ns, _)| began_ns.max(told_ns));
        view.captions.push(caption(began_ns, time_ns, statement, view));
        return;
    }
    let Some((_, newest)) = newest else { return };
    let caption = &view.captions[newest];
    let is_story_over = history.has_moved_since(Time::from_nanos(caption.told_ns.unwrap_or(0)));
    let Some(statement) = correction(view, outages, caption, is_story_over) else {
        // Others may lead than at the time of the caption.
        let named = phase_caption(&caption.id).filter(|c| c.ends_phase && !c.names.is_empty());
        if let Some(named) = named.filter(|_| view.scenario.is_none() && view.phase.running == 0) {
            let keys = view.key_space.last - view.key_space.first + 1;
            view.captions[newest].say = named.with_leaders(&leaders(view), keys);
        }
        return;
    };
    let (say, more) = texts(&statement, view);
    let old = &mut view.captions[newest];
    (old.say, old.more, old.statement) = (say, more, Some(statement));
    (old.call, old.tikv) = (String::new(), String::new());
}

/// What to say instead of a caption that is no longer true.
fn correction(
    view: &View,
    outages: &[Outage],
    caption: &CaptionView,
    is_story_over: bool,
) -> Option<Statement> {
    if view.nodes.iter().all(|node| node.status == NodeStatus::Down) {
        return Some(Statement::AllDown);
    }
    if caption.phase == 0 {
        return is_story_over.then(|| present(view, outages));
    }
    let is_phase_end = caption.phase > 0 && caption.phase == view.phase.completed;
    if !is_phase_end || view.phase.running > 0 || view.scenario.is_some() {
        return None;
    }
    let now = present(view, outages);
    let names = phase_caption(&caption.id).map_or(0, |caption| caption.names.len());
    let is_true = matches!(&now, Statement::Leaders { nodes, .. } if names == 0 || names == nodes.len())
        && has_layout(view, caption.phase);
    (!is_true).then_some(now)
}

/// Whether every shard has the members that it has at the end of a phase.
fn has_layout(view: &View, phase: u8) -> bool {
    let expected = if phase == 1 { 1 } else { 2 };
    let is_there = |shard: &ShardView| {
        let (voters, learners) = PhasePlan::nodes_of(ShardId(shard.id), phase);
        shard.voters.iter().copied().eq(voters.iter().map(|node| node.0))
            && shard.learners.iter().copied().eq(learners.iter().map(|node| node.0))
    };
    view.shards.len() == expected && view.shards.iter().all(is_there)
}
