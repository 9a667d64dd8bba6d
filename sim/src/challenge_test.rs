//! Tests a reader's cluster against the requirements of a challenge.
//!
//! Each check continues the reader's own run, and measures what its clients get. So each needs its own copy of that
//! run: a replay of its recording, or a keyframe.

use serde::Serialize;

use crate::command::Command;
use crate::engine::Session;
use crate::error::Error;
use crate::moment::SeekTarget;
use crate::observer::Performance;
use crate::run::StopConditions;
use crate::scenario::{Challenge, Requirement};
use crate::script::Script;
use crate::simulation::Simulation;
use crate::view::Interruption;
use shardscope_core::id::NodeId;
use shardscope_engine::cluster::SimulatedCluster;
use shardscope_engine::view::Fault;
use shardscope_engine::words::list;
use shardscope_runtime::time_text::span;

const SECOND_NS: u64 = 1_000_000_000;
/// How long placement may take to finish, or a shard to recover. An election takes two to four seconds.
const PATIENCE_NS: u64 = 8 * SECOND_NS;
const POLL_INTERVAL_NS: u64 = SECOND_NS / 10;
/// A crash that stops writes has shown that after this time.
const EFFECT_NS: u64 = SECOND_NS / 2;
/// Throughput and latency are measured for this many seconds.
const MEASURED_SECONDS: usize = 3;
/// The page shows the figures of the last second beside a verdict, so the verdict names its own period.
const MEASURED: &str = "In the next three seconds";

/// The result of one check.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
#[cfg_attr(feature = "types", derive(ts_rs::TS))]
#[non_exhaustive]
pub struct Check {
    /// What was measured, in a sentence; empty if a precondition holds.
    pub text: String,
    /// Where the run shows the failure; `None` if the requirement is met.
    pub failure: Option<Evidence>,
}

/// Where a run shows that it fails a check.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize)]
#[cfg_attr(feature = "types", derive(ts_rs::TS))]
#[serde(tag = "kind", rename_all = "camelCase")]
#[non_exhaustive]
pub enum Evidence {
    /// At its end.
    Present,
    /// Where the check has left it, after crashing a node or a site.
    AfterCrash {
        /// The id of the first node.
        node: u16,
    },
    /// At an earlier moment.
    Past {
        /// Its time.
        ns: u64,
    },
}

impl Check {
    const SILENT: Self = Self { text: String::new(), failure: None };

    fn new(is_met: bool, text: String) -> Self {
        Self { text, failure: (!is_met).then_some(Evidence::Present) }
    }
}

impl Challenge {
    /// An attempt at the moment at which the reader takes over.
    ///
    /// # Errors
    /// None in practice: the options and the opening are valid.
    pub fn start(&self, seed: u64) -> Result<Session, Error> {
        let mut session = Session::new(&self.options(seed))?;
        session.run_script(Script::parse(&self.opening())?).expect("a new run needs no branch");
        let at_end = StopConditions { at_findings: true, ..StopConditions::default() };
        session.advance(SeekTarget::Time(u64::MAX), at_end, || true)?;
        wait(&mut session, SECOND_NS)?;
        Ok(session)
    }

    /// Runs the check with this index from the session's current moment; `None` after the last one. A check assumes that
    /// the earlier ones have passed.
    ///
    /// # Errors
    /// None in practice: no script runs during a check.
    pub fn check(&self, index: usize, session: &mut Session) -> Result<Option<Check>, Error> {
        let Some(requirement) = self.requirements.get(index) else { return Ok(None) };
        if session.run().is_running_script() {
            // The rest of the reader's script could repair what the check breaks.
            drop(session.run_script(Script::default()));
        }
        let run = session.run().simulation();
        Ok(Some(match *requirement {
            Requirement::Fair => self.check_fairness(run),
            Requirement::Healthy => check_health(session)?,
            Requirement::Faster => self.check_throughput(session)?,
            Requirement::SurvivesCrash(node) => check_crash(&node.to_string(), &[node], session)?,
            Requirement::SurvivesSiteLoss(site) => {
                check_crash(&format!("site {site}"), &run.options().nodes_in_site(site), session)?
            }
            Requirement::SplitsMax(most) => check_splits(most, run),
            Requirement::VotersMin(least) => check_voters(least, session)?,
            Requirement::LatencyMaxMs(goal_ms) => check_latency(None, goal_ms, session)?,
            Requirement::SiteLatencyMaxMs(site, goal_ms) => {
                check_latency(Some(site), goal_ms, session)?
            }
            Requirement::NoOutage => check_outages(run),
            Requirement::AllUpgraded => {
                check_upgrades(&self.upgraded_nodes(run.log().commands()), run)
            }
        }))
    }

