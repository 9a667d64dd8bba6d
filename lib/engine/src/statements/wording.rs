//! Puts statements into words. Each becomes a headline and a sentence with details; `**…**` marks important words.
//!
//! An application without key ranges is either entirely writable or not at all, so its sentences name no keys.

use super::circumstances::{Circumstances, Writes};
use crate::time_text::{clock, span};
use crate::view::{Fault, Handover, Interruption, MissingVoter, Obstacle, Statement, Trouble};
use crate::words::list;

/// More ranges than this are counted, not listed.
const RANGES_MAX: usize = 2;
/// More faults than this are not listed.
const FAULTS_MAX: usize = 3;
const MAJORITY: &str = "A write needs a majority of the replicas, not all of them.";
const LEASE: &str = "In OpenRaft, the followers wait for the old leader's lease to expire, and then hold an election.";
pub(super) const UNCONFIRMED: &str = "It may be overloaded or newly elected, its links or disks may be too slow, or clients may not reach it.";
pub(super) const FROZEN: &str = "Reads and writes wait until the merge is complete or cancelled, which needs a working leader of the left shard.";
pub(crate) const BEGAN_IN_MERGE: &str = "That began during a merge. Until a merge is decided, even a healthy leader may have to refuse writes.";
const ONLY_WAITING: &str = "The first figure counts only the time in which a write was waiting. The second counts all the time in which no leader could have taken one.";
const NOTHING_LOST: &str = "No acknowledged write is lost: each one is on more than one disk.";

fn load_text(leaders: &[u16], keys: u64, facts: &Circumstances) -> String {
    match (leaders, facts.busiest) {
        ([node], _) if facts.shards > 1 => {
            format!("**n{node}** leads every shard, so all clients wait in **one queue**.")
        }
        ([_, _, ..], Some(node)) => format!(
            "{} nodes lead shards, but **n{node}** does nearly all the work.",
            leaders.len()
        ),
        _ => leaders_text(leaders, keys),
    }
}

/// Who leads, in a sentence.
#[must_use]
pub fn leaders_text(leaders: &[u16], keys: u64) -> String {
    let names: Vec<String> = leaders.iter().map(|node| format!("**n{node}**")).collect();
    match &names[..] {
        [] => "**No node** leads.".into(),
        [name] => {
            format!("{name} serves all {keys} keys, so every client waits in **one queue**.")
        }
        [names @ .., last] if names.len() < 3 => {
            format!("{} and {last} **share** the load now.", names.join(", "))
        }
        _ => format!("**{} nodes** share the load now.", names.len()),
    }
}

