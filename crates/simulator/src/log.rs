//! Wraps the application's log store: its flushes take virtual time, and its results are checked.

use std::fmt::Debug;
use std::io;
use std::ops::{RangeBounds, RangeInclusive};
use std::rc::Rc;

use futures::stream::{self, Stream, TryStreamExt};
use openraft::alias::{LogIdOf, VoteOf};
use openraft::entry::RaftEntry;
use openraft::storage::{IOFlushed, LogState, RaftLogStorage};
use openraft::type_config::TypeConfigExt;
use openraft::{OptionalSend, RaftLogReader};
use shardscope_runtime::runtime::{OnThread, on_thread};

use crate::SimulatedConfig;
use crate::calls::complete;
use crate::node_records::NodeRecords;
use crate::undropped::Undropped;
use crate::version::usable_committed;

/// The application's log store on a simulated disk.
pub(crate) struct SimulatedLog<C: SimulatedConfig, L: 'static> {
    pub(crate) store: Undropped<L>,
    pub(crate) records: OnThread<Rc<NodeRecords<C>>>,
}

impl<C: SimulatedConfig, L: RaftLogStorage<C>> RaftLogStorage<C> for SimulatedLog<C, L> {
    type LogReader = SimulatedReader<C, L::LogReader>;

    async fn get_log_state(&mut self) -> Result<LogState<C>, io::Error> {
        let records = &self.records;
        complete(&records.calls, self.store.get_log_state()).await
    }

    async fn get_log_reader(&mut self) -> Self::LogReader {
        on_thread(async move {
            let Self { store, records } = self;
            let reader = complete(&records.calls, store.get_log_reader()).await;
            let reader = Undropped::new(reader, &records.crashed);
            SimulatedReader { reader, records: records.clone() }
        })
        .await
    }

    async fn save_vote(&mut self, vote: &VoteOf<C>) -> Result<(), io::Error> {
        on_thread(async move {
            let Self { store, records } = self;
            records.flush().await;
            // OpenRaft takes everything before a saved vote for durable too.
            records.until_all_durable().await;
            records.log.borrow_mut().save_vote(vote);
            complete(&records.calls, store.save_vote(vote)).await?;
            records.vote_saved();
            Ok(())
        })
        .await
    }

    async fn save_committed(&mut self, committed: Option<LogIdOf<C>>) -> Result<(), io::Error> {
        let records = &self.records;
        complete(&records.calls, self.store.save_committed(committed)).await
    }

    async fn read_committed(&mut self) -> Result<Option<LogIdOf<C>>, io::Error> {
        on_thread(async move {
            let records = &self.records;
            let committed = complete(&records.calls, self.store.read_committed()).await?;
            let LogState { last_log_id, .. } =
                complete(&records.calls, self.store.get_log_state()).await?;
            Ok(usable_committed(committed, last_log_id))
        })
        .await
    }

    async fn append<I>(&mut self, entries: I, callback: IOFlushed<C>) -> Result<(), io::Error>
    where
        I: IntoIterator<Item = C::Entry> + OptionalSend,
        I::IntoIter: OptionalSend,
    {
        let entries: Vec<C::Entry> = entries.into_iter().collect();
        on_thread(async move {
            let Self { store, records } = self;
            let call = records.append(&entries);
            let last = entries.last().map_or(0, RaftEntry::index);
            // Now, not when the store has reported: a vote that is saved after this must not be durable before it.
            let done = records.start_flush();
            let (reported, report) = C::oneshot();
            complete(&records.calls, store.append(entries, IOFlushed::signal(reported))).await?;
            records.log.borrow_mut().appended(last);
            let records = Rc::clone(records);
            let runtime = records.observer.runtime.clone();
            runtime.spawn(records.owner(), async move {
                let dropped = |_| Err(io::Error::other("the store dropped its callback"));
                let result = complete(&records.calls, report).await.unwrap_or_else(dropped);
                records.end_flush(done).await;
                if result.is_ok() {
                    records.acknowledged(call);
                }
                callback.io_completed(result);
            });
            Ok(())
        })
        .await
    }

