//! The tests are in `native`, `browser`, `page` and `plants`. This library only keeps the old paths of `shardscope-tools`.

#![cfg(not(target_arch = "wasm32"))]
#![forbid(unsafe_code)]

pub use shardscope_tools::*;
