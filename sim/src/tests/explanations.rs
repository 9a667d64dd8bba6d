//! The answers to questions about what is stuck.

use std::time::Duration;

use crate::view::{RoleView, View};
use crate::{Options, Script, Simulation};

const LIMIT: Duration = Duration::from_secs(20);

fn after(script: &str) -> View {
    let mut simulation = Simulation::new(&Options::seeded(7)).expect("valid");
    let script = Script::parse(script).expect("it can be read");
    script.run(&mut simulation, LIMIT).expect("it is accepted");
    simulation.view()
}

fn answer<'a>(view: &'a View, question: &str) -> &'a str {
    let found = view.explanations.iter().find(|why| why.question == question);
    let asked: Vec<&String> = view.explanations.iter().map(|why| &why.question).collect();
    &found.unwrap_or_else(|| panic!("not asked: {question}, but {asked:?}")).answer
}

/// Given two of three voters that cannot be reached, then the answer names them and the size of a quorum.
#[test]
fn without_a_quorum_the_missing_voters_are_named() {
    let view = after("phase 1\ncrash n2\nisolate n3\nwait 20 ms");
    assert_eq!(
        answer(&view, "Why is shard_a unavailable for writes?"),
        "A write must be stored by two of three voters, and only n1 can: n2 is down, and \
         n3 is cut off."
    );
}

/// Given a leader whose followers are down, then the answer names the voters without the entry.
#[test]
fn an_uncommitted_entry_names_the_voters_without_it() {
    let view = after("phase 1\nload off\nafter 300 ms crash n2\ncrash n3\nwrite 17 9\nwait 40 ms");
    let leader = view.replicas.iter().find(|r| r.role == RoleView::Leader).expect("n1");
    let question = format!("Why is entry {} of shard_a not committed?", leader.committed + 1);
    let says = answer(&view, &question);
    assert!(says.starts_with("It is committed once two of three voters"), "{says}");
    assert!(says.contains("Confirmed by n1; missing from n2 (up to "), "{says}");
    assert!(says.contains(", down), n3 (up to "), "{says}");
}

#[test]
fn a_learner_explains_why_it_has_no_vote() {
    let view = after("phase 1\nphase 2\nphase 3");
    let says = answer(&view, "Why does n4 have no vote in shard_b?");
    assert!(says.starts_with("It is a learner") && says.contains("caught up"), "{says}");
}

/// Given a client with a route from before a split, then the answer names both versions.
#[test]
fn a_refused_read_names_its_epoch() {
    let mut simulation = Simulation::new(&Options::seeded(7)).expect("valid");
    let text = "phase 1\nload off\nafter 200 ms split shard_a 101\nwhen placement_reached\n\
                read 150";
    let script = Script::parse(text).expect("it can be read");
    script.run(&mut simulation, LIMIT).expect("it is accepted");
    let mut said = None;
    for _ in 0..400 {
        let view = simulation.view();
        let about = view.explanations.into_iter().find(|why| why.kind == "client");
        said = said.or(about.map(|why| why.answer));
        simulation.step();
    }
    let said = said.expect("the read was refused at least once");
    assert!(
        said.starts_with("The request named epoch 1 of shard_a, but n1 has another one."),
        "{said}"
    );
}

#[test]
fn an_idle_cluster_has_nothing_to_explain() {
    let view = after("phase 1\nload off\nwait 500 ms");
    assert_eq!(view.explanations, []);
}
