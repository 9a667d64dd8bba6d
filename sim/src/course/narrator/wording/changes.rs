//! The sentences of splits, moves, merges and drains.

use super::{Call, Sentence, clients, hops};
use crate::course::deviation::Deviation;
use crate::course::narrator::nodes::Nodes;
use crate::course::narrator::step::{Cut, DrainStep, MergeProgress, MoveStep, SplitStep};
use crate::course::stage::{Subject, Which};
use crate::course::topic::Topic;
use shardscope_core::event::{EntryKind, MergeStep};
use shardscope_core::id::{NodeId, ShardId};
use shardscope_core::key::{Key, KeyRange};
use shardscope_core::majority::majority_of;
use shardscope_core::placement::changes::Reason;

const PLACEMENT: &str = "Placement is the scheduler that decides where shards live, like TiKV's PD. It gives the shard's leader one order at a time.";
const APPLY: Call = ("RaftStateMachine::apply(entries)", "RaftStateMachine::apply");
const MEMBERSHIP: Call = ("raft.append_membership(…)", "append_membership");

pub(super) fn split_request(shard: ShardId, key: Key) -> Sentence {
    let text = format!("Placement will **split** {shard} at key {key}.");
    Sentence::new(Topic::SplitRequested, text, PLACEMENT).shows(Subject::Ranges(shard, shard))
}

pub(super) fn overloaded(shard: ShardId, reason: Reason) -> Sentence {
    if let Reason::Hot { .. } = reason {
        let details = "The shard was hot in four reports in a row. Placement samples its keys to find the split that \
                       halves the load.";
        return Sentence::new(
            Topic::IsHot,
            format!("**{shard}** is hot: it serves {reason}."),
            details,
        )
        .in_tikv("AutoSplitController, split.qps-threshold");
    }
    let details = "Placement splits it in the middle. A small shard moves and recovers quickly.";
    Sentence::new(Topic::IsLarge, format!("**{shard}** is large: it has {reason}."), details)
        .in_tikv("region-max-keys")
}

pub(super) fn split(Cut { parent, child, key }: Cut, step: SplitStep) -> Sentence {
    let keys = |range: KeyRange| format!("{}–{}", range.start, range.last());
    match step {
        SplitStep::Proposed => Sentence::new(
            Topic::ProposeSplit,
            "Placement orders a split: **one entry** (✂) in the log, like any write.",
            format!(
                "Placement is the scheduler that decides where shards live. The entry holds no data. It only says that the keys from {key} on \
                 belong to a new shard, {child}. It counts only once a majority has stored it."
            ),
        )
        .with_names(("raft.client_write(Proposal::Split)", "client_write"), "AdminCmd BatchSplit")
        .shows_in_flight(Subject::Entry(parent, Which::Proposed(EntryKind::Split))),
        SplitStep::FirstApplied { node, index } => Sentence::new(
            Topic::ApplySplit,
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
            Topic::Split,
            "Each replica divides the keys it already has. **No data is sent**.",
            "All replicas apply the entry at the same log index, where they hold the same data. apply_split divides \
             that data with ShardState::split, and saves both halves in one atomic write to its own disk.",
        )
        .with_names(APPLY, "exec_batch_split, write_initial_apply_state")
        .shows(Subject::Ranges(parent, child)),
        SplitStep::ChildLeads(node) => Sentence::new(
            Topic::ChildLeads,
            format!("**{child}** is a new Raft group and has elected its own leader."),
            "The node that led before the split starts an election at once. A node that has not applied the split yet \
             can already vote, with an empty log. The log of a new shard begins after index 5 and term 5, so it is \
             always more up-to-date than an empty one. TiKV uses the same numbers, but its node holds the request \
             for a vote until it has applied the split.",
        )
        .with_names(("Raft::new(…), then raft.trigger().elect(false)", "Raft::new"), "RAFT_INIT_LOG_TERM, maybe_campaign")
        .depends_on(Deviation::FirstTerm)
        .shows(Subject::Votes(child, node)),
        SplitStep::WritePassed(client, key, shard, index) => Sentence::new(
            Topic::WritePasses,
            format!("Client {} has an old map, but its write to key {key} **gets through**.", client.0),
            format!(
                "The client still names the epoch from before the split. The leader knows the new one, and \
                 corrects the write. So {parent} never pauses, and writes for {child} wait on this node for its election. \
                 TiKV refuses such a write, and its client retries."
            ),
        )
        .with_names(("raft.client_write(operation)", "client_write"), "")
        .depends_on(Deviation::SplitWrites)
        .of_client(client)
        .shows(Subject::Entry(shard, Which::At(index))),
        SplitStep::Refusing(client, key, node) => hops::moved_key(node, parent, client, key).follows(client),
        SplitStep::Rerouted(reroute) => clients::reroute(reroute),
        SplitStep::Done { left, right } => Sentence::new(
            Topic::TwoShards,
            format!("**{parent}** now has keys {}, and **{child}** has {}.", keys(left), keys(right)),
            "A split alone does not spread the load, because both shards are still on the same nodes. But each \
             shard can now move on its own.",
        )
        .in_tikv("balance-hot-region scheduler")
        .shows(Subject::Ranges(parent, child)),
    }
}

