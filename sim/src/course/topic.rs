//! The kinds of sentences. The page gets their names as a type.

macro_rules! topics {
    ($($topic:ident $name:literal,)+) => {
        /// The kind of a step; `None` for the engine's statements and a script's own captions.
        #[derive(Clone, Copy, Debug, PartialEq, Eq)]
        #[cfg_attr(feature = "types", derive(ts_rs::TS))]
        pub(crate) enum Topic {
            $(#[cfg_attr(feature = "types", ts(rename = $name))] $topic,)+
        }

        impl Topic {
            pub(crate) const ALL: &[Self] = &[$(Self::$topic),+];
            pub(crate) const NAMES: &[&str] = &[$($name),+];

            pub(crate) fn name(self) -> &'static str {
                match self {
                    $(Self::$topic => $name,)+
                }
            }
        }
    };
}

topics! {
    None "", AddLearner "add-learner", Answer "answer", Applied "applied", ApplySplit "apply-split",
    Balancing "balancing", Campaign "campaign", CaughtUp "caught-up", ChildLeads "child-leads", Clocks "clocks",
    Commit "commit", Compacted "compacted", Confirming "confirming", Copied "copied", Crash "crash",
    Deposed "deposed", Destroy "destroy", Diverged "diverged", Drain "drain", Dropped "dropped", Ending "ending",
    FirstCommit "first-commit", HalfLost "half-lost", Healed "healed", Held "held", Hot "hot", IsHot "is-hot",
    IsLarge "is-large", Isolated "isolated", Joint "joint", Late "late", LateDestroy "late-destroy",
    LateMerge "late-merge", LateSnapshot "late-snapshot", LateSplit "late-split", Leader "leader", Leads "leads",
    LearnerGivenUp "learner-given-up", LeaseEnded "lease-ended", LeaveJoint "leave-joint", Lesson "lesson",
    Load "load", Located "located", Logged "logged", Lookup "lookup", Majority "majority", MergeAbsorb "merge-absorb",
    MergeCancelled "merge-cancelled", MergeConfirm "merge-confirm", Merged "merged", MergeDecide "merge-decide",
    MergeFreeze "merge-freeze", MergePropose "merge-propose", MergeStart "merge-start", Minority "minority",
    Mismatch "mismatch", Moved "moved", MoveRequested "move-requested", NotCarriedOut "not-carried-out",
    NotResent "not-resent", NotWon "not-won", OldEntry "old-entry", Overwritten "overwritten",
    OwnLearners "own-learners", OwnSplit "own-split", PlacementBack "placement-back", PlacementDown "placement-down",
    PreVote "pre-vote", Promote "promote", ProposeSplit "propose-split", Refusal "refusal", Refused "refused",
    Remove "remove", Repaired "repaired", Replacing "replacing", Request "request", Resent "resent",
    Restart "restart", Retry "retry", Room "room", ScriptWaits "script-waits", SecondSnapshot "second-snapshot",
    Separated "separated", Silence "silence", Slept "slept", Snapshot "snapshot", Split "split",
    SplitLost "split-lost", SplitRequested "split-requested", SplitVote "split-vote", StaleRead "stale-read",
    StaleRoute "stale-route", Start "start", SteppedDown "stepped-down", Stuck "stuck", Timers "timers",
    ToldRemoved "told-removed", TombstoneRefuses "tombstone-refuses", Transfer "transfer",
    TransferFailed "transfer-failed", TransferRequested "transfer-requested", TwoShards "two-shards", Vote "vote",
    Woke "woke", Won "won", WonBack "won-back", WritePasses "write-passes", Written "written",
}
