//! `cargo xtask serve`: builds the page, serves it, and rebuilds it when a source changes.

mod reload;
mod watch;

use std::path::Path;
use std::sync::Arc;

use anyhow::{Context, Error, Result};
use shardscope_page_server::{Folder, Server, Site, listen, listen_or_explain};
use xtask::project::Project;

use crate::page::{self, Build};
use reload::Reload;
use watch::{Change, Watch};

/// Serves until the program is stopped.
pub(crate) fn run(project: &Project, port: u16, open: bool) -> Result<()> {
    // Listen before the build: a port in use is reported at once, and a browser that connects early waits for the page.
    let listener = listen_or_explain(port).map_err(Error::msg)?;
    let mut watch = Watch::new(&project.root);
    page::build(project, Build::Development)?;
    let reload = Arc::new(Reload::new());
    let server = Server::start(listener, Arc::clone(&reload).handler(project.www()))?;
    let url = server.url();
    println!("\nShardScope is at {url}. It reloads when a source changes. Press Ctrl-C to stop.");
    if open {
        open::that_detached(&url).with_context(|| format!("cannot start a browser: open {url}"))?;
    }
    loop {
        if watch.wait() == Change::Engine
            && let Err(error) = page::build(project, Build::Development)
        {
            println!(
                "error: {error:#}\nThe server keeps the last good build until a source changes."
            );
            continue;
        }
        reload.trigger();
    }
}

/// Serves the files of a folder on a free port, for tests.
pub(crate) fn files(folder: &Path) -> Result<Server> {
    let site = Site::new(Folder(folder.to_owned()));
    Ok(Server::start(listen(0)?, move |request| site.answer(&request))?)
}
