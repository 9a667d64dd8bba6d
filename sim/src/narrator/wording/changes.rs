//! The sentences of splits, moves, merges and drains.

use super::{Sentence, clients};
use crate::close_up::{Subject, Which};
use crate::narrator::nodes::Nodes;
use crate::narrator::step::{Cut, DrainStep, MergeProgress, MoveStep, SplitStep};
use shardscope_core::event::{EntryKind, MergeStep};
use shardscope_core::id::{NodeId, ShardId};
use shardscope_core::key::{Key, KeyRange};

const PLACEMENT: &str =
    "Placement is the cluster's scheduler. It gives the shard's leader one order at a time.";
const APPLY: &str = "RaftStateMachine::apply(entries)";
const MEMBERSHIP: &str = "raft.append_membership(…)";

pub(super) fn split_request(shard: ShardId, key: Key) -> Sentence {
    let text = format!("Placement will **split** {shard} at key {key}.");
    Sentence::new("split-requested", text, PLACEMENT).shows(Subject::Ranges(shard, shard))
}

pub(super) fn split(Cut { parent, child, key }: Cut, step: SplitStep) -> Sentence {
    let keys = |range: KeyRange| format!("{}–{}", range.start, range.last());
    match step {
        SplitStep::Proposed => Sentence::new(
            "propose-split",
            "The split is **one entry** (✂) in the log, like any write.",
            format!(
                "The entry holds no data. It only says that the keys from {key} on belong to a new shard, {child}. \
                 It counts only once a majority has stored it."
            ),
        )
        .with_names("raft.client_write(Proposal::Split)", "AdminCmd BatchSplit")
        .shows_in_flight(Subject::Entry(parent, Which::Proposed(EntryKind::Split))),
        SplitStep::FirstApplied { node, index } => Sentence::new(
            "apply-split",
            format!("A majority has the entry. **{node}** applies it and **splits** its replica."),
            format!(
                "The entry is committed. A replica that applies it keeps the keys below {key}, and creates a \
                 replica of {child} with the rest. The others follow when they learn of the commit."
            ),
        )
        .with_names(APPLY, "exec_batch_split")
        .shows(Subject::Entry(parent, Which::At(index)))
        .on([node]),
        SplitStep::AllApplied => Sentence::new(
            "split",
            "Each replica divides the keys it already has. **No data is sent**.",
            "All replicas apply the entry at the same log index, where they hold the same data. apply_split divides \
             that data with ShardState::split, and saves both halves in one atomic write to its own disk.",
        )
        .with_names(APPLY, "exec_batch_split, write_initial_apply_state")
        .shows(Subject::Ranges(parent, child)),
        SplitStep::ChildLeads(node) => Sentence::new(
            "child-leads",
            format!("**{child}** is a new Raft group and has elected its own leader."),
            "The node that led before the split starts an election at once. Even a replica that still awaits the \
             split can vote. Writes resume when the new leader has committed its first entry.",
        )
        .with_names("Raft::new(…), then raft.trigger().elect(false)", "RAFT_INIT_LOG_TERM, maybe_campaign")
        .shows(Subject::Votes(child, node)),
        SplitStep::RouteRefused(reroute) => clients::reroute(reroute),
        SplitStep::Done { left, right } => Sentence::new(
            "two-shards",
            format!("**{parent}** now has keys {}, and **{child}** has {}.", keys(left), keys(right)),
            "A split alone does not spread the load, because both shards are still on the same nodes. But each \
             shard can now move on its own.",
        )
        .with_names("", "balance-region scheduler")
        .shows(Subject::Ranges(parent, child)),
    }
}

