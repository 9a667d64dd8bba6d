//! The current runtime, and the owner of the task that is being polled.
//!
//! OpenRaft's `AsyncRuntime` has only static functions, so they need a thread-local to find the runtime. This is the
//! only one. It is set around every poll and restored afterwards, even if the poll panics. Only `runtime` reads it;
//! other code is passed its [`Runtime`].

use std::cell::{Cell, RefCell};

use serde::{Deserialize, Serialize};

use super::Runtime;

thread_local! {
    static CONTEXT: Context = const {
        Context { runtime: RefCell::new(None), owner: Cell::new(Owner::WORLD) }
    };
}

/// The value of [`CONTEXT`].
struct Context {
    runtime: RefCell<Option<Runtime>>,
    owner: Cell<Owner>,
}

/// The owner of a task or timer. A task's owner also owns everything that the task spawns.
#[derive(
    Copy, Clone, PartialEq, Eq, PartialOrd, Ord, Hash, Default, Debug, Serialize, Deserialize,
)]
pub struct Owner {
    /// The node, or 0 for everything outside the nodes: clients, placement and the network.
    pub node: u16,
    /// 0 for the node itself, or a part of it that can be killed alone, such as a replica's id.
    pub scope: u64,
}

impl Owner {
    /// The owner of everything outside the nodes.
    pub const WORLD: Owner = Owner { node: 0, scope: 0 };

    /// The current owner; [`Owner::WORLD`] outside of a task.
    pub fn current() -> Owner {
        owner()
    }
}

/// The current runtime.
pub(super) fn runtime() -> Option<Runtime> {
    CONTEXT.with(|context| context.runtime.borrow().clone())
}

/// The current owner; [`Owner::WORLD`] outside of a task.
pub(super) fn owner() -> Owner {
    CONTEXT.with(|context| context.owner.get())
}

/// Calls `read` with the current runtime, without cloning its handle.
///
/// `read` must not enter another runtime.
pub(super) fn with<R>(read: impl FnOnce(&Runtime, Owner) -> R) -> Option<R> {
    let read = |context: &Context| {
        let runtime = context.runtime.borrow();
        runtime.as_ref().map(|runtime| read(runtime, context.owner.get()))
    };
    // While a thread exits, its context is already gone, but the values that it drops may still
    // wake tasks.
    CONTEXT.try_with(read).ok().flatten()
}

/// Makes `runtime` and `owner` the current ones until the guard is dropped.
pub(super) fn enter(runtime: Runtime, owner: Owner) -> Entered {
    CONTEXT.with(|context| Entered {
        runtime: context.runtime.replace(Some(runtime)),
        owner: context.owner.replace(owner),
    })
}

/// Changes the current owner, but not the runtime.
pub(super) fn set_owner(owner: Owner) {
    CONTEXT.with(|context| context.owner.set(owner));
}

/// Restores the previous runtime and owner when it is dropped.
pub(super) struct Entered {
    runtime: Option<Runtime>,
    owner: Owner,
}

impl Drop for Entered {
    fn drop(&mut self) {
        CONTEXT.with(|context| {
            context.owner.set(self.owner);
            // This may drop the last handle, so it must happen after the borrow.
            let left = context.runtime.replace(self.runtime.take());
            drop(left);
        });
    }
}
