//! Puts statements into words. Each becomes a sentence for the headline and one with details; `**…**` marks important
//! words.
//!
//! An application without ranges of keys can be written as a whole, or not. Its sentences name no keys.

use crate::id::ShardId;
use crate::time_text::span;
use crate::view::{
    Availability, DiskFault, Fault, IncidentView, MissingVoter, NodeStatus, Obstacle, ShardView,
    Statement, Trouble, View,
};

/// More ranges than this are counted, not listed.
const RANGES_MAX: usize = 2;
const MAJORITY: &str = "A write needs a majority of the copies, not all of them.";
const LEASE: &str =
    "The others wait until the old leader's lease has expired, and then elect one of them.";
const NOBODY_ANSWERED: &str = "**No request** has succeeded in the last second.";
const NOTHING_LOST: &str = "No confirmed write is lost: another disk has it as well.";

/// Who leads, in a sentence.
#[must_use]
pub fn leaders_text(leaders: &[u16], keys: u64) -> String {
    let names: Vec<String> = leaders.iter().map(|node| format!("**n{node}**")).collect();
    match &names[..] {
        [] => "**No machine** leads.".into(),
        [name] => {
            format!("{name} answers for all {keys} keys, so everybody waits in **one line**.")
        }
        [names @ .., last] if names.len() < 3 => {
            format!("{} and {last} **share** the work now.", names.join(", "))
        }
        _ => format!("**{} machines** share the work now.", names.len()),
    }
}

/// The headline and the details of a statement.
#[must_use]
pub fn texts(statement: &Statement, view: &View) -> (String, String) {
    match statement {
        Statement::AllDown => (
            match view.has_keys() {
                true => "**Every machine** is down: no key can be written.".into(),
                false => "**Every machine** is down: nobody can write.".into(),
            },
            "What was confirmed is on their disks. Restart them to get it back.".into(),
        ),
        Statement::NotWritable { keys, obstacle, others } => {
            let (say, mut more) = not_writable(keys, obstacle, view);
            if !others.is_empty() {
                more += &format!(" {} cannot be written either.", keys_text(others));
            }
            (say, more)
        }
        Statement::NoClients { node } => (
            format!("**No client** can reach n{node}, which leads."),
            "The other machines reach it, so nobody replaces it.".into(),
        ),
        Statement::WasNotWritable { keys, times, longest_ns, leaders, is_new_leader, deposed_by } => {
            let keys = match view.has_keys() {
                true => format!("{} could not be written", keys_text(keys)),
                false => "**Nobody** could write".into(),
            };
            let long = span(*longest_ns);
            let how = match times {
                0 | 1 => format!("for **{long}**"),
                2 => format!("**twice**, for up to **{long}**"),
                _ => format!("**{times} times**, for up to **{long}**"),
            };
            let names: Vec<String> = leaders.iter().map(|node| format!("**n{node}**")).collect();
            let then = match &names[..] {
                [] => String::new(),
                names if *is_new_leader => format!(", then {} took over", list(names, "and")),
                _ => String::new(),
            };
            let more = match deposed_by {
                Some(node) => format!(
                    "n{node} had asked for votes in a higher term. So the leader had to step down when \
                     it heard of it."
                ),
                None if is_everything_kept(view) => NOTHING_LOST.into(),
                None => writable(view).text(view).into(),
            };
            (format!("{keys} {how}{then}."), with_faults(&more, None, view))
        }
        Statement::Harmless { fault } => harmless_texts(fault, view),
        Statement::Over { fault, is_behind } => {
            (over(fault, *is_behind), with_faults(writable(view).text(view), None, view))
        }
        Statement::Idle => (idle(view).into(), writable(view).text(view).into()),
        Statement::Leaders { nodes, .. } if !view.has_keys() => (
            match &nodes[..] {
                [node, ..] => format!("**n{node}** leads."),
                [] => "**No machine** leads.".into(),
            },
            "Every request goes through the leader. After a crash, the others elect a new one.".into(),
        ),
        Statement::Leaders { nodes, keys } => (
            leaders_text(nodes, *keys),
            "A shard has one leader, and every request for its keys goes through it. After a crash, \
             the others elect a new one."
                .into(),
        ),
    }
}

