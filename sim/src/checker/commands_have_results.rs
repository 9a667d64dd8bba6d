//! T11, commands have results: each accepted split, move, merge, transfer and drain gets exactly one result, and that
//! result is true.
//!
//! * "Done" needs the events of the change. A cancelled split or merge must have none, and the target of a cancelled
//!   transfer must not have been elected after placement's order.
//!   With an old disk, placement may accept a split that it has forgotten, so the earlier split counts too. And a
//!   split or merge whose result was unknown may still take place after a repetition of it has been cancelled.
//! * "Unknown" needs the loss of placement's disk, which placement may notice only at a later start. For a transfer, it is
//!   enough that placement has crashed, or that the shard has elected a leader or has been absorbed.
//! * A command may stay open for 30 s plus 100 round trips while its nodes are healthy, its shards have a quorum, and
//!   placement has no work on them. `T4` limits that work. A drain may stay open until its node is empty.

use std::collections::BTreeSet;
use std::rc::Rc;
use std::time::Duration;

use litemap::LiteMap;

use super::disks::Disks;
use super::liveness::{ConditionTimers, has_healthy_quorum};
use super::{Property, PropertyInfo, Topic};
use crate::options::Options;
use shardscope_core::event::{Event, EventKind, PlacementStep, Role};
use shardscope_core::id::{NodeId, ShardId};
use shardscope_core::key::{Descriptor, Epoch, Key, Member};
use shardscope_core::order::inserted;
use shardscope_core::probe::{Claim, ClusterState, Fact, Goal, ShardFact};

/// Before a transfer, placement may wait for a dozen nodes that do not answer.
const BOUND: Duration = Duration::from_secs(30);
const ROUND_TRIPS: u32 = 100;

/// The checker for `T11`.
pub(crate) struct CommandsHaveResults {
    bound: Duration,
    open: LiteMap<usize, Open>,
    /// The commands that nothing keeps from ending.
    due: ConditionTimers<usize>,
    /// The newest membership of each shard; `None` while it is joint.
    layouts: LiteMap<ShardId, (Epoch, Option<Goal>)>,
    /// The replicas that believe they lead.
    leaders: BTreeSet<(ShardId, NodeId)>,
    /// The nodes that have ever been drained. An old disk of placement may bring that back.
    ever_drained: BTreeSet<NodeId>,
    drained: BTreeSet<NodeId>,
    absorbed: BTreeSet<ShardId>,
    /// The first key of each shard that a split has created.
    first_keys: LiteMap<ShardId, Key>,
    /// The goals of the commands whose result is unknown.
    forgotten: Vec<Rc<Goal>>,
    was_disk_replaced: bool,
}

struct Open {
    goal: Rc<Goal>,
    is_reached: bool,
    /// Whether placement has ordered this transfer or split.
    is_ordered: bool,
    /// Whether the command's own steps have led to the goal.
    has_taken_place: bool,
    may_be_unknown: bool,
}

impl CommandsHaveResults {
    pub(crate) fn new(options: &Options) -> Self {
        let bound = BOUND + Duration::from_nanos(2 * options.max_latency_ns()) * ROUND_TRIPS;
        let (open, due, layouts, leaders, ever_drained, drained, absorbed) = Default::default();
        Self {
            bound,
            open,
            due,
            layouts,
            leaders,
            ever_drained,
            drained,
            absorbed,
            first_keys: LiteMap::new(),
            forgotten: Vec::new(),
            was_disk_replaced: false,
        }
    }

    fn note_shard(&mut self, &Descriptor { shard, epoch, ref members, joint, .. }: &Descriptor) {
        if self.layouts.get(&shard).is_none_or(|known| known.0 < epoch) {
            let now = (!joint).then(|| layout(shard, members));
            for (_, open) in self.open.iter_mut() {
                open.is_reached |= now.as_ref() == Some(&*open.goal);
            }
            self.layouts.insert(shard, (epoch, now));
        }
    }

    fn is_boundary(&self, key: Key) -> bool {
        self.first_keys.iter().any(|(shard, first)| *first == key && !self.absorbed.contains(shard))
    }

