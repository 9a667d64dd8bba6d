//! Finds where the work began that a message carries.
//!
//! Under load, each append follows the answer to the one before, and carries the entries of several senders. So the
//! chain of messages alone would lead from a split to the write of some client. Instead, the search jumps to the
//! proposal of the split, the order of placement, the client's request, or the campaign for a higher term.

use super::{RunLog, StepStart};
use crate::event::{Event, EventKind, Origin, Role};
use crate::id::{ClientId, NodeId, ShardId};
use crate::traffic::{Endpoint, MessageKind};

impl RunLog {
    /// The event that started the work to which `effect` belongs. `first` began the step of `effect`.
    pub(super) fn origin(&self, effect: &Event, first: &Event) -> Option<u64> {
        use EventKind as E;
        if matches!(first.kind, E::MessageDelivered { from: Endpoint::Placement, reply: false, .. })
        {
            // A node's immediate reaction to an order is caused by that order.
            return Some(first.seq);
        }
        if let Some(order) = self.order_for(effect) {
            return Some(order);
        }
        match &effect.kind {
            E::RoleChanged { role: Role::Follower | Role::Learner, .. } => {
                self.campaign_for(effect)
            }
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
            E::MessageSent { kind: MessageKind::Vote, reply: true, .. } => {
                self.answered_request(effect)
            }
            E::StaleRefused { node, shard, epoch, current, .. } => {
                let here = (Some(*node), Some(*shard));
                let is_change = |kind: &E| {
                    let keeps_version = matches!(kind, E::MembershipApplied { .. });
                    changes_shard(kind)
                        && keeps_version == (epoch.version == current.version)
                        && (kind.node(), kind.shard()) == here
                };
                self.origin_of_entry(&self.kept_event(self.last_event(effect.seq, is_change)?)?)
            }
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
            E::MembershipApplied { .. } => self.order_for(effect),
            _ => None,
        }
    }

    /// The origin of the last change to `shard` that this step applied. All that follows from a split, such as the
    /// election in the new shard, begins in such a step.
    pub(super) fn origin_of_step(&self, start: StepStart, shard: ShardId) -> Option<u64> {
        let events = start.event..self.starts.next_event_after(start).unwrap_or(u64::MAX);
        let is_change = |kind: &EventKind| changes_shard(kind) && concerns(kind, shard);
        let last_in_step = |is_it: &dyn Fn(&EventKind) -> bool| {
            self.last_event(events.end, is_it).filter(|at| events.contains(at))
        };
        let Some(change) = last_in_step(&is_change) else {
            // If an empty replica of the new shard is still writing, the split replaces it in a later step.
            let born = last_in_step(
                &|kind| matches!(*kind, EventKind::ReplicaStarted { shard: of, origin: Origin::Split, .. } if of == shard),
            )?;
            let here = self.kept_event(born)?.kind.node();
            return self.last_event(born, |kind| {
                matches!(kind, EventKind::SplitApplied { node, child, .. } if (Some(*node), child.shard) == (here, shard))
            });
        };
        // A replica that is loaded from its disk applies its old entries again.
        let is_load = |kind: &EventKind| {
            use EventKind as E;
            matches!(kind, E::NodeStarted { .. } | E::ReplicaWoke { .. } | E::SteppedDown { .. })
        };
        if self.last_event(change, is_load).is_some_and(|at| events.contains(&at)) {
            return None;
        }
        self.origin_of_entry(&self.kept_event(change)?)
    }

    /// The origin of work that waited for a timer of its node. The step with the event `created` created the timer, and
    /// the step with the event `fired` fired it. All shards of a node share its disk, so the timer may belong to
    /// another shard. The origin is then the node's last major event or internal message for `shard`.
    pub(super) fn work_of_shard(
        &self,
        created: u64,
        fired: &Event,
        shard: Option<ShardId>,
    ) -> Option<u64> {
        let (Some(shard), Some(node)) = (shard, fired.kind.node()) else { return Some(created) };
        let is_own = self.kept_event(created)?.kind.shard().is_none_or(|of| of == shard);
        let start = self.starts.with_event(created)?;
        if is_own || self.origin_of_step(start, shard).is_some() {
            return Some(created);
        }
        self.last_input(node, shard, fired.seq)
    }

