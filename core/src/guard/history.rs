//! Tells whether two processes share one past.
//!
//! If the copy of a disk and its original both run, the lineage of that disk *forks*. The cluster then has two
//! histories, which give the same terms, indexes and ids to different things. Each may have the only copy of some writes,
//! and a single message from the other one could delete them. So processes compare their histories before they talk.

use std::collections::BTreeSet;

use serde::{Deserialize, Serialize};

use super::lineage::{DISKS_MAX, Lineage, Stamp, by_disk, contains, lacks};
use crate::id::{NodeId, ReplicaId};
use crate::order::Order;
use crate::traffic::Endpoint;

/// All that a process knows about the lineages of the cluster's disks.
#[derive(Clone, Debug, Default, Serialize, Deserialize)]
pub struct History(Vec<Sighting>);

/// How far a witness has seen one disk come.
#[derive(Clone, Debug, Serialize, Deserialize)]
struct Sighting {
    disk: (NodeId, ReplicaId),
    witness: Endpoint,
    /// The end of each run, oldest first. The first runs may be missing.
    stamps: Vec<Stamp>,
}

/// Why a node has stopped serving. It keeps its disk as it is, until an operator decides.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum Halt {
    /// This witness has seen a later state of the disk, and the disk may have writes that the original lacks.
    UsedOldCopy(Endpoint),
    /// This process has another history.
    OtherHistory(Endpoint),
}

/// The evidence that a disk is an old copy.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct OldCopy {
    /// The process that has seen a later state of the disk.
    pub witness: Endpoint,
    /// Whether the copy may have run since it was made, and so may have writes of its own.
    pub may_have_run: bool,
}

impl Sighting {
    fn lacks_end_of(&self, other: &Self) -> bool {
        other.stamps.last().is_some_and(|end| lacks(&self.stamps, end))
    }

    fn forks_from(&self, other: &Self) -> bool {
        self.lacks_end_of(other) && other.lacks_end_of(self)
    }
}

impl History {
    /// Adds what `witness` has recorded about the disks of `node`.
    pub(crate) fn add_stamps(&mut self, node: NodeId, witness: Endpoint, stamps: &[Stamp]) {
        for stamps in by_disk(stamps) {
            self.add(Sighting { disk: (node, stamps[0].disk), witness, stamps: stamps.to_vec() });
        }
    }

    /// Adds a node's own disk.
    pub(crate) fn add_lineage(&mut self, node: NodeId, lineage: &Lineage) {
        self.add_stamps(node, Endpoint::Node(node), &lineage.stamps());
    }

    /// Adds what `other` knows, except where it contradicts this history.
    pub fn absorb(&mut self, other: &Self) {
        other.0.iter().cloned().for_each(|sighting| self.add(sighting));
    }

    fn add(&mut self, new: Sighting) {
        match self.0.iter_mut().find(|known| known.disk == new.disk) {
            Some(known) if known.lacks_end_of(&new) && !new.lacks_end_of(known) => *known = new,
            Some(_) => {}
            None => self.0.push(new),
        }
    }

    /// The stamps that a witness with this history must store to know `other` too, for the nodes where they change.
    ///
    /// A witness cannot rely on announcements alone: after all disks have been replaced, none would remember the first.
    pub(crate) fn news_in(&self, other: &Self) -> Vec<(NodeId, Vec<Stamp>)> {
        let mut both = self.clone();
        both.absorb(other);
        let nodes: BTreeSet<_> = other.0.iter().map(|it| it.disk.0).collect();
        let all = nodes.into_iter().map(|node| (node, both.stamps_of(node)));
        all.filter(|(node, stamps)| *stamps != self.stamps_of(*node)).collect()
    }

    /// The highest id with which a disk has joined. A second disk with such an id would look like a fork.
    pub(crate) fn last_disk_id(&self) -> ReplicaId {
        self.0.iter().flat_map(|it| &it.stamps).map(|stamp| stamp.joined).max().unwrap_or_default()
    }

    fn stamps_of(&self, node: NodeId) -> Vec<Stamp> {
        let mut disks: Vec<_> =
            self.0.iter().filter(|it| it.disk.0 == node).map(|it| &it.stamps[..]).collect();
        disks.order_by_key(|stamps| stamps.last().map(|stamp| stamp.joined));
        disks[disks.len().saturating_sub(DISKS_MAX)..].concat()
    }