/// The headline and the details of a statement.
pub(super) fn words(statement: &Statement, facts: &Circumstances) -> (String, String) {
    let writes = writes(facts);
    let (say, more) = match statement {
        Statement::AllDown => {
            let effect = if facts.has_keys { "no key can be written" } else { "no client can write" };
            let more = match facts.emptied[..] {
                [] => "Every acknowledged write is still on their disks. Restart them to recover.",
                _ => "Some of them have lost their disks.",
            };
            return (format!("**Every node** is down: {effect}."), more.into());
        }
        Statement::NotWritable { keys, obstacle, others } => {
            let (mut say, more) = not_writable(keys, obstacle, facts);
            if !others.is_empty() {
                say += &format!(" {} cannot be written either.", keys_text(others));
            }
            return (say, more);
        }
        Statement::NoClients { node } => (
            format!("Clients cannot reach **n{node}**, which leads."),
            {
                let also = if facts.writes == Writes::Succeed { " Some writes still succeed." } else { "" };
                format!("Raft does not notice this, so it causes no election.{also}")
            },
        ),
        Statement::WasNotWritable { keys, times, longest_ns, leaders, is_new_leader, deposed_by } => {
            let names: Vec<String> = leaders.iter().map(|node| format!("**n{node}**")).collect();
            let then = match *is_new_leader && !names.is_empty() {
                true => format!("; then {} took over", list(&names, "and")),
                false => String::new(),
            };
            let more = match deposed_by {
                Some(node) => format!(
                    "n{node} had started an election in a higher term, which forced the leader to step down."
                ),
                None if matches!(facts.writes, Writes::Slow(_)) => writes,
                None if facts.began_in_merge => BEGAN_IN_MERGE.into(),
                None if facts.is_everything_kept => NOTHING_LOST.into(),
                None => writes,
            };
            let say = format!("{} **{}**{then}.", past(keys, *times, facts), span(*longest_ns));
            match facts.longer_inferred {
                Some(longer) => (format!("{say} {}", unavailable(&longer, facts)), ONLY_WAITING.into()),
                None => (say, more),
            }
        }
        Statement::Harmless { fault } => harmless(fault, facts),
        Statement::Over { fault, is_behind } => (over(fault, *is_behind), writes),
        Statement::Idle if facts.writes == Writes::Unknown => {
            ("**Nothing** was written in the last second.".into(), writes)
        }
        Statement::Idle => (
            "**No client** has sent a request in the last second.".into(),
            "Every shard has a leader.".into(),
        ),
        Statement::Leaders { nodes, .. } if !facts.has_keys => (
            nodes.first().map_or("**No node** leads.".into(), |n| format!("**n{n}** leads.")),
            "Every request goes through the leader. After a crash, the others elect a new one.".into(),
        ),
        Statement::Leaders { nodes, keys } => (
            load_text(nodes, *keys, facts),
            "A shard has one leader, and every request for its keys goes through it. After a crash, \
             the others elect a new one."
                .into(),
        ),
    };
    let absent = [(&facts.down, Trouble::Down), (&facts.paused, Trouble::Paused)];
    let absent = absent.into_iter().filter(|(nodes, _)| !nodes.is_empty());
    let absent = absent.map(|(nodes, trouble)| format!(" {}.", troubled(nodes, trouble, false)));
    (say, more + &absent.collect::<String>())
}

/// The words that precede the duration of past interruptions.
fn past(keys: &[(u64, u64)], times: u32, facts: &Circumstances) -> String {
    let keys = keys_text(keys);
    let length = if times > 1 || !facts.is_one_range { "for up to" } else { "for" };
    match (facts.is_measured, facts.has_keys) {
        // The count leaves out the outages before an earlier fault.
        (true, has_keys) if times > 1 => {
            let (who, have) = if has_keys {
                (keys.to_ascii_lowercase(), "have")
            } else {
                ("the group".into(), "has")
            };
            let count = if facts.is_one_range { number(times as usize) } else { "several".into() };
            let longest = if times == 2 && facts.is_one_range { "longer" } else { "longest" };
            let since = clock(facts.recent_since_ns);
            format!(
                "Since {since}, {who} {have} had **{count} write outages**; the {longest} lasted"
            )
        }
        (true, true) => format!("{keys} could not be written {length}"),
        (true, false) => format!("**No client** could write {length}"),
        // The shard may have had a leader throughout.
        (false, _) if facts.began_in_merge => format!("{keys} were held up by a merge {length}"),
        (false, has_keys) => {
            let who = if has_keys { &keys } else { "The group" };
            let often = if times > 1 { "repeatedly " } else { "" };
            format!("{who} {often}had no working leader {length}")
        }
    }
}

/// The sentence about an inferred interruption that lasted longer than the outages.
fn unavailable(one: &Interruption, facts: &Circumstances) -> String {
    let who = match facts.has_keys {
        true => format!("{} were", keys_text(&[(one.first, one.last)])),
        false => "The group was".into(),
    };
    format!("{who} unavailable for **{}** in all.", span(one.lasted_ns(0)))
}

