//! A task for each shard that has not reached its target. It gets a report from the leader, plans
//! the next step, orders it, and repeats.
//!
//! Drivers run independently. A driver has no state that must survive: each step is planned from a
//! new report and carries the epoch in it, so an order may be repeated, delayed or lost. After a
//! crash, a new driver continues.

use std::cell::RefMut;
use std::collections::BTreeSet;
use std::time::Duration;

use futures::StreamExt;
use futures::channel::mpsc::{Receiver, Sender, channel};
use futures::future::{Either, select};
use litemap::LiteMap;

use super::health::Evidence;
use super::log_history::LogHistory;
use super::plan::{self, NextAction, Obstacles, next_step};
use super::state::State;
use super::store::ReplicaLocation;
use super::{Layout, OperatorRequest, Placement, RequestResult, quorum};
use crate::event::{EventKind, PlacementStep, Refusal};
use crate::id::{NodeId, ReplicaId, ShardId};
use crate::key::{Descriptor, Epoch, Key, KeyRange, Member};
use crate::message::{OrderReply, PlacementOrder, ShardReport};
use crate::order::Order;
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

impl DriverHandle {
    fn wake(&mut self) {
        // Fails if a wake-up is already pending.
        drop(self.wake.try_send(()));
    }

    pub(super) fn report_leader(&mut self) {
        if self.is_leaderless {
            self.wake();
        }
    }
}

impl State {
    /// Starts a driver for the shard, or wakes the one that is running.
    pub(super) fn ensure_driver(&mut self, shard: ShardId) {
        if let Some(driver) = self.work.drivers.get_mut(&shard) {
            return driver.wake();
        } else if self.is_recovering() {
            return;
        }
        let ((wake, woken), advanced_at) = (channel(0), self.now());
        let note = format!("{shard}: waits for a report of its leader");
        let handle =
            DriverHandle { author: Author::Other, wake, note, advanced_at, is_leaderless: false };
        self.work.drivers.insert(shard, handle);
        self.note_change(shard);
        let (last_attempt, learners, log_history, epoch_began, refused) = Default::default();
        let placement = self.placement();
        let driver =
            Driver { placement, shard, last_attempt, learners, log_history, epoch_began, refused };
        self.spawn(driver.run(woken));
    }

    pub(super) fn update_driver(&mut self, shard: ShardId, update: impl FnOnce(&mut DriverHandle)) {
        self.work.drivers.get_mut(&shard).map(update);
    }

    pub(super) fn record_step(&mut self, shard: ShardId, step: PlacementStep) {
        self.update_driver(shard, |driver| driver.note = format!("{shard}: {step}"));
        self.note_order(shard, &step);
        if let PlacementStep::Transfer { to } = step {
            self.record_transfer_order(shard, to);
        }
        self.trace.record(EventKind::PlacementStep { shard, step });
    }

    fn finish_split(&mut self, shard: ShardId, key: Key, result: &RequestResult) {
        self.end_requests(|it| *it == OperatorRequest::Split(shard, key), result);
        self.store.finish_split(shard);
    }

    fn finish_driver(&mut self, shard: ShardId) {
        let result = match self.is_absorbed(shard) {
            true => RequestResult::Cancelled(format!("{shard} was absorbed in a merge")),
            false => RequestResult::Done,
        };
        let is_own = |it: &OperatorRequest| match *it {
            OperatorRequest::Move(of, _) | OperatorRequest::Split(of, _) => of == shard,
            _ => false,
        };
        self.end_requests(is_own, &result);
        self.store.commit_requests();
        self.work.drivers.remove(&shard);
        self.trace.record(EventKind::PlacementReached { shard });
    }

    fn record_answers(&mut self, leader: NodeId, report: &ShardReport) {
        // A new leader lists nobody as silent, so only confirmed entries can vouch for a node without heartbeats.
        let is_silent = |m: &&Member| {
            report.silent.contains(&m.replica)
                || !self.is_live(m.node) && plan::matched(report, m.replica) == 0
        };
        let followers = report.descriptor.members.iter().filter(|m| m.node != leader);
        let silent: Vec<NodeId> = followers.filter(is_silent).map(|m| m.node).collect();
        self.health.record_report(&report.descriptor, &silent, self.now());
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
}

impl Placement {
    pub(super) async fn ask_leader(&self, shard: ShardId) -> Option<(NodeId, ShardReport)> {
        self.find_leader(shard).await.map(|(leader, report, _)| (leader, report))
    }

