//! A task for each shard that has not reached its target. It gets a report from the leader, plans
//! the next step, orders it, and repeats.
//!
//! Drivers run independently. A driver has no state that must survive: each step is planned from a
//! new report and carries the epoch in it, so an order may be repeated, delayed or lost. After a
//! crash, a new driver continues.

use std::collections::BTreeSet;
use std::time::Duration;

use futures::StreamExt;
use futures::channel::mpsc::{Receiver, Sender, channel};
use futures::future::{Either, select};
use litemap::LiteMap;

use super::health::Evidence;
use super::log_history::LogHistory;
use super::plan::{self, Layout, NextAction, Obstacles, next_step};
use super::store::ReplicaLocation;
use super::{OWNER, Placement, quorum};
use crate::event::{EventKind, PlacementStep, Refusal};
use crate::id::{NodeId, ReplicaId, ShardId};
use crate::key::{Descriptor, Epoch, Key, KeyRange, Member};
use crate::message::{OrderReply, PlacementOrder, ShardReport};
use crate::raft::entry::Split;
use crate::runtime::Time;

/// Delay before the next report if there is nothing to do yet. It doubles each time, up to the
/// maximum.
const RETRY_DELAY: Duration = Duration::from_millis(5);
const RETRY_DELAY_MAX: Duration = Duration::from_millis(160);

/// Maximum delay while no leader answers. The driver continues at once when the shard has a leader again.
const LEADERLESS_DELAY_MAX: Duration = Duration::from_secs(5);

/// Delay before a leadership transfer is ordered again. A transfer takes effect some time after the
/// reply.
const TRANSFER_RETRY_DELAY: Duration = Duration::from_millis(500);
/// Delay before a step without effect is ordered again. It doubles each time, up to the maximum.
const STEP_RETRY_DELAY: Duration = Duration::from_millis(5);
const STEP_RETRY_DELAY_MAX: Duration = Duration::from_secs(8);

/// Maximum number of nodes to ask for a shard's leader. Each may name another one.
const LEADER_QUERIES_MAX: usize = 12;

/// Who requested a change. Placement may choose other nodes for a move that it started itself.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Author {
    Operator,
    Balancer,
    Repair,
    /// The target comes from a split or a merge, or from before a restart.
    Other,
}

/// Placement's handle on a driver.
pub(super) struct DriverHandle {
    pub(super) author: Author,
    /// Wakes the driver. Holds at most one wake-up.
    wake: Sender<()>,
    /// What the driver is doing or waiting for. Never empty: without a note, placement counts as idle.
    pub(super) note: String,
    /// When the driver last took a step, or was created.
    pub(super) advanced_at: Time,
    /// Whether it waits until the shard has a leader.
    is_leaderless: bool,
}

/// The result of one pass of a driver.
enum ReconcileResult {
    /// A step was taken. The next pass follows at once.
    Advanced,
    /// There is nothing to do now.
    Waiting,
    /// No leader answers.
    Leaderless,
    /// The shard has reached its target.
    Done,
}

/// Brings one shard to its target.
struct Driver {
    placement: Placement,
    shard: ShardId,
    /// The last ordered step.
    last_attempt: Option<Attempt>,
    /// The learners that lag.
    learners: LiteMap<ReplicaId, LearnerProgress>,
    log_history: LogHistory,
    /// The shard's epoch, and where its leader's log ended when the driver first saw that epoch.
    epoch_began: (Epoch, u64),
    /// The last recorded refusal. The same one is recorded only once.
    refused: Option<(PlacementStep, Refusal)>,
}

/// The progress of a lagging learner.
struct LearnerProgress {
    /// The index up to which it matches the leader, and when that last grew.
    matched: (u64, Time),
    /// Its smallest lag so far, in entries, and when that was measured.
    least_lag: (u64, Time),
}

/// An ordered step, and the state of the shard for which it was planned. If the state is still the same
/// at the next pass, the step had no effect.
struct Attempt {
    step: PlacementStep,
    state: (Epoch, NodeId, BTreeSet<NodeId>),
    /// The step is not ordered again before this time.
    next_at: Time,
    delay: Duration,
}

