//! Shared by the programs `xtask` and `page-tools`: paths, files, browsers, steps and child processes.

#![forbid(unsafe_code)]

#[macro_use(print, println)]
extern crate shardscope_io;

pub mod browsers;
pub mod files;
pub mod process;
pub mod project;
pub mod step;
