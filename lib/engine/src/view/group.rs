//! The view of raft groups: replicas, logs and messages.

use serde::{Deserialize, Serialize};

use crate::event::Role;
use crate::id::ReplicaAddress;
use crate::status::ReplicaStatus;

/// One replica on one node.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "types", derive(ts_rs::TS), ts(rename = "Replica"))]
#[serde(rename_all = "camelCase")]
pub struct ReplicaView {
    /// Its id, which is never reused. The page shows it as `r9`.
    pub id: u64,
    /// Its shard.
    pub shard: u64,
    /// Its node.
    pub node: u16,
    /// Its role.
    pub role: RoleView,
    /// The term of its vote.
    pub term: u64,
    /// The last log index that it knows to be committed.
    pub committed: u64,
    /// The last log index that it has applied.
    pub applied: u64,
    /// The last index of its log.
    pub last_log: u64,
    /// The last log index in its snapshot.
    pub snapshot: u64,
    /// Its range: first key, and last key inclusive; `None` while uninitialized.
    pub range: Option<(u64, u64)>,
    /// Its epoch: version and conf_ver.
    pub epoch: (u64, u64),
    /// Number of keys that have a value.
    pub keys: u64,
    /// The node of its leader.
    pub leader: Option<u16>,
    /// Time since it last heard from the leader.
    pub leader_heard_ns: Option<u64>,
    /// The remaining share of its election timeout: 1000 after a message from the leader, 0 before a campaign. For a
    /// leader, the remaining share of its lease. `None` for replicas that never campaign.
    pub election_left_permille: Option<u32>,
    /// For a learner: the share of the leader's log that it has.
    pub catch_up_permille: Option<u32>,
    /// For a candidate: the nodes that voted for it, and have saved the vote on disk.
    pub votes_granted: Vec<u16>,
    /// For a candidate: the nodes whose answers it has, including itself. A node that is only in
    /// `votes_granted` has voted, but its answer is still in flight. A node that is only here has
    /// refused.
    pub votes_heard: Vec<u16>,
    /// For a leader: the progress of the other replicas.
    pub progress: Vec<ProgressView>,
    /// Whether it is waiting for another replica on its node to apply the split that gives it its data.
    pub awaits_split: bool,
    /// The change of its shard that it does not know of.
    #[serde(default)]
    pub missed: Option<MissedChange>,
    /// Whether a command stops it from applying entries.
    pub apply_held: bool,
    /// Whether it sleeps because its shard is idle.
    pub sleeps: bool,
}

/// A change that makes a replica outdated.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "types", derive(ts_rs::TS))]
#[serde(rename_all = "snake_case")]
pub enum MissedChange {
    /// It still has keys that belong to another shard.
    Split,
    /// It lacks keys that its shard has absorbed.
    Merge,
    /// It is no longer a member.
    Removal,
}

/// The part of a replica's view that does not depend on other replicas.
impl From<&ReplicaStatus> for ReplicaView {
    fn from(r: &ReplicaStatus) -> Self {
        let blank = Self {
            apply_held: r.is_apply_held,
            sleeps: r.is_asleep,
            ..Self::blank(r.address, RoleView::Uninitialized)
        };
        let Some(raft) = &r.raft else { return blank };
        let heard = r.since_leader_message;
        let leader_heard_ns = heard.map(|d| u64::try_from(d.as_nanos()).unwrap_or(u64::MAX));
        let Some(d) = &r.descriptor else {
            return Self { term: raft.term, leader_heard_ns, ..blank };
        };
        Self {
            role: raft.role.into(),
            term: raft.term,
            committed: raft.committed,
            applied: raft.applied,
            last_log: raft.last_log,
            snapshot: raft.snapshot,
            range: Some((d.range.start.0, d.range.last().0)),
            epoch: (d.epoch.version, d.epoch.conf_ver),
            keys: r.keys,
            leader_heard_ns,
            ..blank
        }
    }
}

impl ReplicaView {
    /// The view of a replica for which only the address and the role are known.
    #[must_use]
    pub fn blank(address: ReplicaAddress, role: RoleView) -> Self {
        Self {
            id: address.replica.0,
            shard: address.shard.0,
            node: address.node.0,
            role,
            term: 0,
            committed: 0,
            applied: 0,
            last_log: 0,
            snapshot: 0,
            range: None,
            epoch: (0, 0),
            keys: 0,
            leader: None,
            leader_heard_ns: None,
            election_left_permille: None,
            catch_up_permille: None,
            votes_granted: Vec::new(),
            votes_heard: Vec::new(),
            progress: Vec::new(),
            awaits_split: false,
            missed: None,
            apply_held: false,
            sleeps: false,
        }
    }

    /// The view of a replica on a node that is down.
    #[must_use]
    pub fn asleep<R>(replica: R) -> Self
    where
        Self: From<R>,
    {
        Self { role: RoleView::Asleep, ..Self::from(replica) }
    }
}

/// A leader's record of another replica's replication progress.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "types", derive(ts_rs::TS), ts(rename = "Progress"))]
#[serde(rename_all = "camelCase")]
pub struct ProgressView {
    /// The replica's node.
    pub node: u16,
    /// The last log index that is known to match.
    pub matched: u64,
}

/// The role of a replica, with its letter in the placement table.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "types", derive(ts_rs::TS), ts(rename = "Role"))]
#[serde(rename_all = "snake_case")]
pub enum RoleView {
    /// `L`
    Leader,
    /// `F`
    Follower,
    /// `C`
    Candidate,
    /// `N`
    Learner,
    /// `U`: created by a message, without data.
    Uninitialized,
    /// On the disk of a node that is down. The table shows `F` or `N`.
    Asleep,
    /// `–`: destroyed. The scene fades it out.
    Tombstone,
}

impl From<Role> for RoleView {
    fn from(role: Role) -> Self {
        match role {
            Role::Leader => Self::Leader,
            Role::Follower => Self::Follower,
            Role::Candidate => Self::Candidate,
            Role::Learner => Self::Learner,
        }
    }
}

/// The end of a replica's log.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "types", derive(ts_rs::TS), ts(rename = "Log"))]
#[serde(rename_all = "camelCase")]
pub struct LogView {
    /// The replica.
    pub replica: u64,
    /// Its shard.
    pub shard: u64,
    /// Its node.
    pub node: u16,
    /// Index of the last purged entry; 0 if none was purged.
    pub purged: u64,
    /// The last entries.
    pub entries: Vec<LogEntryView>,
}

/// One log entry.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "types", derive(ts_rs::TS), ts(rename = "LogEntry"))]
#[serde(rename_all = "camelCase")]
pub struct LogEntryView {
    /// Its index.
    pub index: u64,
    /// Its term.
    pub term: u64,
    /// Its kind.
    pub kind: LogEntryKind,
    /// Its content, as the application prints it; empty if the page does not show it.
    #[serde(default, skip_serializing_if = "String::is_empty")]
    #[cfg_attr(feature = "types", ts(optional, as = "Option<String>"))]
    pub text: String,
}

/// The kind of a log entry, with its symbol.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "types", derive(ts_rs::TS), ts(rename = "EntryKind"))]
#[serde(rename_all = "snake_case")]
pub enum LogEntryKind {
    /// `·`
    Data,
    /// `⚙`
    Membership,
    /// `✂`
    Split,
    /// `∅`
    Blank,
    /// The right shard of a merge stops serving.
    Freeze,
    /// The left shard of a merge takes over the right one.
    Absorb,
    /// The left shard cancels a merge.
    Fence,
    /// The right shard serves again.
    Thaw,
}
