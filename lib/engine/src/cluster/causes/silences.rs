//! Finds the fault that silenced a node, when a follower campaigns or a leader steps down.
//!
//! The latest fault is often the wrong one: it can be over, harmless, or in another shard. So the search begins with
//! the first message that did not get through, and only a fault that explains the fate of that message counts.

use std::iter::once;
use std::time::Duration;

use super::{Cause, RunLog};
use crate::event::{DropReason, Event, EventKind, Role};
use crate::fault::{Effect, Fault, Health};
use crate::id::{NodeId, ShardId};
use crate::runtime::{Time, nanos};
use crate::traffic::{Endpoint, MessageKind, Traffic};

/// Messages that were sent before a fault keep arriving for about this long.
const LAST_ARRIVALS: Duration = Duration::from_millis(100);

/// An interval in which a node received nothing from a peer in one shard.
#[derive(Clone, Copy)]
struct Silence {
    node: NodeId,
    peer: NodeId,
    shard: ShardId,
    /// The number and the time of the peer's last message.
    heard: (u64, Time),
    /// The number of the event at which the node stopped waiting.
    until: u64,
}

impl RunLog {
    /// Why a node stepped down in the step that begins with `first`. It does so in all its shards at once.
    pub(super) fn step_down(&self, node: NodeId, wanted: ShardId, first: &Event) -> Cause {
        use EventKind as E;
        let in_wanted = self.trace.first_match(first.seq, &mut |event| {
            event.time == first.time
                && matches!(event.kind, E::SteppedDown { node: on, shard, .. } if (on, shard) == (node, wanted))
        });
        let shard = first.kind.shard().filter(|_| in_wanted.is_none()).unwrap_or(wanted);
        if let Some(Event { seq, kind: E::TransferStarted { to, .. }, .. }) =
            self.last_change_of_role(node, shard, first.seq)
        {
            let text = format!("{node} had not completed the transfer of {shard} to {to}");
            return Cause::after(text, Some(seq));
        }
        let text = format!("{node} had lost contact with the quorum of {shard}");
        Cause::after(text, self.fault_of_last_voter(node, shard, first.seq))
    }

    /// The fault that most recently silenced one of a leader's voters.
    fn fault_of_last_voter(&self, node: NodeId, shard: ShardId, until: u64) -> Option<u64> {
        let (mut peers, mut fault) = (Vec::new(), None);
        self.trace.last_match(until, &mut |event| {
            if let EventKind::MessageDelivered {
                kind: MessageKind::Append | MessageKind::Heartbeat,
                reply: true,
                shard: Some(of),
                from: Endpoint::Node(peer),
                to,
                ..
            } = event.kind
                && (of, to) == (shard, Endpoint::Node(node))
                && !peers.contains(&peer)
            {
                peers.push(peer);
                if self.role_at(peer, shard, until) != Some(Role::Learner) {
                    let heard = (event.seq, event.time);
                    fault = self.fault_of(Silence { node, peer, shard, heard, until }, true);
                }
            }
            fault.is_some()
        });
        fault
    }

    /// Why a replica concluded that its shard has no leader.
    pub(super) fn election_timeout(&self, node: NodeId, shard: ShardId, first: &Event) -> Cause {
        use EventKind as E;
        let heard = self.trace.last_match(first.seq, &mut |event| {
            let E::MessageDelivered {
                id,
                kind: MessageKind::Append | MessageKind::Heartbeat | MessageKind::Snapshot,
                reply: false,
                shard: of,
                from: Endpoint::Node(from),
                to,
            } = event.kind
            else {
                return false;
            };
            // The message with which a follower wakes its leader counts as a heartbeat too.
            let is_from_follower = || {
                let sent = self.sending_event(id, event.seq).unwrap_or(event.seq);
                matches!(self.role_at(from, shard, sent), Some(Role::Follower | Role::Learner))
            };
            (of, to) == (Some(shard), Endpoint::Node(node)) && !is_from_follower()
        });
        let changed = self.last_change_of_role(node, shard, first.seq);
        // A candidate ignores late messages from the old leader.
        let is_candidate = changed.as_ref().map(role_after) == Some(Role::Candidate);
        let last = heard.filter(|_| !is_candidate).max(changed.map(|event| event.seq));
        let Some(last) = last.and_then(|seq| self.kept_event(seq)) else {
            return Cause::first(format!("{node} had not heard from a leader of {shard}"));
        };
        let silent = first.time.since(last.time).as_millis();
        let E::MessageDelivered { from: Endpoint::Node(peer), .. } = last.kind else {
            let text = format!("{node} had waited {silent} ms for a leader of {shard}");
            return Cause::after(text, Some(last.seq));
        };
        let silence = Silence { node, peer, shard, heard: (last.seq, last.time), until: first.seq };
        Cause::after(
            format!("{node} had heard nothing from {peer}, the leader of {shard}, for {silent} ms"),
            self.fault_of(silence, false),
        )
    }

    /// The role of a replica before an event, if the trace still shows it.
    fn role_at(&self, node: NodeId, shard: ShardId, before: u64) -> Option<Role> {
        self.last_change_of_role(node, shard, before).as_ref().map(role_after)
    }