    fn is_due(&self, goal: &Goal, state: &ClusterState) -> bool {
        let is_at_rest = |id: &ShardId| {
            let shard = state.shards.iter().find(|it| it.shard == *id);
            self.absorbed.contains(id)
                || shard.is_some_and(|it| it.target.is_none() && has_healthy_quorum(it, state))
        };
        state.has_placement
            && match goal {
                Goal::Split(shard, _) | Goal::Leader(shard, _) => is_at_rest(shard),
                Goal::Layout(shard, nodes) => {
                    is_at_rest(shard) && nodes.iter().all(|it| state.healthy.contains(&it.0))
                }
                Goal::Merge(shards) => shards.iter().all(is_at_rest),
                Goal::Drained(node) => self.drained.contains(node),
                Goal::InService => true,
            }
    }

    fn check_result(&mut self, number: usize, claim: Claim) -> Result<(), String> {
        let Some(Open { goal, is_reached, has_taken_place, may_be_unknown, .. }) =
            self.open.remove(&number)
        else {
            return Err(format!("command {number} has a second result"));
        };
        let problem = match claim {
            Claim::Done if !is_reached => "is called done, but has not taken place",
            Claim::Cancelled if has_taken_place => "is called cancelled, but has taken place",
            Claim::Unknown if !may_be_unknown => "is forgotten, although placement has its disk",
            Claim::Unknown => {
                self.forgotten.push(goal);
                return Ok(());
            }
            _ => return Ok(()),
        };
        Err(format!("{} {problem}", describe(&goal)))
    }
}

fn layout(shard: ShardId, members: &[Member]) -> Goal {
    Goal::Layout(shard, inserted(members.iter().map(|it| (it.node, it.voter))))
}

fn orders(event: &EventKind, goal: &Goal) -> bool {
    let EventKind::PlacementStep { shard, step } = event else { return false };
    match *step {
        PlacementStep::Transfer { to } => *goal == Goal::Leader(*shard, to),
        PlacementStep::Split { key, .. } => *goal == Goal::Split(*shard, key),
        _ => false,
    }
}

fn reaches(event: &EventKind, goal: &Goal) -> bool {
    match (event, goal) {
        (EventKind::SplitApplied { child, .. }, Goal::Split(_, key)) => child.range.start == *key,
        (EventKind::MergeApplied { merged, absorbed, .. }, Goal::Merge(shards)) => {
            shards.contains(&merged.shard) && shards.contains(&absorbed.shard)
        }
        (EventKind::RoleChanged { shard, node, role: Role::Leader, .. }, _) => {
            *goal == Goal::Leader(*shard, *node)
        }
        (EventKind::NodeDrained { node }, _) => *goal == Goal::Drained(*node),
        _ => false,
    }
}

/// Whether placement may be unable to tell what has become of a command after this event.
fn obscures(event: &EventKind, goal: &Goal) -> bool {
    match (event, goal) {
        (EventKind::PlacementDiskReplaced { .. }, _)
        | (EventKind::PlacementCrashed { .. }, Goal::Leader(..)) => true,
        (EventKind::RoleChanged { shard, role: Role::Leader, .. }, Goal::Leader(of, _)) => {
            shard == of
        }
        (EventKind::MergeApplied { absorbed, .. }, Goal::Leader(of, _)) => absorbed.shard == *of,
        _ => false,
    }
}

fn describe(goal: &Goal) -> String {
    match goal {
        Goal::Split(shard, key) => format!("the split of {shard} at {key}"),
        Goal::Layout(shard, ..) => format!("the move of {shard}"),
        Goal::Merge([one, other]) => format!("the merge of {one} and {other}"),
        Goal::Leader(shard, node) => format!("the transfer of {shard} to {node}"),
        Goal::Drained(node) => format!("the drain of {node}"),
        Goal::InService => "the end of a drain".into(),
    }
}

impl Property for CommandsHaveResults {
    fn info(&self) -> PropertyInfo {
        let topics = &[Topic::OtherEvent, Topic::ClusterState];
        PropertyInfo { id: "T11", name: "commands have results", topics }
    }

