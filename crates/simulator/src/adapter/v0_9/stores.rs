//! What both interfaces for stores have in common.

use std::fmt::{Debug, Display};
use std::ops::RangeBounds;
use std::rc::Rc;

use futures::TryFutureExt;
use openraft::storage::{RaftLogStorage, RaftLogStorageExt, RaftStateMachine};
use openraft::{OptionalSend, RaftLogReader, RaftSnapshotBuilder, Snapshot};

use super::{LogIdOf, SimulatedTypes, Stored, VoteOf};
use crate::adapter::log::{Needed, SimulatedLog, SimulatedReader, checked_read};
use crate::adapter::machine::{SimulatedBuilder, SimulatedMachine};
use crate::rule::Call;
use crate::system::in_run;

/// This version merges the results of the call and of its callback.
const APPEND: Call<'_> =
    if cfg!(feature = "storage-v2") { Call::APPEND_OR_CALLBACK } else { Call("append_to_log") };

/// Only OpenRaft's error text distinguishes a dropped callback from other errors.
fn explain_append_error(error: impl Display) -> String {
    let text = error.to_string();
    match text.ends_with("channel closed") && cfg!(feature = "storage-v2") {
        true => {
            format!("{text}. OpenRaft says this if a store drops the callback without calling it")
        }
        false => text,
    }
}

impl<C: SimulatedTypes, L: RaftLogStorage<C>> SimulatedLog<C, L> {
    pub(super) async fn vote(&mut self) -> Option<VoteOf<C>> {
        self.node.stores.call(Call::READ_VOTE, async { self.store.read_vote().await }).await
    }

    /// Returns when the entries are durable. This version waits for that anyway, and only `blocking_append` can make a
    /// callback.
    pub(super) async fn append_durably(&mut self, entries: Vec<C::Entry>) {
        let ((entries, append), stores) =
            (self.begin_append(entries), Rc::clone(&self.node.stores));
        let append_durably = self.store.blocking_append(entries).map_err(explain_append_error);
        stores.call(APPEND, append_durably).await;
        stores.appended(&append);
        stores.acknowledged(append).await;
    }

    pub(super) async fn remove_since(&mut self, first: LogIdOf<C>) {
        self.remove_from(first.index, async |store| store.truncate(first).await).await;
    }
}

impl<C: SimulatedTypes, S: RaftStateMachine<C>> SimulatedMachine<C, S> {
    pub(super) async fn apply_all(&self, entries: Vec<C::Entry>) -> Vec<C::R> {
        let mut answers = Vec::new();
        for (batch, known) in self.batches(entries, |entry| entry).await {
            let apply = async |machine: &mut S| {
                let more = machine.apply(batch).await?;
                let count = more.len();
                answers.extend(more);
                Stored::<_, C>::Ok(count)
            };
            self.apply_batch(&known, apply).await;
        }
        answers
    }

    pub(super) async fn begin_receiving(&self) -> Box<C::SnapshotData> {
        self.call(Call("begin_receiving_snapshot"), async |machine| {
            machine.begin_receiving_snapshot().await
        })
        .await
    }
}

/// Implements `RaftLogReader` for a wrapper whose field is one.
macro_rules! reader {
    ($wrapper:ident.$field:ident) => {
        impl<C: SimulatedTypes, R: RaftLogReader<C>> RaftLogReader<C> for $wrapper<C, R> {
            async fn try_get_log_entries<B>(&mut self, range: B) -> Stored<Vec<C::Entry>, C>
            where
                B: RangeBounds<u64> + Clone + Debug + OptionalSend,
            {
                let needed = (range.clone(), Needed::All);
                let read = async { self.$field.try_get_log_entries(range).await };
                Ok(in_run(checked_read(&self.node, Call::READ_ENTRIES, needed, read)).await)
            }

            async fn limited_get_log_entries(
                &mut self,
                start: u64,
                end: u64,
            ) -> Stored<Vec<C::Entry>, C> {
                let needed = (start..end, Needed::FirstEntry);
                let read = async { self.$field.limited_get_log_entries(start, end).await };
                Ok(in_run(checked_read(&self.node, Call("limited_get_log_entries"), needed, read))
                    .await)
            }
        }
    };
}

reader!(SimulatedLog.store);
reader!(SimulatedReader.reader);

impl<C: SimulatedTypes, S: RaftStateMachine<C>> RaftSnapshotBuilder<C> for SimulatedBuilder<C, S> {
    async fn build_snapshot(&mut self) -> Stored<Snapshot<C>, C> {
        Ok(in_run(self.build()).await)
    }
}
