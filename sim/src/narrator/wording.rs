//! Puts the narrator's steps into words. A step that the four phases or the merge scenario also have uses their caption.

use super::step::{
    DrainStep, ElectionStep, MergeProgress, MoveStep, Reply, Setback, SplitStep, Step,
};
use crate::checker::display_value;
use crate::phase::{Caption, phase_caption};
use crate::scenario::{Figure, merge_caption};
use crate::view::{PhaseView, View};
use shardscope_core::client::Client;
use shardscope_core::event::{OperationOutcome, PlacementStep, Refusal};
use shardscope_core::id::{NodeId, ShardId};
use shardscope_core::key::{Key, KeyRange};
use shardscope_core::operation::{Answer, Change, Operation, WriteAnswer};
use shardscope_core::placement::{Layout, NodeState};
use shardscope_engine::statements::list;
use shardscope_runtime::time_text::span;

const PLACEMENT: &str =
    "Placement is the cluster's scheduler. It gives the shard's leader one order at a time.";

/// The words of a step. `**…**` marks important ones.
pub(super) struct Sentence {
    pub(super) topic: &'static str,
    pub(super) shard: Option<ShardId>,
    pub(super) text: String,
    pub(super) details: String,
    pub(super) call: &'static str,
    pub(super) tikv: &'static str,
}

impl Sentence {
    fn new(topic: &'static str, text: String, details: impl Into<String>) -> Self {
        Self { topic, shard: None, text, details: details.into(), call: "", tikv: "" }
    }

    /// The caption with this id, with its placeholders.
    fn shared(id: &str) -> Self {
        let caption = phase_caption(id).or_else(|| merge_caption(id));
        let Caption { id, say, more, call, tikv, .. } = *caption.expect("the ids are constants");
        Self { call, tikv, ..Self::new(id, say.into(), more) }
    }

    fn with_text(self, text: String) -> Self {
        Self { text, ..self }
    }

    fn with_details(self, details: impl Into<String>) -> Self {
        Self { details: details.into(), ..self }
    }

    fn with_names(self, call: &'static str, tikv: &'static str) -> Self {
        Self { call, tikv, ..self }
    }

    fn fill(self, placeholder: &str, value: &dyn ToString) -> Self {
        let fill = |text: &str| text.replace(placeholder, &value.to_string());
        Self { text: fill(&self.text), details: fill(&self.details), ..self }
    }

    fn about(self, shard: ShardId) -> Self {
        Self { shard: Some(shard), ..self.fill("{shard}", &shard) }
    }
}

pub(super) fn of(step: &Step) -> Sentence {
    match *step {
        Step::Election(shard, ref step) => election(shard, step).about(shard),
        Step::SplitRequested(shard, key) => {
            let text = format!("Placement will **split** {shard} at key {key}.");
            Sentence::new("split-requested", text, PLACEMENT).about(shard)
        }
        Step::Split { parent, child, key, ref step } => {
            split(parent, child, step).fill("{split}", &key).about(child)
        }
        Step::Move(shard, ref step) => relocation(shard, step).about(shard),
        Step::Merge { left, right, step } => {
            merge(left, right, step).fill("{left}", &left).about(right)
        }
        Step::Drain(node, ref step) => drain(node, step),
        Step::Setback(shard, ref what) => setback(shard, what).about(shard),
        Step::Requested(key, operation) => Sentence::new(
            "request",
            format!("Client 1 will **{}**.", request(key, operation)),
            "A client sends one request at a time, so it finishes the earlier ones first.",
        ),
        Step::Late { key, operation, has_begun } => {
            let cause = if has_begun { "" } else { ", because an earlier request has no answer" };
            Sentence::new(
                "late",
                format!("Client 1 is **still waiting** to {}{cause}.", request(key, operation)),
                "A client sends one request at a time, and keeps trying.",
            )
        }
        Step::Answered { key, operation, ref reply } => answer(key, operation, reply),
        Step::Load { is_on } => Sentence::new(
            "load",
            format!("The clients **{}** sending requests.", if is_on { "start" } else { "stop" }),
            "Each client waits for its answer before it sends the next request.",
        ),
        Step::Benefit { figure, before, after } => {
            let text = match figure {
                Figure::Throughput => {
                    format!("Throughput went from **{before}** to **{after}** requests/s.")
                }
                Figure::Latency(client) => {
                    let (client, before, after) = (client.0, span(before), span(after));
                    format!(
                        "The median latency of client {client} went from **{before}** to **{after}**."
                    )
                }
            };
            let details = "Each figure covers one second of this run: one before the change, and the last one.";
            Sentence::new("benefit", text, details)
        }
    }
}

