//! Compares the speed of wasm and native code: the same run, with the module that the page ships, in node.

use std::io::{BufRead, BufReader, Write};
use std::path::Path;
use std::process::{Child, ChildStdin, ChildStdout, Command, Stdio};

use serde::Deserialize;
use serde::de::DeserializeOwned;

use super::story::{self, RunConfig};
use shardscope_tools::figures::{Figure, Target};

/// How often both sides alternate in each run. Each turn is short, because a machine's speed changes within a second.
const TURNS: u32 = 10;
/// The maximum ratio between the times of wasm and native code.
const SLOWER_MAX: f64 = 2.0;

const SCRIPT: &str = concat!(env!("CARGO_MANIFEST_DIR"), "/src/bench/wasm.mjs");

/// The answer of `wasm.mjs` to `speed`.
#[derive(Deserialize)]
#[serde(rename_all = "camelCase")]
struct Speed {
    story_s: f64,
    idle_s: f64,
    digest: String,
}

/// The answer of `wasm.mjs` to `memory`: the size after each of [`MINUTES`](super::story::MINUTES).
#[derive(Deserialize)]
pub(crate) struct Memory {
    pub(crate) bytes: Vec<f64>,
}

/// The answer of `wasm.mjs` to `first`.
#[derive(Deserialize)]
#[serde(rename_all = "camelCase")]
struct First {
    story_s: f64,
}

/// Measures native and wasm in alternation.
pub(crate) fn measure(page: &Path, runs: u32) -> Result<Vec<Figure>, String> {
    let mut node = Node::start(page)?;
    // The first run shows the speed that a visitor gets while the browser still compiles the module.
    let first: First = node.ask("first")?;
    // Later runs are optimized, so some runs are needed as a warm-up.
    for _ in 0..TURNS {
        story::run();
        node.ask::<Speed>("speed")?;
    }
    let (mut story, mut idle) = (Comparison::default(), Comparison::default());
    let mut first_figure = Vec::new();
    for _ in 0..runs * TURNS {
        let (native, wasm) = (story::run(), node.ask::<Speed>("speed")?);
        if wasm.digest != native.digest {
            let (here, there) = (native.digest, wasm.digest);
            return Err(format!("the digests differ, {here} natively and {there} in wasm"));
        }
        story.add(native.virtual_s, native.story_s, wasm.story_s);
        idle.add(story::idle_virtual_s(), native.idle_s, wasm.idle_s);
        first_figure = vec![native.virtual_s / first.story_s];
    }
    let first = Figure::new("four phases and load, wasm, first run", "virtual s/s", first_figure);
    let figures = [story.figures("four phases and load"), idle.figures("2 shards, idle")];
    Ok(figures.into_iter().flatten().chain([first]).collect())
}

/// The speeds of both sides, and their ratio.
#[derive(Default)]
struct Comparison {
    native: Vec<f64>,
    wasm: Vec<f64>,
    ratio: Vec<f64>,
}

impl Comparison {
    fn add(&mut self, virtual_s: f64, native_s: f64, wasm_s: f64) {
        self.native.push(virtual_s / native_s);
        self.wasm.push(virtual_s / wasm_s);
        self.ratio.push(wasm_s / native_s);
    }

    fn figures(self, what: &str) -> [Figure; 3] {
        let name = |side: &str| format!("{what}, {side}");
        [
            Figure::new(name("native"), "virtual s/s", self.native),
            Figure::new(name("wasm"), "virtual s/s", self.wasm),
            Figure::new(name("run time in wasm relative to native"), "x", self.ratio)
                .with_target(Target::AtMost(SLOWER_MAX)),
        ]
    }
}

/// A node process that runs `wasm.mjs`. It ends when this is dropped.
pub(crate) struct Node {
    process: Child,
    requests: ChildStdin,
    answers: BufReader<ChildStdout>,
}

impl Node {
    /// Starts node with the page in this folder.
    pub(crate) fn start(page: &Path) -> Result<Self, String> {
        let config = serde_json::to_string(&RunConfig::new()).map_err(|e| e.to_string())?;
        let mut process = Command::new("node")
            .arg(SCRIPT)
            .arg(page)
            .arg(config)
            .stdin(Stdio::piped())
            .stdout(Stdio::piped())
            .spawn()
            .map_err(|e| format!("cannot start node: {e}"))?;
        let requests = process.stdin.take().ok_or("node has no input")?;
        let answers = BufReader::new(process.stdout.take().ok_or("node has no output")?);
        Ok(Self { process, requests, answers })
    }

    /// Sends a request and waits for the answer.
    pub(crate) fn ask<T: DeserializeOwned>(&mut self, request: &str) -> Result<T, String> {
        let ended = |e| format!("node has exited ({e}); see its output above");
        writeln!(self.requests, "{request}").map_err(ended)?;
        let mut answer = String::new();
        self.answers.read_line(&mut answer).map_err(ended)?;
        serde_json::from_str(&answer).map_err(|e| format!("node answered {answer:?}: {e}"))
    }
}

impl Drop for Node {
    fn drop(&mut self) {
        // Both calls fail if the process has already exited.
        drop(self.process.kill());
        drop(self.process.wait());
    }
}
