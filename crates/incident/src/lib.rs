//! Analyses the recordings that the nodes of one group have made with [`openraft_recorder`].
//!
//! The recordings are aligned to one clock (`clocks`), trimmed to an interval without gaps (`window`), and merged
//! (`timeline`). `observe` finds what the records show about each node, and `outages` independently finds when no write
//! completed. Only then does `explain` look for the likely cause of each outage. `report` and `page` present the
//! result, with the sentences of `wording`.
//!
//! This crate does not use the engine's outages and sentences, because recorded faults are inferred and not known.
//!
//! The tests in `tests/ground_truth` compare the analysis with the faults that were injected into simulated clusters.

#![forbid(unsafe_code)]

mod analysis;
mod cause;
mod clocks;
mod explain;
mod faults;
mod observe;
mod outages;
mod page;
mod report;
mod same_group;
mod sources;
mod stint;
mod text;
mod timeline;
mod window;
mod wording;

use openraft_recorder::Recording;
use shardscope_engine::cluster::Filmed;
use shardscope_engine::film_page::RecordedLabels;
use shardscope_engine::report::Report;
use shardscope_engine::view::{IncidentView, Outage};

pub use analysis::Analysis;
pub use cause::{Cause, Explanation};
pub use observe::{Observation, SafetyChecks, Seen, Traffic};
pub use outages::WriteOutage;
pub use same_group::group_of;
pub use sources::RecordedNode;
pub use timeline::Period;

/// The merged recordings of a group, in the engine's types. [`Analysis`] has the evidence.
pub struct Incident {
    /// The origin of all other times, in nanoseconds since the Unix epoch.
    pub start_ns: u64,
    /// How long the recordings are, in nanoseconds.
    pub length_ns: u64,
    /// The intervals in which no write completed.
    pub outages: Vec<Outage>,
    /// The faults, and the outages that they likely caused.
    pub faults: Vec<IncidentView>,
    /// Notes about the recordings, such as their clock offsets.
    pub notes: Vec<String>,
    /// What the page shows: see [`Film`](shardscope_engine::cluster::Film).
    pub film: String,
}

/// An analysis with everything that its page needs.
#[non_exhaustive]
pub struct Presentation {
    /// The findings.
    pub analysis: Analysis,
    /// The findings as a report, with a test that injects the faults.
    pub report: Report,
    /// The film that the page plays.
    pub film: String,
    /// The page's labels for nodes and times.
    pub labels: RecordedLabels,
    /// The time at which the page opens: at the first violation or error, or else in the longest outage, or else at the
    /// first fault.
    pub opens_at_ns: u64,
}

impl Incident {
    /// Analyses the recordings of a group, one for each node.
    ///
    /// # Errors
    /// As for [`Analysis::new`].
    pub fn new(recordings: Vec<Recording>) -> Result<Self, String> {
        Self::with_observer(recordings, |_| ())
    }

    /// Like [`new`](Self::new), but calls `look` with the run after each step.
    ///
    /// # Errors
    /// As for [`new`](Self::new).
    pub fn with_observer(
        recordings: Vec<Recording>,
        look: impl FnMut(&dyn Filmed),
    ) -> Result<Self, String> {
        let (analysis, (film, mut faults)) =
            Analysis::and_then(recordings, true, |analysis, timeline| {
                let faults = faults::faults(analysis, timeline);
                (page::film(analysis, timeline, &faults, look), faults)
            })?;
        let mut outages = faults::outages(&analysis);
        faults::use_own_ids(&analysis, &mut faults, &mut outages);
        let Analysis { start_ns, length_ns, notes, .. } = analysis;
        Ok(Self { start_ns, length_ns, outages, faults, notes, film })
    }
}

impl Presentation {
    /// Analyses the recordings of a group, one for each node. If `checks_group` is false, they are merged even if they
    /// seem to be from different groups.
    ///
    /// # Errors
    /// As for [`Analysis::new`].
    pub fn new(recordings: Vec<Recording>, checks_group: bool) -> Result<Self, String> {
        let (analysis, (report, film, first_fault)) =
            Analysis::and_then(recordings, checks_group, |analysis, timeline| {
                let faults = faults::faults(analysis, timeline);
                let report = analysis.to_report(faults::test(analysis, &faults));
                (
                    report,
                    page::film(analysis, timeline, &faults, |_| ()),
                    faults.first().map(|fault| fault.at_ns),
                )
            })?;
        let alarm = analysis.first_alarm().map(|alarm| alarm.period.from.min(analysis.length_ns));
        let longest =
            analysis.notable_outages().max_by_key(|one| one.period.length(analysis.length_ns));
        let inside = |Period { from, to }| {
            from + to
                .unwrap_or(analysis.length_ns)
                .saturating_sub(from)
                .min(2 * timeline::NOTABLE_NS)
                / 2
        };
        let opens_at_ns =
            alarm.or(longest.map(|outage| inside(outage.period))).or(first_fault).unwrap_or(0);
        let labels = RecordedLabels {
            nodes: analysis.nodes.iter().map(|node| (node.number.0, node.name.clone())).collect(),
            start_of_day_ns: analysis.start_ns % text::DAY_NS,
        };
        Ok(Self { opens_at_ns, analysis, report, film, labels })
    }
}

