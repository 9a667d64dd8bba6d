//! Measures in Chromium how much time the page's script needs per frame, and how soon a click takes effect.

use std::path::Path;

use serde::Deserialize;

use super::page;
use shardscope_tools::figures::{Figure, Target};

/// The maximum script time per frame: half the time of a frame at 60 frames per second.
const FRAME_MAX_MS: f64 = 8.0;
/// The maximum time from a click until the page shows its effect.
const CLICK_MAX_MS: f64 = 100.0;

/// The answer of `frames.mjs`, in milliseconds.
#[derive(Deserialize)]
struct Durations {
    two: f64,
    many: f64,
    clicks: Vec<f64>,
}

/// Plays a run.
pub(crate) fn measure(folder: &Path) -> Result<Vec<Figure>, String> {
    let durations: Durations = page::run_script("frames.mjs", folder, &[])?;
    let figure =
        |name, times, maximum| Figure::new(name, "ms", times).with_target(Target::AtMost(maximum));
    Ok(vec![
        figure("script time per frame, default run, p95", vec![durations.two], FRAME_MAX_MS),
        figure("script time per frame, 64 shards, p95", vec![durations.many], FRAME_MAX_MS),
        figure("latency of a click, 64 shards at full speed", durations.clicks, CLICK_MAX_MS),
    ])
}
