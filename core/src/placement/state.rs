//! All that placement knows and is doing.

use std::collections::BTreeSet;
use std::rc::Weak;
use std::sync::Arc;
use std::time::Duration;

use litemap::LiteMap;

use super::changes::ChangeNotes;
use super::driver::{Author, DriverHandle};
use super::health::Health;
use super::heartbeats::Reports;
use super::leaders::TakeOvers;
use super::load::LoadTracker;
use super::merge::MergeHandle;
use super::recovery::Recovery;
use super::sites::Sites;
use super::store::Store;
use super::transfer::FirstOrder;
use super::{
    Inner, Layout, OWNER, OperatorRequest, Placement, PlacementDisk, Policy, RequestResult,
};
use crate::checker::names;
use crate::event::EventKind;
use crate::id::{NodeId, ReplicaId, ShardId};
use crate::key::{Descriptor, Key};
use crate::message::ShardLocation;
use crate::runtime::{Runtime, Time};
use crate::trace::Trace;

/// A shard that has taken no step towards its target for this long is stuck. Most steps take milliseconds, and a
/// snapshot takes less than a second.
pub(super) const STUCK_AFTER: Duration = Duration::from_secs(3);

/// Maximum number of shards in the status text.
const SHARDS_NOTED_MAX: usize = 3;

pub(super) struct State {
    this: Weak<Inner>,
    runtime: Runtime,
    pub(super) trace: Trace,
    pub(super) store: Store,
    pub(super) policy: Policy,
    pub(super) sites: Sites,
    /// The number of nodes in the cluster, if the host has named it.
    pub(super) node_count: Option<u16>,
    pub(super) merge_after: Option<Duration>,
    pub(super) shard_keys_max: Option<u64>,
    /// The first ticket is random, so that a process on an old or empty disk does not repeat one.
    pub(super) last_ticket: u64,
    pub(super) reports: Reports,
    pub(super) health: Health,
    pub(super) work: Work,
}

/// The state that placement keeps only in memory, and loses in a crash.
#[derive(Default)]
pub(super) struct Work {
    is_up: bool,
    pub(super) recovery: Recovery,
    /// The shards that have not reached their target.
    pub(super) drivers: LiteMap<ShardId, DriverHandle>,
    pub(super) merges: Vec<MergeHandle>,
    pub(super) changes: LiteMap<ShardId, ChangeNotes>,
    tasks: BTreeSet<Task>,
    pub(super) load: LoadTracker,
    pub(super) take_overs: LiteMap<ShardId, TakeOvers>,
    pub(super) first_orders: LiteMap<ShardId, FirstOrder>,
    /// When placement next looks at all shards.
    pub(super) next_check_at: Time,
}

/// A task that must not run twice at a time.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum Task {
    Sync(NodeId),
    Transfer(ShardId),
    CheckStray(ReplicaId),
    Destroy(ReplicaId),
}

impl State {
    pub(super) fn new(
        this: Weak<Inner>,
        disk: PlacementDisk,
        runtime: Runtime,
        trace: Trace,
    ) -> Self {
        Self {
            last_ticket: runtime.rng("tickets", &[]).next_u64() / 2,
            this,
            runtime,
            store: Store::open(disk, trace.clone()),
            trace,
            policy: Policy::default(),
            sites: Sites::default(),
            node_count: None,
            merge_after: None,
            shard_keys_max: None,
            reports: Reports::default(),
            health: Health::default(),
            work: Work::default(),
        }
    }

    pub(super) fn start(&mut self) {
        self.work.is_up = true;
        self.store.recover();
        (self.reports, self.health) = (Reports::new(self.now()), Health::new(self.now()));
    }

    pub(super) fn crash(&mut self) {
        self.work = Work::default();
        self.trace.record(EventKind::PlacementCrashed { unflushed: self.store.disk.crash() });
    }

    pub(super) fn resume_work(&mut self) {
        for known in self.store.shards() {
            let shard = known.shard;
            let is_unreached = self.target(shard).is_some_and(|it| !it.is_reached(&known.members));
            if is_unreached || known.joint || self.store.requested_split(shard).is_some() {
                self.ensure_driver(shard);
            }
        }
        self.replace_lost_replicas();
        self.store.merges().into_iter().for_each(|intent| self.spawn_merge(intent));
        self.store.removed_replicas().into_iter().for_each(|it| self.ensure_destroyed(it.0));
        self.resume_requests();
    }

    pub(super) fn now(&self) -> Time {
        self.runtime.now()
    }

    pub(super) fn placement(&self) -> Placement {
        Placement(self.this.upgrade().expect("the state is a part of it"))
    }

    pub(super) fn spawn(&self, task: impl Future<Output = ()> + 'static) {
        assert!(self.is_up(), "a crashed placement starts no task");
        self.runtime.spawn(OWNER, task);
    }

