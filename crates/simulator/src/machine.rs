//! Wraps the application's state machine, to compare the states of all nodes.

use std::fmt;
use std::io;
use std::rc::Rc;

use futures::stream::{self, Stream, StreamExt};
use openraft::alias::{LogIdOf, SnapshotMetaOf, SnapshotOf, StoredMembershipOf};
use openraft::entry::RaftEntry;
use openraft::storage::{EntryResponder, RaftStateMachine};
use openraft::{OptionalSend, Raft, RaftSnapshotBuilder};
use shardscope_runtime::runtime::{OnThread, on_thread};

use crate::SimulatedConfig;
use crate::calls::complete;
use crate::debug_digest::debug_digest;
use crate::node_records::{AppliedEntry, NodeRecords};
use crate::state_checks::StateChecks;
use crate::states::State;
use crate::undropped::Undropped;

/// The raft of a simulated node. It is the application's own, except that its state machine is observed.
pub type SimulatedRaft<C, S> = Raft<C, SimulatedMachine<C, S>>;

/// The application's state machine on a simulated node.
pub struct SimulatedMachine<C: SimulatedConfig, S: 'static> {
    pub(crate) machine: Undropped<S>,
    pub(crate) records: OnThread<Rc<NodeRecords<C>>>,
    pub(crate) checks: StateChecks<S>,
}

impl<C: SimulatedConfig, S: 'static> SimulatedMachine<C, S> {
    /// Reports an invariant that is false after what the state machine has just done.
    async fn check_invariants(&self, done: impl fmt::Display) {
        let records = &self.records;
        if let Some(name) = complete(&records.calls, self.checks.violated(&self.machine)).await {
            let node = self.records.node;
            self.records.observer.report(format!("\"{name}\" is false on {node} after {done}"));
        }
    }

    async fn state(&self) -> Option<State> {
        let observer = &self.records.observer;
        let state = self.checks.state(&self.machine, observer.record.has_reader);
        complete(&self.records.calls, state).await
    }
}

impl<C: SimulatedConfig, S: RaftStateMachine<C>> SimulatedMachine<C, S> {
    /// Lets the state machine apply these entries in one call.
    async fn apply_batch(
        &mut self,
        batch: Vec<Result<EntryResponder<C>, io::Error>>,
    ) -> Result<(), io::Error> {
        let has_reader = self.records.observer.record.has_reader;
        let applied = batch.iter().flatten().map(|(entry, _)| AppliedEntry {
            log_id: entry.log_id(),
            digest: debug_digest(entry),
            membership: entry.get_membership(),
            text: if has_reader { entry.to_string() } else { String::new() },
        });
        let applied: Vec<AppliedEntry<C>> = applied.collect();
        let records = self.records.clone();
        let mut taken = 0;
        let entries = stream::iter(batch).inspect(|entry| {
            if let Ok((entry, _)) = entry {
                taken += 1;
                records.give(entry);
            }
        });
        complete(&records.calls, self.machine.apply(entries)).await?;
        if taken < applied.len() {
            self.records.report(format_args!(
                "has applied only {taken} of {} entries: `apply` returned before it had read all",
                applied.len()
            ));
        }
        let Some((last, before)) = applied.split_last() else { return Ok(()) };
        let (found, _) = complete(&records.calls, self.machine.applied_state()).await?;
        if before.iter().any(|entry| Some(&entry.log_id) == found.as_ref()) {
            self.records.report(format_args!(
                "has applied the entries up to {}, but `applied_state` returns {}",
                last.log_id,
                text(found.as_ref())
            ));
        }
        let state = self.state().await;
        for entry in before {
            self.records.applied(entry, None);
        }
        self.records.applied(last, state.as_ref());
        if self.records.knows_state(last.log_id.index()) {
            self.check_invariants(format_args!("entry \"{last}\"")).await;
        }
        Ok(())
    }
}

fn text(log_id: Option<&impl fmt::Display>) -> String {
    log_id.map_or("none".to_owned(), ToString::to_string)
}

impl<C: SimulatedConfig, S: RaftStateMachine<C>> RaftStateMachine<C> for SimulatedMachine<C, S> {
    type SnapshotData = S::SnapshotData;
    type SnapshotBuilder = SimulatedBuilder<C, S::SnapshotBuilder>;

    async fn applied_state(
        &mut self,
    ) -> Result<(Option<LogIdOf<C>>, StoredMembershipOf<C>), io::Error> {
        complete(&self.records.calls, self.machine.applied_state()).await
    }

