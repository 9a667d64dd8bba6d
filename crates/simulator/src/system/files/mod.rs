//! The files of a simulated node: which operations on them fail, and what a crash leaves.
//!
//! If only a node's process crashes, its files stay as they are at that moment, and whatever destructors write
//! afterwards is rolled back. A power loss also discards what was not flushed. File names are durable at once, as if
//! the file system committed its journal after every operation.
#![cfg_attr(
    not(any(all(target_os = "linux", target_env = "gnu"), target_os = "macos")),
    expect(dead_code, reason = "nothing tells this module about files here")
)]

#[cfg(any(all(target_os = "linux", target_env = "gnu"), target_os = "macos"))]
mod c_library;
mod contents;
mod flushed;
mod remains;
mod remarks;
#[cfg(all(test, any(all(target_os = "linux", target_env = "gnu"), target_os = "macos")))]
mod tests;

use std::cell::RefCell;
use std::ops::Range;
use std::path::{Path, PathBuf};
use std::sync::atomic::{AtomicBool, AtomicUsize, Ordering};
use std::sync::{Arc, Mutex, MutexGuard, RwLock};
use std::{fs, io};

use super::{bypass, platform};
use flushed::Flushed;
use remains::Remains;
use remarks::Remarks;

/// The folders of all nodes of all runs.
static FOLDERS: RwLock<Vec<(PathBuf, Arc<Files>)>> = RwLock::new(Vec::new());
static FOLDER_COUNT: AtomicUsize = AtomicUsize::new(0);

thread_local! {
    /// The folders that this thread has tried to create while it makes a disk, and whether it did.
    static CREATED: RefCell<Option<Vec<(PathBuf, bool)>>> = const { RefCell::new(None) };
}

const NO_PANIC: &str = "nothing that holds this lock panics";

/// The files of one node.
pub(crate) struct Files {
    /// Whether the moment of a crash has passed, and the files are not restored yet.
    has_crashed: AtomicBool,
    exist: AtomicBool,
    state: Mutex<State>,
}

#[derive(Default)]
struct State {
    folders: Vec<PathBuf>,
    /// Whether the node is opening its stores. Folders that it creates meanwhile belong to it.
    is_opening: bool,
    /// `None` unless crashes are power losses.
    flushed: Option<Flushed>,
    /// How many bytes can still be written; `None` if the disk is not full.
    room: Option<u64>,
    failure: Option<PlannedFailure>,
    /// Whether an operation has failed since the node started.
    has_failed: bool,
    /// The number of steps until the node crashes.
    steps_left: Option<u32>,
    remains: Option<Remains>,
    remarks: Remarks,
}

/// A pending file error.
struct PlannedFailure {
    /// The number of operations that succeed before it.
    after: u32,
    /// Whether only reads count.
    is_read: bool,
}

/// What the application does with a file.
enum Operation {
    Read,
    /// It writes these bytes.
    Write(Range<u64>),
    /// It preallocates space for the file.
    Allocate,
    /// It sets the length of the file.
    Resize(u64),
    /// It opens the file and truncates it.
    Empty,
    Flush,
    /// It flushes the whole file system.
    #[cfg_attr(
        not(all(target_os = "linux", target_pointer_width = "64")),
        expect(dead_code, reason = "only Linux has it")
    )]
    FlushAll,
    /// It deletes the file, or renames another one over it.
    Replace,
}

/// Why an operation fails.
enum Error {
    DiskFull,
    Device,
}

/// Whether there are simulated nodes with files.
fn is_watching() -> bool {
    FOLDER_COUNT.load(Ordering::Relaxed) > 0
}

/// The `Files` that this path belongs to.
fn owner_of(path: &Path) -> Option<Arc<Files>> {
    let folders = FOLDERS.read().expect(NO_PANIC);
    folders.iter().find(|(folder, _)| path.starts_with(folder)).map(|(_, files)| Arc::clone(files))
}

/// The files of the node whose code runs on this thread.
fn current() -> Option<Arc<Files>> {
    Some(Arc::clone(&platform::current_node()??.files))
}

/// This thread has tried to create a folder.
fn folder_created(path: &Path, is_created: bool) {
    // The list is already gone while the thread exits.
    let _ = CREATED.try_with(|created| {
        created.borrow_mut().as_mut().map(|created| created.push((path.to_owned(), is_created)))
    });
    if let Some(files) = current().filter(|files| is_created && files.is_opening()) {
        files.add(path);
    }
}