    pub(super) fn spawn_once(&mut self, name: Task, task: impl AsyncFnOnce(&Placement) + 'static) {
        if self.work.tasks.insert(name) {
            let placement = self.placement();
            self.spawn(async move {
                task(&placement).await;
                placement.state().work.tasks.remove(&name);
            });
        }
    }

    pub(super) fn is_running(&self, task: Task) -> bool {
        self.work.tasks.contains(&task)
    }

    pub(super) fn is_up(&self) -> bool {
        self.work.is_up
    }

    pub(super) fn shards(&self) -> Vec<ShardLocation> {
        self.store.shards().iter().map(|known| self.location(known)).collect()
    }

    pub(super) fn location(&self, known: &Descriptor) -> ShardLocation {
        ShardLocation { descriptor: known.clone(), leader: self.leader(known.shard) }
    }

    pub(super) fn request_split(&mut self, shard: ShardId, key: Key) -> ShardId {
        let child = self.store.request_split(shard, key);
        // The nodes store the new id while the driver asks for its first report.
        self.sync_all();
        self.ensure_driver(shard);
        child
    }

    pub(super) fn set_layout(&mut self, shard: ShardId, layout: Layout) {
        self.set_target(shard, layout, Author::Operator);
    }

    pub(super) fn set_target(&mut self, shard: ShardId, layout: Layout, author: Author) {
        let nodes = names(layout.nodes());
        let reason = format!("placement avoids one of the nodes, and chose {nodes} instead");
        self.end_requests(
            |it| matches!(it, OperatorRequest::Move(of, old) if *of == shard && *old != layout),
            &RequestResult::Replaced(reason),
        );
        self.store.set_layout(shard, layout);
        self.ensure_driver(shard);
        self.update_driver(shard, |driver| driver.author = author);
        self.sync_all();
    }

    pub(super) fn target(&self, shard: ShardId) -> Option<Arc<Layout>> {
        self.store.layout(shard)
    }

    /// The nodes in the target layout of `shard`, if placement is changing the shard now.
    pub(super) fn unreached_target(&self, shard: ShardId) -> Option<BTreeSet<NodeId>> {
        self.is_changing(shard).then(|| self.target(shard).unwrap_or_default().nodes().collect())
    }

    pub(super) fn target_voters(&self, shard: ShardId) -> Option<BTreeSet<NodeId>> {
        self.target(shard).map(|wanted| wanted.voters.iter().copied().collect())
    }

    pub(super) fn is_reconciled(&self, shard: ShardId) -> bool {
        plant!(DestructionAwaited if self.awaits_destruction(shard) => return false);
        self.is_up() && !self.is_changing(shard)
    }

    fn is_changing(&self, shard: ShardId) -> bool {
        self.work.drivers.contains_key(&shard) || self.is_merging(shard) || self.is_recovering()
    }

    /// Whether placement has made no progress towards the target of `shard` for a while. Such a shard must not block
    /// changes to others.
    pub(super) fn is_stuck(&self, shard: ShardId) -> bool {
        plant!(StuckChangeAwaited => return false);
        let moved_at = self.work.drivers.get(&shard).map(|driver| driver.advanced_at);
        let merge = self.work.merges.iter().find(|merge| merge.shards.contains(&shard));
        let since = moved_at.or(merge.map(|merge| merge.started_at));
        since.is_some_and(|at| self.now().since(at) >= STUCK_AFTER)
    }

    pub(super) fn is_settled(&self, shard: ShardId) -> bool {
        self.is_reconciled(shard) && !self.awaits_destruction(shard)
    }

    /// Whether a removed replica of `shard` may still exist.
    fn awaits_destruction(&self, shard: ShardId) -> bool {
        self.store.removed_replicas().iter().any(|(_, location)| location.shard == shard)
    }

    pub(super) fn is_idle(&self) -> bool {
        let Work { is_up, drivers, merges, .. } = &self.work;
        *is_up && !self.is_recovering() && drivers.is_empty() && merges.is_empty()
    }

    pub(super) fn note(&self) -> String {
        if !self.is_up() {
            return "placement is down".into();
        }
        if let Some(awaited) = self.awaited_nodes() {
            return awaited;
        }
        let Work { drivers, merges, .. } = &self.work;
        let notes = merges.iter().map(|it| &it.note).chain(drivers.values().map(|it| &it.note));
        let drains = self.drains().into_iter().filter(|drain| !drain.is_complete);
        let mut parts: Vec<_> = drains.map(|drain| drain.to_string()).collect();
        parts.extend(notes.take(SHARDS_NOTED_MAX).cloned());
        if let more @ 1.. = (merges.len() + drivers.len()).saturating_sub(SHARDS_NOTED_MAX) {
            parts.push(format!("{more} more shards have not reached their target"));
        }
        parts.join("; ")
    }

    /// The number of tasks, and of rows on disk.
    pub(super) fn usage(&self) -> (usize, usize) {
        (self.runtime.scope_task_count(OWNER), self.store.disk.row_counts().0)
    }
}
