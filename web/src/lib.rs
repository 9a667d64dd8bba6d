//! The engine of the page: a [`Session`](shardscope_sim::Session) as a WebAssembly module.
//!
//! Owns what the module as a whole needs: its memory and the text of its last panic. The functions that JavaScript
//! calls are in `engine`. The page runs the module in a worker.

#[cfg(target_arch = "wasm32")]
mod copying;
mod engine;
mod interface;
#[cfg(target_arch = "wasm32")]
mod memory;

use std::sync::Mutex;

use wasm_bindgen::prelude::*;

pub use engine::Engine;

#[cfg(target_arch = "wasm32")]
#[global_allocator]
static ALLOCATOR: memory::Memory = memory::Memory::new();

static LAST_PANIC: Mutex<String> = Mutex::new(String::new());

/// Runs once, when the module is loaded. Keeps the text of a panic for [`last_panic`].
#[wasm_bindgen(start)]
pub fn start() {
    std::panic::set_hook(Box::new(|info| {
        if let Ok(mut last) = LAST_PANIC.lock() {
            *last = info.to_string();
        }
        console_error_panic_hook::hook(info);
    }));
}

/// The text of the panic that ended the module; empty if there was none.
#[wasm_bindgen(js_name = lastPanic)]
#[must_use]
pub fn last_panic() -> String {
    LAST_PANIC.lock().map(|text| text.clone()).unwrap_or_default()
}

/// The address of a list with a 64-bit hash of every 4096 bytes of memory. Keyframes use it to find what has changed.
#[cfg(target_arch = "wasm32")]
#[wasm_bindgen(js_name = pageHashes)]
#[must_use]
pub fn page_hashes() -> *const u64 {
    memory::page_hashes()
}
