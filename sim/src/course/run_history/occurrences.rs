//! Which events and steps have happened on which node, and in which order.

use crate::course::topic::Topic;
use shardscope_core::event::{EventKind, Role};
use shardscope_core::id::NodeId;

/// Of one kind on one node, the first so many are remembered, and the last one. Under load, some come thousands of times a
/// second.
const REMEMBERED_MAX: usize = 100;

/// The steps that events define. A run has each of them whether or not the narrator tells it.
const DEFINED_STEPS: [Topic; 11] = [
    Topic::Won,
    Topic::Campaign,
    Topic::Crash,
    Topic::Healed,
    Topic::Compacted,
    Topic::IsHot,
    Topic::Woke,
    Topic::Slept,
    Topic::Restart,
    Topic::SplitVote,
    Topic::StaleRead,
];

#[derive(Clone, Default)]
pub(crate) struct Occurrences {
    /// The number of occurrences so far. The position of each is its number, from 1.
    count: u64,
    /// For each kind, a series for each node on which it has happened.
    series: Vec<Vec<Series>>,
}

/// A kind of event, by the position of its name, or a step of the narrator.
#[derive(Clone, Copy)]
pub(crate) enum Kind {
    Event(usize),
    Step(Topic),
}

/// The positions of one kind on one node.
#[derive(Clone)]
struct Series {
    node: Option<NodeId>,
    first: Vec<u64>,
    last: u64,
}

impl Kind {
    pub(crate) fn name(self) -> &'static str {
        match self {
            Self::Event(position) => EventKind::NAMES[position],
            Self::Step(topic) => topic.name(),
        }
    }

    /// Whether only the narrator notices it. The narrator follows one thing at a time, so it misses some.
    pub(crate) fn is_only_told(self) -> bool {
        matches!(self, Self::Step(topic) if !DEFINED_STEPS.contains(&topic))
    }

    fn index(self) -> usize {
        match self {
            Self::Event(position) => position,
            Self::Step(topic) => EventKind::NAMES.len() + topic as usize,
        }
    }
}

impl Occurrences {
    pub(super) fn note(&mut self, event: &EventKind) {
        let node = event.node();
        self.count += 1;
        self.add(Kind::Event(event.position()), node.as_slice());
        let step = match event {
            EventKind::RoleChanged { role: Role::Leader, .. } => Topic::Won,
            EventKind::RoleChanged { role: Role::Candidate, .. } => Topic::Campaign,
            EventKind::NodeCrashed { .. } => Topic::Crash,
            EventKind::LinksHealed {} => Topic::Healed,
            EventKind::SnapshotTaken { .. } => Topic::Compacted,
            EventKind::ShardHot { .. } => Topic::IsHot,
            EventKind::ReplicaWoke { .. } => Topic::Woke,
            EventKind::ReplicaSlept { .. } => Topic::Slept,
            _ => return,
        };
        self.add(Kind::Step(step), node.as_slice());
    }

    /// Notes a step of the narrator, and the nodes that it is about.
    pub(crate) fn note_told(&mut self, topic: Topic, nodes: &[NodeId]) {
        if Kind::Step(topic).is_only_told() {
            self.count += 1;
            self.add(Kind::Step(topic), nodes);
        }
    }

    /// Notes that the newest occurrence is of this kind. An event and the step that it defines are one occurrence.
    pub(super) fn add(&mut self, kind: Kind, nodes: &[NodeId]) {
        if self.series.len() <= kind.index() {
            self.series.resize_with(kind.index() + 1, Vec::new);
        }
        let all = &mut self.series[kind.index()];
        for node in (0..nodes.len().max(1)).map(|at| nodes.get(at).copied()) {
            let at = all.iter().position(|it| it.node == node).unwrap_or_else(|| {
                all.push(Series { node, first: Vec::new(), last: 0 });
                all.len() - 1
            });
            let series = &mut all[at];
            series.last = self.count;
            if series.first.len() < REMEMBERED_MAX {
                series.first.push(self.count);
            }
        }
    }

    /// The first position after `after` at which this is known to have happened.
    pub(crate) fn next(&self, kind: Kind, node: Option<NodeId>, after: u64) -> Option<u64> {
        let positions = self.series_of(kind, node).flat_map(|it| it.first.iter().chain([&it.last]));
        positions.copied().filter(|it| *it > after).min()
    }

    /// The first position after `after` at which it may have happened.
    pub(crate) fn earliest(&self, kind: Kind, node: Option<NodeId>, after: u64) -> Option<u64> {
        if kind.is_only_told() {
            return Some(after);
        }
        let earliest = |series: &Series| {
            let remembered = series.first.iter().copied().find(|it| *it > after);
            remembered.or((series.last > after).then_some(after + 1))
        };
        self.series_of(kind, node).filter_map(earliest).min()
    }

    fn series_of(&self, kind: Kind, node: Option<NodeId>) -> impl Iterator<Item = &Series> {
        let all = self.series.get(kind.index()).into_iter().flatten();
        all.filter(move |it| node.is_none() || it.node == node)
    }
}
