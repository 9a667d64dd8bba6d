//! Measures the speed of five nodes and five shards under every kind of fault, with all checkers, natively and in wasm.
//! Both sides replay the same recordings.

use std::fs;
use std::path::Path;
use std::time::{Duration, Instant};

use serde::Deserialize;
use shardscope_sim::{Recording, Run};
use shardscope_tools::swarm::{RunSettings, Verdict, run};

use super::wasm::Node;
use shardscope_tools::figures::{Figure, Target};

/// The number of runs. Each has different options and a different load.
const SEEDS: u64 = 20;
/// How long faults happen in each run.
const LENGTH: Duration = Duration::from_secs(10);
/// The minimum speed, in virtual seconds per second.
const NATIVE_MIN: f64 = 100.0;
const WASM_MIN: f64 = 50.0;

/// The answer of `wasm.mjs` to `replay`.
#[derive(Deserialize)]
#[serde(rename_all = "camelCase")]
struct Replayed {
    took_s: f64,
    digests: Vec<String>,
}

/// Measures native and wasm in alternation.
pub(crate) fn measure(page: &Path, runs: u32) -> Result<Vec<Figure>, String> {
    let recordings: Vec<Recording> = (1..=SEEDS).map(record).collect();
    let texts: Vec<String> = recordings.iter().map(Recording::to_text).collect();
    let file = std::env::temp_dir().join(format!("shardscope-bench-{}", std::process::id()));
    fs::write(&file, texts.join("\n")).map_err(|e| format!("{}: {e}", file.display()))?;
    let figures = measure_both(page, runs, &recordings, &file);
    // A leftover temporary file is harmless.
    drop(fs::remove_file(&file));
    figures
}

fn measure_both(
    page: &Path,
    runs: u32,
    recordings: &[Recording],
    file: &Path,
) -> Result<Vec<Figure>, String> {
    let mut node = Node::start(page)?;
    let question = format!("replay {}", file.display());
    let virtual_s: f64 =
        recordings.iter().map(|r| Duration::from_nanos(r.end.time_ns).as_secs_f64()).sum();
    let digests: Vec<String> = recordings.iter().map(|r| r.end.digest.to_string()).collect();
    // The first replay only lets node optimize the module.
    node.ask::<Replayed>(&question)?;
    let (mut native, mut wasm) = (Vec::new(), Vec::new());
    for _ in 0..runs {
        let started = Instant::now();
        recordings.iter().try_for_each(replay)?;
        native.push(virtual_s / started.elapsed().as_secs_f64());
        let replayed: Replayed = node.ask(&question)?;
        if replayed.digests != digests {
            return Err("a run has another digest in wasm than natively".into());
        }
        wasm.push(virtual_s / replayed.took_s);
    }
    let figure = |side: &str, speeds, minimum| {
        let name = format!("5 shards, every kind of fault, {side}");
        Figure::new(name, "virtual s/s", speeds).with_target(Target::AtLeast(minimum))
    };
    Ok(vec![figure("native", native, NATIVE_MIN), figure("wasm", wasm, WASM_MIN)])
}

/// Records a run of the swarm.
fn record(seed: u64) -> Recording {
    let run = run(seed, &RunSettings { all_faults: true, ..RunSettings::of(LENGTH) });
    assert_eq!(run.verdict, Verdict::Passed, "seed {seed}");
    run.recording
}

fn replay(recording: &Recording) -> Result<(), String> {
    let replay = Run::replay(recording).map_err(|e| e.to_string())?;
    let digest = replay.simulation().digest();
    if digest == recording.end.digest { Ok(()) } else { Err("a replay has another digest".into()) }
}
