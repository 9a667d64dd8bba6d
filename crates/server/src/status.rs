//! The health of a cluster, from what its processes say about themselves. Placement's own view can be seconds old.

mod processes;
mod shard;

use std::collections::BTreeMap;
use std::error::Error;
use std::time::Duration;

use futures::future::join_all;
use shardscope_core::id::{NodeId, ShardId};
use shardscope_core::key::{Descriptor, KeyRange};
use shardscope_core::node::status::shards as newest_shards;
use shardscope_core::placement::{DrainProgress, NodeState, RequestRecord};
use shardscope_core::traffic::Endpoint;
use tokio::time::{sleep, timeout};

use crate::addresses::{Addresses, HostPort};
use crate::admin::{self, AdminRequest, AdminResponse, ClusterStatus, RequestError};
use crate::create::ALL_KEYS;
use crate::frame::Frame;
use crate::frame::identity::Identity;
use crate::frame::inspection::Inspection;
use crate::secret::Secret;
use crate::wire::{CloseReason, Connection};
use processes::Inspections;
pub(crate) use shard::ShardHealth;

/// A process that takes longer to answer counts as not responding.
const ANSWER_WITHIN: Duration = Duration::from_secs(2);
/// Under load, every follower lacks the newest entries. It has caught up if it gets them within this time.
const CATCH_UP_WITHIN: Duration = Duration::from_millis(500);

pub(crate) struct Health {
    pub(crate) identity: Identity,
    pub(crate) shards: Vec<ShardHealth>,
    pub(crate) keys_without_shard: Vec<KeyRange>,
    pub(crate) not_responding: Vec<NodeId>,
    /// Placement's view of the nodes; empty if it does not answer.
    pub(crate) states: Vec<(NodeId, NodeState)>,
    pub(crate) drains: Vec<DrainProgress>,
    /// The open commands and the recent results.
    pub(crate) commands: Vec<RequestRecord>,
    /// What placement is doing or waiting for; empty if it is idle.
    pub(crate) note: String,
    /// Everything that is wrong, as sentences. A spare node that does not respond is no problem.
    pub(crate) problems: Vec<String>,
    /// What to do if the cluster cannot recover by itself.
    pub(crate) advice: Option<&'static str>,
}

/// What a node has answered.
#[allow(clippy::large_enum_variant, reason = "nearly every answer is a report")]
enum Answer {
    Report(Inspection),
    /// It belongs to another cluster.
    Stranger,
}

type Answers = BTreeMap<NodeId, Answer>;

impl Health {
    /// Asks all processes.
    ///
    /// # Errors
    /// If placement refuses the connection, no process answers, or the addresses are not those of the cluster.
    pub(crate) async fn read(addresses: &Addresses) -> Result<Self, Box<dyn Error>> {
        let first = Self::read_once(addresses).await?;
        if first.shards.iter().all(|shard| shard.voters_behind(shard.last_log).next().is_none()) {
            return Ok(first);
        }
        let goals: BTreeMap<_, _> =
            first.shards.iter().map(|it| (it.descriptor.shard, it.last_log)).collect();
        sleep(CATCH_UP_WITHIN).await;
        let mut second = Self::read_once(addresses).await?;
        for shard in &second.shards {
            // A shard that had no leader has no goal yet.
            let goal = goals.get(&shard.descriptor.shard).filter(|goal| **goal > 0);
            second.problems.extend(shard.voters_behind(*goal.unwrap_or(&shard.last_log)));
        }
        Ok(second)
    }

    /// Like [`read`](Self::read), but does not wait to see whether voters catch up.
    pub(crate) async fn read_once(addresses: &Addresses) -> Result<Self, Box<dyn Error>> {
        let ask = async |(process, address)| {
            Some((process, timeout(ANSWER_WITHIN, inspect(address, &addresses.secret)).await.ok()?))
        };
        let status = admin::request(addresses, AdminRequest::Status);
        let listing = match timeout(ANSWER_WITHIN, status).await {
            Ok(Ok(AdminResponse::Status(status))) => Ok(status),
            Ok(Err(error @ RequestError::Refused(..))) => return Err(error.into()),
            Ok(Err(error)) => Err(error),
            _ => Err(RequestError::Unreachable(
                addresses.placement.clone(),
                std::io::Error::from(std::io::ErrorKind::TimedOut).into(),
            )),
        };
        let (mut all, mut refusals) = (Inspections::new(), Vec::new());
        for (expected, answer) in join_all(addresses.all().map(ask)).await.into_iter().flatten() {
            let (found, inspection) = match answer {
                Ok(answer) => answer,
                Err(reason) => {
                    refusals.extend(reason.is_permanent().then(|| format!("{expected}: {reason}")));
                    continue;
                }
            };
            all.insert(expected, inspection);
            if found != expected {
                return Err(format!(
                    "{found} answers at the address of {expected}: check the order of --peers"
                )
                .into());
            }
        }
        let has_placement = listing.is_ok();
        let mut health = match listing {
            Err(error) if all.is_empty() => return Err(error.into()),
            listing => Self::of(listing.ok(), all, addresses.node_count()),
        };
        health.problems.append(&mut refusals);
        if has_placement {
            health.add_nodes(addresses).await;
        }
        let members = health.shards.iter().flat_map(|shard| &shard.descriptor.members);
        match members.map(|member| member.node).max().filter(|node| addresses.node(*node).is_none())
        {
            Some(node) => {
                Err(format!("--peers has no address for {node}, which has replicas").into())
            }
            None => Ok(health),
        }
    }