    fn pairs<'a>(&'a self, other: &'a Self) -> impl Iterator<Item = (&'a Sighting, &'a Sighting)> {
        self.0.iter().filter_map(|own| Some((own, other.0.iter().find(|it| it.disk == own.disk)?)))
    }

    /// Whether both know a state of some disk that the other one has not passed.
    #[must_use]
    pub fn forks_from(&self, other: &Self) -> bool {
        self.pairs(other).any(|(own, other)| own.forks_from(other))
    }

    /// The nodes of which `other` knows a later run.
    pub(super) fn nodes_restarted_in<'a>(
        &'a self,
        other: &'a Self,
    ) -> impl Iterator<Item = NodeId> {
        let run = |sighting: &Sighting| sighting.stamps.last().map(|stamp| stamp.run);
        self.pairs(other)
            .filter(move |(own, other)| own.lacks_end_of(other) && run(own) != run(other))
            .map(|(own, _)| own.disk.0)
    }

    /// The evidence against a disk of `node`, if it is an old copy.
    pub(crate) fn find_old_copy(&self, node: NodeId, lineage: &Lineage) -> Option<OldCopy> {
        let seen = self.0.iter().find(|it| it.disk == (node, lineage.disk))?;
        let own = lineage.stamps();
        let may_have_run = !contains(&seen.stamps, own.last()?);
        lacks(&own, seen.stamps.last()?).then_some(OldCopy { witness: seen.witness, may_have_run })
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::guard::Verdict;

    const NODE: NodeId = NodeId(1);

    fn lineage(runs: &[u64]) -> Lineage {
        let mut lineage = Lineage::new(ReplicaId(1));
        runs.iter().for_each(|run| lineage.advance(*run));
        lineage
    }

    fn seen(runs: &[u64]) -> History {
        let (mut stamps, mut history) = (Vec::new(), History::default());
        lineage(runs).record_in(&mut stamps);
        history.add_stamps(NODE, Endpoint::Placement, &stamps);
        history
    }

    #[test]
    fn two_states_of_one_disk_are_no_fork_however_far_apart() {
        let runs: Vec<u64> = (3..120).map(|step| step / 3).collect();
        for (early, late) in (0..runs.len()).flat_map(|late| (0..=late).map(move |it| (it, late))) {
            let (early, late) = (seen(&runs[..early]), &runs[..late]);
            assert!(!early.forks_from(&seen(late)) && !seen(late).forks_from(&early));
            assert_eq!(early.find_old_copy(NODE, &lineage(late)), None);
        }
    }

    #[test]
    fn a_witness_that_has_only_heard_of_a_disk_judges_it_correctly() {
        for runs in [&[][..], &[1], &[1, 2]] {
            let mut heard = History::default();
            heard.add_lineage(NODE, &lineage(runs));
            let [(NODE, stamps)] = &History::default().news_in(&heard)[..] else {
                panic!("no news")
            };
            assert_eq!(lineage(&[1]).judge(stamps) == Verdict::OldCopy, runs.len() == 2);
        }
    }

    #[test]
    fn a_copy_forks_as_soon_as_it_runs() {
        let original = [1, 1, 1, 2, 2, 3];
        for (copied, steps) in (0..original.len()).flat_map(|at| [0, 1, 50].map(|it| (at, it))) {
            let copy = [&original[..copied], &vec![9; steps]].concat();
            assert_eq!(seen(&original).forks_from(&seen(&copy)), steps > 0, "{copy:?}");
            let verdict = seen(&original).find_old_copy(NODE, &lineage(&copy));
            assert_eq!(
                verdict,
                Some(OldCopy { witness: Endpoint::Placement, may_have_run: steps > 0 }),
                "{copy:?}"
            );
        }
    }

    #[test]
    fn a_copy_from_before_all_listed_runs_may_have_run() {
        let verdict = seen(&(1..30).collect::<Vec<_>>()).find_old_copy(NODE, &lineage(&[1]));
        assert_eq!(verdict, Some(OldCopy { witness: Endpoint::Placement, may_have_run: true }));
    }
}
