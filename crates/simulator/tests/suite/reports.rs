//! What a test can do with a cluster, and what it reports.

use std::io::{BufRead, BufReader, Read, Write};
use std::net::TcpStream;
use std::process::{Command, Stdio};
use std::time::Duration;

use openraft::BasicNode;
use openraft_simulator::{Fault, StoreCall};
use serde_json::Value;

use crate::app::in_files::{Files, counters_in_files};
use crate::app::in_memory::{Variant, counters};
use crate::app::version::{Opened, values};
use crate::app::{Add, model};
use crate::film::{build, film_of, list};
use crate::{WRONG_SEEDS, printed_by, report_of};

const TIMEOUT: Duration = Duration::from_secs(5);

#[test]
fn a_new_leader_can_write() {
    let written = counters(Variant::Usual).run(7, async |cluster| {
        let add = |by| Add::new("city", by);
        let first = cluster.write(add(3), Duration::from_secs(5)).await;
        cluster.crash(cluster.leader().await);
        (first, cluster.write(add(4), Duration::from_secs(5)).await)
    });
    assert_eq!(written.expect("nothing is wrong"), (Ok(3), Ok(7)));
}

#[test]
fn a_node_that_joins_later_gets_a_snapshot_and_can_vote() {
    let larger = counters(Variant::Usual).joining([(6, BasicNode::default())]);
    let joined = larger.run(3, async |cluster| {
        let write = || cluster.write(Add::new("city", 1), TIMEOUT);
        for _ in 0..150 {
            write().await.expect("the cluster has a leader");
        }
        cluster.add_learner(6, TIMEOUT).await.expect("the cluster has a leader");
        cluster.change_membership([1, 2, 6], TIMEOUT).await.expect("all nodes run");
        cluster.crash(1);
        let written = write().await;
        cluster.sleep(Duration::from_secs(1)).await;
        let disk = |node| cluster.disk(node).clone();
        (written, disk(6).first_index() > Some(1), disk(6).counters() == disk(2).counters())
    });
    assert_eq!(joined.expect("nothing is wrong"), (Ok(151), true, true));
}

fn report(variant: Variant) -> String {
    report_of(|| counters(variant).fail_fast().shorten_for(Duration::MAX).check(WRONG_SEEDS))
}

#[test]
fn a_failure_has_a_page_that_shows_what_happened() {
    let report = report(Variant::SnapshotWithoutMembership);
    let film = film_of(&report);
    let last = list(&film, "frames").last().expect("it has frames");
    let view = build(&film, &last[5]);
    let problem = view["safety"]["violation"]["text"].as_str().expect("the test fails here");
    assert!(report.contains(problem), "{problem}\n{report}");
    assert_eq!(view["nodes"].as_array().map(Vec::len), Some(5));
    let has_request = |entry: &Value| {
        entry["text"].as_str().is_some_and(|t| t.contains(" += ") || t.contains("by: "))
    };
    let logs = view["logs"].as_array().expect("there are logs");
    assert!(logs.iter().flat_map(|log| list(log, "entries")).any(has_request), "{logs:?}");
    assert!(list(&film, "messages").iter().any(|message| message[1]["kind"] == "append"));
    let leads = |mark: &Value| mark["text"].as_str().is_some_and(|t| t.contains("leads the group"));
    assert!(list(&film, "marks").iter().any(leads));
}

#[test]
fn the_cause_of_what_follows_a_restart_is_that_restart() {
    let film = film_of(&report(Variant::ForgottenVote));
    let marks = list(&film, "marks");
    let causes_of = |mark: &Value| -> Vec<Value> {
        let causes = list(&film, "causes").iter().find(|causes| causes[0] == mark["seq"]);
        let causes = causes.and_then(|causes| causes[1].as_array()).expect("each mark has a list");
        causes.iter().map(|cause| cause["text"].clone()).collect()
    };
    let is_restart = |pair: &&[Value]| pair[0]["name"] == "node_started" && pair[0]["timeNs"] != 0;
    let restarts: Vec<_> = marks.windows(2).filter(is_restart).collect();
    assert!(!restarts.is_empty(), "{marks:?}");
    for pair in restarts {
        assert_eq!(pair[1]["name"], "replica_started");
        assert_eq!(causes_of(&pair[1]), [pair[0]["text"].clone()]);
        assert!(!causes_of(&pair[0]).contains(&pair[0]["text"]), "nothing causes itself");
    }
}

