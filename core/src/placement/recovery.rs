//! Lets placement start from an empty or an old disk.
//!
//! Before placement uses the id of a shard or replica, or freezes a shard, a majority of the nodes has stored its
//! [`Ledger`]. After each start, it reads the ledger back from a majority, and changes nothing until then. If their ledger
//! is newer than its own, it adopts their plans. Descriptors need no ledger, because the nodes have them anyway.

use std::time::Duration;

use litemap::LiteMap;

use super::state::{State, Task};
use super::store::{PlacementDisk, Store};
use super::{ORDER_TTL, Placement, RequestResult};
use crate::event::EventKind;
use crate::guard::{Greeting, GuardMessage, History, HistoryOwner, Inventory, Ledger};
use crate::id::{NodeId, ShardId};
use crate::trace::Trace;

/// The pause between two looks at whether a majority has the ledger. It doubles each time, up to the maximum.
const POLL_DELAY: Duration = Duration::from_millis(2);
const POLL_DELAY_MAX: Duration = Duration::from_millis(128);

/// This many replica ids are reserved ahead, so that a few repairs are possible even without a majority.
const SPARE_IDS: u64 = 8;

/// What placement knows about the ledgers on the nodes, since it started.
#[derive(Default)]
pub(super) struct Recovery {
    /// The ledgers of the nodes that have answered, combined. `None` once they are a majority.
    pub(super) collected: Option<Ledger>,
    keepers: LiteMap<NodeId, Keeper>,
    /// The version of the ledger in which each drained node was released.
    pub(super) released_in: LiteMap<NodeId, (u64, u64)>,
}

/// A node that has sent its inventory.
struct Keeper {
    has_forgotten: bool,
    /// The last ledger that it has confirmed.
    stored: Ledger,
}

#[doc(hidden)]
impl HistoryOwner for Placement {
    fn greeting(&self) -> Greeting {
        Greeting { history: self.state().store.history(), is_halted: false }
    }

    /// Only an empty disk learns. A restored one would otherwise be named as the witness, instead of the folder that was
    /// forgotten.
    fn learn(&self, history: &History) {
        let store = &self.state().store;
        if store.is_empty() {
            store.learn_history(history);
        }
    }
}

impl State {
    /// Says that the cluster has the first `nodes` nodes. Call it right after the start. By default, placement knows only
    /// the nodes that have a shard or have reported to it.
    pub(super) fn set_node_count(&mut self, nodes: u16) {
        self.node_count = Some(nodes);
        // Only the placement of a new cluster does not recover.
        if !self.is_recovering() {
            self.store.format_ledger((1..=nodes).map(NodeId).collect());
        }
        self.sync_all();
    }

    pub(super) fn last_node(&self) -> NodeId {
        NodeId(self.node_count.unwrap_or(u16::MAX))
    }

    /// Whether placement has yet to learn which ids are in use.
    pub(super) fn is_recovering(&self) -> bool {
        self.work.recovery.collected.is_some()
    }

    /// If placement cannot give out ids now, what it waits for.
    pub(super) fn awaited_nodes(&self) -> Option<String> {
        let recovery = &self.work.recovery;
        let ledger = recovery.collected.clone().unwrap_or_else(|| self.store.ledger());
        let answers = |node| match recovery.collected {
            Some(_) => recovery.keepers.contains_key(&node),
            None => self.is_live(node),
        };
        if !self.is_recovering() && ledger.has_majority(self.last_node(), &answers) {
            return None;
        }
        let missing = ledger.expected(self.last_node()).filter(|node| !answers(**node));
        let missing: Vec<_> = missing.map(ToString::to_string).collect();
        Some(if missing.is_empty() {
            "waiting for a node that has data and runs this version".into()
        } else {
            format!(
                "waiting for more nodes to confirm which ids are free: no answer from {}",
                missing.join(", ")
            )
        })
    }

    pub(super) fn begin_recovery(&mut self) {
        self.work.recovery.collected = Some(self.store.ledger());
        self.finish_recovery();
        self.sync_all();
    }

    /// The first client id that is not reserved, as far as placement has heard.
    pub(super) fn first_free_client_id(&self) -> u64 {
        let collected = &self.work.recovery.collected;
        collected.as_ref().map_or_else(|| self.store.ledger().client_ids, |it| it.client_ids)
    }

