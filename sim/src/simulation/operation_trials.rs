//! Finds out how a cluster serves its clients: its health, its outages, its throughput, and what a crash would do.

use super::Simulation;
use super::futures::{Futures, Outcome};
use crate::course::lesson::Finding;
use crate::observer::is_writable;
use crate::view::{Effect, Interruption};
use shardscope_core::id::NodeId;
use shardscope_runtime::time_text::span;

const SECOND_NS: u64 = 1_000_000_000;
/// How long placement may take to finish, or a shard to recover. An election takes two to four seconds.
const PATIENCE_NS: u64 = 8 * SECOND_NS;
const POLL_INTERVAL_NS: u64 = SECOND_NS / 10;
/// A crash that stops writes has shown that after this time.
const EFFECT_NS: u64 = SECOND_NS / 2;

impl Futures<'_> {
    /// The mean throughput of three seconds, and the middle one of their median latencies, in one site or in all. That
    /// is 0 if two of the seconds have no answer.
    pub(super) fn measure(&mut self, site: Option<u16>) -> Outcome {
        let trial = move |run: &mut Simulation| {
            run.settle();
            let mut requests = 0;
            let [a, b, c] = [(); 3].map(|()| {
                run.wait(SECOND_NS);
                requests += u64::from(run.outcome_view().operations_per_second);
                Some(run.latency_ns(site)).filter(|it| *it > 0).unwrap_or(u64::MAX)
            });
            let latency_ns = Some(c.clamp(a.min(b), a.max(b))).filter(|it| *it < u64::MAX);
            (String::new(), requests / 3, latency_ns.unwrap_or(0))
        };
        self.trial(format!("measure {}", site.unwrap_or(0)), Box::new(trial))
    }

    pub(super) fn health(&mut self) -> Finding {
        let incidents = self.now.view_with(false).incidents;
        if let Some(fault) = incidents.iter().find(|it| it.ended_ns.is_none()) {
            let text = match fault.node.filter(|_| fault.fault.has(Effect::EndsProcess)) {
                Some(node) => format!("n{node} is down."),
                None => format!("A fault is still active: {}.", fault.text),
            };
            return Finding::new(false, text);
        }
        let trial = |run: &mut Simulation| (String::new(), run.settle().into(), 0);
        match self.trial("settle".into(), Box::new(trial)).1 {
            0 => Finding::new(false, "A shard cannot finish its move, or has no leader.".into()),
            _ => Finding::new(true, "No fault is active.".into()),
        }
    }

    /// `name` stands for all of `nodes`.
    pub(super) fn crash(&mut self, name: &str, nodes: &[NodeId]) -> Finding {
        let (what, nodes) = (format!("If {name} crashes"), nodes.to_vec());
        let trial = move |run: &mut Simulation| {
            let began = run.time();
            run.settle();
            let mut script = format!("wait {} us\n", run.time().since(began).as_micros());
            // No cluster survives its leader's crash without an election.
            if run.cluster.holds_timers() {
                run.follow("release_timers", &mut script);
            }
            for node in nodes {
                // A node that is down stays down.
                if run.cluster.is_up(node) {
                    run.follow(&format!("crash {node}"), &mut script);
                }
            }
            run.wait(EFFECT_NS);
            let is_writable = run.wait_until(Simulation::is_writable);
            let open = run.interruptions().into_iter().find(Interruption::is_open);
            let failure = open.map(|it| (script + "wait 4 s", it.first, it.last));
            failure.unwrap_or((String::new(), is_writable.into(), 0))
        };
        let found = match self.trial(what.clone(), Box::new(trial)) {
            (script, 0, _) if script.is_empty() => Finding::new(
                None,
                format!("{what}, slow or lossy links may keep writes from resuming."),
            ),
            (script, ..) if script.is_empty() => {
                Finding::new(true, format!("{what}, writes resume."))
            }
            (script, first, last) => {
                let waited = span(EFFECT_NS + PATIENCE_NS);
                let text =
                    format!("{what}, keys {first}–{last} stay unavailable for at least {waited}.");
                Finding { script, ..Finding::new(false, text) }
            }
        };
        let assumed = if self.now.cluster.holds_timers() {
            "This assumes that the timers are released."
        } else {
            ""
        };
        Finding { assumed: assumed.into(), ..found }
    }

    pub(super) fn outages(&self) -> Finding {
        // The first election is no outage, and neither is what has happened before the reader's turn.
        let since_ns = self.now.narrator.turn().map_or(0, |it| it.time.as_nanos());
        let (now_ns, min_ns) = (self.now.time().as_nanos(), self.now.options().outage_min_ns());
        let all = self.now.interruptions().into_iter().filter(|it| it.lasted_ns(now_ns) >= min_ns);
        let failures = all.filter(|it| {
            it.is_failure() && it.from_ns > 0 && it.to_ns.is_none_or(|ns| ns > since_ns)
        });
        let Some(outage) = failures.min_by_key(|it| it.from_ns) else {
            return Finding::new(true, "No key has had a write outage.".into());
        };
        let lasted_ns = outage.lasted_ns(now_ns);
        let Interruption { first, last, from_ns, .. } = outage;
        let text = format!("Keys {first}–{last} could not be written for {}.", span(lasted_ns));
        let past_ns = Some(from_ns + (lasted_ns / 2).clamp(1, EFFECT_NS));
        Finding { past_ns, ..Finding::new(false, text) }
    }
}

impl Simulation {
    /// The median latency in the last second, of all clients or of those in a site; 0 without requests.
    pub(super) fn latency_ns(&self, site: Option<u16>) -> u64 {
        let (load, now) = (&self.observer.history.load, self.time());
        let of_site = |site| load.latency_of(&self.options().clients_in_site(site), now).median_ns;
        site.map_or_else(|| load.performance(now).latency_ns, of_site)
    }

    fn is_writable(&self) -> bool {
        is_writable(&self.cluster, &self.observer.history) == Some(true)
    }

    /// Lets the last changes finish. Returns whether they have.
    fn settle(&mut self) -> bool {
        // Placement counts as at rest during a leader transfer.
        self.wait(2 * POLL_INTERVAL_NS);
        self.wait_until(|run| {
            run.descriptors().iter().all(|it| run.has_wanted_layout(it.shard)) && run.is_writable()
        })
    }

    fn wait_until(&mut self, holds: fn(&Self) -> bool) -> bool {
        for _ in 0..PATIENCE_NS / POLL_INTERVAL_NS {
            if holds(self) {
                return true;
            }
            self.wait(POLL_INTERVAL_NS);
        }
        false
    }
}