#[test]
fn a_voter_that_restarts_is_never_shown_as_a_learner() {
    let are_small = async |machine: &Opened| values(machine).await.values().all(|n| *n < 3_000);
    let simulation =
        counters_in_files(Files::SnapshotInTwoSteps).invariant("they are small", are_small);
    let crash = Fault::CrashAfter(StoreCall::Apply);
    let faults = [(1_000, Fault::FailFile(2)), (1_100, Fault::Crash(2)), (1_150, crash)];
    let film = film_of(&simulation.repeat(6, &faults).expect_err("they grow").to_string());
    let mut later = list(&film, "frames").to_vec();
    later.retain(|frame| frame[1].as_u64() > Some(1_000_000_000));
    assert!(later.len() > 10, "{} frames", later.len());
    for frame in later {
        let replicas = build(&film, &frame[5])["replicas"].to_string();
        assert!(!replicas.contains("\"learner\""), "at {} ns: {replicas}", frame[1]);
    }
}

#[test]
fn a_false_invariant_is_named() {
    let are_small = async |machine: &Opened| values(machine).await.values().all(|n| *n < 500);
    let small_counters = counters(Variant::Usual).invariant("all counters are small", are_small);
    let report = report_of(|| small_counters.fail_fast().check(WRONG_SEEDS));
    assert!(report.contains("\"all counters are small\" is false on n"), "{report}");
}

#[test]
fn a_report_names_the_faults_that_it_takes() {
    let report = report(Variant::AcknowledgedBeforeKept);
    assert!(report.contains("Minimal faults that reproduce it:"), "{report}");
    assert!(report.contains("crash "), "{report}");
    // Any crash with its restart shows this bug, in any world with requests.
    assert!(report.matches(" ms  ").count() <= 2 && !report.contains("In a world"), "{report}");
    let command = "cargo test --test suite reports::a_report_names_the_faults_that_it_takes";
    assert!(report.contains(command), "{report}");
}

/// Given a run of more than 8 s, when it fails at its end, then the page still has its first messages.
#[test]
fn the_page_has_all_messages_of_a_long_run() {
    let are_small = async |machine: &Opened| values(machine).await.values().all(|n| *n < 500);
    let small_counters = counters(Variant::Usual).invariant("all counters are small", are_small);
    let failure = small_counters.run(3, async |cluster| {
        cluster.sleep(Duration::from_secs(8)).await;
        cluster.write(Add::new("city", 500), TIMEOUT).await
    });
    let film = film_of(&failure.expect_err("the counter is large").to_string());
    let first = film["messages"][0][1]["sentNs"].as_u64().expect("there are messages");
    let end = list(&film, "frames").last().and_then(|frame| frame[1].as_u64());
    assert!(first < 1_000_000_000 && end >= Some(8_000_000_000), "from {first} to {end:?} ns");
}

#[test]
fn a_failed_run_explains_itself_when_it_is_unwrapped() {
    let never = counters(Variant::Usual).invariant("it never holds", async |_: &Opened| false);
    let failure = never
        .run(7, async |cluster| cluster.write(Add::new("city", 1), TIMEOUT).await)
        .expect_err("it is false");
    let text = format!("{failure:?}");
    assert!(text.starts_with("seed 7, after 0."), "{text}");
    assert!(text.contains("\"it never holds\" is false on n"), "{text}");
    assert!(!text.contains("SEED="), "only `check` reads it: {text}");
}

/// The status line and the rest of the answer to a request.
fn ask(address: &str, request: &str) -> (String, String) {
    let mut stream = TcpStream::connect(address).expect("the page is served");
    stream.set_read_timeout(Some(Duration::from_secs(60))).expect("it is not zero");
    stream.write_all(request.as_bytes()).expect("it reads requests");
    let mut reader = BufReader::new(stream);
    let (mut status, mut length) = (String::new(), 0);
    reader.read_line(&mut status).expect("it answers");
    loop {
        let mut line = String::new();
        reader.read_line(&mut line).expect("it answers");
        match line.trim_end().split_once(": ") {
            Some(("Content-Length", bytes)) => length = bytes.parse().expect("it is a number"),
            Some(_) => {}
            None => break,
        }
    }
    let mut body = vec![0; length];
    reader.read_exact(&mut body).expect("the answer is complete");
    (status, String::from_utf8(body).expect("it is text"))
}