    /// The last event that changed a replica's role, or started a transfer of its leadership.
    fn last_change_of_role(&self, node: NodeId, shard: ShardId, before: u64) -> Option<Event> {
        // The trace keeps major events for longer than the others.
        self.trace.last_major(before, &|kind| {
            matches!(kind, EventKind::RoleChanged { .. } | EventKind::TransferStarted { .. })
                && (kind.node(), kind.shard()) == (Some(node), Some(shard))
        })
    }

    /// The fault that started a silence by stopping the peer or a message. `node_leads` says which side sends the
    /// requests.
    fn fault_of(&self, silence: Silence, node_leads: bool) -> Option<u64> {
        use EventKind as E;
        let Silence { node, peer, shard, heard: (heard, heard_at), until } = silence;
        let stopped = self.trace.first_match(0, &mut |event| {
            let stops_peer = match event.kind {
                E::SteppedDown { node, shard: of, .. } => (node, of) == (peer, shard),
                ref kind => {
                    fault_at(peer, kind).is_some_and(|it| !Health::of(once(&it)).can_store())
                }
            };
            stops_peer && event.time + LAST_ARRIVALS >= heard_at && event.seq < until
        });
        let mut on_the_way = None;
        self.trace.first_match(heard, &mut |event| {
            if let E::MessageSent {
                id,
                kind: kind @ (MessageKind::Append | MessageKind::Heartbeat | MessageKind::Snapshot),
                reply,
                shard: Some(of),
                from: Endpoint::Node(from),
                to: Endpoint::Node(to),
                ..
            } = event.kind
                && of == shard
                && ((from, to) == (peer, node) && reply == node_leads
                    || (from, to) == (node, peer) && !reply && node_leads)
            {
                let traffic = Traffic::between(from, to).of_shard(shard).of_kind(kind);
                on_the_way = self.fault_of_message(id, traffic, event, silence);
            }
            on_the_way.is_some() || event.seq >= stopped.unwrap_or(until)
        });
        on_the_way.or(stopped).or_else(|| self.lasting_disk_fault(peer, until))
    }

    /// A node whose disk is stuck or full still sends messages until it has to write.
    fn lasting_disk_fault(&self, node: NodeId, before: u64) -> Option<u64> {
        // The search goes backwards, so it meets the end of a fault first.
        let mut repairs = Vec::new();
        self.last_event(before, |kind| {
            let fault = fault_at(node, kind).filter(|fault| fault.has(Effect::StopsFlushes));
            let lasts = fault.is_some_and(|it| !repairs.iter().any(|end| it.is_ended_by(end)));
            repairs.extend(Fault::is_repair(kind).then(|| kind.clone()));
            lasts
        })
    }

    /// The fault that kept a message from arriving during a silence.
    fn fault_of_message(
        &self,
        id: u64,
        own: Traffic,
        sent: &Event,
        Silence { heard: (_, heard_at), until, .. }: Silence,
    ) -> Option<u64> {
        use EventKind as E;
        let end = self.trace.first_match(sent.seq, &mut |event| {
            matches!(event.kind, E::MessageDelivered { id: of, .. } | E::MessageDropped { id: of, .. } if of == id)
        });
        let end = end.filter(|at| *at < until).and_then(|at| self.kept_event(at));
        let reason = match end.as_ref().map(|end| &end.kind) {
            Some(E::MessageDropped { reason: DropReason::TooLate, .. }) | None => None,
            Some(E::MessageDropped { reason, .. }) => Some(*reason),
            Some(_) => return None,
        };
        let is_on_link = |from, to| (from, to) == (own.from, own.to);
        self.trace.last_match(end.map_or(until, |end| end.seq + 1), &mut |event| {
            // The previous message got through, so any fault that delays this one began between the two.
            let is_new =
                event.time + LAST_ARRIVALS >= heard_at && event.time <= sent.time + LAST_ARRIVALS;
            match (reason, &event.kind) {
                (Some(DropReason::LinkCut), E::LinkCut { traffic }) => traffic.includes(&own),
                (Some(DropReason::Lost), E::LinkSpoiled { from, to, .. }) => is_on_link(*from, *to),
                (Some(DropReason::Taken), E::MessageDropped { id: of, .. })
                | (None, E::MessageDelayed { id: of, .. }) => *of == id,
                (Some(DropReason::NobodyThere), E::NodeCrashed { node, .. }) => *node == own.to,
                (None, E::LinkHeld { traffic }) => is_new && traffic.includes(&own),
                (None, E::LinkSlowed { from, to, by_ns }) => {
                    is_new && is_on_link(*from, *to) && *by_ns >= nanos(LAST_ARRIVALS)
                }
                // A message waits for a node that has stopped, but still exists.
                (None, kind) => fault_at(own.to, kind).is_some_and(|fault| {
                    is_new && fault.has(Effect::StopsTasks) && !fault.has(Effect::EndsProcess)
                }),
                _ => false,
            }
        })
    }
}

/// The role of a replica after a role change, or after the start of a leader transfer.
fn role_after(change: &Event) -> Role {
    match change.kind {
        EventKind::RoleChanged { role, .. } => role,
        _ => Role::Leader,
    }
}

/// The fault of this node that an event begins.
fn fault_at(node: NodeId, event: &EventKind) -> Option<Fault> {
    Fault::of(event).filter(|fault| fault.node() == Some(node))
}
