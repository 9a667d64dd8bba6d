//! Going back in time, and branching off there.
//!
//! The page restores a keyframe by copying the module's memory, which here contains the test too. A second engine that
//! was brought to the same moment stands in for that copy.

use serde_json::{Value, json};
use wasm_bindgen::JsValue;
use wasm_bindgen_test::wasm_bindgen_test;

use crate::engine::{Driver, answer, js, list};

/// An engine at the end of phase 1, and the number of its keyframe there.
fn at_keyframe() -> (Driver, Value) {
    let mut driver = Driver::after_phase(1);
    let keyframe = answer(driver.0.addKeyframe());
    (driver, keyframe)
}

/// Crashes n1 a second after the keyframe, and goes back to before the crash. Returns the engine there, and the digest
/// at the end of the run.
fn before_a_crash() -> (Driver, String) {
    let (mut driver, keyframe) = at_keyframe();
    driver.wait(1);
    let view_before = driver.view();
    driver.submit(json!({ "type": "crash", "node": 1 }));
    driver.wait(3);

    let target = answer(driver.0.beforeLastCommand());
    let plan = answer(driver.0.planSeek(JsValue::NULL, js(target.clone())));
    assert_eq!(plan["keyframe"], keyframe);
    let (mut restored, _) = at_keyframe();
    answer(restored.0.resume(js(plan["tree"].clone())));
    restored.advance_to(target);
    assert_eq!(restored.view(), view_before);
    assert_eq!(answer(restored.0.position())["isInPast"], true);
    (restored, driver.digest())
}

#[wasm_bindgen_test]
fn going_back_and_forward_repeats_the_run() {
    let (mut driver, digest_at_end) = before_a_crash();
    let head = driver.head();
    driver.advance_to(head);
    assert_eq!(driver.view()["nodes"][0]["status"], "down");
    assert_eq!(driver.digest(), digest_at_end);
}

#[wasm_bindgen_test]
fn a_command_in_the_past_opens_a_branch_and_keeps_the_old_one() {
    let (mut driver, _) = before_a_crash();
    driver.submit(json!({ "type": "crash", "node": 3 }));
    driver.wait(3);
    let view = driver.view();
    assert_eq!([&view["nodes"][0]["status"], &view["nodes"][2]["status"]], ["up", "down"]);
    let branches = answer(driver.0.branches());
    let had_outage = |branch: &Value| branch["outcome"]["outageNs"].as_u64() > Some(0);
    assert_eq!(list(&branches).iter().map(had_outage).collect::<Vec<_>>(), [true, false]);
}
