//! The reference stores. They are in memory, and so simple that they can be ruled out as the cause of a failure. Every
//! call is atomic and durable.
//!
//! They have their own type configuration, so OpenRaft is compiled a second time for them. With the application's, they
//! would have to make its responses and its snapshot data, which only its own state machine can do.

#[cfg(feature = "alpha-25")]
#[path = "v0_10.rs"]
mod version;
#[cfg(not(feature = "alpha-25"))]
#[path = "v0_9.rs"]
mod version;

use std::collections::BTreeMap;
use std::ops::RangeBounds;
use std::sync::{Arc, Mutex, MutexGuard};

use openraft::storage::LogState;
use openraft::{BasicNode, Config, EntryPayload, RaftTypeConfig};
use shardscope_runtime::runtime::Rng;

use super::Simulation;
use crate::adapter::version::{LogIdOf, MembershipOf, VoteOf};
use crate::application::{Application, Setup};
use crate::system::SIMULATES_TOKIO;
use version::Types;

type Entry = <Types as RaftTypeConfig>::Entry;
/// The last entry, and the last membership. The state machine has no other data.
type State = (Option<LogIdOf<Types>>, MembershipOf<Types>);

/// A cluster like that of an application, with the reference stores. `None` if this system cannot run it.
pub(super) fn application(setup: &Setup, config: &Config) -> Option<Arc<dyn Application>> {
    let node = |node: u16| (u64::from(node), BasicNode::default());
    let members = (1..=setup.member_count()).map(node);
    let mut simulation =
        Simulation::new(members, |store: &Store| version::open(store.clone()), Rng::next_u64)
            .joining((setup.member_count() + 1..=setup.node_count()).map(node))
            .config(config.clone());
    simulation.large_state =
        setup.bounds.state_bytes.map(|bytes| (bytes, Arc::new(|part, _| part) as _));
    simulation.power_loss = setup.power_loss;
    SIMULATES_TOKIO.then_some(Arc::new(simulation))
}

/// Both stores of a node, and its disk.
#[derive(Clone, Default)]
struct Store(Arc<Mutex<Data>>);

#[derive(Default)]
struct Data {
    vote: Option<VoteOf<Types>>,
    log: BTreeMap<u64, Entry>,
    purged: Option<LogIdOf<Types>>,
    state: State,
    snapshot: Option<State>,
}

impl Store {
    fn data(&self) -> MutexGuard<'_, Data> {
        self.0.lock().expect("nothing panics with this lock")
    }
}

impl Data {
    fn log_state(&self) -> LogState<Types> {
        let last = self.log.values().next_back().map(|entry| entry.log_id);
        LogState { last_purged_log_id: self.purged, last_log_id: last.or(self.purged) }
    }

    fn read(&self, range: impl RangeBounds<u64>) -> Vec<Entry> {
        self.log.range(range).map(|(_, entry)| entry.clone()).collect()
    }

    fn append(&mut self, entries: impl IntoIterator<Item = Entry>) {
        self.log.extend(entries.into_iter().map(|entry| (entry.log_id.index, entry)));
    }

    fn purge(&mut self, last: LogIdOf<Types>) {
        (self.purged, self.log) = (Some(last), self.log.split_off(&(last.index + 1)));
    }

    fn apply(&mut self, entry: Entry) {
        self.state.0 = Some(entry.log_id);
        if let EntryPayload::Membership(membership) = entry.payload {
            self.state.1 = MembershipOf::<Types>::new(self.state.0, membership);
        }
    }

    /// Takes a snapshot of this state, after it has been applied or installed.
    fn set_state(&mut self, state: State) -> State {
        self.state = state.clone();
        self.snapshot.insert(state).clone()
    }
}