    /// Finds the shard's leader and gets its report, and whether its log has a newer membership.
    ///
    /// Ignores a report that is older than what placement knows. Such a leader has not applied the
    /// latest change yet, or has no quorum, and a plan based on it could repeat a step.
    async fn find_leader(&self, shard: ShardId) -> Option<(NodeId, ShardReport, bool)> {
        let known = self.state().store.shard(shard);
        let members = known.iter().flat_map(|d| &d.members).map(|m| m.node);
        let leader = self.state().leader(shard);
        // A node that is down costs a full timeout, in which a shard that has just woken can fall asleep again. So such
        // a node is asked only if it is said to lead, and after the others.
        let others = members.filter(|node| Some(*node) != leader && self.is_live(*node));
        let mut ask: Vec<NodeId> = leader.into_iter().chain(others).collect();
        ask.order_by_key(|node| !self.is_live(*node));
        let mut asked = 0;
        while asked < ask.len().min(LEADER_QUERIES_MAX) {
            let node = ask[asked];
            asked += 1;
            let reply = self.order(shard, node, PlacementOrder::Status).await;
            let is_changing = matches!(reply, Some(OrderReply::Stale(_)));
            match reply {
                Some(OrderReply::Done(report) | OrderReply::Stale(report))
                    if self.state().update_shard(&report.descriptor, node, report.term) =>
                {
                    self.state().record_answers(node, &report);
                    return Some((node, report, is_changing));
                }
                Some(OrderReply::NotLeader(Some(hint))) => ask.insert(asked, hint),
                // The leader may be back long before another dead node has timed out.
                None if !ask[asked..].iter().any(|node| self.is_live(*node)) => break,
                _ => {}
            }
        }
        self.state().update_driver(shard, |it| it.note = format!("no leader of {shard} answers"));
        None
    }
}

impl Driver {
    fn state(&self) -> RefMut<'_, State> {
        self.placement.state()
    }

    fn wait(&self, note: String) -> ReconcileResult {
        self.state().update_driver(self.shard, |driver| driver.note = note);
        ReconcileResult::Waiting
    }

    async fn run(mut self, mut woken: Receiver<()>) {
        let (mut pause, runtime) = (RETRY_DELAY, self.placement.0.runtime.clone());
        loop {
            let result = self.reconcile().await;
            let is_leaderless = matches!(result, ReconcileResult::Leaderless);
            self.state().update_driver(self.shard, |it| it.is_leaderless = is_leaderless);
            match result {
                ReconcileResult::Advanced => {
                    self.state().update_driver(self.shard, |it| it.advanced_at = runtime.now());
                    pause = RETRY_DELAY;
                }
                ReconcileResult::Waiting | ReconcileResult::Leaderless => {
                    let longest =
                        if is_leaderless { LEADERLESS_DELAY_MAX } else { RETRY_DELAY_MAX };
                    let rest = std::pin::pin!(runtime.sleep(pause));
                    let by_wake = matches!(select(woken.next(), rest).await, Either::Left(_));
                    pause = if by_wake { RETRY_DELAY } else { (pause * 2).min(longest) };
                }
                ReconcileResult::Done => return self.state().finish_driver(self.shard),
            }
        }
    }

