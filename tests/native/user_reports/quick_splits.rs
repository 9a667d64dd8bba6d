//! A follower that applies splits late gets the new shards from its own keys, not as snapshots.

use shardscope_sim::Options;

use crate::run::run;

#[test]
fn a_late_follower_needs_no_snapshot_after_several_splits() {
    let far = "option far_nodes = n3; option far_latency_ns = 30 ms; phase 1";
    let splits = "split shard_a 51; when split_applied on n1 split shard_b 101; \
                  when split_applied on n1 split shard_c 151";
    let scripts = [
        format!("{far}; load off; wait 1 s; {splits}"),
        format!("{far}; {splits}"),
        format!("phase 1; load off; slow_disk n3 200 ms; {splits}"),
        // The new shards get enough writes to purge their logs.
        format!("phase 1; hold_apply shard_a n3; {splits}; after 3 s release_apply shard_a n3"),
    ];
    for (script, seed) in scripts.iter().flat_map(|it| (1..=3).map(move |seed| (it, seed))) {
        let simulation =
            run(&Options::seeded(seed), &format!("{script}; after 2 s load off; wait 3 s"));
        let events = simulation.major_events_since(0);
        let snapshots: Vec<_> =
            events.iter().filter(|it| it.kind.name() == "snapshot_installed").collect();
        assert!(snapshots.is_empty(), "seed {seed}: {script}: {snapshots:?}");
        let on_n3 = simulation.view().replicas.into_iter().filter(|it| it.node == 3);
        assert_eq!(on_n3.map(|it| it.keys).collect::<Vec<_>>(), [50; 4], "seed {seed}: {script}");
    }
}
