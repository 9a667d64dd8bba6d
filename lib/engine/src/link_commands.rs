//! The commands about links and messages.

use crate::command::Command;
use crate::error::CommandError;
use crate::event::DropReason;
use crate::id::NodeId;
use crate::network::Payload;
use crate::traffic::{LinkFaults, Traffic};
use crate::wire::SimulatedWire;

/// Refuses a command if it changes nothing.
fn refuse_unless(has_effect: bool, text: impl FnOnce() -> String) -> Result<(), CommandError> {
    if has_effect { Ok(()) } else { Err(CommandError::NotNow(text())) }
}

/// Carries out a command about the links or messages of the nodes 1 to `nodes`. Returns `None` for all other commands.
///
/// # Errors
/// [`CommandError`] says why the command is refused. Nothing has changed then.
pub fn carry_out<P: Payload>(
    wire: &SimulatedWire<P>,
    nodes: u16,
    command: &Command,
) -> Option<Result<(), CommandError>> {
    let checked = || {
        let unknown = command.nodes().into_iter().find(|node| !(1..=nodes).contains(&node.0));
        unknown.map_or(Ok(()), |node| Err(CommandError::NoSuchNode(node, NodeId(nodes))))
    };
    let linked = |from: NodeId, to: NodeId| {
        checked()?;
        if from == to { Err(CommandError::SameNode(from)) } else { Ok(()) }
    };
    let all = || (1..=nodes).map(NodeId);
    Some(match *command {
        Command::Isolate { node } => {
            checked().and_then(|()| separate(wire, all(), &[vec![node]], false))
        }
        Command::Separate { ref groups, one_way } => {
            checked().and_then(|()| separate(wire, all(), groups, one_way))
        }
        Command::Cut(traffic) => linked(traffic.from, traffic.to).and_then(|()| {
            refuse_unless(wire.cut(traffic), || format!("{traffic} is cut already"))
        }),
        Command::Hold(traffic) => linked(traffic.from, traffic.to).and_then(|()| {
            refuse_unless(wire.hold(traffic), || format!("{traffic} is held already"))
        }),
        Command::Release(traffic) => linked(traffic.from, traffic.to).and_then(|()| {
            refuse_unless(wire.release(traffic), || {
                format!("{traffic} is not held: name the same traffic as in the hold command")
            })
        }),
        Command::HealLink(traffic) => linked(traffic.from, traffic.to).and_then(|()| {
            refuse_unless(wire.heal_link(traffic), || format!("{traffic} has no fault"))
        }),
        Command::CutOff { node, from } => checked().and_then(|()| {
            refuse_unless(wire.cut_off(node, from), || {
                format!("{node} is cut off from {from} already")
            })
        }),
        Command::Reconnect { node, to } => checked().and_then(|()| {
            refuse_unless(wire.reconnect(node, to), || format!("{node} is not cut off from {to}"))
        }),
        Command::Heal => {
            wire.heal();
            Ok(())
        }
        Command::HealNode { node } => checked().and_then(|()| {
            let others = all().filter(|other| *other != node);
            let links = others
                .flat_map(|other| [Traffic::between(node, other), Traffic::between(other, node)]);
            // `count` heals all of them. `any` would stop at the first one.
            let healed = links.filter(|traffic| wire.heal_link(*traffic)).count();
            refuse_unless(healed > 0, || format!("no link of {node} has a fault"))
        }),
        Command::SlowLink { from, to, by_ns } => linked(from, to).and_then(|()| {
            CommandError::check("by_ns", by_ns, Command::DELAY_MAX_NS)?;
            wire.slow(from, to, by_ns);
            Ok(())
        }),
        Command::LossyLink { from, to, loss_permille, duplicate_permille, reorder_ns } => {
            linked(from, to).and_then(|()| {
                CommandError::check("loss_permille", loss_permille.into(), 1_000)?;
                CommandError::check("duplicate_permille", duplicate_permille.into(), 1_000)?;
                CommandError::check("reorder_ns", reorder_ns, Command::DELAY_MAX_NS)?;
                let lossy = LinkFaults { loss_permille, duplicate_permille, reorder_ns };
                wire.set_lossy(from, to, lossy);
                Ok(())
            })
        }
        _ => return carry_out_on_message(wire, command),
    })
}

