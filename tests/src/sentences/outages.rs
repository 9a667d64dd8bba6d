//! Checks every outage, range and count that the engine reports against the oracle.

use shardscope_engine::cluster::SimulatedCluster as _;
use shardscope_engine::history::OperationCounts;
use shardscope_runtime::time_text::{clock, span};
use shardscope_sim::view::{Availability, Interruption, Statement, View};
use shardscope_sim::{OperationOutcome, ReplayFindings, ReplayOutcome, Report, Simulation};

use super::SentenceCheck;
use super::ledger::Ledger;
use super::oracle::{Gap, Oracle, SHORTEST_NS};

const SECOND_NS: u64 = 1_000_000_000;

/// The true outages at one moment.
pub(crate) struct Outages<'a> {
    oracle: &'a Oracle,
    gaps: Vec<Gap>,
    now_ns: u64,
    check: &'a mut SentenceCheck,
}

impl<'a> Outages<'a> {
    pub(crate) fn new(oracle: &'a Oracle, run: &Simulation, check: &'a mut SentenceCheck) -> Self {
        Self { oracle, gaps: oracle.gaps(run), now_ns: run.time().as_nanos(), check }
    }

    fn expect(&mut self, is_true: bool, claim: impl FnOnce() -> String) {
        self.check.compared += 1;
        if !is_true {
            let text =
                format!("{}: {}; the outages are {:?}", clock(self.now_ns), claim(), self.gaps);
            self.check.failures.push(text);
        }
    }

    fn of(&self, first: u64, last: u64) -> Vec<Gap> {
        self.gaps.iter().copied().filter(|gap| gap.first <= last && first <= gap.last).collect()
    }

    fn longest_ns(&self, gaps: &[Gap]) -> Option<u64> {
        gaps.iter().map(|gap| gap.length_ns(self.now_ns)).max()
    }

    /// Checks the list that the timeline draws and that `--json` prints.
    pub(crate) fn check_list(&mut self, all: &[Interruption]) {
        let mut said = Vec::new();
        for (first, last) in self.oracle.ranges() {
            let own = all.iter().filter(|one| one.is_measured() && one.touches(first, last));
            said.extend(own.map(|one| Gap { first, last, from_ns: one.from_ns, to_ns: one.to_ns }));
        }
        self.expect(said == self.gaps, || format!("the list has {said:?}"));
        for one in all.iter().filter(|one| !one.is_measured()) {
            // A write in flight may still be acknowledged, and a new leader acknowledges one at the very end.
            let during = one.from_ns + SHORTEST_NS..one.to_ns.unwrap_or(self.now_ns);
            let mut writes = self.oracle.writes(one.first, one.last);
            let write = writes
                .find(|(from, to)| during.contains(from) && to.is_some_and(|ns| ns < during.end));
            self.expect(write.is_none(), || format!("{one:?} has the write {write:?}"));
        }
    }

    /// Checks the outage lengths that the Numbers panel attributes to faults.
    pub(crate) fn check_faults(&mut self, view: &View, all: &[Interruption]) {
        for incident in &view.incidents {
            let is_it = |one: &Interruption| {
                one.to_ns >= Some(incident.at_ns) && Some(one.lasted_ns(0)) == incident.outage_ns
            };
            self.expect(incident.outage_ns.is_none() || all.iter().any(is_it), || {
                format!("{incident:?}")
            });
        }
    }

