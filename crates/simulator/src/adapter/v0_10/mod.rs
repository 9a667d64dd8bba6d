//! OpenRaft 0.10, from alpha.25 on.

mod append_stream;
mod network;
mod node_machine;
mod own_network;
mod stores;

use std::any::{Any, TypeId};
use std::fmt::Debug;
use std::io;
use std::sync::Arc;
use std::time::Duration;

use openraft::async_runtime::watch::WatchReceiver;
use openraft::entry::RaftEntry;
use openraft::network::RaftNetworkFactory;
use openraft::storage::{RaftLogStorage, RaftStateMachine};
use openraft::type_config::alias::{self, DefaultEntryOf};
use openraft::vote::{RaftLeaderId, RaftTerm, RaftVote};
use openraft::{Config, Instant, Membership, Raft, RaftLogReader, RaftMetrics, RaftTypeConfig};

use super::replica::Parts;
use crate::rule::Call;
use crate::stores::Repairs;
use node_machine::NodeMachine;

pub(crate) use alias::{
    CommittedLeaderIdOf as LeaderOf, EntryPayloadOf as PayloadOf, LogIdOf,
    SnapshotMetaOf as MetaOf, StoredMembershipOf as MembershipOf, VoteOf,
};
pub(super) use openraft::raft::{AppendEntriesRequest as AppendRequest, VoteRequest, VoteResponse};

pub(crate) const NAME: &str = std::cfg_select! {
    feature = "openraft-0.10" => { "0.10" }
    feature = "alpha-37" => { "0.10.0-alpha.37" }
    feature = "alpha-36" => { "0.10.0-alpha.36" }
    feature = "alpha-35" => { "0.10.0-alpha.35" }
    feature = "alpha-34" => { "0.10.0-alpha.34" }
    feature = "alpha-33" => { "0.10.0-alpha.33" }
    feature = "alpha-32" => { "0.10.0-alpha.32" }
    feature = "alpha-31" => { "0.10.0-alpha.31" }
    feature = "alpha-30" => { "0.10.0-alpha.30" }
    feature = "alpha-29" => { "0.10.0-alpha.29" }
    feature = "alpha-28" => { "0.10.0-alpha.28" }
    feature = "alpha-27" => { "0.10.0-alpha.27" }
    feature = "alpha-26" => { "0.10.0-alpha.26" }
    _ => { "0.10.0-alpha.25" }
};
pub(crate) const CAN_TRANSFER_LEADER: bool = true;
pub(super) const REPAIRS: Repairs = Repairs { loads_snapshot: true, takes_early_end: false };
pub(super) const TRUNCATE: Call<'_> = Call("truncate_after");

std::cfg_select! {
    feature = "openraft-0.10" => {
        use alias::{NodeIdOf, NodeOf};
        use openraft::ChangeMembers;
        pub(super) use openraft::raft::{AppendResult as AppendResponse, AppendResult as StreamAppendResult};

        /// The error of `Raft::new`.
        pub(crate) type StartError<C> = openraft::errors::RaftError<C, openraft::ConfigError>;

        /// Types with OpenRaft's default membership. The checkers support only majority quorums.
        pub trait MajorityTypes:
            RaftTypeConfig<
                Membership = Membership<NodeIdOf<Self>, NodeOf<Self>>,
                MembershipEdit = ChangeMembers<NodeIdOf<Self>, NodeOf<Self>>,
            >
        {
        }

        impl<C> MajorityTypes for C where
            C: RaftTypeConfig<
                    Membership = Membership<NodeIdOf<C>, NodeOf<C>>,
                    MembershipEdit = ChangeMembers<NodeIdOf<C>, NodeOf<C>>,
                >
        {
        }

        pub(super) fn is_success<C: SimulatedTypes>(response: &AppendResponse<C>) -> bool {
            response.is_ok()
        }
    }
    _ => {
        use openraft::RaftTypeConfig as MajorityTypes;
        pub(super) use openraft::raft::{AppendEntriesResponse as AppendResponse, StreamAppendResult};

        /// The error of `Raft::new`.
        pub(crate) type StartError<C> = openraft::errors::Fatal<C>;

        pub(super) fn is_success<C: SimulatedTypes>(response: &AppendResponse<C>) -> bool {
            response.is_success()
        }
    }
}

/// The type configurations that can be simulated.
///
/// It is implemented for every [`RaftTypeConfig`] whose requests and entries are `Clone`, whose responses are `Debug`, and
/// whose node ids and nodes are `Send + Sync`. On OpenRaft 0.10.2, `Membership` and `MembershipEdit` must also be
/// the defaults, because the checks count majorities.
pub trait SimulatedTypes:
    MajorityTypes<Entry: Clone, D: Clone, R: Debug, NodeId: Send + Sync, Node: Send + Sync>
{
}