impl Placement {
    /// Starts a driver for the shard, or wakes the one that is running.
    pub(super) fn ensure_driver(&self, shard: ShardId) {
        if self.is_recovering() {
            return;
        }
        let mut active = self.0.active.borrow_mut();
        if let Some(driver) = active.drivers.get_mut(&shard) {
            // Fails if a wake-up is already pending.
            drop(driver.wake.try_send(()));
            return;
        }
        let (wake, woken) = channel(0);
        let advanced_at = self.0.runtime.now();
        let note = format!("{shard}: waits for a report of its leader");
        let handle =
            DriverHandle { author: Author::Other, wake, note, advanced_at, is_leaderless: false };
        active.drivers.insert(shard, handle);
        let (last_attempt, learners, log_history, epoch_began, refused) = Default::default();
        let placement = self.clone();
        let driver =
            Driver { placement, shard, last_attempt, learners, log_history, epoch_began, refused };
        self.0.runtime.spawn(OWNER, driver.run(woken));
    }

    /// The author of the shard's target; `None` once the shard has reached it.
    pub(super) fn author(&self, shard: ShardId) -> Option<Author> {
        self.0.active.borrow().drivers.get(&shard).map(|driver| driver.author)
    }

    /// Wakes the shard's driver if it waits for a leader.
    pub(super) fn report_leader(&self, shard: ShardId) {
        let mut active = self.0.active.borrow_mut();
        if let Some(driver) = active.drivers.get_mut(&shard).filter(|d| d.is_leaderless) {
            // Fails if a wake-up is already pending.
            drop(driver.wake.try_send(()));
        }
    }

    fn set_leaderless(&self, shard: ShardId, is_leaderless: bool) {
        if let Some(driver) = self.0.active.borrow_mut().drivers.get_mut(&shard) {
            driver.is_leaderless = is_leaderless;
        }
    }

    fn set_note(&self, shard: ShardId, note: String) {
        if let Some(driver) = self.0.active.borrow_mut().drivers.get_mut(&shard) {
            driver.note = note;
        }
    }

    fn record_advance(&self, shard: ShardId) {
        let now = self.0.runtime.now();
        if let Some(driver) = self.0.active.borrow_mut().drivers.get_mut(&shard) {
            driver.advanced_at = now;
        }
    }

    pub(super) fn record_step(&self, shard: ShardId, step: PlacementStep) {
        self.set_note(shard, format!("{shard}: {step}"));
        self.0.trace.record(EventKind::PlacementStep { shard, step });
    }

    /// Finds the shard's leader and gets its report.
    ///
    /// Ignores a report that is older than what placement knows. Such a leader has not applied the
    /// latest change yet, or has no quorum, and a plan based on it could repeat a step.
    pub(super) async fn ask_leader(&self, shard: ShardId) -> Option<(NodeId, ShardReport)> {
        let members = self.0.store.shard(shard);
        let members = members.iter().flat_map(|d| &d.members).map(|m| m.node);
        let leader = self.leader(shard);
        let others = members.filter(|node| Some(*node) != leader);
        let mut ask: Vec<NodeId> = leader.into_iter().chain(others).collect();
        // A node that is down costs a full timeout, so ask it last.
        ask.sort_by_key(|node| !self.is_live(*node));
        let mut asked = 0;
        while asked < ask.len().min(LEADER_QUERIES_MAX) {
            let node = ask[asked];
            asked += 1;
            match self.order(shard, node, PlacementOrder::Status).await {
                Some(OrderReply::Done(report)) => {
                    let is_current = self.update_shard(&report.descriptor, node, report.term);
                    if is_current {
                        self.record_answers(node, &report);
                        return Some((node, report));
                    }
                }
                Some(OrderReply::NotLeader(Some(hint))) => ask.insert(asked, hint),
                // The leader may be back long before all dead members have timed out.
                None if !ask[asked..].iter().any(|node| self.is_live(*node)) => break,
                _ => {}
            }
        }
        self.set_note(shard, format!("no leader of {shard} answers"));
        None
    }

