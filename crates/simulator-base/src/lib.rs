//! The former name of the crates `shardscope-runtime` and `shardscope-engine`. It keeps existing code working.

pub use shardscope_engine::*;
pub use shardscope_runtime::*;
