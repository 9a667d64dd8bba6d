//! T12, a follower that answers gets its entries: if an append is lost, and the follower answers heartbeats, the leader
//! sends entries again within two heartbeat intervals and 200 ms (etcd: `MsgHeartbeatResp` resumes a paused follower).
//!
//! The reply to a heartbeat is of the same kind as that to an append. A follower with a slow disk may still be storing an
//! earlier append, so the count begins again with each reply that comes too late. A leader whose apply loop is stuck
//! is not checked, because it cannot read the snapshot that the follower may need.

use std::time::Duration;

use litemap::LiteMap;

use super::disks::Disks;
use super::{Property, PropertyInfo, Topic};
use crate::fault::{ActiveFaults, Effect};
use crate::options::Options;
use shardscope_core::event::{DropReason, Event, EventKind};
use shardscope_core::id::{NodeId, ShardId};
use shardscope_core::probe::Fact;
use shardscope_core::runtime::Time;
use shardscope_core::traffic::{Endpoint, MessageKind};

/// The number of answered heartbeats without entries that is always allowed. The first may have left before the append.
const HEARTBEATS_MAX: u32 = 3;
/// Longer than OpenRaft's pause after many failed appends.
const BACKOFF: Duration = Duration::from_millis(200);

/// A shard, its leader and a follower.
type Stream = (ShardId, NodeId, NodeId);

/// The checker for `T12`.
pub(crate) struct LostAppendRepeated {
    heartbeat: Duration,
    /// The last append to each follower, until it arrives.
    appends: LiteMap<Stream, Append>,
    faults: ActiveFaults,
}

struct Append {
    id: u64,
    is_lost: bool,
    /// Whether a heartbeat has reached the follower's replica since the last reply. A node without it only refuses.
    is_reached: bool,
    /// The number of heartbeats that have been answered since its loss, and the times of the first and the last.
    heartbeats: u32,
    first_at: Time,
    last_at: Time,
}

impl LostAppendRepeated {
    pub(crate) fn new(options: &Options) -> Self {
        let heartbeat = Duration::from_millis(options.heartbeat_ms);
        Self { heartbeat, appends: LiteMap::new(), faults: ActiveFaults::default() }
    }

    fn check_reply(&mut self, stream: Stream, now: Time) -> Result<(), String> {
        let Some(append) = self.appends.get_mut(&stream).filter(|it| it.is_lost) else {
            return Ok(());
        };
        let is_stuck = self.faults.replica_health(stream.1, stream.0).has(Effect::StopsApply);
        if !std::mem::take(&mut append.is_reached) || is_stuck {
            return Ok(());
        } else if append.heartbeats == 0 {
            append.first_at = now;
        } else if now.since(append.last_at) < self.heartbeat / 2 {
            // Reads send heartbeats too, and a link can deliver many at once.
            return Ok(());
        }
        (append.heartbeats, append.last_at) = (append.heartbeats + 1, now);
        if append.heartbeats <= HEARTBEATS_MAX
            || now.since(append.first_at) <= self.heartbeat * 2 + BACKOFF
        {
            return Ok(());
        }
        self.appends.remove(&stream);
        let (shard, leader, follower) = stream;
        Err(format!(
            "{follower} keeps answering the heartbeats of {shard}, but {leader} does not send it the lost entries again"
        ))
    }
}

impl Property for LostAppendRepeated {
    fn info(&self) -> PropertyInfo {
        PropertyInfo {
            id: "T12",
            name: "a follower that answers gets its entries",
            topics: &[
                Topic::MessageSent,
                Topic::MessageDelivered,
                Topic::MessageRouted,
                Topic::OtherEvent,
            ],
        }
    }

    fn check_event(&mut self, event: &Event, compared: &mut u64) -> Result<(), String> {
        use Endpoint::Node;
        use EventKind as E;
        use MessageKind::{Append as Entries, Snapshot};
        match event.kind {
            E::MessageSent {
                id,
                kind: kind @ (Entries | Snapshot),
                reply: false,
                shard: Some(shard),
                from: Node(from),
                to: Node(to),
                ..
            } => {
                let append = Append {
                    id,
                    is_lost: false,
                    is_reached: false,
                    heartbeats: 0,
                    first_at: event.time,
                    last_at: event.time,
                };
                let before = match kind {
                    Entries => self.appends.insert((shard, from, to), append),
                    _ => self.appends.remove(&(shard, from, to)),
                };
                *compared += u64::from(before.is_some_and(|it| it.heartbeats > 0));
            }
            E::MessageDelivered {
                kind: Entries,
                reply,
                shard: Some(shard),
                from: Node(from),
                to: Node(to),
                ..
            } => {
                if reply {
                    return self.check_reply((shard, to, from), event.time);
                }
                self.appends.remove(&(shard, from, to));
            }
            E::MessageDropped { id, reason } => {
                for (_, append) in self.appends.iter_mut() {
                    append.is_lost |= append.id == id;
                    if reason == DropReason::TooLate {
                        append.heartbeats = 0;
                    }
                }
            }
            // The leader of another term, or of a new replica, has not sent that append.
            E::RoleChanged { node, shard, .. } | E::ReplicaStarted { node, shard, .. } => {
                self.appends.retain(|stream, _| (stream.0, stream.1) != (shard, node));
            }
            _ => {}
        }
        self.faults.note(event);
        Ok(())
    }

    fn check_fact(&mut self, fact: &Fact, _: &Disks, _: &mut u64) -> Result<(), String> {
        if let Fact::MessageRouted { address, .. } = fact {
            for ((shard, _, follower), append) in self.appends.iter_mut() {
                append.is_reached |= (*shard, *follower) == (address.shard, address.node);
            }
        }
        Ok(())
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use shardscope_core::id::ReplicaId;

    #[test]
    fn a_leader_is_excused_only_while_its_apply_loop_is_stuck() {
        let (shard, node, replica) = (ShardId(1), NodeId(1), ReplicaId(1));
        let stream = (shard, node, NodeId(2));
        let is_accepted_after = |event| {
            let mut checker = LostAppendRepeated::new(&Options::default());
            for kind in [EventKind::ApplyHeld { node, shard, replica }, event] {
                checker.faults.note(&Event { seq: 1, time: Time::ZERO, kind });
            }
            let (first_at, last_at) = (Time::ZERO, Time::ZERO);
            let (is_lost, is_reached, heartbeats) = (true, true, HEARTBEATS_MAX);
            let append = Append { id: 1, is_lost, is_reached, heartbeats, first_at, last_at };
            checker.appends.insert(stream, append);
            checker.check_reply(stream, Time::ZERO + Duration::from_secs(9)).is_ok()
        };
        assert!(is_accepted_after(EventKind::ApplyReleased { node: NodeId(2), shard, replica }));
        assert!(!is_accepted_after(EventKind::ApplyReleased { node, shard, replica }));
    }
}
