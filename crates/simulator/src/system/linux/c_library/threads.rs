//! Starting and joining threads.

use std::ffi::{c_int, c_void};
use std::sync::OnceLock;

use libc::{pthread_attr_t, pthread_key_t, pthread_t};

use super::Simulated;
use crate::system::platform::generators;
use crate::system::platform::scheduler::Key;

type Start = extern "C-unwind" fn(*mut c_void) -> *mut c_void;

/// What a new thread runs.
struct NewThread {
    own: Simulated,
    start: Start,
    argument: *mut c_void,
}

/// The maximum number of rounds in which a thread calls the destructors of its keys.
const DESTRUCTOR_ROUNDS: usize = 4;

replace! {
    fn pthread_create(handle: *mut pthread_t, attributes: *const pthread_attr_t, start: Start, argument: *mut c_void) -> c_int, with original {
        let create = |creator: Simulated| {
            let own = creator.add_thread();
            let new = Box::into_raw(Box::new(NewThread { own, start, argument }));
            let result = original(handle, attributes, run_thread, new.cast());
            // SAFETY: the call has either set the handle, or started no thread that could take the box.
            match result {
                0 => own.thread.handle.set(unsafe { *handle }),
                _ => unsafe { Box::from_raw(new) }.own.remove(),
            }
            result
        };
        Simulated::with(create).unwrap_or_else(|| original(handle, attributes, start, argument))
    }

    fn pthread_join(handle: pthread_t, result: *mut *mut c_void) -> c_int, with original {
        let wait = |own: Simulated| {
            own.scheduler.has_thread(|thread| thread.handle.get() == handle) && own.wait(Key::End(handle), None)
        };
        while Simulated::with(wait) == Some(true) {}
        original(handle, result)
    }
}

extern "C-unwind" fn run_thread(new: *mut c_void) -> *mut c_void {
    // SAFETY: `pthread_create` made this box for this thread alone.
    let new = unsafe { Box::from_raw(new.cast::<NewThread>()) };
    // Before its turn, it must not even free memory: that would change the addresses that other threads get.
    new.own.begin();
    let NewThread { start, argument, .. } = *{ new };
    if let Some(seeds) = Simulated::with(|own| [own.context().draw(), own.context().draw()]) {
        generators::TOKIO.seed(seeds[0]);
        generators::FUTURES.seed(seeds[1]);
        exit_in_round(1);
    }
    start(argument)
}

/// Thread-local destructors run after the thread's function, and belong to its last turn. So the turn ends in the last
/// round of destructors.
fn exit_in_round(round: usize) {
    static KEY: OnceLock<pthread_key_t> = OnceLock::new();
    unsafe extern "C" fn destroy(round: *mut c_void) {
        match round.addr() {
            DESTRUCTOR_ROUNDS => drop(Simulated::with(Simulated::exit)),
            round => exit_in_round(round + 1),
        }
    }
    let create = || {
        let mut key = 0;
        // SAFETY: the key is an integer.
        let result = unsafe { libc::pthread_key_create(&mut key, Some(destroy)) };
        assert_eq!(result, 0, "the system has a key left");
        key
    };
    let key = *crate::system::bypass(|| KEY.get_or_init(create));
    // SAFETY: the value is only a number.
    unsafe { libc::pthread_setspecific(key, std::ptr::without_provenance(round)) };
}
