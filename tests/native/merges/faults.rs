//! Merges with a fault between their steps.
//!
//! A merge is either applied or cancelled, and keeps all data and client sessions. This holds if nodes or placement
//! crash at any step, and if a replica misses both the merge and the next split. `cargo xtask swarm --merges` checks
//! the same with properties `S1`, `S5`, `S16` and `S24` to `S26`.
//!
//! A frozen shard serves nothing, and thaws without placement. The time limit of `T1` holds for its keys only while the
//! left shard can serve too, because that shard's log decides the merge.

use shardscope_sim::view::{Availability, Handover};
use shardscope_sim::{
    Event, EventKind, MergeFailure, NodeId, Options, ReadFrom, ReadPolicy, ReplayPlan, ShardId,
    Simulation,
};

use super::{APART, MERGE, MERGED, assert_serves, ranges, two_shards, under_load};
use crate::run::{continue_with, refusal, run};
use crate::user_reports::{count, observe};

fn position(events: &[Event], name: &str) -> Option<usize> {
    events.iter().position(|event| event.kind.name() == name)
}

fn failure(events: &[Event]) -> Option<MergeFailure> {
    events.iter().find_map(|event| match &event.kind {
        EventKind::MergeCancelled { why, .. } => Some(why.clone()),
        _ => None,
    })
}

#[test]
fn nothing_is_frozen_while_a_replica_is_not_ready() {
    let mut run = under_load(&two_shards(7));
    let events = observe(&mut run, &format!("hold_apply n3 shard_a\n{MERGE}"), 5);
    assert_eq!(failure(&events), Some(MergeFailure::NotReady(vec![NodeId(3)])));
    assert_eq!(run.interruptions(), []);
}

/// The replica works, and placement reaches it. But it would not get the freeze in time.
#[test]
fn nothing_is_frozen_while_a_replica_does_not_follow_its_leader() {
    for (load, sleep_after_ms) in [("on", 0), ("off", 0), ("off", 1_500)] {
        for fault in ["cut n2 n3", "cut n1 n3", "isolate n3", "slow_link n2 n3 by_ns=1400ms"] {
            let options = Options { sleep_after_ms, ..two_shards(7) };
            let mut run = run(&options, &format!("load {load}\nwait 3 s\n{fault}\nwait 2 s"));
            let events = observe(&mut run, MERGE, 5);
            let name = format!("{fault}, load {load}, sleep after {sleep_after_ms} ms");
            assert_eq!(failure(&events), Some(MergeFailure::NotReady(vec![NodeId(3)])), "{name}");
            assert_eq!(position(&events, "shard_frozen"), None, "{name}");
        }
    }
}

/// cockroach#63199.
#[test]
fn a_slow_learner_holds_no_freeze() {
    let mut run =
        run(&two_shards(7), "load on\nafter 1 s move shard_a n1 n2 n3 learners n5\nwait 2 s");
    let events = observe(&mut run, &format!("slow_link n2 n5 by_ns=300ms\n{MERGE}"), 12);
    assert_eq!(failure(&events), Some(MergeFailure::NotReady(vec![NodeId(5)])));
    assert_eq!(position(&events, "shard_frozen"), None);
}

#[test]
fn a_merge_takes_no_voters_from_a_key() {
    let mut run = run(&two_shards(7), "after 500 ms move shard_a n4\nwait 3 s");
    assert!(refusal(&mut run, MERGE).contains("shard_a has fewer voters than shard_b"));
    continue_with(&mut run, &format!("move shard_b n4\nafter 1 s {MERGE}\nwait 1 s"));
    assert_eq!(ranges(&run), MERGED);
}

/// Under load, the replica always lacks the entries that are in flight.
#[test]
fn a_distant_replica_does_not_prevent_a_merge() {
    let far = "slow_link n1 n3 by_ns=130ms\nslow_link n2 n3 by_ns=130ms\nwait 1 s";
    let mut run = under_load(&Options { clients: 30, ..two_shards(7) });
    continue_with(&mut run, &format!("{far}\n{MERGE}\nwait 3 s"));
    assert_eq!(ranges(&run), MERGED);
}

/// The balancer can transfer a leadership at any step of a merge.
#[test]
fn a_merge_follows_a_transfer_of_leadership() {
    for shard in ["shard_a", "shard_b"] {
        for delay_ms in (0..=36).step_by(4) {
            let mut run = under_load(&two_shards(7));
            let script = format!("{MERGE}\nafter {delay_ms} ms transfer_leader {shard} n3");
            let events = observe(&mut run, &script, 1);
            assert_eq!(failure(&events), None, "{script}");
            assert_eq!(ranges(&run), MERGED, "{script}");
        }
    }
}