    /// The node's last major event or internal message for `shard`.
    pub(super) fn last_input(&self, node: NodeId, shard: ShardId, before: u64) -> Option<u64> {
        self.last_event(before, |kind| {
            let is_input = kind.is_major()
                || matches!(
                    kind,
                    EventKind::MessageDelivered {
                        from: Endpoint::Node(_) | Endpoint::Placement,
                        ..
                    }
                );
            is_input && kind.node() == Some(node) && concerns(kind, shard)
        })
    }

    /// The campaign for the term that a replica adopts with `effect`, unless the replica has seen that term before.
    fn campaign_for(&self, effect: &Event) -> Option<u64> {
        use EventKind as E;
        let E::RoleChanged { node, shard, term, .. } = effect.kind else { return None };
        let last = self.last_event(effect.seq, |kind| match *kind {
            E::RoleChanged { node: on, shard: of, role, term: new, .. } => {
                (of, new) == (shard, term) && (role == Role::Candidate || on == node)
            }
            _ => false,
        });
        let is_campaign =
            |event: &Event| matches!(event.kind, E::RoleChanged { role: Role::Candidate, .. });
        let last = self.kept_event(last?).filter(is_campaign)?.seq;
        let rival = self.last_event(last, |kind| {
            matches!(*kind, E::RoleChanged { shard: of, role: Role::Candidate, term: new, .. } if (of, new) == (shard, term))
        });
        // With two candidates, only the messages show whom the replica follows.
        rival.is_none().then_some(last)
    }

    /// The first message that told a follower the term of this campaign, if it came from the candidate.
    pub(super) fn news_of_campaign(&self, effect: &Event, campaign: u64) -> Option<u64> {
        use EventKind as E;
        let E::RoleChanged { node, shard, .. } = effect.kind else { return None };
        let E::RoleChanged { node: candidate, .. } = self.kept_event(campaign)?.kind else {
            return None;
        };
        let wanted = (Endpoint::Node(candidate), Endpoint::Node(node), Some(shard));
        let first = self.trace.first_match(campaign, &mut |event| {
            matches!(event.kind, E::MessageDelivered { reply: false, from, to, shard, .. } if (from, to, shard) == wanted)
        });
        first.filter(|at| *at < effect.seq)
    }

    /// The arrival of the leader transfer that made a replica campaign. The replica first waits for the leader's last
    /// entries.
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

    /// The arrival of the request that `reply` answers: the last one of its kind and shard from that sender.
    pub(super) fn answered_request(&self, reply: &Event) -> Option<u64> {
        use EventKind as E;
        let E::MessageSent { kind, reply: true, shard, from, to, .. } = reply.kind else {
            return None;
        };
        let request = (kind, shard, to, from);
        self.last_event(reply.seq, |kind| {
            matches!(*kind, E::MessageDelivered { kind, reply: false, shard, from, to, .. } if (kind, shard, from, to) == request)
        })
    }

    /// The arrival of a client's last request, at any node.
    fn last_request(&self, client: ClientId, before: u64) -> Option<u64> {
        self.last_event(before, |kind| {
            matches!(*kind, EventKind::MessageDelivered { from, reply: false, .. } if from == Endpoint::Client(client))
        })
    }

    /// The proposal of the merge's step that `effect` applies. A replica that lags applies it after later steps were
    /// proposed, so the search begins where the entry was first applied.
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
        let applied = self.trace.first_match(0, &mut |event| entry(&event.kind) == Some(own))?;
        self.last_event(
            applied,
            |kind| matches!(*kind, E::MergeProposed { shard, .. } if shard == own.0),
        )
    }

    /// The origin of the entry that a leader sends with the event `sent`. This is taken to be the next entry that it
    /// applies.
    fn appended(&self, shard: ShardId, node: NodeId, sent: u64) -> Option<u64> {
        let applied = self.trace.first_match(sent, &mut |Event { kind, .. }| {
            let is_entry = matches!(kind, EventKind::WriteApplied { .. }) || changes_shard(kind);
            is_entry && (kind.node(), kind.shard()) == (Some(node), Some(shard))
        });
        self.origin_of_entry(&self.kept_event(applied?)?).filter(|began| *began < sent)
    }

    /// The client request that has waited longest for this node's reply.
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

/// Whether an event is about this shard, also as the child of a split or as a part of a merge.
fn concerns(kind: &EventKind, shard: ShardId) -> bool {
    match kind {
        EventKind::SplitApplied { child, .. } if child.shard == shard => true,
        EventKind::MergeApplied { absorbed, .. } if absorbed.shard == shard => true,
        kind => kind.shard() == Some(shard),
    }
}
