//! The simulator's view of one node's stores. It adds latency to their calls, injects crashes into them, checks their
//! results, and tells the checkers what is durable.

mod call_faults;
mod calls;
mod disk;
mod log;
mod log_model;
mod machine;
mod restart;
mod returned;
mod undropped;

use std::cell::{Cell, RefCell};
use std::collections::VecDeque;
use std::rc::Rc;
use std::sync::Arc;

use futures::channel::oneshot;
use shardscope_runtime::id::{NodeId, ReplicaAddress, ReplicaId, ShardId};
use shardscope_runtime::key::{Key, KeyRange};
use shardscope_runtime::probe::{Fact, Promise, RowFact};
use shardscope_runtime::runtime::{Owner, Rng, Time};

use crate::observer::Observer;
use crate::raft::{LogId, SnapshotEnd};
use crate::rule::{Call, Rule};
use crate::system::Host;
use call_faults::NodeFaults;

pub(crate) use call_faults::{Begun, CallFaults};
pub(crate) use disk::{Disk, FLUSH};
pub(crate) use log::Append;
pub(crate) use log_model::{FoundLog, LogModel};
pub(crate) use restart::{Found, Repairs};
pub(crate) use undropped::{Crashed, Undropped};

/// The checkers work with key ranges. An application has a single one.
const RANGE: KeyRange = KeyRange { start: Key(1), end: Key(2) };

/// The arguments of [`NodeStores::report`].
type Breach = (Rule, Call<'static>, String);

/// What one node's stores have done. Outlives its crashes.
pub(crate) struct NodeStores {
    pub(crate) observer: Rc<Observer>,
    pub(crate) node: NodeId,
    pub(crate) host: Arc<Host>,
    pub(crate) crashed: Rc<Crashed>,
    pub(crate) disk: Disk,
    pub(crate) log: RefCell<LogModel>,
    /// The last entry that OpenRaft has reported as committed.
    pub(crate) committed: Cell<u64>,
    /// The highest such entry, including those before the last restart.
    committed_max: Cell<u64>,
    faults: Rc<CallFaults>,
    own_faults: NodeFaults,
    /// The calls in progress, with their start times, oldest first.
    open_calls: RefCell<Vec<(Call<'static>, Time)>>,
    /// The call from which the node's panic has unwound.
    panicked_call: Cell<Option<Call<'static>>>,
    /// Whether the node has restarted, and its stores have not been checked yet.
    is_restarting: Cell<bool>,
    /// The tasks that wait for entries or snapshots to become durable. Each continues when its sender is dropped.
    waiting: RefCell<Vec<oneshot::Sender<()>>>,
    /// Rows that are not durable yet, each with the number of its call.
    unflushed: RefCell<VecDeque<(u64, Rc<Vec<RowFact>>)>>,
    /// The last entry that the state machine was given.
    given: Cell<u64>,
    /// After a crash, the state machine may have applied parts of the entries up to this one.
    unsure_until: Cell<u64>,
    /// The snapshot that the state machine has now.
    snapshot: Cell<SnapshotEnd>,
    /// The last entry in the newest snapshot that it has had since the node started.
    newest_snapshot: Cell<Option<LogId>>,
    /// The last entry in the last snapshot that it has installed.
    installed: Cell<Option<LogId>>,
    /// Decides which batches are split into single entries.
    batches: RefCell<Rng>,
}

impl NodeStores {
    pub(crate) fn new(
        observer: Rc<Observer>,
        faults: Rc<CallFaults>,
        node: NodeId,
        host: Arc<Host>,
    ) -> Self {
        let runtime = &observer.runtime;
        let stores = Self {
            batches: RefCell::new(runtime.rng("batches", &[node.0.into()])),
            disk: Disk::new(runtime.clone(), Owner { node: node.0, scope: 0 }),
            observer,
            node,
            host,
            faults,
            crashed: Rc::default(),
            open_calls: RefCell::default(),
            log: RefCell::default(),
            committed: Cell::default(),
            committed_max: Cell::default(),
            own_faults: NodeFaults::default(),
            panicked_call: Cell::default(),
            is_restarting: Cell::default(),
            waiting: RefCell::default(),
            unflushed: RefCell::default(),
            given: Cell::default(),
            unsure_until: Cell::default(),
            snapshot: Cell::default(),
            newest_snapshot: Cell::default(),
            installed: Cell::default(),
        };
        let ReplicaAddress { shard, replica, .. } = stores.address();
        stores.write_durably(vec![RowFact::Record { replica, shard, destroyed: false }]);
        stores
    }

    pub(crate) fn replica(&self) -> ReplicaId {
        ReplicaId(self.node.0.into())
    }

    pub(crate) fn address(&self) -> ReplicaAddress {
        ReplicaAddress { node: self.node, shard: ShardId::GROUP, replica: self.replica() }
    }

    pub(crate) fn owner(&self) -> Owner {
        Owner { node: self.node.0, scope: 0 }
    }

    /// Whether a report or a page will show entries and states.
    pub(crate) fn has_reader(&self) -> bool {
        self.observer.record.has_reader
    }

    /// The node sends a reply that promises this.
    pub(crate) fn promise(&self, promise: Promise) {
        self.observer.probe.record(|| Fact::ReplySent { address: self.address(), promise });
    }

    /// The number of the term of the last saved vote.
    pub(crate) fn term(&self) -> u64 {
        self.log.borrow().vote().map_or(0, |vote| vote.number)
    }

    /// The node crashes.
    pub(crate) fn crash(&self) {
        self.observer.has_crash.set(true);
        self.disk.crash();
        self.interrupt_calls();
        // A thread that stays blocked never drops its call.
        self.open_calls.take();
        self.unsure_until.set(self.given.get());
        self.unflushed.borrow_mut().clear();
        self.observer.probe.record(|| Fact::Crashed { node: self.node });
    }

    /// Waits until `holds`, a condition on what is durable, is true.
    async fn until(&self, holds: impl Fn() -> bool) {
        while !holds() {
            let (sender, receiver) = oneshot::channel();
            self.waiting.borrow_mut().push(sender);
            let _ = receiver.await;
        }
    }

    fn wake_waiting(&self) {
        self.waiting.take();
    }

    fn record_written(&self, rows: Vec<RowFact>) -> Rc<Vec<RowFact>> {
        let rows = Rc::new(rows);
        let (node, by) = (self.node, self.owner());
        self.observer.probe.record(|| Fact::Written { node, by, rows: Rc::clone(&rows) });
        rows
    }

    fn record_durable(&self, rows: Rc<Vec<RowFact>>) {
        self.observer.probe.record(|| Fact::Durable { node: self.node, rows });
    }

    /// Writes rows that are durable at once.
    fn write_durably(&self, rows: Vec<RowFact>) {
        self.record_durable(self.record_written(rows));
    }
}
