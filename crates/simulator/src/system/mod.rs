//! What a simulation must know about the real files and threads of the stores that it tests.
//!
//! The C library's functions that flush files and start threads are defined here once more. The linker
//! prefers these to the library's, so the whole test program calls them. Each calls the library's own
//! function, unless a simulated node is concerned.

#[cfg(any(all(target_os = "linux", target_env = "gnu"), target_os = "macos"))]
mod c_library;
pub(crate) mod failures;
pub(crate) mod files;
pub(crate) mod threads;

#[cfg(any(all(target_os = "linux", target_env = "gnu"), target_os = "macos"))]
pub(crate) use c_library::link;

/// On this system, the C library's own functions are called.
#[cfg(not(any(all(target_os = "linux", target_env = "gnu"), target_os = "macos")))]
pub(crate) fn link() {}
