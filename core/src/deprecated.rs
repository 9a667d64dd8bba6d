//! The names of earlier versions. They keep existing code working.
//!
//! Each module here holds the old names of one public module, which re-exports them.
#![allow(missing_docs, reason = "the notes name the documented items")]
#![allow(deprecated, reason = "deprecated items use each other")]

use std::collections::BTreeSet;
use std::ops::RangeInclusive;
use std::rc::Rc;
use std::time::Duration;

use shardscope_runtime::deprecated::{HasRows, StoresReplicas};

use crate::client::{Client, ClientActivity, ClientStatus, ClientTask};
use crate::disk::{Batch, Disk, DiskObserver, Medium};
use crate::event::Refusal;
use crate::id::{NodeId, ReplicaAddress, ReplicaId, ShardId};
use crate::key::{Key, KeyRange};
use crate::message::{Message, Reply, ShardLoad};
use crate::network::Network;
use crate::node::Node;
use crate::node::status::NodeReport;
use crate::placement::hot::{AutoSplit, HOT_OPERATIONS_PER_SECOND, HotStreak};
use crate::placement::{Layout, Placement, PlacementDisk, Policy};
use crate::raft::log_store::LogStore;
use crate::raft::state_machine::StateMachine;
use crate::raft::types::{NodeDisk, Part, ReplicaRows, RowKey};
use crate::raft::{RaftHandle, ReadError, WriteError};
use crate::replica::{FaultError, LogTail, ReplicaStatus, stored_status};
use crate::router::Router;
use crate::runtime::{LocalInstant, Runtime};
use crate::timeouts::Timeouts;
use crate::trace::Trace;
use crate::traffic::Endpoint;

impl StoresReplicas for NodeDisk {
    fn stored_status(&self, address: ReplicaAddress) -> ReplicaStatus {
        stored_status(address, self)
    }
}

impl HasRows<Part, RowKey> for ReplicaId {
    fn row_key(self, part: Part) -> RowKey {
        ReplicaRows::row(self, part)
    }
    fn row_keys(self) -> RangeInclusive<RowKey> {
        ReplicaRows::rows(self)
    }
}

#[doc(hidden)]
impl Client {
    #[deprecated(note = "renamed to `continue_after`")]
    pub fn number_operations_behind(&self, last: u64) {
        self.continue_after(last);
    }
    #[deprecated(note = "renamed to `set_background_load`")]
    pub fn set_loading(&self, on: bool) {
        self.set_background_load(on);
    }
    #[deprecated(note = "renamed to `activity`")]
    pub fn facts(&self) -> ClientActivity {
        self.activity()
    }
    #[deprecated(note = "renamed to `status`")]
    pub fn standing(&self) -> ClientStatus {
        self.status()
    }
}

#[doc(hidden)]
impl ClientTask {
    #[deprecated(note = "renamed to `put_unique`")]
    pub fn fresh_put(key: Key) -> Self {
        Self::put_unique(key)
    }
}

#[doc(hidden)]
impl<K: Ord + Copy + 'static, V: 'static> Disk<K, V> {
    #[deprecated(note = "renamed to `with_medium`")]
    pub fn on(medium: Rc<dyn Medium<K, V>>) -> Self {
        Self::with_medium(medium)
    }
    #[deprecated(note = "renamed to `set_observer`")]
    pub fn watch(&self, observer: Rc<dyn DiskObserver<K, V>>) {
        self.set_observer(observer);
    }
    #[deprecated(note = "renamed to `write_durable_then`")]
    pub fn write_durable_telling<F: FnOnce() + 'static>(
        &self,
        batch: Batch<K, V>,
        durable: F,
    ) -> impl Future<Output = ()> + use<K, V, F> {
        self.write_durable_then(batch, durable)
    }
    #[deprecated(note = "renamed to `erase`")]
    pub fn lose(&self) {
        self.erase();
    }
}

#[allow(non_upper_case_globals, reason = "they stand for variants")]
impl Reply {
    #[deprecated(note = "renamed to `ShardNotFound`")]
    pub const NotHere: Self = Self::ShardNotFound;
    #[deprecated(note = "renamed to `NotReady`")]
    pub const NotNow: Self = Self::NotReady;
}

#[doc(hidden)]
impl Node {
    #[deprecated(note = "renamed to `queue`")]
    pub fn line(&self) -> Vec<Endpoint> {
        self.queue()
    }
    #[deprecated(note = "renamed to `report`")]
    pub fn standing(&self, entries: usize) -> NodeReport {
        self.report(entries)
    }
}

