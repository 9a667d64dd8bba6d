//! Placement splits shards by size, and merges do not undo that.

use shardscope_sim::EventKind;

use shardscope_sim::Options;

use super::{count, observe};
use crate::run::{refusal, run};

#[test]
fn shards_stay_small_and_are_not_merged_again() {
    let mut run = run(
        &Options::default(),
        "option shard_keys_max = 60\noption auto_merge = on\noption sleep_after_ms = 1500\nload on\nafter 8 s load off\nwait 4 s",
    );
    let view = run.view();
    assert!(view.shards.len() >= 4);
    assert!(
        view.replicas.iter().all(|replica| (30..=60).contains(&replica.keys)),
        "{:?}",
        view.replicas
    );
    let events = observe(&mut run, "", 60);
    assert_eq!(
        count(&events, |kind| matches!(
            kind,
            EventKind::PlacementStep { .. } | EventKind::ReplicaWoke { .. }
        )),
        0
    );
    let merge = format!("merge {} {}", view.shards[0].name, view.shards[1].name);
    assert!(refusal(&mut run, &merge).contains("would split them again above 60"));
}

#[test]
fn the_four_phases_refuse_splits_by_size() {
    let mut run = run(&Options::default(), "option shard_keys_max = 30\nwait 1 ms");
    assert!(refusal(&mut run, "phase 1").contains("remove the option shard_keys_max"));
}
