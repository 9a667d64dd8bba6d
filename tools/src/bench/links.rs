//! Opens recordings as links in Chromium and Firefox, shares them again, and checks that the runs are identical.

use std::fs;
use std::path::Path;
use std::time::Duration;

use serde::{Deserialize, Serialize};
use shardscope_tools::link::link;
use shardscope_tools::swarm::run_seed;

use super::page;
use shardscope_tools::figures::{Figure, Target};

/// The number of recordings.
const RECORDINGS: u32 = 200;
/// How long faults happen in each run.
const LENGTH: Duration = Duration::from_secs(1);

/// A link to open, and the expected result.
#[derive(Serialize)]
struct Link {
    hash: String,
    recording: String,
    digest: String,
}

/// The number of identical runs in each browser.
#[derive(Deserialize)]
struct Identical {
    chromium: u32,
    firefox: u32,
}

/// Opens all links one after the other in the same tab, as if a user pasted them.
pub(crate) fn measure(folder: &Path) -> Result<Vec<Figure>, String> {
    let make_link = |seed: u32| {
        let recording = run_seed(seed.into(), LENGTH).recording;
        let hash = link(&recording).split('#').nth(1).unwrap_or_default().to_owned();
        Link { hash, digest: recording.end.digest.to_string(), recording: recording.to_text() }
    };
    let all: Vec<Link> = (1..=RECORDINGS).map(make_link).collect();
    let file = folder.join("links.json");
    let text = serde_json::to_string(&all).map_err(|e| e.to_string())?;
    fs::write(&file, text).map_err(|e| format!("{}: {e}", file.display()))?;
    let Identical { chromium, firefox } = page::run_script("links.mjs", folder, &[&file])?;
    let figure = |browser: &str, same: u32| {
        let name = format!("identical runs in {browser}, of {RECORDINGS} links");
        Figure::count(name, same.into()).with_target(Target::AtLeast(RECORDINGS.into()))
    };
    Ok(vec![figure("Chromium", chromium), figure("Firefox", firefox)])
}
