//! The former name of the crates `shardscope-runtime` and `shardscope-engine`. It keeps existing code working.

#![forbid(unsafe_code)]

pub use shardscope_engine::*;
pub use shardscope_runtime::*;
