//! Creates, starts and destroys the node's replicas.
//!
//! A message for an unknown replica is treated as in TiKV: see `Peer::replicate`, `maybe_create_peer` and the
//! tombstone checks in `components/raftstore/src/store/fsm/store.rs`.

use super::{DESTROYED_MAX, Node};
use crate::event::EventKind;
use crate::id::{ReplicaAddress, ReplicaId, ShardId};
use crate::key::{Epoch, KeyRange};
use crate::raft::message::Sender;
use crate::raft::types::{NodeBatch, Part, Record, RecordState, ReplicaRows, Row};
use crate::raft::{frozen, rows};
use crate::replica::{Replica, Start};
use crate::runtime::Time;

/// Whether a replica may receive a message.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Admission {
    /// The node holds the replica, or has just created it.
    Admitted,
    /// The replica was destroyed or replaced.
    Gone,
    /// The sender may retry later: an older replica may still be a member, or the node has not joined the cluster yet.
    NotNow,
}

impl Node {
    /// Creates a replica and starts it from its rows. It replaces the shard's previous replica on this node.
    pub(super) fn start_replica(&self, address: ReplicaAddress, start: Start) -> Replica {
        assert_eq!(address.node, self.id(), "a node runs only its own replicas");
        debug_assert!(
            self.replica(address.shard)
                .is_none_or(|held| held.address().replica <= address.replica),
            "a newer replica never gives way to an older one: {address:?}"
        );
        let replica = Replica::new(address, self.0.context.clone());
        self.0.replicas.insert(replica.clone());
        self.run(&replica, start);
        replica
    }

    /// Starts a replica, and then delivers the messages that have waited for it.
    pub(super) fn run(&self, replica: &Replica, start: Start) {
        let node = self.clone();
        let replica = replica.clone();
        let context = &self.0.context;
        context.runtime.spawn(context.owner(replica.address().replica), async move {
            let has_led = node.forgets_leadership(&replica, start);
            let waiting = replica.start(start).await;
            if has_led {
                node.wake_followers(&replica);
            }
            waiting.into_iter().for_each(|envelope| node.receive(envelope));
            let held = replica.finish_waking(start.campaigns).await;
            held.into_iter().for_each(|envelope| node.receive(envelope));
        });
    }

    /// Decides whether a message of `sender` may reach `replica`, and creates the replica if necessary.
    ///
    /// An older replica of the shard that has data is destroyed only if the sender has applied a newer membership than
    /// the older replica's log contains, which proves that it was removed. OpenRaft sends to new members before their
    /// membership is committed. So without this rule, a deposed leader could destroy a voter's data in favour of a
    /// replica that never becomes a member. (TiKV destroys the older peer for any greater id, because its memberships
    /// take effect only when they are applied.)
    pub(super) fn admit(
        &self,
        shard: ShardId,
        replica: ReplicaId,
        sender: Option<Sender>,
    ) -> Admission {
        let disk = &self.0.context.disk;
        match rows::min_replica_id(disk) {
            None => return Admission::NotNow,
            Some(min) if replica < min => return Admission::Gone,
            Some(_) => {}
        }
        let here = self.replica(shard);
        match here.as_ref().map(|here| here.address().replica) {
            Some(id) if id == replica => return Admission::Admitted,
            Some(id) if id > replica => return Admission::Gone,
            _ => {}
        }
        let known = self.records_of(shard);
        let is_gone = known.iter().any(|(id, r)| *id >= replica && r.state != RecordState::Live);
        plant!(TombstoneIgnored => let is_gone = false);
        // The shard of a damaged replica may be unknown.
        if is_gone || rows::is_damaged(disk, replica) {
            return Admission::Gone;
        }
        if rows::may_be_elsewhere(disk, replica) {
            if !self.must_rejoin() {
                self.fence(self.address(shard, replica));
            }
            return Admission::NotNow;
        }
        if let Some(older) = here {
            let is_initialized = rows::is_initialized(disk, older.address().replica);
            let newest = || sender.zip(older.conf_ver_in_log());
            if is_initialized && newest().is_none_or(|(sender, own)| sender.conf_ver <= own) {
                return Admission::NotNow;
            }
            drop(self.destroy(older.address()));
        }
        let address = self.address(shard, replica);
        let is_known = known.iter().any(|(id, _)| *id == replica);
        plant!(CatalogRowNotWritten => let is_known = true);
        if !is_known {
            let record = Record { shard, state: RecordState::Live };
            let mut batch = NodeBatch::default();
            batch.put(replica.row(Part::Record), Row::Record(record));
            disk.write_and_flush(batch);
        }
        self.start_replica(address, Start::new(crate::event::Origin::Message));
        Admission::Admitted
    }

    /// Whether the node has joined the cluster and `replica` was not lost with an older disk.
    #[doc(hidden)]
    pub fn may_hold(&self, replica: ReplicaId) -> bool {
        rows::min_replica_id(&self.0.context.disk).is_some_and(|min| replica >= min)
    }

    /// The records of a shard's replicas in the catalog, by id.
    fn records_of(&self, shard: ShardId) -> Vec<(ReplicaId, Record)> {
        rows::catalog(&self.0.context.disk).into_iter().filter(|(_, r)| r.shard == shard).collect()
    }