    /// Tells the nodes that the client ids below `end` are reserved, without waiting for them.
    pub(super) fn announce_client_ids(&mut self, end: u64) {
        let raised = Ledger { client_ids: end, ..Ledger::default() };
        if let Some(collected) = &mut self.work.recovery.collected {
            return collected.absorb(raised);
        }
        self.store.raise_ledger(raised);
        self.sync_all();
    }

    /// Whether the ids and plans so far would survive the loss of placement's disk.
    pub(super) fn is_all_recorded(&self) -> bool {
        self.is_recorded(&self.store.ledger())
    }

    /// Whether a majority knows that a drained node is released, even if it lacks later changes of the ledger.
    pub(super) fn is_release_recorded(&self, node: NodeId) -> bool {
        let at_start = (self.store.ledger().version.0, 0);
        let version = self.work.recovery.released_in.get(&node).copied().unwrap_or(at_start);
        self.is_recorded(&Ledger { version, ..Ledger::default() })
    }

    /// Whether a majority has stored the `wanted` part of the ledger. If not, this sends it to them.
    fn record_on_nodes(&mut self, wanted: &Ledger) -> bool {
        let is_recorded = self.is_recorded(wanted);
        if !is_recorded {
            self.sync_all();
        }
        is_recorded
    }

    fn is_recorded(&self, wanted: &Ledger) -> bool {
        self.store.ledger().has_majority(self.last_node(), &|node| self.has_stored(node, wanted))
    }

    fn has_stored(&self, node: NodeId, wanted: &Ledger) -> bool {
        self.work.recovery.keepers.get(&node).is_some_and(|keeper| keeper.stored.covers(wanted))
    }

    pub(super) fn sync_all(&mut self) {
        match self.node_count {
            Some(nodes) => (1..=nodes).for_each(|node| self.sync(NodeId(node))),
            None => self.store.ledger().next_keepers.iter().for_each(|node| self.sync(*node)),
        }
    }

    /// Gets the inventory of a node again, because it may have another disk now.
    pub(super) fn resync(&mut self, node: NodeId) {
        self.work.recovery.keepers.remove(&node);
        self.sync(node);
    }

    /// Gets a node's inventory, and gives it the ledger. If that fails, the node's next heartbeat repeats it.
    pub(super) fn sync(&mut self, node: NodeId) {
        if node <= self.last_node() {
            self.spawn_once(
                Task::Sync(node),
                async move |it| while it.sync_step(node).await.is_some() {},
            );
        }
    }

    pub(super) fn ledger_with_plans(&self) -> Ledger {
        self.store.ledger_with_plans(&|shard| self.work.drivers.contains_key(&shard))
    }

    fn take_inventory(&mut self, node: NodeId, inventory: Inventory) {
        let Inventory { has_forgotten, mut ledger, shards } = inventory;
        shards.iter().for_each(|shard| self.learn_shard(shard));
        let recovery = &mut self.work.recovery;
        recovery.keepers.insert(node, Keeper { has_forgotten, stored: Ledger::default() });
        let Some(collected) = &mut recovery.collected else {
            plant!(LedgerIgnored => return);
            ledger.next_keepers.insert(node);
            return self.store.raise_ledger(ledger);
        };
        collected.absorb(ledger);
        self.finish_recovery();
    }

