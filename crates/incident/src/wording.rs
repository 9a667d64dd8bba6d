//! Puts observations, outages and causes into words. The command, the report and the page all use these sentences.
//!
//! Nodes are displayed with their names only within `with_names`.

use openraft_recorder::Call;
use shardscope_runtime::id::NodeId;
use shardscope_runtime::time_text::span;

use crate::analysis::Analysis;
use crate::cause::Cause;
use crate::observe::{Observation, Seen, Traffic};
use crate::outages::WriteOutage;
use crate::text::{counted, list};
use crate::timeline::{Membership, NOTABLE_NS, Period};

pub(crate) fn describe_members(Membership { sets, learners, .. }: &Membership) -> String {
    let also =
        if learners.is_empty() { String::new() } else { format!("; learners: {}", list(learners)) };
    match &sets[..] {
        [old, new] => format!(
            "the voters were changing: a write needed a majority of both the old ones ({}) and the new ones ({}){also}",
            list(old),
            list(new)
        ),
        _ => format!("voters: {}{also}", list(&sets.concat())),
    }
}

/// The store and the action of a call.
fn call_words(call: Option<Call>) -> (&'static str, &'static str) {
    call.map_or(("the disk", "flush"), |call| (call.store(), call.action()))
}

impl Analysis {
    /// `for 4.92 s`, or how long it had lasted when the recordings end.
    fn lasted(&self, period: Period) -> String {
        let length = span(period.length(self.length_ns));
        if period.to.is_some() {
            format!("for {length}")
        } else {
            format!("for the last {length} of the recordings")
        }
    }

    fn downtime(&self, node: NodeId, period: Period) -> String {
        if period.to.is_none() {
            let lasted = self.lasted(period);
            return format!(
                "{node} was down {lasted}; its next process had not started raft by then"
            );
        }
        let bound = if self.follows_gap(node, period.from) { "at least " } else { "" };
        let length = span(period.length(self.length_ns));
        format!("{node} was down for {bound}{length}, and came back as a new process")
    }

    /// Describes an observation, without a full stop.
    pub(crate) fn evidence(&self, Observation { node, period, seen }: &Observation) -> String {
        let stops = |other: &Observation| {
            other.node == *node
                && other.seen.is_absence()
                && period.to.is_some_and(|to| to.abs_diff(other.period.from) < NOTABLE_NS)
        };
        let is_of_store =
            matches!(seen, Seen::SlowCalls { count: 1, .. } | Seen::NotFlushed | Seen::NotApplied);
        let until = if is_of_store && self.observations.iter().any(stops) {
            " until raft or its process stopped"
        } else {
            ""
        };
        let lasted = self.lasted(*period) + until;
        match seen {
            Seen::LostEntries { had, has: 0 } => format!(
                "{node} came back with its log empty, although it had flushed the entries up to {had}"
            ),
            Seen::LostEntries { had, has } => format!(
                "{node} came back with its log up to entry {has}, although it had flushed those up to {had}"
            ),
            Seen::LostVote { had, has } => format!(
                "{node} came back in term {has}, although it had stored a vote in term {had}"
            ),
            Seen::DifferentEntry { index, term, other, other_term } => {
                format!(
                    "{node} applied an entry of term {term} at index {index}, where {other} applied one of term {other_term}"
                )
            }
            Seen::Error { text } => format!("{node}: {text}"),
            Seen::RaftStopped { did_process_run: true } => {
                format!("raft was stopped on {node} {lasted}, while its process kept running")
            }
            Seen::RaftStopped { .. } => format!("raft was stopped on {node} {lasted}"),
            Seen::Restarted { .. } => self.downtime(*node, *period),
            Seen::Ended => format!("{node} recorded nothing and answered no request {lasted}"),
            Seen::Paused { during: None } => {
                format!("{node} recorded nothing {lasted}; then the same process continued")
            }
            Seen::Paused { during: Some(call) } => {
                format!(
                    "{node} recorded nothing {lasted}, during a call to {}; then the same process continued",
                    call.action()
                )
            }
            Seen::Blocked => {
                format!("the process of {node} ran, but raft reported no state {lasted}")
            }
            Seen::SlowCalls { call, count, longest_ns } => {
                let (store, action) = call_words(*call);
                match count {
                    1 => format!("a call to {action} in {store} of {node} did not return {lasted}"),
                    _ => format!(
                        "{store} of {node} was slow {lasted}: the longest of {count} slow calls took {} to {action}",
                        span(*longest_ns)
                    ),
                }
            }
            Seen::NotFlushed => format!(
                "the log store of {node} reported no entry as flushed {lasted}, although entries were waiting"
            ),
            Seen::NotApplied => {
                format!("{node} applied no entry {lasted}, although committed entries were waiting")
            }
            Seen::NoRequests => format!(
                "{node} sent no request {lasted}, although it ran and believed it was the leader"
            ),
            Seen::Unanswered { peers, traffic, count, .. } => {
                let count = u64::from(*count);
                let requests = match traffic {
                    Traffic::All => counted(count, "request", "requests"),
                    Traffic::Entries => {
                        counted(count, "request with entries", "requests with entries")
                    }
                    Traffic::Snapshots => counted(count, "snapshot", "snapshots"),
                };
                format!("{requests} from {node} to {} timed out or failed {lasted}", list(peers))
            }
            Seen::Delayed { peers, delay_ns, .. } => {
                format!(
                    "requests from {node} to {} took about {} or timed out {lasted}",
                    list(peers),
                    span(*delay_ns)
                )
            }
            Seen::Lossy { peers, failed, sent } => {
                format!(
                    "requests from {node} to {} failed on and off {lasted}: {failed} of {sent}",
                    list(peers)
                )
            }
            Seen::Campaigned { term } => {
                format!("{node} called an election in term {term}, and was not seen to win it")
            }
            Seen::Leads { term } => format!("{node} led in term {term}"),
        }
    }

