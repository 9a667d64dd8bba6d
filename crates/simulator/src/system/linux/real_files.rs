//! The real descriptors through which threads wake each other.

use std::cell::RefCell;
use std::collections::{BTreeMap, BTreeSet};
use std::ffi::c_int;

use super::context::Context;
use super::scheduler::{Key, Simulated};
use crate::system::Limit;

/// What a run knows about them.
#[derive(Default)]
pub(super) struct RealFiles {
    /// The process that watches each with `epoll`.
    pub(super) watchers: RefCell<BTreeMap<c_int, &'static Context>>,
    /// tokio makes a pair of sockets for signals, so only the use of one is refused.
    pub(super) socket_pairs: RefCell<BTreeSet<c_int>>,
}

impl RealFiles {
    pub(super) fn close(&self, file: c_int) {
        self.watchers.borrow_mut().remove(&file);
        self.socket_pairs.borrow_mut().remove(&file);
    }
}

/// A write to this descriptor may wake a runtime that waits for events on a thread.
pub(in crate::system) fn wake_pollers(file: c_int) {
    Simulated::with(|own| {
        let (scheduler, writer) = (own.scheduler, own.context());
        if scheduler.has_workers() {
            // Other writes must wake nobody, or a line of debug output would change the run.
            let Some(watcher) = scheduler.real_files.watchers.borrow().get(&file).copied() else {
                return;
            };
            if !own.is_main() && watcher.node != writer.node && watcher.node.min(writer.node) > 0 {
                own.refuse(Limit::SharedRuntime(watcher.node));
            }
            scheduler.wake_pollers_of(watcher);
        } else if scheduler.descriptors.borrow().is_some() {
            // The threads of other nodes' servers must not begin to work for this node.
            scheduler.wake_pollers_of(writer);
        } else {
            own.wake(Key::Readiness, usize::MAX);
        }
    });
}
