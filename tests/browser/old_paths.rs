//! The public paths of earlier versions of `shardscope-web` still exist.
#![allow(deprecated, reason = "the deprecated names are what is tested")]

#[allow(unused_imports, reason = "the build fails if a path is missing")]
use shardscope_web::{Engine, last_panic, start};
use wasm_bindgen_test::wasm_bindgen_test;

#[wasm_bindgen_test]
fn the_wasm_class_keeps_its_methods() {
    let Ok(engine) = Engine::new() else { panic!("the default options are valid") };
    assert!(engine.has_phases() && !engine.digest().is_empty());
}
