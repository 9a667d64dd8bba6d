//! The test that `CONTRIBUTING.md` shows, which must stay a copy of everything below this comment.

use shardscope_sim::Options;

use crate::run::run;

#[test]
fn another_node_leads_after_the_leader_has_crashed() {
    let run = run(&Options::seeded(7), "phase 1; wait 500 ms; crash n1; wait 5 s");
    assert!(matches!(run.view().shards[0].leader, Some(2 | 3)));
}