    /// Checks the Numbers panel and the headline.
    pub(crate) fn check_view(&mut self, view: &View) {
        for shard in &view.shards {
            let own = self.of(shard.first, shard.last);
            if let Some(longest_ns) = self.longest_ns(&own) {
                self.expect(shard.longest_gap_ns == longest_ns, || format!("{shard:?}"));
            }
            let since_ns = self.now_ns - shard.since_ns;
            // A merged shard has the outages of several pieces.
            let newest = own.iter().rev().max_by_key(|gap| gap.to_ns.unwrap_or(u64::MAX));
            let is_right = match newest.map(|gap| (gap.from_ns, gap.to_ns)) {
                Some((from_ns, None)) => {
                    shard.availability != Availability::Writable
                        && since_ns == from_ns.max(self.oracle.merged_ns(shard.first, shard.last))
                }
                Some((_, Some(to_ns))) => {
                    shard.availability != Availability::Writable || since_ns >= to_ns
                }
                None => true,
            };
            self.expect(is_right, || format!("{shard:?}"));
        }
        let shown = view.captions.iter().filter(|caption| caption.shown_ns.is_some());
        let Some(headline) = shown.max_by_key(|caption| caption.shown_ns) else { return };
        let say = headline.text.replace("**", "");
        let open: Vec<Gap> = self.gaps.iter().copied().filter(|gap| gap.to_ns.is_none()).collect();
        match &headline.statement {
            Some(Statement::NotWritable { keys, others, .. }) => {
                let is_named = |gap: &Gap| {
                    keys.iter().chain(others).any(|k| k.0 <= gap.first && gap.last <= k.1)
                };
                self.expect(open.iter().all(is_named), || say.clone());
            }
            Some(Statement::AllDown | Statement::NoClients { .. }) => {}
            // The script's author wrote this headline.
            None if headline.phase == 0 => {}
            _ => self.expect(open.is_empty(), || say.clone()),
        }
        if let Some(Statement::WasNotWritable { keys, times, longest_ns, .. }) = &headline.statement
        {
            self.expect(say.contains(&span(*longest_ns)), || say.clone());
            // Any other wording claims a measured outage.
            if !say.contains("had no working leader") && !say.contains("were held up by a merge") {
                self.check_past(keys, *times as usize, *longest_ns, &say);
            }
        }
        if say.contains("Writes still succeed") || say.contains("no client has to wait") {
            let mut acknowledged = self.oracle.writes(0, u64::MAX).filter_map(|(_, ns)| ns);
            let is_recent = acknowledged.any(|ns| ns + SECOND_NS >= self.now_ns);
            self.expect(is_recent || headline.statement.is_none(), || say.clone());
        }
    }

    /// A node that "took over" has got its keys during the outage that the sentence has just named.
    pub(crate) fn check_takeover(&mut self, view: &View, all: &[Interruption], ledger: &Ledger) {
        let Some(headline) = view.captions.last().filter(|it| it.text.contains("took over")) else {
            return;
        };
        let Some(Statement::WasNotWritable { times, longest_ns, leaders, .. }) =
            &headline.statement
        else {
            return;
        };
        // With one outage for each range, the sentence is about all of them.
        let named = || all.iter().filter(|it| *times == 1 || it.lasted_ns(0) == *longest_ns);
        for node in leaders {
            let mut wins_ns = ledger.wins_ns.iter().filter(|it| it.0 == *node).map(|it| it.1);
            let ends_it = |ns| {
                named().any(|it| {
                    it.from_ns <= ns && it.to_ns.is_some_and(|end| ns <= end + SHORTEST_NS)
                })
            };
            self.expect(wins_ns.any(ends_it), || {
                format!("{}: n{node} did not end it", headline.text)
            });
        }
    }

    /// The outages that ended after some moment have exactly these keys, this count and this longest length.
    fn check_past(&mut self, keys: &[(u64, u64)], times: usize, longest_ns: u64, say: &str) {
        let has = |key: u64| keys.iter().any(|(first, last)| (*first..=*last).contains(&key));
        let fits = |since: &Gap| {
            let recent: Vec<Gap> =
                self.gaps.iter().copied().filter(|gap| gap.to_ns >= since.to_ns).collect();
            let count = |first: u64| recent.iter().filter(|gap| gap.first == first).count();
            let ranges = self.oracle.ranges();
            ranges.iter().all(|(first, last)| [has(*first), has(*last)] == [count(*first) > 0; 2])
                && ranges.iter().map(|(first, _)| count(*first)).max() == Some(times)
                && self.longest_ns(&recent) == Some(longest_ns)
        };
        self.expect(self.gaps.iter().any(fits), || say.into());
    }

