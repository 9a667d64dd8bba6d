//! The runs of any simulated raft cluster: commands, scripts, branches, recordings, replays, reports, and the view that
//! the page draws.
//!
//! An application that implements the traits of [`cluster`] has a [`session::Session`]. This crate needs no version of
//! OpenRaft.

#![forbid(unsafe_code)]

pub mod calls;
pub mod cluster;
pub mod command;
pub mod difference;
pub mod error;
pub mod export;
pub mod fault;
#[cfg(not(target_arch = "wasm32"))]
pub mod film_page;
pub mod group;
pub mod history;
pub mod link_commands;
pub mod moment;
pub mod replay;
pub mod report;
pub mod run;
pub mod rust_test;
pub mod script;
pub mod session;
pub mod shrink;
pub mod statements;
pub mod typed_text;
pub mod view;
pub mod words;

use shardscope_runtime::{
    checker, event, id, key, majority, network, operation, runtime, status, time_text, trace,
    traffic, wire,
};
