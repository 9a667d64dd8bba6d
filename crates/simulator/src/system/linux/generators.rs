//! Seeds the random numbers with which `tokio::select!` and `futures::select!` choose among ready branches.
//!
//! Both crates keep a thread-local generator, and seed it from a global counter that other tests and earlier runs
//! advance. Neither has a stable API to set it. So this module finds the bytes of thread-local storage that change when
//! a number is drawn, and overwrites them. If a future version keeps its state elsewhere, nothing is written, and the
//! determinism check fails.

use std::ffi::{c_int, c_void};
use std::sync::{Once, OnceLock};

use futures::FutureExt as _;
use futures::future::ready;

/// The size of the state of both generators.
const STATE_BYTES: usize = 8;
/// After this many draws, every byte of a state has changed.
const DRAWS: usize = 16;

thread_local! {
    /// The offsets between a program's thread-local variables are the same in every thread.
    static ANCHOR: u8 = const { 0 };
}

/// A thread-local random number generator.
pub(super) struct Generator {
    draw: fn(),
    /// The offsets of its state's bytes from [`ANCHOR`].
    state: OnceLock<Option<[isize; STATE_BYTES]>>,
}

pub(super) static TOKIO: Generator = Generator::new(|| {
    async {
        tokio::select! { () = ready(()) => {}, () = ready(()) => {} }
    }
    .now_or_never();
});

pub(super) static FUTURES: Generator = Generator::new(|| {
    async {
        futures::select! { () = ready(()) => {}, () = ready(()) => {} }
    }
    .now_or_never();
});

/// Finds both generators. It must be called before a run starts, and outside of it.
pub(super) fn locate() {
    for generator in [&TOKIO, &FUTURES] {
        let find = || std::thread::spawn(|| find_state(generator.draw)).join().ok().flatten();
        generator.state.get_or_init(find);
    }
    static FORKED: Once = Once::new();
    FORKED.call_once(fork_after_rand);
}

/// Once a program has used `rand` 0.8 and then forked, that crate seeds each new generator twice, so a run would depend
/// on earlier tests. This function makes sure that it always seeds twice.
fn fork_after_rand() {
    drop(rand_0_8::thread_rng());
    // SAFETY: the child exits at once, and `waitpid` accepts a null status pointer.
    unsafe {
        match libc::fork() {
            0 => libc::_exit(0),
            -1 => {}
            copy => _ = libc::waitpid(copy, std::ptr::null_mut(), 0),
        }
    }
}

impl Generator {
    const fn new(draw: fn()) -> Self {
        Self { draw, state: OnceLock::new() }
    }

    /// Seeds the generator of this thread.
    pub(super) fn seed(&self, seed: u64) {
        let Some(Some(state)) = self.state.get() else { return };
        // The first draw of a thread would replace the state.
        (self.draw)();
        let anchor = anchor();
        // Zero is the only state that the generators never leave.
        for (distance, byte) in state.iter().zip((seed | 1).to_le_bytes()) {
            let address = anchor.wrapping_add_signed(*distance);
            // SAFETY: the byte is part of an integer in a `Cell` of this thread, and nothing reads it meanwhile.
            unsafe { std::ptr::with_exposed_provenance_mut::<u8>(address).write_volatile(byte) };
        }
    }
}

fn anchor() -> usize {
    ANCHOR.with(|anchor| std::ptr::from_ref(anchor).addr())
}

fn find_state(draw: fn()) -> Option<[isize; STATE_BYTES]> {
    let (start, length) = local_storage()?;
    // SAFETY: it is this thread's own thread-local storage.
    let read = |at: usize| unsafe { start.add(at).read_volatile() };
    // An allocator may have thread-local variables too, so nothing is allocated between the draws.
    let (mut before, mut has_changed) = (vec![0; length], vec![false; length]);
    draw();
    (0..length).for_each(|at| before[at] = read(at));
    for _ in 0..DRAWS {
        draw();
        (0..length).for_each(|at| has_changed[at] |= before[at] != read(at));
    }
    let changed = (0..length).filter(|at| has_changed[*at]);
    let distances = changed.map(|at| (start.addr() + at).wrapping_sub(anchor()).cast_signed());
    distances.collect::<Vec<_>>().try_into().ok()
}

/// The start and the length of the program's thread-local storage in this thread.
fn local_storage() -> Option<(*const u8, usize)> {
    type Found = Option<(*const u8, usize)>;
    unsafe extern "C" fn read(
        info: *mut libc::dl_phdr_info,
        _: usize,
        found: *mut c_void,
    ) -> c_int {
        // SAFETY: the C library describes an object with this many headers, and passes the pointer on.
        unsafe {
            let headers = std::slice::from_raw_parts((*info).dlpi_phdr, (*info).dlpi_phnum.into());
            let storage = headers.iter().find(|header| header.p_type == libc::PT_TLS);
            let start = (*info).dlpi_tls_data.cast_const().cast();
            *found.cast::<Found>() = storage.map(|storage| (start, storage.p_memsz as usize));
        }
        // The first object is the program.
        1
    }
    let mut found: Found = None;
    // SAFETY: `read` expects this type.
    unsafe { libc::dl_iterate_phdr(Some(read), (&raw mut found).cast()) };
    found.filter(|(start, _)| !start.is_null())
}
