//! Recordings pass between Rust and JavaScript, and repeat their run.

use serde_json::json;
use shardscope_sim::Recording;
use wasm_bindgen_test::wasm_bindgen_test;

use crate::engine::{Driver, answer, js, refusal};

/// A split and a crash, and their recording.
fn recorded() -> (Driver, String) {
    let mut driver = Driver::after_phase(2);
    driver.submit(json!({ "type": "crash", "node": 1 }));
    driver.wait(3);
    let text = answer(driver.0.recording(js(true))).as_str().expect("it is text").to_owned();
    (driver, text)
}

#[wasm_bindgen_test]
fn a_recording_survives_as_a_javascript_object_and_repeats_its_run() {
    let (mut original, text) = recorded();
    let recording = Recording::from_text(&text).expect("the engine wrote it");
    assert_eq!(recording.commands.len(), 3);
    let object = serde_wasm_bindgen::to_value(&recording).expect("its numbers are small");
    assert!(object.is_object());
    let returned: Recording = serde_wasm_bindgen::from_value(object).expect("it is unchanged");
    assert_eq!(returned, recording);

    let mut replay = Driver::new();
    answer(replay.0.openRecording(js(returned.to_text())));
    let head = replay.head();
    replay.advance_to(head);
    assert_eq!(replay.view(), original.view());
}

#[wasm_bindgen_test]
fn a_damaged_recording_is_refused_and_the_run_stays() {
    let (mut driver, text) = recorded();
    let before = driver.view();
    let message = refusal(driver.0.openRecording(js(&text[..text.len() / 2])));
    assert!(message.contains("recording"), "{message}");
    assert_eq!(driver.view(), before);
}
