//! Chooses the targets of commands. Some bugs need several faults at the same place, which is rare if faults are spread
//! over the cluster. So in half of the runs, most commands target one node and one shard.

use shardscope_sim::view::{MessageView, View};
use shardscope_sim::{MessageKind, NodeId, Options, ShardId, Traffic};

use super::rng::SwarmRng;

/// The node and the shard that most commands of a run target, if the run has such a focus.
pub(super) type Focus = Option<(NodeId, ShardId)>;

/// Draws the focus of a run.
pub(super) fn draw_focus(rng: &mut SwarmRng, options: &Options) -> Focus {
    let node = rng.below(options.nodes.into());
    let shard = rng.below(options.initial_shards.into());
    let node = NodeId(1 + u16::try_from(node).unwrap_or_default());
    rng.chance(1, 2).then_some((node, ShardId(1 + shard)))
}

/// Draws targets from the current state of a run.
pub(super) struct Targets<'a> {
    pub(super) rng: &'a mut SwarmRng,
    pub(super) view: &'a View,
    pub(super) focus: Focus,
}

impl Targets<'_> {
    /// Returns the focus with a probability of 3 in 4.
    fn target_in_focus(&mut self) -> Focus {
        self.focus.filter(|_| self.rng.chance(3, 4))
    }

    pub(super) fn node(&mut self) -> NodeId {
        let any = self.rng.choose(&nodes(self.view));
        self.target_in_focus().map_or(any, |(node, _)| node)
    }

    /// All nodes in random order. The first one may be the focus.
    pub(super) fn nodes(&mut self) -> Vec<NodeId> {
        let mut all = nodes(self.view);
        self.rng.shuffle(&mut all);
        let first = self.node();
        all.sort_by_key(|node| *node != first);
        all
    }

    /// Any shard; the first one if none is known yet.
    pub(super) fn shard(&mut self) -> ShardId {
        let shards = &self.view.shards;
        let any = if shards.is_empty() { 1 } else { self.rng.choose(shards).id };
        self.target_in_focus().map_or(ShardId(any), |(_, shard)| shard)
    }

    /// An existing replica.
    pub(super) fn replica(&mut self) -> Option<(NodeId, ShardId)> {
        let all: Vec<_> =
            self.view.replicas.iter().map(|r| (NodeId(r.node), ShardId(r.shard))).collect();
        let any = (!all.is_empty()).then(|| self.rng.choose(&all))?;
        Some(self.target_in_focus().filter(|focus| all.contains(focus)).unwrap_or(any))
    }

    /// A shard that has a leader, and the node of that leader.
    pub(super) fn leader(&mut self) -> Focus {
        let led = self.view.shards.iter().filter_map(|s| Some((NodeId(s.leader?), ShardId(s.id))));
        let led: Vec<_> = led.collect();
        (!led.is_empty()).then(|| self.rng.choose(&led))
    }

    /// The two ends of a link, in either direction.
    pub(super) fn link(&mut self) -> (NodeId, NodeId) {
        let ends = self.nodes();
        if self.rng.chance(1, 2) { (ends[0], ends[1]) } else { (ends[1], ends[0]) }
    }

    /// A message in flight.
    pub(super) fn message(&mut self) -> Option<u64> {
        Some(self.message_of(|_| true)?.id)
    }

    /// All messages in flight with the same kind and receiver as a random one, so that a whole queue can be delayed.
    pub(super) fn queue(&mut self) -> Vec<u64> {
        let Some(one) = self.message_of(|_| true).cloned() else { return Vec::new() };
        let same = |m: &&MessageView| (m.kind, &m.to) == (one.kind, &one.to);
        self.view.messages.iter().filter(same).map(|m| m.id).collect()
    }

    /// The traffic that a random message between two nodes belongs to.
    pub(super) fn traffic(&mut self) -> Option<Traffic> {
        let all = nodes(self.view);
        let named = |name: &str| all.iter().copied().find(|node| node.to_string() == name);
        let ends = |m: &MessageView| Some((named(&m.from)?, named(&m.to)?));
        let message = self.message_of(|m| ends(m).is_some())?;
        let (from, to) = ends(message)?;
        let (shard, kind) = (message.shard.map(ShardId), Some(message.kind));
        Some(Traffic { from, to, shard, kind })
    }

    /// A message that matches `filter`. Each kind is equally likely, so that rare kinds are chosen too.
    fn message_of(&mut self, filter: impl Fn(&MessageView) -> bool) -> Option<&MessageView> {
        let mut messages: Vec<_> = self.view.messages.iter().filter(|m| filter(m)).collect();
        if let Some((node, _)) = self.target_in_focus() {
            let name = node.to_string();
            let own = messages.iter().copied().filter(|m| m.from == name || m.to == name);
            let own: Vec<_> = own.collect();
            messages = if own.is_empty() { messages } else { own };
        }
        let mut kinds: Vec<MessageKind> = messages.iter().map(|m| m.kind).collect();
        kinds.sort_unstable();
        kinds.dedup();
        let kind = (!kinds.is_empty()).then(|| self.rng.choose(&kinds))?;
        messages.retain(|m| m.kind == kind);
        Some(self.rng.choose(&messages))
    }
}

pub(super) fn nodes(view: &View) -> Vec<NodeId> {
    view.nodes.iter().map(|n| NodeId(n.id)).collect()
}
