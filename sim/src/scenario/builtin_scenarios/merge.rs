//! The scenario that shows a merge. The page shows logs and code for captions whose ids begin with `merge-`.

use super::{Scenario, caption};
use crate::options::Options;
use shardscope_core::event::{EventKind, MergeStep, PlacementStep};

pub(super) const MERGE: Scenario = Scenario {
    name: "merge",
    title: "The load is gone: merge them again",
    about: "One entry freezes a shard, and one more lets its neighbour absorb it.",
    property: "S25 every replica can absorb · S26 a merge has one outcome",
    finds: None,
    speeds_up: false,
    benefit: None,
    script: "after 50 ms read 150\n\
             wait 50 ms\n\
             merge shard_a shard_b\n\
             when merge_completed\n\
             after 20 ms read 150 # the client still has its route to shard_b\n\
             wait 100 ms",
    options: || Options { initial_shards: 2, ..Options::default() },
    captions: &[
        caption(
            "merge-start",
            [
                "Both shards are idle. Placement begins to **merge** them.",
                "Even an idle shard costs heartbeats and memory. If shard_b were on other nodes, it would move first.",
            ],
            ["", "merge checker"],
            |e| matches!(e, EventKind::MergeStarted { .. }),
        ),
        caption(
            "merge-propose",
            [
                "The leader of {shard} proposes one entry: **the freeze**.",
                "Placement has checked that every replica is up to date, and has stored the epochs of both shards.",
            ],
            ["raft.client_write(Proposal::Merge)", "PrepareMerge"],
            |e| matches!(e, EventKind::MergeProposed { step: MergeStep::Freeze, .. }),
        ),
        caption(
            "merge-freeze",
            [
                "The entry is committed, and {shard} is **frozen**.",
                "Each replica that applies the entry writes its data to the disk, and refuses reads and writes.",
            ],
            ["RaftStateMachine::apply", "PrepareMerge"],
            |e| matches!(e, EventKind::ShardFrozen { .. }),
        ),
        caption(
            "merge-confirm",
            [
                "**Every** replica has confirmed the freeze.",
                "A majority would not be enough, because each node will use its own copy.",
            ],
            ["", ""],
            |e| {
                matches!(
                    e,
                    EventKind::PlacementStep {
                        step: PlacementStep::Merge { step: MergeStep::Absorb, .. },
                        ..
                    }
                )
            },
        ),
        caption(
            "merge-decide",
            [
                "The leader of {left} proposes one entry that **absorbs** {shard}.",
                "The entry has no data, only the ids and epochs of both shards. After a fence, it would have no effect.",
            ],
            ["raft.client_write(Proposal::Merge)", "CommitMerge"],
            |e| matches!(e, EventKind::MergeProposed { step: MergeStep::Absorb, .. }),
        ),
        caption(
            "merge-absorb",
            [
                "**One shard** again. Each replica absorbs the copy on its own node.",
                "One batch writes the data and client sessions of both shards, and the tombstone of {shard}.",
            ],
            ["RaftStateMachine::apply", "CommitMerge"],
            |e| matches!(e, EventKind::MergeApplied { .. }),
        ),
        caption(
            "merge-route",
            [
                "A client with an **old route** learns of the merged shard.",
                "The new version exceeds those of both shards, so it replaces both routes.",
            ],
            ["", "RegionCache"],
            |e| matches!(e, EventKind::RouteRepaired { from, to, .. } if from < to),
        ),
    ],
};