#[allow(non_upper_case_globals, reason = "they stand for variants")]
impl FaultError {
    #[deprecated(note = "renamed to `Asleep`")]
    pub const Sleeps: Self = Self::Asleep;
    #[deprecated(note = "renamed to `AlreadyLeads`")]
    pub const Leads: Self = Self::AlreadyLeads;
    #[deprecated(note = "renamed to `ApplyAlreadyHeld`")]
    pub const AppliesHeld: Self = Self::ApplyAlreadyHeld;
    #[deprecated(note = "renamed to `ApplyNotHeld`")]
    pub const Applies: Self = Self::ApplyNotHeld;
}

impl LogTail {
    #[deprecated(note = "replaced by `read`")]
    pub fn of(address: ReplicaAddress, log: &LogStore, limit: usize) -> Self {
        let stored = ReplicaAddress { replica: log.replica, ..address };
        Self { address, ..Self::read(stored, &log.disk, limit) }
    }
}

#[doc(hidden)]
impl Placement {
    #[deprecated(note = "renamed to `open`")]
    pub fn on(
        disk: PlacementDisk,
        runtime: Runtime,
        network: Network<Message>,
        trace: Trace,
    ) -> Self {
        Self::open(disk, runtime, network, trace)
    }
    #[deprecated(note = "replaced by `set_policy`; this resets the rest of the policy")]
    pub fn watch_load(&self, auto_split: AutoSplit, balance: bool) {
        self.set_policy(Policy { auto_split, balance, ..Policy::default() });
    }
    #[deprecated(note = "renamed to `request_split`")]
    pub fn want_split(&self, shard: ShardId, key: Key) -> ShardId {
        self.request_split(shard, key)
    }
    #[deprecated(note = "renamed to `set_layout`")]
    pub fn want_layout(&self, shard: ShardId, layout: Layout) {
        self.set_layout(shard, layout);
    }
    #[deprecated(note = "renamed to `is_reconciled`")]
    pub fn is_as_wanted(&self, shard: ShardId) -> bool {
        self.is_reconciled(shard)
    }
    #[deprecated(note = "renamed to `target_voters`")]
    pub fn wanted_voters(&self, shard: ShardId) -> Option<BTreeSet<NodeId>> {
        self.target_voters(shard)
    }
}

impl HotStreak {
    #[deprecated(note = "replaced by `add`")]
    pub fn note(&mut self, report: &ShardLoad) -> Option<Vec<KeyRange>> {
        self.add(report, HOT_OPERATIONS_PER_SECOND)
    }
}

impl RaftHandle {
    #[deprecated(note = "renamed to `last_quorum_ack`")]
    pub fn acknowledged(&self) -> Option<LocalInstant> {
        self.last_quorum_ack()
    }
    #[deprecated(note = "renamed to `wait_until_applied`")]
    pub async fn applied(&self, index: u64, timeout: Duration) -> Result<(), ReadError> {
        self.wait_until_applied(index, timeout).await
    }
    #[deprecated(note = "replaced by `campaign(true)`")]
    pub async fn ask_for_votes(&self) -> Result<(), WriteError> {
        self.campaign(true).await
    }
    #[deprecated(note = "renamed to `check_transfer_target`")]
    pub async fn check_heir(&self, to: ReplicaId) -> Result<(), Refusal> {
        self.check_transfer_target(to).await
    }
    #[deprecated(note = "renamed to `wait_for_role`")]
    pub async fn is_back(&self, timeout: Duration) {
        self.wait_for_role(timeout).await;
    }
    #[deprecated(note = "renamed to `can_execute_orders`")]
    pub fn is_in_charge(&self) -> bool {
        self.can_execute_orders()
    }
    #[deprecated(note = "replaced by `last_log` and `committed` of `status`")]
    pub fn uncommitted(&self) -> u64 {
        let status = self.status();
        status.last_log.saturating_sub(status.committed)
    }
}

impl LogStore {
    #[deprecated(note = "renamed to `wait_until_durable`")]
    pub async fn synced(&self) {
        self.wait_until_durable().await;
    }
    #[cfg(not(feature = "plants"))]
    #[deprecated(note = "only for builds with the feature `plants`")]
    pub fn drop_last(&self) {
        if let Some(last) = self.last() {
            let mut batch = Batch::default();
            let first = self.replica.row(Part::Entry(last.index));
            batch.delete_range(first..=self.replica.row(Part::Entry(u64::MAX)));
            self.disk.write(batch, None);
        }
    }
}

