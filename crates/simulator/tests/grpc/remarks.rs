//! What the summary of a check mentions, although the check passes.

use std::collections::BTreeMap;

use openraft::{BasicNode, Config};

use crate::framed::framed;
use crate::printed::printed_by;
use crate::runs::{SECOND, members, nodes, spawn_node, whole};

/// `a_summary_mentions_what_looks_wrong` reads what this prints.
#[test]
#[ignore = "long: runs with `cargo xtask test --all`"]
fn odd_applications_pass() {
    let odd_members = whole(async |id, disk| {
        let raft = spawn_node(id, disk.clone()).await;
        if id == 1 {
            drop(raft.initialize(members().take(1).collect::<BTreeMap<_, _>>()).await);
            tokio::time::sleep(SECOND).await;
            for (id, node) in members()
                .skip(1)
                .chain([(9, BasicNode::new("node-3:1")), (8, BasicNode::new("node-3:1"))])
            {
                raft.add_learner(id, node, false).await.map_err(|error| error.to_string())?;
            }
        }
        Ok(())
    });
    odd_members.without(|_| true).check(1);
    framed(None).check(1);
    let eager = || Config { backoff: Some("1ms 1ms 1ms".into()), ..Config::default() };
    for config in [eager, Config::default] {
        // Under load, a live peer gets nearly as many calls as a dead one.
        nodes(async move |id| Ok((id, config()))).initialize().world("clients=0").check(24);
    }
}

#[test]
#[ignore = "long: runs with `cargo xtask test --all`"]
fn a_summary_mentions_what_looks_wrong() {
    let printed = printed_by("remarks::odd_applications_pass", &[]);
    let checks: Vec<_> = printed.split(" passed in").skip(1).collect();
    for (remark, check) in [
        ("the same address at the end in 1 seed. In seed 1, that was \"node-3:1\"", 0),
        ("fewer voters than nodes in 1 seed. In seed 1, n2 had no vote", 0),
        ("lacked `TCP_NODELAY`", 1),
        ("A dead peer got ten times as many calls", 2),
    ] {
        let found: Vec<_> = (0..4).filter(|at| checks[*at].contains(remark)).collect();
        assert_eq!(found, [check], "{remark}\n{printed}");
    }
}