/// What is said while nothing happens. A recording has no clients.
fn idle(view: &View) -> &'static str {
    match view.clients.is_empty() {
        true => "**Nothing** was written in the last second.",
        false => "**No client** has asked for anything in the last second.",
    }
}

/// What is said while a fault keeps nobody from writing.
fn harmless_texts(fault: &Fault, view: &View) -> (String, String) {
    let say = harmless(fault, view);
    let writable = writable(view);
    let more = match writable {
        _ if !say.ends_with(writable.text(view)) => writable.text(view),
        Writable::Unanswered if view.has_keys() => {
            "Every shard has a leader that reaches a majority, but its clients still wait for an \
             answer."
        }
        Writable::Unanswered => {
            "The leader reaches a majority, but its clients still wait for an answer."
        }
        _ => MAJORITY,
    };
    (say, with_faults(more, fault.node(), view))
}

fn not_writable(keys: &[(u64, u64)], obstacle: &Obstacle, view: &View) -> (String, String) {
    let (shut, who) = match view.has_keys() {
        true => (format!("**{}** cannot be written", keys_text(keys)), "The keys can be written"),
        false => ("**Nobody** can write".into(), "Clients can write"),
    };
    match obstacle {
        Obstacle::NoQuorum { left, missing, needed } => {
            let needs = match left.len() + missing.len() {
                1 => "the only copy".into(),
                2 => "both copies".into(),
                voters => format!("{} of {} copies", number(*needed), number(voters)),
            };
            let more =
                format!("A write needs {needs}. {who} again {}.", remedy(left, missing, *needed));
            (format!("{shut}: {}.", troubles(missing)), more)
        }
        Obstacle::StuckLeader { leader } => (
            format!("{shut}: n{} leads, but {}.", leader.node, own_trouble(leader.trouble)),
            if is_out_of_reach(leader.trouble) {
                LEASE.into()
            } else {
                "It hands over, or the others elect a new leader.".into()
            },
        ),
        Obstacle::Handover { .. } | Obstacle::NoLeader { failed: None, .. } => {
            (format!("{shut} until {}.", has_leader(view)), election(obstacle))
        }
        Obstacle::NoLeader { failed: Some(_), .. } => {
            (format!("{shut} until the others elect a new leader."), election(obstacle))
        }
        Obstacle::Campaign { node, term } => (
            format!("{shut} until {}.", has_leader(view)),
            format!("n{node} asks for votes in term {term}."),
        ),
        Obstacle::UnconfirmedLeader { node } => (
            format!("{shut}: n{node} leads, but cannot confirm writes."),
            "It has not committed an entry in its term yet, or has lost contact with the majority."
                .into(),
        ),
        Obstacle::JointConfiguration { missing } => {
            let cause = if missing.is_empty() {
                "its members are changing".into()
            } else {
                format!("its members are changing, and {}", troubles(missing))
            };
            (
                format!("{shut}: {cause}."),
                "A write needs a majority of the old members and one of the new members.".into(),
            )
        }
    }
}

/// Whether clients can write.
#[derive(Clone, Copy, PartialEq, Eq)]
enum Writable {
    /// All of them, everywhere.
    Everything,
    /// Some keys wait for a moment, until a split or a leader transfer is complete.
    SomeLater,
    /// Nothing prevents it, but on bad links and slow disks, a write can take longer than clients wait.
    Unanswered,
}

