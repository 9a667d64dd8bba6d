//! OpenRaft's traits for stores, on the wrappers.

use std::fmt::Debug;
use std::io::Result;
use std::ops::{RangeBounds, RangeInclusive};
use std::rc::Rc;

use futures::stream::{self, Stream, StreamExt, TryStreamExt};
use openraft::storage::{EntryResponder, IOFlushed, LogState, RaftLogStorage, RaftStateMachine};
use openraft::type_config::TypeConfigExt;
use openraft::{OptionalSend, RaftLogReader, RaftSnapshotBuilder};

use super::{DataOf, LogIdOf, MembershipOf, MetaOf, SimulatedTypes, SnapshotOf, VoteOf};
use crate::adapter::log::{Needed, SimulatedLog, SimulatedReader, checked_read};
use crate::adapter::machine::{SimulatedBuilder, SimulatedMachine};
use crate::rule::Call;
use crate::system::in_run;

impl<C: SimulatedTypes, L: RaftLogStorage<C>> RaftLogStorage<C> for SimulatedLog<C, L> {
    type LogReader = SimulatedReader<C, L::LogReader>;

    async fn get_log_state(&mut self) -> Result<LogState<C>> {
        Ok(in_run(self.state()).await)
    }

    async fn get_log_reader(&mut self) -> Self::LogReader {
        in_run(self.reader()).await
    }

    async fn save_vote(&mut self, vote: &VoteOf<C>) -> Result<()> {
        in_run(self.store_vote(vote)).await;
        Ok(())
    }

    async fn save_committed(&mut self, committed: Option<LogIdOf<C>>) -> Result<()> {
        in_run(self.store_committed(committed)).await;
        Ok(())
    }

    async fn read_committed(&mut self) -> Result<Option<LogIdOf<C>>> {
        Ok(in_run(self.committed()).await)
    }

    async fn append<I>(&mut self, entries: I, callback: IOFlushed<C>) -> Result<()>
    where
        I: IntoIterator<Item = C::Entry> + OptionalSend,
        I::IntoIter: OptionalSend,
    {
        let entries = entries.into_iter().collect();
        in_run(async move {
            let ((entries, append), stores) =
                (self.begin_append(entries), Rc::clone(&self.node.stores));
            let (reported, report) = C::oneshot();
            stores
                .call(Call("append"), async {
                    self.store.append(entries, IOFlushed::signal(reported)).await
                })
                .await;
            stores.appended(&append);
            let is_last = append.is_last;
            stores.observer.runtime.clone().spawn(stores.owner(), async move {
                let report = async { report.await.ok().transpose() };
                if stores.call(Call::CALLBACK, report).await.is_none() {
                    return stores.callback_dropped(append).await;
                }
                stores.acknowledged(append).await;
                callback.io_completed(Ok(()));
            });
            if is_last {
                // It was cut short, so the next append would leave a gap.
                std::future::pending::<()>().await;
            }
            Ok(())
        })
        .await
    }

    async fn truncate_after(&mut self, last: Option<LogIdOf<C>>) -> Result<()> {
        let from = last.as_ref().map_or(0, |last| last.index + 1);
        in_run(self.remove_from(from, async |store| store.truncate_after(last).await)).await;
        Ok(())
    }

    async fn purge(&mut self, last: LogIdOf<C>) -> Result<()> {
        in_run(self.remove_until(last)).await;
        Ok(())
    }
}

impl<C: SimulatedTypes, R: RaftLogReader<C>> RaftLogReader<C> for SimulatedReader<C, R> {
    async fn entries_stream<B>(
        &mut self,
        range: B,
    ) -> impl Stream<Item = Result<C::Entry>> + OptionalSend
    where
        B: RangeBounds<u64> + Clone + Debug + OptionalSend,
    {
        let needed = (range.clone(), Needed::All);
        let read = async { self.reader.entries_stream(range).await.try_collect().await };
        let entries = in_run(checked_read(&self.node, Call("entries_stream"), needed, read)).await;
        stream::iter(entries).map(Ok)
    }