/// Given a test that runs with `SHOW`: then it serves the page, and only to requests from this machine.
#[test]
fn a_run_is_shown_to_this_machine_only() {
    let program = std::env::current_exe().expect("this is a program");
    let mut command = Command::new(program);
    command
        .args(["--exact", "stores::the_usual_stores_pass"])
        .envs([("SHOW", "2"), ("SHOW_PORT", "0")]);
    let mut test = command.stderr(Stdio::piped()).spawn().expect("it starts");
    let mut lines = BufReader::new(test.stderr.take().expect("it is piped")).lines();
    let line = lines.find_map(|line| Some(line.ok()?.split_once("http://")?.1.to_owned()));
    let line = line.expect("it prints its address");
    let address = line.split('/').next().expect("it has a host");
    let call = |host: &str, media_type: &str| {
        let body = r#"["start",{"seed":"2"}]"#;
        let head = format!(
            "POST /engine HTTP/1.1\r\nHost: {host}\r\nContent-Type: {media_type}\r\nContent-Length: {}\r\n\r\n",
            body.len()
        );
        ask(address, &(head + body))
    };
    let (status, answer) = call(address, "application/json");
    assert!(status.contains("200") && answer.contains("\"film\""), "{status}{answer}");
    assert!(call("example.com", "application/json").0.contains("403"));
    assert!(call(address, "text/plain").0.contains("405"), "a form of another site can send that");
    let file =
        |path: &str| ask(address, &format!("GET {path} HTTP/1.1\r\nHost: {address}\r\n\r\n"));
    assert!(file("/").1.contains("<html data-application"));
    assert!(file("/../Cargo.toml").0.contains("404"));
    test.kill().expect("it runs");
    test.wait().expect("it was killed");
}

#[test]
fn a_later_check_of_a_test_can_be_shown() {
    let mut test = Command::new(std::env::current_exe().expect("this is a program"))
        .args(["--exact", "stores::the_usual_stores_pass"])
        .envs([("SHOW", "2"), ("SHOW_CHECK", "2"), ("SHOW_PORT", "0")])
        .stderr(Stdio::piped())
        .spawn()
        .expect("it starts");
    let mut lines = BufReader::new(test.stderr.take().expect("it is piped")).lines();
    let mut prints = |text| lines.any(|line| line.is_ok_and(|line| line.contains(text)));
    let printed = ["check 1 is skipped", "http://"].map(&mut prints);
    test.kill().expect("it was started");
    test.wait().expect("it was killed");
    assert_eq!(printed, [true, true]);
}

/// The faults of an incident, as a report writes them for other applications.
const OUTAGE: &str = "
    at 2 s cut n1 n2
    at 2500 ms crash leader for 2 s
    at 5 s heal
    at 6 s slow_disk n3 flush_latency_ns=10s
    at 6500 ms slow_disk n3 flush_latency_ns=0
    at 9 s pause follower for 1500 ms
";

#[test]
fn a_test_can_follow_the_script_of_an_incident() {
    counters(Variant::Usual).model(model).follow(7, OUTAGE).expect("its stores are right");
    let fails = |seed| counters(Variant::AcknowledgedBeforeKept).follow(seed, OUTAGE).err();
    let failure = (1..=WRONG_SEEDS).find_map(fails);
    let report = failure.expect("it loses entries when its leader crashes").to_string();
    assert!(report.contains("which its log store had acknowledged"), "{report}");
    let refused = report_of(|| drop(counters(Variant::Usual).follow(7, "restart n1")));
    assert!(refused.contains("line 1"), "{refused}");
}

/// They begin with a leader transfer, which OpenRaft 0.9 does not have.
#[cfg(feature = "alpha-25")]
#[test]
fn the_tests_in_the_saved_reports_run() {
    for report in [
        include_str!("../../../../tests/golden/reports/clients-only.md"),
        include_str!("../../../../docs/incidents/disk-hangs.md"),
        include_str!("../../../../tests/golden/reports/one-link.md"),
    ] {
        let (_, rest) = report.split_once("let script = \"").expect("it has a test");
        let (script, _) = rest.split_once('"').expect("the script ends");
        counters(Variant::Usual).follow(1, script).expect(script);
    }
}

#[test]
fn a_failure_can_be_kept_as_a_test_that_names_its_faults() {
    let faults = [(2_456, Fault::Crash(3)), (2_500, Fault::Crash(1)), (3_000, Fault::Restart(3))];
    counters(Variant::Usual).repeat(2, &faults).expect("its stores are right");
    let failure =
        counters(Variant::KeptByDestructor).repeat(2, &faults).expect_err("it loses entries");
    assert!(failure.to_string().contains("  at  2456 ms  crash node 3\n"), "{failure}");
}

#[test]
fn single_links_can_be_cut_slowed_and_healed() {
    let seen = counters(Variant::Usual).run(7, async |cluster| {
        let leader = cluster.leader().await;
        let follower = leader % 5 + 1;
        let arrives = async || {
            cluster.write(Add::new("city", 1), TIMEOUT).await.expect("a majority is left");
            cluster.sleep(Duration::from_millis(100)).await;
            cluster.disk(follower).counters() == cluster.disk(leader).counters()
        };
        let mut seen = Vec::new();
        for is_cut in [true, false] {
            match is_cut {
                true => cluster.cut(leader, follower),
                false => cluster.slow_link(leader, follower, Duration::from_millis(150)),
            }
            seen.push(arrives().await);
            cluster.heal_link(leader, follower);
            cluster.sleep(Duration::from_secs(1)).await;
            seen.push(arrives().await);
        }
        seen
    });
    assert_eq!(seen.expect("nothing is wrong"), [false, true, false, true]);
}