impl<C: MajorityTypes<Entry: Clone, D: Clone, R: Debug, NodeId: Send + Sync, Node: Send + Sync>>
    SimulatedTypes for C
{
}

/// The `Raft` of a simulated node. The simulator wraps the state machine `S` to observe it, so code that takes this
/// type must be generic over the state machine, or name it through an alias.
///
/// In `Raft::with_state_machine`, the wrapper dereferences to `S`. The closure must not name the type of its argument.
pub type SimulatedRaft<C, S> = Raft<C, NodeMachine<C, S>>;

// Before alpha.29, the type configuration says what a snapshot contains.
std::cfg_select! {
    feature = "alpha-29" => {
        use openraft::network::NetSnapshot;

        pub(crate) type DataOf<C, S> = <S as RaftStateMachine<C>>::SnapshotData;
        pub(crate) type SnapshotOf<C, S> = alias::SnapshotOf<C, DataOf<C, S>>;

        /// A network factory that can send the snapshots of the state machine `S`.
        pub trait NetworkFor<C: RaftTypeConfig, S: RaftStateMachine<C>>:
            RaftNetworkFactory<C, Network: NetSnapshot<C, SnapshotData = S::SnapshotData>>
        {
        }

        impl<C: RaftTypeConfig, S: RaftStateMachine<C>, N> NetworkFor<C, S> for N where
            N: RaftNetworkFactory<C, Network: NetSnapshot<C, SnapshotData = S::SnapshotData>>
        {
        }
    }
    _ => {
        pub(crate) type DataOf<C, S> = super::Ignoring<<C as RaftTypeConfig>::SnapshotData, S>;
        pub(crate) type SnapshotOf<C, S> = super::Ignoring<alias::SnapshotOf<C>, S>;

        /// A network factory that can send the snapshots of the state machine `S`.
        pub trait NetworkFor<C: RaftTypeConfig, S>: RaftNetworkFactory<C> {}

        impl<C: RaftTypeConfig, S, N: RaftNetworkFactory<C>> NetworkFor<C, S> for N {}
    }
}

/// Whether OpenRaft runs on tokio. The only other runtime that can be simulated is `RaftRuntime`.
pub(crate) fn uses_tokio<C: SimulatedTypes>() -> bool {
    TypeId::of::<C::AsyncRuntime>() == TypeId::of::<openraft::impls::TokioRuntime>()
}

/// Changes the defaults that would trigger a known defect of this version.
pub(crate) fn avoid_defects(config: &mut Config) {
    // In the alphas, a leader that has lost entries in a crash would lead in the same term again, and give their log
    // ids to others.
    if cfg!(not(feature = "openraft-0.10")) {
        config.enable_leader_restore.get_or_insert(false);
    }
}

/// Turns pre-vote on or off, unless `wanted` is `None`. Returns whether it is on.
pub(crate) fn set_pre_vote(config: &mut Config, wanted: Option<bool>) -> Result<bool, String> {
    config.enable_pre_vote = wanted.or(config.enable_pre_vote);
    Ok(config.enable_pre_vote == Some(true))
}

/// The term, the candidate, and whether a quorum has granted it.
pub(super) fn parts_of_vote<C: SimulatedTypes>(vote: &VoteOf<C>) -> (u64, Option<C::NodeId>, bool) {
    let leader = vote.leader_id();
    (leader.term().as_u64().unwrap_or(0), Some(leader.node_id().clone()), vote.is_committed())
}

/// How log ids would name this node as the leader in the term of this vote.
pub(super) fn leader_of<C: SimulatedTypes>(vote: &VoteOf<C>, node: &C::NodeId) -> LeaderOf<C> {
    C::LeaderId::new(vote.leader_id().term(), node.clone()).to_committed()
}

pub(super) fn id_of<C: SimulatedTypes>(entry: &C::Entry) -> LogIdOf<C> {
    entry.log_id()
}

pub(super) fn membership_of<C: SimulatedTypes>(
    entry: &C::Entry,
) -> Option<Membership<C::NodeId, C::Node>> {
    #[cfg(not(feature = "alpha-35"))]
    use openraft::entry::RaftPayload as _;
    entry.get_membership()
}

/// `None` if the application has its own entry or payload type.
pub(super) fn payload_of<C: SimulatedTypes>(entry: &C::Entry) -> Option<&PayloadOf<C>> {
    let entry: &DefaultEntryOf<C> = (entry as &dyn Any).downcast_ref()?;
    (&entry.payload as &dyn Any).downcast_ref()
}