/// What clients observe of their writes.
fn writes(facts: &Circumstances) -> String {
    match facts.writes {
        Writes::Succeed => "Writes still succeed.".into(),
        Writes::Undecided => "The effect of the last fault on writes is not known yet.".into(),
        Writes::Slow(percent) => format!("Throughput is down to **{percent} %**."),
        Writes::Paused if facts.has_keys => {
            "Some keys wait for a split, a merge or a leader transfer.".into()
        }
        Writes::Paused => "Writes wait for a leader transfer.".into(),
        Writes::Waiting(ns) => format!("Some writes have been waiting for {}.", span(ns)),
        Writes::Unanswered => "No write was acknowledged in the last second.".into(),
        Writes::None => "No write was attempted in the last second.".into(),
        Writes::Unknown => "The leader reaches a majority.".into(),
    }
}

fn not_writable(
    keys: &[(u64, u64)],
    obstacle: &Obstacle,
    facts: &Circumstances,
) -> (String, String) {
    let (shut, who) = match facts.has_keys {
        true => (format!("**{}** cannot be written", keys_text(keys)), "The keys can be written"),
        false => ("**No client** can write".into(), "Clients can write"),
    };
    let troubles = |missing| troubles(missing, &facts.emptied);
    let until_led = format!("{shut} until {}.", has_leader(&facts.leaderless));
    match obstacle {
        Obstacle::NoQuorum { left, missing, needed } => {
            let needs = match left.len() + missing.len() {
                1 => "the only replica".into(),
                2 => "both replicas".into(),
                voters => format!("{} of {} replicas", number(*needed), number(voters)),
            };
            let mut can_return = missing.clone();
            can_return.retain(|voter| !has_lost_data(*voter, &facts.emptied));
            let remedy = match needed.saturating_sub(left.len()) {
                lacking if lacking > can_return.len() => {
                    "The shard cannot recover by itself".into()
                }
                lacking => format!("{who} again {}", remedy(&can_return, lacking)),
            };
            (format!("{shut}: {}.", troubles(missing)), format!("A write needs {needs}. {remedy}."))
        }
        Obstacle::StuckLeader { leader } => (
            format!("{shut}: n{} leads, but {}.", leader.node, leader_trouble(leader.trouble)),
            if is_out_of_reach(leader.trouble) {
                LEASE.into()
            } else {
                "It will hand over, or the others will elect a new leader.".into()
            },
        ),
        Obstacle::Handover { handover: Handover::Split } if facts.leaderless.is_empty() => {
            (format!("{shut} until the split is complete."), election(obstacle))
        }
        Obstacle::Handover { handover: Handover::Merge } if facts.leaderless.is_empty() => {
            (format!("{shut} during a step of the merge."), election(obstacle))
        }
        Obstacle::Handover { handover: Handover::Frozen } => {
            (format!("{shut}: they are frozen for a merge."), FROZEN.into())
        }
        Obstacle::Handover { .. } | Obstacle::NoLeader { failed: None, .. } => {
            (until_led, election(obstacle))
        }
        Obstacle::NoLeader { failed: Some(node), .. } => {
            let what = match (facts.down.contains(node), facts.paused.contains(node)) {
                (true, _) => "is down",
                (_, true) => "is paused",
                _ => "is no longer working",
            };
            (format!("{shut}: the last leader, n{node}, {what}."), election(obstacle))
        }
        Obstacle::Campaign { node, term } => {
            (until_led, format!("n{node} asks for votes in term {term}."))
        }
        Obstacle::UnconfirmedLeader { node } => (
            format!("{shut}: n{node} leads, but acknowledges no writes."),
            match facts.faults.len() {
                1..=FAULTS_MAX => format!("{UNCONFIRMED} Faults now: {}.", facts.faults.join("; ")),
                _ => UNCONFIRMED.into(),
            },
        ),
        Obstacle::JointConfiguration { missing } => {
            let more =
                if missing.is_empty() { "".into() } else { format!(", and {}", troubles(missing)) };
            (
                format!("{shut}: its members are changing{more}."),
                "A write needs a majority of the old members and one of the new members.".into(),
            )
        }
    }
}