#[cfg(test)]
mod tests {
    use openraft_recorder::{Gap, Kind, Outcome, Record, Request, State, Timestamp};
    use rand::{Rng, RngExt as _, SeedableRng as _};
    use rand_xoshiro::Xoshiro256PlusPlus;

    use super::*;

    const KINDS: [Kind; 13] = [
        Kind::Started,
        Kind::State,
        Kind::Vote,
        Kind::Append,
        Kind::Truncated,
        Kind::Purged,
        Kind::Applied,
        Kind::Exchange,
        Kind::SnapshotBuilt,
        Kind::SnapshotInstalled,
        Kind::Members,
        Kind::Failed,
        Kind::RefusedWrites,
    ];

    /// Mostly a small number, and sometimes any.
    fn number(random: &mut impl Rng) -> u64 {
        if random.random_ratio(1, 20) { random.random() } else { random.random_range(0..50) }
    }

    fn record(random: &mut impl Rng) -> Record {
        let time_ns = 1_700_000_000_000_000_000 + random.random_range(0..3_000_000_000);
        Record {
            time_ns: if random.random_ratio(1, 500) { random.random() } else { time_ns },
            kind: KINDS[random.random_range(0..KINDS.len())],
            flag: random.random_range(0..7),
            start: random.random_range(1..3),
            peer: random.random_range(0..4),
            fields: std::array::from_fn(|i| match i {
                // How it ended, and after what time.
                3 => random.random_range(0..6) << 56 | random.random_range(0..600_000_000),
                _ => number(random),
            }),
            text: if random.random_ratio(1, 2) { "0,1,2;".into() } else { "7,x;;".into() },
        }
    }

    /// Arbitrary records produce a film or an error, never a panic.
    #[test]
    fn nonsense_is_shown_or_refused() {
        let mut random = Xoshiro256PlusPlus::seed_from_u64(1);
        let mut shown = 0;
        for _ in 0..100 {
            let recordings = (1..=3).map(|node: u8| {
                let mut names = vec![node.to_string()];
                names.extend((1..=3).filter(|other| *other != node).map(|other| other.to_string()));
                let count = random.random_range(0..150);
                let mut records: Vec<Record> = (0..count).map(|_| record(&mut random)).collect();
                records.sort_by_key(|record| record.time_ns);
                let mut moment = || {
                    let Record { start, time_ns, .. } = record(&mut random);
                    Some(Timestamp { start, time_ns }).filter(|_| time_ns % 4 > 0)
                };
                let gaps =
                    moment().map(|at| Gap { from: moment(), to: Some(at) }).into_iter().collect();
                Recording { names, records, messages_since: moment(), gaps }
            });
            if let Ok(incident) = Incident::new(recordings.collect()) {
                assert!(incident.film.contains("frames"));
                shown += 1;
            }
        }
        assert!(shown >= 20, "only {shown} of 100 were shown");
    }

    /// Given a log of 10 entries of which 4 were not flushed, then only the loss of more than these 4 is a violation.
    #[test]
    fn only_entries_on_the_disk_have_to_survive() {
        let record = |second: u64, start, kind, last: u64, waiting: u64| Record {
            time_ns: 1_700_000_000_000_000_000 + second * 1_000_000_000,
            kind,
            flag: 2,
            start,
            peer: 0,
            fields: [1, last, 0, 0, u64::from(u32::MAX) | waiting << 32],
            text: String::new(),
        };
        for (last, is_lost) in [(6, false), (5, true)] {
            let records = vec![
                record(0, 1, Kind::Started, 0, 0),
                record(1, 1, Kind::State, 10, 4),
                record(2, 2, Kind::Started, 0, 0),
                record(3, 2, Kind::State, last, 0),
            ];
            let recording = Recording { names: vec!["1".into()], records, ..Recording::default() };
            let incident = Incident::new(vec![recording]).expect("there are records");
            assert_eq!(incident.film.contains("came back with its log"), is_lost, "{last}");
        }
    }

    fn follower(ms: u64, start: u16) -> Record {
        Record {
            time_ns: 1_700_000_000_000_000_000 + ms * 1_000_000,
            kind: Kind::State,
            flag: 2,
            start,
            peer: 0,
            fields: [1, 0, 0, 0, u64::from(u32::MAX)],
            text: String::new(),
        }
    }

