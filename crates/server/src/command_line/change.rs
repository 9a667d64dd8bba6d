//! The commands that split, merge, move and transfer shards, and wait for the result.

use std::error::Error;
use std::time::Duration;

use clap::{Args, Subcommand};
use shardscope_core::id::{NodeId, ShardId};
use shardscope_core::key::{Descriptor, Key};
use shardscope_core::message::ShardLocation;
use shardscope_core::placement::Layout;
use shardscope_io::println;
use tokio::time::{Instant, sleep, timeout};

use super::ticket::Ticket;
use super::{drain, parse};
use crate::addresses::Addresses;
use crate::admin::{self, AdminRequest, AdminResponse, ClusterStatus, RequestError};
use crate::status::{Health, ShardHealth};

const POLL_INTERVAL: Duration = Duration::from_millis(100);
/// How long `--wait` waits for the shards of a complete change to elect leaders. It then succeeds either way.
const SETTLED_WITHIN: Duration = Duration::from_secs(5);

/// A command that changes a shard.
#[derive(Subcommand)]
pub enum ChangeCommand {
    /// Split the shard that holds a key
    #[command(allow_missing_positional = true)]
    Split {
        /// Split only if this shard holds the key
        #[arg(value_parser = parse::shard)]
        shard: Option<ShardId>,
        /// The first key of the new shard
        #[arg(value_parser = parse::integer)]
        key: u64,
        /// Whether to wait.
        #[command(flatten)]
        wait: Wait,
    },
    /// Merge two neighbours: the one with the smaller keys absorbs the other, on its own nodes
    Merge {
        /// A shard's name in `status`: `a` or `shard_a`
        #[arg(value_parser = parse::shard)]
        shard: ShardId,
        /// Its neighbour
        #[arg(value_parser = parse::shard)]
        neighbour: ShardId,
        /// Whether to wait.
        #[command(flatten)]
        wait: Wait,
    },
    /// Move a shard to other nodes while it serves requests
    Move {
        /// The shard's name in `status`: `b` or `shard_b`
        #[arg(value_parser = parse::shard)]
        shard: ShardId,
        /// The nodes that get a replica with a vote: `3,4,5`
        ///
        /// Nodes that you name neither here nor in --learners lose their replica.
        #[arg(required = true, value_delimiter = ',', value_parser = parse::node)]
        nodes: Vec<NodeId>,
        /// The nodes that get a replica without a vote: `1,2`
        #[arg(long, value_name = "NODES", value_delimiter = ',', value_parser = parse::node)]
        learners: Vec<NodeId>,
        /// Allow so few voters that the shard survives fewer failures than now
        #[arg(long)]
        fewer_voters: bool,
        /// Whether to wait.
        #[command(flatten)]
        wait: Wait,
    },
    /// Make another node the leader of a shard
    Transfer {
        /// The shard's name in `status`: `b` or `shard_b`
        #[arg(value_parser = parse::shard)]
        shard: ShardId,
        /// The new leader, one of the shard's nodes
        #[arg(value_parser = parse::node)]
        node: NodeId,
        /// Whether to wait.
        #[command(flatten)]
        wait: Wait,
    },
    /// Take a node out of service: move its leaderships and replicas to other nodes
    ///
    /// Once it is drained, the node can be switched off for good. A restart needs no drain: SIGTERM is enough.
    Drain {
        /// The node, as `1` or `n1`
        #[arg(value_parser = parse::node)]
        node: NodeId,
        /// Whether to wait.
        #[command(flatten)]
        wait: Wait,
    },
    /// Let a drained node get leaderships and replicas again
    Undrain {
        /// The node, as `1` or `n1`
        #[arg(value_parser = parse::node)]
        node: NodeId,
    },
}

/// Whether a command waits for its result.
#[derive(Args, Clone, Copy)]
pub struct Wait {
    /// Wait for the result, for at most this many seconds (120 if left out); fail unless the change is complete
    #[arg(long, value_name = "SECONDS", num_args = 0..=1, require_equals = true, default_missing_value = "120")]
    wait: Option<u32>,
}

impl ChangeCommand {
    pub(super) async fn run(self, addresses: &Addresses) -> Result<(), Box<dyn Error>> {
        let (request, wait) = match self {
            Self::Split { shard, key, wait } => {
                if let Some(named) = shard
                    && let Some(holder) = holder_of(&list(addresses).await?, Key(key))
                    && holder != named
                {
                    return Err(format!("key {key} is in {holder}, not in {named}").into());
                }
                (AdminRequest::Split { key: Key(key) }, wait)
            }
            Self::Merge { shard, neighbour: with, wait } => {
                (AdminRequest::Merge { shard, with }, wait)
            }
            Self::Move {
                shard,
                nodes: voters,
                learners,
                fewer_voters: allows_fewer_voters,
                wait,
            } => (AdminRequest::Move { shard, voters, learners, allows_fewer_voters }, wait),
            Self::Drain { node, wait } => return drain::drain(addresses, node, wait.wait).await,
            Self::Undrain { node } => return drain::undrain(addresses, node).await,
            Self::Transfer { shard, node, wait } => (AdminRequest::Transfer { shard, node }, wait),
        };
        run(addresses, request, wait).await
    }
}

