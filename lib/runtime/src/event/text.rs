//! The one-line descriptions of events that need more than the fields in their table.

use std::fmt::{self, Display, Formatter};

use super::{
    DropReason, EventKind, MergeStep, Origin, PlacementStep, Refusal, RequestResult, Role,
};
use crate::id::{NodeId, ShardId, term_of};
use crate::key::KeyRange;
use crate::operation::WriteAnswer;
use crate::time_text::milliseconds;
use crate::traffic::LinkFaults;

/// Why placement does not split a hot shard.
pub const HOT_SPOT_MOVES: &str =
    "a split would not help, because the hot spot keeps moving, as it does with increasing keys";

/// A one-line description. The alternate form `{:#}` omits counters such as terms, so that the same
/// event reads the same in two runs.
impl Display for EventKind {
    fn fmt(&self, f: &mut Formatter<'_>) -> fmt::Result {
        self.write_plain_text(f)
            .or_else(|| world(self, f))
            .or_else(|| replica(self, f))
            .or_else(|| entry(self, f))
            .or_else(|| merge(self, f))
            .or_else(|| message(self, f))
            .or_else(|| fault(self, f))
            .unwrap_or_else(|| f.write_str(self.name()))
    }
}

/// Phases, nodes and placement.
fn world(event: &EventKind, f: &mut Formatter<'_>) -> Option<fmt::Result> {
    use EventKind as E;
    Some(match event {
        E::NodeStarted { node, replicas: 0 } => write!(f, "{node} started, its disk is empty"),
        E::NodeStarted { node, replicas } => {
            write!(f, "{node} started with {} from its disk", counted(*replicas, "replica"))
        }
        E::NodeCrashed { node, unflushed } if f.alternate() || *unflushed == 0 => {
            write!(f, "{node} crashed")
        }
        E::NodeCrashed { node, unflushed } => {
            write!(f, "{node} crashed, {} lost", counted(*unflushed, "unflushed batch"))
        }
        E::Noted { text } => f.write_str(text),
        E::ProcessEnded { node, may_be_frozen } => {
            write!(
                f,
                "the process of {node} ended{}",
                if *may_be_frozen { " or was paused" } else { "" }
            )
        }
        E::HotSpotMoves { shard, operations_per_second } => write!(
            f,
            "placement: {shard} is hot, {operations_per_second} operations/s: {HOT_SPOT_MOVES}"
        ),
        E::BalanceMoves { shard, from, to, replica } => {
            let what = if *replica { "a replica" } else { "leadership" };
            write!(
                f,
                "placement balances the nodes: wants to move {what} of {shard} from {from} to {to}"
            )
        }
        E::RequestEnded { change, result, .. } => {
            write!(f, "placement, {change}: {}", RequestResult::describe(Some(result)))
        }
        E::PlacementCrashed { unflushed: 0 } => write!(f, "placement crashed"),
        E::PlacementCrashed { unflushed } => {
            write!(f, "placement crashed, {} lost", counted(*unflushed, "unflushed batch"))
        }
        _ => return None,
    })
}

/// Replicas, their roles and snapshots.
fn replica(event: &EventKind, f: &mut Formatter<'_>) -> Option<fmt::Result> {
    use EventKind as E;
    Some(match event {
        E::ReplicaStarted { node, shard: ShardId::GROUP, origin, .. } => match origin {
            Origin::Bootstrap => write!(f, "{node} is a member of the new group"),
            Origin::Restart => write!(f, "{node} has read its stores"),
            Origin::Message | Origin::Split => write!(f, "{node} joins the group, still empty"),
        },
        E::ReplicaStarted { node, shard, replica, origin, range, .. } => {
            let (verb, detail) = match origin {
                Origin::Bootstrap => ("created", " for the new cluster"),
                Origin::Split => ("created", " in the split"),
                Origin::Message => ("created", ", still empty"),
                Origin::Restart => ("loaded", " from its disk"),
            };
            let range = range.map_or_else(String::new, |range| format!(" {range}"));
            write!(f, "{node} {verb} {shard} {replica}{range}{detail}")
        }
        E::RoleChanged { node, shard, role, .. } if f.alternate() => match role {
            Role::Leader => write!(f, "{node} leads {shard}"),
            Role::Candidate => write!(f, "{node} campaigns for {shard}"),
            Role::Follower => write!(f, "{node} is a follower of {shard}"),
            Role::Learner => write!(f, "{node} is a learner of {shard}"),
        },
        E::RoleChanged { node, shard, role, term, .. } => {
            let does = match role {
                Role::Leader => "leads",
                Role::Candidate => "campaigns for",
                Role::Follower => "is a follower of",
                Role::Learner => "is a learner of",
            };
            write!(f, "{node} {does} {shard} in term {}", term_of(*term))
        }
        E::SnapshotInstalled { node, shard: ShardId::GROUP, index, .. } => {
            write!(f, "{node} installed a snapshot up to entry {index}")
        }
        E::SnapshotInstalled { node, shard, index, keys, .. } => {
            write!(f, "{node} installed the snapshot of {shard} at entry {index}: {keys} keys")
        }
        _ => return None,
    })
}