    fn check_event(&mut self, Event { kind, .. }: &Event, _: &mut u64) -> Result<(), String> {
        self.was_disk_replaced |= matches!(kind, EventKind::PlacementDiskReplaced { .. });
        let is_loss_noticed =
            self.was_disk_replaced && matches!(kind, EventKind::PlacementRebuilt {});
        for (_, open) in self.open.iter_mut() {
            let is_reached = reaches(kind, &open.goal);
            let is_final = matches!(*open.goal, Goal::Split(..) | Goal::Merge(_));
            open.is_reached |= is_reached;
            open.has_taken_place |=
                is_reached && (open.is_ordered || is_final && !self.forgotten.contains(&open.goal));
            open.may_be_unknown |= is_loss_noticed || obscures(kind, &open.goal);
            open.is_ordered |= orders(kind, &open.goal);
        }
        match *kind {
            EventKind::MembershipApplied { ref descriptor, .. } => self.note_shard(descriptor),
            EventKind::SplitApplied { ref child, .. } => {
                self.first_keys.insert(child.shard, child.range.start);
                self.note_shard(child);
            }
            EventKind::RoleChanged { shard, node, role: Role::Leader, .. } => {
                self.leaders.insert((shard, node));
            }
            EventKind::RoleChanged { shard, node, .. } => _ = self.leaders.remove(&(shard, node)),
            EventKind::MergeApplied { ref absorbed, .. } => {
                self.absorbed.insert(absorbed.shard);
            }
            EventKind::NodeDrained { node } => {
                self.drained.insert(node);
                self.ever_drained.insert(node);
            }
            EventKind::DrainEnded { node } => _ = self.drained.remove(&node),
            // The release may not have been durable.
            EventKind::PlacementCrashed { .. } => self.drained.clear(),
            _ => {}
        }
        Ok(())
    }

    fn check_fact(&mut self, fact: &Fact, _: &Disks, compared: &mut u64) -> Result<(), String> {
        match fact {
            Fact::CommandGiven { number, goal } => {
                let is_reached = match **goal {
                    Goal::Split(_, key) => self.was_disk_replaced && self.is_boundary(key),
                    Goal::Merge(_) => false,
                    Goal::Layout(shard, _) => {
                        self.layouts.get(&shard).is_some_and(|it| it.1.as_ref() == Some(goal))
                    }
                    Goal::Leader(shard, node) => self.leaders.contains(&(shard, node)),
                    Goal::Drained(node) => self.ever_drained.contains(&node),
                    Goal::InService => true,
                };
                let (is_ordered, has_taken_place, may_be_unknown) = Default::default();
                let open = Open {
                    goal: goal.clone(),
                    is_reached,
                    is_ordered,
                    has_taken_place,
                    may_be_unknown,
                };
                self.open.insert(*number, open);
            }
            Fact::CommandEnded { number, claim } => {
                *compared += 1;
                return self.check_result(*number, *claim);
            }
            Fact::ClusterState(state) => {
                // The first shards have no event.
                for ShardFact { shard, members, .. } in &state.shards {
                    self.layouts
                        .entry(*shard)
                        .or_insert_with(|| (Epoch::default(), Some(layout(*shard, members))));
                }
                let due = self.open.iter().filter(|(_, open)| self.is_due(&open.goal, state));
                self.due.update(state.at, due.map(|(number, _)| *number).collect::<Vec<_>>());
                if let Some(number) = self.due.take_overdue(state.at, self.bound) {
                    let (what, seconds) =
                        (describe(&self.open[&number].goal), self.bound.as_secs());
                    return Err(format!("{what} has no result after {seconds} s"));
                }
            }
            _ => {}
        }
        Ok(())
    }
}

#[cfg(test)]
mod tests {
    use super::super::test_events::{CheckerTest, cluster_state, role, split};
    use super::*;

    fn given(goal: Goal) -> CheckerTest<CommandsHaveResults> {
        let mut checker = CheckerTest::new(CommandsHaveResults::new(&Options::default()));
        checker.accepts_fact(&Fact::CommandGiven { number: 0, goal: goal.into() });
        checker
    }

    fn transfer() -> CheckerTest<CommandsHaveResults> {
        given(Goal::Leader(ShardId(1), NodeId(2)))
    }

    fn ended(claim: Claim) -> Fact {
        Fact::CommandEnded { number: 0, claim }
    }

    #[test]
    fn done_needs_the_change_and_comes_once() {
        transfer().rejects_fact(&ended(Claim::Done), "has not taken place");
        let mut checker = transfer();
        checker.accepts(role((2, 1, 2), Role::Leader, 3));
        checker.accepts_fact(&ended(Claim::Done));
        checker.rejects_fact(&ended(Claim::Done), "second result");
    }

