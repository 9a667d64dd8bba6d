//! Sends an operator's requests to placement, which alone checks them.
//!
//! A script sees the cluster directly, and can be ahead of placement: it may name a shard in the instant of its split, or
//! a node in that of its restart. A person would try again, and so does this module.

use std::cell::RefCell;
use std::time::Duration;

use super::Cluster;
use super::command_results::Results;
use crate::command::Command;
use crate::error::CommandError;
use shardscope_core::checker::names;
use shardscope_core::id::{NodeId, ShardId};
use shardscope_core::key::Descriptor;
use shardscope_core::majority::is_majority;
use shardscope_core::node::Node;
use shardscope_core::placement::{
    Layout, OperatorRequest, RequestRefusal as Refusal, RequestResult,
};
use shardscope_core::runtime::Time;

/// Maximum number of commands that wait for placement, and of those that wait for nodes.
pub(super) const POSTPONED_MAX: usize = 64;
/// How long a transfer or a merge waits. Placement makes only one attempt at these, too.
const PATIENCE: Duration = Duration::from_secs(3);

#[derive(Default)]
pub(crate) struct Operator {
    postponed: RefCell<Vec<Postponed>>,
    /// The requests that placement has accepted since the observer last took them.
    pub(crate) accepted: RefCell<Vec<OperatorRequest>>,
    pub(super) results: RefCell<Results>,
}

struct Postponed {
    number: usize,
    request: OperatorRequest,
    since: Time,
    last_refusal: Refusal,
}

impl Operator {
    pub(crate) fn postponed_for(&self, shard: ShardId) -> Vec<OperatorRequest> {
        let all = self.postponed.borrow();
        all.iter()
            .map(|it| &it.request)
            .filter(|it| it.shards().contains(&shard))
            .cloned()
            .collect()
    }
}

impl Cluster {
    /// Carries out a command, or the request of a phase. Returns the new shard, if placement starts a split at once.
    pub(crate) fn request(
        &self,
        request: OperatorRequest,
        command: Option<&Command>,
    ) -> Result<Option<ShardId>, CommandError> {
        let is_merge = matches!(request, OperatorRequest::Merge(..));
        let waits = |refusal: &Refusal| {
            (!is_merge || self.placement.is_recovering()) && self.may_pass(refusal)
        };
        self.request_or_postpone(request, command, &waits)
    }

    /// Moves a shard for a phase, which waits for nodes that are down.
    pub(crate) fn move_shard(
        &self,
        shard: ShardId,
        voters: &[NodeId],
        learners: &[NodeId],
    ) -> Result<(), CommandError> {
        let layout = Layout { voters: voters.to_vec(), learners: learners.to_vec() };
        let waits =
            |refusal: &Refusal| matches!(refusal, Refusal::NoQuorum(..)) || self.may_pass(refusal);
        self.request_or_postpone(OperatorRequest::Move(shard, layout), None, &waits).map(drop)
    }

    fn request_or_postpone(
        &self,
        request: OperatorRequest,
        command: Option<&Command>,
        waits: &dyn Fn(&Refusal) -> bool,
    ) -> Result<Option<ShardId>, CommandError> {
        self.check_placement_up()?;
        let mut shards = request.shards().iter();
        if matches!(request, OperatorRequest::Split(..) | OperatorRequest::Merge(..))
            && let Some(shard) = shards.find(|it| !self.operator.postponed_for(**it).is_empty())
        {
            return Err(self.explain(&Refusal::Busy(*shard)));
        }
        let has_room = self.operator.postponed.borrow().len() < POSTPONED_MAX;
        let result = self.placement.submit(request.clone());
        if let Err(refusal) = &result
            && !(has_room && waits(refusal))
        {
            return Err(self.explain(refusal));
        }
        let (number, mut postponed) =
            (self.open_request(&request, command), self.operator.postponed.borrow_mut());
        for overtaken in postponed.extract_if(.., |it| request.replaces(&it.request)) {
            self.end_request(overtaken.number, request.result_of_replaced());
        }
        match result {
            Ok((ticket, child)) => {
                self.note_accepted(number, request, ticket);
                Ok(child)
            }
            Err(last_refusal) => {
                postponed.push(Postponed {
                    number,
                    request,
                    since: self.runtime.now(),
                    last_refusal,
                });
                Ok(None)
            }
        }
    }

    fn note_accepted(&self, number: usize, request: OperatorRequest, ticket: u64) {
        self.follow_ticket(number, ticket);
        self.operator.accepted.borrow_mut().push(request);
    }

    /// Whether a refusal is no mistake of the operator.
    fn may_pass(&self, refusal: &Refusal) -> bool {
        match *refusal {
            Refusal::Starting => self.has_ledger_majority(&|node| self.is_up(node), &[]),
            Refusal::Unavailable(_) => true,
            // Its disk may be an old copy.
            Refusal::Draining(_) => self.placement.is_recovering(),
            Refusal::NoSuchShard(shard) => self.shard(shard).is_ok(),
            Refusal::NotLive(_, node) => self.is_up(node),
            Refusal::NoQuorum(_, voters, ref silent) => {
                is_majority(voters - silent.iter().filter(|it| !self.is_up(**it)).count(), voters)
            }
            Refusal::NotAVoter(shard, node) => {
                self.shard(shard).is_ok_and(|it| it.member_on(node).is_some_and(|m| m.voter))
            }
            _ => false,
        }
    }