#[test]
fn held_disks_stop_writes_until_they_are_released() {
    let written = counters(Variant::Usual).run(7, async |cluster| {
        let write = async || cluster.write(Add::new("city", 1), TIMEOUT).await.is_ok();
        let before = write().await;
        (1..=3).for_each(|node| cluster.hold_disk(node));
        let during = write().await;
        (1..=3).for_each(|node| cluster.release_disk(node));
        [before, during, write().await]
    });
    assert_eq!(written.expect("nothing is wrong"), [true, false, true]);
}

#[test]
fn a_store_is_not_blamed_for_the_backlog_of_a_very_slow_disk() {
    let script = "at 1 s slow_disk leader flush_latency_ns=10s\nwait 2 s";
    counters(Variant::Usual).follow(1, script).expect("its stores are right");
}

/// Given other runs in this process, before and at the same time: then a seed still gives the same run.
#[test]
fn runs_in_one_process_repeat() {
    let run = |seed| {
        let steps = async |cluster: openraft_simulator::Cluster<_, _, _, _>| {
            cluster.crash(cluster.leader().await);
            let mut times = Vec::new();
            for _ in 0..50 {
                cluster.write(Add::new("city", 1), TIMEOUT).await.expect("a majority is left");
                times.push(std::time::SystemTime::now());
            }
            times
        };
        counters(Variant::UsesEverything).run(seed, steps).expect("its stores are right")
    };
    let first = run(1);
    std::thread::scope(|scope| {
        (0..3).for_each(|_| drop(scope.spawn(|| assert_eq!(run(1), first))));
    });
    assert_ne!(run(2), first);
}

#[test]
fn a_check_can_be_limited_by_time() {
    // Its runs fail at once, and the check gives up when they show nothing new.
    let broken = counters(Variant::IgnoresMemberships);
    let report = report_of(|| broken.check_for(Duration::from_secs(3_600)));
    assert!(report.contains("`applied_state` returns entry"), "{report}");
    counters(Variant::Usual).check_for(Duration::ZERO);
}

#[test]
fn runs_that_differ_are_reported() {
    let depends_on_process = |_: &mut _| Add::new("city", std::process::id().into());
    let members = (1..=3).map(|n| (n, BasicNode::default()));
    let open = |disk: &crate::app::in_memory::Disk| disk.open(Variant::Usual);
    let simulation =
        openraft_simulator::Simulation::new(members, open, depends_on_process).same_state(values);
    let report = report_of(|| simulation.check(1));
    assert!(report.starts_with("two runs with seed 1 differ"), "{report}");
}

/// Given a test that fails, when it runs in a terminal: then it says so before it shortens the failure, although its
/// output is captured.
#[test]
fn a_failure_is_printed_at_once() {
    let printed = printed_by("stores::a_forgotten_vote_is_found", &[]);
    assert!(printed.starts_with("stores::a_forgotten_vote_is_found: seed "), "{printed}");
    assert!(printed.contains("a leader that it has to reject."), "{printed}");
}

/// `a_panic_has_a_backtrace_on_request` reads what this prints.
#[test]
fn a_panic_is_reported() {
    let failure = counters(Variant::PanicsInTask).repeat(1, &[]).expect_err("a task panics");
    assert!(failure.problem.contains("panicked: out of counters"), "{failure}");
}

#[test]
fn a_panic_has_a_backtrace_on_request() {
    let has_frame = |value| {
        let variables = [("RUST_BACKTRACE", value), ("RUST_TEST_NOCAPTURE", "1")];
        printed_by("reports::a_panic_is_reported", &variables).contains("in_memory::InMemory")
    };
    assert_eq!(["0", "1"].map(has_frame), [false, true]);
}

#[test]
fn a_cluster_that_cannot_be_simulated_is_refused() {
    let twice =
        report_of(|| counters(Variant::Usual).joining([(5, BasicNode::default())]).check(1));
    assert_eq!(twice, "two nodes have the id 5");
}

#[test]
fn a_fault_after_the_usual_end_still_happens() {
    let report = counters(Variant::ForgottenVote).repeat(1, &[(9_000, Fault::Crash(1))]);
    let report = report.expect_err("the node restarts").to_string();
    assert!(report.contains("forgot its vote") && report.contains("after 11.0"), "{report}");
}

#[test]
fn recovery_waits_for_a_slow_flush() {
    assert_eq!(counters(Variant::Usual).repeat(1, &[(1_000, Fault::SlowDisk(5, 45_000))]), Ok(()));
}