    #[test]
    fn a_split_that_was_applied_is_not_cancelled() {
        let EventKind::SplitApplied { child, .. } = split(1) else { panic!("it is a split") };
        let mut checker = given(Goal::Split(ShardId(1), child.range.start));
        checker.accepts(split(1));
        checker.rejects_fact(&ended(Claim::Cancelled), "has taken place");
    }

    #[test]
    fn an_earlier_split_counts_only_if_placement_may_have_forgotten_it() {
        let EventKind::SplitApplied { child, .. } = split(1) else { panic!("it is a split") };
        let repeated_after = |events: Vec<EventKind>| {
            let mut checker = CheckerTest::new(CommandsHaveResults::new(&Options::default()));
            for event in events {
                checker.accepts(event);
            }
            let goal = Goal::Split(ShardId(1), child.range.start).into();
            checker.accepts_fact(&Fact::CommandGiven { number: 0, goal });
            checker
        };
        let replaced = || EventKind::PlacementDiskReplaced { is_empty: false };
        repeated_after(vec![split(1), replaced()]).accepts_fact(&ended(Claim::Done));
        repeated_after(vec![split(1)]).rejects_fact(&ended(Claim::Done), "has not taken place");
        repeated_after(vec![replaced()]).rejects_fact(&ended(Claim::Done), "has not taken place");
    }

    #[test]
    fn a_forgotten_split_may_take_place_although_its_repetition_is_cancelled() {
        let EventKind::SplitApplied { child, .. } = split(1) else { panic!("it is a split") };
        let (shard, key) = (ShardId(1), child.range.start);
        let repeated = || {
            let mut checker = given(Goal::Split(shard, key));
            checker.accepts(EventKind::PlacementDiskReplaced { is_empty: true });
            checker.accepts_fact(&ended(Claim::Unknown));
            checker.accepts_fact(&Fact::CommandGiven {
                number: 0,
                goal: Goal::Split(shard, key).into(),
            });
            checker
        };
        let mut checker = repeated();
        checker.accepts(split(1));
        checker.accepts_fact(&ended(Claim::Cancelled));

        let mut checker = repeated();
        let step = PlacementStep::Split { key, child: child.shard };
        checker.accepts(EventKind::PlacementStep { shard, step });
        checker.accepts(split(1));
        checker.rejects_fact(&ended(Claim::Cancelled), "has taken place");
    }

    #[test]
    fn a_transfer_that_has_taken_place_is_not_cancelled() {
        let step = PlacementStep::Transfer { to: NodeId(2) };
        let mut checker = transfer();
        checker.accepts(EventKind::PlacementStep { shard: ShardId(1), step });
        checker.accepts(role((2, 1, 2), Role::Leader, 3));
        checker.rejects_fact(&ended(Claim::Cancelled), "has taken place");
    }

    #[test]
    fn unknown_needs_a_lost_disk() {
        transfer().rejects_fact(&ended(Claim::Unknown), "is forgotten");
        let mut checker = transfer();
        checker.accepts(EventKind::PlacementDiskReplaced { is_empty: true });
        checker.accepts_fact(&ended(Claim::Unknown));
    }

    #[test]
    fn placement_may_notice_an_old_disk_after_a_later_command() {
        let rebuilt_after = |is_replaced: bool| {
            let mut checker = CheckerTest::new(CommandsHaveResults::new(&Options::default()));
            if is_replaced {
                checker.accepts(EventKind::PlacementDiskReplaced { is_empty: false });
            }
            checker.accepts_fact(&Fact::CommandGiven { number: 0, goal: Goal::InService.into() });
            checker.accepts(EventKind::PlacementRebuilt {});
            checker
        };
        rebuilt_after(true).accepts_fact(&ended(Claim::Unknown));
        rebuilt_after(false).rejects_fact(&ended(Claim::Unknown), "is forgotten");
    }

    #[test]
    fn a_command_stays_open_only_while_something_holds_it_up() {
        let mut checker = transfer();
        for (seconds, sick) in [(0, &[2, 3][..]), (99, &[2, 3]), (100, &[]), (130, &[])] {
            checker.accepts_fact(&cluster_state(seconds, sick, |_| ()));
        }
        checker.rejects_fact(&cluster_state(140, &[], |_| ()), "has no result");
    }
}
