//! The history of a node's disk, by which an old copy of it is recognized.
//!
//! A counter is not enough, because a copy that runs for a while overtakes the original. So each start of the node
//! begins a *run* with a random id, and the disk lists how far each run has counted.

use std::ops::Range;

use serde::{Deserialize, Serialize};

use crate::id::ReplicaId;

/// Maximum number of runs that a disk lists. A stamp from before them proves nothing.
const RUNS_MAX: usize = 16;
/// Maximum number of disks of one node that a witness remembers.
pub(super) const DISKS_MAX: usize = 8;

/// The history of a disk.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Lineage {
    /// Names the disk: the id that placement gave it when it first joined.
    pub(crate) disk: ReplicaId,
    /// The id that placement gave it when it last joined. Of a node's disks, the one in use has the highest.
    joined: ReplicaId,
    /// The id and the last count of each run, oldest first.
    runs: Vec<(u64, u64)>,
    /// The replicas that the node may have created while it used another disk.
    elsewhere: Vec<Range<ReplicaId>>,
    /// The start of such a range whose end placement has yet to give.
    elsewhere_from: Option<ReplicaId>,
}

/// A point in the history of a disk.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Stamp {
    pub(super) disk: ReplicaId,
    pub(super) joined: ReplicaId,
    pub(super) run: u64,
    pub(super) count: u64,
}

/// Divides a witness's stamps of a node by disk. For each disk, it has the end of every run that it knows of.
pub(super) fn by_disk(stamps: &[Stamp]) -> impl Iterator<Item = &[Stamp]> {
    stamps.chunk_by(|one, next| one.disk == next.disk)
}

/// The newest stamp of each disk that has run.
pub(crate) fn newest_stamps(stamps: &[Stamp]) -> Vec<Stamp> {
    by_disk(stamps).filter_map(<[Stamp]>::last).filter(|stamp| stamp.count > 0).copied().collect()
}

/// Whether a disk whose runs have these `ends` has certainly passed `point`.
pub(super) fn contains(ends: &[Stamp], point: &Stamp) -> bool {
    ends.iter().any(|end| end.run == point.run && end.count >= point.count)
}

/// Whether it has certainly not. A point before the first listed run proves neither.
pub(super) fn lacks(ends: &[Stamp], point: &Stamp) -> bool {
    ends.first().is_some_and(|first| point.count >= first.count) && !contains(ends, point)
}

/// What the stamps of a witness say about a disk.
#[derive(Debug, PartialEq, Eq)]
pub(crate) enum Verdict {
    Current,
    OldCopy,
    /// The disk lacks nothing of its own, but the node has since used another one, with ids from this one on.
    SetAside(ReplicaId),
}

impl Lineage {
    pub(crate) fn new(disk: ReplicaId) -> Self {
        Self { disk, joined: disk, ..Self::default() }
    }

    pub(crate) fn stamp(&self) -> Option<Stamp> {
        let &(run, count) = self.runs.last()?;
        Some(Stamp { disk: self.disk, joined: self.joined, run, count })
    }

    /// The end of each run, oldest first. A list that lacks no run begins with the count 0.
    pub(super) fn stamps(&self) -> Vec<Stamp> {
        let beginning = (self.runs.len() < RUNS_MAX).then_some(&(0, 0));
        let stamp = |&(run, count)| Stamp { disk: self.disk, joined: self.joined, run, count };
        beginning.into_iter().chain(&self.runs).map(stamp).collect()
    }

    pub(crate) fn advance(&mut self, run: u64) {
        let count = self.runs.last().map_or(1, |last| last.1 + 1);
        self.runs.pop_if(|last| last.0 == run);
        if self.runs.len() == RUNS_MAX {
            self.runs.remove(0);
        }
        self.runs.push((run, count));
    }

    pub(crate) fn judge(&self, stamps: &[Stamp]) -> Verdict {
        let stamps = newest_stamps(stamps);
        if stamps.iter().any(|stamp| stamp.disk == self.disk && lacks(&self.stamps(), stamp)) {
            return Verdict::OldCopy;
        }
        let later = stamps.iter().filter(|stamp| stamp.joined > self.joined);
        later.map(|stamp| stamp.disk).min().map_or(Verdict::Current, Verdict::SetAside)
    }

    /// Updates a witness's stamps of this node. Returns whether they have changed.
    pub(crate) fn record_in(&self, stamps: &mut Vec<Stamp>) -> bool {
        let is_news = |new: &Stamp| !stamps.contains(new) && self.judge(stamps) != Verdict::OldCopy;
        if !self.stamp().as_ref().is_some_and(is_news) {
            return false;
        }
        stamps.retain(|stamp| stamp.disk != self.disk);
        if by_disk(stamps).count() == DISKS_MAX {
            let oldest = stamps[0].disk;
            stamps.retain(|stamp| stamp.disk != oldest);
        }
        stamps.extend(self.stamps());
        true
    }

    /// Whether the disk was set aside, and has not joined again.
    pub(crate) fn must_rejoin(&self) -> bool {
        self.elsewhere_from.is_some()
    }

    pub(crate) fn set_aside(&mut self, from: ReplicaId) {
        self.elsewhere_from = Some(self.elsewhere_from.map_or(from, |known| known.min(from)));
    }

    pub(crate) fn rejoin(&mut self, id: ReplicaId) {
        self.elsewhere.extend(self.elsewhere_from.take().map(|from| from..id));
        self.joined = id;
    }

    pub(crate) fn may_be_elsewhere(&self, replica: ReplicaId) -> bool {
        self.elsewhere_from.is_some_and(|from| from <= replica)
            || self.elsewhere.iter().any(|range| range.contains(&replica))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn after(mut lineage: Lineage, runs: impl IntoIterator<Item = u64>) -> Lineage {
        runs.into_iter().for_each(|run| lineage.advance(run));
        lineage
    }

    #[test]
    fn a_copy_stays_old_after_it_has_overtaken_the_original() {
        let (copy, mut stamps) = (after(Lineage::new(ReplicaId(1)), [7]), Vec::new());
        let original = after(copy.clone(), [7]);
        assert!(original.record_in(&mut stamps));
        for copy in [copy.clone(), after(copy, [8; 100])] {
            assert!(!copy.record_in(&mut stamps));
            assert_eq!(copy.judge(&stamps), Verdict::OldCopy);
        }
        // The witness was down meanwhile.
        for starts in 0..40 {
            assert_eq!(after(original.clone(), 100..100 + starts).judge(&stamps), Verdict::Current);
        }
    }

    #[test]
    fn a_disk_that_was_set_aside_refuses_only_the_ids_of_that_time() {
        let (mut first, mut stamps) = (after(Lineage::new(ReplicaId(1)), [7]), Vec::new());
        first.record_in(&mut stamps);
        after(Lineage::new(ReplicaId(10)), [8]).record_in(&mut stamps);
        assert_eq!(first.judge(&stamps), Verdict::SetAside(ReplicaId(10)));
        first.set_aside(ReplicaId(10));
        first.rejoin(ReplicaId(13));
        assert_eq!(first.judge(&stamps), Verdict::Current);
        assert!((1..20).filter(|id| first.may_be_elsewhere(ReplicaId(*id))).eq(10..13));
    }
}
