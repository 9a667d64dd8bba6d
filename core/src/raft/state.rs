//! One shard's state: range, epoch, data and client sessions, and how entries change it.
//!
//! Pure functions without IO or clock. As in TiKV (`components/raftstore/src/store/fsm/apply.rs`), an
//! operation's epoch is checked when it is applied. An earlier check when it is proposed only saves the trip
//! through the log.

use std::sync::Arc;

use serde::{Deserialize, Serialize};

use crate::id::{ClientId, ReplicaId, ShardId};
use crate::key::{Descriptor, Epoch, Key, KeyRange, Member};
use crate::majority::has_majority;
use crate::operation::WriteAnswer;
use crate::trace::digest_of;

use super::chunked_map::ChunkedMap;
use super::entry::{Applied, Split, Write};
use super::types::{Membership, ReplicaNode};

/// Maximum number of client sessions that a shard keeps. Beyond it, the shard evicts the session with the smallest id.
/// It then refuses the writes of all clients with smaller ids than it remembers, because such a write may be a retry.
pub const SESSIONS_MAX: usize = 1 << 16;

/// One shard's state at one log index. Cheap to clone: data and sessions are shared until one side
/// writes.
///
/// ```
/// use shardscope_core::id::{ClientId, ShardId};
/// use shardscope_core::key::{Epoch, Key, KeyRange};
/// use shardscope_core::operation::Change;
/// use shardscope_core::raft::entry::Write;
/// use shardscope_core::raft::state::{ShardState, Value};
///
/// let epoch = Epoch { version: 1, conf_ver: 1 };
/// let mut shard = ShardState::empty(ShardId(1), KeyRange::inclusive(1, 200), epoch);
/// let change = Change::Put { value: 42 };
/// let write = Write { client: ClientId(7), serial: 1, key: Key(150), change, version: 1 };
/// shard.write(&write, 6);
/// // The client's retry is entry 9. It has no effect.
/// shard.write(&write, 9);
/// assert_eq!(shard.data.get(&Key(150)), Some(&Value { value: 42, index: 6 }));
/// ```
///
/// This always holds:
///
/// * All keys in `data` are in `range`.
/// * Replicas that have applied the same entries have the same state.
/// * A split or a merge increases `epoch.version`, a membership change `epoch.conf_ver`. Neither ever decreases.
/// * An entry that is refused changes nothing.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct ShardState {
    /// The shard's id.
    pub shard: ShardId,
    /// The keys that the shard holds.
    pub range: KeyRange,
    /// Grows with the shard's splits, merges and membership changes.
    pub epoch: Epoch,
    /// The shard's keys and their values.
    pub data: Arc<Pairs>,
    /// The last write of each client, so that a retried write is applied once.
    pub sessions: Arc<ChunkedMap<ClientId, ClientSession>>,
    /// Sum of the digests of all pairs in `data`. A split divides it between the halves.
    pub data_digest: u64,
    /// Sum of the digests of all `sessions`.
    pub sessions_digest: u64,
}

/// Keys and their values.
pub type Pairs = ChunkedMap<Key, Value>;

/// A value, and the write that set it.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub struct Value {
    /// The written value.
    pub value: u64,
    /// Log index of that write, in the shard that held the key then.
    pub index: u64,
}

/// A client's last write (Raft paper, section 8: "the latest serial number processed for each client, along
/// with the associated response").
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub struct ClientSession {
    /// The number of the write among the client's operations.
    pub serial: u64,
    /// Log index at which the write took effect.
    pub index: u64,
    /// The answer, which every retry gets too.
    pub answer: WriteAnswer,
}

/// The result of a split, besides the changed parent.
pub struct SplitResult {
    /// The new shard's state.
    pub child: ShardState,
    /// Digest of the parent's data before the split.
    pub before: u64,
}

impl ShardState {
    /// A shard without data.
    #[must_use]
    pub fn empty(shard: ShardId, range: KeyRange, epoch: Epoch) -> Self {
        Self {
            shard,
            range,
            epoch,
            data: Arc::default(),
            sessions: Arc::default(),
            data_digest: 0,
            sessions_digest: 0,
        }
    }

