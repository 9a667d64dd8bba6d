//! Brings a follower up to a leader's snapshot, with as little data as possible.
//!
//! OpenRaft turns to a snapshot as soon as a follower lacks a purged entry, and never reconsiders. But the replica of a new
//! shard lacks its first entry only until its node has applied the split. So the leader first makes an offer, which waits
//! for that split (CockroachDB: a snapshot's header is accepted or declined before its data is sent). If the follower can
//! then continue from the log, it gets the entries that the snapshot covers.

use std::time::Duration;

use openraft::errors::{NetworkError, RPCError};
use openraft::raft::{AppendEntriesRequest, SnapshotResponse};
use openraft::type_config::TypeConfigExt;

use super::bootstrap::{INITIAL_INDEX, INITIAL_TERM};
use super::message::{AppendEntriesResponse, C, RaftReply, Rpc};
use super::transport::{Carrier, Connection, Failure, TIMEOUT_FACTOR_MIN, unreachable_peer};
use super::types::{LogId, Snapshot, Vote, log_id};

/// The timeout of an offer, and of the entries that follow it. It leaves time for a slow disk, because a heartbeat shows
/// much sooner if the request is lost.
const OFFER_TIMEOUT: Duration = Duration::from_secs(6);

/// The timeout of an empty snapshot.
const SNAPSHOT_TIMEOUT_MIN: Duration = Duration::from_millis(1_500);

/// A snapshot must arrive at least this fast: half as fast as over a link of 20 Mbit/s. With a fixed timeout, a large
/// one would be sent again and again.
const SNAPSHOT_BYTES_PER_SECOND_MIN: u64 = 1 << 20;

/// How long a leader keeps its log for a follower that has accepted a snapshot. The largest one takes that long at the
/// lowest speed. This also covers attempts that time out although the snapshot arrives.
const LOG_KEPT_FOR: Duration = Duration::from_secs(64);

/// How long the leader of a new shard keeps its first entries for a follower that has not applied the split.
const FIRST_ENTRIES_KEPT_FOR: Duration = Duration::from_secs(10);

/// The most entries in one append. Real processes send that many in one frame, ahead of later heartbeats.
const ENTRIES_MAX: u64 = 1_024;

impl<P: Carrier> Connection<P> {
    /// Keeps the log of a new shard, so that a follower that applies the split late needs no snapshot.
    pub(super) fn keep_first_entries(&self) {
        if self.machine.log().last_purged() == Some(log_id(INITIAL_TERM, INITIAL_INDEX)) {
            self.machine.compaction().keep_log_for(self.target, C::now() + FIRST_ENTRIES_KEPT_FOR);
        }
    }

    /// Gives the follower everything that the snapshot covers, once its node has room for the range.
    pub(super) async fn offer_and_send(
        &self,
        vote: Vote,
        snapshot: Snapshot,
    ) -> Result<SnapshotResponse<C>, RPCError<C>> {
        plant!(SnapshotNotOffered => {
            return self.send_snapshot(vote, snapshot).await;
        });
        let (last, purged) = (snapshot.meta.last_log_id, self.machine.log().last_purged());
        plant!(SnapshotPreferredToLog => let purged = last);
        let offer = Rpc::Offer { vote, last: purged, range: snapshot.snapshot.range };
        let RaftReply::Offer(answer) = self.ask_until_lost(offer, OFFER_TIMEOUT).await? else {
            return Err(unreachable_peer(&Failure::WrongReply));
        };
        match answer {
            AppendEntriesResponse::Conflict => {
                let compaction = self.machine.compaction();
                compaction.keep_log_for(self.target, C::now() + LOG_KEPT_FOR);
                if compaction.is_purged_after(last.map_or(0, |id| id.index)) {
                    return Err(outdated());
                }
                self.send_snapshot(vote, snapshot).await
            }
            AppendEntriesResponse::HigherVote(vote) => Ok(SnapshotResponse { vote }),
            _ => self.send_entries(vote, purged, last).await,
        }
    }

    /// Sends the entries after `previous`, which the follower has, up to `last`, which is committed.
    async fn send_entries(
        &self,
        vote: Vote,
        mut previous: Option<LogId>,
        last: Option<LogId>,
    ) -> Result<SnapshotResponse<C>, RPCError<C>> {
        let index = |id: Option<LogId>| id.map_or(0, |id| id.index);
        while index(previous) < index(last) {
            let first = index(previous) + 1;
            let entries = self
                .machine
                .log()
                .entries(&(first..=index(last).min(index(previous) + ENTRIES_MAX)));
            if entries.first().is_none_or(|entry| entry.log_id.index != first) {
                return Err(outdated());
            }
            let end = entries.last().map(|entry| entry.log_id);
            let request =
                AppendEntriesRequest { vote, prev_log_id: previous, entries, leader_commit: end };
            let answer = self.append(request, OFFER_TIMEOUT / TIMEOUT_FACTOR_MIN).await?;
            // OpenRaft does not know yet that the follower needs the entries after these.
            self.machine.compaction().keep_log_for(self.target, C::now() + FIRST_ENTRIES_KEPT_FOR);
            match answer {
                AppendEntriesResponse::Success => previous = end,
                AppendEntriesResponse::HigherVote(vote) => return Ok(SnapshotResponse { vote }),
                _ => return Err(unreachable_peer(&Failure::WrongReply)),
            }
        }
        Ok(SnapshotResponse { vote })
    }

    async fn send_snapshot(
        &self,
        vote: Vote,
        Snapshot { meta, snapshot: state }: Snapshot,
    ) -> Result<SnapshotResponse<C>, RPCError<C>> {
        let rpc = Rpc::Snapshot { vote, meta, state };
        let timeout = snapshot_timeout(rpc.bytes());
        match self.ask(rpc, timeout).await? {
            RaftReply::Snapshot { response, .. } => Ok(response),
            _ => Err(unreachable_peer(&Failure::WrongReply)),
        }
    }
}

/// The error after which OpenRaft offers its newest snapshot.
fn outdated() -> RPCError<C> {
    RPCError::Network(NetworkError::new(&Failure::Outdated))
}

/// How long the receiver may take to get and install a snapshot of this size.
fn snapshot_timeout(bytes: u64) -> Duration {
    SNAPSHOT_TIMEOUT_MIN + Duration::from_secs(bytes / SNAPSHOT_BYTES_PER_SECOND_MIN)
}

#[cfg(test)]
mod tests {
    use openraft::network::RPCOption;

    use super::*;
    use crate::raft::config::{RaftOptions, raft_config};

    #[test]
    fn the_largest_snapshot_times_out_before_openraft_may_drop_it() {
        let config = raft_config(&RaftOptions::default()).expect("the defaults are valid");
        let allowed = RPCOption::new(config.install_snapshot_timeout()).soft_ttl();
        // Real processes send no larger frame.
        let (offer, transfer) = (OFFER_TIMEOUT, snapshot_timeout(64 << 20));
        assert!(offer + transfer <= allowed, "{offer:?} and {transfer:?}, of {allowed:?}");
    }
}
