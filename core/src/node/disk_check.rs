//! Finds out whether the node's own disk is an old copy. Its replicas would then have forgotten votes and entries.
//!
//! Before the node starts any replica, it asks its witnesses. It treats an old copy like a lost disk, but keeps the rows
//! until placement has replaced the replicas: they may be the last copy of a shard.
//!
//! While the node runs, it announces its progress. If only that reveals an old copy, the node halts (`halt.rs`).

use std::cell::{Cell, RefCell};
use std::time::Duration;

use super::Node;
use crate::event::{EventKind, Origin};
use crate::guard::{GuardMessage, Halt, History, Lineage, Stamp, Verdict};
use crate::id::{NodeId, ReplicaId, ShardId};
use crate::key::Descriptor;
use crate::message::Message;
use crate::network::Envelope;
use crate::order::Order as _;
use crate::raft::rows;
use crate::raft::types::{NodeBatch, Part, ReplicaRows, Row};
use crate::traffic::Endpoint;

/// The interval of announcements. Only a leader can recognize a copy that is younger than this.
const INTERVAL: Duration = Duration::from_millis(500);
/// How long a node that is starting waits for all witnesses. After that, one other node is enough.
const WAIT_FOR_ALL: Duration = Duration::from_secs(1);
const POLL_INTERVAL: Duration = Duration::from_millis(10);

#[derive(Default)]
pub(super) struct DiskCheck {
    /// The nodes of the cluster.
    nodes: RefCell<Vec<NodeId>>,
    /// Whether the node waits for its witnesses, and has not started its replicas.
    pub(super) is_waiting: Cell<bool>,
    /// The witnesses that have answered the last question, or know the last announcement.
    answered: RefCell<Vec<Endpoint>>,
    /// The guards' own writes are no progress. Otherwise idle nodes would keep each other busy.
    own_writes: Cell<u64>,
    /// The lineage that a crash would leave, while a newer one is being flushed.
    pub(super) durable: RefCell<Option<Lineage>>,
    /// A copy of the row `Halted`, because every message needs it.
    pub(super) halt: Cell<Option<Halt>>,
}

impl Node {
    /// Names all nodes of the cluster as witnesses. By default, a node knows only those with which it shares a shard.
    #[doc(hidden)]
    pub fn set_node_count(&self, nodes: u16) {
        self.0.disk_check.nodes.replace((1..=nodes).map(NodeId).collect());
    }

    pub(super) fn find_witnesses(&self) {
        let mut nodes = self.0.disk_check.nodes.borrow_mut();
        if nodes.is_empty() {
            nodes.extend(
                self.stored_shards().flat_map(|shard| shard.members).map(|member| member.node),
            );
            nodes.order();
            nodes.dedup();
        }
    }

    fn stored_shards(&self) -> impl Iterator<Item = Descriptor> {
        let live = rows::live(self.id(), self.disk()).into_iter();
        live.filter_map(|address| rows::descriptor(self.disk(), address.replica))
    }

    /// Whether the node runs no replica yet, because it does not know whether its disk is an old copy.
    #[doc(hidden)]
    pub fn is_checking_disk(&self) -> bool {
        self.0.disk_check.is_waiting.get()
    }

    /// Asks the witnesses, and then starts the replicas.
    pub(super) async fn check_and_start(self, origin: Origin, campaigns: Vec<ShardId>) {
        let (runtime, check) = (&self.0.context.runtime, &self.0.disk_check);
        let (began, mut next_question) = (runtime.now(), runtime.now());
        check.answered.take();
        self.fence_off_lost_replicas();
        while self.halted().is_none() && self.must_wait(runtime.now().since(began)) {
            if runtime.now() >= next_question {
                next_question = runtime.now() + INTERVAL;
                self.tell_witnesses(&GuardMessage::AskStamps);
            }
            runtime.sleep(POLL_INTERVAL).await;
        }
        // The disk must show that it has run before any replica can write to it.
        if self.halted().is_none() {
            self.advance_lineage().await;
            self.announce();
        }
        // A split before this could give its child ids that the disk then refuses.
        if self.must_rejoin() {
            self.clone().join().await;
        }
        if self.halted().is_some() {
            return;
        }
        check.is_waiting.set(false);
        self.start_replicas(origin, &campaigns);
        self.deliver_inbox();
    }

    /// Whether the node has used another disk since this one, and has not joined again.
    pub(super) fn must_rejoin(&self) -> bool {
        rows::lineage(self.disk()).is_some_and(|lineage| lineage.must_rejoin())
    }

    fn must_wait(&self, waited: Duration) -> bool {
        plant!(OldDiskTrusted => return false);
        let (answered, disk) = (self.0.disk_check.answered.borrow(), self.disk());
        // Without another node, only a shard with one voter can do anything.
        let is_only_voter =
            |shard: Descriptor| shard.members.iter().all(|m| !m.voter || m.node == self.id());
        let votes_alone = || self.stored_shards().any(is_only_voter);
        let has_heard_node = answered.iter().any(|witness| *witness != Endpoint::Placement);
        rows::min_replica_id(disk).is_some()
            && answered.len() < self.witnesses().count()
            && (waited < WAIT_FOR_ALL || !(has_heard_node || votes_alone()))
    }

