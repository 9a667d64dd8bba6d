//! Captures the panics of a run as values. Printing them would fill the terminal, because a failure is rerun many times
//! to minimize its faults.

use std::backtrace::{Backtrace, BacktraceStatus};
use std::cell::{Cell, RefCell};
use std::fmt;
use std::panic::{AssertUnwindSafe, PanicHookInfo, catch_unwind, set_hook, take_hook};
use std::sync::Once;

use super::{bypass, platform};

thread_local! {
    static IS_QUIET: Cell<bool> = const { Cell::new(false) };
    static LAST: RefCell<Option<Panic>> = const { RefCell::new(None) };
}

/// A panic.
#[derive(Debug, Default)]
pub(crate) struct Panic {
    pub(crate) text: String,
    /// The file, the line and the column.
    pub(crate) location: String,
    /// Only a node's panic has one, and only if a report will show it.
    pub(crate) backtrace: Option<Backtrace>,
}

impl Panic {
    /// `None` unless `RUST_BACKTRACE` asks for it.
    pub(crate) fn backtrace_text(&self) -> Option<String> {
        let is_captured = |one: &&Backtrace| one.status() == BacktraceStatus::Captured;
        // The names come from the program's file.
        self.backtrace.as_ref().filter(is_captured).map(|one| bypass(|| one.to_string()))
    }
}

impl From<&PanicHookInfo<'_>> for Panic {
    fn from(panic: &PanicHookInfo<'_>) -> Self {
        Self {
            text: panic.payload_as_str().unwrap_or("without a text").to_owned(),
            location: panic.location().map(ToString::to_string).unwrap_or_default(),
            backtrace: None,
        }
    }
}

impl fmt::Display for Panic {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{} ({})", self.text, self.location)
    }
}

/// From now on, a panic in a node goes to its host, even if tokio catches it.
pub(super) fn install_hook() {
    static HOOK: Once = Once::new();
    HOOK.call_once(|| {
        let usual = take_hook();
        set_hook(Box::new(move |panic| {
            if let Some(node) = platform::current_node() {
                let panic = Panic::from(panic);
                platform::note_panic(&panic);
                // A process that has ended has no host.
                node.inspect(|host| bypass(|| host.panicked(panic)));
            } else if IS_QUIET.get() {
                LAST.set(Some(panic.into()));
            } else {
                usual(panic);
            }
        }));
    });
}

/// Calls `run`. Returns a panic outside of the nodes instead of printing it.
pub(crate) fn catch_panic<T>(run: impl FnOnce() -> T) -> Result<T, Panic> {
    install_hook();
    let before = IS_QUIET.replace(true);
    let result = catch_unwind(AssertUnwindSafe(run));
    IS_QUIET.set(before);
    result.map_err(|payload| {
        // A panic from another thread has no record here.
        let text = payload.downcast_ref::<String>().cloned().unwrap_or_default();
        LAST.take().unwrap_or(Panic { text, ..Panic::default() })
    })
}
