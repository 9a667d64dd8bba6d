//! What the page says about a run, as data: the kind of each sentence and its facts. A checker can compare them
//! with the events.

use serde::{Deserialize, Serialize};

use super::{Fault, Handover};

/// A sentence about the current state of the cluster, for the headline.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "types", derive(ts_rs::TS))]
#[serde(tag = "kind", rename_all = "camelCase", rename_all_fields = "camelCase")]
pub enum Statement {
    /// Every node is down.
    AllDown,
    /// Some keys are unavailable for writes.
    NotWritable {
        /// The keys: first and last of each range.
        keys: Vec<(u64, u64)>,
        /// The reason.
        obstacle: Obstacle,
        /// The keys that are unavailable for a different reason.
        others: Vec<(u64, u64)>,
    },
    /// No client can reach one of the leaders.
    NoClients {
        /// The node.
        node: u16,
    },
    /// Some keys were unavailable for writes, and all are writable again.
    WasNotWritable {
        /// The keys: first and last of each range.
        keys: Vec<(u64, u64)>,
        /// The largest number of outages of one range since the last fault.
        times: u32,
        /// The duration of the longest outage.
        longest_ns: u64,
        /// The current leaders of these keys, if they ended the outage; of several outages, the longest.
        leaders: Vec<u16>,
        /// Whether another node led before.
        is_new_leader: bool,
        /// The node whose campaign in a higher term forced the leader to step down.
        deposed_by: Option<u16>,
    },
    /// A fault is active, but all keys are writable.
    Harmless {
        /// What has failed.
        fault: Fault,
    },
    /// A fault has ended, and all keys are writable.
    Over {
        /// What had failed.
        fault: Fault,
        /// Whether its node still lacks entries.
        is_behind: bool,
    },
    /// No client has sent a request in the last second.
    Idle,
    /// These nodes lead, and all keys are writable.
    Leaders {
        /// The nodes.
        nodes: Vec<u16>,
        /// The number of keys.
        keys: u64,
    },
}

/// Why a shard is unavailable for writes.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "types", derive(ts_rs::TS))]
#[serde(tag = "kind", rename_all = "camelCase", rename_all_fields = "camelCase")]
pub enum Obstacle {
    /// The voters that can store a write and reach each other are too few for a quorum.
    NoQuorum {
        /// The voters that can.
        left: Vec<u16>,
        /// The others, and what is wrong with each.
        missing: Vec<MissingVoter>,
        /// The size of a quorum.
        needed: usize,
    },
    /// The leader cannot make progress.
    StuckLeader {
        /// The leader.
        leader: MissingVoter,
    },
    /// A split, a merge or a leader transfer is under way.
    Handover {
        /// Which of them.
        handover: Handover,
    },
    /// A replica asks for votes.
    Campaign {
        /// Its node.
        node: u16,
        /// Its term.
        term: u64,
    },
    /// There is a leader with no known fault, but it acknowledges no writes.
    UnconfirmedLeader {
        /// The leader.
        node: u16,
    },
    /// There is no leader. An election starts when a timeout expires.
    NoLeader {
        /// The last leader, if it has failed.
        failed: Option<u16>,
        /// The node whose timeout is likely to expire first.
        next: Option<u16>,
    },
    /// The membership is changing: a write needs a majority of both the old and the new voters.
    JointConfiguration {
        /// The voters that cannot take part.
        missing: Vec<MissingVoter>,
    },
}

/// A voter that cannot store a write.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "types", derive(ts_rs::TS))]
#[serde(rename_all = "camelCase")]
pub struct MissingVoter {
    /// Its node.
    pub node: u16,
    /// What is wrong.
    pub trouble: Trouble,
}

/// Why a voter cannot store a write.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "types", derive(ts_rs::TS))]
#[serde(rename_all = "snake_case")]
pub enum Trouble {
    /// Its node is down.
    Down,
    /// Its node is paused.
    Paused,
    /// It is cut off from all others.
    CutOff,
    /// It has no link to the others that works in both directions.
    Unreachable,
    /// Its disk is full.
    DiskFull,
    /// Its disk is stuck.
    DiskStuck,
    /// It has no data yet, or has lost its data.
    NoData,
    /// It does not apply entries.
    ApplyStuck,
    /// It cannot install a snapshot, because it does not apply entries.
    SnapshotStuck,
}
