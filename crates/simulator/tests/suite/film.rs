//! Reads the film in the page of a failure.

use base64::Engine as _;
use base64::prelude::BASE64_STANDARD;
use flate2::read::GzDecoder;
use serde_json::Value;

/// The film in the page that a report links.
pub(crate) fn film_of(report: &str) -> Value {
    let (_, page) = report.split_once("file://").expect("the report has a link");
    let page =
        std::fs::read_to_string(page.lines().next().unwrap_or_default()).expect("the page exists");
    assert!(page.len() < 3_000_000, "{} bytes", page.len());
    let (_, block) = page.split_once("id=\"film\"").expect("the page has a film");
    let packed = block.split(['>', '<']).nth(1).expect("the block ends");
    let packed = BASE64_STANDARD.decode(packed).expect("it is encoded");
    let parts: Value = serde_json::from_reader(GzDecoder::new(&*packed)).expect("it is JSON");
    parts[0].clone()
}

pub(crate) fn list<'a>(film: &'a Value, name: &str) -> &'a [Value] {
    film[name].as_array().expect("it is a list")
}

/// Expands a value of a view, including the values that it refers to.
pub(crate) fn build(film: &Value, value: &Value) -> Value {
    match value {
        Value::Array(items) => items.iter().map(|item| build(film, item)).collect(),
        Value::Object(fields) => match fields.get("$").and_then(Value::as_u64) {
            Some(number) => build(film, &film["values"][number as usize]),
            None => fields.iter().map(|(name, value)| (name.clone(), build(film, value))).collect(),
        },
        scalar => scalar.clone(),
    }
}
