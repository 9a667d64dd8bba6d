//! The messages of a period, with their times.

use std::time::Duration;

use crate::{Options, Script, Simulation};

const LIMIT: Duration = Duration::from_secs(10);

/// Given a link that is cut, then its messages never arrive; messages on other links arrive
/// after the link's latency, and their arrival has causes.
#[test]
fn each_message_has_a_start_and_an_end() {
    let mut run = Simulation::new(&Options::seeded(7)).expect("the defaults are valid");
    let script = Script::parse("phase 1\nload off\nafter 100 ms cut n1 n2\nwrite 1 1\nwait 30 ms");
    let script = script.expect("the script is valid");
    script.run(&mut run, LIMIT).expect("no command is refused");
    let now_ns = run.time().as_nanos();
    let view = run.message_diagram(now_ns - 30_000_000..=now_ns);
    assert_eq!(view.to_ns - view.from_ns, 30_000_000);
    let sent = || view.messages.iter().filter(|c| c.sent_ns >= view.from_ns);
    let on_link = |from, to| sent().filter(move |c| (&*c.from, &*c.to) == (from, to));
    assert!(on_link("n1", "n2").count() > 0, "{:?}", view.messages);
    assert!(on_link("n1", "n2").all(|c| c.arrived.is_none()));
    for message in on_link("n1", "n3").filter(|c| c.ended_ns.is_some()) {
        let took = message.ended_ns.expect("it ended") - message.sent_ns;
        assert!((1_000_000..10_000_000).contains(&took), "{took}");
        let causes = run.causes_of(message.arrived.expect("this link loses nothing"));
        assert!(causes.iter().any(|cause| cause.node == Some(1)), "{causes:?}");
    }
}