#[expect(clippy::too_many_lines, reason = "a table of sentences")]
pub(super) fn relocation(shard: ShardId, step: MoveStep) -> Sentence {
    match step {
        MoveStep::Requested { voters, learners } => {
            let text = format!("Placement will **put** {shard} on {}.", members(voters, learners));
            Sentence::new("move-requested", text, PLACEMENT)
        }
        MoveStep::TransferRequested(node) => {
            let text = format!("Placement will make {node} the **leader** of {shard}.");
            Sentence::new("transfer-requested", text, PLACEMENT)
        }
        MoveStep::Balancing { from, to, is_replica } => {
            let what = if is_replica { "a replica" } else { "the leader" };
            let text = format!("To **balance** the nodes, {what} of {shard} moves from {from} to {to}.");
            Sentence::new("balancing", text, PLACEMENT)
                .with_names("", "balance-hot-region, balance-region")
                .shows(Subject::Handover { shard, from, to, is_replica })
        }
        MoveStep::Created(node) => Sentence::new(
            "room",
            format!("**{node}** creates an empty replica of {shard}, to join as a **learner**."),
            "A learner receives the log but does not vote. A node creates the replica when the first message for \
             it arrives. Its id is new, even if the node had a replica of this shard before.",
        )
        .with_names("Raft::new(…) on an empty log", "maybe_create_peer")
        .shows(Subject::Data(shard))
        .on([node]),
        MoveStep::SnapshotSent => Sentence::new(
            "snapshot",
            "The leader sends the data as a **snapshot**, not as the whole log.",
            "A snapshot holds all keys, values and members of the shard at one log index. Each new learner gets \
             one, and then the entries after that index.",
        )
        .with_names("RaftNetworkV2::full_snapshot, install_full_snapshot", "SnapshotTask")
        .shows_in_flight(Subject::Data(shard)),
        MoveStep::HasData(nodes) => Sentence::new(
            "add-learner",
            format!("{} the data but **no vote**: no write waits for a learner.", nodes.and("has", "have")),
            "A write needs a majority of the voters. An empty voter could raise that majority before it can store \
             anything, and a single failure would then stop all writes.",
        )
        .with_names(MEMBERSHIP, "AddLearner")
        .shows(Subject::Voters(shard))
        .on(nodes.iter()),
        MoveStep::Promoting(nodes) => Sentence::new(
            "promote",
            format!("To let {nodes} vote, a **membership entry** (⚙) needs **two majorities**."),
            "Placement orders this once the learners have caught up. The entry starts a joint consensus: each \
             decision needs a majority of the old voters and a majority of the new ones.",
        )
        .with_names(MEMBERSHIP, "EnterJoint")
        .shows_in_flight(Subject::Quorum(shard, Which::Proposed(EntryKind::Membership))),
        MoveStep::Joint { index } => Sentence::new(
            "joint",
            "Old and new voters **agree**: both majorities have the entry.",
            "From now on, the old voters cannot decide anything without the new ones. So the two groups can never \
             decide differently.",
        )
        .with_names(MEMBERSHIP, "EnterJoint")
        .shows(Subject::Quorum(shard, Which::At(index))),
        MoveStep::LeftJoint { index, voters } => Sentence::new(
            "leave-joint",
            format!("**Another entry** completes the change: one group of {voters} voters."),
            format!(
                "The second entry ends the joint consensus. From now on, a write needs {} of the {voters} voters.",
                voters / 2 + 1
            ),
        )
        .with_names(MEMBERSHIP, "LeaveJoint")
        .shows(Subject::Quorum(shard, Which::At(index))),
        MoveStep::Transferring { from, to } => Sentence::new(
            "transfer",
            format!("The leader **hands** {shard} to {to} without waiting for a timeout."),
            "The leader tells its successor to start an election at once. Writes pause until the successor has a \
             majority, which takes longer if the voters are far apart.",
        )
        .with_names("raft.trigger().transfer_leader(to)", "TransferLeader")
        .shows_in_flight(Subject::Handover { shard, from, to, is_replica: false })
        .on([from, to]),
        MoveStep::Removed(nodes) => Sentence::new(
            "remove",
            format!("A membership change (⚙) **removes** {nodes} from {shard}."),
            "Removing voters takes another joint consensus. A removed replica gets no more entries, and its node \
             deletes it once it learns of the removal.",
        )
        .with_names(MEMBERSHIP, "RemovePeer")
        .shows(Subject::Voters(shard)),
        MoveStep::Deleted(nodes) => Sentence::new(
            "destroy",
            format!("{} of {shard}.", nodes.and("has **deleted** its replica", "have **deleted** their replicas")),
            "Each node keeps a tombstone, so that a late message cannot create the replica again.",
        )
        .with_names("", "PeerState::Tombstone")
        .shows(Subject::Data(shard))
        .on(nodes.iter()),
        MoveStep::Done { voters, learners, leader } => Sentence::new(
            "moved",
            format!("**{shard}** is now on {}. {leader} leads it.", members(voters, learners)),
            "A write needs a majority of the voters. Learners do not count.",
        )
        .shows(Subject::Voters(shard)),
        MoveStep::Leads(node) => Sentence::new(
            "leads",
            format!("**{node}** now leads {shard}."),
            "Clients that still ask another node are redirected.",
        ),
    }
}

