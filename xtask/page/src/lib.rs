//! The page's engine as a module. It is empty on other targets, whose build has only the program `bindings`.

#![forbid(unsafe_code)]

#[cfg(target_arch = "wasm32")]
pub use shardscope_web::*;