    fn record_answers(&self, leader: NodeId, report: &ShardReport) {
        // A new leader lists nobody as silent, so only confirmed entries can vouch for a node without heartbeats.
        let is_silent = |m: &&Member| {
            report.silent.contains(&m.replica)
                || !self.is_live(m.node) && plan::matched(report, m.replica) == 0
        };
        let followers = report.descriptor.members.iter().filter(|m| m.node != leader);
        let silent: Vec<NodeId> = followers.filter(is_silent).map(|m| m.node).collect();
        self.0.health.borrow_mut().record_report(&report.descriptor, &silent, self.0.runtime.now());
    }

    /// The nodes of the members that do not count towards a quorum.
    fn unavailable_nodes(&self, report: &ShardReport) -> BTreeSet<NodeId> {
        let lost_with_disk = self.lost_with_disk(&report.descriptor);
        let is_unavailable = |m: &&Member| {
            !self.node_state(m.node).rights().counts_for_quorum
                || report.silent.contains(&m.replica)
                || lost_with_disk.contains(&m.replica)
        };
        report.descriptor.members.iter().filter(is_unavailable).map(|m| m.node).collect()
    }

    /// Orders a leadership transfer, unless `member` already leads.
    pub(super) async fn transfer_once(self, shard: ShardId, member: Member, author: Author) {
        let dropped = EventKind::TransferDropped { shard, to: member.node };
        let Some((leader, _)) = self.ask_leader(shard).await else {
            return self.0.trace.record(dropped);
        };
        if leader == member.node {
            return;
        }
        if author == Author::Operator {
            self.record(leader, Evidence::Relieved);
        }
        let step = PlacementStep::Transfer { to: member.node };
        self.record_step(shard, step.clone());
        let order = PlacementOrder::Transfer { to: member.replica };
        match self.order(shard, leader, order).await {
            Some(OrderReply::Refused(why)) => {
                self.record(member.node, Evidence::Failed);
                self.0.trace.record(EventKind::StepRefused { shard, step, why });
            }
            Some(OrderReply::NotLeader(_)) => self.0.trace.record(dropped),
            // The transfer may have started even without a reply.
            _ => {}
        }
    }
}

impl Driver {
    async fn run(mut self, mut woken: Receiver<()>) {
        let mut pause = RETRY_DELAY;
        loop {
            let result = self.reconcile().await;
            let is_leaderless = matches!(result, ReconcileResult::Leaderless);
            self.placement.set_leaderless(self.shard, is_leaderless);
            match result {
                ReconcileResult::Advanced => {
                    self.placement.record_advance(self.shard);
                    pause = RETRY_DELAY;
                }
                ReconcileResult::Waiting | ReconcileResult::Leaderless => {
                    let longest =
                        if is_leaderless { LEADERLESS_DELAY_MAX } else { RETRY_DELAY_MAX };
                    let rest = std::pin::pin!(self.placement.0.runtime.sleep(pause));
                    let by_wake = matches!(select(woken.next(), rest).await, Either::Left(_));
                    pause = if by_wake { RETRY_DELAY } else { (pause * 2).min(longest) };
                }
                ReconcileResult::Done => break,
            }
        }
        let placement = self.placement.0;
        placement.active.borrow_mut().drivers.remove(&self.shard);
        placement.trace.record(EventKind::PlacementReached { shard: self.shard });
    }