    /// Names the nodes that are no members any more at this time, without a full stop.
    pub(crate) fn describe_removals(&self, at: u64) -> Option<String> {
        let nodes = self.removed_at(at);
        let verb = if nodes.len() == 1 { "was" } else { "were" };
        (!nodes.is_empty()).then(|| format!("{} {verb} removed from the membership", list(&nodes)))
    }

    /// Describes an outage without its cause, starting in lower case.
    pub(crate) fn describe_outage(&self, outage: &WriteOutage) -> String {
        let write = if outage.former_leaders.is_empty() { "write" } else { "new write" };
        let what = if outage.is_certain { "completed" } else { "was seen to complete" };
        let what = format!("no {write} {what}");
        let then = match (outage.leader_before, outage.leader_after) {
            (before, Some(after)) if before == Some(after) => {
                format!("; then {after} could complete writes again")
            }
            (_, Some(after)) => match self.early_lead(after, outage.period) {
                Some(at) => format!(
                    "; then {after} could complete writes. It had led since {}",
                    self.time_of_day(at)
                ),
                None => format!("; then {after} led"),
            },
            _ => String::new(),
        };
        let has_led = self.observations.iter().any(|one| matches!(one.seen, Seen::Leads { .. }));
        match (outage.leader_before, outage.period.to) {
            (None, None) if has_led || !outage.is_certain => {
                format!("{what} in the whole recording")
            }
            (None, None) => "no node led in the recorded time, so no write completed".into(),
            (None, Some(to)) => format!("{what} in the first {}{then}", span(to)),
            _ => format!("{what} {}{then}", self.lasted(outage.period)),
        }
    }

    /// When a node was last elected in a period, if that was long before its end.
    fn early_lead(&self, node: NodeId, period: Period) -> Option<u64> {
        let leads = self
            .observations
            .iter()
            .filter(|one| one.node == node && matches!(one.seen, Seen::Leads { .. }));
        let at = leads.map(|one| one.period.from).rfind(|at| period.has(*at))?;
        (at + 2 * NOTABLE_NS < period.to?).then_some(at)
    }

