//! Holds the node's replicas. A cached summary lets periodic checks skip sleeping replicas.

use std::cell::RefCell;
use std::rc::Rc;

use litemap::LiteMap;

use crate::id::{NodeId, ShardId};
use crate::key::Member;
use crate::replica::Replica;

/// The map from shard to replica.
#[derive(Default)]
pub(super) struct Replicas {
    by_shard: RefCell<LiteMap<ShardId, Replica>>,
    /// `None` after a change, until it is needed again.
    summary: RefCell<Option<Rc<Summary>>>,
}

/// Stays valid until a replica is added or removed, falls asleep or wakes.
#[derive(Default)]
pub(super) struct Summary {
    /// The replicas that are running or starting, by shard.
    pub(super) awake: Vec<Replica>,
    /// The nodes of all members of the sleeping shards.
    pub(super) sleeping_nodes: Vec<NodeId>,
    /// The nodes that lacked entries when a leader fell asleep.
    pub(super) lagging_nodes: Vec<NodeId>,
}

impl Replicas {
    pub(super) fn get(&self, shard: ShardId) -> Option<Replica> {
        self.by_shard.borrow().get(&shard).cloned()
    }

    /// The replicas for which `is_wanted` is true, by shard.
    pub(super) fn filter(&self, is_wanted: impl Fn(&Replica) -> bool) -> Vec<Replica> {
        self.by_shard.borrow().values().filter(|replica| is_wanted(replica)).cloned().collect()
    }

    /// Replaces the previous replica of its shard.
    pub(super) fn insert(&self, replica: Replica) {
        self.change(|all| all.insert(replica.address().shard, replica));
    }

    pub(super) fn remove(&self, shard: ShardId) {
        self.change(|all| all.remove(&shard));
    }

    pub(super) fn clear(&self) {
        self.change(std::mem::take);
    }

    fn change<T>(&self, change: impl FnOnce(&mut LiteMap<ShardId, Replica>) -> T) {
        self.forget_summary();
        // The destructor of a replica must not run while the map is borrowed.
        let removed = change(&mut self.by_shard.borrow_mut());
        drop(removed);
    }

    pub(super) fn forget_summary(&self) {
        self.summary.take();
    }

    pub(super) fn summary(&self) -> Rc<Summary> {
        Rc::clone(self.summary.borrow_mut().get_or_insert_with(|| Rc::new(self.summarize())))
    }

    fn summarize(&self) -> Summary {
        let mut summary = Summary::default();
        for replica in self.by_shard.borrow().values() {
            let Some(state) = replica.asleep() else {
                summary.awake.push(replica.clone());
                continue;
            };
            add_nodes(&mut summary.sleeping_nodes, state.descriptor.members.iter());
            if state.leads() {
                add_nodes(&mut summary.lagging_nodes, state.lagging_members());
            }
        }
        summary
    }
}

/// Adds the nodes of `members` that the list lacks.
pub(super) fn add_nodes<'a>(nodes: &mut Vec<NodeId>, members: impl Iterator<Item = &'a Member>) {
    for member in members {
        if !nodes.contains(&member.node) {
            nodes.push(member.node);
        }
    }
}