#[expect(clippy::too_many_lines, reason = "a table of sentences")]
pub(super) fn relocation(shard: ShardId, step: MoveStep) -> Sentence {
    match step {
        MoveStep::Requested { voters, learners } => {
            let text = format!("Placement will **put** {shard} on {}.", members(voters, learners));
            Sentence::new(Topic::MoveRequested, text, PLACEMENT)
        }
        MoveStep::TransferRequested(node) => {
            let text = format!("Placement will make {node} the **leader** of {shard}.");
            Sentence::new(Topic::TransferRequested, text, PLACEMENT)
        }
        MoveStep::Balancing { from, to, is_replica, reason } => {
            let what = if is_replica { "A replica" } else { "The leader" };
            let details = format!(
                "Placement compares the reports of the nodes, and has chosen a move from {from} to {to}. \
                 It evens out the load first, then the number of leaders, and then that of replicas."
            );
            Sentence::new(Topic::Balancing, format!("{reason}. **{what}** of {shard} moves."), details)
                .in_tikv("balance-hot-region, balance-region")
                .shows(Subject::Log(shard)).on([from, to])
        }
        MoveStep::Created(node) => Sentence::new(
            Topic::Room,
            format!("Placement adds **{node}** to {shard} as a **learner**, with an empty replica."),
            "A learner receives the log but does not vote. A node creates the replica when the first message for \
             it arrives. Its id is new, even if the node had a replica of this shard before.",
        )
        .with_names(("Raft::new(…) on an empty log", "Raft::new"), "maybe_create_peer")
        .shows(Subject::Log(shard))
        .on([node]),
        MoveStep::SnapshotSent => Sentence::new(
            Topic::Snapshot,
            "The leader sends the data as a **snapshot**, not as the whole log.",
            "A snapshot holds all keys, values and members of the shard at one log index. Each new learner gets \
             one, and then the entries after that index.",
        )
        .with_names(("RaftNetworkV2::full_snapshot, install_full_snapshot", "RaftNetworkV2::full_snapshot"), "MsgSnapshot")
        .shows_in_flight(Subject::Log(shard)),
        MoveStep::HasData(nodes) => Sentence::new(
            Topic::AddLearner,
            format!("{} the data but **no vote**: no write waits for a learner.", nodes.and("has", "have")),
            "A write needs a majority of the voters. An empty voter could raise that majority before it can store \
             anything, and a single failure would then stop all writes.",
        )
        .with_names(MEMBERSHIP, "AddLearner")
        .shows(Subject::Voters(shard))
        .on(nodes.iter()),
        MoveStep::Promoting(nodes) => Sentence::new(
            Topic::Promote,
            format!("Placement promotes {nodes}. That **entry** (⚙) needs **two majorities**."),
            "Placement orders this once the learners have caught up. The entry starts a joint consensus: each \
             decision needs a majority of the old voters and a majority of the new ones.",
        )
        .with_names(MEMBERSHIP, "EnterJoint")
        .shows_in_flight(Subject::Entry(shard, Which::Proposed(EntryKind::Membership))),
        MoveStep::Joint { index } => Sentence::new(
            Topic::Joint,
            "Old and new voters **agree**: both majorities have the entry.",
            "From now on, the old voters cannot decide anything without the new ones. So the two groups can never \
             decide differently.",
        )
        .with_names(MEMBERSHIP, "EnterJoint")
        .shows(Subject::Entry(shard, Which::At(index))),
        MoveStep::LeftJoint { index, voters } => Sentence::new(
            Topic::LeaveJoint,
            format!("**Another entry** completes the change: one group of {voters} voters."),
            format!(
                "The second entry ends the joint consensus. From now on, a write needs {} of the {voters} voters.",
                majority_of(voters)
            ),
        )
        .with_names(MEMBERSHIP, "LeaveJoint")
        .shows(Subject::Entry(shard, Which::At(index))),
        MoveStep::Transferring { from, to } => Sentence::new(
            Topic::Transfer,
            format!("The leader **hands** {shard} to {to} without waiting for a timeout."),
            "The leader tells its successor to start an election at once. Writes pause until the successor has a \
             majority, which takes longer if the voters are far apart.",
        )
        .with_names(("raft.trigger().transfer_leader(to)", "transfer_leader"), "TransferLeader")
        .shows_in_flight(Subject::Log(shard))
        .on([from, to]),
        MoveStep::Removed(nodes) => Sentence::new(
            Topic::Remove,
            format!("Placement **removes** {nodes} from {shard}, with another entry (⚙)."),
            "Removing voters takes another joint consensus. A removed replica gets no more entries, and its node \
             deletes it once it learns of the removal.",
        )
        .with_names(MEMBERSHIP, "RemovePeer")
        .shows(Subject::Voters(shard)),
        MoveStep::Deleted(nodes) => Sentence::new(
            Topic::Destroy,
            format!("{} of {shard}.", nodes.and("has **deleted** its replica", "have **deleted** their replicas")),
            "Each node keeps a tombstone, so that a late message cannot create the replica again.",
        )
        .in_tikv("PeerState::Tombstone")
        .shows(Subject::Log(shard))
        .on(nodes.iter()),
        MoveStep::Done { voters, learners, leader } => Sentence::new(
            Topic::Moved,
            format!("**{shard}** is now on {}. {leader} leads it.", members(voters, learners)),
            "A write needs a majority of the voters. Learners do not count.",
        )
        .shows(Subject::Voters(shard)),
        MoveStep::Leads(node) => Sentence::new(
            Topic::Leads,
            format!("**{node}** now leads {shard}."),
            "Clients that still ask another node are redirected.",
        ),
    }
}