    /// Given entries that are not reported as flushed for a second, then the log store is stuck only if they are from
    /// the current term: OpenRaft does not report flushes of older ones.
    #[test]
    fn entries_of_an_older_term_do_not_wait_for_the_disk() {
        for (term, faults) in [(1, 0), (2, 1)] {
            let (last, waiting) = (10, 5);
            let appended = Record {
                kind: Kind::Append,
                flag: 0,
                fields: [term, 6, last, 1 << 56 | 1_000, 0],
                ..follower(0, 1)
            };
            let fields = [2, last, 0, 0, waiting << 32];
            let states = (1..10).map(|i| Record { fields, ..follower(100 * i, 1) });
            let records = std::iter::once(appended).chain(states).collect();
            let recording = Recording { names: vec!["1".into()], records, ..Recording::default() };
            let incident = Incident::new(vec![recording]).expect("there are records");
            assert_eq!(incident.faults.len(), faults, "{term}: {:?}", incident.faults);
        }
    }

    #[test]
    fn a_moment_between_two_outages_does_not_end_the_first() {
        for (answered_until_ms, outages) in [(2_050, 1), (2_500, 2)] {
            let leader = |ms: u64| {
                let answered_ms = match ms {
                    1_000..2_000 => 1_000,
                    2_000..3_500 => ms.min(answered_until_ms),
                    _ => ms,
                };
                let fields = [1, 0, 0, 0, (ms - answered_ms) * 1_000];
                Record { flag: openraft_recorder::State::Leader as u8, fields, ..follower(ms, 1) }
            };
            let records = (0..80).map(|i| leader(50 * i)).collect();
            let recording = Recording { names: vec!["1".into()], records, ..Recording::default() };
            let incident = Incident::new(vec![recording]).expect("there are records");
            let later = incident.outages.iter().filter(|outage| outage.from_ns > 0);
            assert_eq!(later.count(), outages, "{:?}", incident.outages);
        }
    }

    /// Given a first leader that is answered only once or for a short time, then the outage that follows is reported,
    /// whether it ends or not.
    #[test]
    fn an_outage_soon_after_the_first_election_is_reported() {
        for (answered_for_ms, end_ms) in
            [0, 10, 50, 100, 150, 300].into_iter().flat_map(|ms| [(ms, 2_900), (ms, 4_000)])
        {
            let state = |ms: u64| {
                let answered_ms = if ms < 3_000 { ms.min(500 + answered_for_ms) } else { ms };
                let leader = Record {
                    flag: openraft_recorder::State::Leader as u8,
                    fields: [1, 0, 0, 0, (ms - answered_ms) * 1_000],
                    ..follower(ms, 1)
                };
                if ms < 500 { follower(ms, 1) } else { leader }
            };
            let records = (0..end_ms / 50).map(|i| state(50 * i)).collect();
            let recording = Recording { names: vec!["1".into()], records, ..Recording::default() };
            let outages = Incident::new(vec![recording]).expect("there are records").outages;
            let later = outages.iter().filter(|outage| outage.leader_before.is_some());
            let ms = |ns: u64| ns / 1_000_000;
            let later: Vec<_> = later.map(|one| (ms(one.from_ns), one.to_ns.map(ms))).collect();
            let expected = (500 + answered_for_ms, Some(3_000).filter(|ms| *ms < end_ms));
            assert_eq!(later, [expected], "{outages:?}");
        }
    }

    /// Given a process that reads its stores for two seconds, then it was not frozen.
    #[test]
    fn a_slow_start_is_no_fault() {
        let recording = |node: &str| {
            let started = Record { kind: Kind::Started, ..follower(0, 1) };
            let records = std::iter::once(started).chain((20..40).map(|i| follower(100 * i, 1)));
            let (names, records) = (vec![node.into()], records.collect());
            Recording { names, records, ..Recording::default() }
        };
        let incident = Incident::new(vec![recording("1"), recording("2")]);
        assert_eq!(incident.expect("there are records").faults, []);
    }

    /// Given a process that exchanged no messages, and whose clock was set back or forward, then it is still placed
    /// between the node's previous process and its next one.
    #[test]
    fn the_processes_of_a_node_are_in_order() {
        let process = |from, start| (0..10_u64).map(move |i| follower(from + 100 * i, start));
        for set_to in [2_000, 9_500] {
            let records = process(5_000, 1).chain(process(set_to, 2)).chain(process(9_000, 3));
            let mut records: Vec<Record> = records.collect();
            records.sort_by_key(|record| record.time_ns);
            let recording = Recording { names: vec!["1".into()], records, ..Recording::default() };
            let incident = Incident::new(vec![recording]).expect("there are records");
            assert_eq!(incident.faults.len(), 2, "{set_to}: {:?}", incident.faults);
        }
    }

