//! The HTTP server. It runs on threads of its own, so its callers need no async runtime.

use std::io;
use std::net::{Ipv4Addr, SocketAddr, TcpListener};
use std::sync::Arc;
use std::thread;
use std::time::Duration;

use http_body_util::{BodyExt as _, Limited};
use hyper::StatusCode;
use hyper::body::Incoming;
use hyper::server::conn::http1;
use hyper::service::service_fn;
use hyper_util::rt::TokioIo;
use tokio::sync::oneshot;
use tokio::task::{JoinError, spawn_blocking};

use crate::{Request, Response, status};

/// Maximum size of a request body. The largest one is the recording of a long run.
const BODY_MAX: usize = 16 << 20;
/// Handler threads are kept alive, because a simulation has a costly setup on each thread that it runs on.
const THREAD_KEPT_FOR: Duration = Duration::from_secs(365 * 24 * 3_600);
/// The pause after a failure to accept a connection, such as too many open files.
const ACCEPT_PAUSE: Duration = Duration::from_millis(50);

type Handler = Arc<dyn Fn(Request) -> Response + Send + Sync>;

/// A running server. It stops when it is dropped.
pub struct Server {
    address: SocketAddr,
    _stop: oneshot::Sender<()>,
}

/// Listens on a port of this machine; 0 chooses a free one. Requests wait until a server starts.
///
/// # Errors
/// If the port cannot be used.
pub fn listen(port: u16) -> io::Result<TcpListener> {
    let listener = TcpListener::bind((Ipv4Addr::LOCALHOST, port))?;
    listener.set_nonblocking(true)?;
    Ok(listener)
}

/// Like [`listen`], for programs with the option `--port`.
///
/// # Errors
/// With a sentence for the user.
pub fn listen_or_explain(port: u16) -> Result<TcpListener, String> {
    listen(port).map_err(|error| match error.kind() {
        io::ErrorKind::AddrInUse => {
            let other = port.saturating_add(1);
            format!("port {port} is in use: choose another one, for example `--port {other}`")
        }
        _ => format!("cannot listen on port {port}: {error}"),
    })
}

impl Server {
    /// Answers each request on a listener from [`listen`] with `handler`. It may block: other requests get other
    /// threads.
    ///
    /// # Errors
    /// If the system has no resources for a server.
    pub fn start(
        listener: TcpListener,
        handler: impl Fn(Request) -> Response + Send + Sync + 'static,
    ) -> io::Result<Self> {
        let address = listener.local_addr()?;
        let mut builder = tokio::runtime::Builder::new_current_thread();
        let runtime = builder.enable_io().thread_keep_alive(THREAD_KEPT_FOR).build()?;
        let listener = runtime.block_on(async { tokio::net::TcpListener::from_std(listener) })?;
        runtime.spawn(accept(listener, Arc::new(handler)));
        let (stop, stopped) = oneshot::channel();
        thread::Builder::new().spawn(move || drop(runtime.block_on(stopped)))?;
        Ok(Self { address, _stop: stop })
    }

    /// The address to type into a browser.
    #[must_use]
    pub fn url(&self) -> String {
        format!("http://{}", self.address)
    }
}

async fn accept(listener: tokio::net::TcpListener, handler: Handler) {
    loop {
        let Ok((stream, _)) = listener.accept().await else {
            drop(spawn_blocking(|| thread::sleep(ACCEPT_PAUSE)).await);
            continue;
        };
        // Fails only if the browser has closed the connection.
        drop(stream.set_nodelay(true));
        let handler = Arc::clone(&handler);
        let service = service_fn(move |request| answer(request, Arc::clone(&handler)));
        let mut http = http1::Builder::new();
        http.title_case_headers(true).half_close(true);
        tokio::spawn(http.serve_connection(TokioIo::new(stream), service));
    }
}

async fn answer(
    request: hyper::Request<Incoming>,
    handler: Handler,
) -> Result<Response, JoinError> {
    let (head, body) = request.into_parts();
    let Ok(body) = Limited::new(body, BODY_MAX).collect().await else {
        return Ok(status(StatusCode::PAYLOAD_TOO_LARGE));
    };
    let Ok(body) = String::from_utf8(body.to_bytes().into()) else {
        return Ok(status(StatusCode::BAD_REQUEST));
    };
    spawn_blocking(move || handler(Request::from_parts(head, body))).await
}