pub(super) fn merge(left: ShardId, right: ShardId, index: u64, step: MergeProgress) -> Sentence {
    let proposed = |step| Which::Proposed(EntryKind::Merge(step));
    match step {
        MergeProgress::Started => Sentence::new(
            "merge-start",
            format!("Placement begins to **merge** {right} into {left}."),
            format!(
                "Even an idle shard costs heartbeats and memory. If {right} is on other nodes than {left}, it moves \
                 there first."
            ),
        )
        .with_names("", "merge checker")
        .shows(Subject::Ranges(left, right)),
        MergeProgress::FreezeProposed => Sentence::new(
            "merge-propose",
            format!("The leader of {right} proposes one entry: **the freeze**."),
            "Placement has checked that every replica is up to date, and has stored the epochs of both shards.",
        )
        .with_names("raft.client_write(Proposal::Merge)", "PrepareMerge")
        .shows_in_flight(Subject::Entry(right, proposed(MergeStep::Freeze))),
        MergeProgress::Frozen => Sentence::new(
            "merge-freeze",
            format!("The entry is committed, and {right} is **frozen**."),
            "Each replica that applies the entry writes its data to the disk, and refuses reads and writes.",
        )
        .with_names(APPLY, "PrepareMerge")
        .shows(Subject::Entry(right, Which::At(index))),
        MergeProgress::Confirmed => Sentence::new(
            "merge-confirm",
            "**Every** replica has confirmed the freeze.",
            "A majority would not be enough, because each node will use its own copy.",
        )
        .shows(Subject::Entry(right, Which::At(index))),
        MergeProgress::AbsorbProposed => Sentence::new(
            "merge-decide",
            format!("The leader of {left} proposes one entry that **absorbs** {right}."),
            "The entry has no data, only the ids and epochs of both shards. After a fence, it would have no effect.",
        )
        .with_names("raft.client_write(Proposal::Merge)", "CommitMerge")
        .shows_in_flight(Subject::Entry(left, proposed(MergeStep::Absorb))),
        MergeProgress::Absorbed => Sentence::new(
            "merge-absorb",
            "**One shard** again. Each replica absorbs the copy on its own node.",
            format!("One batch writes the data and client sessions of both shards, and the tombstone of {right}."),
        )
        .with_names(APPLY, "CommitMerge")
        .shows(Subject::Entry(left, Which::At(index))),
        MergeProgress::Done => Sentence::new(
            "merged",
            format!("**{left}** now has the keys of {right}, which is gone."),
            "A client with an old route is refused once, and learns the new range from the refusal.",
        )
        .shows(Subject::Ranges(left, left)),
    }
}

fn members(voters: Nodes, learners: Nodes) -> String {
    match learners.is_empty() {
        true => voters.to_string(),
        false => format!("{voters}, with {}", learners.and("as a learner", "as learners")),
    }
}

pub(super) fn drain(node: NodeId, step: &DrainStep) -> Sentence {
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
