//! `cargo xtask dist`: the page as a folder for any static host, with the course as static pages, and as one file that opens from disk.

use std::path::Path;

use anyhow::{Result, bail};
use duct::cmd;
use xtask::project::{ENGINE, Project};
use xtask::{process, step};

use crate::page::{self, Build};
use crate::serve;
use crate::setup::{browsers, npm};

/// Builds the page for publication and writes it to the folder `out`.
pub(crate) fn run(project: &Project, out: &Path) -> Result<()> {
    let out = std::env::current_dir()?.join(out);
    refuse_unrelated_folder(&out)?;
    npm::set_up(project)?;
    page::build(project, Build::Published)?;
    page::publish(project, &out)?;
    // A browser takes the pictures.
    let (server, browser) = (serve::files(&out)?, browsers::chromium(project)?);
    let script = project.root.join("xtask/src/page_tools/course.mjs");
    let command = cmd!("node", script, server.url(), &out, browser);
    step::step("the course as static pages", || process::run(&command, "course.mjs"))
}

/// Fails if the folder, which will be replaced, contains files that `dist` did not write.
fn refuse_unrelated_folder(out: &Path) -> Result<()> {
    let is_empty = match out.read_dir() {
        Ok(mut files) => files.next().is_none(),
        Err(_) => !out.exists(),
    };
    if is_empty || out.join(ENGINE).is_file() {
        return Ok(());
    }
    bail!("{} contains other files: select another folder with --out, or empty it", out.display())
}

#[cfg(test)]
mod tests {
    use std::fs;

    use xtask::project::ENGINE;

    use super::refuse_unrelated_folder;

    #[test]
    fn only_replaces_a_folder_that_dist_wrote() {
        let folder = tempfile::tempdir().expect("a temporary folder");
        let out = folder.path();
        refuse_unrelated_folder(&out.join("new")).expect("a new folder");
        refuse_unrelated_folder(out).expect("an empty folder");
        fs::write(out.join("thesis.txt"), "years of work").expect("a file");
        refuse_unrelated_folder(out).expect_err("somebody's work");
        fs::create_dir(out.join("pkg")).expect("a folder");
        fs::write(out.join(ENGINE), "").expect("a file");
        refuse_unrelated_folder(out).expect("what dist wrote");
    }
}
