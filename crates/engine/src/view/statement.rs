//! What the page says about a run, as data: the kind of each sentence and its facts. A checker can compare them
//! with the events.

use serde::{Deserialize, Serialize};

use super::{Fault, Handover};

/// A sentence about the present state of the cluster, for the headline.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "types", derive(ts_rs::TS))]
#[serde(tag = "kind", rename_all = "camelCase", rename_all_fields = "camelCase")]
pub enum Statement {
    /// Every node is down.
    AllDown,
    /// Some keys cannot be written now.
    NotWritable {
        /// The keys: first and last of each range.
        keys: Vec<(u64, u64)>,
        /// Why not.
        obstacle: Obstacle,
        /// The keys that cannot be written for another reason.
        others: Vec<(u64, u64)>,
    },
    /// No client can reach a node that leads.
    NoClients {
        /// The node.
        node: u16,
    },
    /// Some keys could not be written, and all can be written again.
    WasNotWritable {
        /// The keys: first and last of each range.
        keys: Vec<(u64, u64)>,
        /// How often that happened to one range since the last fault.
        times: u32,
        /// The longest time.
        longest_ns: u64,
        /// The nodes that lead these keys now, if they ended it.
        leaders: Vec<u16>,
        /// Whether another node led before.
        is_new_leader: bool,
        /// The node that had asked for votes in a higher term, so that the leader had to step down.
        deposed_by: Option<u16>,
    },
    /// Something has failed, but every key can be written.
    Harmless {
        /// What has failed.
        fault: Fault,
    },
    /// A fault is over, and every key can be written.
    Over {
        /// What had failed.
        fault: Fault,
        /// Whether its node still lacks entries.
        is_behind: bool,
    },
    /// No client has sent a request in the last second.
    Idle,
    /// These nodes lead, and every key can be written.
    Leaders {
        /// The nodes.
        nodes: Vec<u16>,
        /// The number of keys.
        keys: u64,
    },
}

/// Why a shard cannot be written.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "types", derive(ts_rs::TS))]
#[serde(tag = "kind", rename_all = "camelCase", rename_all_fields = "camelCase")]
pub enum Obstacle {
    /// Too few of its voters can store a write together.
    NoQuorum {
        /// The voters that can.
        left: Vec<u16>,
        /// The others, and what is wrong with each.
        missing: Vec<MissingVoter>,
        /// How many a write needs.
        needed: usize,
    },
    /// The leader does not do its work.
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
    /// There is a leader, and no fault is known to stop it, but it acknowledges no write.
    UnconfirmedLeader {
        /// The leader.
        node: u16,
    },
    /// There is no leader. An election starts when a timeout ends.
    NoLeader {
        /// The last leader, if it has failed.
        failed: Option<u16>,
        /// The node whose timeout probably ends first.
        next: Option<u16>,
    },
    /// The membership changes: a write needs a majority of the old and one of the new voters.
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
    /// Its node is frozen.
    Paused,
    /// It is cut off from all others.
    CutOff,
    /// It and the others have no link in both directions.
    Unreachable,
    /// Its disk is full.
    DiskFull,
    /// Its disk is stuck.
    DiskStuck,
    /// It has no data yet, or has lost them.
    NoData,
    /// It does not apply entries.
    ApplyStuck,
    /// It cannot install a snapshot, because it does not apply entries.
    SnapshotStuck,
}
