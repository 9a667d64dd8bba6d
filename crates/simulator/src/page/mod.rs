//! Shows runs of the application in ShardScope's page: in a browser on this machine, or as a file.

mod calls;
mod server;

use std::io::Write as _;
use std::sync::Arc;
use std::sync::mpsc;
use std::time::Duration;

use shardscope_engine::film_page::{FilmPage, PageFiles};
use shardscope_page_server::{Server, listen};
use shardscope_runtime::runtime::{Time, nanos};

use crate::application::Application;
use crate::run::options::{Options, record_films, set_application};
use calls::Player;
use server::Routes;

/// How long before a failure the page opens.
const BEFORE_FAILURE: Duration = Duration::from_millis(300);

/// Where the page of a failure at this time opens. At the very start, it would show a cluster that has not formed yet.
fn opening_before(failure: Time) -> Time {
    let failure_ns = failure.as_nanos();
    Time::from_nanos(failure_ns.saturating_sub(nanos(BEFORE_FAILURE)).max(failure_ns / 3))
}

/// A film as a standalone page, which opens shortly before `end`.
pub(crate) fn film_page(title: &str, parts: &[String], end: Time) -> String {
    let mut files = PageFiles::default();
    for (path, text) in shardscope_www::FILES {
        files.add(path, text.as_bytes());
    }
    let opens_at = opening_before(end);
    files
        .with_film(&FilmPage { title, parts, opens_at, is_recorded: false, report: None })
        .expect("`shardscope-www` has all files of the page")
}

/// Shows a run until the process is ended. `failure` is when and how it fails; the page opens shortly before that.
///
/// # Panics
/// If the port is not free.
pub(crate) fn show(
    application: Arc<dyn Application>,
    options: Options,
    failure: Option<(Time, &str)>,
) {
    let port = std::env::var("SHOW_PORT").ok();
    let read =
        |port: &String| port.parse().unwrap_or_else(|_| panic!("SHOW_PORT={port} is not a port"));
    let wanted = port.as_ref().map_or(0, read);
    let listener = listen(wanted).unwrap_or_else(|error| {
        panic!(
            "cannot serve the page on port {wanted}: {error}. With SHOW_PORT=0 it gets a free one"
        )
    });
    let (sender, calls) = mpsc::channel();
    let routes = Routes::new(sender, Arc::clone(&application), options.seed);
    let server = Server::start(listener, move |request| routes.answer(request));
    let server = server.expect("the system can start a server");
    let url = format!("{}/?seed={}", server.url(), options.seed);
    // The test harness would capture the output of `println!` until the test ends, which it never does.
    let found = failure.map_or("This seed passes.".into(), |(_, problem)| format!("{problem}."));
    let text = format!("\n{found}\nThe run is at {url} until you press Ctrl+C.\n");
    drop(std::io::stderr().write_all(text.as_bytes()));
    // A user who chose the port already knows the address.
    if port.is_none() {
        drop(open::that_detached(&url));
    }
    let failed = failure.map(|(time, _)| time);
    set_application(application);
    record_films(failed.unwrap_or_default());
    let mut player = Player::new(options, failed);
    for (call, reply) in calls {
        // Fails only if the browser no longer waits.
        drop(reply.send(player.answer(&call)));
    }
}