/// Applied entries.
fn entry(event: &EventKind, f: &mut Formatter<'_>) -> Option<fmt::Result> {
    use EventKind as E;
    Some(match event {
        E::WriteApplied {
            node,
            shard,
            key,
            answer: WriteAnswer::Unequal { found },
            fresh: true,
            ..
        } => {
            write!(f, "{node} {shard}: key {key} not written, its value was {}", value(*found))
        }
        E::WriteApplied { node, shard, key, change, fresh: true, .. } => {
            write!(f, "{node} {shard}: key {key} {change}")
        }
        E::WriteApplied { node, shard, key, .. } => {
            write!(f, "{node} {shard}: retried write of key {key}, answered from the session")
        }
        E::SplitApplied { node, parent, child, born, .. } => {
            let (a, b) = (parent.shard, child.shard);
            let done = if *born { "" } else { " (child not created here)" };
            write!(f, "✂ {a} split on {node}: {a} {} | {b} {}{done}", parent.range, child.range)
        }
        E::MembershipApplied { node, descriptor, .. } => {
            let joint = if descriptor.joint { " (joint)" } else { "" };
            write!(f, "{node} applied membership: {descriptor}{joint}")
        }
        _ => return None,
    })
}

/// The course of a merge.
fn merge(event: &EventKind, f: &mut Formatter<'_>) -> Option<fmt::Result> {
    use EventKind as E;
    Some(match event {
        &E::MergeProposed { node, shard, step, other } => {
            write!(f, "{node} proposes in {shard}: {}", PlacementStep::Merge { step, other })
        }
        E::MergeApplied { node, merged, absorbed, .. } => {
            let (left, right) = (merged.shard, absorbed.shard);
            write!(f, "{left} absorbed {right} on {node}: {left} {}", merged.range)
        }
        E::ShardFenced { node, descriptor: d, .. } => {
            write!(f, "{node} fenced {} against the merge: epoch {}", d.shard, d.epoch.version)
        }
        E::ShardThawed { node, descriptor: d, .. } => {
            write!(f, "{node} thawed {}: epoch {}", d.shard, d.epoch.version)
        }
        _ => return None,
    })
}

/// Faults of links, messages, disks, clocks and replicas.
fn fault(event: &EventKind, f: &mut Formatter<'_>) -> Option<fmt::Result> {
    use EventKind as E;
    Some(match event {
        E::LinkSlowed { from, to, by_ns } => {
            write!(f, "link {from} → {to} slower by {}", exact(*by_ns))
        }
        E::LinkSpoiled { from, to, lossy } => {
            let LinkFaults { loss_permille, duplicate_permille, reorder_ns } = lossy;
            let share = |verb: &str, permille: u16| match (permille / 10, permille % 10) {
                (0, 0) => None,
                (whole, 0) => Some(format!("{verb} {whole} %")),
                (whole, tenth) => Some(format!("{verb} {whole}.{tenth} %")),
            };
            let reorders =
                (*reorder_ns > 0).then(|| format!("reorders within {}", exact(*reorder_ns)));
            let all = [
                share("loses", *loss_permille),
                share("duplicates", *duplicate_permille),
                reorders,
            ];
            let all = all.into_iter().flatten().collect::<Vec<_>>().join(", ");
            write!(f, "link {from} → {to} {}", if all.is_empty() { "is reliable" } else { &all })
        }
        E::MessageDelayed { id, by_ns } => {
            write!(f, "message {id} delayed by {}", exact(*by_ns))
        }
        E::DiskSlowed { node, flush_latency_ns } => {
            write!(f, "{node} takes {} to flush its disk", exact(*flush_latency_ns))
        }
        E::PlacementDiskReplaced { is_empty: true } => {
            write!(f, "placement's disk lost all its data")
        }
        E::PlacementDiskReplaced { .. } => {
            write!(f, "placement's disk was replaced by an old copy")
        }
        E::ClockSet { node, offset_ns: 0, drift_ppm: 0 } => write!(f, "{node}'s clock set right"),
        E::ClockSet { node, offset_ns, drift_ppm } => {
            let side = if *offset_ns < 0 { "behind" } else { "ahead" };
            let offset = exact(offset_ns.unsigned_abs());
            match (offset_ns, drift_ppm) {
                (_, 0) => write!(f, "{node}'s clock set {offset} {side}"),
                (0, _) => write!(f, "{node}'s clock drifts by {drift_ppm} ppm"),
                _ => write!(f, "{node}'s clock set {offset} {side}, drifting by {drift_ppm} ppm"),
            }
        }
        _ => return None,
    })
}

