//! Finds where something began that a message only completes.
//!
//! Under load, each append follows the answer to the one before, and carries the entries of several senders. So the
//! chain of messages alone would lead from a split to the write of some client. Instead, the chain goes on with the
//! proposal of the split, the order of placement, the client's request, or the campaign for a higher term.

use super::{RunLog, StepStart, Trigger};
use crate::command::Command;
use crate::event::{Event, EventKind, Role};
use crate::id::{ClientId, NodeId, ShardId};
use crate::traffic::{Endpoint, MessageKind};

impl RunLog {
    /// The event that began what `effect` only completes. `first` began the step of `effect`.
    pub(super) fn origin(&self, effect: &Event, first: &Event) -> Option<u64> {
        use EventKind as E;
        if matches!(first.kind, E::MessageDelivered { from: Endpoint::Placement, reply: false, .. })
        {
            // What a node does at once when it gets an order comes from that order.
            return Some(first.seq);
        }
        match &effect.kind {
            E::RoleChanged { shard, .. } if self.changes_learner(effect) => {
                self.last_order(*shard, effect.seq)
            }
            E::RoleChanged { shard, role: Role::Follower | Role::Learner, term, .. } => self
                .last_event(effect.seq, |kind| match kind {
                    E::RoleChanged { shard: of, role: Role::Candidate, term: new, .. } => {
                        (of, new) == (shard, term)
                    }
                    _ => false,
                }),
            E::RoleChanged { node, shard, role: Role::Candidate, .. }
            | E::MessageSent {
                kind: MessageKind::Vote,
                reply: false,
                shard: Some(shard),
                from: Endpoint::Node(node),
                ..
            } => self.offered_leadership(*node, *shard, first.seq),
            E::MessageSent { kind: MessageKind::Transfer, reply: false, shard, .. } => self
                .last_event(effect.seq, |kind| {
                    matches!(kind, E::TransferStarted { .. }) && kind.shard() == *shard
                }),
            E::MessageSent { kind: MessageKind::Vote, reply: true, shard, from, to, .. } => {
                let request = (MessageKind::Vote, *shard, *to, *from);
                self.last_event(effect.seq, |kind| {
                    matches!(*kind, E::MessageDelivered { kind, reply: false, shard, from, to, .. } if (kind, shard, from, to) == request)
                })
            }
            E::StaleRefused { node, shard, .. } => {
                let here = (Some(*node), Some(*shard));
                let is_change =
                    |kind: &E| changes_shard(kind) && (kind.node(), kind.shard()) == here;
                self.origin_of_entry(&self.kept_event(self.last_event(effect.seq, is_change)?)?)
            }
            E::SplitProposed { node, shard, .. }
            | E::SplitDropped { node, shard }
            | E::TransferStarted { node, shard, .. }
            | E::MergeProposed { node, shard, .. }
            | E::MergeDropped { node, shard }
            | E::MessageSent {
                reply: true,
                shard: Some(shard),
                from: Endpoint::Node(node),
                to: Endpoint::Placement,
                ..
            } => self.open_order(*node, *shard, effect.seq),
            E::PlacementStep { shard, .. } => self.command_for(*shard, effect.seq),
            E::MessageSent { reply: true, to: Endpoint::Client(client), .. } => {
                self.last_request(*client, effect.seq)
            }
            E::MessageSent {
                kind: MessageKind::Append,
                reply: false,
                shard: Some(shard),
                from: Endpoint::Node(node),
                ..
            } => self.appended(*shard, *node, effect.seq),
            _ => self.origin_of_entry(effect),
        }
    }

    /// The origin of the entry that `effect` applies.
    fn origin_of_entry(&self, effect: &Event) -> Option<u64> {
        use EventKind as E;
        match &effect.kind {
            E::WriteApplied { client, .. } => self.last_request(*client, effect.seq),
            E::SplitApplied { parent, child, .. } => {
                self.last_event(effect.seq, |kind| match kind {
                    E::SplitProposed { shard, child: new, .. } => {
                        (*shard, *new) == (parent.shard, child.shard)
                    }
                    _ => false,
                })
            }
            E::ShardFrozen { .. }
            | E::MergeApplied { .. }
            | E::ShardFenced { .. }
            | E::ShardThawed { .. } => self.merge_proposal(effect),
            E::MembershipApplied { descriptor, .. } => {
                self.last_order(descriptor.shard, effect.seq)
            }
            _ => None,
        }
    }

