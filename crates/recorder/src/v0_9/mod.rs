//! The wrappers for OpenRaft 0.9.

mod network;
mod storage;
#[cfg(feature = "storage-v2")]
mod storage_v2;
mod watch;

use openraft_0_9::{LogId, NodeId, RaftLogId, RaftTypeConfig, Vote};

use crate::Recorder;
use crate::calls::Pending;
use crate::format::Kind;
use crate::ring::Entry;

fn index_of<N: NodeId>(log_id: Option<&LogId<N>>) -> u64 {
    log_id.map_or(0, |id| id.index)
}

/// The term and the index of an entry.
fn id_of<C: RaftTypeConfig>(entry: &C::Entry) -> (u64, u64) {
    (entry.get_log_id().leader_id.term, entry.get_log_id().index)
}

/// The term of the first entry, its index, and that of the last one.
fn span_of<C: RaftTypeConfig>(entries: &[C::Entry]) -> Option<[u64; 3]> {
    let ((term, first), (_, last)) = (id_of::<C>(entries.first()?), id_of::<C>(entries.last()?));
    Some([term, first, last])
}

/// The recording logic that both storage traits share.
impl Recorder {
    fn begin_saving<N: NodeId>(&self, vote: &Vote<N>) -> Pending<'_> {
        let candidate = vote.leader_id.voted_for().map_or(u32::MAX, |id| self.name(&id));
        self.begin_vote(vote.leader_id.term, candidate, vote.committed)
    }

    fn begin_appending<C: RaftTypeConfig>(&self, entries: &[C::Entry]) -> Pending<'_> {
        self.begin_append(entries.iter().map(id_of::<C>))
    }

    fn begin_installing<N: NodeId>(&self, last: Option<&LogId<N>>) -> Pending<'_> {
        self.begin(&Entry::new(Kind::SnapshotInstalled, [0, index_of(last), 0, 0, 0]))
    }

    fn note_committed<N: NodeId>(&self, committed: Option<&LogId<N>>) {
        self.set(|own| &own.committed, index_of(committed));
    }

    fn note_applied(&self, began_ns: u64, span: Option<[u64; 3]>) {
        span.into_iter().for_each(|span| self.note_done(began_ns, Kind::Applied, span));
    }
}