/// Messages and client operations.
fn message(event: &EventKind, f: &mut Formatter<'_>) -> Option<fmt::Result> {
    use EventKind as E;
    let reply = |reply: &bool| if *reply { " reply" } else { "" };
    Some(match event {
        E::MessageSent { kind, reply: r, from, to, .. } => {
            write!(f, "{from} → {to} {kind}{} sent", reply(r))
        }
        E::MessageDelivered { kind, reply: r, from, to, .. } => {
            write!(f, "{from} → {to} {kind}{}", reply(r))
        }
        E::Invoked { client, operation, key, .. } => {
            write!(f, "{client} starts: {} {key}", operation.verb())
        }
        E::Scanned { client, start, next, pairs, .. } => {
            let range = KeyRange { start: *start, end: *next };
            let count = u32::try_from(pairs.len()).unwrap_or(u32::MAX);
            write!(f, "{client} scanned {range}: {}", counted(count, "pair"))
        }
        E::Completed { client, operation, key, outcome, attempts: 1, .. } => {
            write!(f, "{client} {} {key}: {outcome:?}", operation.verb())
        }
        E::Completed { client, operation, key, outcome, attempts, .. } => {
            write!(f, "{client} {} {key}: {outcome:?} after {attempts} attempts", operation.verb())
        }
        E::RouteRepaired { client, shard, from: 0, to } => {
            write!(f, "{client} found a route to {shard}: epoch {to}")
        }
        E::RouteRepaired { client, shard, from, to } if from == to => {
            write!(f, "{client} learned the new members or leader of {shard}")
        }
        E::RouteRepaired { client, shard, from, to } => {
            write!(f, "{client} updated its route to {shard}: epoch {from} → {to}")
        }
        _ => return None,
    })
}

impl Display for DropReason {
    fn fmt(&self, f: &mut Formatter<'_>) -> fmt::Result {
        f.write_str(match self {
            Self::LinkCut => "the link is cut",
            Self::NobodyThere => "the receiver is not running",
            Self::TooLate => "its sender no longer waits for the reply",
            Self::Lost => "the link lost it",
            Self::Taken => "a command dropped it",
        })
    }
}

impl Display for PlacementStep {
    fn fmt(&self, f: &mut Formatter<'_>) -> fmt::Result {
        match self {
            Self::Split { key, child } => write!(f, "split at {key} into {child}"),
            // A learner gets its id only when it is ordered.
            Self::AddLearner { node, replica } if replica.0 == 0 => write!(f, "add learner {node}"),
            Self::AddLearner { node, replica } => write!(f, "add learner {node} ({replica})"),
            Self::Promote { nodes } => write!(f, "promote {} (joint)", list(nodes)),
            Self::Transfer { to } => write!(f, "transfer leadership to {to}"),
            Self::Remove { nodes } => write!(f, "remove {} (joint)", list(nodes)),
            Self::LeaveJoint {} => write!(f, "leave the joint configuration"),
            Self::Destroy { node, replica } => write!(f, "destroy {replica} on {node}"),
            Self::Merge { step, other } => {
                let action = match step {
                    MergeStep::Freeze => "freeze for the merge into",
                    MergeStep::Absorb => "absorb",
                    MergeStep::Fence => "fence against the merge of",
                    MergeStep::Thaw => "cancel the merge into",
                };
                write!(f, "{action} {other}")
            }
            Self::RollBack { node, replica } => {
                write!(f, "remove learner {node} ({replica}), which does not catch up")
            }
        }
    }
}

impl Display for Refusal {
    fn fmt(&self, f: &mut Formatter<'_>) -> fmt::Result {
        match self {
            Self::NoQuorum { live, voters } => {
                write!(f, "only {live} of {voters} voters would be healthy: no quorum")
            }
            Self::Silent => write!(f, "the leader gets no answer from the target"),
            Self::Stalled => {
                write!(f, "the target did not confirm in time that it can store and apply entries")
            }
            Self::Behind { entries: 1 } => write!(f, "the target is 1 entry behind"),
            Self::Behind { entries } => write!(f, "the target is {entries} entries behind"),
            Self::Learner => write!(f, "the target is a learner, and only a voter can lead"),
            Self::NotAMember => {
                write!(f, "the target is not a member, or its replica has been replaced")
            }
            Self::IdInUse => write!(f, "one of the new ids is already in use"),
            Self::ChangePending => write!(f, "a membership change is in progress"),
        }
    }
}

/// Milliseconds with up to three decimals.
fn exact(ns: u64) -> String {
    milliseconds(ns, if ns.is_multiple_of(1_000_000) { 0 } else { 3 })
}

fn value(value: Option<u64>) -> String {
    value.map_or_else(|| "absent".into(), |value| value.to_string())
}

pub(super) fn list(nodes: &[NodeId]) -> String {
    nodes.iter().map(ToString::to_string).collect::<Vec<_>>().join(", ")
}

fn counted(count: u32, what: &str) -> String {
    match (count, what.ends_with("ch")) {
        (1, _) => format!("1 {what}"),
        (_, true) => format!("{count} {what}es"),
        _ => format!("{count} {what}s"),
    }
}
