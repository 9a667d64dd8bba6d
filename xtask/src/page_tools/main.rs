//! Turns the built page into what is published: a folder for any static host, a single file, or compressed files.
//!
//! This is a separate program because its dependencies take longer to build than all of xtask. `cargo xtask` builds
//! and calls it.

#[macro_use(println)]
extern crate shardscope_io;

mod compressed;
mod dist;
mod head_start;
mod single_file;
mod versions;

use std::env;
use std::path::Path;

use anyhow::{Result, bail};
use xtask::project::Project;

fn main() -> Result<()> {
    let project = Project::find()?;
    let arguments: Vec<String> = env::args().skip(1).collect();
    let arguments: Vec<&str> = arguments.iter().map(String::as_str).collect();
    match arguments[..] {
        ["dist", folder] => dist::write(&project, Path::new(folder)),
        ["page", folder] => dist::write_page(&project, Path::new(folder)).map(drop),
        ["bundled", folder] => dist::write_bundled(&project, Path::new(folder)),
        ["single-file", wasm, file] => {
            single_file::write(&project, Path::new(wasm), Path::new(file))
        }
        ["compressed-sources", folder] => compressed::write_sources(&project, Path::new(folder)),
        ["compress", folder] => compressed::compress(Path::new(folder)),
        _ => bail!("call this program through `cargo xtask`"),
    }
}
