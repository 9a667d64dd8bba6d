//! A small application to test: counters. Its stores come in many variants, some correct and some with a bug.
//!
//! All of them are a [`Backend`] behind one [`Store`], because most of the build is OpenRaft with the types of the
//! stores.

pub(crate) mod in_files;
pub(crate) mod in_memory;
#[cfg(feature = "alpha-25")]
#[path = "v0_10.rs"]
pub(crate) mod version;
#[cfg(not(feature = "alpha-25"))]
#[path = "v0_9.rs"]
pub(crate) mod version;

use std::collections::{BTreeMap, HashMap};
use std::ops::Bound;
use std::sync::Arc;
use std::{fmt, io};

use futures::future::BoxFuture;
use openraft::EntryPayload;
use serde::{Deserialize, Serialize};

use version::{Entry, LogId, Membership, Vote};

/// Adds to a counter.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub(crate) struct Add {
    pub(crate) counter: String,
    pub(crate) by: u64,
    /// Copies of a map list their entries in different orders.
    pub(crate) labels: HashMap<String, u64>,
}

impl Add {
    pub(crate) fn new(counter: &str, by: u64) -> Self {
        let labels = ["one", "two", "three"].map(|label| (label.to_owned(), by));
        Self { counter: counter.to_owned(), by, labels: labels.into() }
    }

    pub(crate) fn random(rng: &mut openraft_simulator::Rng) -> Self {
        Self::new(&format!("c{}", rng.below(4)), rng.below(100))
    }
}

impl fmt::Display for Add {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{} += {}", self.counter, self.by)
    }
}

/// The expected answer to a request.
pub(crate) fn model(counters: &mut BTreeMap<String, u64>, add: &Add, _index: u64) -> u64 {
    let value = counters.entry(add.counter.clone()).or_default();
    *value += add.by;
    *value
}

/// The state machine's data, and that of a snapshot.
#[derive(Clone, Default, Serialize, Deserialize)]
pub(crate) struct Counters {
    pub(crate) values: BTreeMap<String, u64>,
    pub(crate) applied: Option<LogId>,
    membership: Membership,
}

impl Counters {
    /// Applies an entry, except for its id. Returns the answer.
    pub(crate) fn apply(&mut self, entry: &Entry) -> u64 {
        match &entry.payload {
            EntryPayload::Normal(add) => return model(&mut self.values, add, 0),
            EntryPayload::Membership(new) => {
                self.membership = Membership::new(Some(entry.log_id), new.clone());
            }
            EntryPayload::Blank => {}
        }
        0
    }
}

pub(crate) type Range = (Bound<u64>, Bound<u64>);
pub(crate) type Call<'a, T> = BoxFuture<'a, io::Result<T>>;
pub(crate) type Callback = Box<dyn FnOnce(io::Result<()>) + Send>;

/// Both stores of a node, without the traits of a version of OpenRaft.
pub(crate) trait Backend: Send + Sync {
    fn vote(&self) -> Option<Vote>;
    fn save_vote(&self, vote: Vote) -> Call<'_, ()>;
    fn purged(&self) -> Option<LogId>;
    fn committed(&self) -> Option<LogId> {
        None
    }
    fn last(&self) -> Option<LogId>;
    fn read(&self, range: Range) -> Vec<Entry>;
    fn append(&self, entries: Vec<Entry>, done: Callback) -> Call<'_, ()>;
    fn truncate(&self, from: u64) -> Call<'_, ()>;
    fn purge(&self, last: LogId) -> Call<'_, ()>;

    fn counters(&self) -> Counters;
    fn apply(&self, entries: Vec<Entry>) -> Call<'_, Vec<u64>>;
    fn build_snapshot(&self) -> Call<'_, Counters>;
    fn install_snapshot(&self, snapshot: Counters) -> Call<'_, ()>;
    fn snapshot(&self) -> Option<Counters>;
}

/// The log store and the state machine. It is not `Clone`, because the guide does not ask for that.
pub(crate) struct Store(pub(crate) Arc<dyn Backend>);

impl Store {
    fn reopened(&self) -> Self {
        Self(Arc::clone(&self.0))
    }
}

fn owned(range: &impl std::ops::RangeBounds<u64>) -> Range {
    (range.start_bound().cloned(), range.end_bound().cloned())
}
