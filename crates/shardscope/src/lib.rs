//! The commands of the `shardscope` program, except those for real processes, which are in `shardscope-server`.
//!
//! ```text
//! page           the files of the page, which are part of the program
//! serve          serves them on this machine
//! replay         runs a recording or a script
//! mark           marks homework
//! incident       shows what several nodes have recorded
//! flight_files   finds their recordings
//! text_file      reads a file that a person has saved
//! outputs        keeps outputs from replacing inputs
//! progress       shows progress during long tasks
//! ```

#![forbid(unsafe_code)]

#[macro_use(print, println, eprintln)]
extern crate shardscope_io;

mod flight_files;
pub mod incident;
pub mod mark;
mod outputs;
pub mod page;
mod progress;
pub mod replay;
pub mod serve;
mod text_file;
