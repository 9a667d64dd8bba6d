//! OpenRaft 0.9, with either interface for stores.

mod network;
mod own_network;
#[cfg(not(feature = "storage-v2"))]
mod storage_v1;
#[cfg(feature = "storage-v2")]
mod storage_v2;
mod stores;

use std::any::{Any, TypeId};
use std::fmt::Debug;
use std::sync::Arc;
use std::time::Duration;

use openraft::entry::RaftPayload;
use openraft::impls::{OneshotResponder, TokioRuntime};
use openraft::storage::{RaftLogStorage, RaftStateMachine};
use openraft::{
    CommittedLeaderId, Config, Entry, Membership, Raft, RaftLogId, RaftMetrics, RaftNetworkFactory,
    RaftTypeConfig, StorageError,
};

use super::Ignoring;
use super::replica::Parts;
use crate::rule::Call;
use crate::stores::Repairs;
#[cfg(not(feature = "storage-v2"))]
use storage_v1::split;

type IdOf<C> = <C as RaftTypeConfig>::NodeId;
type NodeOf<C> = <C as RaftTypeConfig>::Node;
type Stored<T, C> = Result<T, StorageError<IdOf<C>>>;

pub(super) type LeaderOf<C> = CommittedLeaderId<IdOf<C>>;
pub(crate) type LogIdOf<C> = openraft::LogId<IdOf<C>>;
pub(crate) type VoteOf<C> = openraft::Vote<IdOf<C>>;
pub(super) type PayloadOf<C> = openraft::EntryPayload<C>;
pub(crate) type MembershipOf<C> = openraft::StoredMembership<IdOf<C>, NodeOf<C>>;
pub(crate) type MetaOf<C> = openraft::SnapshotMeta<IdOf<C>, NodeOf<C>>;
pub(super) type DataOf<C, S> = Ignoring<Box<<C as RaftTypeConfig>::SnapshotData>, S>;
pub(super) type SnapshotOf<C, S> = Ignoring<openraft::Snapshot<C>, S>;
pub(super) type AppendRequest<C> = openraft::raft::AppendEntriesRequest<C>;
pub(super) type AppendResponse<C> = openraft::raft::AppendEntriesResponse<IdOf<C>>;
pub(super) type VoteRequest<C> = openraft::raft::VoteRequest<IdOf<C>>;
pub(super) type VoteResponse<C> = openraft::raft::VoteResponse<IdOf<C>>;

pub(crate) const NAME: &str = "0.9";
pub(crate) const CAN_TRANSFER_LEADER: bool = false;
pub(super) const REPAIRS: Repairs = Repairs { loads_snapshot: false, takes_early_end: true };
pub(super) const TRUNCATE: Call<'_> = if cfg!(feature = "storage-v2") {
    Call("truncate")
} else {
    Call("delete_conflict_logs_since")
};

/// The type configurations that can be simulated.
///
/// It is implemented for every [`RaftTypeConfig`] with the default `Responder` whose entries are `Clone`, whose
/// requests are `Clone + Debug`, whose responses are `Debug`, and whose node ids and nodes are `Send + Sync`.
pub trait SimulatedTypes:
    RaftTypeConfig<
        Entry: Clone,
        D: Clone + Debug,
        R: Debug,
        NodeId: Send + Sync,
        Node: Send + Sync,
        Responder = OneshotResponder<Self>,
    >
{
}

impl<C> SimulatedTypes for C where
    C: RaftTypeConfig<
            Entry: Clone,
            D: Clone + Debug,
            R: Debug,
            NodeId: Send + Sync,
            Node: Send + Sync,
            Responder = OneshotResponder<C>,
        >
{
}

/// The `Raft` of a simulated node. On OpenRaft 0.9 it is `Raft<C>` for every state machine `S`.
pub type SimulatedRaft<C, S> = Ignoring<Raft<C>, S>;

/// A network factory that can send the snapshots of the state machine `S`.
pub trait NetworkFor<C: RaftTypeConfig, S>: RaftNetworkFactory<C> {}

impl<C: RaftTypeConfig, S, N: RaftNetworkFactory<C>> NetworkFor<C, S> for N {}

pub(crate) fn uses_tokio<C: SimulatedTypes>() -> bool {
    TypeId::of::<C::AsyncRuntime>() == TypeId::of::<TokioRuntime>()
}

/// This version has no setting that avoids a defect.
pub(crate) fn avoid_defects(_: &mut Config) {}

