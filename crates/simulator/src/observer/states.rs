//! Compares the states of all nodes, and remembers where each may have gone wrong.

use std::cell::RefCell;
use std::collections::BTreeMap;
use std::fmt;

use shardscope_runtime::id::NodeId;

use super::state::{State, difference};

/// The states after each entry.
#[derive(Default)]
pub(crate) struct States {
    first: RefCell<BTreeMap<u64, Reached>>,
    /// The last reload of each node whose state has matched no other since.
    unconfirmed: RefCell<BTreeMap<NodeId, Reload>>,
}

/// The first state that a node reached after an entry.
struct Reached {
    node: NodeId,
    state: State,
    unconfirmed: Option<Reload>,
}

/// A node has got its whole state in another way than by `apply`.
#[derive(Clone, Copy, Debug, PartialEq)]
pub(crate) struct Reload {
    pub(crate) node: NodeId,
    /// The last entry in that state.
    pub(crate) index: u64,
    pub(crate) source: Source,
}

#[derive(Clone, Copy, Debug, PartialEq)]
pub(crate) enum Source {
    Restart,
    /// Such a state has probably come from the snapshot.
    RestartAtSnapshot,
    /// The node had begun to install a snapshot, and no comparison has confirmed the result.
    RestartAfterInstallation,
    InstalledSnapshot,
}

/// How a state differs from the first one that was recorded after the same entry.
#[derive(Debug, PartialEq)]
pub(crate) struct Difference {
    /// The first one, such as "that of n1".
    pub(crate) from: String,
    /// One line for each of the two states.
    pub(crate) values: String,
    /// The reload since which one of them may have been wrong.
    pub(crate) suspect: Option<Reload>,
}

impl States {
    /// Whether the state after some entry differs from that after another one.
    pub(crate) fn has_changed(&self) -> bool {
        let states = self.first.borrow();
        let mut digests = states.values().map(|first| first.state.digest);
        digests.next().is_some_and(|first| digests.any(|other| other != first))
    }

    /// An installation replaces the whole state, but a restart keeps what an installation has written.
    pub(crate) fn note(&self, mut reload: Reload) {
        use Source::{InstalledSnapshot, RestartAfterInstallation};
        let mut unconfirmed = self.unconfirmed.borrow_mut();
        let earlier = unconfirmed.get(&reload.node).map(|earlier| earlier.source);
        if reload.source != InstalledSnapshot
            && matches!(earlier, Some(InstalledSnapshot | RestartAfterInstallation))
        {
            reload.source = RestartAfterInstallation;
        }
        unconfirmed.insert(reload.node, reload);
    }

    /// Compares the state of `node` after the entry at `index` with the first one there.
    pub(crate) fn compare(&self, index: u64, node: NodeId, state: &State) -> Option<Difference> {
        let (mut all, mut unconfirmed) = (self.first.borrow_mut(), self.unconfirmed.borrow_mut());
        let own = unconfirmed.get(&node).copied();
        let reached = || Reached { node, state: state.clone(), unconfirmed: own };
        let first = all.entry(index).or_insert_with(reached);
        if first.state.digest == state.digest {
            // Two states that were loaded at the same entry may be wrong in the same way.
            let both = [own, first.unconfirmed];
            if own.map(|one| one.index) != first.unconfirmed.map(|one| one.index) {
                first.unconfirmed = None;
                unconfirmed.retain(|_, reload| !both.contains(&Some(*reload)));
            }
            return None;
        }
        let (from, label) = match first.node == node {
            true => ("its earlier state at the same index".to_owned(), format!("{node} before")),
            false => (format!("that of {}", first.node), first.node.to_string()),
        };
        let values = difference((&label, &first.state), (&node.to_string(), state));
        Some(Difference { from, values, suspect: own.or(first.unconfirmed) })
    }
}

impl fmt::Display for Reload {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let Self { node, index, source } = self;
        match source {
            Source::Restart => write!(f, "{node} restarted at entry {index}"),
            Source::RestartAtSnapshot => {
                write!(
                    f,
                    "{node} restarted at entry {index}, where its snapshot ends, so check `build_snapshot` too"
                )
            }
            Source::RestartAfterInstallation => write!(
                f,
                "{node} began to install a snapshot and then restarted at entry {index}, so check `install_snapshot` and \
                 `build_snapshot` too"
            ),
            Source::InstalledSnapshot => {
                write!(f, "{node} installed a snapshot up to entry {index}")
            }
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_difference_shows_both_states() {
        let states = States::default();
        let state = |changed: u64| {
            let values = (1_u64..20).map(|n| (format!("c{n}"), if n == 7 { changed } else { n }));
            State::new(&values.collect::<Vec<_>>(), true)
        };
        assert_eq!(states.compare(5, NodeId(1), &state(7)), None);
        assert_eq!(states.compare(5, NodeId(2), &state(7)), None);
        let difference = states.compare(5, NodeId(3), &state(70)).expect("they differ");
        let expected = "\n  n1: … 6 \"c7\" 7 \"c8\" 8 …\n  n3: … 6 \"c7\" 70 \"c8\" 8 …";
        assert_eq!((&*difference.from, &*difference.values), ("that of n1", expected));
        let own = states.compare(5, NodeId(1), &state(70)).expect("they differ");
        assert_eq!(own.from, "its earlier state at the same index");
        assert!(own.values.starts_with("\n  n1 before: "), "{own:?}");
    }

    #[test]
    fn a_reload_is_suspect_until_an_independent_state_matches() {
        let (states, [right, wrong]) = (States::default(), [1, 2].map(|n| State::new(&n, false)));
        let [n1, n2, n3] = [1, 2, 3].map(NodeId);
        let reload = |node| Reload { node, index: 4, source: Source::InstalledSnapshot };
        let suspect = |index, node, state| states.compare(index, node, state).map(|it| it.suspect);
        [n1, n2].into_iter().for_each(|node| states.note(reload(node)));
        assert_eq!([suspect(5, n1, &wrong), suspect(5, n2, &wrong)], [None, None]);
        assert_eq!(suspect(5, n3, &right), Some(Some(reload(n1))));
        assert_eq!([suspect(6, n1, &right), suspect(6, n3, &right)], [None, None]);
        assert_eq!([suspect(7, n3, &right), suspect(7, n1, &wrong)], [None, Some(None)]);
    }
}