    /// Resumes placement's work, if enough nodes have answered.
    fn finish_recovery(&mut self) {
        let (store, last_node) = (&self.store, self.last_node());
        let Recovery { collected: Some(ledger), keepers, .. } = &mut self.work.recovery else {
            return;
        };
        let is_first = ledger.version.0 == 0;
        if is_first {
            for shard in store.shards() {
                ledger.keepers.extend(shard.members.iter().map(|member| member.node));
            }
            ledger.next_keepers.clone_from(&ledger.keepers);
        }
        let remembers = |node| keepers.get(&node).is_some_and(|keeper| !keeper.has_forgotten);
        let have_all_answered = ledger.expected(last_node).all(|node| keepers.contains_key(node));
        let is_sure = if is_first && store.is_empty() {
            // Without a ledger, each disk may be the only one with some id.
            have_all_answered && ledger.shard_ids > 1 && !ledger.keepers.is_empty()
        } else {
            have_all_answered || ledger.has_majority(last_node, &remembers)
        };
        if !is_sure {
            return;
        }
        ledger.next_keepers.extend(keepers.keys());
        let ledger = self.work.recovery.collected.take().unwrap_or_default();
        plant!(LedgerIgnored => let ledger = Ledger { shard_ids: 0, replica_ids: 0, ..ledger.clone() });
        if store.is_empty() || ledger.version > store.ledger().version {
            self.trace.record(EventKind::PlacementRebuilt {});
            let merging = ledger.merges.iter().flat_map(|merge| &merge.shards);
            merging.for_each(|shard| self.learn_shard(shard));
            self.end_requests(|_| true, &RequestResult::Unknown);
            self.store.replace_plans(&ledger);
        }
        self.store.begin_ledger(ledger);
        self.store.commit_requests();
        self.resume_work();
        self.sync_all();
    }
}

impl Placement {
    /// What the disk of a stopped placement says about the past of the nodes' disks.
    #[doc(hidden)]
    pub fn history_on(disk: PlacementDisk) -> History {
        Store::open(disk, Trace::default()).history()
    }

    /// Makes sure that no later placement gives out the id of `shard`, or the next `replicas` replica ids. Returns false
    /// if too few nodes confirm that.
    pub(super) async fn secure_ids(&self, shard: Option<ShardId>, replicas: usize) -> bool {
        let is_secured = |state: &mut State| {
            let shard_ids = shard.map_or(0, |shard| shard.0 + 1);
            let replica_ids = state.store.reserve_replicas(replicas as u64);
            state.record_on_nodes(&Ledger { shard_ids, replica_ids, ..Ledger::default() })
        };
        self.wait_briefly(&|state| !state.is_recovering()).await
            && self.wait_briefly(&is_secured).await
    }

    /// Waits until a majority has stored the whole ledger. The error names the nodes that have not.
    pub(super) async fn record_plans(&self) -> Result<(), Vec<NodeId>> {
        let ledger = self.state().store.ledger();
        if self.wait_briefly(&|state| state.record_on_nodes(&ledger)).await {
            return Ok(());
        }
        let state = self.state();
        let expected = ledger.expected(state.last_node()).copied();
        Err(expected.filter(|it| !state.has_stored(*it, &ledger)).collect())
    }

    /// Returns false after a timeout, so that the caller can do what needs no majority.
    async fn wait_briefly(&self, is_met: &dyn Fn(&mut State) -> bool) -> bool {
        let (mut delay, deadline) = (POLL_DELAY, self.0.runtime.now() + ORDER_TTL);
        while !is_met(&mut self.state()) {
            if self.0.runtime.now() >= deadline {
                return false;
            }
            self.0.runtime.sleep(delay).await;
            delay = (delay * 2).min(POLL_DELAY_MAX);
        }
        true
    }

    async fn sync_step(&self, node: NodeId) -> Option<()> {
        let stored = self.state().work.recovery.keepers.get(&node).map(|it| it.stored.clone());
        let Some(stored) = stored else {
            let answer = self.ask(node, None, GuardMessage::AskInventory).await?;
            let GuardMessage::Inventory(inventory) = answer else { return None };
            self.state().take_inventory(node, *inventory);
            return Some(());
        };
        if self.is_recovering() {
            return None;
        }
        self.state().store.reserve_replicas(SPARE_IDS);
        let stored = Some(self.state().store.ledger()).filter(|own| !stored.covers(own))?;
        let ledger = self.ledger_with_plans();
        // Otherwise a crash would make placement's own disk look old.
        self.wait_until_durable().await;
        self.ask(node, None, GuardMessage::StoreLedger(ledger.into())).await?;
        let mut state = self.state();
        if let Some(keeper) = state.work.recovery.keepers.get_mut(&node) {
            keeper.stored = stored.clone();
        }
        if stored.keepers != stored.next_keepers && state.is_recorded(&stored) {
            state.store.raise_ledger(Ledger { keepers: stored.next_keepers, ..Ledger::default() });
        }
        Some(())
    }
}
