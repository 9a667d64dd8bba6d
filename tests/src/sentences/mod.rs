//! Checks the page's statements about a run against the run's events.
//!
//! It compares the state of nodes, leaders, loads, median latencies, unavailable keys, and the faults and leaders that
//! the headline and the explanations name. The tests sample 25 moments of each swarm run, and `cargo xtask swarm`
//! samples 50.
//!
//! At the same moments, `oracle` derives the keys, start and end of each outage from the clients' operations alone. The
//! lengths and counts in the headline, the timeline, Numbers, Compare, Futures, the report and `--json` must match. The
//! check reads the engine's data for these, not the page.
//!
//! `steps` checks the narrator's sentences, including those of all built-in scenarios. For as long as one is the
//! headline, `band` checks the quorum that is drawn with it, `figures` the throughput and latency that it compares, and
//! `ending` the conclusion of the four phases. `routes` has the rules for the steps about clients' hops and outdated
//! replicas, and `maps` checks what the stage marks as outdated, and placement's plan.
//!
//! It does not check:
//!
//! - sentences that the JavaScript composes,
//! - the other phrases of captions and explanations,
//! - p99 latencies,
//! - that every slowdown is found, although it checks the numbers of those that are.
//!
//! It applies these rules:
//!
//! - A node that is cut off from clients is a valid suspect in an outage, because outages are measured at the clients.
//! - A fault of placement is a valid suspect only between the order to freeze a shard and the end of that merge.
//! - A link fault rules a node out as the next candidate only if it stops votes or pre-votes, because other messages
//!   are not needed for an election.
//! - A merged shard must be shown as unavailable only since the merge, because one half may have been writable before.
//! - A node that is down may be shown with "no data" only if it has lost its disk.
//! - A replica that applies no entries and has been sent a snapshot does not count towards a quorum, because it stores
//!   nothing.

mod band;
mod claims;
mod ending;
mod figures;
mod filmed;
mod ledger;
mod maps;
mod oracle;
mod outages;
mod routes;
mod steps;

use shardscope_engine::cluster::SimulatedCluster as _;
use shardscope_sim::view::{Interruption, View};
use shardscope_sim::{Recording, Run, SeekTarget, Simulation, StopConditions};

pub use filmed::FilmChecker;
use ledger::Ledger;
use outages::Outages;
pub use steps::{StepChecker, ToldStep};

/// The longest time between two reads of the events. The trace keeps all of them meanwhile.
const SLICE_NS: u64 = 20_000_000;

/// The result of the check.
#[derive(Debug, Default)]
pub struct SentenceCheck {
    /// The number of claims that were compared with the events.
    pub compared: u64,
    /// The statements that the events contradict, and any reason why the run could not be checked to its end.
    pub failures: Vec<String>,
}

impl SentenceCheck {
    /// Panics unless at least `claims_min` claims were compared, and all of them are true.
    #[track_caller]
    pub fn assert_passed(&self, claims_min: u64, run: &str) {
        assert!(self.failures.is_empty(), "{run}: {:#?}", self.failures);
        assert!(self.compared >= claims_min, "{run}: only {} claims were compared", self.compared);
    }
}

/// Replays a recording, and compares what the page would say at `looks` moments with the events.
#[must_use]
pub fn check_sentences(recording: &Recording, looks: u64) -> SentenceCheck {
    check_changed_views(recording, looks, |_| ())
}

/// Replays a recording, and compares a list of its interruptions with the operations of its clients.
#[must_use]
pub fn check_interruptions(
    recording: &Recording,
    list: impl Fn(&Simulation) -> Vec<Interruption>,
) -> SentenceCheck {
    let mut check = SentenceCheck::default();
    let replayed = replay(recording, 1, |run, ledger| {
        Outages::new(&ledger.oracle, run, &mut check).check_list(&list(run));
    });
    check.failures.extend(replayed.err());
    check
}

/// Tests of the checker itself use `change` to falsify each view.
fn check_changed_views(recording: &Recording, looks: u64, change: fn(&mut View)) -> SentenceCheck {
    let mut check = SentenceCheck::default();
    let replayed = replay(recording, looks, |run, ledger| {
        let mut view = run.view_with(false);
        change(&mut view);
        claims::compare(&view, ledger, &mut check);
        let mut outages = Outages::new(&ledger.oracle, run, &mut check);
        outages.check_list(&run.interruptions());
        outages.check_faults(&view, &run.interruptions());
        outages.check_view(&view);
        outages.check_takeover(&view, &run.interruptions(), ledger);
        outages.check_run(run);
    });
    check.failures.extend(replayed.err().map(|reason| format!("the replay failed: {reason}")));
    check
}

