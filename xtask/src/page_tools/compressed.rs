//! The page as the program `shardscope` contains it: each file compressed with gzip.

use std::fs;
use std::path::Path;

use anyhow::{Context, Result};
use xtask::files::{copy_file, files_below};
use xtask::project::Project;

use crate::dist::{gzipped, is_served};

/// Copies the sources of the page to `out`, beside its engine in `pkg`, and compresses all files. This needs no npm
/// package, so that the page can be built wherever Rust is.
pub(crate) fn write_sources(project: &Project, out: &Path) -> Result<()> {
    let www = project.www();
    for file in files_below(&www)? {
        let path = file.strip_prefix(&www)?;
        let is_built = path.iter().any(|part| part.to_string_lossy().starts_with("pkg"));
        if !is_built && is_served(path) {
            copy_file(&file, &out.join(path))?;
        }
    }
    compress(out)
}

/// Replaces each file below `folder` by a compressed one with the name `….gz`.
pub(crate) fn compress(folder: &Path) -> Result<()> {
    for file in files_below(folder)? {
        let path = file.strip_prefix(folder)?;
        if is_served(path) {
            let mut name = file.clone().into_os_string();
            name.push(".gz");
            fs::write(&name, gzipped(&fs::read(&file)?)?)
                .with_context(|| format!("cannot write {}", Path::new(&name).display()))?;
        }
        fs::remove_file(&file)?;
    }
    Ok(())
}
