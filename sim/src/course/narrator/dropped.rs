//! Follows a message between two nodes that a command has dropped, until another one replaces it.

use std::time::Duration;

use super::step::{DropStep, Flight, Step};
use crate::cluster::Cluster;
use crate::command::Command;
use shardscope_core::event::EventKind;
use shardscope_core::message::Message;
use shardscope_core::network::{Envelope, Payload};
use shardscope_core::raft::message::{RaftMessage, Rpc};
use shardscope_core::runtime::Time;
use shardscope_core::traffic::Endpoint;

/// Raft repeats a request within a few heartbeats, or not at all.
const RETRY_MAX: Duration = Duration::from_secs(1);

#[derive(Default)]
pub(super) struct DroppedMessages {
    /// The message that the next command will drop, and the index of its first entry.
    doomed: Option<(Flight, Option<u64>)>,
    /// The same after the command, with its time.
    followed: Option<(Flight, Option<u64>, Time)>,
}

impl DroppedMessages {
    pub(super) fn owes_answer(&self) -> bool {
        self.followed.is_some()
    }

    pub(super) fn expect_command(&mut self, command: &Command, cluster: &Cluster) {
        self.doomed =
            if let Command::DropMessage { id } = *command { read(id, cluster) } else { None };
    }

    pub(super) fn note_command(&mut self, now: Time) -> Option<Step> {
        let (flight, index) = self.doomed.take()?;
        self.followed = Some((flight, index, now));
        Some(Step::Drop(flight, DropStep::Lost))
    }

    pub(super) fn note(&mut self, event: &EventKind, cluster: &Cluster) -> Option<Step> {
        let (Some((lost, first, _)), &EventKind::MessageSent { id, .. }) = (self.followed, event)
        else {
            return None;
        };
        // Later entries are no retry.
        read(id, cluster).filter(|(flight, index)| *flight == lost && *index <= first)?;
        self.followed = None;
        Some(Step::Drop(lost, DropStep::Replaced(id)))
    }

    pub(super) fn update(&mut self, now: Time) -> Option<Step> {
        let (lost, ..) = self.followed.take_if(|(.., at)| *at + RETRY_MAX <= now)?;
        Some(Step::Drop(lost, DropStep::NotReplaced))
    }
}

fn read(id: u64, cluster: &Cluster) -> Option<(Flight, Option<u64>)> {
    cluster.read_message(id, |message| {
        let Envelope {
            from: Endpoint::Node(from), to: Endpoint::Node(to), shard: Some(shard), ..
        } = *message
        else {
            return None;
        };
        let first = match &message.payload {
            Message::Raft(RaftMessage { rpc: Rpc::Append(it), .. }) => {
                it.entries.first().map(|it| it.log_id.index)
            }
            _ => None,
        };
        let (kind, is_reply) = (message.payload.kind(), message.in_reply_to.is_some());
        Some((Flight { shard, from, to, kind, is_reply }, first))
    })
}
