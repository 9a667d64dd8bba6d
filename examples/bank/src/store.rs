//! The log and the accounts of a node, in one redb file. A separate thread flushes the log.

use std::error::Error;
use std::fmt;
use std::io::{self, Cursor};
use std::ops::RangeBounds;
use std::path::Path;
use std::sync::{Arc, mpsc};
use std::thread::{self, JoinHandle};

use futures::{Stream, TryStreamExt};
use openraft::alias::{
    DefaultEntryOf, EntryPayloadOf, LogIdOf, SnapshotMetaOf, SnapshotOf, StoredMembershipOf, VoteOf,
};
use openraft::entry::RaftEntry;
use openraft::storage::{EntryResponder, IOFlushed, LogState, RaftLogStorage, RaftStateMachine};
use openraft::{EntryPayload, OptionalSend, RaftLogReader, RaftSnapshotBuilder, RaftTypeConfig};
use redb::{Database, Durability, ReadTransaction, ReadableDatabase, ReadableTable};
use redb::{TableDefinition, WriteTransaction};
use serde::Serialize;
use serde::de::DeserializeOwned;

use crate::{ACCOUNTS, FIRST_BALANCE, Request, Response};

const ENTRIES: TableDefinition<'_, u64, &[u8]> = TableDefinition::new("entries");
const BALANCES: TableDefinition<'_, u32, u64> = TableDefinition::new("balances");
/// Single values, as JSON.
const VALUES: TableDefinition<'_, &str, &[u8]> = TableDefinition::new("values");

const VOTE: &str = "vote";
const PURGED: &str = "purged";
const APPLIED: &str = "applied";
const MEMBERSHIP: &str = "membership";
const SNAPSHOT: &str = "snapshot";

type Done<T> = Result<T, Box<dyn Error + Send + Sync>>;

/// The file of a node. To open it again, all its stores must have been dropped.
struct File<C: RaftTypeConfig> {
    database: Arc<Database>,
    /// Appends that wait for a flush.
    appended: Option<mpsc::Sender<IOFlushed<C>>>,
    flusher: Option<JoinHandle<()>>,
}

impl<C: RaftTypeConfig> Drop for File<C> {
    fn drop(&mut self) {
        self.appended = None;
        if let Some(flusher) = self.flusher.take() {
            flusher.join().expect("the flusher does not panic");
        }
    }
}

/// Flushes the file once for all waiting appends, and repeats that until the stores are dropped.
fn flush_appends<C: RaftTypeConfig>(database: &Database, appended: &mpsc::Receiver<IOFlushed<C>>) {
    while let Ok(first) = appended.recv() {
        let waiting: Vec<_> = std::iter::once(first).chain(appended.try_iter()).collect();
        let flushed = write(database, Durability::Immediate, |_| Ok(()));
        for append in waiting {
            let result = flushed.as_ref().map_err(|error| io::Error::other(error.to_string()));
            append.io_completed(result.copied());
        }
    }
}

/// Changes the file. With `Durability::None`, the next flush makes the change durable.
fn write<T>(
    database: &Database,
    durability: Durability,
    change: impl FnOnce(&WriteTransaction) -> Done<T>,
) -> io::Result<T> {
    let write = || {
        let mut transaction = database.begin_write()?;
        transaction.set_durability(durability)?;
        let result = change(&transaction)?;
        transaction.commit()?;
        Ok(result)
    };
    write().map_err(io::Error::other::<Box<dyn Error + Send + Sync>>)
}

fn read<T>(database: &Database, read: impl FnOnce(&ReadTransaction) -> Done<T>) -> io::Result<T> {
    let transaction = database.begin_read().map_err(io::Error::other)?;
    read(&transaction).map_err(io::Error::other)
}

fn set_value(transaction: &WriteTransaction, name: &str, value: &impl Serialize) -> Done<()> {
    transaction.open_table(VALUES)?.insert(name, &serde_json::to_vec(value)?[..])?;
    Ok(())
}

fn value<T: DeserializeOwned>(transaction: &ReadTransaction, name: &str) -> Done<Option<T>> {
    let values = transaction.open_table(VALUES)?;
    Ok(values.get(name)?.map(|json| serde_json::from_slice(json.value())).transpose()?)
}