    fn check_fairness(&self, run: &Simulation) -> Check {
        let stop = run.log().commands().iter().find(|it| it.command == Command::Load { on: false });
        let (text, evidence) =
            if *run.options() != self.options(run.options().seed) || run.phase() == 0 {
                ("This run lacks the options or the load of the challenge.", Evidence::Present)
            } else if let Some(stop) = stop {
                (
                    "The clients were stopped here, but they must keep running.",
                    Evidence::Past { ns: stop.time_ns + 1 },
                )
            } else if let Some(found) = run.violations().first() {
                (
                    "The run violates a property here.",
                    Evidence::Past { ns: found.event.time.as_nanos() },
                )
            } else {
                return Check::SILENT;
            };
        Check { text: text.into(), failure: Some(evidence) }
    }

    fn check_throughput(&self, session: &mut Session) -> Result<Check, Error> {
        let seed = session.run().simulation().options().seed;
        let story = measure(None, &mut self.start(seed)?)?.requests_per_second;
        let own = measure(None, session)?.requests_per_second;
        let text =
            format!("{MEASURED}, your layout serves {own} requests/s, and the story's {story}.");
        Ok(Check::new(own > story, text))
    }
}

fn check_health(session: &mut Session) -> Result<Check, Error> {
    let incidents = session.view(false).incidents;
    if let Some(fault) = incidents.iter().find(|it| it.ended_ns.is_none()) {
        let text = match fault.node.filter(|_| matches!(fault.fault, Fault::Crash { .. })) {
            Some(node) => format!("n{node} is off. Switch it on first."),
            None => format!("A fault is still active: {}. End it first.", fault.text),
        };
        return Ok(Check::new(false, text));
    }
    Ok(match settle(session)? {
        true => Check::SILENT,
        false => Check::new(false, "A shard cannot finish its move, or has no leader.".into()),
    })
}

fn check_latency(site: Option<u16>, goal_ms: u64, session: &mut Session) -> Result<Check, Error> {
    // The verdict must agree with the rounded figure that the reader sees.
    let ms = (measure(site, session)?.latency_ns + 500_000) / 1_000_000;
    let place = site.map(|site| format!(" near site {site}")).unwrap_or_default();
    let text =
        format!("{MEASURED}, the median latency{place} is {ms} ms, and the goal is {goal_ms} ms.");
    Ok(Check::new(ms <= goal_ms, text))
}

/// `name` stands for all of `nodes`.
fn check_crash(name: &str, nodes: &[NodeId], session: &mut Session) -> Result<Check, Error> {
    settle(session)?;
    let crashed_ns = session.run().simulation().time().as_nanos();
    for &node in nodes {
        if let Err(refusal) = session.submit(Command::Crash { node }) {
            return Ok(Check::new(false, format!("The test cannot crash {node}: {refusal}.")));
        }
    }
    wait(session, EFFECT_NS)?;
    wait_until(session, is_writable)?;
    let mut failures = failures(session.run().simulation());
    failures.retain(|it| it.to_ns.is_none_or(|ns| ns > crashed_ns));
    if let Some(Interruption { first, last, .. }) = failures.iter().find(|it| it.is_open()) {
        let text = format!("If {name} crashes, keys {first}–{last} stay unavailable.");
        return Ok(Check { text, failure: Some(Evidence::AfterCrash { node: nodes[0].0 }) });
    }
    let text = match failures.iter().filter_map(|it| it.to_ns).max() {
        Some(ns) => format!("If {name} crashes, writes resume after {}.", span(ns - crashed_ns)),
        None => format!("If {name} crashes, writes continue."),
    };
    Ok(Check::new(true, text))
}