/// Returns whether pre-vote is on.
pub(crate) fn set_pre_vote(_: &mut Config, wanted: Option<bool>) -> Result<bool, String> {
    if wanted == Some(true) { Err("OpenRaft 0.9 has no pre-vote".into()) } else { Ok(false) }
}

/// The term, the candidate, and whether a quorum has granted it.
pub(super) fn parts_of_vote<C: SimulatedTypes>(vote: &VoteOf<C>) -> (u64, Option<C::NodeId>, bool) {
    (vote.leader_id.term, vote.leader_id.voted_for(), vote.committed)
}

/// How log ids would name this node as the leader in the term of this vote.
pub(super) fn leader_of<C: SimulatedTypes>(vote: &VoteOf<C>, node: &C::NodeId) -> LeaderOf<C> {
    CommittedLeaderId::new(vote.leader_id.term, node.clone())
}

pub(super) fn is_success<C: SimulatedTypes>(response: &AppendResponse<C>) -> bool {
    response.is_success()
}

pub(super) fn id_of<C: SimulatedTypes>(entry: &C::Entry) -> LogIdOf<C> {
    entry.get_log_id().clone()
}

pub(super) fn membership_of<C: SimulatedTypes>(
    entry: &C::Entry,
) -> Option<Membership<C::NodeId, C::Node>> {
    entry.get_membership().cloned()
}

/// `None` if the application has its own entry type.
pub(super) fn payload_of<C: SimulatedTypes>(entry: &C::Entry) -> Option<&PayloadOf<C>> {
    (entry as &dyn Any).downcast_ref::<Entry<C>>().map(|entry| &entry.payload)
}

/// Whether [`payload_of`] can read entries.
pub(crate) fn has_usual_entries<C: SimulatedTypes>() -> bool {
    TypeId::of::<C::Entry>() == TypeId::of::<Entry<C>>()
}

pub(super) fn request_text<C: SimulatedTypes>(request: &C::D) -> String {
    format!("{request:?}")
}

/// Removes the entries after `_kept`, which begin with `first`.
pub(super) async fn truncate<C: SimulatedTypes, L: RaftLogStorage<C>>(
    store: &mut L,
    _kept: Option<LogIdOf<C>>,
    first: LogIdOf<C>,
) -> Stored<(), C> {
    store.truncate(first).await
}

pub(super) async fn read_vote<C: SimulatedTypes, L: RaftLogStorage<C>>(
    store: &mut L,
    _reader: &mut L::LogReader,
) -> Stored<Option<VoteOf<C>>, C> {
    store.read_vote().await
}

/// The error of `Raft::new`.
pub(crate) type StartError<C> = openraft::error::Fatal<IdOf<C>>;

pub(crate) async fn new_real_raft<C: SimulatedTypes>(
    id: C::NodeId,
    config: Arc<Config>,
    network: impl RaftNetworkFactory<C>,
    log: impl RaftLogStorage<C>,
    machine: impl RaftStateMachine<C>,
) -> Result<Raft<C>, StartError<C>> {
    Raft::new(id, config, network, log, machine).await
}

pub(super) async fn new_raft<C: SimulatedTypes, L: RaftLogStorage<C>, S: RaftStateMachine<C>>(
    Parts { id, config, log, machine }: Parts<C, L, S>,
    network: impl RaftNetworkFactory<C>,
) -> Result<Raft<C>, StartError<C>> {
    #[cfg(not(feature = "storage-v2"))]
    let (log, machine) = split(log, machine);
    Raft::new(id, config, network, log, machine).await
}

/// `read` also gets the time since a quorum last acknowledged the leader, as of the last update of the metrics.
pub(super) fn with_metrics<C: SimulatedTypes, S, T>(
    raft: &SimulatedRaft<C, S>,
    read: impl FnOnce(&RaftMetrics<C::NodeId, C::Node>, Option<Duration>) -> T,
) -> T {
    let metrics = raft.metrics();
    let metrics = metrics.borrow();
    read(&metrics, metrics.millis_since_quorum_ack.map(Duration::from_millis))
}

pub(super) async fn campaign<C: SimulatedTypes, S>(raft: &SimulatedRaft<C, S>) {
    // It fails only if raft stops.
    drop(raft.trigger().elect().await);
}

pub(super) async fn transfer_leader<C: SimulatedTypes, S>(_: &SimulatedRaft<C, S>, _: C::NodeId) {
    unreachable!("the command is refused for this version")
}

/// Says how many entries `apply` has processed.
pub(super) fn processed_text(count: usize) -> String {
    format!("returned {count} {}", if count == 1 { "response" } else { "responses" })
}
