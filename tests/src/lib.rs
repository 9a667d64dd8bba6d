//! What the tests in `native` share with the swarm. The other tests are in `browser`, `page` and `plants`.

#![cfg(not(target_arch = "wasm32"))]
#![forbid(unsafe_code)]

pub mod sentences;