fn writable(view: &View) -> Writable {
    let is_writable = |shard: &ShardView| shard.availability == Availability::Writable;
    let is_asked = view.clients.iter().any(|client| !client.pending.is_empty());
    if !view.shards.iter().all(is_writable) {
        Writable::SomeLater
    } else if is_asked && view.shards.iter().all(|shard| shard.ops_per_second == 0) {
        Writable::Unanswered
    } else {
        Writable::Everything
    }
}

impl Writable {
    fn text(self, view: &View) -> &'static str {
        match (self, view.has_keys()) {
            (Self::Everything, true) => "Every key can be written.",
            (Self::Everything, false) => "Clients can write.",
            (Self::SomeLater, true) => "Some keys wait for a split or a leader transfer.",
            (Self::SomeLater, false) => "Writes wait for a leader transfer.",
            (Self::Unanswered, _) => NOBODY_ANSWERED,
        }
    }
}

/// Whether every confirmed write is still on more than one disk.
fn is_everything_kept(view: &View) -> bool {
    let lost = |i: &IncidentView| matches!(i.fault, Fault::Disk { state: DiskFault::Lost, .. });
    let is_copied = |shard: &ShardView| shard.voters.len() > 1;
    view.safety.holds && !view.incidents.iter().any(lost) && view.shards.iter().all(is_copied)
}

/// When the shards without one have a leader again.
fn has_leader(view: &View) -> String {
    let without = view.shards.iter().filter(|shard| shard.leader.is_none());
    let names: Vec<String> = without.map(|shard| shard.name.clone()).collect();
    match &names[..] {
        [] => "its leader has taken over".into(),
        [name] => format!("{name} has a leader"),
        _ if names.len() <= RANGES_MAX => format!("{} have leaders", list(&names, "and")),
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
        _ => "This takes a few round trips.".into(),
    }
}

/// Something has failed, and every key can be written.
fn harmless(fault: &Fault, view: &View) -> String {
    // Clients ask a node that does not answer until their request times out.
    let is_asked = |node: u16| view.clients.iter().any(|client| client.asks == Some(node));
    let state = writable(view);
    let writable = state.text(view);
    let is_awaited = |node: u16| {
        let awaited = &view.phase.waiting_for;
        awaited.split(|c: char| !c.is_alphanumeric()).any(|word| word == format!("n{node}"))
    };
    let effect = match fault.node() {
        Some(node) if is_awaited(node) => format!(", and this phase waits for it. {writable}"),
        Some(node) if state != Writable::Everything || is_asked(node) => format!(". {writable}"),
        _ if view.clients.is_empty() => format!(". {writable}"),
        _ => ", and nobody has to wait for it.".into(),
    };
    match fault {
        Fault::Crash { node } => format!("**n{node}** is down{effect}"),
        Fault::Pause { node } => format!("**n{node}** is frozen{effect}"),
        Fault::Isolation { node } => {
            format!("**n{node}** has lost contact with the others{effect}")
        }
        Fault::Links { links } => match &links[..] {
            [(a, b), (c, d)] if (a, b) == (d, c) => {
                format!("**n{a}** and **n{b}** cannot reach each other. {writable}")
            }
            [(from, to)] => format!("**n{from}** cannot reach **n{to}**. {writable}"),
            _ => format!("**{} links** are broken. {writable}", links.len()),
        },
        Fault::SlowLink { from, to } => {
            format!("The link from **n{from}** to **n{to}** is bad. {writable}")
        }
        Fault::Disk { node, state } => {
            let what = match state {
                DiskFault::Full => "is full",
                DiskFault::Stuck => "is stuck",
                DiskFault::Slow => "is slow",
                DiskFault::Lost => "has lost its data",
            };
            format!("The disk of **n{node}** {what}. {writable}")
        }
        Fault::Apply { node, shard } => {
            let shard = ShardId(*shard);
            format!("**n{node}** applies nothing of {shard}. {writable}")
        }
        Fault::Clock { node } => format!("The clock of **n{node}** is off. {writable}"),
        Fault::NoClients { node } => format!("**No client** can reach n{node}. {writable}"),
        Fault::NoPlacement { node } => {
            format!("**Placement** cannot reach n{node}. {writable}")
        }
        Fault::PlacementDown => {
            "**Placement** is down: no shard is split or moved until it is back.".into()
        }
    }
}

