//! The thread that copies recordings from memory to their files. There is one for the whole process, and only it waits
//! for a disk.

use std::fs::{File, OpenOptions};
use std::io::{self, Read as _, Seek as _, SeekFrom, Write as _};
use std::path::Path;
use std::sync::{Arc, Condvar, Mutex, MutexGuard, PoisonError};
use std::time::Duration;

use crate::format::SIZES;
use crate::ring::{Clock, Ring, invalid};

/// How often the files are written. A killed process loses the records since then.
const INTERVAL: Duration = Duration::from_millis(20);
/// How long a flush waits for the files at most.
const FLUSH_MAX: Duration = Duration::from_millis(250);

static SHARED: Mutex<Shared> =
    Mutex::new(Shared { is_running: false, opened: Vec::new(), requested: 0, completed: 0 });
static CHANGED: Condvar = Condvar::new();

/// The state that the writer thread shares with the recorders. The thread never holds the lock while it writes.
struct Shared {
    is_running: bool,
    /// Newly opened files that the thread has not picked up yet.
    opened: Vec<Output>,
    /// How many rounds were requested, and up to which request they are complete.
    requested: u64,
    completed: u64,
}

/// A recording and its file.
struct Output {
    ring: Arc<Ring>,
    file: File,
}

fn shared() -> MutexGuard<'static, Shared> {
    SHARED.lock().unwrap_or_else(PoisonError::into_inner)
}

/// Opens the existing file of a node, or creates one of this size. The file is written until the last owner drops the
/// ring.
pub(crate) fn open(path: &Path, size: usize, node: &str, clock: Clock) -> io::Result<Arc<Ring>> {
    if !SIZES.contains(&size) {
        let (least, most) = (SIZES.start() >> 10, SIZES.end() >> 20);
        return Err(invalid(format!("a recording has from {least} KiB to {most} MiB")));
    }
    let mut file = open_alone(path)?;
    let mut bytes = Vec::new();
    (&file).take(*SIZES.end() as u64 + 1).read_to_end(&mut bytes)?;
    if bytes.is_empty() {
        // Writing real zeros reserves the space in case the disk fills up later. A partly written file would only waste
        // it.
        bytes = vec![0; size];
        file.write_all(&bytes).inspect_err(|_| drop(file.set_len(0)))?;
    }
    let ring = Arc::new(Ring::new(&bytes, node, clock)?);
    // From now on the file is a recording, even if the process is killed at once.
    file.rewind()?;
    file.write_all(&ring.to_bytes())?;
    let mut shared = shared();
    if !shared.is_running {
        std::thread::Builder::new().name("flight-recorder".into()).spawn(run)?;
        flush_at_exit();
        shared.is_running = true;
    }
    shared.opened.push(Output { ring: Arc::clone(&ring), file });
    CHANGED.notify_all();
    Ok(ring)
}

/// Opens a file that others can read and copy, but not record into.
fn open_alone(path: &Path) -> io::Result<File> {
    let in_use = || invalid("another process records into it".into());
    let mut options = OpenOptions::new();
    options.read(true).write(true).create(true).truncate(false);
    #[cfg(unix)]
    std::os::unix::fs::OpenOptionsExt::mode(&mut options, 0o600);
    // On Windows, a lock would also stop readers. So the file is shared for reading and deleting, but not for writing.
    #[cfg(windows)]
    std::os::windows::fs::OpenOptionsExt::share_mode(&mut options, 0x1 | 0x4);
    if cfg!(windows) {
        let is_shared = |error: &io::Error| error.raw_os_error() == Some(32);
        return options
            .open(path)
            .map_err(|error| if is_shared(&error) { in_use() } else { error });
    }
    let file = options.open(path)?;
    file.try_lock().map(|()| file).map_err(|error| match error {
        std::fs::TryLockError::WouldBlock => in_use(),
        std::fs::TryLockError::Error(error) => error,
    })
}

fn run() {
    let mut outputs: Vec<Output> = Vec::new();
    loop {
        let interval = if outputs.is_empty() { Duration::MAX } else { INTERVAL };
        let is_idle =
            |shared: &mut Shared| shared.completed == shared.requested && shared.opened.is_empty();
        let waited = CHANGED.wait_timeout_while(shared(), interval, is_idle);
        let mut state = waited.unwrap_or_else(PoisonError::into_inner).0;
        outputs.append(&mut state.opened);
        let request = state.requested;
        drop(state);
        outputs.retain_mut(|Output { ring, file }| {
            let is_used = Arc::strong_count(ring) > 1;
            ring.note_alive();
            ring.copy_changes(|at, bytes| {
                file.seek(SeekFrom::Start(at as u64))?;
                file.write_all(bytes)
            });
            is_used
        });
        shared().completed = request;
        CHANGED.notify_all();
    }
}

/// Asks the thread to write the files now, without waiting for it. Returns the number of the request.
pub(crate) fn wake() -> u64 {
    let mut shared = shared();
    shared.requested += u64::from(shared.is_running);
    CHANGED.notify_all();
    shared.requested
}

/// Waits until all records are written, for at most [`FLUSH_MAX`] in case the disk hangs.
pub(crate) fn flush() {
    let request = wake();
    drop(CHANGED.wait_timeout_while(shared(), FLUSH_MAX, |shared| shared.completed < request));
}

/// Flushes when the process exits, because its last records often show why it did.
fn flush_at_exit() {
    #[cfg(any(unix, windows))]
    {
        unsafe extern "C" {
            safe fn atexit(callback: extern "C" fn()) -> std::ffi::c_int;
        }
        extern "C" fn callback() {
            flush();
        }
        // If it fails, an exit loses as much as a kill.
        atexit(callback);
    }
}