pub(super) fn script_waits(view: &View, awaits_placement: bool) -> Sentence {
    let PhaseView { running, waiting_for, .. } = &view.phase;
    let rule = "A line after a phase runs only when that phase is complete, unless it begins with a time, as in “at 5 s”.";
    let waits = format!("The script **waits** for phase {running}");
    if !awaits_placement {
        return Sentence::new("script-waits", format!("{waits}: {waiting_for}."), rule);
    }
    let cut = if view.links.iter().any(|link| link.cut) { ", and links are still cut" } else { "" };
    let details = format!("{rule} Placement reports: “{waiting_for}”.");
    Sentence::new("script-waits", format!("{waits} to finish{cut}."), details)
}

fn election(shard: ShardId, step: &ElectionStep) -> Sentence {
    match step {
        ElectionStep::Silence(nodes) => Sentence::new(
            "silence",
            format!("With **no heartbeat** in {shard}, {} to time out.", subject(nodes, "begins", "begin")),
            "A follower cannot tell a dead leader from a slow one. It waits for the leader's lease to expire, and \
             then for a random time, so that one follower is usually first. Until then, writes wait.",
        )
        .with_names("Config::election_timeout_min", "raft-election-timeout-ticks"),
        ElectionStep::PreVote(node) => Sentence::new(
            "pre-vote",
            format!("{node} **times out**, and asks whether the others would elect it."),
            "This is a pre-vote, and changes no term. A replica says no if it has a newer log, or has heard from \
             a leader recently.",
        )
        .with_names("", "MsgRequestPreVote"),
        ElectionStep::Campaign { node, term } => Sentence::new(
            "campaign",
            format!("{node} starts term {term} as a **candidate**, and asks for votes."),
            "Terms number the elections of a shard. The candidate votes for itself, and needs a majority.",
        )
        .with_names("RaftNetworkV2::vote", "MsgRequestVote"),
        ElectionStep::Vote { voter, candidate, is_granted } => Sentence::new(
            "vote",
            format!("{voter} **{}** for {candidate}.", if *is_granted { "votes" } else { "does not vote" }),
            "A replica saves its vote on disk before it answers. It refuses if it has a newer log, has already \
             voted in this term, or has heard from a leader recently.",
        )
        .with_names("Raft::vote", "MsgRequestVoteResponse"),
        ElectionStep::Won(node) => Sentence::new(
            "won",
            format!("**{node}** has a majority of the votes, and now leads {shard}."),
            "It commits an empty entry in its own term, and then takes writes. Waiting clients find it when they retry.",
        )
        .with_names("", "become_leader"),
        ElectionStep::NotWon(node) => Sentence::new(
            "not-won",
            format!("{node} has **not** won an election in {shard}."),
            "A candidate needs a majority. Voters refuse while they hear from a leader, or if their log is newer.",
        ),
    }
}

fn split(parent: ShardId, child: ShardId, step: &SplitStep) -> Sentence {
    let keys = |range: &KeyRange| format!("{}–{}", range.start, range.last());
    match step {
        SplitStep::Proposed => Sentence::shared("propose-split"),
        SplitStep::FirstApplied(node) => Sentence::shared("apply-split").fill("{node}", node),
        SplitStep::AllApplied => Sentence::shared("split"),
        SplitStep::ChildLeads => Sentence::shared("child-leads"),
        SplitStep::RouteRefused => Sentence::shared("stale-route"),
        SplitStep::Done { left, right } => Sentence::shared("two-shards").with_text(format!(
            "**{parent}** now has keys {}, and **{child}** has {}.",
            keys(left),
            keys(right)
        )),
    }
}

