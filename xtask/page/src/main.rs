//! Generates the JavaScript bindings of a wasm module with the library of wasm-bindgen: `bindings MODULE NAME FOLDER`.
//!
//! This is a separate program because its dependencies take longer to build than all of xtask. `cargo xtask` builds
//! and calls it. It is empty in a browser.

#![forbid(unsafe_code)]

#[cfg(not(target_arch = "wasm32"))]
fn main() -> anyhow::Result<()> {
    use anyhow::{Context, bail};

    let arguments: Vec<String> = std::env::args().skip(1).collect();
    let [wasm, name, folder] = &arguments[..] else {
        bail!("call this program through `cargo xtask`")
    };
    wasm_bindgen_cli_support::Bindgen::new()
        .input_path(wasm)
        .out_name(name)
        .web(true)?
        .typescript(true)
        .demangle(false)
        // The page calls `init()` without an address, which loads the module next to the bindings.
        .omit_default_module_path(false)
        .generate(folder)
        .context("cannot generate the bindings: run `cargo clean`")
}

#[cfg(target_arch = "wasm32")]
fn main() {}
