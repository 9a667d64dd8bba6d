//! Calls the class `Engine` as JavaScript does: with plain objects, and with errors that have a message.

use serde_json::{Value, json};
use shardscope_web::Engine;
use wasm_bindgen::{JsCast, JsError, JsValue};

pub(crate) const SECOND_NS: u64 = 1_000_000_000;

/// Converts an argument with the browser's own JSON parser.
pub(crate) fn js(value: impl Into<Value>) -> JsValue {
    js_sys::JSON::parse(&value.into().to_string()).expect("it is JSON")
}

/// The answer of a call that must succeed.
#[track_caller]
pub(crate) fn answer(result: Result<JsValue, JsError>) -> Value {
    let value = result.unwrap_or_else(|error| panic!("{}", message(error)));
    let text = js_sys::JSON::stringify(&value).expect("answers are plain data");
    serde_json::from_str(&String::from(text)).expect("it is JSON")
}

/// The message of a call that must fail.
#[track_caller]
pub(crate) fn refusal(result: Result<JsValue, JsError>) -> String {
    message(result.expect_err("the call is refused"))
}

fn message(error: JsError) -> String {
    JsValue::from(error).dyn_into::<js_sys::Error>().expect("it is an Error").message().into()
}

/// An engine, with the steps that most tests take.
pub(crate) struct Driver(pub(crate) Engine);

impl Driver {
    pub(crate) fn new() -> Self {
        Self(Engine::new().expect("the default options are valid"))
    }

    /// An engine at the end of this phase.
    pub(crate) fn after_phase(last: u8) -> Self {
        let mut driver = Self::new();
        (1..=last).for_each(|_| driver.run_next_phase());
        driver
    }

    pub(crate) fn run_next_phase(&mut self) {
        self.submit(json!({ "type": "next_phase" }));
        let limit = json!({ "to": "time", "at": self.time_ns() + 20 * SECOND_NS });
        let position = self.advance(limit, json!({ "atPhaseEnd": true }));
        assert_eq!(position["stop"], "phaseEnd");
    }

    pub(crate) fn submit(&mut self, command: Value) {
        answer(self.0.submit(js(command)));
    }

    pub(crate) fn advance(&mut self, target: Value, stops: Value) -> Value {
        answer(self.0.advance(js(target), js(stops), f64::INFINITY.into()))
    }

    pub(crate) fn advance_to(&mut self, target: Value) {
        assert_eq!(self.advance(target, json!({}))["stop"], "targetReached");
    }

    pub(crate) fn wait(&mut self, seconds: u64) {
        let at = self.time_ns() + seconds * SECOND_NS;
        self.advance_to(json!({ "to": "time", "at": at }));
    }

    /// The end of the current branch, as a target.
    pub(crate) fn head(&mut self) -> Value {
        answer(self.0.head(JsValue::NULL))
    }

    pub(crate) fn view(&mut self) -> Value {
        answer(self.0.view(js(false)))
    }

    pub(crate) fn time_ns(&mut self) -> u64 {
        answer(self.0.position())["timeNs"].as_u64().expect("a whole number")
    }

    pub(crate) fn digest(&mut self) -> String {
        self.view()["digest"].as_str().expect("it is text").to_owned()
    }

    /// For each shard: its name, its keys, and its role on each node.
    pub(crate) fn placement(&mut self) -> Vec<String> {
        let view = self.view();
        let row = |(shard, row): (&Value, &Value)| {
            let cells: Vec<&str> = list(&row["cells"]).iter().filter_map(Value::as_str).collect();
            let name = row["name"].as_str().expect("it is text");
            format!("{name} {}-{}: {}", shard["first"], shard["last"], cells.join(" "))
        };
        list(&view["shards"]).iter().zip(list(&view["placement"])).map(row).collect()
    }
}

#[track_caller]
pub(crate) fn list(value: &Value) -> &[Value] {
    value.as_array().expect("it is an array")
}
