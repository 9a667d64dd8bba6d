//! The `expect` lines of a script.

use shardscope_sim::{Options, ScriptFile, SeekTarget, Session, StopConditions};

use crate::given::try_run;

const START: &str = "hold_timers\nafter 100 ms write 3 10\nafter 100 ms crash n3\nwrite 3 20\nafter 100 ms read 3\nwait 50 ms";

#[test]
fn a_false_claim_fails_the_run_and_says_what_is_the_case() {
    for (right, wrong, instead) in [
        ("reads 20", "reads 10", "The client has read 20 from key 3"),
        ("leader n1", "leader n2", "n1 leads"),
        ("not stale read", "stale read", "has read 20"),
        ("n3 has entry 2 of term 1", "n3 has entry 3", "n3 lacks entry 3"),
        ("n1 has committed entry 3", "n1 has committed entry 4", "commit index of n1 is 3"),
        (
            "happened majority, then node_crashed on n3",
            "happened node_crashed, then won",
            "Not seen after that: won",
        ),
        ("n2 can win", "n3 can win after restarts", "n1 and n2 have newer logs"),
        ("not entry 3 of n1 can be lost", "entry 3 of n1 can be lost", "is committed"),
        ("survives the crash of n4", "survives any crash", "If n1 crashes, keys 1–200 stay"),
        ("impossible n1 log 2 1", "impossible n1 log 1 2", "Raft can reach"),
        ("at most 1 shard and at least 3 voters", "at least 4 voters", "voters is 3"),
        ("writable and no outage", "writable and healthy", "n3 is down"),
    ] {
        assert_eq!(try_run(&format!("{START}\nexpect {right}")).err(), None);
        let error = try_run(&format!("{START}\nExpect {wrong} # a note")).err().expect(wrong);
        assert!(error.starts_with("line 7: ") && error.contains(instead), "{error}");
    }
}

#[test]
fn held_timers_do_not_decide_whether_a_crash_is_survived() {
    assert_eq!(try_run("hold_timers\nafter 100 ms expect survives the crash of n1").err(), None);
}

#[test]
fn a_claim_can_wait_and_changes_nothing() {
    let plain = "phase 1\ncrash n1\nwhen role_changed heal\nwait 4 s";
    let expecting = plain
        .replace("when", "expect rate above 100 and not leader n1\nwhen")
        .replace("wait 4 s", "after 4 s expect 1 leader");
    assert_eq!(
        try_run(&expecting).expect("it holds").digest(),
        try_run(plain).expect("it runs").digest()
    );
}

#[test]
fn neither_a_claim_nor_its_opposite_holds_where_the_search_does_not_work() {
    for claim in ["n2 can win", "not n2 can win"] {
        let error = try_run(&format!("load on\nexpect {claim}")).err().expect(claim);
        assert!(error.contains("one shard and no load"), "{error}");
    }
}

#[test]
fn a_mistake_in_a_claim_is_refused_before_anything_runs() {
    for (claim, reason) in [("", "needs a claim"), ("n9 can win", "no n9"), ("luck", "no claim")] {
        let error = try_run(&format!("restart n1\nexpect {claim}")).err().expect(claim);
        assert!(error.starts_with("line 2: ") && error.contains(reason), "{error}");
    }
}

#[test]
fn the_last_line_of_a_script_counts_in_the_page_too() {
    let mut session = Session::new(&Options::default()).expect("valid");
    let script = ScriptFile::parse("wait 100 ms\nexpect leader n2").expect("valid").script;
    session.run_script(script).expect("there is room");
    let end = session.advance(SeekTarget::Time(1_000_000_000), StopConditions::default(), || true);
    assert!(end.is_err_and(|it| it.to_string().contains("n1 leads")));
}
