//! Follows the four phases. It needs only events, so it also works for real processes.

use super::nodes::Nodes;
use super::relocation::{Relocation, will_delete};
use super::split::Split;
use super::step::{PhaseResult, PhaseStep};
use super::wording;
use crate::cluster::Cluster;
use crate::phase::PhasePlan;
use crate::view::CaptionView;
use shardscope_core::event::{Event, EventKind, Role};
use shardscope_core::id::NodeId;
use shardscope_core::runtime::Time;

#[derive(Clone, Copy, Debug, Default)]
pub(super) struct Phases {
    completed: u8,
    started: u8,
    /// Whether a script tells its own story, which has its own end.
    pub(super) is_authored: bool,
    /// How many steps of the first phase were told.
    opening: u8,
    keys: u64,
    /// The last leaders of the two shards.
    leaders: [Option<NodeId>; 2],
    pub(super) split: Split,
    has_child: bool,
    relocation: Relocation,
}

impl Phases {
    /// The step that an event completes, with its phase. Real processes have no `cluster`.
    pub(super) fn note(
        &mut self,
        event: &EventKind,
        cluster: Option<&Cluster>,
    ) -> Option<(u8, PhaseStep)> {
        let is_of_child = event.shard() == Some(PhasePlan::CHILD);
        match *event {
            EventKind::PhaseStarted { phase } => {
                self.started = phase;
                let restarted = self.relocation.restarted(Nodes::of(&PhasePlan::INITIAL_NODES));
                self.relocation = restarted
                    .towards(PhasePlan::NEW_NODES.into_iter().filter(|_| phase > 2).collect());
            }
            EventKind::PhaseCompleted { phase } => {
                self.completed = phase;
                let leaders = self.leaders.into_iter().flatten().collect();
                let end = PhaseStep::End {
                    phase,
                    leaders,
                    keys: self.keys,
                    result: PhaseResult::AsPlanned,
                };
                // A command that completes an earlier phase has its own last step.
                let is_told = phase <= self.started || phase == 4 && !self.is_authored;
                return is_told.then_some((phase, end));
            }
            EventKind::ReplicaStarted { range: Some(range), .. } => {
                self.keys = self.keys.max(range.width());
                self.has_child |= is_of_child;
            }
            EventKind::MembershipApplied { ref descriptor, .. } if !self.has_child => {
                self.relocation = self.relocation.inheriting(descriptor);
            }
            EventKind::RoleChanged { node, shard, role: Role::Leader, .. }
                if shard <= PhasePlan::CHILD =>
            {
                self.leaders[usize::from(is_of_child)] = Some(node);
            }
            _ => {}
        }
        let waits = |node| cluster.is_none_or(|it| will_delete(node, PhasePlan::CHILD, it));
        let moved = is_of_child.then(|| self.relocation.note(event, &waits)).flatten();
        let phase = self.completed + 1;
        let step = match phase {
            // Its first steps come before its command.
            1 => self.note_opening(event),
            _ if phase > self.started => None,
            2 => self
                .split
                .note(PhasePlan::PARENT, event, cluster)
                .map(|(cut, it)| PhaseStep::Split(cut, it)),
            _ => moved.map(PhaseStep::Move),
        };
        Some((phase, step?))
    }

    fn note_opening(&mut self, event: &EventKind) -> Option<PhaseStep> {
        let step = match (self.opening, event) {
            (0, EventKind::NodeStarted { .. }) => PhaseStep::Start,
            (1, &EventKind::RoleChanged { node, role: Role::Leader, .. }) => {
                PhaseStep::Elected(node)
            }
            (2, &EventKind::WriteApplied { shard: PhasePlan::PARENT, index, .. }) => {
                PhaseStep::Committed { index }
            }
            _ => return None,
        };
        self.opening += 1;
        Some(step)
    }
}

/// The captions of the four phases, for a cluster of which only the events are known.
#[derive(Clone, Copy, Debug, Default)]
pub struct CaptionTimes {
    phases: Phases,
    /// The first step of each topic. There are fewer topics than places.
    told: [Option<(u8, PhaseStep, Time)>; 32],
}

impl CaptionTimes {
    /// Records an event. `started` is the last phase that has started.
    pub fn note(&mut self, event: &Event, started: u8) {
        if started > self.phases.started {
            self.phases.note(&EventKind::PhaseStarted { phase: started }, None);
        }
        let Some((phase, step)) = self.phases.note(&event.kind, None) else { return };
        let topic = |step| wording::of_phase(step).topic;
        let mut places = self.told.iter_mut();
        if let Some(place) = places.find(|it| it.is_none_or(|told| topic(told.1) == topic(step))) {
            place.get_or_insert((phase, step, event.time));
        }
    }

    /// The captions that were told in the phases up to `started`.
    #[must_use]
    pub fn captions(&self, started: u8) -> Vec<CaptionView> {
        let told = self.told.iter().flatten().filter(|(phase, ..)| *phase <= started);
        let caption = |&(phase, step, at): &(u8, PhaseStep, Time)| {
            let sentence = wording::of_phase(step);
            sentence.caption(sentence.topic.name().into(), phase, at)
        };
        told.map(caption).collect()
    }
}