    /// Checks the branches, comparisons, Futures, operation counts and the report.
    pub(crate) fn check_run(&mut self, run: &Simulation) {
        let count = |outcome| self.oracle.count(outcome, 0, u64::MAX);
        let counts = OperationCounts {
            succeeded: count(OperationOutcome::Ok),
            failed: count(OperationOutcome::Failed),
            unknown: count(OperationOutcome::Unknown),
        };
        self.expect(run.history().clients.counts == counts, || {
            format!("{counts:?} are counted wrongly")
        });
        for slow in run.history().slowdowns(&run.interruptions(), run.time()) {
            let succeeded =
                |from_ns, to_ns| self.oracle.count(OperationOutcome::Ok, from_ns, to_ns);
            let mut before = (0..slow.from_ns).step_by(500_000_000);
            let is_right = slow.operations == succeeded(slow.from_ns, slow.to_ns)
                && before.any(|ns| 2 * succeeded(ns, ns + SECOND_NS / 2) == slow.rate_before);
            self.expect(is_right, || format!("{slow:?}"));
        }
        let report = Report::of(run, &ReplayFindings::default(), None);
        let impact = &report.sections[0];
        let rows: Vec<&Vec<String>> =
            impact.table.iter().filter(|row| row[1] == "write outage").collect();
        self.expect(rows.is_empty() == self.gaps.is_empty(), || format!("the report has {rows:?}"));
        let Some(longest_ns) = self.longest_ns(&self.gaps) else { return };
        self.check_table(&rows, impact.text.iter().all(|text| !text.starts_with("Not shown")));
        self.expect(run.outcome().outage_ns == longest_ns, || format!("{:?}", run.outcome()));
        let (open, ended): (Vec<Gap>, Vec<Gap>) =
            self.gaps.iter().partition(|gap| gap.to_ns.is_none());
        let (result, replay) = (run.outcome_view(), ReplayOutcome::of(run, 0));
        let since_ns = open.iter().map(|gap| gap.from_ns).min();
        let ended_ns = self.longest_ns(&ended);
        let is_right = (ended_ns.is_none() || result.longest_outage_ns == ended_ns)
            && (since_ns.is_none() || result.unwritable_since_ns == since_ns);
        self.expect(is_right, || format!("{result:?}"));
        // In a replay, a longer time without a leader takes its place. `check_list` has checked that no write succeeded
        // in it.
        let at_least = |ns: u64, is_open: bool| {
            let all = run.interruptions().into_iter();
            let inferred = all.filter(|one| !one.is_measured() && one.is_open() == is_open);
            let inferred = inferred.filter(|one| one.is_failure() || !is_open);
            inferred.map(|one| one.lasted_ns(run.time().as_nanos())).fold(ns, u64::max)
        };
        let is_right = match self.longest_ns(&open) {
            Some(ns) => (replay.is_recovered, replay.outage_ns) == (false, at_least(ns, true)),
            None => !replay.is_recovered || replay.outage_ns == at_least(longest_ns, false),
        };
        self.expect(is_right, || format!("Futures have {} ns", replay.outage_ns));
        let summary = run.summary();
        for gap in self.gaps.clone() {
            let has = |(first, last, ns): &(u64, u64, u64)| {
                *first <= gap.first && gap.last <= *last && *ns == gap.length_ns(self.now_ns)
            };
            self.expect(summary.outages.iter().any(has), || format!("Compare lacks {gap:?}"));
        }
        // Only a violation, or two findings that are ongoing or more costly, can displace the outage from the title.
        let title = &report.title;
        let is_named =
            since_ns.map_or(title.contains(&span(longest_ns)), |ns| title.contains(&clock(ns)));
        let is_outranked = title.contains("Throughput") && title.contains("since");
        self.expect(is_named || is_outranked || !run.violations().is_empty(), || title.clone());
    }

    /// The rows of a shard and of its ancestors must add up to the shard's outages.
    fn check_table(&mut self, rows: &[&Vec<String>], is_complete: bool) {
        for (first, last) in self.oracle.ranges().into_iter().filter(|_| is_complete) {
            let has_keys = |row: &&&Vec<String>| {
                let keys: Vec<u64> = row[0].split('–').filter_map(|key| key.parse().ok()).collect();
                keys[0] <= first && last <= keys[1]
            };
            let (own, rows): (_, Vec<_>) =
                (self.of(first, last), rows.iter().filter(has_keys).collect());
            let times: usize = rows.iter().filter_map(|row| row[2].parse::<usize>().ok()).sum();
            let longest = self.longest_ns(&own).map(span);
            let total = span(own.iter().map(|gap| gap.length_ns(self.now_ns)).sum());
            let is_right = times == own.len()
                && longest.is_none_or(|longest| rows.iter().any(|row| row[3] == longest))
                && (rows.len() != 1 || rows[0][4].starts_with(&total));
            self.expect(is_right, || format!("the report has {rows:?} for {first} to {last}"));
        }
    }
}
