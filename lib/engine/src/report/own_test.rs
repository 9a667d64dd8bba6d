//! Writes the faults of a run as an `openraft-simulator` test for a user's application.

use super::ReportSection;
use super::facts::Facts;
use crate::cluster::SimulatedCluster;
use crate::command::Command;
use crate::id::{NodeId, ShardId};
use crate::script::{Script, changed_options};
use crate::traffic::{ExternalPeer, Traffic};
use crate::view::{Fault, IncidentView};
use shardscope_runtime::order::Order;

const MS: u64 = 1_000_000;
/// Maximum number of options and commands that a sentence names.
const NAMED_MAX: usize = 12;
/// A cluster has a leader this long after its start, and after a fault.
const CALM_NS: u64 = 2_000 * MS;
/// How long before a fault the leader of the original run is chosen.
const TRANSFER_NS: u64 = 500 * MS;
/// How long the test continues after its last command, at most.
const REST_MAX_NS: u64 = 5_000 * MS;

/// The test with the commands of a simulated run, from its first fault on.
pub(super) fn of_run(run: &impl SimulatedCluster, facts: &Facts) -> Option<ReportSection> {
    let is_load = |command: &Command| {
        matches!(command, Command::Load { .. } | Command::Phase { phase: 1 })
            || command.is_narration()
    };
    let commands = run.log().commands().iter().filter(|timed| !is_load(&timed.command));
    let mut commands: Vec<_> =
        commands.map(|timed| (timed.time_ns, timed.command.clone())).collect();
    let first = commands.iter().position(|(_, command)| command.is_fault())?;
    let options = changed_options(run.options()).into_iter();
    let options = options.filter(|(name, value)| (&**name, &**value) != ("write_percent", "100"));
    let options = options.map(|(name, value)| format!("option {name} = {value}"));
    let earlier = commands.drain(..first).map(|(_, command)| Script::format_command(&command));
    let left_out = options.chain(earlier).collect();
    section(&commands, left_out, facts)
}

/// The commands that begin and end the faults of a recording.
pub(super) fn commands_of_recording(faults: &[IncidentView]) -> Vec<(u64, Command)> {
    let mut all = Vec::new();
    for IncidentView { fault, at_ns, ended_ns, .. } in faults {
        let cut =
            |(from, to): &(u16, u16)| Command::Cut(Traffic::between(NodeId(*from), NodeId(*to)));
        let commands = match *fault {
            Fault::Isolation { node } => vec![Command::Isolate { node: NodeId(node) }],
            Fault::Links { ref links } => links.iter().map(cut).collect(),
            _ if fault.stops_node() => Vec::from_iter(fault.row().inject.map(|it| it.command)),
            // An application has no command for the others.
            _ => Vec::new(),
        };
        for command in commands {
            let end = ended_ns.zip(command.inverse());
            all.push((*at_ns, command));
            all.extend(end);
        }
    }
    all.order_by_key(|(at_ns, _)| *at_ns);
    all
}

/// The test that applies these commands to an application, or `None` if none of them applies. The section names the
/// commands that it replaces or leaves out. `left_out` lists the other parts of the run that the test lacks.
pub(super) fn section(
    commands: &[(u64, Command)],
    mut left_out: Vec<String>,
    facts: &Facts,
) -> Option<ReportSection> {
    commands.iter().find_map(|(_, command)| for_one_group(command))?;
    let lines: String =
        script(commands, facts).iter().map(|line| format!("        {line}\n")).collect();
    let mut text = vec![
        "With the crate openraft-simulator, this test injects these faults into an application of your own, with clients that only \
         write. Give kv() every node that is ever a voter here, from the start. At most five seconds after the last command, all faults end. The \
         test fails if the application loses something, or does not recover."
            .into(),
    ];
    for (_, command) in commands {
        let own = Script::format_command(command);
        match for_one_group(command).map(|same| Script::format_command(&same)) {
            None => left_out.push(own),
            Some(same) if same != own => {
                text.push(format!("It uses \"{same}\" instead of \"{own}\"."));
            }
            Some(_) => {}
        }
    }
    let is_same = left_out.is_empty() && text.len() == 1;
    if !left_out.is_empty() {
        let more = left_out.len().saturating_sub(NAMED_MAX);
        let more = if more > 0 { format!("; and {more} more") } else { String::new() };
        left_out.truncate(NAMED_MAX);
        text.push(format!("It leaves out: {}{more}.", left_out.join("; ")));
    }
    if !facts.violations.is_empty() {
        text.push("It may not reproduce the violation of this run.".into());
    } else if !is_same {
        text.push("So it may behave differently from this run.".into());
    }
    if facts.failures.iter().all(|one| one.explanation.is_none()) {
        text.push("It does not choose the leader, so its faults may hit other roles.".into());
    }
    Some(ReportSection {
        heading: "Test your own application".into(),
        text,
        code: format!(
            "#[test]\nfn survives_these_faults() {{\n    let script = \"\n{lines}    \";\n    \
             for seed in 1..=20 {{\n        kv().follow(seed, script).unwrap();\n    }}\n}}\n"
        ),
        ..ReportSection::default()
    })
}

