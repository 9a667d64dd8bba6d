//! Balances leaders and replicas over the nodes, from reported load.
//!
//! This combines three of PD's schedulers: `balance-hot-region`, `balance-leader` and
//! `balance-region`. Load comes first, then the number of leaders, which spreads those of idle shards,
//! and then the number of replicas. No move undoes what comes first, so balancing terminates. It makes
//! one move at a time, and moves load only if the improvement exceeds a tolerance. Once the nodes are
//! balanced, it takes a greater difference to start again, so noise causes no moves. No move lowers the number of sites
//! whose loss a shard survives.

use super::Layout;
use super::changes::Reason;
use super::health::{Allowed, Rights};
use super::sites::Sites;
use super::view::{ClusterView, ShardView};
use crate::id::{NodeId, ShardId};
use crate::order::Order as _;

/// Two nodes are balanced if their loads differ by at most `TOLERANCE` plus a fifth (`1 / TOLERANCE_PART`) of
/// the greater load. The load of a few clients varies that much from one second to the next.
const TOLERANCE: u32 = 20;
const TOLERANCE_PART: u32 = 5;

/// Whether balancing is under way.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Activity {
    Moving,
    /// There has been no move for a while. The loads may be just below the threshold for a move, and vary randomly.
    AtRest,
}

impl Activity {
    /// The part of a node's load, or of the gain of a move, that counts as a reason for the move.
    fn discount(self, load: u32) -> u32 {
        match self {
            Self::Moving => load,
            Self::AtRest => load - load / TOLERANCE_PART,
        }
    }
}

/// A shard's replicas and load.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct ShardPlacement {
    pub shard: ShardId,
    pub leader: NodeId,
    /// Includes the leader's node.
    pub voters: Vec<NodeId>,
    pub learners: Vec<NodeId>,
    pub operations_per_second: u32,
    /// Whether the shard can be moved now. Its load counts in any case.
    pub movable: bool,
}

/// A change that improves the balance.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Move {
    /// Transfer leadership to another voter.
    Leader { shard: ShardId, from: NodeId, to: NodeId },
    /// Move a voter. If it leads, leadership moves too.
    Replica { shard: ShardId, from: NodeId, to: NodeId },
}

impl ShardPlacement {
    fn holds(&self, node: NodeId) -> bool {
        self.voters.contains(&node) || self.learners.contains(&node)
    }

    /// Whether `to` may get the voter that is on `from`.
    fn may_move(&self, from: NodeId, to: NodeId, sites: &Sites) -> bool {
        !self.holds(to) && sites.allow_move(&self.voters, from, to)
    }
}

/// What a leader contributes to its node.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Measure {
    /// The operations per second of its shard.
    Load,
    /// One for each leader.
    Leaders,
}

impl Measure {
    fn of(self, shard: &ShardPlacement) -> u32 {
        match self {
            Self::Load => shard.operations_per_second,
            Self::Leaders => 1,
        }
    }

    fn reason(self, nodes: [(NodeId, u32); 2]) -> Reason {
        match self {
            Self::Load => Reason::UnevenLoad(nodes),
            Self::Leaders => Reason::UnevenLeaders(nodes),
        }
    }

    /// The sum for each node, over the shards that it leads.
    fn sums(self, nodes: &[NodeId], shards: &[ShardPlacement]) -> Vec<(u32, NodeId)> {
        let led_by = |node| shards.iter().filter(move |s| s.leader == node);
        nodes.iter().map(|node| (led_by(*node).map(|s| self.of(s)).sum(), *node)).collect()
    }

    /// Whether it pays to move a leader with this `share` from a node with `most` to one with `less`.
    fn is_uneven(self, most: u32, less: u32, share: u32, activity: Activity) -> bool {
        match self {
            Self::Load => {
                let after = (less + share).max(most - share);
                most.saturating_sub(less) > TOLERANCE + most / TOLERANCE_PART
                    && activity.discount(most.saturating_sub(after)) >= TOLERANCE / 2
            }
            Self::Leaders => less + 2 <= most,
        }
    }
}

/// The number of replicas on each node.
fn counts(nodes: &[NodeId], shards: &[ShardPlacement]) -> Vec<(u32, NodeId)> {
    let of = |node: NodeId| shards.iter().filter(|s| s.holds(node)).count();
    nodes.iter().map(|node| (u32::try_from(of(*node)).unwrap_or(u32::MAX), *node)).collect()
}

