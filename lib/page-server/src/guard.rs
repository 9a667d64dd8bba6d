//! Keeps other web sites from controlling a program through the user's browser.
//!
//! A request that changes something must pass both checks. A browser sends JSON to another origin only after a CORS
//! preflight. And a site that points its own name at this machine (DNS rebinding) still sends that name as the host.

use hyper::header::{CONTENT_TYPE, HeaderMap, HeaderName};

/// Whether the header `name`, a host or an origin, names this machine.
#[must_use]
pub fn names_this_machine(headers: &HeaderMap, name: HeaderName) -> bool {
    let value = headers.get(name).and_then(|value| value.to_str().ok()).unwrap_or_default();
    let host_port = value.strip_prefix("http://").unwrap_or(value);
    let host = host_port.rsplit_once(':').map_or(host_port, |(host, _)| host);
    host == "127.0.0.1" || host == "localhost"
}

/// Whether the body is declared as JSON.
#[must_use]
pub fn is_json(headers: &HeaderMap) -> bool {
    headers.get(CONTENT_TYPE).is_some_and(|kind| kind == "application/json")
}