/// Opens the file in this folder, or creates it.
pub fn open<C: RaftTypeConfig>(folder: &Path) -> io::Result<(LogStore<C>, Bank<C>)> {
    let database = Database::create(folder.join("bank.redb")).map_err(io::Error::other)?;
    let database = Arc::new(database);
    write(&database, Durability::Immediate, |transaction| {
        transaction.open_table(ENTRIES)?;
        transaction.open_table(VALUES)?;
        let mut balances = transaction.open_table(BALANCES)?;
        for account in 0..ACCOUNTS {
            if balances.get(account)?.is_none() {
                balances.insert(account, FIRST_BALANCE)?;
            }
        }
        Ok(())
    })?;
    let (sender, appended) = mpsc::channel();
    let flushed = Arc::clone(&database);
    let flusher = thread::spawn(move || flush_appends::<C>(&flushed, &appended));
    let file = Arc::new(File { database, appended: Some(sender), flusher: Some(flusher) });
    Ok((LogStore(Arc::clone(&file)), Bank(file)))
}

/// The log and the vote.
pub struct LogStore<C: RaftTypeConfig>(Arc<File<C>>);

impl<C: RaftTypeConfig> Clone for LogStore<C> {
    fn clone(&self) -> Self {
        Self(Arc::clone(&self.0))
    }
}

impl<C: RaftTypeConfig> RaftLogReader<C> for LogStore<C> {
    async fn try_get_log_entries<RB: RangeBounds<u64> + Clone + fmt::Debug + OptionalSend>(
        &mut self,
        range: RB,
    ) -> io::Result<Vec<C::Entry>> {
        read(&self.0.database, |transaction| {
            let entries = transaction.open_table(ENTRIES)?;
            let entries =
                entries.range((range.start_bound().cloned(), range.end_bound().cloned()))?;
            entries.map(|entry| Ok(serde_json::from_slice(entry?.1.value())?)).collect()
        })
    }

    async fn read_vote(&mut self) -> io::Result<Option<VoteOf<C>>> {
        read(&self.0.database, |transaction| value(transaction, VOTE))
    }
}

impl<C: RaftTypeConfig> RaftLogStorage<C> for LogStore<C> {
    type LogReader = Self;

    async fn get_log_state(&mut self) -> io::Result<LogState<C>> {
        read(&self.0.database, |transaction| {
            let last_purged_log_id: Option<LogIdOf<C>> = value(transaction, PURGED)?;
            let entries = transaction.open_table(ENTRIES)?;
            let last =
                entries.last()?.map(|(_, json)| serde_json::from_slice::<C::Entry>(json.value()));
            let last_log_id = last.transpose()?.map(|entry| entry.log_id());
            Ok(LogState {
                last_log_id: last_log_id.or(last_purged_log_id.clone()),
                last_purged_log_id,
            })
        })
    }

    async fn get_log_reader(&mut self) -> Self {
        self.clone()
    }

    async fn save_vote(&mut self, vote: &VoteOf<C>) -> io::Result<()> {
        write(&self.0.database, Durability::Immediate, |transaction| {
            set_value(transaction, VOTE, vote)
        })
    }

    async fn append<I>(&mut self, entries: I, callback: IOFlushed<C>) -> io::Result<()>
    where
        I: IntoIterator<Item = C::Entry> + OptionalSend,
        I::IntoIter: OptionalSend,
    {
        write(&self.0.database, Durability::None, |transaction| {
            let mut table = transaction.open_table(ENTRIES)?;
            for entry in entries {
                table.insert(entry.index(), &serde_json::to_vec(&entry)?[..])?;
            }
            Ok(())
        })?;
        let appended = self.0.appended.as_ref().expect("only a file that is dropped has none");
        appended.send(callback).map_err(|_| io::Error::other("the flusher has stopped"))
    }

    async fn truncate_after(&mut self, last: Option<LogIdOf<C>>) -> io::Result<()> {
        write(&self.0.database, Durability::Immediate, |transaction| {
            let from = last.map_or(0, |last| last.index() + 1);
            transaction.open_table(ENTRIES)?.retain_in(from.., |_, _| false)?;
            Ok(())
        })
    }

    async fn purge(&mut self, until: LogIdOf<C>) -> io::Result<()> {
        write(&self.0.database, Durability::Immediate, |transaction| {
            transaction.open_table(ENTRIES)?.retain_in(..=until.index(), |_, _| false)?;
            set_value(transaction, PURGED, &until)
        })
    }
}

/// The accounts.
pub struct Bank<C: RaftTypeConfig>(Arc<File<C>>);

/// What a snapshot contains.
type Balances = Vec<(u32, u64)>;

impl<C: RaftTypeConfig> Bank<C> {
    /// The balances of all accounts.
    pub fn balances(&self) -> io::Result<Balances> {
        read(&self.0.database, balances)
    }
}

fn balances(transaction: &ReadTransaction) -> Done<Balances> {
    let table = transaction.open_table(BALANCES)?;
    table
        .iter()?
        .map(|row| row.map(|(id, balance)| (id.value(), balance.value())))
        .map(|row| Ok(row?))
        .collect()
}