/// Calls `look` at regular intervals, with the run and its events so far. Fails if the replay is not the same run.
fn replay(
    recording: &Recording,
    looks: u64,
    mut look: impl FnMut(&Simulation, &Ledger),
) -> Result<(), String> {
    let mut run = Run::from_recording(recording).map_err(|error| error.to_string())?;
    let trace = run.simulation().log().trace().clone();
    let mut ledger = Ledger::default();
    let mut seen = 0;
    for look_ns in (1..=looks).map(|look| recording.end.time_ns * look / looks) {
        while run.simulation().time().as_nanos() < look_ns {
            trace.keep_after(seen);
            let next_ns = look_ns.min(run.simulation().time().as_nanos() + SLICE_NS);
            let advanced =
                run.advance(SeekTarget::Time(next_ns), StopConditions::default(), || true);
            advanced.map_err(|error| error.to_string())?;
            trace.for_each_since(seen, |event| {
                ledger.note(event);
                seen += 1;
            });
            if seen != trace.seq() {
                return Err(format!("the trace has lost {} events", trace.seq() - seen));
            }
        }
        look(run.simulation(), &ledger);
    }
    let ended = run.advance(recording.end_target(), StopConditions::default(), || true);
    ended.map_err(|error| error.to_string())?;
    if run.simulation().digest() != recording.end.digest {
        return Err("its digest differs from that of the recording".into());
    }
    Ok(())
}

#[cfg(test)]
mod tests {
    use std::time::Duration;

    use shardscope_core::trace::EVENTS_KEPT;
    use shardscope_sim::view::NodeStatus;
    use shardscope_sim::{Command, NodeId, Options, Script, Simulation};

    use super::*;

    fn run(options: &Options, script: &str) -> Simulation {
        let mut run = Simulation::new(options).expect("valid");
        let script = Script::parse(script).expect("it is right");
        script.run(&mut run, Duration::from_secs(30)).expect("no command is refused");
        run
    }

    fn crash() -> Recording {
        run(&Options::default(), "phase 1\ncrash n1\nwait 1 s").recording()
    }

    #[test]
    fn false_views_are_found() {
        check_sentences(&crash(), 10).assert_passed(300, "the true views");
        let changes: [fn(&mut View); 6] = [
            |view| view.shards[0].longest_gap_ns += 1,
            |view| view.captions.retain(|caption| caption.statement.is_none()),
            |view| view.nodes[0].status = NodeStatus::Up,
            |view| view.shards[0].leader = Some(4),
            |view| view.shards[0].latency_ns += 1,
            |view| view.captions.iter_mut().for_each(|caption| caption.text += " n3 is down."),
        ];
        for (number, change) in changes.into_iter().enumerate() {
            let check = check_changed_views(&crash(), 10, change);
            assert!(!check.failures.is_empty(), "change {number}");
        }
    }

    #[test]
    fn a_replay_that_fails_is_a_failure() {
        let mut recording = crash();
        let last = recording.commands.last_mut().expect("n1 crashes");
        last.command = Command::Restart { node: NodeId(1) };
        let failures = check_sentences(&recording, 10).failures;
        assert!(
            matches!(&failures[..], [one] if one.starts_with("the replay failed")),
            "{failures:?}"
        );
    }

    /// Two replicas apply thousands of entries at one moment.
    #[test]
    fn a_burst_of_events_does_not_end_the_check() {
        let options = Options {
            clients: 64,
            think_ns: 0,
            write_percent: 100,
            node_capacity: 0,
            ..Options::default()
        };
        let held = "hold_apply n2 shard_a\nhold_apply n3 shard_a\nload on\nwait 3 s";
        let released = "release_apply n2 shard_a\nrelease_apply n3 shard_a\nwait 10 ms";
        let before = run(&options, held).moment().event;
        let whole = run(&options, &format!("{held}\n{released}"));
        let burst = whole.moment().event - before;
        assert!(burst > EVENTS_KEPT as u64, "only {burst} events");
        check_sentences(&whole.recording(), 1).assert_passed(30, "the last view");
    }
}