fn relocation(shard: ShardId, step: &MoveStep) -> Sentence {
    match step {
        MoveStep::Requested(layout) => {
            let text = format!("Placement will **put** {shard} on {}.", members(layout));
            Sentence::new("move-requested", text, PLACEMENT)
        }
        MoveStep::TransferRequested(node) => {
            let text = format!("Placement will make {node} the **leader** of {shard}.");
            Sentence::new("transfer-requested", text, PLACEMENT)
        }
        MoveStep::Balancing { from, to, is_replica } => {
            let what = if *is_replica { "a replica" } else { "the leader" };
            let text = format!("To **balance** the nodes, {what} of {shard} moves from {from} to {to}.");
            Sentence::new("balancing", text, PLACEMENT)
        }
        MoveStep::Created(node) => Sentence::shared("room").fill("{node}", node),
        MoveStep::SnapshotInstalled(node) => Sentence::shared("snapshot").fill("{node}", node),
        MoveStep::CaughtUp(nodes) => Sentence::shared("caught-up")
            .with_text(format!("{} **caught up**, and can safely vote.", subject(nodes, "has", "have"))),
        MoveStep::Promoted(nodes) => Sentence::shared("promote")
            .with_text(format!("A **membership entry** (⚙) gives {} a vote.", names(nodes))),
        MoveStep::LeftJoint { voters } => Sentence::shared("leave-joint").with_details(format!(
            "The second entry ends the joint consensus. From now on, a write needs {} of the {voters} voters.",
            voters / 2 + 1
        )),
        MoveStep::Transferring(node) => Sentence::shared("transfer").fill("{node}", node),
        MoveStep::Removed(nodes) => Sentence::shared("remove")
            .with_text(format!("A membership change (⚙) **removes** {} from {shard}.", names(nodes)))
            .with_details("A removed replica gets no more entries. Its node deletes it once it learns of the removal."),
        MoveStep::Deleted(nodes) => {
            let what = subject(nodes, "has **deleted** its replica", "have **deleted** their replicas");
            Sentence::shared("destroy").with_text(format!("{what} of {shard}."))
        }
        MoveStep::Done { layout, leader } => Sentence::new(
            "moved",
            format!("**{shard}** is now on {}. {leader} leads it.", members(layout)),
            "A write needs a majority of the voters. Learners do not count.",
        ),
        MoveStep::Leads(node) => Sentence::new(
            "leads",
            format!("**{node}** now leads {shard}."),
            "Clients that still ask another node are redirected.",
        ),
    }
}

fn merge(left: ShardId, right: ShardId, step: MergeProgress) -> Sentence {
    match step {
        MergeProgress::Started => Sentence::shared("merge-start")
            .with_text(format!("Placement begins to **merge** {right} into {left}."))
            .with_details(format!(
                "If {right} is on other nodes than {left}, it moves there first."
            )),
        MergeProgress::FreezeProposed => Sentence::shared("merge-propose"),
        MergeProgress::Frozen => Sentence::shared("merge-freeze"),
        MergeProgress::Confirmed => Sentence::shared("merge-confirm"),
        MergeProgress::AbsorbProposed => Sentence::shared("merge-decide"),
        MergeProgress::Absorbed => Sentence::shared("merge-absorb"),
        MergeProgress::Done => Sentence::new(
            "merged",
            format!("**{left}** now has the keys of {right}, which is gone."),
            "A client with an old route is refused once, and learns the new range from the refusal.",
        ),
    }
}

fn setback(shard: ShardId, setback: &Setback) -> Sentence {
    match setback {
        Setback::SplitLost { first, again } => Sentence::new(
            "split-lost",
            format!("The split entry of {first} was **lost**, so {again} proposes a new one."),
            "The first entry was never committed, and the new leader's log does not have it. Placement repeats its \
             order until the split is applied.",
        ),
        Setback::MergeCancelled(why) => Sentence::new(
            "merge-cancelled",
            format!("The merge is **cancelled**: {why}."),
            "Both shards remain, and neither is frozen. A merge needs every replica, not only a majority.",
        )
        .with_names("", "RollbackMerge"),
        Setback::LearnerGivenUp(node) => Sentence::new(
            "learner-given-up",
            format!("Placement **gives up** on {node} as a learner of {shard}: it is not catching up."),
            "Placement removes the learner. It may try the same node again later, with a new replica.",
        ),
        Setback::Replacing { lost, state, spare } => Sentence::new(
            "replacing",
            format!("{lost} {}. Placement **replaces** it with {spare} in {shard}.", trouble(*state)),
            "The new replica gets the data and a vote first. Then the old one is removed.",
        )
        .with_names("", "max-store-down-time"),
        Setback::Refused(step, why) => {
            let step = match step {
                PlacementStep::Promote { nodes } => format!("give {} a vote", names(nodes)),
                PlacementStep::Remove { nodes } => format!("remove {}", names(nodes)),
                PlacementStep::AddLearner { node, .. } => format!("add {node} as a learner"),
                other => other.to_string(),
            };
            let why = match why {
                Refusal::NoQuorum { live, voters } => format!("only {live} of {voters} voters would be healthy"),
                other => other.to_string(),
            };
            Sentence::new(
                "refused",
                format!("{shard} **cannot** {step}, because {why}."),
                "The step was refused before it changed anything.",
            )
        }
        Setback::TransferFailed(node) => Sentence::new(
            "transfer-failed",
            format!("{node} has **not** taken over {shard}."),
            "A transfer needs a working leader, and a successor that reaches a majority.",
        ),
        Setback::Stuck(note) => Sentence::new(
            "stuck",
            format!("The change of {shard} is **stuck** for now."),
            format!("Placement has stored the request, and continues when it can. It reports: “{note}”."),
        ),
    }
}

