//! For each planted bug: the script in `scripts` that provokes it, and the properties that must find it there.

use shardscope_sim::Plant;

use crate::{NEVER_ENDS, assert_found};

pub(crate) struct Case {
    pub(crate) plant: Plant,
    pub(crate) script: &'static str,
    pub(crate) found_by: &'static [&'static str],
}

/// Makes the list `CASES`, and a test of each row with the name of its bug.
macro_rules! cases {
    ($($plant:ident, $script:literal, $found_by:expr;)+) => {
        pub(crate) const CASES: &[Case] =
            &[$(Case { plant: Plant::$plant, script: $script, found_by: &$found_by }),+];
        $(
            #[test]
            #[ignore = "long: runs with `cargo xtask test --ci`"]
            #[allow(non_snake_case)]
            fn $plant() {
                assert_found(Plant::$plant, $script, &$found_by);
            }
        )+
    };
}

cases! {
    VoteNotFlushed, "phases", ["R10"];
    AcknowledgedBeforeFlush, "phases", ["R10"];
    VoteGoesBack, "restarts", ["R9"];
    TruncatesTooMuch, "replaced-entries", ["R5"];
    LeaderDropsLastEntry, "transfers", ["R2"];
    PurgesTooMuch, "restarts", ["R11"];
    PurgeWithoutSnapshot, "restarts", ["R11"];
    InstalledSnapshotNotWritten, "restarts", ["R11"];
    HalfABatchSurvives, "torn-batch", ["S12"];
    LeaderRestoredInItsTerm, "quick-restart", ["R3"];
    NoEpochCheckAtApply, "phases", ["S7"];
    EpochNotBumped, "phases", ["S8"];
    ConfVerNotBumped, "phases", ["S8"];
    AppliedTwiceAfterRestart, "restarts", ["R7", "R8"];
    EntrySkipped, "phases", ["R5"];
    RetryAppliedAgain, "no-quorum", ["S16"];
    DeleteLeavesValue, "deletes", ["S5"];
    ComparisonNeverFails, "operations", ["S16"];
    SessionsNotInSnapshot, "restarts", ["R5"];
    SnapshotWithoutRange, "phases", ["R5"];
    ApplyQueueTooShort, "stuck-follower", ["T9"];
    ChildNotInParentsBatch, "phases", ["S13"];
    SplitKeyOffByOne, "phases", ["S5"];
    ChildGetsEverything, "phases", ["S4"];
    ChildGetsWrongHalf, "phases", ["S5"];
    SessionsNotSplit, "lost-replies", ["S16"];
    SplitLowersVote, "late-split", ["S15"];
    SplitWithoutQuorum, "split-without-quorum", ["S22"];
    SplitOverwritesChild, "split-after-removal", ["S11", "S14"];
    VoteGrantedTwice, "two-candidates", ["R10", "R1"];
    VoteIgnoresLog, "short-log", ["R4"];
    LostAnswerTakenForSuccess, "silent-followers", ["R6"];
    ConflictTakenForSuccess, "conflicts", ["R6"];
    LearnerCountedInQuorum, "silent-followers", ["R6"];
    MessageToWrongShard, "operations", ["S20"];
    ReplyToWrongCall, "operations", ["S16"];
    OverlappingSnapshotInstalled, "late-split", ["S2"];
    NoTombstone, "phases", ["S21"];
    TombstoneIgnored, "late-message", ["S11"];
    DestroyedGoesOn, "phases", ["S21"];
    DestroyLeavesRows, "phases", ["S21"];
    CatalogRowNotWritten, "late-split", ["S18"];
    RemovedReplicaStays, "moved-away", [NEVER_ENDS];
    EpochCheckedOnlyForWrites, "reads-across-a-split", ["S16"];
    ReadNotRechecked, "there-and-back", ["S10"];
    NewerReplicaReads, "there-and-back", ["S10"];
    ReadWithoutReadIndex, "isolated-leader", ["S16", "S27"];
    LeaseKeptAfterTransfer, "transfers", ["S19"];
    FollowerReadsTooEarly, "operations", ["S16"];
    ScanMissesBorder, "operations", ["S3"];
    WriteAnsweredBeforeCommit, "operations", ["S16"];
    OldEntryCounted, "figure-8", ["S16"];
    DoneWriteProposedAnew, "slow-disks", ["T1"];
    SleeperNeverWakes, "sleeping-leader-crashes", ["T2"];
    GrantForgottenInSleep, "sleeping-leader-is-isolated", ["S6"];
    WokenLeaderBelieved, "woken-leader", ["S16"];
    ReplicaIdReused, "restart-after-removal", ["S9"];
    DiskLossForgotten, "lost-disk", ["S28"];
    ShardIdReused, "placement-restarts", ["S1"];
    JointConfigurationSkipped, "phases", ["S17"];
    StepWithoutPrecondition, "abandoned-change", ["S17"];
    QuorumNotMinded, "removal-without-quorum", ["S22"];
    HeartbeatTakenForHealth, "stuck-leader-disk", ["S22"];
    DestructionAwaited, "dead-node", ["T7"];
    ChildInheritsLayout, "split-during-a-move", ["T8"];
    DeposedLeaderBelieved, "deposed-leader", ["T4"];
    FarLatencyNotChecked, "far-nodes", ["T1"];
    StalledLeaderStays, "stuck-leader", ["T1"];
    SlowLeaderStays, "slow-leader", ["T1"];
    RetriedWithoutPause, "stalled-change", ["T3"];
    StuckChangeAwaited, "blocked-move", ["T6"];
    LagCountedInEntries, "far-learner", ["T4"];
    LostVotersStay, "lost-node", ["T5"];
    UnreachableLeaderStays, "unreachable-leader", ["T4"];
    FollowerLoadIgnored, "hot-reads", ["T7"];
    SnapshotNotOffered, "late-split", ["S23"];
    FrozenShardAppliesWrites, "merge", ["S24"];
    FrozenShardServesReads, "merge", ["S24"];
    FreezeConfirmedBeforeFlush, "merge-with-stuck-disk", ["S25"];
    AbsorbedWithoutConfirmation, "merge-with-stuck-disk", ["S25"];
    FrozenCopyDestroyedEarly, "merge-from-snapshot", ["S25"];
    ThawedWithoutFence, "merge-without-placement", ["S26"];
    SessionsNotMerged, "merge-with-lost-replies", ["S16"];
    MergedVersionIgnoresRight, "merge", ["S8"];
    SnapshotLeavesFrozenCopy, "merge-from-snapshot", ["S2"];
    OnlyPlacementThaws, "merge-without-placement", ["T1"];
    StaleRouteNeverRepaired, "split-without-placement", ["T1"];
    RetryWithFreshSerial, "no-quorum", ["S16"];
    WholeRouteForgotten, "split-without-placement", ["T1"];
    LaggingNodeTrusted, "lagging-node", ["T1"];
    OldMembersKept, "near-replicas", ["T10"];
    ClientIdsShared, "operations", ["S16"];
    UnknownTakenForFailed, "no-quorum", ["S16"];
    OldDiskTrusted, "old-disk", ["S12"];
    DamagedRowsServed, "flipped-bit", ["S12"];
    LedgerIgnored, "old-placement", ["S9"];
    StraysKept, "forgotten-removal", ["T8"];
    HealthyReplicaFenced, "restarts", ["S28"];
    GrowingMoveDropped, "fourth-voter", ["T4"];
    ResultForgotten, "refused-transfer", ["T11"];
    PassingWriteAnsweredEarly, "crash-behind-a-split", ["S16"];
    SitesIgnored, "repair-in-sites", ["S29"];
    SnapshotPreferredToLog, "two-splits", ["S30"];
    MovingHotSpotSplit, "increasing-keys", ["S31"];
    LostAppendAwaited, "restarted-follower", ["T12"];
}