    /// Another shard whose replica on this node holds a part of `range`, or is installing a snapshot that does (TiKV:
    /// `check_snapshot` and `pending_snapshot_regions`). Replicas that the snapshot `replaces` do not count.
    pub(super) fn find_overlap(
        &self,
        shard: ShardId,
        range: &KeyRange,
        replaces: &dyn Fn(ReplicaId) -> bool,
    ) -> Option<ShardId> {
        plant!(OverlappingSnapshotInstalled => return None);
        let mut others = self.replicas();
        others.retain(|replica| replica.address().shard != shard);
        let holds = |r: &&Replica| {
            r.range().is_some_and(|held| held.overlaps(range)) && !replaces(r.address().replica)
        };
        let installs = |r: &&Replica| r.installing().iter().any(|held| held.overlaps(range));
        let found = others.iter().find(holds).or_else(|| others.iter().find(installs));
        found.map(|replica| replica.address().shard)
    }

    /// Destroys a replica that has applied its own removal. A leader first transfers its leadership.
    pub(super) fn destroy_removed(&self, address: ReplicaAddress) {
        let here = self.replica(address.shard).filter(|here| here.address() == address);
        let raft = here.and_then(|here| here.raft());
        if raft.is_some_and(|raft| !raft.is_leader()) {
            drop(self.destroy(address));
        }
    }

    /// Why a replica that placement wants to destroy must stay for now.
    pub(super) fn reason_to_keep(&self, address: ReplicaAddress) -> Option<&'static str> {
        let here = self.replica(address.shard).filter(|here| here.address() == address)?;
        // Otherwise its shard would be without a leader.
        if here.raft().is_some_and(|raft| raft.machine().is_removed() && raft.is_leader()) {
            return Some("the replica must transfer its leadership first");
        }
        plant!(FrozenCopyDestroyedEarly => return None);
        frozen::is_needed(self.disk(), address.replica)
            .then_some("the left shard must absorb the replica first")
    }

    /// Destroys a replica: one batch deletes its rows and writes a tombstone. Returns a future that waits until the
    /// batch is durable.
    ///
    /// The tombstone prevents a late message from creating the replica again, so even a replica that never existed on
    /// this node gets one. No tombstone is needed if the node refuses such a message anyway, because its disk has a
    /// newer replica of the shard, or because the disk itself is newer than the replica. An older replica of the shard
    /// stays.
    pub(super) fn destroy(&self, address: ReplicaAddress) -> impl Future<Output = ()> + use<> {
        let ReplicaAddress { shard, replica, .. } = address;
        let context = &self.0.context;
        let held = self.replica(shard);
        let here = held.clone().filter(|held| held.address() == address);
        // An event would seem to be about the replica that the node still runs.
        let holds_another = held.is_some() && here.is_none();
        let has_older = held.is_some_and(|held| held.address().replica < replica);
        let descriptor = here.as_ref().and_then(Replica::descriptor);
        let epoch = descriptor.map_or_else(Epoch::default, |d| d.epoch);
        let known = self.records_of(shard);
        let needs_tombstone = match known.iter().find(|(id, _)| *id == replica) {
            Some((_, record)) => !matches!(record.state, RecordState::Tombstone(_)),
            None if rows::is_damaged(&context.disk, replica) => true,
            None => self.may_hold(replica) && known.iter().all(|(id, _)| *id < replica),
        };
        plant!(RemovedReplicaStays => let needs_tombstone = false);
        let mut batch = NodeBatch::default();
        if needs_tombstone {
            if !holds_another {
                self.remove_replica(address, epoch);
            }
            batch.delete_range(replica.rows());
            plant!(DestroyLeavesRows => batch = NodeBatch::default());
            // The newest tombstone of a shard replaces all older ones.
            let older = known.into_iter().filter(|(id, _)| *id < replica && !has_older);
            for (older, _) in older {
                batch.delete_range(older.rows());
            }
            plant!(NoTombstone => return context.disk.write_durable(batch));
            rows::put_tombstone(&mut batch, address, epoch);
        }
        context.disk.write_durable(batch)
    }

    /// Removes a destroyed replica from memory. The caller deletes its rows.
    pub(super) fn remove_replica(&self, address: ReplicaAddress, epoch: Epoch) {
        if self.stop_replica(address) {
            self.record_destroyed(address);
        }
        let ReplicaAddress { node, shard, replica } = address;
        self.0.context.trace.record(EventKind::ReplicaDestroyed { node, shard, replica, epoch });
    }

    /// Stops a replica permanently. Returns whether the node held it.
    pub(super) fn stop_replica(&self, address: ReplicaAddress) -> bool {
        plant!(DestroyedGoesOn => return false);
        let here = self.replica(address.shard).filter(|here| here.address() == address);
        let Some(here) = here else { return false };
        here.stop();
        self.0.replicas.remove(address.shard);
        true
    }

    fn record_destroyed(&self, address: ReplicaAddress) {
        let mut destroyed = self.0.destroyed.borrow_mut();
        if destroyed.len() == DESTROYED_MAX {
            destroyed.pop_front();
        }
        destroyed.push_back((self.0.context.runtime.now(), address));
    }

    /// The replicas destroyed since `since`, as far as the node remembers them.
    #[doc(hidden)]
    pub fn destroyed_since(&self, since: Time) -> Vec<(Time, ReplicaAddress)> {
        self.0.destroyed.borrow().iter().filter(|(at, _)| *at >= since).copied().collect()
    }
}