impl StateMachine {
    #[deprecated(note = "renamed to `report_contents`")]
    pub fn tell_what_it_holds(&self) {
        self.report_contents();
    }
    #[deprecated(note = "renamed to `report_expelled`")]
    pub fn expelled(&self) {
        self.report_expelled();
    }
}

#[allow(non_upper_case_globals, reason = "they stand for variants")]
impl Part {
    #[deprecated(note = "renamed to `MinReplicaId`")]
    pub const Floor: Self = Self::MinReplicaId;
}

impl Router {
    #[deprecated(note = "renamed to `set_leader`")]
    pub fn believe_leader(&mut self, key: Key, leader: NodeId) {
        self.set_leader(key, leader);
    }
    #[deprecated(note = "renamed to `record_failure`")]
    pub fn doubt_leader(&mut self, key: Key, asked: NodeId) {
        self.record_failure(key, asked);
    }
    #[deprecated(note = "renamed to `mark_exhausted`")]
    pub fn exhaust(&mut self, key: Key) {
        self.mark_exhausted(key);
    }
    #[deprecated(note = "renamed to `reset_failures`")]
    pub fn trust(&mut self, key: Key) {
        self.reset_failures(key);
    }
}

#[doc(hidden)]
impl Timeouts {
    #[deprecated(note = "renamed to `forwarded`")]
    pub fn passed_on(&self) -> Duration {
        self.forwarded()
    }
}

pub(crate) mod client {
    #[deprecated(note = "renamed to `ClientActivity`")]
    pub type ClientFacts = crate::client::ClientActivity;
    #[deprecated(note = "renamed to `ClientStatus`")]
    pub type ClientStanding = crate::client::ClientStatus;
    #[deprecated(note = "renamed to `PendingOperation`")]
    pub type Pending = crate::client::PendingOperation;
    #[deprecated(note = "renamed to `ClientTask`")]
    pub type Task = crate::client::ClientTask;
}

pub(crate) mod config {
    use crate::raft::config::RaftConfig;

    #[deprecated(
        note = "no raft starts as a leader: this one campaigns at once, as with `RaftOptions::leader_restore`"
    )]
    pub fn of_woken_leader(config: &RaftConfig) -> RaftConfig {
        openraft::Config { enable_leader_restore: Some(true), ..(**config).clone() }.into()
    }
}

pub(crate) mod disk {
    // A trait can have no deprecated alias.
    pub use crate::disk::DiskObserver as Watcher;

    #[deprecated(note = "renamed to `RowChange`")]
    pub type Change<K, V> = crate::disk::RowChange<K, V>;
    #[deprecated(note = "renamed to `FlushCallback`")]
    pub type Done = crate::disk::FlushCallback;
}

pub(crate) mod message {
    #[deprecated(note = "renamed to `PlacementOrder`")]
    pub type Admin = crate::message::PlacementOrder;
    #[deprecated(note = "renamed to `OrderReply`")]
    pub type AdminReply = crate::message::OrderReply;
    #[deprecated(note = "renamed to `LedShard`")]
    pub type Led = crate::message::LedShard;
    #[deprecated(note = "renamed to `ShardLocation`")]
    pub type Located = crate::message::ShardLocation;
    #[deprecated(note = "renamed to `SleepRequest`")]
    pub type Rest = crate::message::SleepRequest;
}

pub(crate) mod node {
    impl crate::node::Node {
        #[doc(hidden)]
        #[deprecated(note = "renamed to `set_node_count`")]
        pub fn guard_disk(&self, nodes: u16) {
            self.set_node_count(nodes);
        }
    }

    #[deprecated(note = "renamed to `FaultError`")]
    pub type NotDone = crate::node::FaultError;

    #[deprecated(note = "renamed to `status`")]
    pub mod standing {
        pub use crate::node::status::{leader, shards};

        #[deprecated(note = "moved to `node::status::LogTail`")]
        pub type LogTail = crate::node::status::LogTail;
        #[deprecated(note = "renamed to `NodeReport`")]
        pub type NodeStanding = crate::node::status::NodeReport;
        #[deprecated(note = "renamed to `ReplicaStatus`")]
        pub type ReplicaStanding = crate::replica::ReplicaStatus;
    }
}

pub(crate) mod placement {
    #[doc(hidden)]
    impl crate::placement::Placement {
        #[deprecated(note = "renamed to `set_node_count`")]
        pub fn guard_disk(&self, nodes: u16) -> crate::guard::Ledger {
            self.set_node_count(nodes);
            self.ledger_with_plans()
        }

