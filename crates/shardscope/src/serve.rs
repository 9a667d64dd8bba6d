//! `shardscope serve`: serves the page on this machine.

use std::thread;

use clap::Args;
use shardscope_page_server::{File, Files, Server, Site, listen_or_explain};

use crate::page;

/// Where to serve the page, and whether to open it.
#[derive(Args)]
pub struct ServeArgs {
    /// The port of the page; 0 chooses a free one
    #[arg(long, default_value_t = 8080)]
    port: u16,
    /// Do not open the page in the browser
    #[arg(long)]
    no_open: bool,
}

/// Serves the page until the program is stopped.
///
/// # Errors
/// If the port is in use, or the program does not contain the page.
pub fn run(args: &ServeArgs) -> Result<(), String> {
    if !page::is_included() {
        return Err(
            "debug builds in the checkout do not contain the page: run `cargo xtask serve`".into(),
        );
    }
    let site = Site::new(IncludedFiles);
    let server = Server::start(listen_or_explain(args.port)?, move |request| site.answer(&request));
    let server = server.map_err(|error| format!("the server does not start: {error}"))?;
    let url = server.url();
    println!("ShardScope is at {url}. Press Ctrl-C to stop.");
    if !args.no_open
        && let Err(error) = open::that_detached(&url)
    {
        eprintln!("cannot start a browser ({error}): open the address above");
    }
    loop {
        thread::park();
    }
}

/// The files that are part of this program.
struct IncludedFiles;

impl Files for IncludedFiles {
    fn read(&self, path: &str, accepts_gzip: bool) -> Option<File> {
        let file = page::find(&format!("/{path}"))?;
        let bytes = if accepts_gzip { file.gzipped.into() } else { file.unpacked().ok()?.into() };
        Some(File { bytes, is_gzipped: accepts_gzip })
    }
}
