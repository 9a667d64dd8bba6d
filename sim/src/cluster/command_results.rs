//! Follows each accepted split, move, merge, transfer and drain to its result. Placement keeps only the recent results,
//! and can lose them, so the operator writes them down.

use std::fmt;
use std::rc::Rc;

use super::Cluster;
use crate::command::Command;
use crate::script::Script;
use shardscope_core::event::EventKind;
use shardscope_core::order::inserted;
use shardscope_core::placement::{OperatorRequest, RequestResult};
use shardscope_core::probe::{Claim, Fact, Goal};
use shardscope_core::runtime::Time;

/// An operator's command, and what has become of it.
#[derive(Clone, Debug)]
#[non_exhaustive]
pub struct CommandResult {
    /// When the command was given.
    pub time: Time,
    /// The command.
    pub command: Command,
    /// `None` while it is open.
    pub result: Option<RequestResult>,
}

impl fmt::Display for CommandResult {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let command = Script::format_command(&self.command);
        write!(f, "{command}: {}", RequestResult::describe(self.result.as_ref()))
    }
}

/// The requests of a run. Their positions are their numbers.
#[derive(Default)]
pub(super) struct Results {
    /// Each with its time, and its command unless it comes from a phase.
    all: Vec<(Time, Option<Command>, Option<RequestResult>)>,
    /// The number and the ticket of each open request that placement has accepted.
    tickets: Vec<(usize, u64)>,
    /// Whether placement has got another disk since it last ran.
    is_disk_replaced: bool,
}

impl Cluster {
    /// The `newest` commands, oldest first.
    pub(crate) fn command_results(&self, newest: usize) -> Vec<CommandResult> {
        let results = self.operator.results.borrow();
        let all = results.all.iter().rev().filter_map(|(time, command, result)| {
            Some(CommandResult { time: *time, command: command.clone()?, result: result.clone() })
        });
        let mut newest: Vec<_> = all.take(newest).collect();
        newest.reverse();
        newest
    }

    /// The number of the last request.
    pub(crate) fn last_request(&self) -> Option<usize> {
        self.operator.results.borrow().all.len().checked_sub(1)
    }

    pub(crate) fn result_of(&self, number: usize) -> Option<RequestResult> {
        self.operator.results.borrow().all[number].2.clone()
    }

    /// Returns the number of the request.
    pub(super) fn open_request(
        &self,
        request: &OperatorRequest,
        command: Option<&Command>,
    ) -> usize {
        let all = &mut self.operator.results.borrow_mut().all;
        let number = all.len();
        all.push((self.runtime.now(), command.cloned(), None));
        self.probe.record(|| Fact::CommandGiven { number, goal: Rc::new(goal(request)) });
        number
    }

    pub(super) fn follow_ticket(&self, number: usize, ticket: u64) {
        self.operator.results.borrow_mut().tickets.push((number, ticket));
    }

    pub(super) fn end_request(&self, number: usize, result: RequestResult) {
        let claim = match result {
            RequestResult::Done => Claim::Done,
            RequestResult::Cancelled(_) => Claim::Cancelled,
            RequestResult::Refused(_) | RequestResult::Replaced(_) => Claim::Abandoned,
            RequestResult::Unknown => Claim::Unknown,
        };
        self.probe.record(|| Fact::CommandEnded { number, claim });
        self.operator.results.borrow_mut().all[number].2 = Some(result);
    }

    /// Notes the events that end a request, or lose its record.
    pub(crate) fn note_result(&self, event: &EventKind) {
        match event {
            EventKind::RequestEnded { ticket, result, .. } => {
                self.end_tickets(|open| (open == *ticket).then(|| result.clone()));
            }
            EventKind::PlacementDiskReplaced { .. } => {
                self.operator.results.borrow_mut().is_disk_replaced = true;
            }
            _ => {}
        }
    }

    /// After a restart of placement, ends the requests that it has forgotten, or whose results reached its disk during the
    /// crash.
    pub(super) fn end_interrupted_requests(&self) {
        let result = match std::mem::take(&mut self.operator.results.borrow_mut().is_disk_replaced)
        {
            true => RequestResult::Unknown,
            false => RequestResult::Cancelled(
                "placement crashed before it had stored the command".into(),
            ),
        };
        let records = self.placement.requests();
        self.end_tickets(|ticket| match records.iter().find(|it| it.ticket == ticket) {
            Some(record) => record.result.clone(),
            None => Some(result.clone()),
        });
    }

    fn end_tickets(&self, result_of: impl Fn(u64) -> Option<RequestResult>) {
        let mut open = std::mem::take(&mut self.operator.results.borrow_mut().tickets);
        open.retain(|&(number, ticket)| {
            result_of(ticket).map(|result| self.end_request(number, result)).is_none()
        });
        self.operator.results.borrow_mut().tickets = open;
    }
}

fn goal(request: &OperatorRequest) -> Goal {
    match *request {
        OperatorRequest::Split(shard, key) => Goal::Split(shard, key),
        OperatorRequest::Move(shard, ref layout) => {
            let voters = layout.voters.iter().map(|node| (*node, true));
            Goal::Layout(
                shard,
                inserted(voters.chain(layout.learners.iter().map(|node| (*node, false)))),
            )
        }
        OperatorRequest::Merge(shards, _) => Goal::Merge(shards),
        OperatorRequest::Transfer(shard, node) => Goal::Leader(shard, node),
        OperatorRequest::Drain(node) => Goal::Drained(node),
        OperatorRequest::Undrain(_) => Goal::InService,
    }
}