    /// Makes one pass: gets a report and takes the next step, if possible.
    async fn reconcile(&mut self) -> ReconcileResult {
        let (shard, placement) = (self.shard, self.placement.clone());
        placement.wait_until_durable().await;
        if placement.is_absorbed(shard) {
            return ReconcileResult::Done;
        }
        let Some((leader, report, is_changing)) = placement.find_leader(shard).await else {
            return ReconcileResult::Leaderless;
        };
        let requested_split = || placement.state().store.requested_split(shard);
        if let Some((key, child)) = requested_split() {
            match self.split(leader, &report, key, child).await {
                // The target layout may give the shard the quorum that the split needs.
                ReconcileResult::Waiting if placement.target(shard).is_some() => {}
                result => return result,
            }
        }
        let lost_with_disk = self.state().lost_with_disk(&report.descriptor);
        if !lost_with_disk.is_empty() && placement.target(shard).is_none() {
            // Remove these replicas, then add new ones on the same nodes.
            self.state().store.set_layout(shard, Layout::of(&report.descriptor));
            self.state().sync_all();
        }
        let (is_split_pending, layout) = (requested_split().is_some(), placement.target(shard));
        let obstacles = self.obstacles(&report, &layout.clone().unwrap_or_default());
        let plan = match layout {
            Some(layout) => next_step(&report, leader, &layout, &obstacles),
            None if report.descriptor.joint => NextAction::Do(PlacementStep::LeaveJoint {}),
            None => NextAction::Done,
        };
        match plan {
            NextAction::Do(step) => {
                let unavailable = obstacles.unavailable;
                let needs_id = matches!(step, PlacementStep::AddLearner { .. });
                let refusal = quorum::check(&step, &report.descriptor, &unavailable);
                let state = (report.descriptor.epoch, leader, unavailable);
                match refusal {
                    Some(why) => self.refuse(step, why),
                    None if needs_id && !self.secure_ids(None, 1).await => ReconcileResult::Waiting,
                    None if self.must_wait(&step, state) => ReconcileResult::Waiting,
                    None => self.order_step(leader, &report, step).await,
                }
            }
            NextAction::Wait(why) => self.wait(why),
            NextAction::Done if is_split_pending => ReconcileResult::Waiting,
            NextAction::Done if is_changing => self.wait_for_commit(),
            NextAction::Done => ReconcileResult::Done,
        }
    }