    /// Makes one pass: gets a report and takes the next step, if possible.
    async fn reconcile(&mut self) -> ReconcileResult {
        let placement = self.placement.clone();
        let store = &placement.0.store;
        store.wait_until_durable().await;
        if store.is_absorbed(self.shard) {
            return ReconcileResult::Done;
        }
        let Some((leader, report)) = self.placement.ask_leader(self.shard).await else {
            return ReconcileResult::Leaderless;
        };
        if let Some((key, child)) = store.requested_split(self.shard) {
            match self.split(leader, &report, key, child).await {
                // The target layout may give the shard the quorum that the split needs.
                ReconcileResult::Waiting if store.layout(self.shard).is_some() => {}
                result => return result,
            }
        }
        let lost_with_disk = self.placement.lost_with_disk(&report.descriptor);
        if !lost_with_disk.is_empty() && store.layout(self.shard).is_none() {
            // Remove these replicas, then add new ones on the same nodes.
            store.set_layout(self.shard, Layout::of(&report.descriptor));
            placement.sync_all();
        }
        let is_split_pending = store.requested_split(self.shard).is_some();
        let layout = store.layout(self.shard);
        let obstacles = self.obstacles(&report, &layout.as_deref().cloned().unwrap_or_default());
        let plan = match layout {
            Some(layout) => next_step(&report, leader, &layout, &obstacles),
            None if report.descriptor.joint => NextAction::Do(PlacementStep::LeaveJoint {}),
            None => NextAction::Done,
        };
        match plan {
            NextAction::Do(step) => {
                let unavailable = obstacles.unavailable;
                let needs_id = matches!(step, PlacementStep::AddLearner { .. });
                match quorum::check(&step, &report.descriptor, &unavailable) {
                    Some(why) => self.refuse(step, why),
                    None if needs_id && !self.secure_ids(None, 1).await => ReconcileResult::Waiting,
                    None if self
                        .must_wait(&step, (report.descriptor.epoch, leader, unavailable)) =>
                    {
                        ReconcileResult::Waiting
                    }
                    None => self.order_step(leader, &report, step).await,
                }
            }
            NextAction::Wait(why) => {
                self.placement.set_note(self.shard, why);
                ReconcileResult::Waiting
            }
            NextAction::Done if is_split_pending => ReconcileResult::Waiting,
            NextAction::Done => ReconcileResult::Done,
        }
    }

    /// Collects what the plan must take into account, and updates the learners' progress.
    fn obstacles(&mut self, report: &ShardReport, layout: &Layout) -> Obstacles {
        let now = self.placement.0.runtime.now();
        let learner_timeout = self.placement.0.policy.get().learner_timeout;
        let old_log = self.placement.old_log(&mut self.log_history, report);
        let behind: Vec<(Member, u64)> = plan::behind(report, layout, old_log).collect();
        self.learners.retain(|replica, _| behind.iter().any(|(m, _)| m.replica == *replica));
        let mut overdue = BTreeSet::new();
        for (m, lag) in behind {
            let matched = plan::matched(report, m.replica);
            let first = LearnerProgress { matched: (matched, now), least_lag: (lag, now) };
            let progress = self.learners.entry(m.replica).or_insert(first);
            if matched > progress.matched.0 {
                progress.matched = (matched, now);
            }
            if lag < progress.least_lag.0 {
                progress.least_lag = (lag, now);
            }
            if now.since(progress.matched.1) >= learner_timeout {
                overdue.insert(m.replica);
            }
            // A learner that stores entries more slowly than they arrive stays, unless another node can take its place.
            if now.since(progress.least_lag.1) >= learner_timeout {
                self.placement.record(m.node, Evidence::Failed);
            }
        }
        let ordered = self.placement.0.store.ordered_learners(self.shard);
        let unneeded_learner = ordered
            .iter()
            .map(|(_, order)| order.location.node)
            .find(|node| !layout.contains(*node));
        let unavailable = self.placement.unavailable_nodes(report);
        let lost_with_disk = self.placement.lost_with_disk(&report.descriptor);
        let states = layout.nodes().map(|node| (node, self.placement.node_state(node))).collect();
        if self.epoch_began.0 != report.descriptor.epoch || self.epoch_began.1 > report.last_log {
            self.epoch_began = (report.descriptor.epoch, report.last_log);
        }
        let is_ordered = self.placement.author(self.shard) == Some(Author::Operator);
        let proof_of_life = (!is_ordered).then_some(self.epoch_began.1);
        Obstacles {
            unavailable,
            overdue,
            lost_with_disk,
            unneeded_learner,
            states,
            proof_of_life,
            old_log,
        }
    }