    async fn add_nodes(&mut self, addresses: &Addresses) {
        let answer = timeout(ANSWER_WITHIN, admin::request(addresses, AdminRequest::Nodes)).await;
        if let Ok(Ok(AdminResponse::Nodes { states, drains })) = answer {
            self.not_responding
                .retain(|node| !drains.iter().any(|it| it.node == *node && it.is_complete));
            (self.states, self.drains) = (states, drains);
        }
    }

    fn of(listing: Option<ClusterStatus>, mut all: Inspections, nodes: u16) -> Self {
        let claimed = || all.values().map(|it| it.identity).filter(|it| *it != Identity::Empty);
        // In a tie, the last one wins, which is placement.
        let identity = claimed()
            .max_by_key(|one| claimed().filter(|other| other == one).count())
            .unwrap_or_default();
        let placement = all.get(&Endpoint::Placement);
        let is_placement_ready = placement.is_none_or(|it| it.obstacle.is_none());
        let (mut answers, mut problems) = (Answers::new(), Vec::new());
        all.retain(|process, it| {
            let is_member = !it.identity.conflicts_with(identity);
            problems.extend(match is_member {
                true => it.obstacle.clone(),
                false => Some(format!(
                    "{process} has the data of {}, but this is {identity}",
                    it.identity
                )),
            });
            if let Endpoint::Node(node) = *process {
                let answer = if is_member { Answer::Report(it.clone()) } else { Answer::Stranger };
                answers.insert(node, answer);
            }
            is_member
        });
        problems.extend(processes::problems(&all));
        let targets = all.get(&Endpoint::Placement).map(|it| &it.wanted_voters);
        // Without its targets, only an idle placement shows that no voter is missing.
        if targets.is_none() && listing.as_ref().is_some_and(|it| !it.note.is_empty()) {
            problems.push("placement is not idle, so shards may lack voters".into());
        }
        let wanted: BTreeMap<_, _> = targets.into_iter().flatten().copied().collect();
        let ClusterStatus { shards: listed, silent_nodes, note, requests } = listing
            .unwrap_or_else(|| {
                problems.push("placement does not respond, so no new client can write".into());
                ClusterStatus { note: "not responding".into(), ..ClusterStatus::default() }
            });
        let applied =
            reports(&answers).flat_map(|it| &it.replicas).filter_map(|it| it.descriptor.clone());
        let judge = |descriptor| ShardHealth::of(descriptor, &answers);
        let known = newest_shards(applied.chain(listed.iter().map(|it| it.descriptor.clone())));
        let shards: Vec<_> = known.into_iter().map(judge).collect();
        let keys_without_shard = gaps(shards.iter().map(|shard| shard.descriptor.range));
        for gap in &keys_without_shard {
            problems.push(format!("keys {} to {} belong to no known shard", gap.start, gap.last()));
        }
        add_shard_problems(&mut problems, &shards, &wanted);
        problems.extend(unlisted_old_copies(&answers, &shards));
        let has_dead_keys =
            !keys_without_shard.is_empty() || shards.iter().any(|it| !it.has_majority);
        let is_silent = |node: &NodeId| {
            let is_halted = all.get(&Endpoint::Node(*node)).is_some_and(|it| it.greeting.is_halted);
            !answers.contains_key(node)
                || is_placement_ready && !is_halted && silent_nodes.contains(node)
        };
        let not_responding: Vec<_> = (1..=nodes).map(NodeId).filter(is_silent).collect();
        let is_member = |node| shards.iter().any(|it| it.descriptor.member_on(node).is_some());
        let unheard =
            not_responding.iter().filter(|it| answers.contains_key(it) && is_member(**it));
        problems.extend(unheard.map(|node| format!("placement does not hear from {node}")));
        let (states, drains) = Default::default();
        Self {
            identity,
            shards,
            states,
            drains,
            commands: requests,
            keys_without_shard,
            not_responding,
            note,
            problems,
            advice: processes::advice(&all, has_dead_keys),
        }
    }
}