        #[deprecated(note = "use `open` and `set_node_count`")]
        pub fn open_guarded(
            disk: crate::placement::PlacementDisk,
            runtime: crate::runtime::Runtime,
            network: crate::network::Network<crate::message::Message>,
            trace: crate::trace::Trace,
            nodes: u16,
        ) -> Self {
            let placement = Self::open(disk, runtime, network, trace);
            if nodes > 0 {
                placement.set_node_count(nodes);
            }
            placement
        }
    }

    #[deprecated(note = "renamed to `LEARNER_LAG_MAX`")]
    pub const CAUGHT_UP_WITHIN: u64 = crate::placement::LEARNER_LAG_MAX;
}

pub(crate) mod hot {
    use crate::key::{Key, KeyRange};
    use crate::placement::hot;

    #[deprecated(note = "renamed to `HOT_OPERATIONS_PER_SECOND`")]
    pub const HOT_OPERATIONS: u32 = hot::HOT_OPERATIONS_PER_SECOND;
    #[deprecated(note = "renamed to `HotStreak`")]
    pub type Streak = hot::HotStreak;
    #[deprecated(note = "renamed to `best_split_key`")]
    pub fn best_key(range: &KeyRange, samples: &[KeyRange]) -> Option<Key> {
        hot::best_split_key(range, samples)
    }
}

#[cfg(not(feature = "plants"))]
pub(crate) mod plant {
    use crate::id::ReplicaId;
    use crate::plant::Plant;

    #[deprecated(note = "only for builds with the feature `plants`")]
    pub const fn is(_: Plant) -> bool {
        false
    }
    // Programs call it in constants.
    #[allow(deprecated)]
    const _: bool = is(Plant::NoTombstone);

    #[deprecated(note = "does nothing: this build has no planted bugs")]
    pub fn keep_lease(_: ReplicaId, _: impl FnOnce() -> u64) {}
    #[deprecated(note = "always false: this build has no planted bugs")]
    pub fn has_lease(_: ReplicaId, _: impl FnOnce() -> u64) -> bool {
        false
    }
}

pub(crate) mod raft {
    pub use group::{Group, GroupStatus};

    #[deprecated(note = "renamed to `handle`")]
    pub mod group {
        #[deprecated(note = "renamed to `RaftHandle`")]
        pub type Group = crate::raft::handle::RaftHandle;
        #[deprecated(note = "renamed to `RaftStatus`")]
        pub type GroupStatus = crate::raft::handle::RaftStatus;
        #[deprecated(note = "renamed to `RaftParts`")]
        pub type Parts<P> = crate::raft::handle::RaftParts<P>;
    }

    #[deprecated(note = "renamed to `to_node`")]
    pub mod effect {
        #[deprecated(note = "renamed to `ToNode`")]
        pub type Effect = crate::raft::ToNode;
        #[deprecated(note = "renamed to `NotifyNode`")]
        pub type TellNode = crate::raft::NotifyNode;
        #[deprecated(note = "moved to `raft::message::Sender`")]
        pub type Sender = crate::raft::message::Sender;
    }

    #[deprecated(note = "split into `bootstrap` and `rows`")]
    pub mod birth {
        use crate::id::ReplicaId;
        use crate::raft::types::{NodeBatch, NodeDisk};
        use crate::raft::{bootstrap, rows};

        pub use bootstrap::{
            INITIAL_INDEX, INITIAL_TERM, child_membership, first_leader, first_rows, first_shards,
            first_vote, membership, put_first_rows,
        };
        pub use rows::{catalog, descriptor, is_initialized, range, snapshot};

        #[deprecated(note = "renamed to `bootstrap::has_first_vote`")]
        pub fn is_untouched(disk: &NodeDisk, replica: ReplicaId) -> bool {
            bootstrap::has_first_vote(disk, replica)
        }
        #[deprecated(note = "renamed to `rows::min_replica_id`")]
        pub fn floor(disk: &NodeDisk) -> Option<ReplicaId> {
            rows::min_replica_id(disk)
        }
        #[deprecated(note = "renamed to `rows::put_min_replica_id`")]
        pub fn put_floor(batch: &mut NodeBatch, id: ReplicaId) {
            rows::put_min_replica_id(batch, id);
        }
    }
}

pub(crate) mod state {
    #[deprecated(note = "renamed to `SplitResult`")]
    pub type Halves = crate::raft::state::SplitResult;
    #[deprecated(note = "renamed to `ClientSession`")]
    pub type Session = crate::raft::state::ClientSession;
}

pub(crate) mod transport {
    #[deprecated(note = "renamed to `Connection`")]
    pub type Lane<P> = crate::raft::transport::Connection<P>;
}