    async fn apply<Strm>(&mut self, entries: Strm) -> Result<(), io::Error>
    where
        Strm: Stream<Item = Result<EntryResponder<C>, io::Error>> + Unpin + OptionalSend,
    {
        on_thread(async move {
            let mut entries: Vec<_> = entries.collect().await;
            let last = entries.iter().flatten().last().map(|(entry, _)| entry.index());
            // OpenRaft also applies entries that only others have flushed. It does not start if a crash takes those from
            // the log, but not from the state machine.
            self.records.until_durable(last.unwrap_or_default()).await;
            // One at a time, the states after all entries can be compared. In one batch, the state machine gets them as
            // it does from OpenRaft.
            let is_split = self.records.batches.borrow_mut().chance(1, 2);
            let size = if is_split { 1 } else { entries.len().max(1) };
            while !entries.is_empty() {
                let rest = entries.split_off(size.min(entries.len()));
                self.apply_batch(entries).await?;
                entries = rest;
            }
            Ok(())
        })
        .await
    }

    async fn try_create_snapshot_builder(&mut self, force: bool) -> Option<Self::SnapshotBuilder> {
        on_thread(async move {
            let records = &self.records;
            let builder = self.machine.try_create_snapshot_builder(force);
            let builder = complete(&records.calls, builder).await?;
            Some(SimulatedBuilder::new(builder, &self.records))
        })
        .await
    }

    async fn get_snapshot_builder(&mut self) -> Self::SnapshotBuilder {
        on_thread(async move {
            let records = &self.records;
            let builder = complete(&records.calls, self.machine.get_snapshot_builder()).await;
            SimulatedBuilder::new(builder, &self.records)
        })
        .await
    }

    async fn install_snapshot(
        &mut self,
        meta: &SnapshotMetaOf<C>,
        snapshot: S::SnapshotData,
    ) -> Result<(), io::Error> {
        on_thread(async move {
            let records = &self.records;
            self.records.flush().await;
            let last = meta.last_log_id.as_ref();
            self.records.install(last);
            complete(&records.calls, self.machine.install_snapshot(meta, snapshot)).await?;
            let (applied, membership) = complete(&records.calls, self.machine.applied_state()).await?;
            if applied != meta.last_log_id || membership != meta.last_membership {
                self.records.report(format_args!(
                    "has installed the snapshot {meta}, but `applied_state` returns {} with {membership}",
                    text(applied.as_ref())
                ));
            }
            let state = self.state().await;
            self.records.installed(last, &meta.last_membership, state.as_ref());
            self.check_invariants(format_args!("`install_snapshot` with {meta}")).await;
            Ok(())
        })
        .await
    }

    async fn get_current_snapshot(
        &mut self,
    ) -> Result<Option<SnapshotOf<C, S::SnapshotData>>, io::Error> {
        on_thread(async move {
            let records = &self.records;
            let snapshot = complete(&records.calls, self.machine.get_current_snapshot()).await?;
            if let Some(snapshot) = &snapshot {
                records.found_snapshot(&snapshot.meta);
            }
            Ok(snapshot)
        })
        .await
    }
}

/// The application's snapshot builder.
pub struct SimulatedBuilder<C: SimulatedConfig, B: 'static> {
    builder: Undropped<B>,
    records: OnThread<Rc<NodeRecords<C>>>,
}

impl<C: SimulatedConfig, B> SimulatedBuilder<C, B> {
    fn new(builder: B, records: &OnThread<Rc<NodeRecords<C>>>) -> Self {
        Self { builder: Undropped::new(builder, &records.crashed), records: records.clone() }
    }
}

impl<C: SimulatedConfig, B: RaftSnapshotBuilder<C>> RaftSnapshotBuilder<C>
    for SimulatedBuilder<C, B>
{
    type SnapshotData = B::SnapshotData;

    async fn build_snapshot(&mut self) -> Result<SnapshotOf<C, B::SnapshotData>, io::Error> {
        on_thread(async move {
            let expected = self.records.membership();
            self.records.flush().await;
            let records = &self.records;
            let snapshot = complete(&records.calls, self.builder.build_snapshot()).await?;
            let found = &snapshot.meta.last_membership;
            if found.log_id() < expected.log_id() {
                let entry = |membership: &StoredMembershipOf<C>| match membership.log_id() {
                    Some(log_id) => format!("entry {log_id}"),
                    None => "no entry".to_owned(),
                };
                self.records.report(format_args!(
                    "built a snapshot with the membership of {}, but has applied that of {}",
                    entry(found),
                    entry(&expected)
                ));
            }
            let last = snapshot.meta.last_log_id.as_ref();
            self.records.snapshot_built(last, &snapshot.meta.last_membership);
            Ok(snapshot)
        })
        .await
    }
}
