//! The checkers of the sharding layer. Each file checks one safety or liveness property, and cites its source. Raft's
//! own properties are in `lib/runtime/src/checker`. `observer` feeds all of them.

mod answered_in_time;
mod client_histories;
mod client_operations;
mod commands_have_results;
mod destroyed_is_silent;
mod destroyed_leaves_tombstone;
mod destroyed_stays_destroyed;
mod epochs_grow;
mod frozen_copies;
mod frozen_is_still;
mod hot_shards_split;
mod idle_nodes_get_work;
mod key_history;
mod learners_never_lead;
mod leases;
mod linearizability;
mod linearization_search;
mod live_quorum;
mod liveness;
mod losses_have_faults;
mod lost_append_repeated;
mod lost_voters_replaced;
mod nearest_replica_read;
mod no_overlap;
mod no_reads_after_transfer;
mod one_replica_serves;
mod orders_carried_out;
mod ranges_tile;
mod replica_ids;
mod replicas_in_place;
mod restart_recovery;
mod retries_back_off;
mod scans;
mod servable_keys;
mod shard_contents;
mod shard_isolation;
mod sites_survived;
mod sleeping_shard_failover;
mod snapshot_refusals;
mod split_conserves;
mod split_creates_child;
mod split_divides_load;
mod split_is_idempotent;
mod split_keeps_votes;
mod split_sends_no_data;
mod stale_epoch;
mod stuck_replica_answers;
mod thaw_follows_fence;
mod tombstones;
mod unflushed_writes;

use crate::options::Options;
use shardscope_core::checker::OneMembershipChange;
pub use shardscope_core::checker::Violation;
pub(crate) use shardscope_core::checker::{
    Checkers, Property, PropertyInfo, Topic, disks, log_history, names, raft_properties,
    voter_names,
};
#[cfg(test)]
use shardscope_core::checker::{test_events, test_facts};
use shardscope_core::client::Client;

pub use linearizability::LinearizabilityChecker;

/// Formats a key's value. A generated value names the operation that wrote it: client 3 wrote `c3·17` with its 17th
/// operation.
pub(crate) fn display_value(value: Option<u64>) -> String {
    match (value, value.and_then(Client::author_of)) {
        (_, Some((client, serial))) => format!("{client}·{serial}"),
        (Some(value), None) => value.to_string(),
        (None, None) => "nothing".to_owned(),
    }
}

/// The checkers of all properties.
pub(crate) fn checkers(options: &Options) -> Checkers {
    let mut properties = raft_properties();
    let own: Vec<Box<dyn Property>> = vec![
        Box::new(ranges_tile::RangesTile::new(options)),
        Box::new(no_overlap::NoOverlap::default()),
        Box::new(one_replica_serves::OneReplicaServes::default()),
        Box::new(split_conserves::SplitConserves::default()),
        Box::new(shard_contents::ShardContents::default()),
        Box::new(leases::Leases::new(options)),
        Box::new(stale_epoch::StaleEpoch::default()),
        Box::new(epochs_grow::EpochsGrow::default()),
        Box::new(replica_ids::ReplicaIds::new(options)),
        Box::new(destroyed_is_silent::DestroyedIsSilent::new(options)),
        Box::new(destroyed_stays_destroyed::DestroyedStaysDestroyed::new(options)),
        Box::new(restart_recovery::RestartRecovery),
        Box::new(split_creates_child::SplitCreatesChild::default()),
        Box::new(split_is_idempotent::SplitIsIdempotent::default()),
        Box::new(split_keeps_votes::SplitKeepsVotes::default()),
        Box::new(client_histories::ClientHistories::new(options)),
        Box::new(linearizability::Linearizability::new(options)),
        Box::new(OneMembershipChange::default()),
        Box::new(learners_never_lead::LearnersNeverLead::default()),
        Box::new(no_reads_after_transfer::NoReadsAfterTransfer::new(options)),
        Box::new(shard_isolation::ShardIsolation::default()),
        Box::new(destroyed_leaves_tombstone::DestroyedLeavesTombstone),
        Box::new(live_quorum::LiveQuorum::new(options)),
        Box::new(snapshot_refusals::SnapshotRefusals::default()),
        Box::new(frozen_is_still::FrozenIsStill::default()),
        Box::new(frozen_copies::FrozenCopies::default()),
        Box::new(thaw_follows_fence::ThawFollowsFence::default()),
        Box::new(losses_have_faults::LossesHaveFaults::default()),
        Box::new(sites_survived::SitesSurvived::new(options)),
        Box::new(split_sends_no_data::SplitSendsNoData::default()),
        Box::new(split_divides_load::SplitDividesLoad::new(options)),
        Box::new(answered_in_time::AnsweredInTime::new(options)),
        Box::new(sleeping_shard_failover::SleepingShardFailover::new(options)),
        Box::new(retries_back_off::RetriesBackOff::default()),
        Box::new(orders_carried_out::OrdersCarriedOut::new(options)),
        Box::new(lost_voters_replaced::LostVotersReplaced::new(options)),
        Box::new(idle_nodes_get_work::IdleNodesGetWork::new(options)),
        Box::new(hot_shards_split::HotShardsSplit::new(options)),
        Box::new(replicas_in_place::ReplicasInPlace::default()),
        Box::new(stuck_replica_answers::StuckReplicaAnswers::new(options)),
        Box::new(nearest_replica_read::NearestReplicaRead::new(options)),
        Box::new(commands_have_results::CommandsHaveResults::new(options)),
        Box::new(lost_append_repeated::LostAppendRepeated::new(options)),
    ];
    properties.extend(own);
    Checkers::new(properties)
}