    pub(super) async fn announce_progress(self) {
        let (context, check) = (&self.0.context, &self.0.disk_check);
        let mut announced = None;
        while self.halted().is_none() {
            if rows::min_replica_id(self.disk()).is_none() {
                context.runtime.sleep(POLL_INTERVAL).await;
                continue;
            }
            let progress = Some(self.disk().write_count() - check.own_writes.get());
            if std::mem::replace(&mut announced, progress) != progress {
                self.advance_lineage().await;
            }
            self.announce();
            context.runtime.sleep(INTERVAL).await;
        }
    }

    /// Counts a step of the run that belongs to this start of the node, and waits until that is durable.
    async fn advance_lineage(&self) {
        let (context, check) = (&self.0.context, &self.0.disk_check);
        let Some(mut lineage) = rows::lineage(self.disk()) else { return };
        check.durable.replace(Some(lineage.clone()));
        lineage.advance(
            context.runtime.rng("run", &[self.id().0.into(), self.starts().into()]).next_u64(),
        );
        self.write_own_row(Part::Lineage, Row::Lineage(lineage.into())).await;
        check.durable.take();
        check.answered.take();
    }

    fn announce(&self) {
        if let Some(lineage) = rows::lineage(self.disk()) {
            self.tell_witnesses(&GuardMessage::Announce(lineage.into()));
        }
    }

    /// What the node knows about the past of all disks. No crash can undo any of it.
    pub(super) fn history(&self) -> History {
        let durable = self.0.disk_check.durable.borrow().clone();
        rows::history_with(self.id(), self.disk(), durable.or_else(|| rows::lineage(self.disk())))
    }

    fn witnesses(&self) -> impl Iterator<Item = Endpoint> {
        let others =
            self.0.disk_check.nodes.borrow().clone().into_iter().filter(|id| *id != self.id());
        others.map(Endpoint::Node).chain([Endpoint::Placement])
    }

    fn tell_witnesses(&self, message: &GuardMessage) {
        let answered = self.0.disk_check.answered.borrow().clone();
        for witness in self.witnesses().filter(|witness| !answered.contains(witness)) {
            self.send_guard_message(witness, message.clone());
        }
    }

    pub(super) fn send_guard_message(&self, to: Endpoint, message: GuardMessage) {
        let from = Endpoint::Node(self.id());
        self.0.context.network.send(Envelope::new(from, to, None, Message::Guard(message)));
    }

    /// Writes a row of the guards at once. The future completes when it is durable.
    pub(super) fn write_own_row(&self, part: Part, row: Row) -> impl Future<Output = ()> + use<> {
        self.0.disk_check.own_writes.update(|writes| writes + 1);
        let mut batch = NodeBatch::default();
        batch.put(rows::NODE.row(part), row);
        self.disk().write_durable(batch)
    }

    pub(super) fn receive_stamps(&self, witness: Endpoint, stamps: &[Stamp]) {
        let Some(lineage) = rows::lineage(self.disk()) else { return };
        if self.is_checking_disk() || lineage.stamp().is_some_and(|own| stamps.contains(&own)) {
            let mut answered = self.0.disk_check.answered.borrow_mut();
            answered.retain(|other| *other != witness);
            answered.push(witness);
        }
        match lineage.judge(stamps) {
            Verdict::Current => {}
            Verdict::OldCopy if self.is_checking_disk() => self.distrust_disk(witness),
            Verdict::OldCopy => self.halt(Halt::UsedOldCopy(witness)),
            Verdict::SetAside(from) => self.refuse_ids_of_other_disk(lineage, from),
        }
    }

    /// Announces the lineage to a witness again, which has started and may have lost its stamps.
    pub(super) fn remind(&self, witness: Endpoint) {
        if !self.is_checking_disk() {
            self.0.disk_check.answered.borrow_mut().retain(|other| *other != witness);
        }
    }

    fn refuse_ids_of_other_disk(&self, mut lineage: Lineage, from: ReplicaId) {
        if !lineage.must_rejoin() && !self.is_checking_disk() {
            self.0.context.spawn(self.clone().join());
        }
        lineage.set_aside(from);
        drop(self.write_own_row(Part::Lineage, Row::Lineage(lineage.into())));
    }

    /// Gives up all replicas, and joins the cluster as if the disk were empty.
    pub(super) fn distrust_disk(&self, witness: Endpoint) {
        let context = &self.0.context;
        context.trace.record(EventKind::OldDiskFound { node: context.node, witness });
        self.disk().write_and_flush(rows::distrust(self.disk(), witness));
        self.fence_off_lost_replicas();
        if !self.is_checking_disk() {
            context.spawn(self.clone().join());
        }
    }

    fn fence_off_lost_replicas(&self) {
        for address in rows::live(self.id(), self.disk()) {
            if !self.may_hold(address.replica) {
                self.stop_replica(address);
                self.fence(address);
            }
        }
    }
}
