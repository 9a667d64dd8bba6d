//! What is most important about the present, as a [`Statement`].

use super::obstacle::{obstacle, replica_on};
use super::wording;
use crate::runtime::Time;
use crate::status::LEARNER_LAG_MAX;
use crate::view::{
    Availability, CaptionView, Fault, IncidentView, NodeStatus, Obstacle, Outage, ShardView,
    Statement, View,
};

/// Adds the headline to the captions of a run, if none of them is newer.
pub fn add_headline(view: &mut View, outages: &[Outage]) {
    let told = view.captions.iter().enumerate().filter_map(|(i, c)| Some((c.told_ns?, i)));
    let newest = told.max();
    let statement = newest_statement(view, outages, newest, None);
    let now = || newest.is_none().then(|| (0, present(view, outages)));
    if let Some((began_ns, statement)) = statement.or_else(now) {
        let headline = caption(began_ns, began_ns, statement, view);
        view.captions.push(headline);
    }
}

/// A statement as a caption. `began_ns` tells it apart from others, and `time_ns` is when it became true.
#[must_use]
pub fn caption(began_ns: u64, time_ns: u64, statement: Statement, view: &View) -> CaptionView {
    let (say, more) = wording::texts(&statement, view);
    CaptionView {
        id: format!("fault-{began_ns}"),
        phase: 0,
        say,
        more,
        call: String::new(),
        tikv: String::new(),
        told_ns: Some(time_ns),
        statement: Some(statement),
    }
}

/// What happened after the newest caption, and when; `None` if the caption is the headline. `newest` is the time of that
/// caption and its position in the view. `script_ended` is when the first script ended.
#[must_use]
pub fn newest_statement(
    view: &View,
    outages: &[Outage],
    newest: Option<(u64, usize)>,
    script_ended: Option<Time>,
) -> Option<(u64, Statement)> {
    let fault = view.incidents.last();
    let is_over = |o: &&Outage| o.to_ns.is_some();
    let failures: Vec<&Outage> = outages.iter().filter(|o| !o.is_handover(view.time_ns)).collect();
    let open = failures.iter().copied().filter(|o| !is_over(o) && o.leader_before.is_some());
    let ended = failures.iter().copied().filter(is_over);
    // Before the first leader there is no outage, unless a fault prevents one.
    let never = failures.iter().copied().find(|o| !is_over(o)).filter(|_| fault.is_some());
    let began_ns = open.map(|o| o.from_ns).max().or(never.map(|o| o.from_ns));
    let ended_ns = ended.filter_map(|o| o.to_ns).max();
    let changed_ns = fault.map(|fault| fault.at_ns.max(fault.ended_ns.unwrap_or(0)));
    let changed_ns = changed_ns.max(view.incidents.iter().filter_map(|i| i.ended_ns).max());
    let at_ns = began_ns.max(ended_ns).max(changed_ns)?;
    let (told_ns, caption) = newest.map_or((0, None), |(ns, i)| (ns, Some(&view.captions[i])));
    let is_story = caption.is_some_and(|caption| caption.phase == 0);
    let is_older = if !is_story {
        // The caption of a phase explains the phase. It says nothing of an outage.
        at_ns < told_ns && began_ns.is_none()
    } else if let Some(ended) = script_ended {
        at_ns <= told_ns.max(ended.as_nanos())
    } else {
        // The author of a script describes its faults, and how they end.
        fault.is_none_or(|fault| fault.at_ns <= told_ns)
    };
    if caption.is_some() && is_older || caption.is_none() && view.scenario.is_some() {
        return None;
    }
    if view.nodes.iter().all(|node| node.status == NodeStatus::Down) {
        return Some((at_ns, Statement::AllDown));
    }
    if began_ns.is_some() {
        return Some((at_ns, not_writable(view)?));
    }
    if let Some(node) = hidden_leader(view) {
        return Some((at_ns, Statement::NoClients { node }));
    }
    if ended_ns.is_some() && ended_ns >= changed_ns {
        return Some((at_ns, was_not_writable(view, &failures)?));
    }
    let latest = |incident: &&IncidentView| incident.at_ns.max(incident.ended_ns.unwrap_or(0));
    let IncidentView { fault, ended_ns, .. } = view.incidents.iter().max_by_key(latest)?;
    let fault = fault.clone();
    let statement = match ended_ns {
        None => Statement::Harmless { fault },
        Some(_) if matches!(fault, Fault::Links { .. }) => {
            Statement::Over { fault: healed_links(view, *ended_ns), is_behind: false }
        }
        Some(_) => Statement::Over { is_behind: is_behind(view, &fault), fault },
    };
    Some((at_ns, statement))
}

/// The links that were healed at `ended_ns`, as one fault.
fn healed_links(view: &View, ended_ns: Option<u64>) -> Fault {
    let healed = view.incidents.iter().filter(|incident| incident.ended_ns == ended_ns);
    let links = healed.filter_map(|incident| match &incident.fault {
        Fault::Links { links } => Some(links.clone()),
        _ => None,
    });
    Fault::Links { links: links.flatten().collect() }
}

/// A node that leads, and that no client can reach.
fn hidden_leader(view: &View) -> Option<u16> {
    let nodes = leaders(view);
    view.nodes.iter().find(|node| node.no_clients && nodes.contains(&node.id)).map(|node| node.id)
}

