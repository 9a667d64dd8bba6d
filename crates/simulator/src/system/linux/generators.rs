//! Seeds the random numbers with which `tokio::select!` and `futures::select!` choose among ready branches.
//!
//! Both crates keep a thread-local generator, and seed it from a global counter that other tests and earlier runs
//! advance. Neither has a stable API to set it. So this module finds the bytes of thread-local storage that change when
//! a number is drawn, and overwrites them. If a future version keeps its state elsewhere, nothing is written, and runs
//! are refused.
//!
//! tokio seeds the workers of each runtime from the same counter, which is found and overwritten in the same way.

use std::ffi::{c_int, c_void};
use std::sync::atomic::{AtomicU32, Ordering::Relaxed};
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

static RUNTIME_COUNTER: OnceLock<Option<&AtomicU32>> = OnceLock::new();

/// Finds both generators and the counter. It must be called before a run starts, and outside of it.
pub(super) fn locate() {
    for generator in [&TOKIO, &FUTURES] {
        let find = || std::thread::spawn(|| find_state(generator.draw)).join().ok().flatten();
        generator.state.get_or_init(find);
    }
    // Another test that uses tokio meanwhile spoils an attempt.
    RUNTIME_COUNTER.get_or_init(|| (0..100).find_map(|_| find_counter()));
    static FORKED: Once = Once::new();
    FORKED.call_once(fork_after_rand);
}

/// The crate whose random numbers were not found, if there is one.
pub(super) fn missing(has_workers: bool) -> Option<&'static str> {
    let is_missing = |generator: &Generator| generator.state.get() == Some(&None);
    let lacks_counter = has_workers && matches!(RUNTIME_COUNTER.get(), Some(None));
    (is_missing(&TOKIO) || lacks_counter)
        .then_some("tokio")
        .or(is_missing(&FUTURES).then_some("futures"))
}

/// Runtimes still get different seeds, because tokio hashes the counter with a new `RandomState`.
pub(super) fn reset_runtime_counter() {
    RUNTIME_COUNTER.get().copied().flatten().inspect(|counter| counter.store(1, Relaxed));
}

/// The only global variable that counts the builders of runtimes. It starts at 1, so it is among the initialized ones.
fn find_counter() -> Option<&'static AtomicU32> {
    let program = program()?;
    let headers = program
        .headers
        .iter()
        .filter(|own| own.p_type == libc::PT_LOAD && own.p_flags & libc::PF_W != 0);
    let addresses = headers.flat_map(|header| {
        let start = program.base + header.p_vaddr as usize;
        (start.next_multiple_of(4)..(start + header.p_filesz as usize) / 4 * 4).step_by(4)
    });
    // SAFETY: the addresses are aligned, and mapped for as long as the program runs.
    let at =
        |address| unsafe { AtomicU32::from_ptr(std::ptr::with_exposed_provenance_mut(address)) };
    let mut candidates: Vec<_> = addresses.map(at).map(|number| (number, 0)).collect();
    for count in [3, 7, 13] {
        candidates.iter_mut().for_each(|(number, before)| *before = number.load(Relaxed));
        (0..count).for_each(|_| {
            drop(std::hint::black_box(tokio::runtime::Builder::new_current_thread()));
        });
        candidates.retain(|(number, before)| number.load(Relaxed).wrapping_sub(*before) == count);
    }
    if let [(counter, _)] = candidates[..] { Some(counter) } else { None }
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
    let program = program().filter(|program| !program.local_storage.is_null())?;
    let header = program.headers.iter().find(|header| header.p_type == libc::PT_TLS)?;
    Some((program.local_storage, header.p_memsz as usize))
}

/// Where the test program is in memory.
struct Program {
    base: usize,
    headers: &'static [libc::Elf64_Phdr],
    local_storage: *const u8,
}

fn program() -> Option<Program> {
    unsafe extern "C" fn read(
        info: *mut libc::dl_phdr_info,
        _: usize,
        found: *mut c_void,
    ) -> c_int {
        // SAFETY: the C library describes an object with this many headers, and passes the pointer on.
        unsafe {
            *found.cast() = Some(Program {
                base: (*info).dlpi_addr as usize,
                headers: std::slice::from_raw_parts((*info).dlpi_phdr, (*info).dlpi_phnum.into()),
                local_storage: (*info).dlpi_tls_data.cast_const().cast(),
            });
        }
        // The first object is the program.
        1
    }
    let mut found: Option<Program> = None;
    // SAFETY: `read` expects this type.
    unsafe { libc::dl_iterate_phdr(Some(read), (&raw mut found).cast()) };
    found
}

#[cfg(test)]
mod tests {
    #[test]
    fn a_generator_without_thread_local_state_is_not_found() {
        assert_eq!(super::find_state(|| ()), None);
    }
}