/// Otherwise the operator could not move the left shard off that node, for as long as a move may take.
#[test]
fn a_merge_does_not_wait_for_a_move_to_a_dead_node() {
    let mut run = run(&Options::default(), "phase 4\nload off\nwait 300 ms");
    let events = observe(&mut run, &format!("{MERGE}\ncrash n2"), 4);
    assert_eq!(failure(&events), Some(MergeFailure::NotReady(vec![NodeId(2)])));
    continue_with(&mut run, "move shard_a n1 n3 n4\nwait 2 s");
    assert_eq!(run.view().shards[0].voters, [1, 3, 4]);
}

#[test]
fn a_cancelled_merge_leaves_the_right_shard_where_it_was() {
    for (fault, why) in [
        ("crash n2", MergeFailure::NotReady(vec![NodeId(2)])),
        ("hold_disk n2", MergeFailure::NotReady(vec![NodeId(2)])),
        ("cut n4 n2", MergeFailure::NotColocated),
        ("cut n4 n2\nafter 1 s crash_placement\nrestart_placement", MergeFailure::NotColocated),
    ] {
        let options = Options { nodes: 6, ..two_shards(7) };
        let mut run = run(&options, "wait 1 s\nmove shard_b n4 n5 n6\nwait 1 s");
        let events = observe(&mut run, &format!("{MERGE}\n{fault}"), 13);
        assert_eq!(failure(&events), Some(why), "{fault}");
        let nodes: Vec<_> = run.descriptors()[1].members.iter().map(|m| m.node.0).collect();
        assert_eq!(nodes, [4, 5, 6], "{fault}");
        continue_with(&mut run, "split shard_b 150\nwait 1 s");
        assert_eq!(ranges(&run).len(), 3, "{fault}");
    }
}

#[test]
fn a_replica_that_misses_the_freeze_cancels_the_merge() {
    let mut run = under_load(&two_shards(7));
    let events = observe(&mut run, &format!("{MERGE}\nwhen merge_proposed crash n3"), 3);
    assert_eq!(failure(&events), Some(MergeFailure::NotConfirmed(vec![NodeId(3)])));
    assert_serves(&run, APART);
    continue_with(&mut run, &format!("restart n3\nafter 1 s {MERGE}\nwait 1 s"));
    assert_serves(&run, MERGED);
}

#[test]
fn a_frozen_shard_serves_no_read_and_thaws_without_placement() {
    use {ReadFrom::*, ReadPolicy::*};
    for (read_from, read_policy) in [(Leader, ReadIndex), (Leader, Lease), (Follower, Lease)] {
        let mut run =
            run(&Options { read_from, read_policy, ..two_shards(7) }, "write 150 7\nwait 1 s");
        let script = format!("{MERGE}\nwhen shard_frozen crash_placement\nafter 20 ms read 150");
        assert_eq!(position(&observe(&mut run, &script, 1), "completed"), None);
        assert_eq!(run.view().shards[1].handover, Some(Handover::Frozen));
        let events = observe(&mut run, "", 2);
        let order = ["shard_fenced", "shard_thawed", "completed"]
            .map(|name| position(&events, name).expect(name));
        assert!(order.is_sorted());
        assert_serves(&run, APART);
        assert_eq!(
            run.view().incidents[0].affected_keys,
            Some((101, 200)),
            "placement is the suspect"
        );
    }
}

/// Runs `fault` at each moment of a merge, 4 ms apart. Both outcomes must occur.
fn interrupt_each_step(fault: &str) {
    let mut outcomes = Vec::new();
    for ms in (0..80).step_by(4) {
        let mut run = under_load(&Options { clients: 2, think_ns: 30_000_000, ..two_shards(ms) });
        continue_with(&mut run, &format!("{MERGE}\nwait {ms} ms\n{fault}\nwait 8 s"));
        outcomes.push(ranges(&run).len());
        assert_serves(&run, if ranges(&run).len() == 1 { MERGED } else { APART });
        assert_eq!(run.view().placement_note, "", "{fault} after {ms} ms");
    }
    assert!(outcomes.contains(&1) && outcomes.contains(&2), "{fault}: {outcomes:?}");
}

#[test]
fn placement_can_restart_at_each_step() {
    interrupt_each_step("crash_placement for 5 ms");
}

#[test]
#[ignore = "long: runs with `cargo xtask test --ci`"]
fn nodes_can_crash_at_each_step() {
    interrupt_each_step("crash n1 for 3 s");
    interrupt_each_step("crash n2 for 3 s");
    interrupt_each_step("lose_disk n3\nrestart n3");
    interrupt_each_step("crash n1\ncrash n2\ncrash n3\nrestart n1\nrestart n2\nrestart n3");
}

#[test]
fn placement_can_restart_at_each_step_of_a_cancellation() {
    for event in ["shard_frozen", "shard_fenced", "shard_thawed"] {
        let mut run = under_load(&two_shards(7));
        let script = format!(
            "{MERGE}\nwhen merge_proposed crash_placement for 1 ms\nwhen {event} crash_placement for 1 ms"
        );
        assert_eq!(failure(&observe(&mut run, &script, 1)), Some(MergeFailure::PlacementRestarted));
        assert_serves(&run, APART);
    }
}