    /// Given a follower whose oldest states are overwritten, and which stored one entry a second before them, then it
    /// was not frozen in between.
    #[test]
    fn overwritten_states_are_no_fault() {
        let append = |second: u64| Record {
            kind: Kind::Append,
            flag: 0,
            fields: [1, second, second, 1 << 56 | 1_000, 0],
            ..follower(1_000 * second, 1)
        };
        let states = (50..100).map(|i| follower(100 * i, 1));
        let records = (0..5).map(append).chain(states).collect();
        let to = Some(Timestamp { start: 1, time_ns: follower(5_000, 1).time_ns });
        let gaps = vec![Gap { from: None, to }];
        let recording = Recording { names: vec!["1".into()], records, gaps, messages_since: None };
        let incident = Incident::new(vec![recording]).expect("there are records");
        assert_eq!((incident.faults, incident.length_ns), (vec![], 4_900_000_000));
        assert!(incident.notes[0].starts_with("older records are overwritten"));
    }

    /// Given a node that resumes after 6 s, then its link counts as cut only if requests still fail after it has had
    /// time to reconnect.
    #[test]
    fn requests_that_are_lost_right_after_a_pause_are_no_cut_link() {
        for (paused, failures, faults) in [("1", 2, 1), ("2", 2, 1), ("1", 15, 2), ("2", 15, 2)] {
            let recording = |[node, peer]: [&str; 2]| {
                let ticks = (0..120).filter(|i| node != paused || !(10..70).contains(i));
                let mut records: Vec<Record> = ticks.map(|i| follower(100 * i, 1)).collect();
                records.extend((0..failures).filter(|_| node == "1").map(|i| Record {
                    kind: Kind::Exchange,
                    flag: Request::Append as u8,
                    peer: 1,
                    fields: [1, 0, 0, (Outcome::TimedOut as u64) << 56 | 1_000_000_000, 0],
                    ..follower(7_000 + 200 * i, 1)
                }));
                records.sort_by_key(|record| record.time_ns);
                Recording { names: vec![node.into(), peer.into()], records, ..Recording::default() }
            };
            let incident = Incident::new([["1", "2"], ["2", "1"]].map(recording).into());
            let found = incident.expect("there are records").faults;
            assert_eq!(found.len(), faults, "{paused}, {failures}: {found:?}");
        }
    }

    #[test]
    fn a_replica_that_is_dropped_after_it_has_failed_was_not_merged() {
        let members = Record { kind: Kind::Members, text: "0;".into(), ..follower(0, 1) };
        let states = [State::Leader, State::Stopped, State::Absent]
            .into_iter()
            .flat_map(|state| [state; 10]);
        let states =
            states.zip(0..).map(|(state, i)| Record { flag: state as u8, ..follower(100 * i, 1) });
        let records = std::iter::once(members).chain(states).collect();
        let recording = Recording { names: vec!["1".into()], records, ..Recording::default() };
        let incident = Incident::new(vec![recording]).expect("there are records");
        assert_eq!((incident.notes, incident.length_ns), (vec![], 2_900_000_000));
    }

    /// Given a new disk that gets an entry of term 1 from a later leader, then the request that brought the entry to the
    /// old disk says nothing about the clocks.
    #[test]
    fn an_entry_that_is_stored_again_does_not_shift_a_clock() {
        let done = (Outcome::Done as u64) << 56 | 1_000_000;
        let request = Record {
            kind: Kind::Exchange,
            flag: Request::Append as u8,
            peer: 1,
            fields: [1, 4, 5, done, 0],
            ..follower(0, 1)
        };
        let append = Record {
            kind: Kind::Append,
            flag: 0,
            fields: [1, 1, 5, done, 0],
            ..follower(13_050, 1)
        };
        let state = |ms, term| Record { fields: [term, 0, 0, 0, 0], ..follower(ms, 1) };
        let recording = |names: [&str; 2], records| Recording {
            names: names.map(String::from).into(),
            records,
            ..Recording::default()
        };
        for term_before in [0, 2] {
            let new_disk = vec![state(13_000, term_before), append.clone(), state(13_100, 2)];
            let recordings =
                vec![recording(["1", "2"], vec![request.clone()]), recording(["2", "1"], new_disk)];
            let notes = Analysis::new(recordings).expect("there are records").notes;
            assert!(notes.iter().all(|note| !note.contains("clock was")), "{notes:?}");
        }
    }

    #[test]
    fn two_files_of_one_node_are_refused() {
        let recording = || Recording { names: vec!["1".into()], ..Recording::default() };
        let refused = Incident::new(vec![recording(), recording()]).err();
        assert_eq!(refused.as_deref(), Some("two of the recordings are of node 1"));
    }
}