/// Carries out a command about one message in flight.
fn carry_out_on_message<P: Payload>(
    wire: &SimulatedWire<P>,
    command: &Command,
) -> Option<Result<(), CommandError>> {
    Some(match *command {
        Command::DropMessage { id } => check_in_flight(wire, id).map(|_| {
            wire.drop_message(id, DropReason::Taken);
        }),
        Command::DelayMessage { id, by_ns } => {
            let checked = CommandError::check("by_ns", by_ns, Command::DELAY_MAX_NS);
            checked.and_then(|()| check_in_flight(wire, id)).map(|_| {
                wire.delay_message(id, by_ns);
            })
        }
        Command::DuplicateMessage { id } => check_in_flight(wire, id).map(|_| {
            wire.duplicate_message(id);
        }),
        Command::ReleaseMessage { id } => check_in_flight(wire, id).and_then(|is_delayed| {
            refuse_unless(is_delayed, || format!("message {id} is neither held nor delayed"))?;
            wire.release_message(id);
            Ok(())
        }),
        _ => return None,
    })
}

/// Cuts every link between two nodes that have no group in common.
fn separate<P: Payload>(
    wire: &SimulatedWire<P>,
    nodes: impl Iterator<Item = NodeId>,
    groups: &[Vec<NodeId>],
    one_way: bool,
) -> Result<(), CommandError> {
    let cuts = links_between_groups(&nodes.collect::<Vec<_>>(), groups, one_way);
    refuse_unless(!cuts.is_empty(), || {
        "all nodes are in one group: leave a node out of it".into()
    })?;
    // `count` cuts all of them. `any` would stop at the first new one.
    let new = cuts.into_iter().filter(|traffic| wire.cut(*traffic)).count();
    refuse_unless(new > 0, || "all these links are cut already".into())
}

/// Whether a message in flight is held or delayed.
fn check_in_flight<P: Payload>(wire: &SimulatedWire<P>, id: u64) -> Result<bool, CommandError> {
    wire.is_delayed(id).ok_or(CommandError::NoSuchMessage(id))
}

/// The links to cut so that two nodes can communicate only if they are in the same group. Nodes in
/// no group form another one. With `one_way`, only links from an earlier group to a later one are
/// cut.
fn links_between_groups(nodes: &[NodeId], groups: &[Vec<NodeId>], one_way: bool) -> Vec<Traffic> {
    let rest = |n: &&NodeId| !groups.iter().any(|group| group.contains(n));
    let rest: Vec<NodeId> = nodes.iter().filter(rest).copied().collect();
    let groups: Vec<&[NodeId]> =
        groups.iter().map(Vec::as_slice).chain([rest.as_slice()]).collect();
    let first = |n: NodeId| groups.iter().position(|group| group.contains(&n));
    let mut cuts = Vec::new();
    for &from in nodes {
        for &to in nodes {
            let together = groups.iter().any(|g| g.contains(&from) && g.contains(&to));
            if from != to && !together && (!one_way || first(from) < first(to)) {
                cuts.push(Traffic::between(from, to));
            }
        }
    }
    cuts
}

#[cfg(test)]
mod tests {
    use super::*;

    const NODES: [NodeId; 5] = [NodeId(1), NodeId(2), NodeId(3), NodeId(4), NodeId(5)];

    fn cuts(groups: &[&[u16]], one_way: bool) -> Vec<(u16, u16)> {
        let groups: Vec<Vec<NodeId>> =
            groups.iter().map(|g| g.iter().map(|n| NodeId(*n)).collect()).collect();
        let cuts = links_between_groups(&NODES, &groups, one_way);
        cuts.into_iter().map(|t| (t.from.0, t.to.0)).collect()
    }

    #[test]
    fn groups_are_separated_both_ways() {
        let alone = [(1, 3), (2, 3), (3, 1), (3, 2), (3, 4), (3, 5), (4, 3), (5, 3)];
        assert_eq!(cuts(&[&[3]], false), alone);
        assert_eq!(cuts(&[&[1, 2]], false).len(), 12);
        assert_eq!(cuts(&[&[1, 2]], false), cuts(&[&[3, 4, 5], &[1, 2]], false));
        assert_eq!(cuts(&[&[1, 2], &[3, 4], &[5]], false), cuts(&[&[1, 2], &[3, 4]], false));
    }

    #[test]
    fn a_node_in_two_groups_connects_to_both() {
        let apart = [(1, 4), (1, 5), (2, 4), (2, 5), (4, 1), (4, 2), (5, 1), (5, 2)];
        assert_eq!(cuts(&[&[1, 2, 3], &[3, 4, 5]], false), apart);
    }

    #[test]
    fn one_way_cuts_only_links_to_later_groups() {
        assert_eq!(cuts(&[&[1]], true), [(1, 2), (1, 3), (1, 4), (1, 5)]);
        assert_eq!(cuts(&[&[2, 3, 4, 5], &[1]], true), [(2, 1), (3, 1), (4, 1), (5, 1)]);
        assert_eq!(cuts(&[&[1, 2, 3, 4, 5]], true), []);
    }
}
