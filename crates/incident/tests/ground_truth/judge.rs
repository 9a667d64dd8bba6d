//! Compares an analysis with the faults that were injected, and with the writes that clients saw acknowledged.

use openraft_recorder::Call;
use shardscope_incident::{Analysis, Cause, Observation, Period, Seen, WriteOutage};

use crate::plan::{Fault, Kind, Plan};
use crate::world::MS;

/// States are recorded every 100 ms, so the ends of an outage are no more exact than this.
pub(crate) const EDGE_MS: u64 = 150;
/// A fault can be noticed this long after it began, and its effects can outlast it by as much.
pub(crate) const SLACK_MS: u64 = 700;

/// Without a fault, a message arrives within this time.
const ARRIVAL_MS: u64 = 10;

/// What was compared, and what was wrong.
#[derive(Debug, Default)]
pub(crate) struct Verdict {
    pub(crate) observations: usize,
    /// Gaps between acknowledged writes that the analysis must find.
    pub(crate) gaps: usize,
    pub(crate) outages: usize,
    /// Outages in which no write "was seen to complete". A write does not refute them.
    pub(crate) uncertain_outages: usize,
    pub(crate) unknown_causes: usize,
    pub(crate) violations: usize,
    /// Runs that were not judged, because a clock was set and the analysis warns that it cannot tell by how much.
    pub(crate) warned: usize,
    pub(crate) errors: Vec<String>,
}

impl Verdict {
    /// Also prints the counts.
    pub(crate) fn assert_no_errors(&mut self) {
        let errors = std::mem::take(&mut self.errors);
        println!("{self:?}");
        assert!(errors.is_empty(), "{} errors:\n{}", errors.len(), errors.join("\n"));
    }
}

pub(crate) struct Judge<'a> {
    pub(crate) plan: &'a Plan,
    pub(crate) writes: &'a [(u64, u16)],
    pub(crate) analysis: &'a Analysis,
}

fn is_of_log(kind: Kind) -> bool {
    matches!(
        kind,
        Kind::StuckAppend | Kind::StuckSaveCommitted | Kind::StuckFlush | Kind::SlowAppend
    )
}

/// Whether a node with this fault may be unable to store entries or to answer.
fn hinders(kind: Kind) -> bool {
    is_of_log(kind)
        || matches!(kind, Kind::Crash | Kind::Wipe | Kind::Pause | Kind::Shutdown | Kind::FullDisk)
}