    /// Sends the postponed requests again.
    pub(crate) fn repeat_requests(&self) {
        if !self.placement.is_up() {
            return;
        }
        let mut postponed = self.operator.postponed.take();
        postponed.retain_mut(|Postponed { number, request, since, last_refusal: refusal }| {
            match self.placement.submit(request.clone()) {
                Ok((ticket, _)) => {
                    self.note_accepted(*number, request.clone(), ticket);
                    return false;
                }
                Err(again) => *refusal = again,
            }
            let is_single =
                matches!(request, OperatorRequest::Transfer(..) | OperatorRequest::Merge(..));
            let may_pass =
                matches!(refusal, Refusal::Starting | Refusal::Busy(_) | Refusal::NoQuorum(..))
                    || self.may_pass(refusal);
            let waits = may_pass && !(is_single && self.runtime.now().since(*since) > PATIENCE);
            if !waits {
                self.end_request(
                    *number,
                    RequestResult::Refused(self.explain(refusal).to_string()),
                );
            }
            waits
        });
        self.operator.postponed.replace(postponed);
    }

    /// Whether the shard has reached its target, and no further request waits for it.
    pub(crate) fn is_reconciled(&self, shard: ShardId) -> bool {
        self.placement.is_reconciled(shard) && self.operator.postponed_for(shard).is_empty()
    }

    /// The layout that the shard is moving to, or will once placement accepts the request.
    pub(crate) fn destination(&self, shard: ShardId) -> Option<Layout> {
        let postponed =
            self.operator.postponed_for(shard).into_iter().find_map(|request| match request {
                OperatorRequest::Move(_, layout) => Some(layout),
                _ => None,
            });
        if postponed.is_some() || self.placement.is_reconciled(shard) {
            return postponed;
        }
        self.placement.target(shard).as_deref().cloned()
    }

    /// Whether the shard is reconciled, and its removed replicas are destroyed.
    pub(crate) fn is_settled(&self, shard: ShardId) -> bool {
        self.is_reconciled(shard) && self.placement.is_settled(shard)
    }

    /// What placement is doing, or why it has not accepted a request yet; empty if it is idle.
    pub(crate) fn placement_note(&self) -> String {
        let halted = names(self.nodes.iter().filter(|it| it.halted().is_some()).map(Node::id));
        if !halted.is_empty() {
            return format!("two histories of the cluster have met, and {halted} stopped serving");
        }
        let postponed = self.operator.postponed.borrow();
        match postponed.first().filter(|_| self.placement.is_idle()).map(|it| &it.last_refusal) {
            Some(Refusal::NotAVoter(shard, _)) => {
                format!("{shard}: waits for a report of its leader")
            }
            Some(refusal) => format!("a command waits, because {}", self.explain(refusal)),
            None => self.placement.note(),
        }
    }

    pub(crate) fn explain(&self, refusal: &Refusal) -> CommandError {
        CommandError::NotNow(match *refusal {
            Refusal::NoSuchShard(shard) if self.shard(shard).is_ok() => {
                format!("placement has not heard of {shard} yet")
            }
            Refusal::NoSuchShard(shard) => return self.no_such_shard(shard),
            Refusal::NoSuchNode(node) => {
                return CommandError::NoSuchNode(node, NodeId(self.options.nodes));
            }
            Refusal::SplitKey(shard, _, range) if range.width() < 2 => {
                return CommandError::TooSmall(shard);
            }
            Refusal::SplitKey(shard, key, range) => {
                return CommandError::SplitKey { key, shard, range };
            }
            Refusal::NotAVoter(shard, node) => return CommandError::NotAVoter(shard, node),
            Refusal::NotLive(shard, node) => return CommandError::NotLive(shard, node),
            Refusal::NoQuorum(shard, 0, _) => {
                format!("{shard} needs at least one voter: name its nodes")
            }
            Refusal::NoQuorum(shard, voters, ref silent) => {
                let lost = silent.iter().map(ToString::to_string).collect::<Vec<_>>().join(", ");
                return CommandError::NoQuorum { shard, voters, lost };
            }
            // In the instant of its start, placement has heard from no node at all.
            Refusal::Starting
                if !self.may_pass(refusal) && self.nodes.iter().any(|it| !self.is_up(it.id())) =>
            {
                let down = self.nodes.iter().map(Node::id).filter(|node| !self.is_up(*node));
                let down = down.map(|node| node.to_string()).collect::<Vec<_>>().join(", ");
                format!(
                    "placement is starting, and needs a majority of the nodes: no answer from {down}"
                )
            }
            Refusal::Starting => format!("placement is {}", self.placement.note()),
            Refusal::Busy(shard) => {
                let doing = if self.placement.is_merging(shard) { "merging" } else { "changing" };
                format!("placement is still {doing} {shard}: wait until it is done")
            }
            Refusal::Unavailable(shard) => {
                format!("{shard} cannot be changed without a majority of its voters")
            }
            Refusal::DuplicateNode(node) => {
                format!("{node} is named twice: a node holds one replica of a shard")
            }
            Refusal::Draining(node) => format!("{node} is out of service: undrain it first"),
            Refusal::Merge(error) => error.to_string(),
        })
    }

    /// The number of keys in a shard; 0 if it does not exist.
    pub(super) fn key_count(&self, shard: ShardId) -> u64 {
        let version = self.shard(shard).map(|it| it.epoch.version).ok();
        let is_current = |d: &Descriptor| d.shard == shard && Some(d.epoch.version) == version;
        let current =
            self.replicas().into_iter().filter(|r| r.descriptor.as_ref().is_some_and(is_current));
        current.map(|r| r.keys).max().unwrap_or(0)
    }
}
