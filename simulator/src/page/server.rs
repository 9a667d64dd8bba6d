//! The web server of the page, for this machine only.
//!
//! Other web sites must not control the simulation through the browser. So a call must be JSON, which a browser does not send to
//! another site without asking it first, and every request must name this machine as its host.

use std::io::{BufRead, BufReader, Read, Write};
use std::net::{TcpListener, TcpStream};
use std::path::{Component, Path, PathBuf};
use std::sync::Arc;
use std::sync::mpsc::{self, Sender};
use std::thread;

use serde_json::Value;

use super::calls::{WITHOUT_RUN, answer_without_run, parse, written};
use crate::options::{Application, set_application};
use crate::quiet::catch_panic;
use crate::system::threads;

/// A call of the page as JSON, and where its answer goes.
pub(super) type Call = (String, Sender<String>);

/// Largest call: a recording of a long run.
const BODY_MAX: u64 = 16 << 20;
const HEAD_MAX: u64 = 16 << 10;
const HEADERS_MAX: usize = 64;

/// What all connections share.
#[derive(Clone)]
struct Site {
    folder: PathBuf,
    /// To the thread with the run.
    calls: Sender<Call>,
    application: Arc<dyn Application>,
    /// That of the run with which the page opens.
    seed: u64,
}

/// A request, as far as this server reads it.
struct Request {
    method: String,
    path: String,
    is_json: bool,
    is_local: bool,
    body: String,
}

/// An answer: status, media type and content.
type Response = (&'static str, &'static str, Vec<u8>);

/// Answers requests until the process ends.
pub(super) fn start(
    listener: TcpListener,
    folder: PathBuf,
    calls: Sender<Call>,
    application: &Arc<dyn Application>,
    seed: u64,
) {
    let site = Site { folder, calls, application: Arc::clone(application), seed };
    thread::spawn(move || {
        for stream in listener.incoming().flatten() {
            let site = site.clone();
            // It ends with an error once the browser closes the connection.
            thread::spawn(move || drop(site.serve(&stream)));
        }
    });
}

impl Site {
    fn serve(&self, stream: &TcpStream) -> std::io::Result<()> {
        set_application(Arc::clone(&self.application), None);
        let _entered = threads::enter();
        stream.set_nodelay(true)?;
        let mut reader = BufReader::new(stream);
        while let Some(request) = read_request(&mut reader)? {
            let (status, media_type, body) = self.answer(request);
            let head = format!(
                "HTTP/1.1 {status}\r\nContent-Length: {}\r\nContent-Type: {media_type}\r\n\
                 Cache-Control: no-store\r\nX-Content-Type-Options: nosniff\r\n\r\n",
                body.len()
            );
            let mut stream = stream;
            stream.write_all(&[head.into_bytes(), body].concat())?;
        }
        Ok(())
    }

    fn answer(&self, request: Request) -> Response {
        let Request { method, path, is_json, is_local, body } = request;
        let nothing = |status| (status, "text/plain", Vec::new());
        match method.as_str() {
            _ if !is_local => nothing("403 Forbidden"),
            "POST" if path == "/engine" && is_json => {
                ("200 OK", "application/json", self.call(body).into_bytes())
            }
            "GET" if path == "/run.html" => match self.page_with_run() {
                Some(page) => ("200 OK", "text/html; charset=utf-8", page.into_bytes()),
                None => nothing("500 Internal Server Error"),
            },
            "GET" => match file(&self.folder, &path, self.seed) {
                Some((media_type, body)) => ("200 OK", media_type, body),
                None => nothing("404 Not Found"),
            },
            _ => nothing("405 Method Not Allowed"),
        }
    }

    /// The run so far as a page of its own.
    fn page_with_run(&self) -> Option<String> {
        let answer: Value = serde_json::from_str(&self.call(r#"["page"]"#.into())).ok()?;
        answer["value"].as_str().map(ToOwned::to_owned)
    }

    fn call(&self, call: String) -> String {
        match parse(&call) {
            Some((name, arguments)) if WITHOUT_RUN.contains(&name.as_str()) => {
                let answer = catch_panic(|| answer_without_run(&name, arguments));
                let answer = answer.unwrap_or_else(|text| Err(format!("a node panicked: {text}")));
                written(answer, "")
            }
            _ => {
                let (reply, answer) = mpsc::channel();
                // The thread with the run lives as long as the process.
                drop(self.calls.send((call, reply)));
                answer.recv().unwrap_or_default()
            }
        }
    }
}

/// Reads a request; `None` if the connection ends, or sends something else.
fn read_request(reader: &mut BufReader<&TcpStream>) -> std::io::Result<Option<Request>> {
    let mut head = Vec::new();
    while !head.ends_with(b"\r\n\r\n") {
        let mut limited = reader.by_ref().take(HEAD_MAX.saturating_sub(head.len() as u64));
        if limited.read_until(b'\n', &mut head)? == 0 {
            return Ok(None);
        }
    }
    let mut headers = [httparse::EMPTY_HEADER; HEADERS_MAX];
    let mut parsed = httparse::Request::new(&mut headers);
    if parsed.parse(&head).is_err() {
        return Ok(None);
    }
    let header = |name: &str| {
        let found = parsed.headers.iter().find(|header| header.name.eq_ignore_ascii_case(name));
        found.and_then(|header| std::str::from_utf8(header.value).ok()).unwrap_or_default()
    };
    let length = header("content-length").parse().unwrap_or(0);
    if length > BODY_MAX {
        return Ok(None);
    }
    let host = header("host").rsplit_once(':').map_or(header("host"), |(host, _)| host);
    let address = parsed.path.unwrap_or_default();
    let mut request = Request {
        method: parsed.method.unwrap_or_default().to_owned(),
        path: address.split('?').next().unwrap_or_default().to_owned(),
        is_json: header("content-type") == "application/json",
        is_local: host == "127.0.0.1" || host == "localhost",
        body: String::new(),
    };
    reader.by_ref().take(length).read_to_string(&mut request.body)?;
    Ok(Some(request))
}

/// A file of the page, and its media type.
fn file(folder: &Path, path: &str, seed: u64) -> Option<(&'static str, Vec<u8>)> {
    let path = path.strip_prefix('/')?;
    let path = Path::new(if path.is_empty() { "index.html" } else { path });
    if !path.components().all(|part| matches!(part, Component::Normal(_))) {
        return None;
    }
    let media_type = match path.extension()?.to_str()? {
        "html" => "text/html; charset=utf-8",
        "js" => "text/javascript",
        "css" => "text/css",
        "svg" => "image/svg+xml",
        _ => "application/octet-stream",
    };
    let mut body = std::fs::read(folder.join(path)).ok()?;
    if path == Path::new("index.html") {
        let page = String::from_utf8(body).ok()?;
        let mark = format!("<html data-application=\"{seed}\" ");
        body = page.replacen("<html ", &mark, 1).into_bytes();
    }
    Some((media_type, body))
}
