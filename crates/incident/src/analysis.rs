//! The analysis of a group's recordings: observations, outages with their likely causes, and notes on missing data.

use std::collections::{BTreeMap, BTreeSet};
use std::ops::Range;

use openraft_recorder::{Content, Recording, State};
use shardscope_runtime::id::NodeId;

use crate::clocks::{Clocks, Effects};
use crate::explain::Explainer;
use crate::observe::{Observation, Observed, SafetyChecks, Seen};
use crate::outages::{self, WriteOutage};
use crate::sources::{RecordedNode, Sources, printable, with_names};
use crate::text::{list, time_of_day};
use crate::timeline::{MS, Membership, NOTABLE_NS, Timeline};
use crate::{same_group, window};

/// The maximum number of node names in a file.
const NAMES_MAX: usize = 48;
/// The peer index of a record that refers to no node.
const NOBODY: usize = 255;
/// Timeouts and backoff can delay the next request to a dead node by this much.
const REQUEST_PAUSE_NS: u64 = 1_000 * MS;

/// The findings from the merged recordings of a group. Times are in nanoseconds since [`start_ns`](Self::start_ns).
#[derive(Clone, Debug)]
#[non_exhaustive]
pub struct Analysis {
    /// The origin of all other times, in nanoseconds since the Unix epoch.
    pub start_ns: u64,
    /// How long the recordings are.
    pub length_ns: u64,
    /// The name of the group, if the application has given it one.
    pub group: Option<String>,
    /// All nodes that the recordings mention.
    pub nodes: Vec<RecordedNode>,
    /// What the records show, sorted by time.
    pub observations: Vec<Observation>,
    /// The intervals in which no write completed. The first one lasts until writes were first possible, and is usually
    /// just the first election.
    pub outages: Vec<WriteOutage>,
    /// How much of the safety properties could be checked.
    pub checks: SafetyChecks,
    /// Notes on missing data and on clock offsets.
    pub notes: Vec<String>,
    /// The nodes whose files end early without an observation that explains it, and when.
    pub(crate) early_ends: Vec<(NodeId, u64)>,
    /// The intervals that a node's file lacks, although other nodes heard from it.
    pub(crate) lost_records: Vec<(NodeId, Range<u64>)>,
    /// The intervals in which a node was either down, or lost its records together with another node.
    doubtful_gaps: Vec<(NodeId, Range<u64>)>,
    pub(crate) memberships: Vec<Membership>,
    /// The shortest outage that can be detected while no entries are waiting.
    pub(crate) patience_ns: u64,
}

impl Analysis {
    /// Analyses the recordings of a group, one for each node.
    ///
    /// # Errors
    /// If nothing is recorded, if two recordings are from the same node, or if they are from different groups.
    pub fn new(recordings: Vec<Recording>) -> Result<Self, String> {
        Ok(Self::and_then(recordings, true, |_, _| ())?.0)
    }

