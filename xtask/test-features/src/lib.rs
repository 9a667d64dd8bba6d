//! This crate has no code and no tests, so `cargo test` builds neither it nor its dependencies.
//!
//! Cargo chooses the features of a crate from all selected packages, and builds the crate again for each choice. `cargo xtask
//! test` selects this package with each part of the native tests, so that all parts share their builds. `cargo xtask check`
//! names any feature that has to be added here.

#![forbid(unsafe_code)]