    /// Whether it is too early to repeat `step`, which was ordered in the same `state` before. If not, this records the
    /// attempt, and the caller must order the step.
    fn must_wait(
        &mut self,
        step: &PlacementStep,
        state: (Epoch, NodeId, BTreeSet<NodeId>),
    ) -> bool {
        plant!(RetriedWithoutPause => return false);
        let now = self.placement.0.runtime.now();
        let is_transfer = matches!(step, PlacementStep::Transfer { .. });
        let shortest = if is_transfer { TRANSFER_RETRY_DELAY } else { STEP_RETRY_DELAY };
        let delay = match &self.last_attempt {
            Some(last) if (&last.step, &last.state) != (step, &state) => shortest,
            Some(last) if now < last.next_at => return true,
            Some(last) => (last.delay * 2).min(STEP_RETRY_DELAY_MAX),
            None => shortest,
        };
        self.last_attempt =
            Some(Attempt { step: step.clone(), state, next_at: now + delay, delay });
        false
    }

    async fn secure_ids(&self, child: Option<ShardId>, replicas: usize) -> bool {
        let is_secured = self.placement.secure_ids(child, replicas).await;
        if !is_secured {
            let note = format!("{} waits until most nodes have stored its new ids", self.shard);
            self.placement.set_note(self.shard, note);
        }
        is_secured
    }

    fn refuse(&mut self, step: PlacementStep, why: Refusal) -> ReconcileResult {
        let shard = self.shard;
        self.placement.set_note(shard, format!("{shard}: cannot {step}, because {why}"));
        let refusal = (step.clone(), why);
        if self.refused.as_ref() != Some(&refusal) {
            self.refused = Some(refusal);
            self.placement.0.trace.record(EventKind::StepRefused { shard, step, why });
        }
        ReconcileResult::Waiting
    }

    async fn split(
        &mut self,
        leader: NodeId,
        report: &ShardReport,
        key: Key,
        child: ShardId,
    ) -> ReconcileResult {
        let Descriptor { shard, epoch, range, ref members, joint } = report.descriptor;
        let placement = self.placement.clone();
        let store = &placement.0.store;
        // The split is already done. The reply to an earlier order may have been lost.
        if range.end <= key {
            store.finish_split(shard);
            return ReconcileResult::Advanced;
        }
        let step = PlacementStep::Split { key, child };
        let unavailable = placement.unavailable_nodes(report);
        if !self.secure_ids(Some(child), members.len()).await
            || self.must_wait(&step, (epoch, leader, unavailable))
        {
            return ReconcileResult::Waiting;
        }
        let child_members =
            members.iter().map(|m| Member { replica: store.allocate_replica(), ..*m });
        let child_members: Vec<Member> = child_members.collect();
        let replicas = child_members.iter().map(|m| (m.node, m.replica)).collect();
        placement.record_step(shard, step.clone());
        let order = PlacementOrder::Split(Split { epoch, key, child, replicas });
        match placement.order(shard, leader, order).await {
            Some(OrderReply::Done(now)) => {
                placement.update_shard(&now.descriptor, leader, now.term);
                // The child as the split created it. The parent's membership may have changed
                // since.
                let epoch = Epoch { version: epoch.version + 1, ..epoch };
                let range = KeyRange { start: key, end: range.end };
                let child_now =
                    Descriptor { shard: child, range, epoch, members: child_members, joint };
                placement.update_shard(&child_now, leader, 0);
                store.finish_split(shard);
                ReconcileResult::Advanced
            }
            Some(OrderReply::Stale(now)) => self.retry_after_stale(&now, epoch),
            Some(OrderReply::Refused(why)) => {
                if why == Refusal::IdInUse {
                    store.finish_split(shard);
                }
                self.refuse(step, why)
            }
            _ => ReconcileResult::Waiting,
        }
    }

