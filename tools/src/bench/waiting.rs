//! Measures in Chromium how soon the page appears over a slow link, and what it costs while it waits.

use std::path::Path;

use serde::Deserialize;

use super::page;
use shardscope_tools::figures::{Figure, Target};

/// The answer of `waiting.mjs`. Times are in milliseconds, and CPU time is a percentage of one core.
#[derive(Deserialize)]
struct Measured {
    picture: Vec<f64>,
    running: Vec<f64>,
    waiting: Vec<f64>,
    frames: f64,
    frames_mb: f64,
}

pub(crate) fn measure(folder: &Path) -> Result<Vec<Figure>, String> {
    let it: Measured = page::run_script("waiting.mjs", folder, &[])?;
    let figure = |name, unit, values, maximum| {
        Figure::new(name, unit, values).with_target(Target::AtMost(maximum))
    };
    Ok(vec![
        figure("first picture", "ms", it.picture, 1_000.0),
        figure("cluster running", "ms", it.running, 7_000.0),
        figure("waiting first view, CPU use as a share of one core", "%", it.waiting, 40.0),
        figure(
            "eight frames out of view, CPU use as a share of one core",
            "%",
            vec![it.frames],
            1.0,
        ),
        Figure::new("eight frames out of view, memory", "MB", vec![it.frames_mb]),
    ])
}