impl Files {
    pub(super) fn new(loses_power: bool) -> Arc<Self> {
        let state = State { flushed: loses_power.then(Flushed::default), ..State::default() };
        let [has_crashed, exist] = Default::default();
        Arc::new(Self { has_crashed, exist, state: Mutex::new(state) })
    }

    fn state(&self) -> MutexGuard<'_, State> {
        self.state.lock().expect(NO_PANIC)
    }

    /// Calls `make`. The folders that it creates belong to this node, and what it writes into them is durable.
    pub(crate) fn make_disk<T>(self: &Arc<Self>, make: impl FnOnce() -> T) -> T {
        CREATED.set(Some(Vec::new()));
        let disk = make();
        let tried = CREATED.take().unwrap_or_default();
        bypass(|| {
            for (at, (path, _)) in tried.iter().enumerate().filter(|(_, (_, is_new))| *is_new) {
                // `create_dir_all` creates the parents after it has failed without them. Other nodes may share these.
                let is_inside =
                    |(before, _): &(PathBuf, bool)| before != path && before.starts_with(path);
                if !tried[..at].iter().any(is_inside) {
                    self.add(path);
                }
            }
            let State { folders, flushed, .. } = &mut *self.state();
            flushed.iter_mut().for_each(|flushed| flushed.reset(folders));
        });
        disk
    }

    /// Sets whether the node is opening its stores.
    pub(crate) fn set_opening(&self, is_opening: bool) {
        self.state().is_opening = is_opening;
    }

    pub(crate) fn is_opening(&self) -> bool {
        self.state().is_opening
    }

    fn add(self: &Arc<Self>, path: &Path) {
        // The intercepted functions identify files by their canonical paths.
        let Ok(path) = fs::canonicalize(path) else { return };
        if owner_of(&path).is_none() {
            self.state().folders.push(path.clone());
            self.exist.store(true, Ordering::Relaxed);
            FOLDERS.write().expect(NO_PANIC).push((path, Arc::clone(self)));
            FOLDER_COUNT.fetch_add(1, Ordering::Relaxed);
        }
    }

    /// Unregisters the node's folders at the end of the run.
    pub(crate) fn release(&self) {
        bypass(|| {
            let own = std::mem::take(&mut self.state().folders);
            if !own.is_empty() {
                FOLDERS.write().expect(NO_PANIC).retain(|(_, of)| !std::ptr::eq(&**of, self));
                FOLDER_COUNT.fetch_sub(own.len(), Ordering::Relaxed);
            }
        });
    }

    /// Whether the node keeps files.
    pub(crate) fn exist(&self) -> bool {
        self.exist.load(Ordering::Relaxed)
    }

    /// Limits the free space on the disk, in bytes. `None` removes the limit.
    pub(crate) fn set_room(&self, room: Option<u64>) {
        self.state().room = room;
    }

    /// Makes one operation fail after this many others. With `is_read`, only reads count.
    pub(crate) fn plan_failure(&self, after: u32, is_read: bool) {
        self.state().failure = Some(PlannedFailure { after, is_read });
    }

    pub(crate) fn cancel_failure(&self) {
        self.state().failure = None;
    }

    /// Whether an operation has failed since the node started.
    pub(crate) fn has_failed(&self) -> bool {
        self.state().has_failed
    }

    /// The node crashes after this many steps. Each change of a file and each flush is one.
    pub(crate) fn plan_crash(&self, steps: u32) {
        self.state().steps_left = Some(steps);
    }

    /// Counts a step of a store without files.
    pub(crate) fn count_step(&self) {
        self.step(&mut self.state());
    }

    fn step(&self, state: &mut State) {
        match &mut state.steps_left {
            Some(0) => self.crash_with(state),
            Some(left) => *left -= 1,
            None => {}
        }
    }

    /// The node crashes now, unless it has already.
    pub(crate) fn crash(&self) {
        bypass(|| self.crash_with(&mut self.state()));
    }

    fn crash_with(&self, state: &mut State) {
        if !self.has_crashed.swap(true, Ordering::Relaxed) {
            state.remains = Some(Remains::read(&state.folders, state.flushed.as_ref()));
            let unflushed =
                state.flushed.iter().flat_map(|flushed| flushed.changed(&state.folders));
            let names = unflushed.map(|path| state.name_of(&path).to_owned()).collect();
            state.remarks.discarded(names);
        }
    }

    pub(crate) fn has_crashed(&self) -> bool {
        self.has_crashed.load(Ordering::Relaxed)
    }

    /// Restores the files to the state that the crash left them in.
    pub(crate) fn restore(&self) {
        bypass(|| {
            let mut state = self.state();
            let State { folders, flushed, remains, remarks, .. } = &mut *state;
            remarks.crashed(flushed.is_some());
            let restored = remains.take().map_or(Ok(()), |remains| remains.write(folders));
            flushed.iter_mut().for_each(|flushed| flushed.reset(folders));
            (state.has_failed, state.is_opening, state.steps_left) = (false, false, None);
            self.has_crashed.store(false, Ordering::Relaxed);
            drop(state);
            match restored {
                // The test has deleted the folder.
                Err(error) if error.kind() == io::ErrorKind::NotFound => {}
                Err(error) => panic!(
                    "the simulator cannot restore the files of a crashed node, perhaps because a thread that it does not \
                     control is still changing them: {error}"
                ),
                Ok(()) => {}
            }
        });
    }

    /// The application begins an operation on the file `name`, whose contents are at `path`. Returns how many bytes of
    /// a write fit on the disk.
    fn begin(
        self: &Arc<Self>,
        name: &Path,
        path: &Path,
        operation: &Operation,
    ) -> Result<u64, Error> {
        // Injected errors never affect operations by other nodes or by the test.
        let is_own = current().is_some_and(|own| Arc::ptr_eq(&own, self));
        let state = &mut *self.state();
        if is_own && !matches!(operation, Operation::Read) {
            self.step(state);
        }
        if self.has_crashed() {
            return Ok(u64::MAX);
        }
        let fitting = if is_own && state.fails(operation) {
            state.has_failed = true;
            let is_write = matches!(operation, Operation::Write(_) | Operation::Allocate);
            Err(if is_write { Error::DiskFull } else { Error::Device })
        } else {
            state.take_room(operation)
        };
        let name = state.name_of(name);
        let fitting = fitting.inspect_err(|error| state.remarks.failed(name, operation, error))?;
        state.remarks.succeeded(name, operation, fitting);
        match (&mut state.flushed, operation) {
            (Some(flushed), Operation::Write(bytes)) => flushed.keep(path, bytes.clone()),
            (Some(flushed), Operation::Resize(length)) => flushed.keep(path, *length..u64::MAX),
            (Some(flushed), Operation::Empty) => flushed.keep(path, 0..u64::MAX),
            (Some(flushed), Operation::Flush) => flushed.flush(path),
            (Some(flushed), Operation::FlushAll) => flushed.flush_all(&state.folders),
            (Some(flushed), Operation::Replace) => flushed.forget(path),
            _ => {}
        }
        Ok(fitting)
    }

    /// The application starts a writeback of this file, which does not count as a flush.
    #[cfg(all(target_os = "linux", target_pointer_width = "64"))]
    fn write_back(&self, path: &Path) {
        let mut state = self.state();
        let name = state.name_of(path).to_owned();
        state.remarks.written_back(name);
    }

    /// Sentences to append to a report, which may explain a failure of this node.
    pub(crate) fn remarks(&self) -> String {
        self.state().remarks.text()
    }

    /// Changes the record of what is durable, if there is one.
    fn with_flushed(&self, change: impl FnOnce(&mut Flushed)) {
        self.state().flushed.as_mut().filter(|_| !self.has_crashed()).map(change);
    }
}

