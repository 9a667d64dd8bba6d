//! The table of planted bugs: what each breaks, and which properties must find it. To find its code, search
//! for its name.

macro_rules! plants {
    ($($plant:ident, $name:literal, $breaks:literal, [$($id:literal),+];)+) => {
        /// A bug that can be planted in this crate, one at a time.
        #[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
        pub enum Plant {
            $(#[doc = $breaks] $plant,)+
        }

        impl Plant {
            /// All planted bugs, from the disk up to the clients.
            pub const ALL: &[Self] = &[$(Self::$plant),+];

            /// The bug's name, as on the command line.
            #[must_use]
            pub fn name(self) -> &'static str {
                match self {
                    $(Self::$plant => $name,)+
                }
            }

            /// What the bug breaks, as a sentence.
            #[must_use]
            pub fn breaks(self) -> &'static str {
                match self {
                    $(Self::$plant => $breaks,)+
                }
            }

            /// The ids of the properties that the bug violates; `liveness` if the cluster does not recover.
            #[must_use]
            pub fn makes_false(self) -> &'static [&'static str] {
                match self {
                    $(Self::$plant => &[$($id),+],)+
                }
            }
        }
    };
}

plants! {
    // The disk, the vote and the log.
    VoteNotFlushed, "vote-not-flushed",
        "A vote is answered before it is durable.", ["R10", "R9", "R1"];
    AcknowledgedBeforeFlush, "acknowledged-before-flush",
        "Entries are acknowledged before they are durable.", ["R10", "R6", "R5", "S16"];
    VoteGoesBack, "vote-goes-back",
        "A restarted replica reads its vote back with the term before.", ["R9", "R1"];
    TruncatesTooMuch, "truncates-too-much",
        "A follower deletes one entry too many when a new leader replaces the end of its log.",
        ["R10", "R3", "R6"];
    LeaderDropsLastEntry, "leader-drops-last-entry",
        "A leader deletes its last entry when it transfers its leadership.", ["R2"];
    PurgesTooMuch, "purges-too-much",
        "A replica purges one entry more than its snapshot covers.", ["R11", "R8"];
    PurgeWithoutSnapshot, "purge-without-snapshot",
        "A replica purges its log up to a snapshot that it has not written.", ["R11", "R8"];
    InstalledSnapshotNotWritten, "installed-snapshot-not-written",
        "A replica installs a snapshot in memory and does not write it to disk.",
        ["R11", "R8", "R9"];
    HalfABatchSurvives, "half-a-batch-survives",
        "A crash leaves half of the batch that was being flushed.", ["S12", "S13"];
    LeaderRestoredInItsTerm, "leader-restored-in-its-term",
        "A restarted leader continues to lead in its old term.", ["R5", "R7", "R3"];

    // What is applied.
    NoEpochCheckAtApply, "no-epoch-check-at-apply",
        "Writes are applied without a check of range and epoch.", ["S7"];
    EpochNotBumped, "epoch-not-bumped",
        "A split does not change its shard's version.", ["S8", "S7"];
    ConfVerNotBumped, "conf-ver-not-bumped",
        "A membership change does not change its shard's conf_ver.", ["S8"];
    AppliedTwiceAfterRestart, "applied-twice-after-restart",
        "A restarted replica applies the last entry of its snapshot again.", ["R8"];
    EntrySkipped, "entry-skipped",
        "A replica sometimes skips a write that others apply.", ["R5"];
    RetryAppliedAgain, "retry-applied-again",
        "A retried write takes effect each time.", ["S16"];
    DeleteLeavesValue, "delete-leaves-value",
        "A delete is acknowledged, but the value stays.", ["S16"];
    ComparisonNeverFails, "comparison-never-fails",
        "A compare-and-set that finds another value reports success.", ["S16"];
    SessionsNotInSnapshot, "sessions-not-in-snapshot",
        "A snapshot has no client sessions.", ["R5", "S16"];
    SnapshotWithoutRange, "snapshot-without-range",
        "A snapshot has no range, so a replica that installs it holds every key.", ["R5", "S2"];
    ApplyQueueTooShort, "apply-queue-too-short",
        "The queue to the apply loop is short, so a replica that applies nothing soon answers nothing.", ["T9"];

    // Splits.
    ChildNotInParentsBatch, "child-not-in-parents-batch",
        "A split writes parent and child in two batches.", ["S13", "S12"];
    SplitKeyOffByOne, "split-key-off-by-one",
        "A split leaves the value of the split key with the parent.", ["S16", "S5"];
    ChildGetsEverything, "child-gets-everything",
        "A split copies all data to the child and removes none from the parent.", ["S4", "S5"];
    ChildGetsWrongHalf, "child-gets-wrong-half",
        "A split gives the child the data of the left half.", ["S16", "S5"];
    SessionsNotSplit, "sessions-not-split",
        "A split gives the child no client sessions.", ["S16"];
    SplitLowersVote, "split-lowers-vote",
        "A split resets the vote of a child that has already voted.", ["S15", "R9", "R1"];
    SplitWithoutQuorum, "split-without-quorum",
        "A leader splits its shard although most voters cannot apply the split.", ["S22"];
    SplitOverwritesChild, "split-overwrites-child",
        "A late split creates a child again that was destroyed or has newer data.", ["S11", "S14"];

    // Messages between replicas.
    VoteGrantedTwice, "vote-granted-twice",
        "A replica votes for two candidates in a term.", ["R10", "S18", "R1"];
    VoteIgnoresLog, "vote-ignores-log",
        "A replica votes for a candidate with a shorter log.", ["R4"];
    LostAnswerTakenForSuccess, "lost-answer-taken-for-success",
        "The leader counts an append without an answer as stored.", ["R6", "R5", "S16"];
    ConflictTakenForSuccess, "conflict-taken-for-success",
        "The leader counts an append as stored that conflicts with the follower's log.",
        ["R6", "R5"];
    LearnerCountedInQuorum, "learner-counted-in-quorum",
        "The leader counts a learner's answer in place of a silent voter's.", ["R6", "R5", "S16"];
    MessageToWrongShard, "message-to-wrong-shard",
        "A message sometimes reaches another shard on the same node.", ["S20", "R5", "R1"];
    ReplyToWrongCall, "reply-to-wrong-call",
        "An answer sometimes reaches another caller.", ["S16"];
    OverlappingSnapshotInstalled, "overlapping-snapshot-installed",
        "A node installs a snapshot whose range it still holds in another shard.", ["S2"];

    // Which replicas a node holds.
    NoTombstone, "no-tombstone",
        "A destroyed replica leaves no tombstone.", ["S11", "S12"];
    TombstoneIgnored, "tombstone-ignored",
        "A late message creates a destroyed replica again.", ["S11"];
    DestroyedGoesOn, "destroyed-goes-on",
        "A destroyed replica keeps running.", ["S21", "S10"];
    DestroyLeavesRows, "destroy-leaves-rows",
        "The rows of a destroyed replica stay on the disk.", ["S21"];
    CatalogRowNotWritten, "catalog-row-not-written",
        "A replica that a message creates is missing in its node's catalog.", ["S12", "S21"];
    RemovedReplicaStays, "removed-replica-stays",
        "A removed replica is not destroyed.", ["liveness"];

    // Reads and writes.
    EpochCheckedOnlyForWrites, "epoch-checked-only-for-writes",
        "Reads are served without a check of their epoch.", ["S3", "S16"];
    ReadNotRechecked, "read-not-rechecked",
        "Range and epoch are not checked again after a read has waited.", ["S16"];
    NewerReplicaReads, "newer-replica-reads",
        "A read that has waited is served by a newer replica, to which its read index does not apply.",
        ["S10", "S16"];
    ReadWithoutReadIndex, "read-without-read-index",
        "A leader serves reads without confirming its leadership.", ["S16"];
    LeaseKeptAfterTransfer, "lease-kept-after-transfer",
        "A leader trusts its lease for a while after it has transferred its leadership.",
        ["S19", "S16"];
    FollowerReadsTooEarly, "follower-reads-too-early",
        "A follower serves a read before it has applied the read index.", ["S16"];
    ScanMissesBorder, "scan-misses-border",
        "A scan skips the first key of each following shard.", ["S16"];
    WriteAnsweredBeforeCommit, "write-answered-before-commit",
        "A write is acknowledged before it is committed.", ["S16"];
    OldEntryCounted, "old-entry-counted",
        "A retried write is acknowledged once a majority has its entry of an older term.", ["S16"];
    DoneWriteProposedAnew, "done-write-proposed-anew",
        "A retried write is proposed again although it is done.", ["T1"];

    // Shards that sleep.
    SleeperNeverWakes, "sleeper-never-wakes",
        "A replica stays asleep when its leader's node is missing.", ["T2"];
    GrantForgottenInSleep, "grant-forgotten-in-sleep",
        "A replica that wakes forgets the lease that it has granted.", ["S6", "S16"];
    WokenLeaderBelieved, "woken-leader-believed",
        "A leader that wakes, or any other candidate, serves reads before a quorum has confirmed it.",
        ["S3", "S16"];

    // Placement and membership.
    ReplicaIdReused, "replica-id-reused",
        "Restarted placement allocates the same replica ids again.", ["S9"];
    DiskLossForgotten, "disk-loss-forgotten",
        "A node that lost its disk continues with its old replica ids.", ["S28", "S9"];
    ShardIdReused, "shard-id-reused",
        "Restarted placement allocates the same shard ids again.", ["S8"];
    JointConfigurationSkipped, "joint-configuration-skipped",
        "Voters change without a joint configuration.", ["S17"];
    StepWithoutPrecondition, "step-without-precondition",
        "A membership change is carried out without a check of its epoch, even a late one.",
        ["S22", "liveness"];
    QuorumNotMinded, "quorum-not-minded",
        "Membership changes are not checked for a live quorum.", ["S22", "liveness"];
    HeartbeatTakenForHealth, "heartbeat-taken-for-health",
        "A replica that answers heartbeats counts as able to store entries, and so does the leader itself.",
        ["S22", "liveness"];
    DestructionAwaited, "destruction-awaited",
        "Placement does not change a shard until all its removed replicas are destroyed.",
        ["liveness"];
    ChildInheritsLayout, "child-inherits-layout",
        "Placement wants the child of a split on its parent's target nodes, and never moves it there.",
        ["T8", "liveness"];
    DeposedLeaderBelieved, "deposed-leader-believed",
        "A leader without a quorum reports that it leads, and placement trusts it.", ["liveness"];
    FarLatencyNotChecked, "far-latency-not-checked",
        "Options may place nodes so far apart that every answer comes too late.", ["T1"];
    StalledLeaderStays, "stalled-leader-stays",
        "A leader keeps its leadership although its disk or its apply loop is stuck.", ["T1"];
    SlowLeaderStays, "slow-leader-stays",
        "A leader keeps its leadership although its links are slow, and those of its followers are not.", ["T1"];
    RetriedWithoutPause, "retried-without-pause",
        "Placement repeats a futile step at once.", ["T3"];
    StuckChangeAwaited, "stuck-change-awaited",
        "Placement splits and balances nothing while it cannot finish the change of one shard.",
        ["T6", "T7"];
    LagCountedInEntries, "lag-counted-in-entries",
        "A learner becomes a voter only when it lacks few entries, however fast new ones come.",
        ["T4"];
    LostVotersStay, "lost-voters-stay",
        "Replicas on nodes that stay down are never replaced.", ["T5"];
    UnreachableLeaderStays, "unreachable-leader-stays",
        "A leader keeps its leadership although placement cannot reach it.", ["T4"];
    FollowerLoadIgnored, "follower-load-ignored",
        "Reads from followers do not count towards the load of a shard.", ["T7"];
    SnapshotNotOffered, "snapshot-not-offered",
        "A leader sends a snapshot without asking whether the node has room for it.", ["S23"];

    // Merges.
    FrozenShardAppliesWrites, "frozen-shard-applies-writes",
        "A write that follows the freeze in the log takes effect.", ["S24"];
    FrozenShardServesReads, "frozen-shard-serves-reads",
        "A frozen replica serves reads.", ["S24"];
    FreezeConfirmedBeforeFlush, "freeze-confirmed-before-flush",
        "A replica confirms the freeze before it is durable.", ["S25"];
    AbsorbedWithoutConfirmation, "absorbed-without-confirmation",
        "The left shard absorbs the right one as soon as a quorum has stored the freeze.", ["S25"];
    FrozenCopyDestroyedEarly, "frozen-copy-destroyed-early",
        "A node destroys a frozen replica before the left shard has absorbed it there.", ["S25"];
    ThawedWithoutFence, "thawed-without-fence",
        "A node thaws the right shard although the left one can still absorb it.", ["S26"];
    SessionsNotMerged, "sessions-not-merged",
        "A merge drops the client sessions of the right shard.", ["S16"];
    MergedVersionIgnoresRight, "merged-version-ignores-right",
        "The version of a merged shard exceeds only that of the left shard.", ["S8"];
    SnapshotLeavesFrozenCopy, "snapshot-leaves-frozen-copy",
        "A replica that learns of a merge from a snapshot leaves the absorbed replica on its node.", ["S2"];
    OnlyPlacementThaws, "only-placement-thaws",
        "A shard stays frozen while placement is down.", ["T1"];

    // Clients.
    StaleRouteNeverRepaired, "stale-route-never-repaired",
        "A router ignores the answer that its route is stale.", ["liveness"];
    RetryWithFreshSerial, "retry-with-fresh-serial",
        "A client retries a write as a new one.", ["S16"];
    WholeRouteForgotten, "whole-route-forgotten",
        "A client that learns of one half of a split forgets the other, and asks only placement for it.",
        ["T1"];
    LaggingNodeTrusted, "lagging-node-trusted",
        "A client keeps asking a node that answers with an older epoch than its own.", ["T1"];
    OldMembersKept, "old-members-kept",
        "A client that reads from followers learns of new members only when the shard is split.", ["T10"];
    ClientIdsShared, "client-ids-shared",
        "Two clients have the same id.", ["S16"];
    UnknownTakenForFailed, "unknown-taken-for-failed",
        "A client reports a write without an answer as failed.", ["S16"];

    // Wrong disks.
    OldDiskTrusted, "old-disk-trusted",
        "A node starts its replicas without asking whether its disk is an old copy.", ["S12"];
    DamagedRowsServed, "damaged-rows-served",
        "A node starts a replica although the checksum of one of its rows is wrong.", ["S12"];
    LedgerIgnored, "ledger-ignored",
        "Placement takes the next ids from its own disk, even if that is empty or old.", ["S9"];
    StraysKept, "strays-kept",
        "Placement never destroys a replica whose removal it has forgotten.", ["liveness"];

    // False claims.
    HealthyReplicaFenced, "healthy-replica-fenced",
        "A restarted node reports an intact replica as damaged.", ["S28"];
    GrowingMoveDropped, "growing-move-dropped",
        "Placement accepts a move to more voters, and does not store it.", ["T4", "T11"];
    ResultForgotten, "result-forgotten",
        "Placement keeps no result for a command that a leader has refused.", ["T11"];
    PassingWriteAnsweredEarly, "passing-write-answered-early",
        "A node acknowledges a write when it hands it to a new shard that has no leader yet.", ["S16"];

    // Poor choices.
    SitesIgnored, "sites-ignored",
        "Placement chooses nodes without regard to their sites.", ["S29"];
    SnapshotPreferredToLog, "snapshot-preferred-to-log",
        "A leader sends a snapshot to a follower that could continue from its log.", ["S30"];
    MovingHotSpotSplit, "moving-hot-spot-split",
        "Placement splits a hot shard at a key that the load has already passed.", ["S31"];
    LostAppendAwaited, "lost-append-awaited",
        "A leader waits for the timeout of a lost append, although the follower answers heartbeats.", ["T12"];
}
