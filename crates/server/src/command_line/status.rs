//! Prints the health of a cluster.

use std::process::ExitCode;
use std::time::{Duration, Instant};

use clap::Args;
use serde_json::{Value, json};
use shardscope_core::id::NodeId;
use shardscope_core::key::{Descriptor, KeyRange, Member};
use shardscope_core::placement::{NodeState, OperatorRequest, RequestRecord, RequestResult};
use shardscope_io::{eprintln, println};

use super::CommandResult;
use crate::addresses::Addresses;
use crate::admin::RequestError;
use crate::frame::identity::Identity;
use crate::status::{Health, ShardHealth};

const POLL_INTERVAL: Duration = Duration::from_millis(250);
/// While it waits, the command names one problem at this interval.
const REPORT_INTERVAL: Duration = Duration::from_secs(5);

/// How many commands the text lists.
const COMMANDS_SHOWN: usize = 5;

/// The arguments of `status`.
#[derive(Args)]
pub struct StatusArgs {
    /// Print JSON
    #[arg(long)]
    json: bool,
    /// Wait until nothing is wrong, for at most this many seconds (120 if left out)
    #[arg(long, value_name = "SECONDS", num_args = 0..=1, default_missing_value = "120")]
    wait: Option<u32>,
}

impl StatusArgs {
    pub(super) async fn run(self, addresses: &Addresses) -> CommandResult {
        let (started, mut reported) = (Instant::now(), Instant::now());
        let health = loop {
            let health = Health::read(addresses).await;
            let awaited = match &health {
                Ok(health) => health.problems.first().cloned(),
                // Other errors are mistakes in the arguments.
                Err(error) => matches!(
                    error.downcast_ref(),
                    Some(RequestError::Unreachable(..) | RequestError::NoAnswer(_))
                )
                .then(|| error.to_string()),
            };
            let has_time = started.elapsed().as_secs() < self.wait.unwrap_or(0).into();
            let Some(awaited) = awaited.filter(|_| has_time) else { break health? };
            if reported.elapsed() >= REPORT_INTERVAL {
                eprintln!("waiting: {awaited}");
                reported = Instant::now();
            }
            tokio::time::sleep(POLL_INTERVAL).await;
        };
        if self.json {
            println!("{:#}", to_json(&health));
        } else {
            print(&health);
        }
        Ok(if health.problems.is_empty() { ExitCode::SUCCESS } else { ExitCode::FAILURE })
    }
}

/// The status for scripts. Its names are stable.
fn to_json(health: &Health) -> Value {
    let shard = |health: &ShardHealth| {
        let Descriptor { shard, range, members, .. } = &health.descriptor;
        let nodes = |voter| -> Vec<u16> {
            members.iter().filter(|m| m.voter == voter).map(|m| m.node.0).collect()
        };
        let replica = |(at, member): (usize, &Member)| json!({ "node": member.node.0, "lag": health.lags[at], "problem": health.faults[at] });
        json!({
            "shard": shard.to_string(),
            "leader": health.leader.map(|node| node.0),
            "firstKey": range.start.0,
            "lastKey": range.last().0,
            "keys": health.keys,
            "voters": nodes(true),
            "learners": nodes(false),
            "writable": health.obstacle.is_none(),
            "whyNotWritable": health.obstacle,
            "replicas": members.iter().enumerate().map(replica).collect::<Vec<_>>(),
        })
    };
    let keys = |range: &KeyRange| json!({ "firstKey": range.start.0, "lastKey": range.last().0 });
    let node = |(node, state): &(NodeId, NodeState)| {
        let drain = health.drains.iter().find(|it| it.node == *node);
        json!({ "node": node.0, "state": state, "inService": drain.is_none(), "drained": drain.is_some_and(|it| it.is_complete) })
    };
    let command = |RequestRecord { request, result, .. }: &RequestRecord| {
        let (result, reason) = result.as_ref().map(RequestResult::words).unzip();
        json!({ "command": as_typed(request), "result": result, "reason": reason })
    };
    let id = if let Identity::Cluster { id, .. } = health.identity {
        Some(format!("{id:016x}"))
    } else {
        None
    };
    json!({
        "cluster": id,
        "shards": health.shards.iter().map(shard).collect::<Vec<_>>(),
        "keysWithoutShard": health.keys_without_shard.iter().map(keys).collect::<Vec<_>>(),
        "notResponding": health.not_responding.iter().map(|node| node.0).collect::<Vec<_>>(),
        "nodes": health.states.iter().map(node).collect::<Vec<_>>(),
        "placement": health.note,
        "commands": health.commands.iter().map(command).collect::<Vec<_>>(),
        "problems": health.problems,
        "advice": health.advice,
    })
}