    /// Like [`new`](Self::new), but also passes the result and all records to `then`. Inside `then`, nodes are
    /// displayed with their names.
    pub(crate) fn and_then<T>(
        recordings: Vec<Recording>,
        checks_group: bool,
        then: impl FnOnce(&Self, &Timeline<'_>) -> T,
    ) -> Result<(Self, T), String> {
        let mut sources = Sources::new(recordings)?;
        if sources.all.iter().all(|source| source.recording.records.is_empty()) {
            return Err("nothing is recorded in these files".into());
        }
        with_names(&sources.nodes.clone(), || {
            let effects = Effects::new(&sources);
            let clocks = Clocks::align(&sources, &effects);
            let missing = window::cut(&mut sources, &clocks)?;
            let timeline = Timeline::new(&sources, &effects, &clocks);
            if checks_group {
                same_group::check(&sources, &timeline)?;
            }
            let analysis = Self::of(&sources, &timeline, [missing, clocks.notes].concat());
            let made = then(&analysis, &timeline);
            Ok((analysis, made))
        })
    }

    fn of(sources: &Sources, timeline: &Timeline<'_>, notes: Vec<String>) -> Self {
        let observed = Observed::new(timeline);
        let mut outages = outages::find(timeline, &observed);
        let Observed { all: observations, presence, checks, .. } = observed;
        let explainer = Explainer { timeline, observations: &observations, end: presence.end };
        outages.iter_mut().for_each(|outage| explainer.explain(outage));
        let group = sources.all.iter().find_map(|source| same_group::group_of(&source.recording));
        let mut analysis = Self {
            start_ns: timeline.start_ns,
            length_ns: presence.end,
            group: group.map(printable),
            nodes: sources.nodes.clone(),
            observations,
            outages,
            checks,
            notes,
            early_ends: presence.early_ends,
            lost_records: presence.lost_records,
            doubtful_gaps: presence.doubtful_gaps,
            memberships: timeline.memberships.clone(),
            patience_ns: timeline.patience(),
        };
        for (node, lost) in &analysis.lost_records {
            analysis.notes.push(format!(
                "the recording of {node} lacks the time from {} to {}, in which other nodes heard from it: its disk may \
                 have been replaced or restored, and its faults in that time are not known",
                analysis.time_of_day(lost.start),
                analysis.time_of_day(lost.end)
            ));
        }
        for (node, gap) in &analysis.doubtful_gaps {
            analysis.notes.push(format!(
                "the files do not show whether {node} ran from {} to {}: it came back as a new process, but another node \
                 has lost records of that time, so both may have been restored",
                analysis.time_of_day(gap.start),
                analysis.time_of_day(gap.end)
            ));
        }
        analysis.note_unconfirmed_downtimes(timeline);
        if let Some(end) = presence.group_end {
            analysis.notes.push(format!(
                "from {} on, most voters have no replica of this group: it was merged into another one, or has moved to nodes \
                 without a recording",
                analysis.time_of_day(end)
            ));
        }
        if analysis.observations.iter().any(|one| matches!(one.seen, Seen::DifferentEntry { .. })) {
            analysis.notes.push(
                "different entries are a violation only if all files are from the same cluster, which the files cannot prove"
                    .into(),
            );
        }
        analysis.note_gaps(sources, timeline);
        analysis.note_refused_writes(timeline);
        analysis
    }

    /// The time of day in UTC, such as `05:12:09.250`.
    #[must_use]
    pub(crate) fn time_of_day(&self, at: u64) -> String {
        time_of_day(self.start_ns.saturating_add(at))
    }

    /// The nodes that were removed from the membership before this time, and not added again.
    pub(crate) fn removed_at(&self, at: u64) -> Vec<NodeId> {
        let known = &self.memberships[..self.memberships.partition_point(|one| one.at <= at)];
        let Some((current, earlier)) = known.split_last() else { return Vec::new() };
        let was_removed =
            |node: &NodeId| !current.has(*node) && earlier.iter().any(|one| one.has(*node));
        self.nodes.iter().map(|node| node.number).filter(was_removed).collect()
    }

    /// Whether nothing is known of the node just before this time.
    pub(crate) fn follows_gap(&self, node: NodeId, at: u64) -> bool {
        self.lost_records
            .iter()
            .chain(&self.doubtful_gaps)
            .any(|(of, gap)| *of == node && gap.end == at)
    }

    /// A restore can leave no witness of the lost time: all files were restored, or the group was idle.
    fn note_unconfirmed_downtimes(&mut self, timeline: &Timeline<'_>) {
        // No node sends a request to a dead leader before the election.
        let usual_ns = timeline.election_ns.unwrap_or(0) + REQUEST_PAUSE_NS;
        let is_unconfirmed = |one: &&Observation| {
            let (from, to) = (one.period.from, one.period.to.unwrap_or(self.length_ns));
            let requests = timeline.sent(from, to).iter().filter(|request| request.to == one.node);
            let own = timeline.between(one.node, from, to).map(|fact| fact.at);
            let mut times: Vec<u64> =
                requests.map(|request| request.sent).chain(own).chain([from, to]).collect();
            times.sort_unstable();
            times.windows(2).any(|pair| pair[1] - pair[0] > usual_ns)
        };
        let downtimes = self.observations.iter().filter(|one| match one.seen {
            Seen::Restarted { .. } => !self.follows_gap(one.node, one.period.from),
            Seen::RaftStopped { did_process_run } => !did_process_run && one.period.to.is_some(),
            _ => false,
        });
        let nodes: BTreeSet<NodeId> =
            downtimes.filter(is_unconfirmed).map(|one| one.node).collect();
        if !nodes.is_empty() {
            self.notes.push(format!(
                "no request confirms part of the downtime of {}: a file that was restored from an older copy has the \
                 same gap, even if its node ran",
                list(&Vec::from_iter(nodes))
            ));
        }
    }

    fn note_gaps(&mut self, sources: &Sources, timeline: &Timeline<'_>) {
        let mut notes = Vec::new();
        for RecordedNode { number: node, is_recorded, .. } in &self.nodes {
            let is_member = self.memberships.is_empty()
                || self.memberships.iter().any(|members| members.has(*node));
            if !is_recorded && is_member {
                notes.push(format!("{node} has no recording, so its faults are not known, and outages can be missed while it leads"));
            } else if *is_recorded && timeline.states(*node).next().is_none() {
                notes.push(format!("the recording of {node} has no states: raft never started, or the node does not call `watch`"));
            }
        }
        for &(node, at) in &self.early_ends {
            let time = self.time_of_day(at);
            notes.push(match timeline.members(at) {
                Some(members) if !members.has(node) => format!("the recording of {node} ends at {time}, when it was not a member"),
                _ => {
                    let later = || timeline.sent(at + NOTABLE_NS, u64::MAX).iter().filter(|one| one.to == node);
                    let why = match later().next() {
                        _ if later().any(|one| one.answered().is_some()) => "although it still answered: its file was copied earlier, or not written".into(),
                        Some(next) => format!("and it did not answer the next request, at {}: its file may have been copied earlier, and it may have ended or been cut off by then", self.time_of_day(next.sent)),
                        None => "and nothing is known of it afterwards: it may have ended, or its file may have been copied earlier".into(),
                    };
                    let leads = timeline.states(node).next_back().is_some_and(|(_, raft)| raft.state == State::Leader);
                    let rest = if at == self.length_ns {
                        ". Too few files are left after that"
                    } else if leads && at < self.length_ns {
                        ". It was the leader, so after that, an outage can be missed, or a pause of the clients can look like one"
                    } else {
                        ""
                    };
                    format!("the recording of {node} ends at {time}, {why}{rest}")
                }
            });
        }
        for (node, since) in timeline.messages_since.iter().filter(|(_, since)| **since > 0) {
            notes.push(format!(
                "messages and entries of {node} are only known from {} on",
                self.time_of_day(*since)
            ));
        }
        for source in &sources.all {
            if source
                .recording
                .records
                .iter()
                .any(|record| (NAMES_MAX..NOBODY).contains(&record.peer))
            {
                let node = source.node;
                notes.push(format!("{node} has met more than {NAMES_MAX} nodes, and the later ones are left out: give it a new file"));
            }
        }
        self.notes.append(&mut notes);
    }

    /// Notes how many writes each node refused during outages. At other times, a refusal only redirects a client to the
    /// leader.
    fn note_refused_writes(&mut self, timeline: &Timeline<'_>) {
        let mut counts: BTreeMap<NodeId, u64> = BTreeMap::new();
        for outage in self.outages.iter().filter(|outage| outage.leader_before.is_some()) {
            let (from, to) = (outage.period.from, outage.period.to.unwrap_or(self.length_ns));
            for fact in timeline.nodes().flat_map(|node| timeline.between(node, from, to)) {
                let Content::RefusedWrites { count: refused } = fact.content else { continue };
                let count = counts.entry(fact.node).or_default();
                *count = count.saturating_add(refused);
            }
        }
        let counts: Vec<String> =
            counts.iter().map(|(node, count)| format!("{count} by {node}")).collect();
        if !counts.is_empty() {
            self.notes.push(format!(
                "during outages, writes of clients were refused: about {}",
                list(&counts)
            ));
        }
    }
}