/// A fault is over, and every key can be written.
fn over(fault: &Fault, is_behind: bool) -> String {
    let copies = if is_behind { ", and copies what it missed" } else { ", and has all data" };
    match fault {
        Fault::Crash { node } | Fault::Pause { node } => format!("**n{node}** is back{copies}."),
        Fault::Isolation { node } => format!("**n{node}** reaches the others again{copies}."),
        Fault::Links { links } => match &links[..] {
            [(a, b), (c, d)] if (a, b) == (d, c) => {
                format!("**n{a}** and **n{b}** reach each other again.")
            }
            [(from, to)] => format!("**n{from}** reaches **n{to}** again."),
            _ => format!("**{} links** work again.", links.len()),
        },
        Fault::SlowLink { from, to } => {
            format!("The link from **n{from}** to **n{to}** works as before.")
        }
        Fault::Disk { node, state: DiskFault::Lost } => {
            format!("**n{node}** is back. Its disk was **empty**.")
        }
        Fault::Disk { node, .. } => format!("The disk of **n{node}** works again."),
        Fault::Apply { node, shard } => {
            format!("**n{node}** applies entries of {} again.", ShardId(*shard))
        }
        Fault::Clock { node } => format!("The clock of **n{node}** is right again."),
        Fault::NoClients { node } => format!("Clients can reach **n{node}** again."),
        Fault::NoPlacement { node } => format!("Placement can reach **n{node}** again."),
        Fault::PlacementDown => "**Placement** is back.".into(),
    }
}

/// Adds the nodes that are still down or frozen to the details, without the one that the headline names.
fn with_faults(text: &str, named: Option<u16>, view: &View) -> String {
    let with = |status: NodeStatus| -> Vec<String> {
        let nodes = view.nodes.iter().filter(|n| n.status == status && Some(n.id) != named);
        nodes.map(|node| node.name.clone()).collect()
    };
    let mut text = text.to_owned();
    for (status, word) in [(NodeStatus::Down, "down"), (NodeStatus::Paused, "frozen")] {
        let nodes = with(status);
        if !nodes.is_empty() {
            let verb = if nodes.len() == 1 { "is" } else { "are" };
            text += &format!(" {} {verb} {word}.", list(&nodes, "and"));
        }
    }
    text
}

/// When the voters that are left have a quorum again.
fn remedy(left: &[u16], missing: &[MissingVoter], needed: usize) -> String {
    let lacking = needed.saturating_sub(left.len());
    let (one, many) = match shared_trouble(missing) {
        Some(Trouble::DiskFull) => ("has room on its disk", "have room on their disks"),
        Some(Trouble::DiskStuck) => ("can store data", "can store data"),
        Some(Trouble::NoData) => ("has the data", "have the data"),
        Some(_) => ("is back", "are back"),
        None => ("works again", "work again"),
    };
    match missing {
        [only] => format!("once n{} {one}", only.node),
        _ if lacking == missing.len() => format!("once they {many}"),
        _ if lacking == 1 => format!("once one of them {one}"),
        _ => format!("once {} of them {many}", number(lacking)),
    }
}

/// The trouble of all missing voters, if it is the same.
fn shared_trouble(missing: &[MissingVoter]) -> Option<Trouble> {
    let first = missing.first()?.trouble;
    missing.iter().all(|voter| voter.trouble == first).then_some(first)
}

fn is_out_of_reach(trouble: Trouble) -> bool {
    matches!(trouble, Trouble::Down | Trouble::Paused | Trouble::CutOff | Trouble::Unreachable)
}

