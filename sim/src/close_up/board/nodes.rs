//! The nodes of a board: their faults, values and logs.

use super::{BoardItem, BoardNode, BoardPast, BoardReplica};
use crate::checker::display_value;
use crate::close_up::entries::content;
use crate::close_up::picture::CellLook::{Absent, Bad, Coming, Done, Plain, Present};
use crate::close_up::{SEARCHED_ENTRIES, Source, holds};
use crate::view::{NodeView, ReplicaView, RoleView};
use shardscope_core::id::{NodeId, ReplicaId, ShardId};
use shardscope_core::key::Key;
use shardscope_core::node::Node;
use shardscope_core::raft::entry::Proposal;
use shardscope_core::raft::log_store::LogStore;
use shardscope_core::raft::types::{Entry, EntryPayload, Part, ReplicaRows};

/// Maximum number of entries that a replica shows.
const ENTRIES_MAX: usize = 3;

impl Source<'_> {
    pub(super) fn board_node(&self, view: &NodeView, past: &BoardPast) -> BoardNode {
        let node = &self.cluster.nodes[usize::from(view.id) - 1];
        let own = self.view.replicas.iter().filter(|r| r.node == view.id && r.range.is_some());
        let faults = [
            self.fault(view.id),
            view.no_clients.then_some("no link to the client"),
            own.clone().any(|r| r.apply_held).then_some("slow to apply"),
        ];
        let (own_past, leads) = (past.of(view.id), own.clone().any(|r| r.role == RoleView::Leader));
        let remarks = [
            own_past
                .led_term
                .filter(|_| !leads && !self.has_split())
                .map(|term| format!("was the leader in term {term}")),
            own_past.deposed_by.map(|term| format!("stepped down for term {term}")),
            (own_past.campaigns > 1)
                .then(|| format!("started {} elections, won none", own_past.campaigns)),
        ];
        let replicas = own.map(|replica| BoardReplica {
            shard: replica.shard,
            title: self.title(replica),
            facts: self.facts(node, replica),
            keys: self.values(node, replica),
            log: self.log(node, replica, past),
        });
        BoardNode {
            id: view.id,
            faults: faults.into_iter().flatten().collect(),
            has_restarted: view.starts > 1 && view.is_up(),
            lost_in_crash: own_past.lost.as_ref().map(|it| it.name.clone()),
            remarks: remarks.into_iter().flatten().collect(),
            replicas: replicas.collect(),
        }
    }

    pub(super) fn lost_keys(&self) -> Vec<u64> {
        self.all_keys().filter(|key| !self.view.replicas.iter().any(|r| holds(r, *key))).collect()
    }

    fn all_keys(&self) -> impl Iterator<Item = u64> {
        self.cluster.options.first_key..=self.cluster.options.last_key
    }

    fn title(&self, replica: &ReplicaView) -> String {
        let role = match replica.role {
            RoleView::Leader => "♛ leader",
            RoleView::Follower => "follower",
            RoleView::Candidate => "candidate",
            RoleView::Learner => "learner",
            _ if self.cluster.is_up(NodeId(replica.node)) => "starting",
            _ => "stopped",
        };
        if self.has_split() { format!("{} {role}", ShardId(replica.shard)) } else { role.into() }
    }

    fn facts(&self, node: &Node, replica: &ReplicaView) -> Vec<String> {
        if self.has_split() {
            let row = ReplicaId(replica.id).row(Part::Snapshot);
            let state = (!node.disk().has_flushed(&(row..=row))).then(|| "not on disk yet".into());
            return [format!("epoch {}", replica.epoch.0)].into_iter().chain(state).collect();
        }
        let membership = node.newest_membership(ShardId(replica.shard));
        let needs = membership
            .filter(|_| self.cluster.options.voters < self.cluster.options.nodes)
            .map(|it| {
                let sets = it.get_joint_config().iter();
                let majorities: Vec<_> = sets
                    .map(|set| format!("{}\u{a0}of\u{a0}{}", set.len() / 2 + 1, set.len()))
                    .collect();
                format!("needs {}", majorities.join(" and "))
            });
        [format!("term {}", replica.term)].into_iter().chain(needs).collect()
    }

    fn values(&self, node: &Node, replica: &ReplicaView) -> Vec<BoardItem> {
        let state = node.shard_states().into_iter().find(|(id, _)| id.0 == replica.id);
        let items = self.all_keys().filter_map(|key| {
            let value = state.as_ref().map(|(_, it)| it.data.get(&Key(key)).map(|it| it.value));
            let (cell, note) = match (value, holds(replica, key)) {
                (Some(value @ Some(_)), true) => (Done.cell(display_value(value)), ""),
                (Some(value @ Some(_)), false) => (Bad.cell(display_value(value)), "wrong shard"),
                (Some(None), true) => (Plain.cell(""), ""),
                (None, true) => (Absent.cell(""), ""),
                (_, false) => return None,
            };
            Some(BoardItem { name: key.to_string(), cell, note: note.into() })
        });
        items.collect()
    }

    fn log(&self, node: &Node, replica: &ReplicaView, past: &BoardPast) -> Vec<BoardItem> {
        let log = LogStore::new(node.disk().clone(), ReplicaId(replica.id));
        let entries = log.tail(SEARCHED_ENTRIES as usize, Entry::clone);
        let skipped = |entry: &Entry| {
            past.skipped.iter().find(|it| (it.0, it.1) == (replica.shard, entry.log_id.index))
        };
        let is_repeated = |entry: &Entry| {
            let mut earlier = entries.iter().take_while(|it| it.log_id < entry.log_id);
            serial_of(entry).is_some()
                && earlier.any(|it| serial_of(it) == serial_of(entry) && skipped(it).is_none())
        };
        let items = entries.iter().filter_map(|entry| {
            let index = entry.log_id.index;
            let is_applied = index <= replica.applied && replica.role != RoleView::Asleep;
            let cell = match skipped(entry) {
                _ if !self.has_flushed(replica, entry) => Coming.cell("in memory"),
                _ if !is_applied => Present.cell("on disk"),
                Some((.., word)) => Absent.cell(*word),
                None if is_repeated(entry) => Bad.cell("applied again"),
                None => Plain.cell("applied"),
            };
            Some(BoardItem { name: self.entry_name(entry)?, cell, note: String::new() })
        });
        let mut items: Vec<_> = items.collect();
        // A leader without a majority appends each retry again.
        items.dedup();
        items.split_off(items.len().saturating_sub(ENTRIES_MAX))
    }

    /// `None` for the entries that only begin a term or change learners.
    pub(super) fn entry_name(&self, entry: &Entry) -> Option<String> {
        match &entry.payload {
            EntryPayload::Blank => None,
            EntryPayload::Membership(it)
                if it.voter_ids().count() == usize::from(self.cluster.options.voters) =>
            {
                None
            }
            EntryPayload::Normal(Proposal::Write(write)) => {
                Some(format!("{} (#{})", content(entry), write.serial))
            }
            _ => Some(content(entry)),
        }
    }
}

pub(super) fn serial_of(entry: &Entry) -> Option<u64> {
    let EntryPayload::Normal(Proposal::Write(write)) = &entry.payload else { return None };
    Some(write.serial)
}
