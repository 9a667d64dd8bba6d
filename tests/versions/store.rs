//! What the stores of all versions share: their in-memory data, and the injected faults.

use std::collections::BTreeMap;
use std::io;
use std::ops::RangeBounds;
use std::sync::{Arc, Mutex, MutexGuard};
use std::time::Duration;

use openraft::{EntryPayload, StoredMembership};

use crate::version::{Entry, LogId, Members, Meta, Vote};

#[derive(Clone, Copy, PartialEq)]
pub enum Trouble {
    StuckApply,
    StuckFlush,
    FullDisk,
}

#[derive(Default)]
pub struct Data {
    pub vote: Option<Vote>,
    pub log: BTreeMap<u64, Entry>,
    pub purged: Option<LogId>,
    pub applied: (Option<LogId>, Members),
    pub snapshot: Option<Meta>,
    has_installed: bool,
    trouble: Option<Trouble>,
}

/// The log store and the state machine of a node.
#[derive(Clone, Default)]
pub struct Store(Arc<Mutex<Data>>);

impl Store {
    pub fn data(&self) -> MutexGuard<'_, Data> {
        self.0.lock().unwrap()
    }

    pub fn set(&self, trouble: Option<Trouble>) {
        self.data().trouble = trouble;
    }

    pub fn has_installed(&self) -> bool {
        self.data().has_installed
    }

    /// Waits for as long as this fault is active.
    pub async fn pass(&self, trouble: Trouble) {
        while self.data().trouble == Some(trouble) {
            tokio::time::sleep(Duration::from_millis(5)).await;
        }
    }

    pub fn read(&self, range: impl RangeBounds<u64>) -> Vec<Entry> {
        self.data().log.range(range).map(|(_, entry)| entry.clone()).collect()
    }

    /// The ids of the last purged entry and of the last entry.
    pub fn bounds(&self) -> (Option<LogId>, Option<LogId>) {
        let data = self.data();
        (data.purged, data.log.last_key_value().map(|(_, entry)| entry.log_id).or(data.purged))
    }

    pub fn add(&self, entries: impl IntoIterator<Item = Entry>) -> io::Result<()> {
        let mut data = self.data();
        if data.trouble == Some(Trouble::FullDisk) {
            return Err(io::Error::from_raw_os_error(28));
        }
        data.log.extend(entries.into_iter().map(|entry| (entry.log_id.index, entry)));
        Ok(())
    }

    pub fn remove_up_to(&self, last: LogId) {
        let mut data = self.data();
        (data.purged, data.log) = (Some(last), data.log.split_off(&(last.index + 1)));
    }

    pub async fn apply_one(&self, entry: Entry) {
        self.pass(Trouble::StuckApply).await;
        let applied = &mut self.data().applied;
        applied.0 = Some(entry.log_id);
        if let EntryPayload::Membership(members) = entry.payload {
            applied.1 = StoredMembership::new(applied.0, members);
        }
    }

    pub fn take_snapshot(&self) -> Meta {
        let (mut data, mut meta) = (self.data(), Meta::default());
        (meta.last_log_id, meta.last_membership) = data.applied.clone();
        data.snapshot.insert(meta).clone()
    }

    pub fn install(&self, meta: &Meta) {
        let mut data = self.data();
        data.applied = (meta.last_log_id, meta.last_membership.clone());
        (data.snapshot, data.has_installed) = (Some(meta.clone()), true);
    }
}