/// What is wrong with each voter: `n1 is down, and the disk of n2 is full`.
pub(super) fn troubles(missing: &[MissingVoter]) -> String {
    let mut kinds: Vec<Trouble> = Vec::new();
    for voter in missing {
        if !kinds.contains(&voter.trouble) {
            kinds.push(voter.trouble);
        }
    }
    let parts = kinds.into_iter().map(|trouble| {
        let nodes = missing.iter().filter(|voter| voter.trouble == trouble).map(|voter| voter.node);
        troubled(&nodes.collect::<Vec<u16>>(), trouble)
    });
    list(&parts.collect::<Vec<String>>(), "and")
}

/// What is wrong with these nodes.
fn troubled(nodes: &[u16], trouble: Trouble) -> String {
    let one = nodes.len() == 1;
    let names = list(&node_names(nodes), "and");
    let (is, has) = if one { ("is", "has") } else { ("are", "have") };
    match trouble {
        Trouble::Down => format!("{names} {is} down"),
        Trouble::Paused => format!("{names} {is} frozen"),
        Trouble::CutOff => format!("{names} {is} cut off"),
        Trouble::Unreachable => format!("{names} cannot be reached"),
        Trouble::DiskFull if one => format!("the disk of {names} is full"),
        Trouble::DiskFull => format!("the disks of {names} are full"),
        Trouble::DiskStuck if one => format!("the disk of {names} is stuck"),
        Trouble::DiskStuck => format!("the disks of {names} are stuck"),
        Trouble::NoData => format!("{names} {has} no data yet"),
        Trouble::ApplyStuck if one => format!("{names} applies no entries"),
        Trouble::ApplyStuck => format!("{names} apply no entries"),
    }
}

/// What is wrong with a node, in a word or two.
pub(super) fn word(trouble: Trouble) -> &'static str {
    match trouble {
        Trouble::Down => "down",
        Trouble::Paused => "paused",
        Trouble::CutOff => "cut off",
        Trouble::Unreachable => "out of reach",
        Trouble::DiskFull => "disk full",
        Trouble::DiskStuck => "disk stuck",
        Trouble::NoData => "no data yet",
        Trouble::ApplyStuck => "applies nothing",
    }
}

/// What is wrong with a leader, after `but`.
fn own_trouble(trouble: Trouble) -> &'static str {
    match trouble {
        Trouble::Down => "is down",
        Trouble::Paused => "is frozen",
        Trouble::CutOff | Trouble::Unreachable => "is cut off",
        Trouble::DiskFull => "its disk is full",
        Trouble::DiskStuck => "its disk is stuck",
        Trouble::NoData => "has no data yet",
        Trouble::ApplyStuck => "applies no entries",
    }
}

pub(super) fn node_names(nodes: &[u16]) -> Vec<String> {
    nodes.iter().map(|node| format!("n{node}")).collect()
}

/// Lists names as in a sentence: `n1, n2 or n3`.
pub(crate) fn list(names: &[String], conjunction: &str) -> String {
    match names.split_last() {
        Some((last, others)) if !others.is_empty() => {
            format!("{} {conjunction} {last}", others.join(", "))
        }
        _ => names.concat(),
    }
}

/// A number as in a sentence.
pub(super) fn number(n: usize) -> String {
    let words = ["none", "one", "two", "three", "four", "five", "six", "seven", "eight", "nine"];
    words.get(n).map_or_else(|| n.to_string(), |word| (*word).into())
}

/// Keys at the start of a sentence: `Keys 1 to 100 and 151 to 200`.
pub(crate) fn keys_text(keys: &[(u64, u64)]) -> String {
    if keys.len() > RANGES_MAX {
        let count: u64 = keys.iter().map(|(first, last)| last - first + 1).sum();
        return format!("{count} keys");
    }
    let ranges: Vec<String> =
        keys.iter().map(|(first, last)| format!("{first} to {last}")).collect();
    format!("Keys {}", list(&ranges, "and"))
}
