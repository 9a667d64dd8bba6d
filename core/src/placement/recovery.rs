//! Lets placement start from an empty or an old disk.
//!
//! Before placement uses the id of a shard or replica, or freezes a shard, a majority of the nodes has stored its
//! [`Ledger`]. After each start, it reads the ledger back from a majority, and changes nothing until then. If their ledger
//! is newer than its own, it adopts their plans. Descriptors need no ledger, because the nodes have them anyway.

use std::collections::BTreeSet;
use std::ops::Range;
use std::time::Duration;

use litemap::LiteMap;

use super::store::{PlacementDisk, Store};
use super::{ORDER_TTL, OWNER, Placement};
use crate::event::EventKind;
use crate::guard::{Greeting, GuardMessage, History, HistoryOwner, Inventory, Ledger};
use crate::id::{NodeId, ShardId};
use crate::message::Message;
use crate::network::Envelope;
use crate::traffic::Endpoint;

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
    /// The nodes that a task is talking to.
    busy: BTreeSet<NodeId>,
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
        Greeting { history: self.0.store.history(), is_halted: false }
    }

    /// Only an empty disk learns. A restored one would otherwise be named as the witness, instead of the folder that was
    /// forgotten.
    fn learn(&self, history: &History) {
        if self.0.store.is_empty() {
            self.0.store.learn_history(history);
        }
    }
}

impl Placement {
    /// Says that the cluster has the first `nodes` nodes. Call it right after the start. By default, placement knows only
    /// the nodes that have a shard or have reported to it.
    #[doc(hidden)]
    pub fn set_node_count(&self, nodes: u16) {
        self.0.node_count.set(Some(nodes));
        // Only the placement of a new cluster does not recover.
        if !self.is_recovering() {
            self.0.store.format_ledger((1..=nodes).map(NodeId).collect());
        }
        self.sync_all();
    }

    pub(super) fn last_node(&self) -> NodeId {
        NodeId(self.0.node_count.get().unwrap_or(u16::MAX))
    }

    /// Whether placement has yet to learn which ids are in use.
    #[doc(hidden)]
    pub fn is_recovering(&self) -> bool {
        self.0.recovery.borrow().collected.is_some()
    }

