//! Measures in Chromium how long the page needs for 200 replays, and to find out when an outcome was decided.

use std::path::Path;

use serde::Deserialize;

use super::page;
use shardscope_tools::figures::{Figure, Target};

/// The targets, on two cores.
const REPLAYS_MAX_S: f64 = 8.0;
const DECIDED_MAX_S: f64 = 20.0;
const FRAME_MAX_MS: f64 = 50.0;

#[derive(Deserialize)]
#[serde(rename_all = "camelCase")]
struct Durations {
    replays_ms: f64,
    decided_ms: f64,
    /// The longest time between two frames during the replays.
    frame_ms: f64,
}

/// Crashes a leader, and times the page's analysis of the run.
pub(crate) fn measure(folder: &Path) -> Result<Vec<Figure>, String> {
    let durations: Durations = page::run_script("futures.mjs", folder, &[])?;
    let figure = |name: &str, unit, value, maximum| {
        Figure::new(name, unit, vec![value]).with_target(Target::AtMost(maximum))
    };
    Ok(vec![
        figure("200 replays of a crash", "s", durations.replays_ms / 1_000.0, REPLAYS_MAX_S),
        figure(
            "finding when the outcome was decided",
            "s",
            durations.decided_ms / 1_000.0,
            DECIDED_MAX_S,
        ),
        figure("longest time between two frames", "ms", durations.frame_ms, FRAME_MAX_MS),
    ])
}
