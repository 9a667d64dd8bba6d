//! This crate has no code. It turns on the simulator's feature `openraft-0.10` in `cargo build --workspace`.
//!
//! That feature cannot be the default, because applications on alpha.37 rely on the default features.

#![forbid(unsafe_code)]