/// The present state in one sentence, whatever happened before.
#[must_use]
pub fn present(view: &View, outages: &[Outage]) -> Statement {
    if outages.iter().any(|outage| outage.to_ns.is_none())
        && let Some(statement) = not_writable(view)
    {
        return statement;
    }
    let nodes = leaders(view);
    if let Some(node) = hidden_leader(view) {
        return Statement::NoClients { node };
    }
    let is_idle = view.clients.iter().all(|client| client.pending.is_empty())
        && view.shards.iter().all(|shard| shard.ops_per_second == 0);
    if is_idle {
        return Statement::Idle;
    }
    Statement::Leaders { nodes, keys: view.key_space.last - view.key_space.first + 1 }
}

/// The nodes that lead a shard now.
#[must_use]
pub fn leaders(view: &View) -> Vec<u16> {
    let mut nodes: Vec<u16> = view.shards.iter().filter_map(|shard| shard.leader).collect();
    nodes.sort_unstable();
    nodes.dedup();
    nodes
}

/// The keys that cannot be written, and why; those with the same reason together.
fn not_writable(view: &View) -> Option<Statement> {
    let mut groups: Vec<(Obstacle, Vec<(u64, u64)>)> = Vec::new();
    for shard in view.shards.iter().filter(|s| s.availability != Availability::Writable) {
        let Some(why) = obstacle(view, shard) else { continue };
        let keys = (shard.first, shard.last);
        match groups.iter_mut().find(|(other, _)| is_same_reason(other, &why)) {
            Some((_, all)) => all.push(keys),
            None => groups.push((why, vec![keys])),
        }
    }
    let count =
        |keys: &[(u64, u64)]| keys.iter().map(|(first, last)| last - first + 1).sum::<u64>();
    let widest = groups.iter().map(|(_, keys)| count(keys)).max()?;
    let main = groups.iter().position(|(_, keys)| count(keys) == widest)?;
    let (obstacle, keys) = groups.remove(main);
    let others = groups.into_iter().flat_map(|(_, keys)| keys).collect();
    Some(Statement::NotWritable { keys: joined(keys), obstacle, others: joined(others) })
}

/// Whether one sentence fits both.
fn is_same_reason(one: &Obstacle, other: &Obstacle) -> bool {
    match (one, other) {
        // Who campaigns first differs from shard to shard.
        (Obstacle::NoLeader { failed: a, .. }, Obstacle::NoLeader { failed: b, .. }) => a == b,
        _ => one == other,
    }
}

/// What the last outages were like, since the last fault before them.
fn was_not_writable(view: &View, failures: &[&Outage]) -> Option<Statement> {
    let last = failures.iter().max_by_key(|outage| outage.to_ns)?;
    let faults = view.incidents.iter().map(|incident| incident.at_ns);
    let since_ns = faults.filter(|at_ns| *at_ns <= last.from_ns).max().unwrap_or(last.from_ns);
    let recent = failures.iter().filter(|o| o.from_ns >= since_ns);
    let mut recent: Vec<&Outage> = recent.copied().collect();
    recent.sort_by_key(|outage| outage.from_ns);
    // Outages of several keys at the same time are one interruption.
    let (mut times, mut until_ns) = (0, 0);
    for outage in &recent {
        times += u32::from(outage.from_ns > until_ns || times == 0);
        until_ns = until_ns.max(outage.to_ns?);
    }
    let changed = recent.iter().all(|outage| outage.leader_before != outage.leader_after);
    // A node may have lost its leadership since.
    let leads = |node: &u16| view.shards.iter().any(|shard| shard.leader == Some(*node));
    let mut leaders: Vec<u16> = recent.iter().filter_map(|outage| outage.leader_after).collect();
    leaders.retain(leads);
    leaders.sort_unstable();
    leaders.dedup();
    Some(Statement::WasNotWritable {
        keys: joined(recent.iter().map(|outage| (outage.first, outage.last)).collect()),
        times,
        longest_ns: recent.iter().filter_map(|outage| outage.length_ns()).max()?,
        leaders,
        is_new_leader: changed,
        deposed_by: last.deposed_by,
    })
}

/// The ranges in order, with those that touch or overlap as one.
fn joined(mut ranges: Vec<(u64, u64)>) -> Vec<(u64, u64)> {
    ranges.sort_unstable();
    let mut joined: Vec<(u64, u64)> = Vec::new();
    for (first, last) in ranges {
        match joined.last_mut().filter(|before| first <= before.1 + 1) {
            Some(before) => before.1 = before.1.max(last),
            None => joined.push((first, last)),
        }
    }
    joined
}

/// Whether a node still lacks entries that its leaders have committed.
fn is_behind(view: &View, fault: &Fault) -> bool {
    let Some(node) = fault.node() else { return false };
    let lacks = |shard: &ShardView| {
        let leader = shard.leader.and_then(|leader| replica_on(view, shard.id, leader));
        let held = replica_on(view, shard.id, node);
        let is_member = shard.voters.contains(&node) || shard.learners.contains(&node);
        leader.is_some_and(|leader| {
            is_member && held.is_none_or(|r| r.applied + LEARNER_LAG_MAX < leader.committed)
        })
    };
    view.shards.iter().any(lacks)
}