pub(super) fn merge(left: ShardId, right: ShardId, index: u64, step: MergeProgress) -> Sentence {
    let proposed = |step| Which::Proposed(EntryKind::Merge(step));
    match step {
        MergeProgress::Started => Sentence::new(
            Topic::MergeStart,
            format!("Placement begins to **merge** {right} into {left}."),
            format!(
                "Even an idle shard costs heartbeats and memory. If {right} is on other nodes than {left}, it moves \
                 there first."
            ),
        )
        .in_tikv("merge checker")
        .shows(Subject::Ranges(left, right)),
        MergeProgress::FreezeProposed => Sentence::new(
            Topic::MergePropose,
            format!("The leader of {right} proposes one entry: **the freeze**."),
            "Placement has checked that every replica is up to date, and has stored the epochs of both shards.",
        )
        .with_names(("raft.client_write(Proposal::Merge)", "client_write"), "PrepareMerge")
        .shows_in_flight(Subject::Entry(right, proposed(MergeStep::Freeze))),
        MergeProgress::Frozen => Sentence::new(
            Topic::MergeFreeze,
            format!("The entry is committed, and {right} is **frozen**."),
            "Each replica that applies the entry writes its data to the disk, and refuses reads and writes.",
        )
        .with_names(APPLY, "PrepareMerge")
        .shows(Subject::Entry(right, Which::At(index))),
        MergeProgress::Confirmed => Sentence::new(
            Topic::MergeConfirm,
            "**Every** replica has confirmed the freeze.",
            "A majority would not be enough, because each node will use its own copy.",
        )
        .shows(Subject::Log(right)),
        MergeProgress::AbsorbProposed => Sentence::new(
            Topic::MergeDecide,
            format!("The leader of {left} proposes one entry that **absorbs** {right}."),
            "The entry has no data, only the ids and epochs of both shards. After a fence, it would have no effect.",
        )
        .with_names(("raft.client_write(Proposal::Merge)", "client_write"), "CommitMerge")
        .shows_in_flight(Subject::Entry(left, proposed(MergeStep::Absorb))),
        MergeProgress::Absorbed => Sentence::new(
            Topic::MergeAbsorb,
            "**One shard** again. Each replica absorbs the copy on its own node.",
            format!("One batch writes the data and client sessions of both shards, and the tombstone of {right}."),
        )
        .with_names(APPLY, "CommitMerge")
        .shows(Subject::Entry(left, Which::At(index))),
        MergeProgress::Done => Sentence::new(
            Topic::Merged,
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
    Sentence::new(Topic::Drain, text, details)
}