    /// Applies a client's write at `index`.
    pub fn write(&mut self, write: &Write, index: u64) -> Applied {
        // Only the version counts: a membership change moves no key (TiKV: `check_region_epoch` with
        // `check_conf_ver` false).
        let fits = write.version == self.epoch.version && self.range.contains(write.key);
        lesson_plant!(NoEpochCheckAtApply => let fits = true);
        if !fits {
            return Applied::Stale;
        }
        let session = self.sessions.get(&write.client);
        let done = session.filter(|session| session.serial >= write.serial);
        lesson_plant!(RetryAppliedAgain => let done = None);
        if let Some(session) = done {
            // A retry, or a late duplicate of an older write whose client already has its answer.
            return Applied::Written { index: session.index, answer: session.answer, fresh: false };
        }
        if self.has_forgotten(write.client) {
            return Applied::SessionExpired;
        }
        let found = self.data.get(&write.key).map(|v| v.value);
        let (value, answer) = write.change.applied_to(found);
        plant!(DeleteLeavesValue => let value = value.or(found));
        plant!(ComparisonNeverFails => let answer = WriteAnswer::Done);
        if answer == WriteAnswer::Done {
            self.set(write.key, value.map(|value| Value { value, index }));
        }
        self.remember(write.client, ClientSession { serial: write.serial, index, answer });
        Applied::Written { index, answer, fresh: true }
    }

    fn set(&mut self, key: Key, value: Option<Value>) {
        invariant!(self.range.contains(key), "a write is checked against the range");
        let data = Arc::make_mut(&mut self.data);
        let before = data.digest();
        match value {
            Some(value) => data.insert(key, value),
            None => data.remove(&key),
        };
        let change = data.digest().wrapping_sub(before);
        self.data_digest = self.data_digest.wrapping_add(change);
    }

    /// Whether the client may have written before without being remembered.
    fn has_forgotten(&self, client: ClientId) -> bool {
        let oldest = self.sessions.first().map(|(oldest, _)| oldest);
        self.sessions.len() >= SESSIONS_MAX && oldest > Some(client)
    }

    fn remember(&mut self, client: ClientId, session: ClientSession) {
        let sessions = Arc::make_mut(&mut self.sessions);
        let before = sessions.digest();
        sessions.insert(client, session);
        if sessions.len() > SESSIONS_MAX {
            sessions.pop_first();
        }
        let change = sessions.digest().wrapping_sub(before);
        self.sessions_digest = self.sessions_digest.wrapping_add(change);
    }

    /// Applies a split: keeps the left half and returns the right half.
    ///
    /// # Errors
    /// The result for the proposer, if the epoch is stale or the split is invalid. The state is unchanged.
    pub fn split(&mut self, split: &Split, members: &[Member]) -> Result<SplitResult, Applied> {
        if split.epoch != self.epoch {
            return Err(Applied::Stale);
        }
        let (left, right) = self.range.split_at(split.key).ok_or(Applied::Refused)?;
        let has_new_id = |m: &Member| split.replicas.iter().any(|(node, _)| *node == m.node);
        if !members.iter().all(has_new_id) {
            return Err(Applied::Refused);
        }
        let before = self.data_digest;

        let moved = Arc::make_mut(&mut self.data).split_off(&split.key);
        self.range = left;
        self.epoch.version += 1;
        let child = Self {
            shard: split.child,
            range: right,
            epoch: self.epoch,
            data_digest: moved.digest(),
            data: Arc::new(moved),
            // A client may retry a write after the split: both halves must recognize it.
            sessions: Arc::clone(&self.sessions),
            sessions_digest: self.sessions_digest,
        };
        self.data_digest = before.wrapping_sub(child.data_digest);

        invariant!(
            self.data.last().is_none_or(|(key, _)| key < split.key),
            "the parent keeps only the left half"
        );
        invariant!(
            child.data.first().is_none_or(|(key, _)| key >= split.key),
            "the child gets only the right half"
        );
        Ok(SplitResult { child, before })
    }

    /// Takes over the range, the data and the client sessions of the right neighbour.
    pub(crate) fn absorb(&mut self, right: &Self, version: u64) {
        invariant!(version > self.epoch.version, "a merge raises the version");
        self.range.end = right.range.end;
        self.epoch.version = version;
        Arc::make_mut(&mut self.data).append(&right.data);
        self.data_digest = self.data_digest.wrapping_add(right.data_digest);
        plant!(SessionsNotMerged => return);
        // A client may retry a write that the right shard has applied.
        for (client, session) in right.sessions.iter() {
            if self.sessions.get(&client).is_none_or(|own| own.serial < session.serial) {
                self.remember(client, session);
            }
        }
    }

    /// The digest of the data, computed from every pair. It must equal `data_digest`; checkers compare them.
    #[must_use]
    pub fn summed_data_digest(&self) -> u64 {
        self.data.iter().fold(0, |sum, (key, value)| sum.wrapping_add(pair_digest(key, value)))
    }

    /// Digest of the whole state.
    #[must_use]
    pub fn digest(&self) -> u64 {
        digest_of(&(self.shard, self.range, self.epoch, self.data_digest, self.sessions_digest))
    }

