//! Damaged or malicious recordings are refused with a short message, or run like any other, without
//! using more resources.

use std::sync::LazyLock;
use std::time::Duration;

use proptest::prelude::*;
use proptest::sample::Index;
use serde_json::{Value, json};
use shardscope_sim::{Error, Recording, Run, SeekTarget, StopConditions};

use shardscope_tools::swarm::run_seed;

/// Number of timers to fire in an accepted recording: enough to reach its first commands.
const TIMERS: u64 = 1_500;

/// The recording of a swarm run, with commands of many kinds.
static RECORDED: LazyLock<String> =
    LazyLock::new(|| run_seed(5, Duration::from_millis(500)).recording.to_text());

/// A value that may cause trouble when it replaces another one.
fn hostile_value() -> impl Strategy<Value = Value> {
    prop_oneof![
        Just(json!(0)),
        Just(json!(-1)),
        Just(json!(u64::MAX)),
        Just(json!(1_u64 << 53)),
        Just(json!(65_535)),
        Just(json!(0.5)),
        Just(json!("")),
        Just(json!("n".repeat(100_000))),
        Just(json!(null)),
        Just(json!([])),
        Just(json!([1, 2, 3])),
        Just(json!({})),
        any::<u16>().prop_map(|n| json!(n)),
    ]
}

/// Collects the path of every value in a JSON document.
fn find_values(value: &Value, here: &str, found: &mut Vec<String>) {
    found.push(here.to_owned());
    match value {
        Value::Array(items) => {
            for (i, item) in items.iter().enumerate() {
                find_values(item, &format!("{here}/{i}"), found);
            }
        }
        Value::Object(fields) => {
            for (name, field) in fields {
                find_values(field, &format!("{here}/{name}"), found);
            }
        }
        _ => {}
    }
}

/// Opens a recording and runs its beginning.
fn open_and_run(text: &str) -> Result<(), Error> {
    let recording = Recording::from_text(text)?;
    let mut run = Run::from_recording(&recording)?;
    run.advance(SeekTarget::Timers(TIMERS), StopConditions::default(), || true)?;
    Ok(())
}

proptest! {
    #![proptest_config(ProptestConfig { cases: 1_000, ..ProptestConfig::default() })]

    /// The recording causes no panic, and the error message is short.
    #[test]
    fn a_recording_with_replaced_values_is_refused_or_runs(
        changes in prop::collection::vec((any::<Index>(), hostile_value()), 1..4),
    ) {
        let mut value: Value = serde_json::from_str(&RECORDED).expect("it is JSON");
        for (at, hostile) in changes {
            let mut all = Vec::new();
            find_values(&value, "", &mut all);
            *value.pointer_mut(&all[at.index(all.len())]).expect("it was just found") = hostile;
        }
        if let Err(error) = open_and_run(&value.to_string()) {
            prop_assert!(error.to_string().len() < 1_000, "{error}");
        }
    }

    #[test]
    fn a_truncated_or_corrupted_recording_is_refused_or_runs(at in any::<Index>(), byte: u8, cut: bool) {
        let mut bytes = RECORDED.clone().into_bytes();
        let at = at.index(bytes.len());
        if cut { bytes.truncate(at) } else { bytes[at] = byte }
        if let Err(error) = open_and_run(&String::from_utf8_lossy(&bytes)) {
            prop_assert!(error.to_string().len() < 1_000, "{error}");
        }
    }
}

#[test]
fn endless_nesting_is_refused() {
    for text in ["[".repeat(5_000_000), "{\"build\":".repeat(1_000_000)] {
        assert!(matches!(Recording::from_text(&text), Err(Error::Recording(_))));
    }
}
