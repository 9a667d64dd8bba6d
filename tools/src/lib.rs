//! The programs behind `cargo xtask swarm`, `verify`, `torture`, `replay` and `bench`.

#![forbid(unsafe_code)]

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
