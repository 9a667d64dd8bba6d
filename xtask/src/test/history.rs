//! The sources of earlier commits, for the suites that test today's code against them.

use std::fs;
use std::path::PathBuf;

use anyhow::{Context, Result};
use duct::cmd;
use xtask::project::Project;
use xtask::{process, step};

/// The folder with the files of `commit`. Extracts them from the repository's history if they are not there yet.
pub(super) fn sources(project: &Project, commit: &str) -> Result<PathBuf> {
    let sources = project.target.join("old-sources").join(commit);
    let stamp = sources.join("commit.stamp");
    let is_extracted = || step::is_stamped(&stamp, commit);
    step::once(project, &format!("sources of {commit}"), is_extracted, || {
        step::remove_folder(&sources)?;
        fs::create_dir_all(&sources)?;
        let archive = cmd!("git", "archive", commit).dir(&project.root);
        process::run(&archive.pipe(cmd!("tar", "--extract").dir(&sources)), "git archive")
            .context("this needs the history of the repository: run `git fetch --unshallow`")?;
        step::write_stamp(&stamp, commit)
    })?;
    Ok(sources)
}