impl Judge<'_> {
    fn ms(&self, period: Period) -> (u64, u64) {
        (period.from / MS, period.to.unwrap_or(self.analysis.length_ns) / MS)
    }

    pub(crate) fn judge(&self, verdict: &mut Verdict) {
        if self.plan.set_back_ms > 0
            && self.analysis.notes.iter().any(|note| note.starts_with("a clock was set"))
        {
            return verdict.warned += 1;
        }
        let mut wrong =
            |what: String| verdict.errors.push(format!("seed {}: {what}", self.plan.seed));
        for one in self.analysis.observations.iter().filter(|one| !self.is_true(one)) {
            wrong(format!("no fault fits {one:?}"));
        }
        let wipe = self.plan.faults.iter().find(|fault| fault.kind == Kind::Wipe);
        let is_recorded = |fault: &&Fault| {
            self.plan.copied_ms[usize::from(fault.node - 1)] > Some(fault.to_ms + 300)
                && self.plan.lost_records.iter().all(|lost| lost.node != fault.node)
        };
        let violations =
            self.analysis.observations.iter().filter(|one| one.seen.is_violation()).count();
        // In format 1, a snapshot can refill the store before its first state that counts.
        if wipe.filter(is_recorded).is_some() && violations == 0 && !self.plan.is_format_1 {
            wrong("the lost log was missed".into());
        }
        let outages =
            || self.analysis.outages.iter().filter(|outage| outage.leader_before.is_some());
        for outage in outages() {
            let (from, to) = self.ms(outage.period);
            // A killed process loses its last records.
            let mut inside =
                self.writes.iter().filter(|(ms, _)| from + EDGE_MS < *ms && ms + EDGE_MS < to);
            let is_named = |node| outage.former_leaders.iter().any(|former| former.0 == node);
            if let Some(write) = inside.find(|(ms, node)| {
                outage.is_certain && !is_named(*node) && !self.plan.has(*node, Kind::Crash, ms + 20)
            }) {
                wrong(format!("the write {write:?} completed in {outage:?}"));
            } else if self.is_groundless(outage) {
                wrong(format!("nothing hindered writes in {outage:?}"));
            } else if !self.is_right_cause(outage) {
                wrong(format!("wrong cause: {outage:?}"));
            }
        }
        let gaps = self.gaps();
        for &(from, to) in &gaps {
            let periods = self.analysis.outages.iter().map(|outage| self.ms(outage.period));
            let covered: u64 = periods.map(|(a, b)| b.min(to).saturating_sub(a.max(from))).sum();
            // Without the state machine's records, a write counts when it is committed. A slow log store delays its
            // reply.
            let is_blurred = !self.plan.has_machine
                && self.plan.during(from, to).any(|fault| fault.kind == Kind::SlowAppend);
            if to - from > covered + if is_blurred { 6 * EDGE_MS } else { 3 * EDGE_MS } {
                wrong(format!(
                    "no write completed from {from} to {to} ms, and outages cover {covered} ms of it"
                ));
            }
        }
        verdict.observations += self
            .analysis
            .observations
            .iter()
            .filter(|one| !matches!(one.seen, Seen::Leads { .. } | Seen::Campaigned { .. }))
            .count();
        verdict.gaps += gaps.len();
        verdict.outages += outages().count();
        verdict.uncertain_outages += outages().filter(|outage| !outage.is_certain).count();
        verdict.unknown_causes +=
            outages().filter(|outage| outage.explanation.cause == Cause::Unknown).count();
        verdict.violations += violations;
    }

    /// The long times without an acknowledged write, while all nodes were recorded.
    pub(crate) fn gaps(&self) -> Vec<(u64, u64)> {
        let copied = self.plan.copied_ms.iter().min().copied().flatten();
        let Some(end) =
            copied.filter(|_| self.plan.has_writes).map(|ms| ms.min(self.analysis.length_ns / MS))
        else {
            return Vec::new();
        };
        let end = end.min(self.plan.writes_until_ms);
        let times: Vec<u64> =
            self.writes.iter().map(|(ms, _)| *ms).filter(|ms| *ms < end).chain([end]).collect();
        times
            .windows(2)
            .map(|pair| (pair[0], pair[1]))
            .filter(|(from, to)| to - from > 3 * EDGE_MS)
            .collect()
    }

    /// Whether faults like this lasted for the whole period, give or take the slack.
    fn covers(&self, period: Period, is_it: impl Fn(&Fault) -> bool) -> bool {
        let (from, to) = self.ms(period);
        let is_near =
            |ms: u64| self.plan.during(ms.saturating_sub(SLACK_MS), ms + SLACK_MS).any(&is_it);
        self.plan.during(from.saturating_sub(EDGE_MS), to + EDGE_MS).any(&is_it)
            && (from..=to).step_by(50).all(is_near)
    }

    fn is_true(&self, Observation { node, period, seen, .. }: &Observation) -> bool {
        let own = |is_it: fn(Kind) -> bool| {
            self.covers(*period, |fault| fault.node == node.0 && is_it(fault.kind))
        };
        let stops =
            |kind| matches!(kind, Kind::Crash | Kind::Wipe | Kind::Shutdown | Kind::FullDisk);
        match seen {
            // A delayed message can be the first sign of an election.
            Seen::Leads { .. } => {
                let at = period.from / MS;
                let is_delay = |fault: &Fault| matches!(fault.kind, Kind::Delay(_) | Kind::Pause);
                !self.plan.has(node.0, Kind::Crash, at.saturating_sub(ARRIVAL_MS))
                    || !self.plan.has(node.0, Kind::Crash, at + ARRIVAL_MS)
                    || self.plan.during(at.saturating_sub(SLACK_MS), at).any(is_delay)
            }
            Seen::Campaigned { .. } => true,
            Seen::Lossy { peers, .. } => self.covers(*period, |fault| {
                let is_sick = [*node, peers[0]].iter().any(|node| node.0 == fault.node)
                    && hinders(fault.kind);
                is_sick
                    || fault.hits_link(node.0, peers[0].0)
                    || fault.hits_link(peers[0].0, node.0)
            }),
            Seen::LostEntries { .. } | Seen::LostVote { .. } => self
                .plan
                .faults
                .iter()
                .any(|fault| (fault.node, fault.kind) == (node.0, Kind::Wipe)),
            Seen::Error { text } => {
                text.contains("No space left on device") && own(|kind| kind == Kind::FullDisk)
            }
            // A new process can hang while it starts, here and in the next case.
            Seen::RaftStopped { .. } => {
                let start = Period { from: period.from, to: Some(period.from) };
                let ends_raft = |kind| matches!(kind, Kind::Shutdown | Kind::FullDisk);
                self.covers(start, |fault| fault.node == node.0 && ends_raft(fault.kind))
                    && self.covers(*period, |fault| {
                        fault.node == node.0
                            && (ends_raft(fault.kind)
                                || matches!(fault.kind, Kind::StuckAppend | Kind::StuckApply))
                    })
            }
            Seen::Restarted { .. } => {
                own(|kind| hinders(kind) || kind == Kind::StuckApply)
                    && self
                        .plan
                        .faults
                        .iter()
                        .any(|fault| fault.node == node.0 && stops(fault.kind))
            }
            Seen::Ended => own(|kind| matches!(kind, Kind::Crash | Kind::Wipe | Kind::Pause)),
            Seen::Paused { .. } => own(|kind| kind == Kind::Pause),
            Seen::SlowCalls { call: Some(Call::Append | Call::SaveVote), .. } => {
                own(|kind| matches!(kind, Kind::StuckAppend | Kind::SlowAppend))
            }
            Seen::SlowCalls { call: Some(Call::SaveCommitted), .. } => own(is_of_log),
            Seen::SlowCalls { call: Some(Call::Apply), .. } | Seen::NotApplied => {
                own(|kind| kind == Kind::StuckApply)
            }
            Seen::NotFlushed | Seen::NoRequests => own(is_of_log),
            Seen::Unanswered { peers, were_peers_well, .. }
            | Seen::Delayed { peers, were_peers_well, .. } => peers.iter().all(|peer| {
                let blames_network = *were_peers_well
                    && matches!(
                        seen,
                        Seen::Unanswered { traffic: shardscope_incident::Traffic::All, .. }
                    );
                let hits_link = |fault: &Fault| {
                    fault.hits_link(node.0, peer.0) || fault.hits_link(peer.0, node.0)
                };
                let (from, to) = self.ms(*period);
                // A link is seen to work again only when it is next used.
                let early = Period {
                    from: period.from,
                    to: Some(from.max(to.saturating_sub(8 * self.plan.heartbeat_ms + 1_000)) * MS),
                };
                let may_explain = |fault: &Fault| {
                    [peer.0, node.0].contains(&fault.node)
                        && (hinders(fault.kind) || fault.kind == Kind::StuckApply)
                };
                self.covers(early, |fault| {
                    hits_link(fault) || !blames_network && may_explain(fault)
                })
            }),
            _ => false,
        }
    }

    /// Whether the leader stayed the same, and the only fault stopped one other node. Without clients, no write can
    /// refute such an outage.
    fn is_groundless(&self, outage: &WriteOutage) -> bool {
        let Some(leader) = outage.leader_before.filter(|node| outage.leader_after == Some(*node))
        else {
            return false;
        };
        let (from, to) = self.ms(outage.period);
        let is_election = |one: &Observation| {
            matches!(one.seen, Seen::Leads { .. } | Seen::Campaigned { .. })
                && (from.saturating_sub(EDGE_MS)..=to).contains(&(one.period.from / MS))
        };
        matches!(self.plan.faults[..], [Fault { node, kind: Kind::Pause | Kind::Crash, .. }] if node != leader.0)
            && !self.analysis.observations.iter().any(is_election)
    }

    fn is_right_cause(&self, outage: &WriteOutage) -> bool {
        let (from, leader) =
            (self.ms(outage.period).0, outage.leader_before.map_or(0, |node| node.0));
        let last_writes =
            self.writes.iter().filter(|(ms, _)| (from.saturating_sub(100)..=from).contains(ms));
        let writers: Vec<u16> = last_writes.map(|(_, node)| *node).collect();
        let at_start = || {
            self.plan
                .during(from.saturating_sub(EDGE_MS), from + EDGE_MS + 2 * self.plan.heartbeat_ms)
        };
        let stops_leader = |fault: &Fault| {
            fault.node == leader && (hinders(fault.kind) || fault.kind == Kind::StuckApply)
        };
        let is_right = match &outage.explanation.cause {
            Cause::Unknown => return true,
            Cause::Leader(_) => at_start().any(stops_leader),
            Cause::NoMajority(_) => {
                let is_lost = |node: &u16| {
                    let is_removed = self
                        .plan
                        .during(0, from + SLACK_MS)
                        .any(|fault| (fault.node, fault.kind) == (*node, Kind::Remove));
                    let is_cut = |fault: &Fault| {
                        *node != leader
                            && (fault.hits_link(leader, *node) || fault.hits_link(*node, leader))
                    };
                    is_removed
                        || at_start().any(|fault| {
                            fault.node == *node && hinders(fault.kind) || is_cut(fault)
                        })
                };
                2 * (1..=self.plan.nodes).filter(is_lost).count() >= usize::from(self.plan.nodes)
            }
            // Only a node with a reason campaigns, and a leader that had already failed was not deposed by it.
            Cause::Election { node, .. } => {
                let has_failed = |fault: &&Fault| {
                    fault.node == leader
                        && matches!(fault.kind, Kind::Crash | Kind::Pause | Kind::Isolate)
                };
                let was_down = self
                    .plan
                    .during(from, from)
                    .filter(has_failed)
                    .any(|fault| fault.to_ms > from + 2 * EDGE_MS);
                node.0 != leader
                    && self.plan.during(0, from + SLACK_MS).next().is_some()
                    && !was_down
            }
            Cause::Removed => self
                .plan
                .during(0, from + SLACK_MS)
                .any(|fault| (fault.node, fault.kind) == (leader, Kind::Remove)),
            _ => false,
        };
        // A single write can be the last one of a former leader.
        is_right && (writers.len() < 2 || writers.contains(&leader))
    }
}