fn transfer(transaction: &WriteTransaction, request: &Request) -> Done<Response> {
    let mut table = transaction.open_table(BALANCES)?;
    let balance =
        |account| Ok::<_, redb::Error>(table.get(account)?.map_or(0, |found| found.value()));
    let (payer, payee) = (balance(request.from)?, balance(request.to)?);
    let Some(rest) = payer.checked_sub(request.amount) else { return Ok(None) };
    if request.from != request.to {
        table.insert(request.from, rest)?;
        table.insert(request.to, payee + request.amount)?;
    }
    Ok(table.get(request.from)?.map(|found| found.value()))
}

impl<C> RaftStateMachine<C> for Bank<C>
where
    C: RaftTypeConfig<
            D = Request,
            R = Response,
            Entry = DefaultEntryOf<C>,
            Payload = EntryPayloadOf<C>,
        >,
{
    type SnapshotData = Cursor<Vec<u8>>;
    type SnapshotBuilder = Self;

    async fn applied_state(&mut self) -> io::Result<(Option<LogIdOf<C>>, StoredMembershipOf<C>)> {
        read(&self.0.database, |transaction| {
            Ok((value(transaction, APPLIED)?, value(transaction, MEMBERSHIP)?.unwrap_or_default()))
        })
    }

    async fn apply<Strm>(&mut self, mut entries: Strm) -> io::Result<()>
    where
        Strm: Stream<Item = io::Result<EntryResponder<C>>> + Unpin + OptionalSend,
    {
        while let Some((entry, responder)) = entries.try_next().await? {
            // No flush is needed: after a crash, lost changes are applied again from the log.
            let response = write(&self.0.database, Durability::None, |transaction| {
                set_value(transaction, APPLIED, &entry.log_id)?;
                match &entry.payload {
                    EntryPayload::Blank => Ok(None),
                    EntryPayload::Normal(request) => transfer(transaction, request),
                    EntryPayload::Membership(membership) => {
                        let log_id = Some(entry.log_id.clone());
                        let stored = StoredMembershipOf::<C>::new(log_id, membership.clone());
                        set_value(transaction, MEMBERSHIP, &stored)?;
                        Ok(None)
                    }
                }
            })?;
            if let Some(responder) = responder {
                responder.send(response);
            }
        }
        Ok(())
    }

    async fn get_snapshot_builder(&mut self) -> Self {
        Self(Arc::clone(&self.0))
    }

    async fn install_snapshot(
        &mut self,
        meta: &SnapshotMetaOf<C>,
        snapshot: Cursor<Vec<u8>>,
    ) -> io::Result<()> {
        write(&self.0.database, Durability::Immediate, |transaction| {
            let balances: Balances = serde_json::from_slice(snapshot.get_ref())?;
            let mut table = transaction.open_table(BALANCES)?;
            for (account, balance) in balances {
                table.insert(account, balance)?;
            }
            set_value(transaction, APPLIED, &meta.last_log_id)?;
            set_value(transaction, MEMBERSHIP, &meta.last_membership)?;
            set_value(transaction, SNAPSHOT, &(meta, snapshot.get_ref()))
        })
    }

    async fn get_current_snapshot(&mut self) -> io::Result<Option<SnapshotOf<C, Cursor<Vec<u8>>>>> {
        read(&self.0.database, |transaction| {
            let found = value::<(SnapshotMetaOf<C>, Vec<u8>)>(transaction, SNAPSHOT)?;
            Ok(found.map(|(meta, data)| SnapshotOf::<C, _> { meta, snapshot: Cursor::new(data) }))
        })
    }
}

impl<C: RaftTypeConfig> RaftSnapshotBuilder<C> for Bank<C> {
    type SnapshotData = Cursor<Vec<u8>>;

    async fn build_snapshot(&mut self) -> io::Result<SnapshotOf<C, Cursor<Vec<u8>>>> {
        let (meta, data) = read(&self.0.database, |transaction| {
            let meta = SnapshotMetaOf::<C> {
                last_log_id: value(transaction, APPLIED)?,
                last_membership: value(transaction, MEMBERSHIP)?.unwrap_or_default(),
            };
            Ok((meta, serde_json::to_vec(&balances(transaction)?)?))
        })?;
        write(&self.0.database, Durability::Immediate, |transaction| {
            set_value(transaction, SNAPSHOT, &(&meta, &data))
        })?;
        Ok(SnapshotOf::<C, _> { meta, snapshot: Cursor::new(data) })
    }
}