/// The end of each fault has its own line: with `for`, the next line would wait for that end.
fn script(commands: &[(u64, Command)], facts: &Facts) -> Vec<String> {
    let first_ns = commands.first().map_or(0, |(at_ns, _)| *at_ns);
    let line = |at_ns: u64, command: &Command| {
        format!("at {} {}", time(at_ns), Script::format_command(command))
    };
    let (mut lines, mut last_ns, mut leader) = (Vec::new(), 0, None);
    for (time_ns, command) in commands {
        let at_ns = time_ns - first_ns + CALM_NS;
        let Some(same) = for_one_group(command) else {
            lines.push(format!("# left out: {}", Script::format_command(command)));
            continue;
        };
        // The fault must hit the same roles as in the run, so the same node has to lead.
        let states = facts.failures.iter().filter_map(|one| one.explanation);
        let next = states.filter(|o| o.to_ns.is_none_or(|to_ns| to_ns > *time_ns));
        let next = next.min_by_key(|o| o.from_ns).filter(|o| o.from_ns >= *time_ns || last_ns == 0);
        let led = next.and_then(|outage| outage.leader_before).map(NodeId);
        if let Some(node) = led.filter(|_| led != leader && at_ns >= last_ns + CALM_NS) {
            lines.push(format!("# {node} led when the next fault came"));
            lines.push(line(
                at_ns - TRANSFER_NS,
                &Command::TransferLeader { shard: ShardId::GROUP, node },
            ));
            leader = led;
        }
        if same != *command {
            lines.push(format!("# in place of: {}", Script::format_command(command)));
        }
        lines.push(line(at_ns, &same));
        last_ns = at_ns;
    }
    let rest_ns = (facts.now_ns - first_ns + CALM_NS - last_ns).clamp(CALM_NS, REST_MAX_NS);
    lines.push(format!("wait {}", time(rest_ns)));
    lines
}

/// The equivalent command for an application with one Raft group and arbitrary stores.
fn for_one_group(command: &Command) -> Option<Command> {
    use Command as C;
    match *command {
        C::FillDisk { node } => Some(C::HoldDisk { node }),
        C::FreeDisk { node } => Some(C::ReleaseDisk { node }),
        C::LoseDisk { node } | C::RestoreDisk { node } | C::FlipBit { node, .. } => {
            Some(C::Crash { node })
        }
        C::Cut(link) | C::Hold(link) | C::Release(link) | C::HealLink(link) => {
            link.is_whole().then(|| command.clone())
        }
        C::CutOff { from: ExternalPeer::Placement, .. }
        | C::Reconnect { to: ExternalPeer::Placement, .. } => None,
        C::Crash { .. }
        | C::Restart { .. }
        | C::Pause { .. }
        | C::Resume { .. }
        | C::SlowDisk { .. }
        | C::HoldDisk { .. }
        | C::ReleaseDisk { .. }
        | C::SetClock { .. }
        | C::Move { shard: ShardId::GROUP, .. } => Some(command.clone()),
        _ => command.is_about_links().then(|| command.clone()),
    }
}

/// Formats a time for a script, to the millisecond.
fn time(ns: u64) -> String {
    let ms = ns.div_ceil(MS);
    match ms % 1_000 {
        0 => format!("{} s", ms / 1_000),
        _ => format!("{ms} ms"),
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::view::DiskFault;

    fn fault(fault: Fault, from_ms: u64, to_ms: Option<u64>) -> IncidentView {
        IncidentView {
            text: "a fault".into(),
            node: fault.node().map(|node| node.0),
            fault,
            at_ns: from_ms * MS,
            ended_ns: to_ms.map(|ms| ms * MS),
            affected_keys: None,
            noticed_after_ns: None,
            recovered_after_ns: None,
            outage_ns: None,
            elected: Vec::new(),
        }
    }

    #[test]
    fn faults_that_overlap_in_a_recording_overlap_in_its_script() {
        let faults = [
            fault(Fault::Crash { node: 1 }, 5_000, Some(8_000)),
            fault(Fault::Links { links: vec![(2, 3)] }, 5_000, None),
            fault(Fault::Disk { node: 3, state: DiskFault::Stuck }, 6_000, Some(6_500)),
        ];
        let facts = Facts::of_recording(11_000 * MS, &[], &faults);
        let expected = [
            "at 2 s crash n1",
            "at 2 s cut n2 n3",
            "at 3 s hold_disk n3",
            "at 3500 ms release_disk n3",
            "at 5 s restart n1",
            "wait 3 s",
        ];
        assert_eq!(script(&commands_of_recording(&faults), &facts), expected);
    }
}
