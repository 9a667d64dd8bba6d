//! The counters in a key-value database. Each call is one transaction, and reads are answered from memory.

use std::collections::BTreeMap;
use std::io;
use std::path::Path;
use std::sync::{Arc, Mutex, MutexGuard};

use futures::FutureExt;
use futures::future::ready;
use openraft::BasicNode;
use openraft_simulator::{Folder, Simulation};
use serde::Serialize;
use serde::de::DeserializeOwned;

use crate::app::version::{Entry, LogId, Opened, Types, Vote, split, values};
use crate::app::{Add, Backend, Call, Callback, Counters, Range, Store, model};

/// A key with its new value, or `None` to delete it.
pub(crate) type Change = (String, Option<Vec<u8>>);
pub(crate) type Rows = BTreeMap<String, Vec<u8>>;

pub(crate) trait Database: Send + Sized + 'static {
    /// `is_safe` chooses the settings that its makers recommend against power losses.
    fn open(folder: &Path, is_safe: bool) -> io::Result<Self>;
    fn read_all(&self) -> io::Result<Rows>;
    fn commit(&mut self, changes: &[Change]) -> io::Result<()>;
}

pub(crate) fn counters_in<D: Database>(is_safe: bool) -> Simulation<Types, Folder, Opened, Opened> {
    let open = async move |_, folder: &Path| {
        let database = D::open(folder, is_safe).expect("the database opens");
        let rows = database.read_all().expect("the database can be read");
        split(Store(Arc::new(InDatabase(Mutex::new((database, rows))))))
    };
    // These span several pages.
    let large = |rng: &mut _, bytes| {
        let mut add = Add::random(rng);
        add.labels.insert("x".repeat(bytes), 0);
        add
    };
    Simulation::with_folders((1..=3).map(|n| (n, BasicNode::default())), open, Add::random)
        .sized_requests(9_000, large)
        .same_state(values)
        .model(model)
}

/// The database, and a copy of its rows.
struct InDatabase<D>(Mutex<(D, Rows)>);

fn put(key: &str, value: &impl Serialize) -> Change {
    (key.to_owned(), Some(serde_json::to_vec(value).expect("it can be written as JSON")))
}

fn parse<T: DeserializeOwned>(value: &[u8]) -> T {
    serde_json::from_slice(value).expect("the database returns what it got")
}

fn key_of(index: u64) -> String {
    format!("log/{index:020}")
}

impl<D: Database> InDatabase<D> {
    fn lock(&self) -> MutexGuard<'_, (D, Rows)> {
        self.0.lock().expect("no thread panics")
    }

    fn get<T: DeserializeOwned>(&self, key: &str) -> Option<T> {
        self.lock().1.get(key).map(|value| parse(value))
    }

    /// The deletion of the entries from `first` to `last`.
    fn deletions(&self, first: u64, last: u64) -> Vec<Change> {
        let rows = &self.lock().1;
        rows.range(key_of(first)..=key_of(last)).map(|(key, _)| (key.clone(), None)).collect()
    }

    /// Commits these changes, and then returns `result`.
    fn commit<T: Send + 'static>(&self, changes: Vec<Change>, result: T) -> Call<'_, T> {
        let (database, rows) = &mut *self.lock();
        if let Err(error) = database.commit(&changes) {
            return ready(Err(error)).boxed();
        }
        for (key, value) in changes {
            match value {
                Some(value) => rows.insert(key, value),
                None => rows.remove(&key),
            };
        }
        ready(Ok(result)).boxed()
    }
}

impl<D: Database> Backend for InDatabase<D> {
    fn vote(&self) -> Option<Vote> {
        self.get("vote")
    }

    fn save_vote(&self, vote: Vote) -> Call<'_, ()> {
        self.commit(vec![put("vote", &vote)], ())
    }

    fn purged(&self) -> Option<LogId> {
        self.get("purged")
    }

    fn last(&self) -> Option<LogId> {
        let rows = &self.lock().1;
        let (_, last) = rows.range(key_of(0)..=key_of(u64::MAX)).next_back()?;
        Some(parse::<Entry>(last).log_id)
    }

    fn read(&self, (start, end): Range) -> Vec<Entry> {
        let rows = &self.lock().1;
        let found = rows.range((start.map(key_of), end.map(key_of)));
        found.filter(|(key, _)| key.starts_with("log/")).map(|(_, entry)| parse(entry)).collect()
    }

    fn append(&self, entries: Vec<Entry>, done: Callback) -> Call<'_, ()> {
        let changes = entries.iter().map(|entry| put(&key_of(entry.log_id.index), entry));
        let committed = self.commit(changes.collect(), ());
        committed.map(|result| result.map(|()| done(Ok(())))).boxed()
    }

    fn truncate(&self, from: u64) -> Call<'_, ()> {
        self.commit(self.deletions(from, u64::MAX), ())
    }

    fn purge(&self, last: LogId) -> Call<'_, ()> {
        self.commit([self.deletions(0, last.index), vec![put("purged", &last)]].concat(), ())
    }

    fn counters(&self) -> Counters {
        self.get("machine").unwrap_or_default()
    }

    fn apply(&self, entries: Vec<Entry>) -> Call<'_, Vec<u64>> {
        let mut machine = self.counters();
        let answers = entries.iter().map(|entry| machine.apply(entry)).collect();
        machine.applied = entries.last().map(|entry| entry.log_id);
        self.commit(vec![put("machine", &machine)], answers)
    }

    fn build_snapshot(&self) -> Call<'_, Counters> {
        let machine = self.counters();
        self.commit(vec![put("snapshot", &machine)], machine)
    }

    fn install_snapshot(&self, snapshot: Counters) -> Call<'_, ()> {
        self.commit(vec![put("snapshot", &snapshot), put("machine", &snapshot)], ())
    }

    fn snapshot(&self) -> Option<Counters> {
        self.get("snapshot")
    }
}
