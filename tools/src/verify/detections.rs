//! The file `seeds.txt`: for each planted bug, the run that detected it.

use std::time::Duration;

use shardscope_sim::Plant;

use super::search::PlantSearch;
use crate::swarm::{RunMode, RunSettings};

/// One line of the file: a run that detects a planted bug.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) struct KnownDetection {
    /// The planted bug.
    pub(super) plant: Plant,
    /// The id of the violated property, or `liveness` or `crash`.
    pub(super) found: String,
    /// The seed of the run.
    pub(super) seed: u64,
    /// The mode of the run.
    pub(super) mode: RunMode,
}

const HEADER: &str = "\
# The run that detects each planted bug: the bug, the violated property, the seed, and further options of
# `cargo xtask swarm`. Written by `cargo xtask verify`.
";

/// Formats the detections of `searches`. Keeps the line of `before` for every bug that was not searched for.
pub(super) fn text(searches: &[PlantSearch], before: &[KnownDetection]) -> String {
    let is_searched =
        |known: &&KnownDetection| searches.iter().any(|search| search.plant == known.plant);
    let others = before.iter().filter(|known| !is_searched(known)).cloned();
    let mut all: Vec<KnownDetection> =
        searches.iter().filter_map(KnownDetection::of).chain(others).collect();
    all.sort_by_key(|known| known.plant);
    let line = |known: KnownDetection| {
        let KnownDetection { plant, found, seed, mode } = known;
        let line = format!("{} {found} {seed} {mode}", plant.name());
        format!("{}\n", line.trim_end())
    };
    let lines: String = all.into_iter().map(line).collect();
    format!("{HEADER}{lines}")
}

impl KnownDetection {
    fn of(search: &PlantSearch) -> Option<Self> {
        let detection = search.detection.as_ref()?;
        Some(Self {
            plant: search.plant,
            found: detection.verdict.name(),
            seed: detection.seed,
            mode: search.mode,
        })
    }

    /// The settings that repeat the run, with faults for `length`.
    #[must_use]
    pub(super) fn settings(&self, length: Duration) -> RunSettings {
        RunSettings { plant: Some(self.plant), mode: self.mode, ..RunSettings::of(length) }
    }

    /// Parses the file.
    ///
    /// # Errors
    /// If a line is invalid.
    pub(super) fn parse_all(text: &str) -> Result<Vec<Self>, String> {
        let lines = text.lines().filter(|line| !line.starts_with('#'));
        lines
            .map(|line| Self::parse_line(line).ok_or_else(|| format!("invalid line: {line}")))
            .collect()
    }

    fn parse_line(line: &str) -> Option<Self> {
        let mut words = line.splitn(4, ' ');
        let plant = words.next()?.parse().ok()?;
        let found = words.next()?.to_owned();
        let seed = words.next()?.parse().ok()?;
        let options = words.next().unwrap_or_default();
        let mode = RunMode::ALL.into_iter().find(|mode| mode.to_string() == options)?;
        Some(Self { plant, found, seed, mode })
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn detections_can_be_read_back() {
        let detection = |plant, found: &str, seed, mode| KnownDetection {
            plant,
            found: found.into(),
            seed,
            mode,
        };
        let known = [
            detection(Plant::VoteNotFlushed, "R10", 1, RunMode::default()),
            detection(Plant::RemovedReplicaStays, "liveness", 9, RunMode::ALL[2]),
        ];
        assert_eq!(KnownDetection::parse_all(&text(&[], &known)), Ok(known.to_vec()));
        assert!(KnownDetection::parse_all("no-such-plant R1 1").is_err());
        assert!(KnownDetection::parse_all("vote-not-flushed R10 1 --no-such-mode").is_err());
    }
}