/// The clause that says that the leaderless shards have a leader again.
fn has_leader(leaderless: &[String]) -> String {
    match leaderless {
        [] => "the new leader has taken over".into(),
        [name] => format!("{name} has a leader"),
        names if names.len() <= RANGES_MAX => format!("{} have leaders", list(names, "and")),
        _ => "their shards have leaders".into(),
    }
}

/// What happens until the next election.
fn election(obstacle: &Obstacle) -> String {
    match obstacle {
        Obstacle::NoLeader { failed: Some(_), .. } => LEASE.into(),
        Obstacle::NoLeader { next: Some(node), .. } => {
            format!("An election starts when the first timeout ends, probably on n{node}.")
        }
        Obstacle::NoLeader { .. } => "An election starts when the first timeout ends.".into(),
        _ => "This usually takes a few round trips.".into(),
    }
}

/// The text for an active fault that causes no outage.
fn harmless(fault: &Fault, facts: &Circumstances) -> (String, String) {
    let what = fault.row().active;
    // No single node is affected, so what the others can do is beside the point.
    if fault.node().is_none() && !fault.is_of_links() {
        return (what + ".", writes(facts));
    }
    let effect = match facts.writes {
        _ if facts.is_awaited => format!(", and this phase waits for it. {}", writes(facts)),
        Writes::Undecided => ".".into(),
        Writes::Succeed if fault.silences_node() && !facts.is_asked && facts.faults.len() < 2 => {
            ", and no client has to wait for it.".into()
        }
        _ => format!(". {}", writes(facts)),
    };
    // A single fault leaves a majority, but several may not.
    let more = match facts.faults.len() {
        0 | 1 => MAJORITY.into(),
        2..=FAULTS_MAX => format!("Active faults: {}.", facts.faults.join("; ")),
        count => format!("{count} faults are active."),
    };
    (what + &effect, more)
}

/// The text for a fault that has ended, while no range has an outage.
fn over(fault: &Fault, is_behind: bool) -> String {
    let lag = if is_behind && fault.silences_node() { ", but is still behind" } else { "" };
    format!("{}{lag}.", fault.row().over)
}

fn has_lost_data(voter: MissingVoter, emptied: &[u16]) -> bool {
    voter.trouble == Trouble::NoData && emptied.contains(&voter.node)
}

/// The clause that says that `lacking` of the missing voters have recovered.
fn remedy(missing: &[MissingVoter], lacking: usize) -> String {
    let (one, many) = match shared_trouble(missing) {
        Some(Trouble::DiskFull) => ("has room on its disk", "have room on their disks"),
        Some(Trouble::DiskStuck) => ("can store data", "can store data"),
        Some(Trouble::SnapshotStuck) => ("applies entries", "apply entries"),
        Some(Trouble::NoData) => ("has a replica", "have replicas"),
        Some(Trouble::CutOff | Trouble::Unreachable) => ("is reconnected", "are reconnected"),
        Some(_) => ("is back", "are back"),
        None => ("works again", "work again"),
    };
    let nodes: Vec<u16> = missing.iter().map(|voter| voter.node).collect();
    let names = |conjunction| list(&node_names(&nodes), conjunction);
    match missing {
        [only] => format!("once n{} {one}", only.node),
        _ if lacking == missing.len() => format!("once {} {many}", names("and")),
        _ if lacking == 1 => format!("once {} {one}", names("or")),
        _ => format!("once {} of {} {many}", number(lacking), names("and")),
    }
}

/// The fault that all missing voters share, if there is one.
fn shared_trouble(missing: &[MissingVoter]) -> Option<Trouble> {
    let first = missing.first()?.trouble;
    missing.iter().all(|voter| voter.trouble == first).then_some(first)
}

fn is_out_of_reach(trouble: Trouble) -> bool {
    matches!(trouble, Trouble::Down | Trouble::Paused | Trouble::CutOff | Trouble::Unreachable)
}

