//! The files of a simulated node: which operations on them fail, and what a crash leaves.
//!
//! If only a node's process crashes, its files stay as they are at that moment, and whatever destructors write
//! afterwards is rolled back. A power loss also discards what was not flushed, as [`PowerLoss`] says.
#![cfg_attr(
    not(any(all(target_os = "linux", target_env = "gnu"), target_os = "macos")),
    expect(dead_code, reason = "nothing tells this module about files here")
)]

#[cfg(any(all(target_os = "linux", target_env = "gnu"), target_os = "macos"))]
mod c_library;
mod contents;
mod directories;
mod flushed;
mod hints;
mod identity;
mod remains;
#[cfg(all(test, any(all(target_os = "linux", target_env = "gnu"), target_os = "macos")))]
mod tests;
mod torn;

use std::cell::RefCell;
use std::ops::Range;
use std::path::{Path, PathBuf};
use std::sync::atomic::{AtomicBool, AtomicUsize, Ordering};
use std::sync::{Arc, Mutex, MutexGuard, RwLock};
use std::{fs, io};

use serde::{Deserialize, Serialize};
use shardscope_runtime::runtime::Rng;

use super::{bypass, platform};
use flushed::Flushed;
use hints::Hints;
use remains::Remains;

/// The folders of all nodes of all runs.
static FOLDERS: RwLock<Vec<(PathBuf, Arc<Files>)>> = RwLock::new(Vec::new());
static FOLDER_COUNT: AtomicUsize = AtomicUsize::new(0);

thread_local! {
    /// The folders that this thread has tried to create while it makes a disk, and whether it did.
    static CREATED: RefCell<Option<Vec<(PathBuf, bool)>>> = const { RefCell::new(None) };
}

const NO_PANIC: &str = "nothing that holds this lock panics";

/// How a power loss differs from the default, which discards all unflushed data and no name.
#[derive(Clone, Copy, Default, Serialize, Deserialize)]
pub(crate) struct PowerLoss {
    /// A change of a name is durable only once its directory is flushed.
    pub(crate) strict_directories: bool,
    /// Some unflushed writes survive, in whole or in part.
    pub(crate) torn_writes: bool,
}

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
    /// Whether the node has ever opened its stores.
    has_opened: bool,
    /// `None` unless crashes are power losses.
    flushed: Option<Flushed>,
    /// How many bytes can still be written; `None` if the disk is not full.
    room: Option<u64>,
    failure: Option<PlannedFailure>,
    /// The operations that have failed since the node started.
    errors: Errors,
    /// The number of steps until the node crashes.
    steps_left: Option<u32>,
    remains: Option<Remains>,
    hints: Hints,
}