/// The next move and its reason; `None` if the nodes are balanced.
pub(super) fn best_move(view: &ClusterView, activity: Activity) -> Option<(Move, Reason)> {
    let live: Vec<_> =
        view.nodes.iter().filter(|it| it.has_reported && it.is_live).map(|it| it.id).collect();
    let placement =
        |&ShardView { ref descriptor, leader, operations_per_second, is_reconciled, .. }| {
            let (shard, Layout { voters, learners }) = (descriptor.shard, Layout::of(descriptor));
            // While a node is down, its shards need all other voters, and the node may come back soon.
            let movable =
                is_reconciled && descriptor.members.iter().all(|m| live.contains(&m.node));
            Some(ShardPlacement {
                shard,
                leader: leader?,
                voters,
                learners,
                operations_per_second,
                movable,
            })
        };
    let shards: Vec<_> = view.shards.iter().filter_map(placement).collect();
    next_move(&live, &|node| view.state(node).rights(), &view.sites, &shards, activity)
}

/// All `nodes` are live.
fn next_move(
    nodes: &[NodeId],
    rights: &dyn Fn(NodeId) -> Rights,
    sites: &Sites,
    shards: &[ShardPlacement],
    activity: Activity,
) -> Option<(Move, Reason)> {
    shift_leader((Measure::Load, activity), nodes, rights, sites, shards)
        .or_else(|| shift_leader((Measure::Leaders, activity), nodes, rights, sites, shards))
        .or_else(|| shift_replica(nodes, rights, sites, shards))
}

/// Moves a leader away from the node with the most of `measure` that has a useful move: by a leadership
/// transfer if possible, else by moving a replica.
fn shift_leader(
    (measure, activity): (Measure, Activity),
    nodes: &[NodeId],
    rights: &dyn Fn(NodeId) -> Rights,
    sites: &Sites,
    shards: &[ShardPlacement],
) -> Option<(Move, Reason)> {
    let (mut sums, counts) = (measure.sums(nodes, shards), counts(nodes, shards));
    sums.order();
    let number =
        |of: &[(u32, NodeId)], node| of.iter().find(|(_, n)| *n == node).map_or(0, |n| n.0);
    let (held, loads) = (|node| number(&counts, node), Measure::Load.sums(nodes, shards));
    // A shard without load can move anywhere.
    let keeps_load_even = |s: &ShardPlacement, to| {
        let load = s.operations_per_second;
        load == 0 || number(&loads, to) + load <= activity.discount(number(&loads, s.leader))
    };
    sums.iter().rev().find_map(|&(most, from)| {
        let mut moves = Vec::new();
        for s in shards.iter().filter(|s| s.leader == from && s.movable) {
            let share = measure.of(s);
            for &(less, to) in sums.iter().filter(|(_, to)| rights(*to).leads == Allowed::Yes) {
                if !measure.is_uneven(most, less, share, activity) || !keeps_load_even(s, to) {
                    continue;
                }
                let (shard, votes) = (s.shard, s.voters.contains(&to));
                // Prefer the best balance, then a move without data, then the shard with the least
                // load.
                let after = (less + share).max(most - share);
                let cost = (after, !votes, s.operations_per_second);
                let reason = measure.reason([(from, most), (to, less)]);
                if votes {
                    moves.push((cost, (Move::Leader { shard, from, to }, reason)));
                } else if held(to) <= held(from) && s.may_move(from, to, sites) {
                    moves.push((cost, (Move::Replica { shard, from, to }, reason)));
                }
            }
        }
        moves.into_iter().min_by_key(|(cost, _)| *cost).map(|(_, chosen)| chosen)
    })
}