async fn run(
    addresses: &Addresses,
    request: AdminRequest,
    Wait { wait }: Wait,
) -> Result<(), Box<dyn Error>> {
    let before = list(addresses).await?;
    let (ticket, child) = Ticket::submit(addresses, request.clone()).await?;
    match (wait, &request, child) {
        (Some(seconds), ..) => {
            println!("{}", wait_for(addresses, &request, ticket, &before, seconds).await?);
        }
        (_, _, Some(child)) => {
            println!("started to split off {child}: run `status` to see the result");
        }
        (_, AdminRequest::Merge { shard, with }, _) => {
            println!("started to merge {shard} and {with}: run `status` to see the result");
        }
        _ => println!("started: run `status` to see the result"),
    }
    Ok(())
}

async fn list(addresses: &Addresses) -> Result<ClusterStatus, RequestError> {
    match admin::request(addresses, AdminRequest::Status).await? {
        AdminResponse::Status(status) => Ok(status),
        _ => Err(RequestError::NoAnswer(addresses.placement.clone())),
    }
}

fn find(status: &ClusterStatus, shard: ShardId) -> Option<&ShardLocation> {
    status.shards.iter().find(|it| it.descriptor.shard == shard)
}

fn holder_of(status: &ClusterStatus, key: Key) -> Option<ShardId> {
    status
        .shards
        .iter()
        .map(|it| &it.descriptor)
        .find(|it| it.range.contains(key))
        .map(|it| it.shard)
}

/// The left and the right shard of a merge.
fn in_order(status: &ClusterStatus, one: ShardId, other: ShardId) -> Option<[&Descriptor; 2]> {
    let mut both = [&find(status, one)?.descriptor, &find(status, other)?.descriptor];
    both.sort_by_key(|shard| shard.range);
    Some(both)
}

/// Returns the sentence that says what was done, or why not.
async fn wait_for(
    addresses: &Addresses,
    request: &AdminRequest,
    ticket: Ticket,
    before: &ClusterStatus,
    seconds: u32,
) -> Result<String, String> {
    let shard = match *request {
        AdminRequest::Split { key } => holder_of(before, key),
        AdminRequest::Merge { shard, with } => {
            in_order(before, shard, with).map(|[left, _]| left.shard)
        }
        AdminRequest::Move { shard, .. } | AdminRequest::Transfer { shard, .. } => Some(shard),
        _ => None,
    };
    let shard = shard.unwrap_or_default();
    let started = Instant::now();
    loop {
        let state = match ticket.look(addresses).await {
            Ok((status, result)) => {
                if Ticket::is_done(result.as_ref())? {
                    let visible = result_of(request, &status);
                    let left =
                        Duration::from_secs(seconds.into()).saturating_sub(started.elapsed());
                    _ = timeout(left.min(SETTLED_WITHIN), settle(addresses, request, shard)).await;
                    return Ok(
                        visible.unwrap_or_else(|| format!("done, but {shard} has changed again"))
                    );
                }
                Some(status.note)
                    .filter(|it| !it.is_empty())
                    .unwrap_or_else(|| "it has not shown any effect".into())
            }
            Err(error @ RequestError::Refused(..)) => {
                return Err(format!("the change has started, but waiting failed: {error}"));
            }
            Err(_) => "placement does not respond".into(),
        };
        if started.elapsed().as_secs() >= seconds.into() {
            return Err(format!(
                "the change is not complete after {seconds} s, and may still happen: {state}"
            ));
        }
        sleep(POLL_INTERVAL).await;
    }
}

/// Waits until the changed shards are writable, and their replicas on running nodes are healthy. Placement reports a
/// change as done earlier, as soon as one replica has applied it.
async fn settle(addresses: &Addresses, request: &AdminRequest, shard: ShardId) {
    // Until then, placement would refuse the next split or merge.
    while !matches!(request, AdminRequest::Transfer { .. })
        && let Ok(AdminResponse::Progress { is_changing: true }) =
            admin::request(addresses, AdminRequest::Progress { shard }).await
    {
        sleep(POLL_INTERVAL).await;
    }
    let is_changed = |it: &&ShardHealth| {
        it.descriptor.shard == shard
            || matches!(*request, AdminRequest::Split { key } if it.descriptor.range.start == key)
    };
    while let Ok(health) = Health::read_once(addresses).await
        && !health.shards.iter().filter(is_changed).all(|it| it.is_settled(&health.not_responding))
    {
        sleep(POLL_INTERVAL).await;
    }
}

/// The sentence about a change that is complete.
fn result_of(request: &AdminRequest, status: &ClusterStatus) -> Option<String> {
    let holds = |it: &Descriptor| {
        format!("{} holds keys {} to {}", it.shard, it.range.start, it.range.last())
    };
    match *request {
        AdminRequest::Split { key } => status
            .shards
            .iter()
            .map(|it| &it.descriptor)
            .find(|it| it.range.start == key)
            .map(holds),
        AdminRequest::Merge { shard, with } => {
            find(status, shard).xor(find(status, with)).map(|it| holds(&it.descriptor))
        }
        AdminRequest::Move { shard, ref voters, ref learners, .. } => {
            let now = Layout::of(&find(status, shard)?.descriptor);
            let is_same = |one: &[NodeId], other: &[NodeId]| {
                one.len() == other.len() && one.iter().all(|it| other.contains(it))
            };
            let names: Vec<_> = voters.iter().chain(learners).map(ToString::to_string).collect();
            (is_same(voters, &now.voters) && is_same(learners, &now.learners))
                .then(|| format!("{shard} is on {}", names.join(" ")))
        }
        AdminRequest::Transfer { shard, node } => {
            (find(status, shard)?.leader == Some(node)).then(|| format!("{node} leads {shard}"))
        }
        _ => None,
    }
}
