//! Salvages subsets of the disks at random moments of splits, merges, moves and faults, and compares the result with what
//! clients were told.

use std::collections::BTreeMap;
use std::time::Duration;

use shardscope_core::guard::History;
use shardscope_core::id::{ClientId, NodeId};
use shardscope_core::node::Node;
use shardscope_core::raft::salvage::{Salvaged, StoppedNode, salvage};
use shardscope_core::raft::types::NodeDisk;
use shardscope_core::runtime::Rng;

use crate::{Budget, Change, Command, EventKind, Key, Operation, Options, Simulation};

/// The writes of the clients. Moments are the numbers of events, and each value is written once.
#[derive(Default)]
struct Writes {
    seen: u64,
    began: BTreeMap<ClientId, u64>,
    /// When each write was acknowledged; never, while it is not.
    ended: BTreeMap<(Key, u64), u64>,
    /// For each key, the last moment at which an acknowledged write began.
    overwritten: BTreeMap<Key, u64>,
}

impl Writes {
    fn follow(&mut self, run: &Simulation) {
        use Operation::Write;
        for event in run.cluster.trace.since(self.seen, usize::MAX) {
            self.seen = event.seq;
            match event.kind {
                EventKind::Invoked {
                    client, key, operation: Write(Change::Put { value }), ..
                } => {
                    self.began.insert(client, event.seq);
                    self.ended.insert((key, value), u64::MAX);
                }
                EventKind::Completed {
                    client,
                    key,
                    operation: Write(Change::Put { value }),
                    answer: Some(_),
                    ..
                } => {
                    self.ended.insert((key, value), event.seq);
                    let last = self.overwritten.entry(key).or_default();
                    *last = self.began[&client].max(*last);
                }
                _ => {}
            }
        }
    }

    fn are_all_in(&self, Salvaged { range, pairs, .. }: &Salvaged) -> bool {
        self.overwritten.range(range.start..range.end).all(|(key, moment)| {
            pairs.get(key).is_some_and(|found| self.ended[&(*key, found.value)] > *moment)
        })
    }
}

fn random_command(run: &Simulation, rng: &mut Rng) -> Command {
    let shards = run.descriptors();
    let at = usize::try_from(rng.below(shards.len() as u64)).expect("there are few");
    let (shard, range) = (shards[at].shard, shards[at].range);
    let node = NodeId(1 + u16::try_from(rng.below(5)).expect("it is small"));
    match rng.below(8) {
        0 | 1 => Command::Split { shard, key: Key(range.start.0 + rng.below(range.width())) },
        2 | 3 => Command::Merge { shard, with: shards[(at + 1) % shards.len()].shard },
        4 => {
            let voters = (0..3).map(|step| NodeId((node.0 + step) % 5 + 1)).collect();
            Command::Move { shard, voters, learners: Vec::new() }
        }
        5 => Command::Isolate { node },
        _ => Command::Heal,
    }
}

fn salvage_subset(run: &Simulation, subset: u64) -> Vec<Salvaged> {
    let stop = |node: &Node| {
        let disk = NodeDisk::immediate();
        disk.format(node.disk().durable_rows());
        StoppedNode { node: node.id(), disk, damaged: Vec::new() }
    };
    let chosen = run.cluster.nodes.iter().filter(|node| subset >> (node.id().0 - 1) & 1 == 1);
    salvage(&chosen.map(stop).collect::<Vec<_>>(), &History::default())
}

#[test]
#[ignore = "long: runs with `cargo xtask test --ci`"]
fn all_disks_have_every_write_and_fewer_disks_admit_what_they_may_lack() {
    let (mut complete, mut lacking) = (0, 0);
    for seed in 1..=6 {
        let mut run = Simulation::new(&Options::seeded(seed)).expect("valid");
        let (mut rng, mut writes) = (run.cluster.runtime.rng("salvage", &[]), Writes::default());
        run.submit(Command::Load { on: true }).expect("there are clients");
        for step in 0..600 {
            if step % 15 == 14 {
                drop(run.submit(random_command(&run, &mut rng)));
            }
            run.cluster.trace.keep_after(writes.seen);
            run.advance(Duration::from_millis(1 << rng.below(8)), Budget::UNBOUNDED);
            writes.follow(&run);
            let all = salvage_subset(&run, 0b11111);
            assert_eq!(all.iter().map(|it| it.range.width()).sum::<u64>(), 200, "{seed}, {step}");
            assert!(all.iter().all(|it| writes.are_all_in(it)), "{seed}, {step}");
            for found in salvage_subset(&run, rng.below(0b11111)) {
                let has_all = writes.are_all_in(&found);
                assert!(has_all || !found.is_complete, "{seed}, {step}: {}", found.range);
                complete += u32::from(found.is_complete);
                lacking += u32::from(!has_all);
            }
        }
    }
    assert!(complete > 1_000 && lacking > 50, "{complete}, {lacking}");
}