/// Moves a follower from a node with many replicas to one with few, the most uneven pair first. Of several nodes with
/// as many replicas, it relieves the busiest leader, because following takes capacity from its clients.
fn shift_replica(
    nodes: &[NodeId],
    rights: &dyn Fn(NodeId) -> Rights,
    sites: &Sites,
    shards: &[ShardPlacement],
) -> Option<(Move, Reason)> {
    let (mut counts, loads) = (counts(nodes, shards), Measure::Load.sums(nodes, shards));
    let busy = counts.iter().zip(loads).map(|((count, _), (load, node))| (*count, load, node));
    let mut busy: Vec<_> = busy.collect();
    busy.order();
    counts.retain(|(_, node)| rights(*node).gets_replicas == Allowed::Yes);
    counts.order();
    busy.iter().rev().find_map(|&(most, _, from)| {
        counts.iter().take_while(|(fewer, _)| fewer + 2 <= most).find_map(|&(fewer, to)| {
            let movable = |s: &&ShardPlacement| {
                s.movable
                    && s.voters.contains(&from)
                    && s.leader != from
                    && s.may_move(from, to, sites)
            };
            let least_loaded =
                shards.iter().filter(movable).min_by_key(|s| (s.operations_per_second, s.shard));
            let reason = Reason::UnevenReplicas([(from, most), (to, fewer)]);
            least_loaded.map(|s| (Move::Replica { shard: s.shard, from, to }, reason))
        })
    })
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::placement::NodeState;

    /// The next move if all nodes are healthy.
    fn choose(nodes: &[NodeId], shards: &[ShardPlacement], activity: Activity) -> Option<Move> {
        let healthy = |_| NodeState::Healthy.rights();
        next_move(nodes, &healthy, &Sites::default(), shards, activity).map(|it| it.0)
    }

    fn nodes(n: u16) -> Vec<NodeId> {
        (1..=n).map(NodeId).collect()
    }

    /// Shards with these voters and loads, each led by its first voter.
    fn table(rows: &[(&[u16], u32)]) -> Vec<ShardPlacement> {
        let placement = |(id, (voters, load)): (u64, &(&[u16], u32))| ShardPlacement {
            shard: ShardId(id),
            leader: NodeId(voters[0]),
            voters: voters.iter().map(|n| NodeId(*n)).collect(),
            learners: Vec::new(),
            operations_per_second: *load,
            movable: true,
        };
        (1..).zip(rows).map(placement).collect()
    }

    fn execute_move(shards: &mut [ShardPlacement], chosen: Move) {
        let (Move::Leader { shard, .. } | Move::Replica { shard, .. }) = chosen;
        let s = shards.iter_mut().find(|s| s.shard == shard).expect("the shard exists");
        match chosen {
            Move::Leader { from, to, .. } => {
                assert!(s.leader == from && s.voters.contains(&to), "{chosen:?} of {s:?}");
                s.leader = to;
            }
            Move::Replica { from, to, .. } => {
                assert!(!s.holds(to), "{chosen:?} of {s:?}");
                let at = s
                    .voters
                    .iter()
                    .position(|n| *n == from)
                    .expect("the replica to move is a voter");
                s.voters[at] = to;
                if s.leader == from {
                    s.leader = to;
                }
            }
        }
    }

    /// Makes moves until the nodes are balanced. Returns their number.
    fn balance(nodes: &[NodeId], shards: &mut [ShardPlacement]) -> usize {
        for moves in 0..500 {
            let Some(chosen) = choose(nodes, shards, Activity::Moving) else {
                return moves;
            };
            execute_move(shards, chosen);
        }
        panic!("balancing does not terminate: {shards:?}");
    }

    fn extremes(of: &[(u32, NodeId)]) -> (u32, u32) {
        let least = of.iter().map(|(n, _)| *n).min().expect("there are nodes");
        (least, of.iter().map(|(n, _)| *n).max().expect("there are nodes"))
    }

    #[test]
    fn balanced_nodes_are_left_alone() {
        let cases: [&[(&[u16], u32)]; 4] = [
            &[],
            &[(&[1, 2, 3], 150)],
            &[
                (&[1, 2, 3], 100),
                (&[2, 3, 4], 80),
                (&[3, 4, 5], 90),
                (&[4, 5, 1], 85),
                (&[5, 1, 2], 95),
            ],
            &[(&[1, 2, 3], 0), (&[2, 1, 3], 0), (&[3, 1, 2], 0)],
        ];
        for (rows, n) in cases.into_iter().zip([5, 3, 5, 3]) {
            assert_eq!(choose(&nodes(n), &table(rows), Activity::Moving), None, "{rows:?}");
        }
    }

    #[test]
    fn a_leadership_transfer_is_preferred_to_moving_data() {
        let shards = table(&[(&[1, 2, 3], 90), (&[1, 2, 3], 60)]);
        let chosen = choose(&nodes(3), &shards, Activity::Moving);
        let to = NodeId(2);
        assert_eq!(chosen, Some(Move::Leader { shard: ShardId(2), from: NodeId(1), to }));
    }

    #[test]
    fn a_shard_that_cannot_move_does_not_block_others() {
        let mut shards = table(&[(&[1, 2, 3], 90), (&[1, 2, 3], 60), (&[1, 2, 3], 50)]);
        shards[1].movable = false;
        let (from, to) = (NodeId(1), NodeId(2));
        let chosen = choose(&nodes(3), &shards, Activity::Moving);
        assert_eq!(chosen, Some(Move::Leader { shard: ShardId(1), from, to }));
    }

    #[test]
    fn a_small_difference_does_not_end_the_rest() {
        let next = |other, activity| {
            let shards = table(&[(&[1, 2], 12), (&[1, 2], 40), (&[1, 2], 50), (&[2, 1], other)]);
            choose(&nodes(2), &shards, activity)
        };
        assert!(next(85, Activity::Moving).is_some());
        assert_eq!(next(85, Activity::AtRest), None);
        assert!(next(60, Activity::AtRest).is_some());
    }

    #[test]
    fn a_single_hot_shard_is_not_moved() {
        let mut shards = table(&[(&[1, 2, 3], 400)]);
        let moved = balance(&nodes(5), &mut shards);
        assert_eq!((moved, shards[0].leader), (0, NodeId(1)));
    }

    #[test]
    fn empty_nodes_get_their_share_of_replicas_and_load() {
        let all: &[u16] = &[1, 2, 3];
        let mut shards = table(&[(all, 60), (all, 70), (all, 80), (all, 50), (all, 40), (all, 30)]);
        let moved = balance(&nodes(5), &mut shards);
        let (fewest, most) = extremes(&counts(&nodes(5), &shards));
        assert!(most - fewest <= 1, "{shards:?}");
        let (least, most) = extremes(&Measure::Load.sums(&nodes(5), &shards));
        assert!(least > 0 && most <= 2 * least, "{shards:?}");
        assert!(moved <= 12, "{moved} moves");
    }

    /// Given 80 shards of which two nodes lead the busy ones, and the other nodes many more that are hardly used:
    /// their number does not hide the load.
    #[test]
    fn many_idle_leaders_do_not_count_as_load() {
        let row = |leader: u16, load| (vec![leader, leader % 5 + 1, (leader + 1) % 5 + 1], load);
        let idle = (0..60).map(|i| row(i % 3 + 1, 2));
        let busy = (0..20).map(|i| row(i % 2 + 4, 15));
        let rows: Vec<(Vec<u16>, u32)> = idle.chain(busy).collect();
        let rows: Vec<(&[u16], u32)> = rows.iter().map(|(on, load)| (&**on, *load)).collect();
        let mut shards = table(&rows);
        balance(&nodes(5), &mut shards);
        let (least, most) = extremes(&Measure::Load.sums(&nodes(5), &shards));
        assert!(most - least <= TOLERANCE + most / TOLERANCE_PART, "{least} to {most}");
    }

    /// The number of moves depends only on the number of shards.
    #[test]
    fn balancing_terminates_from_any_start() {
        let mut drawn = 1_u64;
        let mut below = |n: u64| {
            drawn = drawn
                .wrapping_mul(6_364_136_223_846_793_005)
                .wrapping_add(1_442_695_040_888_963_407);
            (drawn >> 33) % n
        };
        for _ in 0..300 {
            let n = u16::try_from(3 + below(5)).expect("small");
            let count = 1 + below(16);
            let mut shards = Vec::new();
            for id in 1..=count {
                let first = u16::try_from(below(n.into())).expect("small");
                let voters: Vec<NodeId> = (0..3).map(|i| NodeId((first + i) % n + 1)).collect();
                shards.push(ShardPlacement {
                    shard: ShardId(id),
                    leader: voters[0],
                    voters,
                    learners: Vec::new(),
                    operations_per_second: u32::try_from(below(200)).expect("small"),
                    movable: true,
                });
            }
            let moved = balance(&nodes(n), &mut shards);
            assert!(moved <= 6 * shards.len(), "{moved} moves of {count} shards");
        }
    }
}