    async fn try_get_log_entries<B>(&mut self, range: B) -> Result<Vec<C::Entry>>
    where
        B: RangeBounds<u64> + Clone + Debug + OptionalSend,
    {
        let needed = (range.clone(), Needed::All);
        let read = async { self.reader.try_get_log_entries(range).await };
        Ok(in_run(checked_read(&self.node, Call::READ_ENTRIES, needed, read)).await)
    }

    async fn limited_get_log_entries(&mut self, start: u64, end: u64) -> Result<Vec<C::Entry>> {
        let needed = (start..end, Needed::FirstEntry);
        let read = async { self.reader.limited_get_log_entries(start, end).await };
        Ok(in_run(checked_read(&self.node, Call("limited_get_log_entries"), needed, read)).await)
    }

    async fn read_vote(&mut self) -> Result<Option<VoteOf<C>>> {
        let read = async { self.reader.read_vote().await };
        Ok(in_run(async { self.node.stores.call(Call::READ_VOTE, read).await }).await)
    }

    async fn get_key_log_ids(
        &mut self,
        range: RangeInclusive<LogIdOf<C>>,
    ) -> Result<Vec<LogIdOf<C>>> {
        let read = async { self.reader.get_key_log_ids(range).await };
        Ok(in_run(async { self.node.stores.call(Call("get_key_log_ids"), read).await }).await)
    }
}

impl<C: SimulatedTypes, S: RaftStateMachine<C>> RaftStateMachine<C> for SimulatedMachine<C, S> {
    #[cfg(feature = "alpha-29")]
    type SnapshotData = S::SnapshotData;
    type SnapshotBuilder = SimulatedBuilder<C, S>;

    async fn applied_state(&mut self) -> Result<(Option<LogIdOf<C>>, MembershipOf<C>)> {
        Ok(in_run(self.applied()).await)
    }

    async fn apply<E>(&mut self, entries: E) -> Result<()>
    where
        E: Stream<Item = Result<EntryResponder<C>>> + Unpin + OptionalSend,
    {
        in_run(async move {
            let entries: Vec<EntryResponder<C>> = entries.try_collect().await?;
            for (batch, known) in self.batches(entries, |(entry, _)| entry).await {
                let apply = async |machine: &mut S| {
                    let mut taken = 0;
                    let entries = stream::iter(batch).inspect(|_| taken += 1).map(Ok);
                    machine.apply(entries).await.map(|()| taken)
                };
                self.apply_batch(&known, apply).await;
            }
            Ok(())
        })
        .await
    }

    async fn try_create_snapshot_builder(&mut self, force: bool) -> Option<Self::SnapshotBuilder> {
        in_run(async move {
            let create = async |machine: &mut S| machine.try_create_snapshot_builder(force).await;
            Some(self.wrap_builder(self.run(Call("try_create_snapshot_builder"), create).await?))
        })
        .await
    }

    async fn get_snapshot_builder(&mut self) -> Self::SnapshotBuilder {
        in_run(self.builder()).await
    }

    #[cfg(not(feature = "alpha-32"))]
    async fn begin_receiving_snapshot(&mut self) -> Result<DataOf<C, S>> {
        let begin = async |machine: &mut S| machine.begin_receiving_snapshot().await;
        Ok(in_run(self.call(Call("begin_receiving_snapshot"), begin)).await)
    }

    async fn install_snapshot(&mut self, meta: &MetaOf<C>, data: DataOf<C, S>) -> Result<()> {
        in_run(self.install(meta, data)).await;
        Ok(())
    }

    async fn get_current_snapshot(&mut self) -> Result<Option<SnapshotOf<C, S>>> {
        Ok(in_run(self.current_snapshot()).await)
    }
}

impl<C: SimulatedTypes, S: RaftStateMachine<C>> RaftSnapshotBuilder<C> for SimulatedBuilder<C, S> {
    #[cfg(feature = "alpha-29")]
    type SnapshotData = S::SnapshotData;

    async fn build_snapshot(&mut self) -> Result<SnapshotOf<C, S>> {
        Ok(in_run(self.build()).await)
    }
}