/// What a client is asked to do: `read key 7`.
fn request(key: Key, operation: Operation) -> String {
    match operation {
        Operation::Read => format!("read key {key}"),
        Operation::Scan { end } => format!("scan keys {key}–{}", end.0 - 1),
        Operation::Write(Change::Delete) => format!("delete key {key}"),
        Operation::Write(Change::Put { value }) => format!("write {value} to key {key}"),
        Operation::Write(Change::CompareAndSet { .. }) => format!("compare and set key {key}"),
    }
}

fn answer(key: Key, operation: Operation, reply: &Reply) -> Sentence {
    let (request, took) = (request(key, operation), span(reply.took_ns));
    let holds = |value: Option<u64>| match value.map(Client::author_of) {
        None => "has **no value**".into(),
        Some(None) => format!("is **{}**", display_value(value)),
        Some(Some((by, serial))) => {
            format!("is what **client {}** wrote with its request {serial}", by.0)
        }
    };
    let text = match (reply.answer, operation) {
        (Some(Answer::Value(value)), _) => {
            format!("Key {key} {}. The read took {took}.", holds(value))
        }
        (Some(Answer::Scanned { pairs }), _) => {
            format!("The scan found **{pairs}** of its keys in {took}.")
        }
        (Some(Answer::Written(WriteAnswer::Unequal { found })), _) => {
            format!("Nothing was written: key {key} {}.", holds(found))
        }
        (
            Some(_),
            Operation::Write(Change::Put { value } | Change::CompareAndSet { value, .. }),
        ) => {
            format!("Client 1 has written **{value}** to key {key}. That took {took}.")
        }
        (Some(_), _) => format!("Client 1 has **deleted** key {key}. That took {took}."),
        (None, _) if reply.outcome == OperationOutcome::Unknown && operation.is_write() => {
            format!("Client 1 got **no answer** in {took}. Key {key} may or may not have changed.")
        }
        (None, _) => format!("Client 1 **could not** {request}, and gave up after {took}."),
    };
    Sentence::new(
        "answer",
        text,
        "The time includes the wait for the client's earlier requests, the node's queue, and any retries.",
    )
}

fn names(nodes: &[NodeId]) -> String {
    let mut nodes = nodes.to_vec();
    nodes.sort_unstable();
    list(&nodes.iter().map(ToString::to_string).collect::<Vec<_>>(), "and")
}

/// The nodes, followed by the words for one or for several.
fn subject(nodes: &[NodeId], one: &str, several: &str) -> String {
    format!("{} {}", names(nodes), if nodes.len() == 1 { one } else { several })
}

fn members(Layout { voters, learners }: &Layout) -> String {
    match learners[..] {
        [] => names(voters),
        _ => {
            format!("{}, with {}", names(voters), subject(learners, "as a learner", "as learners"))
        }
    }
}

/// Why a replica on a node in this state is replaced.
fn trouble(state: NodeState) -> String {
    if state < NodeState::Draining {
        "does not answer its leader".into()
    } else {
        state.to_string()
    }
}

fn drain(node: NodeId, step: &DrainStep) -> Sentence {
    let (text, details) = match step {
        DrainStep::Started => (
            format!("Placement will **drain** {node}."),
            "It moves all leaderships and replicas to other nodes, while the shards keep serving."
                .into(),
        ),
        DrainStep::Complete => (
            format!("{node} is **drained**, and can be switched off."),
            "It gets no replicas until it is undrained.".into(),
        ),
        DrainStep::Ended => (
            format!("{node} is **in service** again."),
            "It can get replicas from a move, a repair or the balancer.".into(),
        ),
        DrainStep::Stuck(note) => {
            (format!("{node} is **not drained yet**."), format!("Placement's status: {note}."))
        }
    };
    Sentence::new("drain", text, details)
}
