//! Rescues data from some of the disks, in states that mislead. The swarm does that at random moments.

use shardscope_core::guard::History;
use shardscope_core::raft::salvage::{StoppedNode, salvage};
use shardscope_sim::{Key, Options, Simulation};

use crate::run::{continue_with, run};

/// The value of a key in a rescue from these nodes, and whether it comes without a warning.
fn rescue(run: &Simulation, nodes: &[u16], key: u64) -> (Option<u64>, bool) {
    let mut disks = run.stopped_nodes();
    disks.retain(|it| nodes.contains(&it.node.0));
    value_in(&disks, key)
}

fn value_in(disks: &[StoppedNode], key: u64) -> (Option<u64>, bool) {
    let mut ranges = salvage(disks, &History::default()).into_iter();
    let found = ranges.find(|it| it.range.contains(Key(key))).expect("a disk has the key");
    (found.pairs.get(&Key(key)).map(|it| it.value), found.is_complete)
}

/// The logs of n1 and n2 end in a joint configuration, whose new half goes on without them.
#[test]
fn the_old_half_of_a_joint_configuration_proves_nothing() {
    // The fourth change is the joint configuration that removes n1.
    let earlier = "when membership_applied on n3 wait 1 us; ".repeat(3);
    let run = run(
        &Options::seeded(1),
        &format!(
            "write 17 1; after 50 ms move shard_a n3 n2 n4; {earlier}when membership_applied on n3 crash n1; crash n2; \
             after 1 s write 17 2; wait 2 s"
        ),
    );
    assert_eq!(rescue(&run, &[1, 2], 17), (Some(1), false));
    assert_eq!(rescue(&run, &[3, 4], 17), (Some(2), true));
}

/// Only n1 has the entry that absorbs shard_b. The others cancel the merge, and shard_b moves away.
#[test]
fn a_merge_that_was_never_committed_hides_no_write() {
    let run = run(
        &Options::default(),
        "write 150 1; after 1 s split shard_a 101; after 1 s merge shard_a shard_b; when merge_proposed wait 1 ms; \
         when merge_proposed isolate n1; after 100 ms crash n1; when merge_cancelled move shard_b n3 n4 n5; \
         after 3 s delete 150; wait 1 s",
    );
    assert_eq!(rescue(&run, &[1], 150), (Some(1), false));
    for (nodes, is_complete) in [(&[4, 5][..], true), (&[1, 4, 5], true), (&[1, 4], false)] {
        assert_eq!(rescue(&run, nodes, 150), (None, is_complete), "{nodes:?}");
    }
}

/// Nothing tells the rescue that the disks of n1 and n2 are copies from before the move.
#[test]
fn old_copies_of_a_majority_do_not_beat_a_later_write() {
    let mut run = run(&Options::default(), "write 17 1; wait 1 s");
    let mut disks = run.stopped_nodes();
    disks.truncate(2);
    continue_with(&mut run, "move shard_a n3 n4 n5; after 2 s write 17 2; wait 1 s");
    disks.extend(run.stopped_nodes().pop());
    assert_eq!(value_in(&disks, 17), (Some(2), false));
}