    /// The shard's descriptor with the members of `membership`.
    #[must_use]
    pub fn descriptor(&self, membership: &Membership) -> Descriptor {
        Descriptor {
            shard: self.shard,
            range: self.range,
            epoch: self.epoch,
            members: members(membership),
            joint: membership.get_joint_config().len() > 1,
        }
    }
}

/// The members of a membership, by replica id.
#[must_use]
pub fn members(membership: &Membership) -> Vec<Member> {
    let member = |(replica, at): (&ReplicaId, &ReplicaNode)| Member {
        replica: *replica,
        node: at.node,
        voter: votes(membership, *replica),
    };
    membership.nodes().map(member).collect()
}

/// Whether `replica` is a voter, in a joint configuration of either half. Cheaper than
/// `Membership::voter_ids`, which collects a set.
pub(crate) fn votes(membership: &Membership, replica: ReplicaId) -> bool {
    membership.get_joint_config().iter().any(|voters| voters.contains(&replica))
}

/// Whether the live replicas are a majority of each of the membership's configurations.
pub fn has_quorum(membership: &Membership, is_live: impl Fn(ReplicaId) -> bool) -> bool {
    let mut configs = membership.get_joint_config().iter();
    configs.all(|voters| has_majority(voters, |voter| is_live(*voter)))
}