/// What is wrong with each voter: `n1 is down, and the disk of n2 is full`.
pub(super) fn troubles(missing: &[MissingVoter], emptied: &[u16]) -> String {
    let kind = |voter: &MissingVoter| (voter.trouble, has_lost_data(*voter, emptied));
    let firsts = missing
        .iter()
        .filter(|voter| missing.iter().find(|v| kind(v) == kind(voter)) == Some(voter));
    let parts = firsts.map(|first| {
        let nodes =
            missing.iter().filter(|voter| kind(voter) == kind(first)).map(|voter| voter.node);
        troubled(&nodes.collect::<Vec<u16>>(), first.trouble, kind(first).1)
    });
    parts.collect::<Vec<String>>().join(", and ")
}

/// What is wrong with these nodes.
fn troubled(nodes: &[u16], trouble: Trouble, has_lost_data: bool) -> String {
    let one = nodes.len() == 1;
    let names = list(&node_names(nodes), "and");
    let (is, has) = if one { ("is", "has") } else { ("are", "have") };
    match trouble {
        Trouble::Down => format!("{names} {is} down"),
        Trouble::Paused => format!("{names} {is} paused"),
        Trouble::CutOff => format!("{names} {is} cut off"),
        Trouble::Unreachable if one => format!("a link to or from {names} is broken"),
        Trouble::Unreachable => format!("links to or from {names} are broken"),
        Trouble::DiskFull if one => format!("the disk of {names} is full"),
        Trouble::DiskFull => format!("the disks of {names} are full"),
        Trouble::DiskStuck if one => format!("the disk of {names} is stuck"),
        Trouble::DiskStuck => format!("the disks of {names} are stuck"),
        Trouble::NoData if has_lost_data && one => format!("{names} has lost its data"),
        Trouble::NoData if has_lost_data => format!("{names} have lost their data"),
        Trouble::NoData => format!("{names} {has} no initialized replica yet"),
        Trouble::ApplyStuck if one => format!("{names} applies no entries"),
        Trouble::ApplyStuck => format!("{names} apply no entries"),
        Trouble::SnapshotStuck => {
            format!("a stuck apply loop keeps {names} from installing a snapshot")
        }
    }
}

/// What is wrong with a node, in a word or two.
pub(super) fn word(trouble: Trouble) -> &'static str {
    match trouble {
        Trouble::Down => "down",
        Trouble::Paused => "paused",
        Trouble::CutOff => "cut off",
        Trouble::Unreachable => "link broken",
        Trouble::DiskFull => "disk full",
        Trouble::DiskStuck => "disk stuck",
        Trouble::NoData => "not initialized",
        Trouble::ApplyStuck | Trouble::SnapshotStuck => "apply stuck",
    }
}

/// What is wrong with a leader, after `but`.
pub(super) fn leader_trouble(trouble: Trouble) -> &'static str {
    match trouble {
        Trouble::Down => "is down",
        Trouble::Paused => "is paused",
        Trouble::CutOff => "is cut off",
        Trouble::Unreachable => "gets no answers from a majority",
        Trouble::DiskFull => "its disk is full",
        Trouble::DiskStuck => "its disk is stuck",
        Trouble::NoData => "has no initialized replica yet",
        Trouble::ApplyStuck | Trouble::SnapshotStuck => "applies no entries",
    }
}

pub(super) fn node_names(nodes: &[u16]) -> Vec<String> {
    nodes.iter().map(|node| format!("n{node}")).collect()
}

/// Spells a number for use in a sentence.
pub(crate) fn number(n: usize) -> String {
    let words = ["none", "one", "two", "three", "four", "five", "six", "seven", "eight", "nine"];
    words.get(n).map_or_else(|| n.to_string(), |word| (*word).into())
}

/// Keys at the start of a sentence: `Keys 1–100 and 151–200`.
pub(crate) fn keys_text(keys: &[(u64, u64)]) -> String {
    if keys.len() > RANGES_MAX {
        let count: u64 = keys.iter().map(|(first, last)| last - first + 1).sum();
        return format!("{count} keys");
    }
    let ranges: Vec<String> = keys.iter().map(|(first, last)| format!("{first}–{last}")).collect();
    format!("Keys {}", list(&ranges, "and"))
}