    /// The origin of the last change to a shard that this step applied. All that follows from a split, such as the
    /// election in the new shard, begins in such a step.
    pub(super) fn origin_of_step(&self, start: StepStart) -> Option<u64> {
        let events = start.event..self.starts.next_event_after(start).unwrap_or(u64::MAX);
        let mut change = None;
        self.trace.for_each_since(start.event.saturating_sub(1), |event| {
            if events.contains(&event.seq) && changes_shard(&event.kind) {
                change = Some(event.clone());
            }
        });
        self.origin_of_entry(&change?)
    }

    /// Whether a replica becomes a learner or stops being one. That comes from a change of members, not from an election.
    fn changes_learner(&self, effect: &Event) -> bool {
        let learner = |kind: &EventKind| match *kind {
            EventKind::RoleChanged { shard, replica, role, .. } => {
                Some(((shard, replica), role == Role::Learner))
            }
            _ => None,
        };
        let Some((own, is_learner)) = learner(&effect.kind) else { return false };
        let before =
            self.last_event(effect.seq, |kind| learner(kind).is_some_and(|(of, _)| of == own));
        let before = before.and_then(|seq| learner(&self.kept_event(seq)?.kind));
        is_learner != before.is_some_and(|(_, was_learner)| was_learner)
    }

    /// The last step that placement has ordered for this shard.
    fn last_order(&self, shard: ShardId, before: u64) -> Option<u64> {
        self.last_event(
            before,
            |kind| matches!(*kind, EventKind::PlacementStep { shard: of, .. } if of == shard),
        )
    }

    /// The leader that starts a transfer with `effect`, if nobody has ordered that. No event shows why it does.
    pub(super) fn hands_over_by_itself(&self, effect: &Event, first: &Event) -> Option<NodeId> {
        let EventKind::TransferStarted { node, shard, .. } = effect.kind else { return None };
        let follows_message = matches!(first.kind, EventKind::MessageDelivered { .. });
        (follows_message && self.open_order(node, shard, effect.seq).is_none()).then_some(node)
    }

    /// The arrival of placement's last order about this shard, unless the node has answered it.
    fn open_order(&self, node: NodeId, shard: ShardId, before: u64) -> Option<u64> {
        use EventKind as E;
        let order = (Endpoint::Placement, Endpoint::Node(node), Some(shard));
        let arrived = self.last_event(before, |kind| {
            matches!(*kind, E::MessageDelivered { reply: false, from, to, shard, .. } if (from, to, shard) == order)
        });
        let answered = self.last_event(before, |kind| {
            matches!(*kind, E::MessageSent { reply: true, from, to, shard, .. } if (to, from, shard) == order)
        });
        arrived.filter(|_| arrived > answered)
    }

    /// The arrival of the transfer that a replica follows when it campaigns. It first waits for the leader's last entries.
    fn offered_leadership(&self, node: NodeId, shard: ShardId, before: u64) -> Option<u64> {
        use EventKind as E;
        use MessageKind::{PreVote, Transfer};
        let here = (Endpoint::Node(node), Some(shard));
        let offered = self.last_event(before, |kind| {
            matches!(*kind, E::MessageDelivered { kind: Transfer, reply: false, to, shard, .. } if (to, shard) == here)
        });
        let ended = self.last_event(before, |kind| match *kind {
            E::RoleChanged { node: on, shard: of, .. } => (on, of) == (node, shard),
            E::MessageSent { kind: PreVote, reply: false, from, shard, .. } => {
                (from, shard) == here
            }
            _ => false,
        });
        offered.filter(|_| offered > ended)
    }

    /// The arrival of a client's last request.
    fn last_request(&self, client: ClientId, before: u64) -> Option<u64> {
        self.last_event(before, |kind| {
            matches!(*kind, EventKind::MessageDelivered { from, reply: false, .. } if from == Endpoint::Client(client))
        })
    }

