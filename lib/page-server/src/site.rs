//! Answers requests for the page's files.

use std::borrow::Cow;
use std::fs;
use std::path::{Component, Path, PathBuf};

use hyper::body::Bytes;
use hyper::header::{ACCEPT_ENCODING, ALLOW, CONTENT_ENCODING, HeaderValue};
use hyper::{Method, Request, StatusCode};
use percent_encoding::percent_decode_str;

use crate::{Response, content, media_type, status};

const INDEX: &str = "index.html";

/// The page's files, and what is added to its `index.html`.
pub struct Site<F> {
    files: F,
    /// A place in `index.html`, and what replaces it.
    edit: Option<(&'static str, String)>,
}

/// The source of a [`Site`]'s files.
pub trait Files {
    /// The file with this path below the page's folder. It may be compressed only if `accepts_gzip`.
    fn read(&self, path: &str, accepts_gzip: bool) -> Option<File>;
}

/// The content of a file.
pub struct File {
    /// Its bytes.
    pub bytes: Cow<'static, [u8]>,
    /// Whether they are compressed with gzip.
    pub is_gzipped: bool,
}

/// The files in a folder. Each is read when it is requested.
pub struct Folder(pub PathBuf);

impl Files for Folder {
    fn read(&self, path: &str, _accepts_gzip: bool) -> Option<File> {
        Some(File { bytes: fs::read(self.0.join(path)).ok()?.into(), is_gzipped: false })
    }
}

impl<F: Files> Site<F> {
    /// Serves these files unchanged.
    pub fn new(files: F) -> Self {
        Self { files, edit: None }
    }

    /// Adds an attribute to the page's `<html>`, which tells the page where its runs come from.
    #[must_use]
    pub fn with_attribute(self, attribute: &str) -> Self {
        Self { edit: Some(("<html ", format!("<html {attribute} "))), ..self }
    }

    /// Adds the script with this address to the page.
    #[must_use]
    pub fn with_script(self, address: &str) -> Self {
        let script = format!("<script type=\"module\" src=\"{address}\"></script></head>");
        Self { edit: Some(("</head>", script)), ..self }
    }

    /// Answers a request for a file. Never serves one from outside the page's folder.
    pub fn answer<B>(&self, request: &Request<B>) -> Response {
        if !matches!(*request.method(), Method::GET | Method::HEAD) {
            let mut response = status(StatusCode::METHOD_NOT_ALLOWED);
            response.headers_mut().insert(ALLOW, HeaderValue::from_static("GET, HEAD"));
            return response;
        }
        let encodings = request.headers().get(ACCEPT_ENCODING).and_then(|all| all.to_str().ok());
        let accepts_gzip = encodings.is_some_and(|encodings| encodings.contains("gzip"));
        let found = file_path(request.uri().path()).and_then(|path| self.file(&path, accepts_gzip));
        found.unwrap_or_else(|| status(StatusCode::NOT_FOUND))
    }

    fn file(&self, path: &str, accepts_gzip: bool) -> Option<Response> {
        if let (INDEX, Some((place, text))) = (path, &self.edit) {
            let page = String::from_utf8(self.files.read(path, false)?.bytes.into_owned()).ok()?;
            return Some(content(media_type(path), page.replacen(place, text, 1)));
        }
        let File { bytes, is_gzipped } = self.files.read(path, accepts_gzip)?;
        let mut response = content(media_type(path), Bytes::from_owner(bytes));
        if is_gzipped {
            response.headers_mut().insert(CONTENT_ENCODING, HeaderValue::from_static("gzip"));
        }
        Some(response)
    }
}

/// The path below the page's folder that an address names; `None` if it leaves the folder.
fn file_path(address: &str) -> Option<String> {
    let mut path = percent_decode_str(address.strip_prefix('/')?).decode_utf8().ok()?.into_owned();
    if path.is_empty() || path.ends_with('/') {
        path += INDEX;
    }
    let is_inside = Path::new(&path).components().all(|part| matches!(part, Component::Normal(_)));
    is_inside.then_some(path)
}