    async fn truncate_after(&mut self, last_log_id: Option<LogIdOf<C>>) -> Result<(), io::Error> {
        on_thread(async move {
            let Self { store, records } = self;
            records.flush().await;
            if records.observer.crashes_at_truncation.take() {
                records.observer.truncating.set(Some(records.node));
            }
            let call = records.log.borrow_mut().truncate(last_log_id.as_ref());
            complete(&records.calls, store.truncate_after(last_log_id.clone())).await?;
            records.truncated(call, last_log_id.as_ref());
            // OpenRaft reads the end of the log only after a restart, which seldom comes before the next entries.
            if let Ok(state) = complete(&records.calls, store.get_log_state()).await {
                records.check_end(state.last_log_id.as_ref(), last_log_id.as_ref());
            }
            Ok(())
        })
        .await
    }

    async fn purge(&mut self, log_id: LogIdOf<C>) -> Result<(), io::Error> {
        on_thread(async move {
            let Self { store, records } = self;
            records.flush().await;
            records.log.borrow_mut().purge(&log_id);
            complete(&records.calls, store.purge(log_id.clone())).await?;
            records.purged(&log_id);
            Ok(())
        })
        .await
    }
}

/// A reader of the application's log.
pub(crate) struct SimulatedReader<C: SimulatedConfig, R: 'static> {
    reader: Undropped<R>,
    records: OnThread<Rc<NodeRecords<C>>>,
}

impl<C: SimulatedConfig, R: RaftLogReader<C>> SimulatedReader<C, R> {
    /// Reads entries with `read`, and checks that it returns those in `range` that the log has.
    async fn checked<RB: RangeBounds<u64> + Debug>(
        &mut self,
        range: RB,
        read: impl AsyncFnOnce(&mut R) -> Result<Vec<C::Entry>, io::Error>,
    ) -> Result<Vec<C::Entry>, io::Error> {
        let Self { reader, records } = self;
        let expected = records.log.borrow().begin_read(&range);
        let found = complete(&records.calls, read(reader)).await?;
        if let Err(problem) = records.log.borrow().end_read(&expected, &found) {
            records.report(format_args!(
                "did not return {problem} when OpenRaft read {range:?}, but {} entries",
                found.len()
            ));
        }
        Ok(found)
    }
}

impl<C: SimulatedConfig, R: RaftLogReader<C>> RaftLogReader<C> for SimulatedReader<C, R> {
    async fn entries_stream<RB>(
        &mut self,
        range: RB,
    ) -> impl Stream<Item = Result<C::Entry, io::Error>> + OptionalSend
    where
        RB: RangeBounds<u64> + Clone + Debug + OptionalSend,
    {
        let read = on_thread(self.checked(range.clone(), async |reader| {
            reader.entries_stream(range).await.try_collect().await
        }));
        let entries = match read.await {
            Ok(entries) => entries.into_iter().map(Ok).collect(),
            Err(error) => vec![Err(error)],
        };
        stream::iter(entries)
    }

    async fn try_get_log_entries<RB: RangeBounds<u64> + Clone + Debug + OptionalSend>(
        &mut self,
        range: RB,
    ) -> Result<Vec<C::Entry>, io::Error> {
        on_thread(
            self.checked(range.clone(), async |reader| reader.try_get_log_entries(range).await),
        )
        .await
    }

    async fn read_vote(&mut self) -> Result<Option<VoteOf<C>>, io::Error> {
        let records = &self.records;
        complete(&records.calls, self.reader.read_vote()).await
    }

    async fn limited_get_log_entries(
        &mut self,
        start: u64,
        end: u64,
    ) -> Result<Vec<C::Entry>, io::Error> {
        // It may return fewer, but at least one.
        let needed = start..end.min(start + 1);
        on_thread(
            self.checked(needed, async |reader| reader.limited_get_log_entries(start, end).await),
        )
        .await
    }

    async fn get_key_log_ids(
        &mut self,
        range: RangeInclusive<LogIdOf<C>>,
    ) -> Result<Vec<LogIdOf<C>>, io::Error> {
        let records = &self.records;
        complete(&records.calls, self.reader.get_key_log_ids(range)).await
    }
}
