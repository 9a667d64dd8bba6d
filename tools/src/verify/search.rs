//! Runs seeds until a planted bug is detected.

use std::fmt;
use std::path::Path;
use std::time::{Duration, Instant};

use shardscope_sim::{Plant, Recording};

use super::detections::KnownDetection;
use crate::swarm::{
    RunMode, RunScript, RunSettings, SwarmRun, Verdict, minimise, run, write_recording,
};

/// The limits of a search.
#[derive(Clone, Copy, Debug)]
pub(super) struct SearchLimits {
    /// The maximum number of seeds.
    pub(super) seeds: u64,
    /// How long faults happen in each run, in virtual time.
    pub(super) length: Duration,
    /// The maximum duration of the search.
    pub(super) limit: Duration,
    /// The maximum number of runs for reducing a failing run.
    pub(super) minimise: u32,
}

/// The result of the search for one planted bug.
pub(super) struct PlantSearch {
    /// The planted bug.
    pub(super) plant: Plant,
    /// The mode in which it was detected, or the last one tried.
    pub(super) mode: RunMode,
    /// The number of seeds tried in that mode.
    pub(super) tried: u64,
    /// The run that detected the bug, if any.
    pub(super) detection: Option<Detection>,
}

/// A run that failed because of a planted bug.
pub(super) struct Detection {
    /// The seed of the run.
    pub(super) seed: u64,
    /// The first failure.
    pub(super) verdict: Verdict,
    /// The ids of all properties that were violated by the end of the run.
    pub(super) violated: Vec<&'static str>,
    /// The virtual time of the failure.
    pub(super) at: Duration,
    /// The reduced script and its recording.
    pub(super) minimised: Option<(RunScript, Recording)>,
}

impl PlantSearch {
    /// Searches for `plant`: first with the run that detected it `before`, then with new seeds in each mode.
    #[must_use]
    pub(super) fn of(plant: Plant, limits: &SearchLimits, before: &[KnownDetection]) -> Self {
        let known = before.iter().find(|known| known.plant == plant);
        if let Some(known) = known {
            let settings = known.settings(limits.length);
            let run = run(known.seed, &settings);
            if run.verdict.name() == known.found && !fails_without_plant(&run, &settings) {
                let detection = Some(Detection::of(run, limits));
                return Self { plant, mode: known.mode, tried: known.seed, detection };
            }
        }
        let mut search = Self { plant, mode: RunMode::default(), tried: 0, detection: None };
        for mode in modes(plant, known.map(|known| known.mode)) {
            let settings =
                RunSettings { plant: Some(plant), mode, ..RunSettings::of(limits.length) };
            let (tried, detection) = Detection::first(&settings, limits);
            search = Self { plant, mode, tried, detection };
            if search.detection.is_some() {
                break;
            }
        }
        search
    }

    /// Writes the recording of the reduced run.
    pub(super) fn keep_recording(&self, out: &Path) {
        let minimised = self.detection.as_ref().and_then(|detection| detection.minimised.as_ref());
        if let Some((_, recording)) = minimised {
            write_recording(&out.join(format!("{}.json", self.plant.name())), recording, true);
        }
    }
}

/// Whether the seed fails in the same way without the planted bug. Such a failure is reported, but does not count as a
/// detection.
fn fails_without_plant(failed: &SwarmRun, settings: &RunSettings) -> bool {
    let unplanted = RunSettings { plant: None, ..*settings };
    let fails = settings.plant.is_some()
        && run(failed.seed, &unplanted).verdict.name() == failed.verdict.name();
    if fails {
        let SwarmRun { seed, verdict, .. } = failed;
        eprintln!("seed {seed} {} also fails without a planted bug: {verdict}", settings.mode);
    }
    fails
}

/// The modes in which to search for a bug, beginning with the one that detected it `before`. Properties `T4` to `T7`,
/// `T9` and `T11` have little to check unless nodes stay faulty, `T8` and `T10` unless faults end, `S24` to `S26` unless
/// shards merge, and `S29` unless there are sites.
fn modes(plant: Plant, before: Option<RunMode>) -> Vec<RunMode> {
    let needs = |ids: &[&str]| plant.makes_false().iter().any(|id| ids.contains(id));
    let best = (
        needs(&["T4", "T5", "T6", "T7", "T9", "T11"]),
        needs(&["T8", "T10"]),
        needs(&["S24", "S25", "S26"]),
        needs(&["S29"]),
    );
    let needs_wrong_disks = (Plant::OldDiskTrusted..=Plant::StraysKept).contains(&plant);
    let mut modes = RunMode::ALL.to_vec();
    modes.sort_by_key(|mode| {
        (
            Some(*mode) != before,
            mode.wrong_disks != needs_wrong_disks,
            (mode.sick, mode.rest, mode.merges, mode.sites) != best,
        )
    });
    modes
}

impl Detection {
    /// Runs seeds until one fails, and returns the number of seeds tried. A violation or a missed liveness condition
    /// ends the search. A panic counts only if nothing else is found.
    #[must_use]
    pub(super) fn first(settings: &RunSettings, limits: &SearchLimits) -> (u64, Option<Self>) {
        let started = Instant::now();
        let (mut tried, mut crashed) = (0, None);
        for seed in 1..=limits.seeds {
            if started.elapsed() >= limits.limit {
                break;
            }
            tried = seed;
            let run = run(seed, settings);
            match run.verdict {
                Verdict::Passed | Verdict::Sentence { .. } | Verdict::Rescue { .. } => {}
                _ if fails_without_plant(&run, settings) => {}
                Verdict::Crash { .. } => crashed = crashed.or(Some(run)),
                Verdict::Safety { .. } | Verdict::Liveness { .. } => {
                    return (tried, Some(Self::of(run, limits)));
                }
            }
        }
        (tried, crashed.map(|run| Self::of(run, limits)))
    }

    fn of(run: SwarmRun, limits: &SearchLimits) -> Self {
        let minimised = minimise(&run.script, &run.verdict, limits.minimise);
        let SwarmRun { seed, verdict, violated, recording, .. } = run;
        let at = Duration::from_nanos(recording.end.time_ns);
        Self { seed, verdict, violated, at, minimised }
    }

    /// The number of commands in the reduced script.
    fn commands(&self) -> Option<usize> {
        self.minimised.as_ref().map(|(script, _)| script.commands.len())
    }
}

impl fmt::Display for PlantSearch {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let name = self.plant.name();
        let Some(detection) = &self.detection else {
            return write!(f, "{name}: not detected by {} seeds", self.tried);
        };
        let Detection { seed, verdict, violated, at, .. } = detection;
        let commands = detection.commands().map_or("-".into(), |n| n.to_string());
        write!(f, "{name}: seed {seed}, {at:.1?}, {commands} commands, {violated:?}: {verdict}")
    }
}
