//! The four phases, each with the placement that it leaves.

use wasm_bindgen_test::wasm_bindgen_test;

use crate::engine::{Driver, list};

/// The digests that the native build has at the end of each phase.
const DIGESTS: &str = include_str!("../golden/digests.txt");

#[track_caller]
fn assert_ends_with(phase: u8, placement: &[&str]) -> Driver {
    let mut driver = Driver::after_phase(phase);
    assert_eq!(driver.placement(), placement);
    let view = driver.view();
    assert_eq!(view["phase"]["completed"], phase);
    assert_eq!(view["safety"]["holds"], true);
    assert!(view["safety"]["checks"].as_u64() > Some(1_000), "{}", view["safety"]);
    driver
}

#[wasm_bindgen_test]
fn phase_1_has_one_shard_on_three_nodes() {
    assert_ends_with(1, &["shard_a 1-200: L F F – –"]);
}

#[wasm_bindgen_test]
fn phase_2_splits_the_shard_on_the_same_nodes() {
    assert_ends_with(2, &["shard_a 1-100: L F F – –", "shard_b 101-200: L F F – –"]);
}

#[wasm_bindgen_test]
fn phase_3_adds_n4_and_n5_as_learners() {
    assert_ends_with(3, &["shard_a 1-100: L F F – –", "shard_b 101-200: L F F N N"]);
}

#[wasm_bindgen_test]
fn phase_4_moves_the_new_shard_with_all_its_keys() {
    let mut driver =
        assert_ends_with(4, &["shard_a 1-100: L F F – –", "shard_b 101-200: – – – L F"]);
    let view = driver.view();
    let live = list(&view["replicas"]).iter().filter(|replica| replica["role"] != "tombstone");
    let keys: Vec<_> = live.map(|replica| replica["keys"].as_u64()).collect();
    assert_eq!(keys, [Some(100); 5]);
}

#[wasm_bindgen_test]
fn each_phase_ends_with_the_native_digest() {
    let mut driver = Driver::new();
    let digests = [(); 4].map(|()| {
        driver.run_next_phase();
        driver.digest()
    });
    assert_eq!(digests[..], DIGESTS.lines().collect::<Vec<_>>());
}