/// Counts of failed operations.
#[derive(Clone, Copy, Default, PartialEq, Eq)]
pub(crate) struct Errors {
    pub(crate) planned: u32,
    /// Writes that did not fit on a full disk.
    pub(crate) no_room: u32,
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
    /// It removes or moves data within the file.
    #[cfg_attr(
        not(all(target_os = "linux", target_pointer_width = "64")),
        expect(dead_code, reason = "only Linux has it")
    )]
    Erase,
    /// It opens the file and truncates it.
    Empty,
    Flush,
    /// It flushes the pages with these bytes.
    FlushRange(Range<u64>),
    /// It flushes the whole file system.
    #[cfg_attr(
        not(all(target_os = "linux", target_pointer_width = "64")),
        expect(dead_code, reason = "only Linux has it")
    )]
    FlushAll,
    Remove,
    /// It gives this name to the file at that path.
    RenameFrom(PathBuf),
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
    /// `rng` decides what a power loss keeps.
    pub(super) fn new(power_loss: Option<PowerLoss>, rng: Rng) -> Arc<Self> {
        let flushed = power_loss.map(|power_loss| Flushed::new(power_loss, rng));
        let state = State { flushed, ..State::default() };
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

    pub(crate) fn begin_opening(&self) {
        self.state().is_opening = true;
    }

    /// The names that a node's first start creates are durable. Databases such as redb do not flush them, and a real
    /// file system commits them long before a power loss is likely.
    pub(crate) fn end_opening(&self) {
        let State { is_opening, has_opened, folders, flushed, .. } = &mut *self.state();
        *is_opening = false;
        let directories = flushed.as_mut().and_then(|flushed| flushed.directories.as_mut());
        if let (false, Some(directories)) = (std::mem::replace(has_opened, true), directories) {
            bypass(|| directories.flush_all(folders));
        }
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
        self.errors() != Errors::default()
    }

    pub(crate) fn errors(&self) -> Errors {
        self.state().errors
    }

    /// The node crashes after this many steps. Each change of a file and each flush is one.
    pub(crate) fn plan_crash(&self, steps: u32) {
        self.state().steps_left = Some(steps);
    }

    /// The number of steps until the planned crash.
    pub(crate) fn steps_left(&self) -> Option<u32> {
        self.state().steps_left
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
            let State { folders, flushed, remains, hints, .. } = state;
            let damaged = |path: &PathBuf, damage| hints.lost_power(name_in(folders, path), damage);
            *remains = Some(Remains::read(folders, flushed.as_mut(), damaged));
        }
    }

    pub(crate) fn has_crashed(&self) -> bool {
        self.has_crashed.load(Ordering::Relaxed)
    }

    /// Restores the files to the state that the crash left them in.
    pub(crate) fn restore(&self) {
        bypass(|| {
            let mut state = self.state();
            let State { folders, flushed, remains, hints, .. } = &mut *state;
            hints.crashed();
            let restored = remains.take().map_or(Ok(()), |remains| remains.write(folders));
            flushed.iter_mut().for_each(|flushed| flushed.reset(folders));
            (state.errors, state.is_opening, state.steps_left) = Default::default();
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
            state.errors.planned += 1;
            let is_write = matches!(operation, Operation::Write(_) | Operation::Allocate);
            Err(if is_write { Error::DiskFull } else { Error::Device })
        } else {
            state.take_room(operation)
        };
        let State { folders, flushed, hints, .. } = state;
        let name = name_in(folders, name);
        match operation {
            Operation::Read => hints.read(name, fs::metadata(path).map_or(0, |found| found.len())),
            // Such a rename changes nothing.
            Operation::RenameFrom(from) if from == path || from.symlink_metadata().is_err() => {
                return fitting;
            }
            Operation::RenameFrom(from) => hints.renamed(name_in(folders, from), name),
            _ => {}
        }
        let fitting = fitting.inspect_err(|_| hints.failed(name, operation))?;
        hints.succeeded(name, operation, fitting);
        let Some(flushed) = flushed else { return Ok(fitting) };
        match operation {
            Operation::Write(bytes) => flushed.begin_write(path, bytes.clone()),
            Operation::Resize(length) => flushed.resize(path, *length),
            Operation::Erase => flushed.begin_erasure(path),
            Operation::Empty => flushed.resize(path, 0),
            Operation::Flush => flushed.flush(path, folders),
            Operation::FlushRange(bytes) => flushed.flush_range(path, bytes.clone()),
            Operation::FlushAll => flushed.flush_all(folders),
            Operation::Remove | Operation::RenameFrom(_) => flushed.forget(path),
            Operation::Read | Operation::Allocate => {}
        }
        Ok(fitting)
    }

    /// Tells the hints about the file at this path.
    fn with_hints(&self, path: &Path, note: impl FnOnce(&mut Hints, &Path)) {
        let State { folders, hints, .. } = &mut *self.state();
        note(hints, name_in(folders, path));
    }

    /// A call of a store begins, whose reads will be recorded.
    pub(crate) fn begin_call(&self, call: &'static str) {
        self.state().hints.begin_call(call);
    }

    /// From now on, reads are recorded as those of this call. With `None`, they are not recorded.
    pub(crate) fn set_reader(&self, call: Option<&'static str>) {
        self.state().hints.reader = call;
    }

    /// The stores have passed the checks of a restart.
    pub(crate) fn recovered(&self) {
        self.state().hints.recovered();
    }

    /// Whether this call read a file when it last ran.
    pub(crate) fn has_read(&self, call: &str) -> bool {
        self.state().hints.has_read(call)
    }

    /// Sentences to append to the report of a wrong result of this call. They name it as `reader`.
    pub(crate) fn hint_for_result(&self, call: &str, reader: &str) -> String {
        self.state().hints.of_result(call, reader)
    }

    /// Likewise for an error or a panic.
    pub(crate) fn hint_for_error(&self, call: &str, reader: &str) -> String {
        self.state().hints.of_error(call, reader)
    }

    /// Changes the record of what is durable, if there is one.
    fn with_flushed(&self, change: impl FnOnce(&mut Flushed)) {
        self.state().flushed.as_mut().filter(|_| !self.has_crashed()).map(change);
    }
}

/// The path within the node's folder.
fn name_in<'a>(folders: &[PathBuf], path: &'a Path) -> &'a Path {
    folders.iter().find_map(|folder| path.strip_prefix(folder).ok()).unwrap_or(path)
}

impl State {
    /// Counts an operation. Returns whether it is the one that fails.
    fn fails(&mut self, operation: &Operation) -> bool {
        let Some(failure) = &mut self.failure else { return false };
        let counts = match operation {
            Operation::Read => true,
            Operation::Empty | Operation::Remove | Operation::RenameFrom(_) => false,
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
        self.errors.no_room += u32::from(fitting < wanted);
        if fitting == 0 && wanted > 0 { Err(Error::DiskFull) } else { Ok(fitting) }
    }
}
