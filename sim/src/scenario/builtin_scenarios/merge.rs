//! The scenario that shows a merge.

use super::Scenario;
use crate::narrator::Ending;
use crate::narrator::step::Background::Rerouted;
use crate::narrator::step::MergeProgress;
use crate::narrator::step::Step::{Background, Merge};
use crate::options::Options;
use crate::stage::Subject;
use shardscope_core::id::ShardId;

pub(super) const MERGE: Scenario = Scenario {
    name: "merge",
    title: "The load is gone: merge them again",
    about: "One entry freezes a shard, and one more lets its neighbour absorb it.",
    property: "S25 every replica can absorb · S26 a merge has one outcome",
    finds: None,
    speeds_up: false,
    script: "after 50 ms read 150\n\
             wait 50 ms\n\
             merge shard_a shard_b\n\
             when merge_completed\n\
             after 20 ms read 150 # the client still has its route to shard_b\n\
             wait 100 ms",
    options: || Options { initial_shards: 2, ..Options::default() },
    stops: stops![
        "merge-start": Merge { step: MergeProgress::Started, .. },
        "merge-propose": Merge { step: MergeProgress::FreezeProposed, .. },
        "merge-freeze": Merge { step: MergeProgress::Frozen, .. },
        "merge-confirm": Merge { step: MergeProgress::Confirmed, .. },
        "merge-decide": Merge { step: MergeProgress::AbsorbProposed, .. },
        "merge-absorb": Merge { step: MergeProgress::Absorbed, .. },
        "merge-route": Background(Rerouted(_)),
    ],
    ending: Ending::Answer(
        |_| "**Two entries** have merged the shards. No data crossed the network.".into(),
        Some(Subject::Ranges(ShardId(1), ShardId(2))),
    ),
};
