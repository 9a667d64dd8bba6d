//! Sends requests to a server, as a browser does.

use std::fs;
use std::io::{Read, Write};
use std::net::{TcpListener, TcpStream, ToSocketAddrs};
use std::path::Path;
use std::time::Duration;

use crate::{Folder, Server, Site, listen};

/// How long a test waits for an answer.
const PATIENCE: Duration = Duration::from_secs(60);

fn site(folder: &Path) -> Site<Folder> {
    Site::new(Folder(folder.to_owned()))
}

fn serve_on(listener: TcpListener, site: Site<Folder>) -> Server {
    Server::start(listener, move |request| site.answer(&request)).expect("the server starts")
}

fn serve(folder: &Path) -> Server {
    serve_on(listen(0).expect("a port is free"), site(folder))
}

fn send(address: impl ToSocketAddrs, request: &str) -> TcpStream {
    let mut stream = TcpStream::connect(address).expect("somebody listens");
    stream.set_read_timeout(Some(PATIENCE)).expect("the socket is open");
    write!(stream, "{request} HTTP/1.1\r\nHost: localhost\r\nConnection: close\r\n\r\n")
        .expect("the request is sent");
    stream
}

/// The status and the whole answer to a request.
fn ask(server: &Server, request: &str) -> (u16, String) {
    answer_on(send(&server.url()["http://".len()..], request))
}

fn answer_on(mut stream: TcpStream) -> (u16, String) {
    let mut answer = String::new();
    stream.read_to_string(&mut answer).expect("the answer is text");
    let status = answer.split(' ').nth(1).and_then(|status| status.parse().ok());
    (status.expect("the answer has a status"), answer)
}

/// A browser that opens the page during the build gets it after the build.
#[test]
fn a_request_that_comes_before_the_server_starts_waits_for_it() {
    let folder = tempfile::tempdir().expect("a temporary folder");
    let listener = listen(0).expect("a port is free");
    let early = send(listener.local_addr().expect("its address"), "GET /engine.js");
    fs::write(folder.path().join("engine.js"), "built").expect("a file");
    let _server = serve_on(listener, site(folder.path()));
    assert_eq!(answer_on(early).0, 200);
}

#[test]
fn files_have_the_media_types_that_browsers_require() {
    let folder = tempfile::tempdir().expect("a temporary folder");
    let server = serve(folder.path());
    for (name, media_type) in [
        ("page_bg.wasm", "application/wasm"),
        ("engine.js", "text/javascript"),
        ("start.html", "text/html; charset=utf-8"),
        ("style.css", "text/css"),
        ("icon.svg", "image/svg+xml"),
        ("picture.png", "image/png"),
    ] {
        fs::write(folder.path().join(name), "").expect("a file");
        let (status, answer) = ask(&server, &format!("GET /{name}"));
        assert_eq!(status, 200, "{name}");
        assert!(answer.contains(&format!("Content-Type: {media_type}\r\n")), "{answer}");
    }
}

#[test]
fn serves_the_folder_and_nothing_outside_it() {
    let folder = tempfile::tempdir().expect("a temporary folder");
    let www = folder.path().join("www");
    fs::create_dir_all(www.join("a b")).expect("a folder");
    fs::write(folder.path().join("secret.txt"), "secret").expect("a file");
    fs::write(www.join("index.html"), "<title>start</title>").expect("a file");
    fs::write(www.join("a b/one.js"), "export const one = 1;").expect("a file");
    let server = serve(&www);

    let (status, answer) = ask(&server, "GET /?seed=7");
    assert_eq!(status, 200);
    assert!(answer.ends_with("<title>start</title>"), "{answer}");
    assert!(answer.contains("Cache-Control: no-store"), "{answer}");
    assert_eq!(ask(&server, "GET /a%20b/one.js?x").0, 200);
    assert_eq!(ask(&server, "GET /none.js").0, 404);
    assert_eq!(ask(&server, "GET /a%20b/").0, 404, "a folder without an index");
    assert_eq!(ask(&server, "POST /").0, 405);
    for outside in ["/../secret.txt", "/%2e%2e/secret.txt", "//secret.txt", "/%2Fetc/passwd"] {
        assert_eq!(ask(&server, &format!("GET {outside}")).0, 404, "{outside}");
    }
}

/// A browser opens several connections at once and keeps them.
#[test]
fn idle_connections_keep_no_request_waiting() {
    let folder = tempfile::tempdir().expect("a temporary folder");
    fs::write(folder.path().join("engine.js"), "built").expect("a file");
    let server = serve(folder.path());
    let connect = |_| TcpStream::connect(&server.url()["http://".len()..]).expect("it listens");
    let _idle: Vec<TcpStream> = (0..50).map(connect).collect();
    assert_eq!(ask(&server, "GET /engine.js").0, 200);
}

#[test]
fn only_the_page_itself_gets_an_attribute() {
    let folder = tempfile::tempdir().expect("a temporary folder");
    for name in ["index.html", "other.html"] {
        fs::write(folder.path().join(name), "<html lang>").expect("a file");
    }
    let site = site(folder.path()).with_attribute("data-live");
    let server = serve_on(listen(0).expect("a port is free"), site);
    for page in ["GET /", "GET /index.html?seed=2"] {
        assert!(ask(&server, page).1.ends_with("<html data-live lang>"), "{page}");
    }
    assert!(ask(&server, "GET /other.html").1.ends_with("<html lang>"));
}