fn check_splits(most: usize, run: &Simulation) -> Check {
    let splits = run.log().commands().iter().filter(|it| {
        matches!(
            it.command,
            Command::Split { .. } | Command::Phase { phase: 2 } | Command::NextPhase
        )
    });
    Check {
        text: format!("Splits: you have made {}, and {most} are allowed.", splits.clone().count()),
        failure: splits.clone().nth(most).map(|it| Evidence::Past { ns: it.time_ns + 1 }),
    }
}

fn check_voters(least: usize, session: &mut Session) -> Result<Check, Error> {
    settle(session)?;
    Ok(match session.view(false).shards.iter().find(|it| it.voters.len() < least) {
        Some(shard) => Check::new(
            false,
            format!("{} needs {least} voters, and has {}.", shard.name, shard.voters.len()),
        ),
        None => Check::SILENT,
    })
}

fn check_outages(run: &Simulation) -> Check {
    let now_ns = run.time().as_nanos();
    // The first election belongs to the opening.
    let Some(outage) =
        failures(run).into_iter().filter(|it| it.from_ns > 0).min_by_key(|it| it.from_ns)
    else {
        return Check::new(true, "No key had a write outage.".into());
    };
    let (Interruption { first, last, from_ns, .. }, lasted_ns) = (outage, outage.lasted_ns(now_ns));
    let text = match outage.is_open() {
        true => format!("Keys {first}–{last} became unavailable for writes here."),
        false => format!("Keys {first}–{last} could not be written here, for {}.", span(lasted_ns)),
    };
    Check {
        text,
        failure: Some(Evidence::Past { ns: from_ns + (lasted_ns / 2).clamp(1, EFFECT_NS) }),
    }
}

fn check_upgrades(upgraded: &[u16], run: &Simulation) -> Check {
    let left = (1..=run.options().nodes).filter(|node| !upgraded.contains(node)).map(NodeId);
    let left: Vec<String> = left.map(|node| node.to_string()).collect();
    match left.is_empty() {
        true => Check::new(true, "Each node was off for a second, without an outage.".into()),
        false => Check::new(
            false,
            format!(
                "Still to upgrade: {}. Keep each one off for a second, and restart it.",
                list(&left, "and")
            ),
        ),
    }
}

/// The mean throughput of the next seconds, and the middle one of their median latencies, in one site or in all.
fn measure(site: Option<u16>, session: &mut Session) -> Result<Performance, Error> {
    settle(session)?;
    let (mut requests, mut latencies_ns) = (0, [0; MEASURED_SECONDS]);
    for latency_ns in &mut latencies_ns {
        wait(session, SECOND_NS)?;
        let run = session.run().simulation();
        let second = run.outcome_view();
        requests += second.operations_per_second;
        *latency_ns =
            site.map_or(second.latency_ns, |it| run.latency_in_site_ns(it)).unwrap_or(SECOND_NS);
    }
    latencies_ns.sort_unstable();
    Ok(Performance {
        requests_per_second: requests / MEASURED_SECONDS as u32,
        latency_ns: latencies_ns[MEASURED_SECONDS / 2],
    })
}

/// The times in which keys could not be written, without the pauses of splits and transfers.
fn failures(run: &Simulation) -> Vec<Interruption> {
    run.interruptions().into_iter().filter(Interruption::is_failure).collect()
}

fn is_writable(run: &Simulation) -> bool {
    !run.interruptions().iter().any(Interruption::is_open)
}

/// Lets the reader's last changes finish. Returns whether they have.
fn settle(session: &mut Session) -> Result<bool, Error> {
    // Placement counts as at rest during a leader transfer.
    wait(session, 2 * POLL_INTERVAL_NS)?;
    wait_until(session, |run| run.is_at_rest() && is_writable(run))
}

fn wait_until(session: &mut Session, holds: fn(&Simulation) -> bool) -> Result<bool, Error> {
    for _ in 0..PATIENCE_NS / POLL_INTERVAL_NS {
        if holds(session.run().simulation()) {
            return Ok(true);
        }
        wait(session, POLL_INTERVAL_NS)?;
    }
    Ok(false)
}

fn wait(session: &mut Session, duration_ns: u64) -> Result<(), Error> {
    let end = SeekTarget::Time(session.run().simulation().time().as_nanos() + duration_ns);
    session.advance(end, StopConditions::default(), || true).map(drop)
}
