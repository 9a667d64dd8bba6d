//! The traits of OpenRaft 0.10 on a [`Store`].

use std::collections::{BTreeMap, BTreeSet};
use std::io::{Cursor, Result};
use std::ops::RangeBounds;
use std::pin::Pin;
use std::task::{Context, Poll};
use std::time::Duration;

use futures::{Stream, TryStreamExt};
use openraft::storage::{EntryResponder, IOFlushed, LogState, RaftLogStorage, RaftStateMachine};
use openraft::type_config::{TypeConfigExt, alias};
use openraft::{BasicNode, RaftLogReader, RaftSnapshotBuilder, RaftTypeConfig};

use super::super::Runtime;
use super::{Add, Counters, Store, owned};

openraft::declare_raft_types!(pub(crate) Types: D = Add, R = u64, AsyncRuntime = Runtime);

pub(crate) type Entry = <Types as RaftTypeConfig>::Entry;
pub(crate) type LogId = alias::LogIdOf<Types>;
pub(crate) type Vote = alias::VoteOf<Types>;
pub(crate) type Membership = alias::StoredMembershipOf<Types>;
pub(crate) type Meta = alias::SnapshotMetaOf<Types>;
#[cfg(feature = "alpha-29")]
pub(crate) type Snapshot = alias::SnapshotOf<Types, Bytes>;
#[cfg(not(feature = "alpha-29"))]
pub(crate) type Snapshot = alias::SnapshotOf<Types>;
pub(crate) type Bytes = Cursor<Vec<u8>>;
/// What OpenRaft gets as its log store, and as its state machine.
pub(crate) type Opened = Store;

pub(crate) fn split(store: Store) -> (Opened, Opened) {
    (store.reopened(), store)
}

pub(crate) async fn values(machine: &Opened) -> BTreeMap<String, u64> {
    machine.0.counters().values
}

/// With the feature `single-threaded`, OpenRaft's types are not `Send`.
struct Sendable<T>(T);

#[cfg(feature = "single-threaded")]
// SAFETY: the tests that run with this feature keep futures and callbacks on one thread.
unsafe impl<T> Send for Sendable<T> {}

impl<F: Future + Unpin> Future for Sendable<F> {
    type Output = F::Output;

    fn poll(mut self: Pin<&mut Self>, task: &mut Context<'_>) -> Poll<F::Output> {
        Pin::new(&mut self.0).poll(task)
    }
}

pub(crate) async fn sleep(duration: Duration) {
    Sendable(Box::pin(async move { Types::sleep(duration).await })).await;
}

pub(crate) fn members(
    voters: Vec<BTreeSet<u64>>,
    nodes: BTreeMap<u64, BasicNode>,
) -> openraft::Membership<u64, BasicNode> {
    openraft::Membership::new(voters, nodes).expect("all voters have a node")
}

pub(crate) fn spawn(task: impl Future<Output = ()> + Send + 'static) {
    drop(Types::spawn(task));
}

fn snapshot(Counters { values, applied, membership }: Counters) -> Result<Snapshot> {
    let meta = Meta {
        #[cfg(not(feature = "alpha-33"))]
        snapshot_id: format!("{applied:?}"),
        last_log_id: applied,
        last_membership: membership,
    };
    Ok(Snapshot { meta, snapshot: Cursor::new(serde_json::to_vec(&values)?) })
}

impl RaftLogReader<Types> for Store {
    async fn try_get_log_entries<B: RangeBounds<u64>>(&mut self, range: B) -> Result<Vec<Entry>> {
        Ok(self.0.read(owned(&range)))
    }

    async fn read_vote(&mut self) -> Result<Option<Vote>> {
        Ok(self.0.vote())
    }
}

impl RaftLogStorage<Types> for Store {
    type LogReader = Self;

    async fn get_log_state(&mut self) -> Result<LogState<Types>> {
        Ok(LogState {
            last_purged_log_id: self.0.purged(),
            last_log_id: self.0.last().or(self.0.purged()),
        })
    }

    async fn get_log_reader(&mut self) -> Self {
        self.reopened()
    }

    async fn read_committed(&mut self) -> Result<Option<LogId>> {
        Ok(self.0.committed())
    }

    async fn save_vote(&mut self, vote: &Vote) -> Result<()> {
        self.0.save_vote(*vote).await
    }

    async fn append<I: IntoIterator<Item = Entry>>(
        &mut self,
        entries: I,
        callback: IOFlushed<Types>,
    ) -> Result<()> {
        let callback = Sendable(callback);
        let done = move |result| { callback }.0.io_completed(result);
        self.0.append(entries.into_iter().collect(), Box::new(done)).await
    }

    async fn truncate_after(&mut self, last: Option<LogId>) -> Result<()> {
        self.0.truncate(last.map_or(0, |last| last.index + 1)).await
    }

    async fn purge(&mut self, last: LogId) -> Result<()> {
        self.0.purge(last).await
    }
}

impl RaftStateMachine<Types> for Store {
    #[cfg(feature = "alpha-29")]
    type SnapshotData = Bytes;
    type SnapshotBuilder = Self;

    async fn applied_state(&mut self) -> Result<(Option<LogId>, Membership)> {
        let Counters { applied, membership, .. } = self.0.counters();
        Ok((applied, membership))
    }

    async fn apply<E: Stream<Item = Result<EntryResponder<Types>>> + Unpin>(
        &mut self,
        entries: E,
    ) -> Result<()> {
        let (entries, responders): (Vec<_>, Vec<_>) = entries.try_collect().await?;
        for (answer, responder) in self.0.apply(entries).await?.into_iter().zip(responders) {
            responder.into_iter().for_each(|responder| responder.send(answer));
        }
        Ok(())
    }

    async fn get_snapshot_builder(&mut self) -> Self {
        self.reopened()
    }

    #[cfg(not(feature = "alpha-32"))]
    async fn begin_receiving_snapshot(&mut self) -> Result<Bytes> {
        Ok(Bytes::default())
    }

    async fn install_snapshot(&mut self, meta: &Meta, data: Bytes) -> Result<()> {
        let (applied, membership) = (meta.last_log_id, meta.last_membership.clone());
        self.0
            .install_snapshot(Counters {
                values: serde_json::from_slice(data.get_ref())?,
                applied,
                membership,
            })
            .await
    }

    async fn get_current_snapshot(&mut self) -> Result<Option<Snapshot>> {
        self.0.snapshot().map(snapshot).transpose()
    }
}

impl RaftSnapshotBuilder<Types> for Store {
    #[cfg(feature = "alpha-29")]
    type SnapshotData = Bytes;

    async fn build_snapshot(&mut self) -> Result<Snapshot> {
        snapshot(self.0.build_snapshot().await?)
    }
}