    /// Handles the reply that an order for `epoch` is stale. If the shard has a newer epoch, the next pass
    /// follows at once. Otherwise the leader has a membership change in its log that is not committed yet.
    fn retry_after_stale(&self, now: &ShardReport, epoch: Epoch) -> ReconcileResult {
        if now.descriptor.epoch != epoch {
            return ReconcileResult::Advanced;
        }
        let note = format!("{}: waits for the last membership change to be committed", self.shard);
        self.placement.set_note(self.shard, note);
        ReconcileResult::Waiting
    }

    async fn order_step(
        &mut self,
        leader: NodeId,
        report: &ShardReport,
        step: PlacementStep,
    ) -> ReconcileResult {
        let (shard, placement) = (self.shard, self.placement.clone());
        let Some((step, order)) = self.order_for(report, step) else {
            return ReconcileResult::Waiting;
        };
        placement.0.store.wait_until_durable().await;
        placement.record_step(shard, step.clone());
        match placement.order(shard, leader, order).await {
            Some(OrderReply::Done(report)) => {
                placement.update_shard(&report.descriptor, leader, report.term);
            }
            Some(OrderReply::Stale(now)) => {
                return self.retry_after_stale(&now, report.descriptor.epoch);
            }
            Some(OrderReply::Refused(why)) => {
                for node in failed_nodes(&step, why, &report.descriptor) {
                    placement.record(*node, Evidence::Failed);
                }
                return self.refuse(step, why);
            }
            Some(OrderReply::Unknown(why)) => {
                placement.set_note(shard, format!("{shard}: {step}: {why}"));
                return ReconcileResult::Waiting;
            }
            // The node no longer leads, or did not answer.
            _ => return ReconcileResult::Waiting,
        }
        // A transfer has only started. Wait before ordering it again.
        if matches!(step, PlacementStep::Transfer { .. }) {
            ReconcileResult::Waiting
        } else {
            ReconcileResult::Advanced
        }
    }

    /// The order for a step.
    fn order_for(
        &self,
        report: &ShardReport,
        step: PlacementStep,
    ) -> Option<(PlacementStep, PlacementOrder)> {
        let epoch = report.descriptor.epoch;
        let replicas = |nodes: &[NodeId]| {
            let member = |n: &NodeId| report.descriptor.member_on(*n).map(|m| m.replica);
            nodes.iter().filter_map(member).collect()
        };
        let order = match step {
            PlacementStep::AddLearner { node, .. } => {
                let location = ReplicaLocation { shard: self.shard, node };
                let replica = self.placement.0.store.order_learner(location, epoch.conf_ver);
                let order = PlacementOrder::AddLearner { epoch, replica, node };
                return Some((PlacementStep::AddLearner { node, replica }, order));
            }
            PlacementStep::Promote { ref nodes } => {
                PlacementOrder::Promote { epoch, replicas: replicas(nodes) }
            }
            PlacementStep::Remove { ref nodes } => {
                PlacementOrder::Remove { epoch, replicas: replicas(nodes) }
            }
            PlacementStep::RollBack { replica, .. } => {
                PlacementOrder::Remove { epoch, replicas: vec![replica] }
            }
            PlacementStep::Transfer { to } => {
                PlacementOrder::Transfer { to: report.descriptor.member_on(to)?.replica }
            }
            PlacementStep::LeaveJoint {} => PlacementOrder::LeaveJoint { epoch },
            // `next_step` never plans these. Splits, merges and destructions are ordered elsewhere.
            PlacementStep::Split { .. }
            | PlacementStep::Merge { .. }
            | PlacementStep::Destroy { .. } => return None,
        };
        Some((step, order))
    }
}

/// The nodes that caused a leader to refuse a step.
fn failed_nodes<'a>(step: &'a PlacementStep, why: Refusal, shard: &Descriptor) -> &'a [NodeId] {
    let voters_now = shard.members.iter().filter(|member| member.voter).count();
    match (step, why) {
        (PlacementStep::Transfer { to }, _) => std::slice::from_ref(to),
        // The current voters have a quorum, so the learners are too slow.
        (PlacementStep::Promote { nodes }, Refusal::NoQuorum { voters, .. })
            if usize::from(voters) > voters_now =>
        {
            nodes
        }
        _ => &[],
    }
}
