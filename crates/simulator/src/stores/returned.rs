//! Checks that a node's stores return log ids and memberships unchanged.

use super::NodeStores;
use crate::raft::{Applied, LogId, entry_text, membership_text, next_index};
use crate::rule::{Call, Rule};

impl NodeStores {
    /// `call` has returned `id` as that of a committed entry, described by `role`.
    pub(crate) fn check_id(&self, call: Call<'_>, role: &str, id: Option<LogId>) {
        let Some(id) = id else { return };
        if let Some(real) = self.observer.applied_at(id.index).filter(|real| *real != id) {
            self.report(
                Rule::WrongLogId, call,
                format_args!("'s {call} returns {id} as {role}, but the committed entry at that index is {real}"),
            );
        }
    }

    /// `call` has returned this applied state of the state machine or of a snapshot.
    pub(crate) fn check_applied(&self, call: Call<'_>, found: &Applied) {
        self.check_id(call, "its last entry", found.last);
        self.check_id(call, "the entry of its membership", found.membership);
        let expected = self.observer.membership_at(found.last);
        if next_index(found.membership) < next_index(expected) {
            return self.report(
                Rule::MembershipLost,
                call,
                format_args!(
                    "'s {call} returns {} with {}, but the last membership up to there is in {}",
                    entry_text(found.last),
                    membership_text(found.membership),
                    entry_text(expected)
                ),
            );
        }
        let is_applied = |id: &LogId| self.observer.applied_at(id.index) == Some(*id);
        let Some(id) = found.membership.filter(is_applied) else { return };
        let Some(given) = self.observer.membership_in(id) else {
            return self.report(Rule::WrongMembershipId, call, format_args!(
                "'s {call} returns {id} as the entry of its membership, but that entry has none. The last membership up to there is in {}",
                entry_text(self.observer.membership_at(Some(id)))
            ));
        };
        if given.members_digest == found.digest {
            return;
        }
        let difference = match given.members.filter(|members| *members != found.members) {
            Some(members) => format!("it has {}, but that entry has {members}", found.members),
            None => {
                "it has the same members, but other `Node` values, such as addresses".to_owned()
            }
        };
        self.report(
            Rule::MembershipChanged,
            call,
            format_args!(
                "'s {call} returns the membership of entry {} with changes: {difference}",
                given.id
            ),
        );
    }

    /// `read_committed` has returned this. It may be lower than what was saved, and a store may take it from its state
    /// machine.
    pub(crate) fn check_committed(&self, found: Option<LogId>) {
        let known = self.committed_max.get().max(self.given.get());
        match found.filter(|found| found.index > known) {
            Some(found) => self.report(Rule::WrongCommitIndex, Call::READ_COMMITTED, format_args!(
                "'s `read_committed` returns entry {found}, but OpenRaft had told this node only that the entries up to {known} are committed"
            )),
            None => self.check_id(Call::READ_COMMITTED, "the last committed entry", found),
        }
    }

    /// OpenRaft saves that the entries up to this index are committed.
    pub(crate) fn save_committed(&self, index: u64) {
        self.committed.set(index);
        self.committed_max.set(self.committed_max.get().max(index));
    }
}
