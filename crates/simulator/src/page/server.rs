//! The routes of the page's web server. Every request must name this machine as its host.

use std::sync::Arc;
use std::sync::mpsc::{self, Sender};

use serde_json::Value;
use shardscope_page_server::header::HOST;
use shardscope_page_server::{
    File, Files, Method, Request, Response, Site, StatusCode, content, is_json, media_type,
    names_this_machine, status,
};

use super::calls::{answer_without_run, parse, written};
use crate::application::Application;
use crate::run::options::set_application;
use crate::system::catch_panic;

/// A call from the page as JSON, and the channel for its response.
pub(super) type Call = (String, Sender<String>);

/// What all requests share.
pub(super) struct Routes {
    site: Site<Embedded>,
    /// Sends calls to the thread that owns the run.
    calls: Sender<Call>,
    application: Arc<dyn Application>,
}

impl Routes {
    /// The page opens with the run of `seed`.
    pub(super) fn new(calls: Sender<Call>, application: Arc<dyn Application>, seed: u64) -> Self {
        let site = Site::new(Embedded).with_attribute(&format!("data-application=\"{seed}\""));
        Self { site, calls, application }
    }

    pub(super) fn answer(&self, request: Request) -> Response {
        if !names_this_machine(request.headers(), HOST) {
            return status(StatusCode::FORBIDDEN);
        }
        match (request.method(), request.uri().path()) {
            (&Method::POST, "/engine") if is_json(request.headers()) => {
                content("application/json", self.call(request.into_body()))
            }
            (&Method::GET, path @ "/run.html") => match self.page_with_run() {
                Some(page) => content(media_type(path), page),
                None => status(StatusCode::INTERNAL_SERVER_ERROR),
            },
            _ => self.site.answer(&request),
        }
    }

    /// The run so far as a standalone page.
    fn page_with_run(&self) -> Option<String> {
        let answer: Value = serde_json::from_str(&self.call(r#"["page"]"#.into())).ok()?;
        answer["value"].as_str().map(ToOwned::to_owned)
    }

    fn call(&self, call: String) -> String {
        self.call_without_run(&call).unwrap_or_else(|| {
            let (reply, answer) = mpsc::channel();
            // The thread with the run lives as long as the process.
            drop(self.calls.send((call, reply)));
            answer.recv().unwrap_or_default()
        })
    }

    /// Answers on this thread, so that several replays run at once. `None` if the call needs the run.
    fn call_without_run(&self, call: &str) -> Option<String> {
        let (name, arguments) = parse(call)?;
        set_application(Arc::clone(&self.application));
        let answer = catch_panic(|| answer_without_run(&name, arguments));
        let answer = answer
            .unwrap_or_else(|text| Some(Err(format!("the simulator panicked: {text}").into())));
        Some(written(answer?, ""))
    }
}

/// The page's files, which are compiled into the test.
struct Embedded;

impl Files for Embedded {
    fn read(&self, path: &str, _accepts_gzip: bool) -> Option<File> {
        let (_, text) = shardscope_www::FILES.iter().find(|(name, _)| *name == path)?;
        Some(File { bytes: text.as_bytes().into(), is_gzipped: false })
    }
}
