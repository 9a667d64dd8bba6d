//! Turns recorded requests and their answers into messages that are sent, delivered or lost.

use openraft_recorder::Content;
use shardscope_engine::view::MessageView;
use shardscope_runtime::event::{DropReason, EventKind, Role};
use shardscope_runtime::traffic::{Endpoint, MessageKind};

use super::{Cluster, GROUP};
use crate::timeline::{Fact, Flight};

/// A reply that was sent later than this after its request had arrived is a step of its own.
const AT_ONCE_NS: u64 = 5_000_000;
/// A vote that arrives at most this long before an election is won has decided it.
const DECIDED_WITHIN_NS: u64 = 50_000_000;

/// When a request has arrived: its effect was recorded, or its answer came back.
pub(crate) fn arrival(flight: &Flight) -> Option<u64> {
    let done = flight.done_in_time().map(|at| at.max(flight.sent));
    done.or(flight.answered().map(|ended| flight.sent.midpoint(ended)))
}

/// When a request was answered, if that was long after its arrival.
pub(crate) fn late_answer(flight: &Flight) -> Option<u64> {
    let at = flight.answered()?.saturating_sub(AT_ONCE_NS / 10);
    (at > arrival(flight)? + AT_ONCE_NS).then_some(at)
}

impl Cluster<'_> {
    fn endpoints(flight: &Flight, is_reply: bool) -> (Endpoint, Endpoint) {
        let (from, to) = (Endpoint::Node(flight.from), Endpoint::Node(flight.to));
        if is_reply { (to, from) } else { (from, to) }
    }

    pub(super) fn send(&mut self, i: usize, reply: bool, at: u64) {
        let flight = &self.timeline.flights[i];
        let (from, to) = Self::endpoints(flight, reply);
        let (id, kind, shard) = (number(i, reply), flight.kind, Some(GROUP));
        let due = if reply { flight.ended.map(|(at, _)| at) } else { arrival(flight) };
        let (before, last) = flight.entries;
        let summary = match kind {
            MessageKind::Append if !reply => format!("entries {}..{last}", before + 1),
            _ => String::new(),
        };
        // The page finds the nodes by their numbers, not by their names.
        let (sender, receiver) =
            if reply { (flight.to, flight.from) } else { (flight.from, flight.to) };
        let view = MessageView {
            id,
            kind,
            reply,
            ok: flight.is_granted(),
            shard: Some(GROUP.0),
            from: format!("n{}", sender.0),
            to: format!("n{}", receiver.0),
            sent_ns: at,
            due_ns: due.or(flight.ended.map(|(at, _)| at)),
            bytes: 0,
            summary,
        };
        self.in_flight.insert(id, view);
        self.trace.record(EventKind::MessageSent { id, kind, reply, shard, from, to, bytes: 0 });
    }

    pub(super) fn deliver(&mut self, i: usize, reply: bool) {
        let flight = &self.timeline.flights[i];
        let (from, to) = Self::endpoints(flight, reply);
        let (id, kind, shard) = (number(i, reply), flight.kind, Some(GROUP));
        self.in_flight.remove(&id);
        self.trace.record(EventKind::MessageDelivered { id, kind, reply, shard, from, to });
    }

    /// The sender has its answer, or has stopped waiting for it.
    pub(super) fn end(&mut self, at: u64, i: usize) {
        let flight = &self.timeline.flights[i];
        if flight.answered().is_none() {
            let id = number(i, false);
            if self.in_flight.remove(&id).is_some() {
                let reason = DropReason::Lost;
                self.trace.record(EventKind::MessageDropped { id, reason });
            }
            return;
        }
        self.deliver(i, true);
        let is_done = flight.is_granted();
        if flight.kind == MessageKind::Vote && is_done {
            self.record_election(at, flight);
        }
        let (_, last) = flight.entries;
        if let Some(node) = self.node(flight.from)
            && is_done
            && matches!(flight.kind, MessageKind::Append | MessageKind::Snapshot)
        {
            let matched = node.matched.entry(flight.to).or_default();
            *matched = last.max(*matched);
        }
    }

    /// Records the election of a leader in the step of the vote that decided it.
    fn record_election(&mut self, at: u64, vote: &Flight) {
        let is_won = |fact: &Fact<'_>| {
            fact.peer == Some(vote.from)
                && fact.content == Content::Vote { term: vote.term, is_elected: true }
        };
        if self.timeline.between(vote.from, at, at + DECIDED_WITHIN_NS).any(is_won) {
            self.set_role(vote.from, Role::Leader, vote.term);
        }
    }
}

/// The id of a request, or of its answer.
fn number(flight: usize, reply: bool) -> u64 {
    2 * flight as u64 + 1 + u64::from(reply)
}