/// n3 confirms the freeze and crashes. The script `then` runs after the merge, and the log is purged.
fn miss_the_merge(then: &str) -> Simulation {
    let mut run = under_load(&Options { snapshot_every: 8, log_kept: 0, ..two_shards(7) });
    let script = format!(
        "{MERGE}\nwhen shard_frozen\nwhen merge_proposed crash n3\nwhen merge_completed {then}\nwait 2 s"
    );
    continue_with(&mut run, &script);
    let events = observe(&mut run, "restart n3", 3);
    assert_eq!(position(&events, "merge_applied"), None, "n3 gets a snapshot instead");
    assert_eq!(
        count(&events, |e| matches!(e, EventKind::ReplicaDestroyed { shard: ShardId(2), .. })),
        1
    );
    // Without n1, every write needs n3.
    continue_with(&mut run, "crash n1\nwait 5 s");
    run
}

#[test]
fn a_replica_learns_of_the_merge_from_a_snapshot() {
    assert_serves(&miss_the_merge("crash_placement"), MERGED);
}

#[test]
fn a_replica_misses_the_merge_and_the_next_split() {
    for key in [51, 101, 151] {
        assert_serves(
            &miss_the_merge(&format!("split shard_a {key}")),
            &[(1, key - 1), (key, 200)],
        );
    }
}

/// Two of its three replicas remain, so the right shard could still commit a thaw.
#[test]
fn an_absorbed_shard_never_thaws() {
    let mut run = under_load(&two_shards(7));
    let script = format!("{MERGE}\nwhen shard_frozen hold_apply n2 shard_a\nhold_apply n3 shard_a");
    let events = observe(&mut run, &script, 5);
    assert_eq!(position(&events, "shard_thawed"), None);
    let events = observe(&mut run, "release_apply n2 shard_a\ncrash n3 for 1 ms", 2);
    assert_eq!(count(&events, |e| matches!(e, EventKind::MergeApplied { .. })), 2);
    assert_serves(&run, MERGED);
}

#[test]
fn a_write_that_is_retried_after_the_merge_takes_effect_once() {
    let mut run = run(&two_shards(7), "wait 1 s");
    let script = format!("write 150 7\nwhen write_applied cut_off n2 from=clients\n{MERGE}");
    let events = observe(&mut run, &script, 2);
    assert!(position(&events, "merge_completed") < position(&events, "completed"));
    let writes = count(&events, |e| matches!(e, EventKind::WriteApplied { fresh: true, .. }));
    assert_eq!(writes, 3, "one on each replica");
    assert_serves(&run, MERGED);
}

/// The other replicas cannot confirm either, because they do not learn that the freeze is committed.
#[test]
fn the_reason_of_a_cancellation_names_the_node_that_crashed() {
    let mut run = under_load(&two_shards(7));
    let events = observe(&mut run, &format!("{MERGE}\nwhen shard_frozen crash n2"), 8);
    let why = failure(&events);
    assert!(
        matches!(&why, Some(MergeFailure::NotConfirmed(nodes)) if nodes.contains(&NodeId(2))),
        "{why:?}"
    );
}

#[test]
fn a_change_of_a_replay_does_not_move_a_fault_past_the_merge() {
    let script = format!("load on\nwait 2 s\n{MERGE}\nwhen merge_proposed crash n3\nwait 3 s");
    let plan = ReplayPlan::from_run(&run(&two_shards(7), &script));
    let outcome = plan.with_change("read 1").and_then(|plan| plan.replay(7)).expect("it runs");
    assert!(outcome.outage_ns > 1_000_000_000, "{outcome:?}");
}

/// The writes that waited with the freeze succeed, although their leader seemed to have no quorum.
#[test]
fn a_frozen_shard_is_not_shown_as_writable() {
    let appends = |verb| ["n1", "n3"].map(|to| format!("{verb} n2 {to} kind=append")).join("\n");
    let mut shown = Vec::new();
    for ms in (20..50).step_by(3) {
        let mut run = under_load(&two_shards(7));
        let (hold, release) = (appends("hold"), appends("release"));
        continue_with(&mut run, &format!("{MERGE}\nwait {ms} ms\n{hold}\nwait 40 ms\n{release}"));
        for _ in 0..40 {
            continue_with(&mut run, "wait 1 ms");
            let shards = run.view().shards.into_iter();
            let frozen = shards.filter(|it| it.handover == Some(Handover::Frozen));
            shown.extend(frozen.map(|it| it.availability));
        }
    }
    shown.dedup();
    assert_eq!(shown, [Availability::Unavailable]);
}