    /// If placement cannot give out ids now, what it waits for.
    #[doc(hidden)]
    pub fn awaited_nodes(&self) -> Option<String> {
        let recovery = self.0.recovery.borrow();
        let ledger = recovery.collected.clone().unwrap_or_else(|| self.0.store.ledger());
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

    pub(super) fn begin_recovery(&self) {
        self.0.recovery.borrow_mut().collected = Some(self.0.store.ledger());
        self.finish_recovery();
        self.sync_all();
    }

    /// What the disk of a stopped placement says about the past of the nodes' disks.
    #[doc(hidden)]
    pub fn history_on(disk: PlacementDisk) -> History {
        Store::open(disk).history()
    }

    /// The first client id that is not reserved, as far as placement has heard.
    #[doc(hidden)]
    pub fn first_free_client_id(&self) -> u64 {
        let collected = &self.0.recovery.borrow().collected;
        collected.as_ref().map_or_else(|| self.0.store.ledger().client_ids, |it| it.client_ids)
    }

    /// Tells the nodes that the client ids below `end` are reserved, without waiting for them.
    #[doc(hidden)]
    pub fn announce_client_ids(&self, end: u64) {
        let raised = Ledger { client_ids: end, ..Ledger::default() };
        if let Some(collected) = &mut self.0.recovery.borrow_mut().collected {
            return collected.absorb(raised);
        }
        self.0.store.raise_ledger(raised);
        self.sync_all();
    }

    /// Reserves ids for clients on a majority of the nodes, none of them below `first`.
    #[doc(hidden)]
    pub async fn reserve_client_ids(&self, first: u64, count: u64) -> Range<u64> {
        while !self.wait_briefly(&|| !self.is_recovering()).await {}
        let first = first.max(self.0.store.ledger().client_ids);
        let wanted = Ledger { client_ids: first + count, ..Ledger::default() };
        self.0.store.raise_ledger(wanted.clone());
        while !self.record_on_nodes(&|| wanted.clone()).await {}
        first..first + count
    }

    /// Makes sure that no later placement gives out the id of `shard`, or the next `replicas` replica ids. Returns false
    /// if too few nodes confirm that.
    pub(super) async fn secure_ids(&self, shard: Option<ShardId>, replicas: usize) -> bool {
        let wanted = || Ledger {
            shard_ids: shard.map_or(0, |shard| shard.0 + 1),
            replica_ids: self.0.store.reserve_replicas(replicas as u64),
            ..Ledger::default()
        };
        self.wait_briefly(&|| !self.is_recovering()).await && self.record_on_nodes(&wanted).await
    }

    /// Waits until a majority has stored the `wanted` part of the ledger, which can grow meanwhile.
    async fn record_on_nodes(&self, wanted: &dyn Fn() -> Ledger) -> bool {
        let is_recorded = || {
            let is_recorded = self.is_recorded(&wanted());
            if !is_recorded {
                self.sync_all();
            }
            is_recorded
        };
        self.wait_briefly(&is_recorded).await
    }

    /// Waits until a majority has stored the whole ledger. The error names the nodes that have not.
    pub(super) async fn record_plans(&self) -> Result<(), Vec<NodeId>> {
        let ledger = self.0.store.ledger();
        if self.record_on_nodes(&|| ledger.clone()).await {
            return Ok(());
        }
        Err(ledger
            .expected(self.last_node())
            .copied()
            .filter(|it| !self.has_stored(*it, &ledger))
            .collect())
    }

    /// Whether the ids and plans so far would survive the loss of placement's disk.
    #[doc(hidden)]
    pub fn is_all_recorded(&self) -> bool {
        self.is_recorded(&self.0.store.ledger())
    }

    /// Whether a majority knows that a drained node is released, even if it lacks later changes of the ledger.
    pub(super) fn is_release_recorded(&self, node: NodeId) -> bool {
        let at_start = (self.0.store.ledger().version.0, 0);
        let version = self.0.recovery.borrow().released_in.get(&node).copied().unwrap_or(at_start);
        self.is_recorded(&Ledger { version, ..Ledger::default() })
    }

    fn is_recorded(&self, wanted: &Ledger) -> bool {
        self.0.store.ledger().has_majority(self.last_node(), &|node| self.has_stored(node, wanted))
    }

    fn has_stored(&self, node: NodeId, wanted: &Ledger) -> bool {
        self.0
            .recovery
            .borrow()
            .keepers
            .get(&node)
            .is_some_and(|keeper| keeper.stored.covers(wanted))
    }

    /// Returns false after a timeout, so that the caller can do what needs no majority.
    async fn wait_briefly(&self, is_met: &dyn Fn() -> bool) -> bool {
        let (mut delay, deadline) = (POLL_DELAY, self.0.runtime.now() + ORDER_TTL);
        while !is_met() {
            if self.0.runtime.now() >= deadline {
                return false;
            }
            self.0.runtime.sleep(delay).await;
            delay = (delay * 2).min(POLL_DELAY_MAX);
        }
        true
    }

    pub(super) fn sync_all(&self) {
        match self.0.node_count.get() {
            Some(nodes) => (1..=nodes).for_each(|node| self.sync(NodeId(node))),
            None => self.0.store.ledger().next_keepers.iter().for_each(|node| self.sync(*node)),
        }
    }

    /// Gets the inventory of a node again, because it may have another disk now.
    pub(super) fn resync(&self, node: NodeId) {
        self.0.recovery.borrow_mut().keepers.remove(&node);
        self.sync(node);
    }

    /// Gets a node's inventory, and gives it the ledger. If that fails, the node's next heartbeat repeats it.
    pub(super) fn sync(&self, node: NodeId) {
        if self.0.recovery.borrow_mut().busy.insert(node) {
            let placement = self.clone();
            self.0.runtime.spawn(OWNER, async move {
                while placement.sync_step(node).await.is_some() {}
                placement.0.recovery.borrow_mut().busy.remove(&node);
            });
        }
    }

    async fn sync_step(&self, node: NodeId) -> Option<()> {
        if node > self.last_node() {
            return None;
        }
        let stored =
            self.0.recovery.borrow().keepers.get(&node).map(|keeper| keeper.stored.clone());
        let Some(stored) = stored else {
            let GuardMessage::Inventory(inventory) =
                self.ask(node, None, GuardMessage::AskInventory).await?
            else {
                return None;
            };
            self.take_inventory(node, *inventory);
            return Some(());
        };
        if self.is_recovering() {
            return None;
        }
        self.0.store.reserve_replicas(SPARE_IDS);
        if stored.covers(&self.0.store.ledger()) {
            return None;
        }
        let (stored, ledger) = (self.0.store.ledger(), self.ledger_with_plans());
        // Otherwise a crash would make placement's own disk look old.
        self.0.store.wait_until_durable().await;
        self.ask(node, None, GuardMessage::StoreLedger(ledger.into())).await?;
        if let Some(keeper) = self.0.recovery.borrow_mut().keepers.get_mut(&node) {
            keeper.stored = stored.clone();
        }
        if stored.keepers != stored.next_keepers && self.is_recorded(&stored) {
            self.0.store.raise_ledger(Ledger { keepers: stored.next_keepers, ..Ledger::default() });
        }
        Some(())
    }

    pub(crate) fn ledger_with_plans(&self) -> Ledger {
        let active = self.0.active.borrow();
        self.0.store.ledger_with_plans(&|shard| active.drivers.contains_key(&shard))
    }

    fn take_inventory(
        &self,
        node: NodeId,
        Inventory { has_forgotten, mut ledger, shards }: Inventory,
    ) {
        shards.iter().for_each(|shard| self.learn_shard(shard));
        let mut recovery = self.0.recovery.borrow_mut();
        recovery.keepers.insert(node, Keeper { has_forgotten, stored: Ledger::default() });
        let Some(collected) = &mut recovery.collected else {
            plant!(LedgerIgnored => return);
            ledger.next_keepers.insert(node);
            return self.0.store.raise_ledger(ledger);
        };
        collected.absorb(ledger);
        drop(recovery);
        self.finish_recovery();
    }

    /// Resumes placement's work, if enough nodes have answered.
    fn finish_recovery(&self) {
        let (store, mut recovery) = (&self.0.store, self.0.recovery.borrow_mut());
        let Recovery { collected: Some(ledger), keepers, .. } = &mut *recovery else { return };
        let is_first = ledger.version.0 == 0;
        if is_first {
            for shard in store.shards() {
                ledger.keepers.extend(shard.members.iter().map(|member| member.node));
            }
            ledger.next_keepers.clone_from(&ledger.keepers);
        }
        let remembers = |node| keepers.get(&node).is_some_and(|keeper| !keeper.has_forgotten);
        let have_all_answered =
            ledger.expected(self.last_node()).all(|node| keepers.contains_key(node));
        let is_sure = if is_first && store.is_empty() {
            // Without a ledger, each disk may be the only one with some id.
            have_all_answered && ledger.shard_ids > 1 && !ledger.keepers.is_empty()
        } else {
            have_all_answered || ledger.has_majority(self.last_node(), &remembers)
        };
        if !is_sure {
            return;
        }
        ledger.next_keepers.extend(keepers.keys());
        let ledger = recovery.collected.take().unwrap_or_default();
        drop(recovery);
        plant!(LedgerIgnored => let ledger = Ledger { shard_ids: 0, replica_ids: 0, ..ledger.clone() });
        if store.is_empty() || ledger.version > store.ledger().version {
            self.0.trace.record(EventKind::PlacementRebuilt {});
            ledger
                .merges
                .iter()
                .flat_map(|merge| &merge.shards)
                .for_each(|shard| self.learn_shard(shard));
            store.replace_plans(&ledger);
        }
        store.begin_ledger(ledger);
        self.resume_work();
        self.sync_all();
    }

    pub(super) async fn ask(
        &self,
        node: NodeId,
        shard: Option<ShardId>,
        question: GuardMessage,
    ) -> Option<GuardMessage> {
        let (from, to) = (Endpoint::Placement, Endpoint::Node(node));
        match self.0.network.call(from, to, shard, Message::Guard(question), ORDER_TTL).await {
            Ok(Message::Guard(answer)) => Some(answer),
            _ => None,
        }
    }

    /// Acts as a witness of a node's disk.
    pub(super) fn testify(&self, node: NodeId, message: &GuardMessage) {
        let stamps = match message {
            GuardMessage::AskStamps => self.0.store.stamps(node, None),
            GuardMessage::Announce(lineage) => self.0.store.stamps(node, Some(lineage)),
            _ => return,
        };
        let answer = Message::Guard(GuardMessage::Stamps(stamps));
        self.0.network.send(Envelope::new(Endpoint::Placement, Endpoint::Node(node), None, answer));
    }
}