fn print(health: &Health) {
    let header = ["shard", "leader", "nodes", "keys", "writable", "lag"].map(String::from);
    let rows: Vec<_> = [header].into_iter().chain(health.shards.iter().map(row)).collect();
    let [nodes_width, keys_width] =
        [2, 3].map(|column| rows.iter().map(|row| row[column].len() + 2).max().unwrap_or(0));
    for [name, leader, nodes, keys, writable, lag] in &rows {
        println!(
            "{name:<10} {leader:<8} {nodes:<nodes_width$} {keys:<keys_width$} {writable:<10} {lag}"
        );
    }
    if !health.not_responding.is_empty() {
        println!(
            "not responding: {}",
            spaced(health.not_responding.iter().map(ToString::to_string))
        );
    }
    for (node, state) in &health.states {
        match health.drains.iter().find(|it| it.node == *node && it.is_complete) {
            Some(drained) => println!("{drained}"),
            // Other lines say that.
            None if matches!(state, NodeState::Healthy | NodeState::Draining | NodeState::Down) => {
            }
            None => println!("placement avoids {node}, which {state}"),
        }
    }
    let newest = health.commands.iter().skip(health.commands.len().saturating_sub(COMMANDS_SHOWN));
    for RequestRecord { request, result, .. } in newest {
        println!("command `{}`: {}", as_typed(request), RequestResult::describe(result.as_ref()));
    }
    println!("placement: {}", if health.note.is_empty() { "idle" } else { &health.note });
    for problem in &health.problems {
        println!("problem: {problem}");
    }
    if let Some(advice) = health.advice {
        println!("{advice}");
    }
}

/// The command line that makes this request.
fn as_typed(request: &OperatorRequest) -> String {
    let list =
        |nodes: &[NodeId]| nodes.iter().map(ToString::to_string).collect::<Vec<_>>().join(",");
    match request {
        OperatorRequest::Split(shard, key) => format!("split {shard} {key}"),
        OperatorRequest::Move(shard, to) if to.learners.is_empty() => {
            format!("move {shard} {}", list(&to.voters))
        }
        OperatorRequest::Move(shard, to) => {
            format!("move {shard} {} --learners {}", list(&to.voters), list(&to.learners))
        }
        OperatorRequest::Merge([one, other], _) => format!("merge {one} {other}"),
        OperatorRequest::Transfer(shard, node) => format!("transfer {shard} {node}"),
        OperatorRequest::Drain(node) => format!("drain {node}"),
        OperatorRequest::Undrain(node) => format!("undrain {node}"),
    }
}

fn row(health: &ShardHealth) -> [String; 6] {
    let Descriptor { shard, range, members, .. } = &health.descriptor;
    let member = |m: &Member| format!("{}{}", m.node, if m.voter { "" } else { " (learner)" });
    [
        shard.to_string(),
        or_unknown(health.leader),
        spaced(members.iter().map(member)),
        format!("{} to {}", range.start, range.last()),
        if health.obstacle.is_none() { "yes" } else { "no" }.into(),
        spaced(health.lags.iter().copied().map(or_unknown)),
    ]
}

fn or_unknown(value: Option<impl ToString>) -> String {
    value.map_or_else(|| "?".into(), |value| value.to_string())
}

fn spaced(words: impl Iterator<Item = String>) -> String {
    words.collect::<Vec<_>>().join(" ")
}
