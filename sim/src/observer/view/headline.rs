//! Adds what only the story knows to the engine's headline: whether its newest caption is still true, and what a phase
//! waits for.

use shardscope_core::id::ShardId;
use shardscope_core::runtime::Time;
use shardscope_engine::statements::{Story, current_state, leaders, newest_caption, set_headline};

use crate::observer::ClusterHistory;
use crate::phase::{PhasePlan, phase_caption};
use crate::view::{CaptionView, Interruption, ShardView, Statement, View};

/// Adds the headline to the captions, or corrects the last one if it is no longer true.
pub(super) fn add_headline(view: &mut View, history: &ClusterHistory, all: &[Interruption]) {
    let is_missing = |id: &u16| view.nodes.iter().any(|node| node.id == *id && !node.is_up());
    let needed = PhasePlan::nodes(view.phase.running).filter(|_| view.phase.running > 0);
    let awaited = needed.map(|node| node.0).find(is_missing);
    let mut story = Story { script_ended: history.script_ended, awaited, ..Story::default() };
    let mut renamed = None;
    if let Some((told_ns, at)) = newest_caption(view) {
        let caption = &view.captions[at];
        let is_phase_end = caption.phase == view.phase.completed
            && view.phase.running == 0
            && view.scenario.is_none();
        story.is_caption_outdated = match caption.phase {
            0 => history.has_moved_since(Time::from_nanos(told_ns)),
            _ => is_phase_end && !is_still_true(view, all, caption),
        };
        let named = phase_caption(&caption.id).filter(|c| c.ends_phase && !c.names.is_empty());
        renamed = named.filter(|_| is_phase_end && !story.is_caption_outdated).zip(Some(at));
    }
    let count = view.captions.len();
    set_headline(view, &history.outages, all, story);
    // As the headline, a caption names the current leaders. Earlier in the story, it names the leaders at its own time.
    if let Some((caption, at)) = renamed.filter(|_| view.captions.len() == count) {
        let keys = view.key_space.last - view.key_space.first + 1;
        view.captions[at].say = caption.with_leaders(&leaders(view), keys);
    }
}

/// Whether the caption at the end of a phase describes the present.
fn is_still_true(view: &View, all: &[Interruption], caption: &CaptionView) -> bool {
    let names = phase_caption(&caption.id).map_or(0, |caption| caption.names.len());
    let Statement::Leaders { nodes, .. } = current_state(view, all) else { return false };
    (names == 0 || names == nodes.len()) && has_layout(view, caption.phase)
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