/// A sentence for each node with old replicas, if none of them is a member of a known shard.
fn unlisted_old_copies(answers: &Answers, shards: &[ShardHealth]) -> Vec<String> {
    let describe = |(node, answer): (&NodeId, &Answer)| {
        let Answer::Report(Inspection { distrusted_by: Some(witness), damaged, .. }) = answer
        else {
            return None;
        };
        let mut members = shards.iter().flat_map(|shard| &shard.descriptor.members);
        (!members.any(|member| damaged.contains(&member.replica))).then(|| {
            format!("{node} has only an old copy of some shards: {witness} has seen a later state")
        })
    };
    answers.iter().filter_map(describe).collect()
}

/// Adds the problems of shards and replicas.
fn add_shard_problems(
    problems: &mut Vec<String>,
    shards: &[ShardHealth],
    wanted_voters: &BTreeMap<ShardId, usize>,
) {
    let writable = shards.iter().filter(|shard| shard.obstacle.is_none());
    problems.extend(overlaps(writable.map(|shard| &shard.descriptor)));
    for shard in shards {
        problems.extend(
            shard.problems(wanted_voters.get(&shard.descriptor.shard).copied().unwrap_or(0)),
        );
    }
    for fault in shards.iter().flat_map(|shard| shard.faults.iter().flatten()) {
        if !problems.contains(fault) {
            problems.push(fault.clone());
        }
    }
}

fn reports(answers: &Answers) -> impl Iterator<Item = &Inspection> {
    answers
        .values()
        .filter_map(|answer| if let Answer::Report(it) = answer { Some(it) } else { None })
}

/// The keys outside of these ranges, which are sorted.
pub(crate) fn gaps(ranges: impl Iterator<Item = KeyRange>) -> Vec<KeyRange> {
    let (mut gaps, mut start) = (Vec::new(), ALL_KEYS.start);
    for range in ranges.chain([KeyRange { start: ALL_KEYS.end, ..ALL_KEYS }]) {
        if start < range.start {
            gaps.push(KeyRange { start, end: range.start });
        }
        start = start.max(range.end);
    }
    gaps
}

/// A sentence for each shard that shares keys with an earlier one. They must be ordered by their first keys.
fn overlaps<'a>(shards: impl Iterator<Item = &'a Descriptor>) -> Vec<String> {
    let (mut found, mut widest) = (Vec::new(), None::<&Descriptor>);
    for next in shards {
        if let Some(Descriptor { shard, .. }) = widest.filter(|it| it.range.overlaps(&next.range)) {
            found.push(format!(
                "{shard} and {} both serve key {}: make a new cluster from a backup",
                next.shard, next.range.start
            ));
        }
        widest = widest.filter(|it| it.range.end >= next.range.end).or(Some(next));
    }
    found
}

/// Asks a process who it is, and what state it is in.
async fn inspect(
    address: &HostPort,
    secret: &Secret,
) -> Result<(Endpoint, Inspection), CloseReason> {
    let mut connection = Connection::connect(address, secret).await?;
    connection.send(&Frame::Inspect).await?;
    match connection.receive().await? {
        Frame::Inspection(process, inspection) => Ok((process, *inspection)),
        _ => Err(CloseReason::UnexpectedFrame),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_member_that_only_placement_does_not_hear_is_a_problem() {
        use shardscope_core::id::ReplicaId;
        use shardscope_core::key::Member;
        use shardscope_core::message::ShardLocation;

        let members = vec![Member { replica: ReplicaId(1), node: NodeId(1), voter: true }];
        let (range, epoch) = (KeyRange::inclusive(1, 9), Default::default());
        let descriptor = Descriptor { shard: ShardId(0), range, epoch, members, joint: false };
        let shards = vec![ShardLocation { descriptor, leader: None }];
        let silent_nodes = vec![NodeId(1), NodeId(2)];
        let listing = ClusterStatus { shards, silent_nodes, ..ClusterStatus::default() };
        let all = [1, 2].map(|node| (Endpoint::Node(NodeId(node)), Default::default()));
        let mut problems = Health::of(Some(listing), all.into(), 2).problems;
        problems.retain(|it| it.starts_with("placement does not hear"));
        assert_eq!(problems, ["placement does not hear from n1"]);
    }

    #[test]
    fn shards_that_serve_the_same_keys_are_named() {
        let shards =
            [(1, 0, 99), (2, 10, 19), (3, 20, 120), (4, 121, 130)].map(|(id, first, last)| {
                let (range, epoch, members) =
                    (KeyRange::inclusive(first, last), Default::default(), Vec::new());
                Descriptor { shard: ShardId(id), range, epoch, members, joint: false }
            });
        let found = overlaps(shards.iter());
        let found: Vec<_> = found.iter().filter_map(|text| text.split(':').next()).collect();
        assert_eq!(
            found,
            ["shard_a and shard_b both serve key 10", "shard_a and shard_c both serve key 20"]
        );
    }
}
