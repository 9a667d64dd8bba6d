//! When a caption of the four phases appears, the view shows what the caption says. This is checked for phases 2 to 4,
//! with eight seeds and without faults.

use std::collections::BTreeSet;
use std::time::Duration;

use shardscope_sim::view::{Handover, LogEntryKind, LogView, RoleView, View};
use shardscope_sim::{Budget, CaptionTimes, Command, Condition, Options, Simulation};

/// Far shorter than any message takes.
const STEP: Duration = Duration::from_micros(50);

/// The nodes with a replica of `shard_b` in one of these roles.
fn nodes(view: &View, roles: &[RoleView]) -> Vec<u16> {
    let found = view.replicas.iter().filter(|r| r.shard == 2 && roles.contains(&r.role));
    found.map(|replica| replica.node).collect()
}

fn is_shown(id: &str, sentence: &str, view: &View) -> bool {
    use RoleView::{Candidate, Follower, Leader, Learner, Uninitialized};
    let voters = nodes(view, &[Leader, Follower, Candidate]);
    let is_named = |nodes: &[u16]| nodes.iter().any(|node| sentence.contains(&format!("n{node}")));
    let child = view.shards.last().expect("there is a shard");
    let has_split =
        |log: &&LogView| log.entries.iter().any(|entry| entry.kind == LogEntryKind::Split);
    match id {
        "propose-split" => view.logs.iter().filter(has_split).count() == 1 && voters.is_empty(),
        "apply-split" => voters.len() == 1 && is_named(&voters),
        "split" => voters == [1, 2, 3],
        "child-leads" | "two-shards" => child.id == 2 && child.leader == Some(1),
        "stale-route" => {
            view.clients.iter().any(|c| c.routes[0].version == 2 && c.setback.contains("version 1"))
        }
        "room" => is_named(&nodes(view, &[Uninitialized])),
        "snapshot" => is_named(&nodes(view, &[Learner])),
        "add-learner" => nodes(view, &[Uninitialized, Learner]) == [4, 5],
        "caught-up" => {
            let logs = |role| view.replicas.iter().filter(move |r| r.shard == 2 && r.role == role);
            let last = logs(Leader).next().expect("shard_b has a leader").last_log;
            nodes(view, &[Learner]) == [4, 5] && logs(Learner).all(|r| last - r.last_log < 10)
        }
        "promote" => voters == [1, 2, 3, 4, 5],
        "leave-joint" => child.voters.len() == 5 && !child.is_joint,
        "transfer" => child.handover == Some(Handover::Transfer) && is_named(&[4, 5]),
        "remove" => child.voters == [4, 5] && !child.is_joint,
        "destroy" | "won-back" => nodes(view, &[Leader, Follower, Learner]) == [4, 5],
        _ => panic!("no picture is known for {id}"),
    }
}

#[test]
fn each_caption_is_shown_when_the_view_shows_what_it_says() {
    let mut checked = BTreeSet::new();
    for seed in 1..=8 {
        let mut run = Simulation::new(&Options::seeded(seed)).expect("valid");
        run.submit(Command::NextPhase).expect("it is the first one");
        run.run_until(Condition::Phase(1), Duration::from_secs(20)).expect("it completes");
        let mut seen = BTreeSet::new();
        for phase in 2..=4 {
            run.submit(Command::NextPhase).expect("the last one is complete");
            while run.view().phase.completed < phase {
                assert!(
                    run.time().as_nanos() < 5_000_000_000,
                    "seed {seed}: phase {phase} does not end"
                );
                run.advance(STEP, Budget::UNBOUNDED);
                let view = run.view_with(true);
                for caption in view.captions.iter().filter(|c| c.phase > 1 && c.told_ns.is_some()) {
                    let (id, say) = (&caption.id, &caption.say);
                    assert!(
                        !seen.insert(id.clone()) || is_shown(id, say, &view),
                        "seed {seed}: {say}"
                    );
                }
            }
        }
        checked.extend(seen);
    }
    let all = CaptionTimes::default().captions(4).into_iter().filter(|caption| caption.phase > 1);
    assert_eq!(checked, all.map(|caption| caption.id).collect());
}
