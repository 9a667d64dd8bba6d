//! Tests in a headless browser: the class `Engine` as JavaScript uses it, and OpenRaft's own suites.
#![cfg(target_arch = "wasm32")]

#[path = "../shared/conformance.rs"]
mod conformance;

mod commands;
mod engine;
mod going_back;
mod phases;
mod recordings;

wasm_bindgen_test::wasm_bindgen_test_configure!(run_in_browser);
