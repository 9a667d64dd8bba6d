//! Lets open pages reload themselves when they are out of date.
//!
//! The server adds [`SCRIPT`] to the page it serves. The script asks for the version of the page; the server answers
//! when the version changes, or after [`ANSWER_AFTER`].

use std::path::PathBuf;
use std::sync::{Arc, Condvar, Mutex, PoisonError};
use std::time::{Duration, SystemTime, UNIX_EPOCH};

use shardscope_page_server::{Folder, Request, Response, Site, content};

/// The address of the current version. Its query is the version that the page has.
const VERSION_PATH: &str = "/xtask/version";
/// The address of [`SCRIPT`].
const SCRIPT_PATH: &str = "/xtask/reload.js";
/// The script that the server adds to the page.
const SCRIPT: &str = include_str!("reload.js");
/// How long the server waits for a new version before it answers. Browsers and proxies give up after a minute.
const ANSWER_AFTER: Duration = Duration::from_secs(25);

/// The version of the page.
pub(crate) struct Reload {
    version: Mutex<u128>,
    changed: Condvar,
}

impl Reload {
    /// Starts with a version that no earlier server used, so that the pages of an earlier server reload too.
    pub(crate) fn new() -> Self {
        let now = SystemTime::now().duration_since(UNIX_EPOCH).unwrap_or_default();
        Self { version: Mutex::new(now.as_millis()), changed: Condvar::new() }
    }

    /// Tells open pages to reload.
    pub(crate) fn trigger(&self) {
        *self.version.lock().unwrap_or_else(PoisonError::into_inner) += 1;
        self.changed.notify_all();
    }

    /// Answers requests for the page in `www`, with [`SCRIPT`] added to it.
    pub(crate) fn handler(self: Arc<Self>, www: PathBuf) -> impl Fn(Request) -> Response {
        let site = Site::new(Folder(www)).with_script(SCRIPT_PATH);
        move |request| match request.uri().path() {
            VERSION_PATH => {
                content("text/plain", self.version_after(request.uri().query().unwrap_or_default()))
            }
            SCRIPT_PATH => content("text/javascript", SCRIPT),
            _ => site.answer(&request),
        }
    }

    /// The version, as soon as it differs from `known`.
    fn version_after(&self, known: &str) -> String {
        let version = self.version.lock().unwrap_or_else(PoisonError::into_inner);
        let is_known = |version: &mut u128| version.to_string() == known;
        let waited = self.changed.wait_timeout_while(version, ANSWER_AFTER, is_known);
        let (version, _) = waited.unwrap_or_else(PoisonError::into_inner);
        version.to_string()
    }
}

#[cfg(test)]
mod tests {
    use std::sync::Arc;
    use std::thread;

    use super::{Reload, Request};

    #[test]
    fn the_page_gets_a_script_that_asks_for_its_version() {
        let folder = tempfile::tempdir().expect("a temporary folder");
        std::fs::write(folder.path().join("index.html"), "<head></head>").expect("a file");
        let handler = Arc::new(Reload::new()).handler(folder.path().to_owned());
        let get = |address: &str| {
            let mut request = Request::default();
            *request.uri_mut() = address.parse().expect("an address");
            let response = handler(request);
            assert_eq!(response.status(), 200, "{address}");
            let body = response.into_body().into_inner().expect("it has content");
            String::from_utf8_lossy(&body).into_owned()
        };
        assert!(get("/").ends_with("src=\"/xtask/reload.js\"></script></head>"));
        assert!(get("/xtask/reload.js").contains("/xtask/version"));
        get("/xtask/version?").parse::<u128>().expect("a version is a number");
    }

    #[test]
    fn answers_an_outdated_page_at_once_and_others_at_the_next_change() {
        let reload = Arc::new(Reload::new());
        let first = reload.version_after("");
        let waiting = {
            let (reload, first) = (Arc::clone(&reload), first.clone());
            thread::spawn(move || reload.version_after(&first))
        };
        reload.trigger();
        let second = waiting.join().expect("an answer");
        assert_ne!(first, second);
        assert_eq!(reload.version_after(&first), second);
    }
}