    /// Collects what the plan must take into account, and updates the learners' progress.
    fn obstacles(&mut self, report: &ShardReport, layout: &Layout) -> Obstacles {
        let mut state = self.placement.state();
        let (now, learner_timeout) = (state.now(), state.policy.learner_timeout);
        let old_log = state.old_log(&mut self.log_history, report);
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
                state.record(m.node, Evidence::Failed);
            }
        }
        if self.epoch_began.0 != report.descriptor.epoch || self.epoch_began.1 > report.last_log {
            self.epoch_began = (report.descriptor.epoch, report.last_log);
        }
        let orders = state.store.ordered_learners(self.shard);
        let mut ordered_on = orders.iter().map(|(_, order)| order.location.node);
        let is_ordered =
            state.work.drivers.get(&self.shard).is_some_and(|it| it.author == Author::Operator);
        Obstacles {
            unavailable: state.unavailable_nodes(report),
            overdue,
            lost_with_disk: state.lost_with_disk(&report.descriptor),
            unneeded_learner: ordered_on.find(|node| !layout.contains(*node)),
            states: layout.nodes().map(|node| (node, state.node_state(node))).collect(),
            proof_of_life: (!is_ordered).then_some(self.epoch_began.1),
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
        let is_repeated =
            |it: &&Attempt| (&it.step, it.state.0, it.state.1) == (step, state.0, state.1);
        let delay = match self.last_attempt.as_ref().filter(is_repeated) {
            // A slow node can come and go many times a second.
            Some(last) if last.state != state => (last.delay * 2).min(RETRY_DELAY_MAX),
            Some(last) if now < last.next_at => return true,
            Some(last) => (last.delay * 2).min(STEP_RETRY_DELAY_MAX),
            None => shortest,
        };
        let delay = delay.max(shortest);
        self.last_attempt =
            Some(Attempt { step: step.clone(), state, next_at: now + delay, delay });
        false
    }

    async fn secure_ids(&self, child: Option<ShardId>, replicas: usize) -> bool {
        let is_secured = self.placement.secure_ids(child, replicas).await;
        if !is_secured {
            self.wait(format!("{} waits until most nodes have stored its new ids", self.shard));
        }
        is_secured
    }

    fn refuse(&mut self, step: PlacementStep, why: Refusal) -> ReconcileResult {
        let (shard, refusal) = (self.shard, (step.clone(), why));
        let note = format!("{shard}: cannot {step}, because {why}");
        if self.refused.replace(refusal.clone()) != Some(refusal) {
            self.state().trace.record(EventKind::StepRefused { shard, step, why });
        }
        self.wait(note)
    }

    async fn split(
        &mut self,
        leader: NodeId,
        report: &ShardReport,
        key: Key,
        child: ShardId,
    ) -> ReconcileResult {
        let Descriptor { shard, epoch, range, ref members, joint } = report.descriptor;
        if range.end <= key {
            // The reply to an earlier order may have been lost.
            let result = match range.end == key {
                true => RequestResult::Done,
                false => RequestResult::Refused(format!("key {key} is no longer in {shard}")),
            };
            self.state().finish_split(shard, key, &result);
            return ReconcileResult::Advanced;
        }
        let step = PlacementStep::Split { key, child };
        let unavailable = self.state().unavailable_nodes(report);
        if !self.secure_ids(Some(child), members.len()).await
            || self.must_wait(&step, (epoch, leader, unavailable))
        {
            return ReconcileResult::Waiting;
        }
        // The new shard begins on the nodes of its parent, because those have its data.
        let renumber = |m: &Member| Member { replica: self.state().store.allocate_replica(), ..*m };
        let child_members: Vec<Member> = members.iter().map(renumber).collect();
        let replicas = child_members.iter().map(|m| (m.node, m.replica)).collect();
        self.state().record_step(shard, step.clone());
        let order = PlacementOrder::Split(Split { epoch, key, child, replicas });
        match self.placement.order(shard, leader, order).await {
            Some(OrderReply::Done(now)) => {
                self.state().update_shard(&now.descriptor, leader, now.term);
                // The child as the split created it. The parent's membership may have changed
                // since.
                let epoch = Epoch { version: epoch.version + 1, ..epoch };
                let range = KeyRange { start: key, end: range.end };
                let child_now =
                    Descriptor { shard: child, range, epoch, members: child_members, joint };
                self.state().update_shard(&child_now, leader, 0);
                self.state().finish_split(shard, key, &RequestResult::Done);
                ReconcileResult::Advanced
            }
            Some(OrderReply::Stale(now)) => self.retry_after_stale(&now, epoch),
            Some(OrderReply::Refused(why)) => {
                if why == Refusal::IdInUse {
                    self.state().finish_split(shard, key, &RequestResult::Refused(why.to_string()));
                }
                self.refuse(step, why)
            }
            _ => ReconcileResult::Waiting,
        }
    }

    /// Handles the reply that an order for `epoch` is stale. If the shard has a newer epoch, the next pass
    /// follows at once. Otherwise the leader has a membership change in its log that is not committed yet.
    fn retry_after_stale(&self, now: &ShardReport, epoch: Epoch) -> ReconcileResult {
        if now.descriptor.epoch == epoch {
            self.wait_for_commit()
        } else {
            ReconcileResult::Advanced
        }
    }

    fn wait_for_commit(&self) -> ReconcileResult {
        self.wait(format!("{}: waits for the last membership change to be committed", self.shard))
    }

    async fn order_step(
        &mut self,
        leader: NodeId,
        report: &ShardReport,
        step: PlacementStep,
    ) -> ReconcileResult {
        let shard = self.shard;
        let Some((step, order)) = self.order_for(report, step) else {
            return ReconcileResult::Waiting;
        };
        self.placement.wait_until_durable().await;
        self.state().record_step(shard, step.clone());
        match self.placement.order(shard, leader, order).await {
            Some(OrderReply::Done(report)) => {
                self.state().update_shard(&report.descriptor, leader, report.term);
                // A transfer has only started. Wait before ordering it again.
                let is_transfer = matches!(step, PlacementStep::Transfer { .. });
                if is_transfer { ReconcileResult::Waiting } else { ReconcileResult::Advanced }
            }
            Some(OrderReply::Stale(now)) => self.retry_after_stale(&now, report.descriptor.epoch),
            Some(OrderReply::Refused(why)) => {
                for node in failed_nodes(&step, why, &report.descriptor) {
                    self.state().record(*node, Evidence::Failed);
                }
                self.refuse(step, why)
            }
            Some(OrderReply::Unknown(why)) => self.wait(format!("{shard}: {step}: {why}")),
            // The node no longer leads, or did not answer.
            _ => ReconcileResult::Waiting,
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
                let replica = self.state().store.order_learner(location, epoch.conf_ver);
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