/// Whether [`payload_of`] can read entries.
pub(crate) fn has_usual_entries<C: SimulatedTypes>() -> bool {
    #[cfg(feature = "alpha-35")]
    if TypeId::of::<C::Payload>() != TypeId::of::<PayloadOf<C>>() {
        return false;
    }
    TypeId::of::<C::Entry>() == TypeId::of::<DefaultEntryOf<C>>()
}

pub(super) fn request_text<C: SimulatedTypes>(request: &C::D) -> String {
    request.to_string()
}

/// Removes the entries after `kept`, which begin with `_first`.
pub(super) async fn truncate<C: SimulatedTypes, L: RaftLogStorage<C>>(
    store: &mut L,
    kept: Option<LogIdOf<C>>,
    _first: LogIdOf<C>,
) -> io::Result<()> {
    store.truncate_after(kept).await
}

pub(super) async fn read_vote<C: SimulatedTypes, L: RaftLogStorage<C>>(
    _store: &mut L,
    reader: &mut L::LogReader,
) -> io::Result<Option<VoteOf<C>>> {
    reader.read_vote().await
}

pub(super) async fn new_raft<C: SimulatedTypes, L: RaftLogStorage<C>, S: RaftStateMachine<C>>(
    Parts { id, config, log, machine }: Parts<C, L, S>,
    network: impl NetworkFor<C, S>,
) -> Result<SimulatedRaft<C, S>, StartError<C>> {
    let shared = machine.shared.clone();
    let raft = Raft::new(id, config, network, log, NodeMachine::simulated(machine)).await?;
    let own = raft.clone();
    shared.queue.get_or_init(|| Box::new(move || Box::pin(node_machine::queue_read(own.clone()))));
    Ok(raft)
}

pub(crate) async fn new_real_raft<C: SimulatedTypes, S: RaftStateMachine<C>>(
    id: C::NodeId,
    config: Arc<Config>,
    network: impl NetworkFor<C, S>,
    log: impl RaftLogStorage<C>,
    machine: S,
) -> Result<SimulatedRaft<C, S>, StartError<C>> {
    Raft::new(id, config, network, log, NodeMachine::real(machine)).await
}

/// `read` also gets the time since a quorum last acknowledged the leader.
pub(super) fn with_metrics<C: SimulatedTypes, S: RaftStateMachine<C>, T>(
    raft: &SimulatedRaft<C, S>,
    read: impl FnOnce(&RaftMetrics<C>, Option<Duration>) -> T,
) -> T {
    let metrics = raft.metrics();
    let metrics = metrics.borrow_watched();
    read(&metrics, metrics.last_quorum_acked.as_ref().map(|at| at.elapsed()))
}

/// Commits the joint membership before `change`, unless there is one already. OpenRaft skips it if only one voter
/// changes, but stores must be able to keep one. Returns whether the change can follow.
#[cfg(feature = "openraft-0.10")]
pub(super) async fn enter_joint<C: SimulatedTypes, S: RaftStateMachine<C>>(
    raft: &SimulatedRaft<C, S>,
    change: C::MembershipEdit,
) -> bool {
    use openraft::entry::RaftPayload as _;
    use openraft::membership::{RaftMembership as _, RaftMembershipEdit as _};
    let stored = with_metrics(raft, |metrics, _| metrics.membership_config.clone());
    let old = stored.membership();
    let Ok(new) = change.apply(old, true) else { return false };
    if old.get_joint_config().len() > 1 || *old == new {
        return true;
    }
    let last_membership_log_id = stored.log_id().clone();
    let unchanged = [openraft::Precondition::LastMembershipLogId { last_membership_log_id }];
    raft.append_membership(old.joint_with(&new), C::Payload::blank(), unchanged).await.is_ok()
}

pub(super) async fn campaign<C: SimulatedTypes, S: RaftStateMachine<C>>(
    raft: &SimulatedRaft<C, S>,
) {
    // It fails only if raft stops.
    drop(raft.trigger().elect(false).await);
}

pub(super) async fn transfer_leader<C: SimulatedTypes, S: RaftStateMachine<C>>(
    raft: &SimulatedRaft<C, S>,
    to: C::NodeId,
) {
    // It fails only if raft stops.
    drop(raft.trigger().transfer_leader(to).await);
}

/// Says how many entries `apply` has processed.
pub(super) fn processed_text(count: usize) -> String {
    format!("read only {count} {}", if count == 1 { "entry" } else { "entries" })
}
