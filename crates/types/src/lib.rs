//! The plain data that all parts of ShardScope share: ids, keys, operations, events and statuses.
//!
//! This crate has no tasks and no I/O, and needs no version of OpenRaft.

#![forbid(unsafe_code)]

pub mod event;
pub mod id;
pub mod key;
pub mod majority;
pub mod operation;
pub mod status;
pub mod time;
pub mod time_text;
pub mod trace;
pub mod traffic;