/// The digest of one pair.
pub fn pair_digest(key: Key, value: Value) -> u64 {
    digest_of(&(key, value))
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::id::NodeId;
    use crate::operation::Change;

    fn shard() -> ShardState {
        let epoch = Epoch { version: 1, conf_ver: 1 };
        ShardState::empty(ShardId(1), KeyRange::inclusive(1, 200), epoch)
    }

    fn write(serial: u64, key: u64, version: u64) -> Write {
        change(serial, key, version, Change::Put { value: serial * 10 })
    }

    fn change(serial: u64, key: u64, version: u64, change: Change) -> Write {
        Write { client: ClientId(1), serial, key: Key(key), change, version }
    }

    /// The result of a write that took effect at `index`, now or earlier.
    fn done(index: u64, fresh: bool) -> Applied {
        Applied::Written { index, answer: WriteAnswer::Done, fresh }
    }

    fn split(epoch: Epoch, key: u64) -> Split {
        Split { epoch, key: Key(key), child: ShardId(2), replicas: vec![(NodeId(1), ReplicaId(4))] }
    }

    fn halves(parent: &mut ShardState) -> SplitResult {
        let asked = split(parent.epoch, 101);
        parent.split(&asked, &MEMBERS).unwrap_or_else(|refused| panic!("it fits, but {refused}"))
    }

    const MEMBERS: [Member; 1] = [Member { replica: ReplicaId(1), node: NodeId(1), voter: true }];

    #[test]
    fn a_retried_write_takes_effect_once_even_across_a_split() {
        let mut parent = shard();
        assert_eq!(parent.write(&write(1, 150, 1), 6), done(6, true));
        let mut child = halves(&mut parent).child;
        let again = child.write(&write(1, 150, 2), 9);
        assert_eq!(again, done(6, false));
    }

    /// Given a client that has gone on to its next write, when a late duplicate of the one before
    /// arrives, then it changes nothing.
    #[test]
    fn a_late_duplicate_of_an_older_write_has_no_effect() {
        let mut shard = shard();
        shard.write(&write(1, 150, 1), 6);
        shard.write(&write(2, 150, 1), 7);
        let before = shard.data_digest;
        assert_eq!(shard.write(&write(1, 150, 1), 8), done(7, false));
        assert_eq!(shard.data_digest, before);
    }

    #[test]
    fn a_retried_compare_and_set_answers_what_it_answered_first() {
        let mut shard = shard();
        let first = change(1, 50, 1, Change::CompareAndSet { expected: None, value: 1 });
        assert_eq!(shard.write(&first, 6), done(6, true));
        let second = change(2, 50, 1, Change::CompareAndSet { expected: None, value: 2 });
        let answer = WriteAnswer::Unequal { found: Some(1) };
        let unequal = Applied::Written { index: 7, answer, fresh: true };
        assert_eq!(shard.write(&second, 7), unequal);
        let other = Write { client: ClientId(2), ..change(1, 50, 1, Change::Delete) };
        assert_eq!(shard.write(&other, 8), done(8, true));
        // The key is absent now, so the change would succeed. A retry still gets the first answer.
        let again = Applied::Written { index: 7, answer, fresh: false };
        assert_eq!(shard.write(&second, 9), again);
        assert_eq!(shard.data.get(&Key(50)), None);
    }

    #[test]
    fn a_deleted_key_leaves_nothing_behind() {
        let mut shard = shard();
        shard.write(&write(1, 50, 1), 6);
        let without = (shard.data.clone(), shard.data_digest);
        shard.write(&write(2, 60, 1), 7);
        shard.write(&change(3, 60, 1, Change::Delete), 8);
        assert_eq!((shard.data.clone(), shard.data_digest), without);
        assert_eq!(shard.data_digest, shard.summed_data_digest());
        let empty = change(4, 70, 1, Change::Delete);
        assert_eq!(shard.write(&empty, 9), done(9, true), "there was nothing to delete");
        assert_eq!((shard.data.clone(), shard.data_digest), without);
    }

    /// Given a shard that has forgotten a client: a late copy of that client's write has no effect, and the
    /// write of a newer client does.
    #[test]
    fn a_forgotten_client_cannot_write() {
        let mut shard = shard();
        let of = |client, key| Write { client: ClientId(client), ..write(1, key, 1) };
        let newest = SESSIONS_MAX as u64 + 1;
        (1..=newest).for_each(|client| _ = shard.write(&of(client, client % 200 + 1), client + 5));
        let before = shard.clone();
        assert_eq!(shard.write(&of(1, 50), newest + 6), Applied::SessionExpired);
        assert_eq!(shard, before);
        assert_eq!(shard.write(&of(newest + 1, 50), newest + 7), done(newest + 7, true));
        assert_eq!(shard.sessions.len(), SESSIONS_MAX);
        let sum = |sum: u64, session| sum.wrapping_add(digest_of(&session));
        assert_eq!(shard.sessions.iter().fold(0, sum), shard.sessions_digest);
    }

    #[test]
    fn states_whose_sessions_differ_have_different_digests() {
        let (mut one, mut other) = (shard(), shard());
        one.write(&write(1, 50, 1), 6);
        other.write(&Write { client: ClientId(2), ..write(1, 50, 1) }, 6);
        assert_eq!(one.data_digest, other.data_digest);
        assert_ne!(one.digest(), other.digest());
    }

    #[test]
    fn an_operation_with_a_stale_epoch_has_no_effect() {
        let mut parent = shard();
        let old = parent.epoch;
        assert!(parent.split(&split(old, 101), &MEMBERS).is_ok());
        let before = parent.clone();
        assert_eq!(parent.write(&write(1, 50, old.version), 7), Applied::Stale);
        assert!(matches!(parent.split(&split(old, 51), &MEMBERS), Err(Applied::Stale)));
        assert_eq!(parent, before);
    }

    #[test]
    fn the_halves_of_a_split_add_up_to_the_parent() {
        let mut parent = shard();
        (1..=200).for_each(|k| {
            parent.write(&write(k, k, 1), k + 5);
        });
        let whole = parent.clone();
        let halves = halves(&mut parent);
        let mut both = (*parent.data).clone();
        both.extend(halves.child.data.iter());
        assert_eq!(both, *whole.data);
        let sum = parent.data_digest.wrapping_add(halves.child.data_digest);
        assert_eq!((sum, halves.before), (whole.data_digest, whole.data_digest));
        assert_eq!((parent.data.len(), halves.child.data.len()), (100, 100));
    }

    #[test]
    fn a_merge_keeps_all_data_and_the_newest_session_of_each_client() {
        let mut left = shard();
        let mut right = halves(&mut left).child;
        let other =
            |serial, key, version| Write { client: ClientId(2), ..write(serial, key, version) };
        left.write(&write(1, 50, 2), 7);
        right.write(&write(2, 150, 2), 6);
        right.write(&other(1, 160, 2), 7);
        left.write(&other(2, 60, 2), 8);
        left.absorb(&right, 4);
        assert_eq!(left.range, KeyRange::inclusive(1, 200));
        assert!(left.data.iter().map(|(key, _)| key.0).eq([50, 60, 150, 160]));
        assert_eq!(left.data_digest, left.summed_data_digest());
        assert_eq!(left.write(&write(2, 150, 4), 10), done(6, false));
        assert_eq!(left.write(&other(2, 60, 4), 11), done(8, false));
    }

    #[test]
    fn a_split_that_does_not_fit_changes_nothing() {
        let mut parent = shard();
        let before = parent.clone();
        for key in [1, 201, 500] {
            assert!(parent.split(&split(parent.epoch, key), &MEMBERS).is_err(), "key {key}");
        }
        let stranger = [Member { replica: ReplicaId(9), node: NodeId(9), voter: true }];
        assert!(parent.split(&split(parent.epoch, 101), &stranger).is_err());
        assert_eq!(parent, before);
    }
}