impl State {
    /// The path within the node's folder.
    fn name_of<'a>(&self, path: &'a Path) -> &'a Path {
        self.folders.iter().find_map(|folder| path.strip_prefix(folder).ok()).unwrap_or(path)
    }

    /// Counts an operation. Returns whether it is the one that fails.
    fn fails(&mut self, operation: &Operation) -> bool {
        let Some(failure) = &mut self.failure else { return false };
        let counts = match operation {
            Operation::Read => true,
            Operation::Empty | Operation::Replace => false,
            _ => !failure.is_read,
        };
        if counts && failure.after == 0 {
            self.failure = None;
            return true;
        }
        failure.after -= u32::from(counts);
        false
    }

    /// Reserves disk space for an operation. Returns how many of its bytes fit.
    fn take_room(&mut self, operation: &Operation) -> Result<u64, Error> {
        let Some(room) = &mut self.room else { return Ok(u64::MAX) };
        let (wanted, fitting) = match operation {
            Operation::Write(Range { start, end }) => (end - start, (end - start).min(*room)),
            Operation::Allocate => (1, 0),
            _ => (0, 0),
        };
        *room -= fitting;
        self.has_failed |= fitting < wanted;
        if fitting == 0 && wanted > 0 { Err(Error::DiskFull) } else { Ok(fitting) }
    }
}
