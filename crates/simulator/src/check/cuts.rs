//! The ways to remove several faults of a plan at once, in the order in which a search tries them.

use crate::fault::{Fault, TimedFault};

/// Kinds of faults, each with its end. Most failures need only one or two kinds, usually the last ones.
const KINDS: [fn(&Fault) -> bool; 6] = {
    use Fault::*;
    [
        |fault| matches!(fault, SlowDisk(..) | Pause(_) | Resume(_) | MoveClock(..)),
        |fault| matches!(fault, FailFile(_) | FailSnapshot | FillDisk(..) | FreeDisk(_)),
        |fault| matches!(fault, Demote(_) | Join(_)),
        |fault| matches!(fault, Isolate(_) | IsolateLeader | Cut(..) | LoseMessages(_) | HealLinks),
        |fault| matches!(fault, CrashIn(..) | CrashAfter(_) | CrashAtTruncation),
        |fault| matches!(fault, Crash(_) | Restart(_)),
    ]
};

/// Removes several faults.
#[derive(Clone, Copy)]
enum Cut {
    /// The last faults before a failure are often all that it needs.
    KeepLast(usize),
    /// These two are indexes into [`KINDS`].
    RemoveKind(usize),
    KeepKindsFrom(usize),
}

/// The cuts that a search has not tried yet.
pub(super) struct Cuts(Vec<Cut>);

impl Cuts {
    pub(super) fn all() -> Self {
        let kinds = (0..KINDS.len()).map(Cut::RemoveKind);
        let crashes_and_links = [5, 4, 3].map(Cut::KeepKindsFrom);
        Self(
            [0, 2, 4]
                .map(Cut::KeepLast)
                .into_iter()
                .chain(kinds)
                .chain(crashes_and_links)
                .collect(),
        )
    }

    /// Takes the cut that removes most of these faults, and returns what it leaves.
    pub(super) fn take_largest(&mut self, faults: &[TimedFault]) -> Option<Vec<TimedFault>> {
        let results = self.0.iter().map(|cut| cut.apply(faults)).enumerate();
        let (at, left) = results.min_by_key(|(_, left)| left.len())?;
        self.0.remove(at);
        Some(left)
    }
}

impl Cut {
    fn apply(self, faults: &[TimedFault]) -> Vec<TimedFault> {
        let is_kept = |(at, TimedFault { fault, .. }): &(usize, &TimedFault)| match self {
            Self::KeepLast(count) => at + count >= faults.len(),
            Self::RemoveKind(kind) => !KINDS[kind](fault),
            Self::KeepKindsFrom(kind) => KINDS[kind..].iter().any(|is_it| is_it(fault)),
        };
        faults.iter().enumerate().filter(is_kept).map(|(_, timed)| *timed).collect()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_cuts_that_remove_most_come_first() {
        let faults = [[Fault::Crash(1)].as_slice(), &[Fault::Pause(2); 2], &[Fault::Isolate(3); 6]];
        let timed = |(at_ms, fault)| TimedFault { at_ms, fault };
        let (faults, mut cuts) =
            (Vec::from_iter((1..).zip(faults.concat()).map(timed)), Cuts::all());
        let left = std::iter::from_fn(|| cuts.take_largest(&faults)).map(|left| left.len());
        assert_eq!(Vec::from_iter(left), [0, 1, 1, 2, 3, 4, 7, 7, 8, 9, 9, 9]);
    }
}
