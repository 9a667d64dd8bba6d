//! Follows the events of a run, and notes when each caption of the phases becomes true.

use super::captions::CAPTIONS;
use crate::view::CaptionView;
use shardscope_core::event::{Event, EventKind, Role};
use shardscope_core::id::NodeId;
use shardscope_core::key::KeyRange;
use shardscope_core::runtime::Time;
use shardscope_core::traffic::MessageKind;

/// When each caption of the phases was shown, and which nodes led then.
#[derive(Clone, Copy, Debug, Default)]
pub struct CaptionTimes {
    captions: [Progress; CAPTIONS.len()],
    now: Leaders,
    /// All keys, once the first shard exists.
    space: Option<KeyRange>,
    /// Whether the last delivered message was to or from placement. A route that a client learns from it did not come
    /// with a refusal.
    is_lookup: bool,
}

/// The node that leads each of the two shards of the phases; 0 for none.
type Leaders = [u16; 2];

#[derive(Clone, Copy, Debug, Default)]
struct Progress {
    /// A bit for each node on which the caption's event has happened, and the last of these nodes.
    nodes: u32,
    node: Option<NodeId>,
    shown: Option<Time>,
    leaders: Leaders,
}

impl CaptionTimes {
    /// Records an event. Captions of phases after `started` ignore it, and so do those of a phase that is complete.
    pub fn note(&mut self, event: &Event, started: u8) {
        match event.kind {
            EventKind::ReplicaStarted { range, .. } => self.space = self.space.or(range),
            EventKind::RoleChanged { node, shard, role, .. } => {
                let index = usize::try_from(shard.0).unwrap_or(usize::MAX).wrapping_sub(1);
                if let Some(leader) = self.now.get_mut(index) {
                    match role {
                        Role::Leader => *leader = node.0,
                        _ if *leader == node.0 => *leader = 0,
                        _ => {}
                    }
                }
            }
            EventKind::MessageDelivered { kind, .. } => {
                self.is_lookup = kind == MessageKind::Placement;
            }
            EventKind::RouteRepaired { .. } if self.is_lookup => return,
            _ => {}
        }
        let ends = CAPTIONS.iter().zip(&self.captions).filter(|(caption, _)| caption.ends_phase);
        let complete = ends.filter_map(|(caption, own)| own.shown.map(|_| caption.phase)).max();
        let newest = self.captions.iter().rposition(|own| own.shown.is_some());
        for (at, (caption, own)) in CAPTIONS.iter().zip(&mut self.captions).enumerate() {
            let is_late = caption.expires && Some(at) < newest;
            let is_due = caption.phase <= started && Some(caption.phase) > complete && !is_late;
            if own.shown.is_none() && is_due && (caption.is_shown_by)(&event.kind) {
                own.node = match event.kind {
                    EventKind::TransferStarted { to, .. } => Some(to),
                    _ => event.kind.node(),
                };
                own.nodes |=
                    own.node.and_then(|node| 1_u32.checked_shl(node.0.into())).unwrap_or(0);
                own.shown = (own.nodes.count_ones() >= caption.on_nodes).then_some(event.time);
                own.leaders = self.now;
            }
        }
    }

    /// The captions of all phases up to `started`. Each names the leaders at its own time.
    #[must_use]
    pub fn captions(&self, started: u8) -> Vec<CaptionView> {
        let captions = CAPTIONS.iter().zip(&self.captions).filter(|(c, _)| c.phase <= started);
        captions
            .map(|(caption, own)| {
                let mut leaders: Vec<u16> =
                    own.leaders.into_iter().filter(|node| *node > 0).collect();
                leaders.sort_unstable();
                leaders.dedup();
                caption.view_with(own.shown, own.node, &leaders, self.space)
            })
            .collect()
    }
}
