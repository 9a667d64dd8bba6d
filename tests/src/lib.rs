//! Code that several native tests and programs share: the swarm, the sentence checker, the fault tests with real
//! processes, and the search for planted bugs.
//!
//! The tests themselves are in `native` and `browser`, those of the page in `page`, and the benchmarks in `src/bench`.

#![cfg(not(target_arch = "wasm32"))]

#[macro_use(print, println, eprintln)]
extern crate shardscope_io;

pub mod date;
pub mod disk;
pub mod figures;
pub mod link;
pub mod native_runs;
pub mod real;
pub mod sentences;
pub mod swarm;
pub mod torture;
#[cfg(feature = "plants")]
pub mod verify;
