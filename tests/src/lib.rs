//! The tests are in `native`, `browser`, `page` and `plants`. This library only keeps the old paths of `shardscope-tools`.

#![cfg(all(feature = "old-paths", not(target_arch = "wasm32")))]
#![forbid(unsafe_code)]

pub use shardscope_tools::*;