    /// The proposal of the merge's step that `effect` applies. A replica that lags applies it after later steps were proposed, so
    /// the search begins where the entry was first applied.
    fn merge_proposal(&self, effect: &Event) -> Option<u64> {
        use EventKind as E;
        let entry = |kind: &EventKind| match *kind {
            E::ShardFrozen { index, .. }
            | E::MergeApplied { index, .. }
            | E::ShardFenced { index, .. }
            | E::ShardThawed { index, .. } => Some((kind.shard()?, index)),
            _ => None,
        };
        let own = entry(&effect.kind)?;
        let (mut proposed, mut found) = (None, None);
        self.trace.for_each_since(0, |event| match event.kind {
            E::MergeProposed { shard, .. } if shard == own.0 => proposed = Some(event.seq),
            _ if entry(&event.kind) == Some(own) => _ = found.get_or_insert(proposed),
            _ => {}
        });
        found?
    }

    /// The origin of the entry that a leader sends with event `sent`: of the one that it applies next.
    fn appended(&self, shard: ShardId, node: NodeId, sent: u64) -> Option<u64> {
        let mut applied = None;
        self.trace.for_each_since(sent, |event| {
            let is_entry =
                matches!(event.kind, EventKind::WriteApplied { .. }) || changes_shard(&event.kind);
            let is_here = (event.kind.node(), event.kind.shard()) == (Some(node), Some(shard));
            if applied.is_none() && is_entry && is_here {
                applied = Some(event.clone());
            }
        });
        self.origin_of_entry(&applied?).filter(|began| *began < sent)
    }

    /// The client's request that has waited longest for an answer of this node.
    pub(super) fn oldest_request(&self, node: NodeId, before: u64) -> Option<u64> {
        let mut waiting: Vec<(Endpoint, u64)> = Vec::new();
        self.trace.for_each_since(0, |event| match event.kind {
            EventKind::MessageDelivered {
                reply: false,
                from: from @ Endpoint::Client(_),
                to,
                ..
            } if event.seq < before && to == Endpoint::Node(node) => {
                waiting.retain(|(client, _)| *client != from);
                waiting.push((from, event.seq));
            }
            EventKind::MessageSent { reply: true, from, to, .. }
                if event.seq < before && from == Endpoint::Node(node) =>
            {
                waiting.retain(|(client, _)| *client != to);
            }
            _ => {}
        });
        waiting.first().map(|(_, seq)| *seq)
    }

    /// The command that changed the layout of a shard, unless placement has carried it out before.
    fn command_for(&self, shard: ShardId, before: u64) -> Option<u64> {
        let is_about = |command: &Command| match command {
            Command::NextPhase | Command::Phase { .. } => true,
            Command::Split { shard: of, .. }
            | Command::Move { shard: of, .. }
            | Command::TransferLeader { shard: of, .. } => *of == shard,
            Command::Merge { shard: of, with } => [*of, *with].contains(&shard),
            _ => false,
        };
        let reached = self.last_event(before, |kind| match *kind {
            EventKind::PlacementReached { shard: of } => of == shard,
            EventKind::MergeCompleted { left, right }
            | EventKind::MergeCancelled { left, right, .. } => [left, right].contains(&shard),
            _ => false,
        });
        let command = self.starts.0.iter().rev().find(|start| match start.trigger {
            Trigger::Command(index) => {
                let command = self.commands.get(index);
                start.event < before && command.is_some_and(|timed| is_about(&timed.command))
            }
            _ => false,
        });
        let event = command.filter(|start| start.has_events)?.event;
        Some(event).filter(|at| reached.is_none_or(|reached| reached < *at))
    }
}

/// Whether a replica applied an entry that changes the range, the members or the version of its shard.
fn changes_shard(kind: &EventKind) -> bool {
    use EventKind as E;
    matches!(
        kind,
        E::SplitApplied { .. }
            | E::ShardFrozen { .. }
            | E::MergeApplied { .. }
            | E::ShardFenced { .. }
            | E::ShardThawed { .. }
            | E::MembershipApplied { .. }
    )
}
