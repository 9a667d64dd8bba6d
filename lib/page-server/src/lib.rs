//! Serves ShardScope's page on this machine, for all programs that show it.
//!
//! A [`Site`] answers requests for the page's files. A [`Server`] passes each request to a function, which answers the
//! program's own addresses and leaves the rest to a site.

#![forbid(unsafe_code)]

mod guard;
mod media_type;
mod server;
mod site;
#[cfg(test)]
mod tests;

pub use guard::{is_json, names_this_machine};
pub use hyper::{Method, StatusCode, header};
pub use media_type::media_type;
pub use server::{Server, listen, listen_or_explain};
pub use site::{File, Files, Folder, Site};

use hyper::body::Bytes;
use hyper::header::{CACHE_CONTROL, CONTENT_TYPE, HeaderValue, X_CONTENT_TYPE_OPTIONS};

/// A request with its whole body.
pub type Request = hyper::Request<String>;
/// A response with its whole body.
pub type Response = hyper::Response<http_body_util::Full<Bytes>>;

/// A response with content. Browsers do not cache it, so a reload always shows the newest build.
#[must_use]
pub fn content(media_type: &'static str, body: impl Into<Bytes>) -> Response {
    let mut response = Response::new(body.into().into());
    for (name, value) in [
        (CONTENT_TYPE, media_type),
        (CACHE_CONTROL, "no-store"),
        (X_CONTENT_TYPE_OPTIONS, "nosniff"),
    ] {
        response.headers_mut().insert(name, HeaderValue::from_static(value));
    }
    response
}

/// A response without content.
#[must_use]
pub fn status(status: StatusCode) -> Response {
    let mut response = content("text/plain", "");
    *response.status_mut() = status;
    response
}