    /// The likely cause of an outage, without a full stop.
    pub(crate) fn describe_cause(&self, outage: &WriteOutage) -> String {
        let leader = outage.leader_before.map_or("no node".into(), |node| node.to_string());
        let are_records_lost = self.lost_records.iter().any(|(node, lost)| {
            outage.leader_before == Some(*node) && lost.contains(&outage.period.from)
        });
        match &outage.explanation.cause {
            Cause::Unknown if are_records_lost => format!(
                "unknown, because the leader, {leader}, has lost its records of that time: its disk may have been \
                 replaced or restored"
            ),
            Cause::Unknown => "unknown".into(),
            Cause::Leader(at) => {
                let one = &self.observations[*at];
                format!("{}, and {} was the leader", meaning(one), one.node)
            }
            Cause::NoMajority(all) if outage.leader_before.is_some() => {
                format!("the leader, {leader}, lacked a majority, because {}", self.meanings(all))
            }
            Cause::NoMajority(all) => {
                format!("no node had a majority, because {}", self.meanings(all))
            }
            Cause::Election { node, term } => format!(
                "{leader} stepped down, because {node} had called an election in term {term}"
            ),
            Cause::Transfer { node } => format!("{leader} transferred its leadership to {node}"),
            Cause::Removed => format!("the leader, {leader}, was removed from the voters"),
            Cause::NoVoters => "no recorded node was a member of an initialized cluster".into(),
        }
    }

    /// A sentence about the other faults that prolonged an outage.
    pub(crate) fn describe_prolongation(&self, outage: &WriteOutage) -> Option<String> {
        let later = &outage.explanation.prolonged_by;
        let all = [outage.explanation.cause.observations(), later].concat();
        (!later.is_empty()).then(|| {
            format!(
                "For part of the outage, no node had a majority. These faults overlap with the outage: {}.",
                self.meanings(&all)
            )
        })
    }

    fn meanings(&self, observations: &[usize]) -> String {
        let mut all: Vec<String> = Vec::new();
        for text in observations.iter().map(|at| meaning(&self.observations[*at])) {
            if !all.contains(&text) {
                all.push(text);
            }
        }
        match all.split_last() {
            Some((last, others @ [_, _, ..])) => format!("{}; and {last}", others.join("; ")),
            _ => all.join(", and "),
        }
    }
}

/// What an observation likely means, in a few words.
pub(crate) fn meaning(Observation { node, seen, .. }: &Observation) -> String {
    match seen {
        Seen::LostEntries { .. } => format!("{node} lost flushed entries"),
        Seen::LostVote { .. } => format!("{node} lost its vote"),
        Seen::DifferentEntry { other, .. } => {
            format!("{node} and {other} applied different entries")
        }
        Seen::Error { text } => format!("{node} failed ({text})"),
        Seen::RaftStopped { .. } => format!("raft stopped on {node}"),
        Seen::Restarted { was_slow: true } => {
            format!("the process of {node} ended and was slow to restart")
        }
        // A process that froze and was killed later leaves the same records.
        Seen::Restarted { .. } | Seen::Ended => format!("the process of {node} ended or froze"),
        Seen::Paused { .. } => format!("the process of {node} was paused or blocked"),
        Seen::Blocked => format!("the async runtime of {node} was blocked"),
        Seen::SlowCalls { call, count, longest_ns } => {
            let state = if *count == 1 && *longest_ns > 4 * NOTABLE_NS { "stuck" } else { "slow" };
            format!("{} of {node} was {state}", call_words(*call).0)
        }
        Seen::NotFlushed => format!("the log store of {node} did not flush"),
        Seen::NotApplied => format!("{node} stopped applying entries"),
        Seen::NoRequests => format!("raft was stuck on {node}, perhaps in a call of its log store"),
        Seen::Unanswered { peers, traffic: Traffic::All, were_peers_well: true, .. } => {
            let connections = if peers.len() > 1 { "connections" } else { "connection" };
            format!("the network {connections} from {node} to {} failed", list(peers))
        }
        Seen::Unanswered { peers, traffic: Traffic::Entries, .. } => {
            format!("{} did not acknowledge the entries of {node}", list(peers))
        }
        Seen::Unanswered { peers, traffic: Traffic::Snapshots, .. } => {
            format!("the snapshots from {node} to {} failed", list(peers))
        }
        Seen::Unanswered { peers, .. } => format!("{node} got no answer from {}", list(peers)),
        Seen::Delayed { peers, .. } => format!("requests from {node} to {} were slow", list(peers)),
        Seen::Lossy { peers, .. } => format!("many requests from {node} to {} failed", list(peers)),
        Seen::Campaigned { .. } => format!("{node} called an election"),
        Seen::Leads { .. } => format!("{node} led"),
    }
}
