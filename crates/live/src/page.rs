//! The HTTP server of the page, for this machine only.
//!
//! All paths lie below a random key that only the user's terminal shows, so other accounts cannot use the cluster.
//!
//! | path | serves |
//! | --- | --- |
//! | `/` | the page, attached to the processes |
//! | `/simulator/` | the same page with the simulator |
//! | `/live` | the page's commands and updates |
//! | `/client-socket` | the WebSocket of the clients that run in the page |
//!
//! `/live` accepts only JSON, `/client-socket` only connections from a page on this machine, and both require that the
//! request names this machine as its host. So other web sites cannot control the cluster.
//!
//! The cluster needs WebSockets and lives on an async runtime, so this module routes the requests itself.

use std::convert::Infallible;
use std::net::TcpListener;
use std::path::Path;
use std::rc::Rc;
use std::sync::Arc;

use axum::Router;
use axum::extract::ws::{WebSocket, WebSocketUpgrade};
use axum::extract::{Request, State};
use axum::http::header::{HOST, ORIGIN};
use axum::http::{HeaderMap, StatusCode};
use axum::response::{IntoResponse, Response};
use axum::routing::{MethodRouter, any, post};
use serde::{Deserialize, Serialize};
pub use shardscope_page_server::listen;
use shardscope_page_server::{Folder, Site, content, is_json, names_this_machine};
use shardscope_sim::Command;
use shardscope_sim::view::{Interruption, MarkedEvent};
use tokio::sync::{mpsc, oneshot};
use tokio::task::spawn_local;

use crate::cluster::{LiveCluster, Report};

/// Maximum number of waiting requests. A page sends one or two at a time.
const PENDING_REQUESTS_MAX: usize = 64;

/// The attribute that tells the page that it is attached to real processes.
const LIVE_ATTRIBUTE: &str = "data-live";

/// A request of the page for an update. It may carry out a command first.
#[derive(Deserialize)]
#[serde(rename_all = "camelCase")]
struct PageRequest {
    #[serde(default)]
    command: Option<Command>,
    /// The number of the last event that the page has.
    last_event: u64,
}

#[derive(Serialize)]
#[serde(rename_all = "snake_case")]
enum PageResponse {
    Report {
        #[serde(flatten)]
        report: Box<Report>,
        interruptions: Vec<Interruption>,
        /// The new events.
        marks: Vec<MarkedEvent>,
        requests: Vec<shardscope_sim::PendingRequest>,
    },
    /// The reason why the command was refused, for the user.
    Refused(String),
}

/// A request, and the channel for its answer as JSON.
type PendingRequest = (PageRequest, oneshot::Sender<String>);

/// Serves the page in `www` forever, at `/KEY/`.
///
/// # Errors
/// If the page cannot be read, or the system accepts no more connections.
pub async fn serve(
    cluster: Rc<LiveCluster>,
    www: &Path,
    key: &str,
    listener: TcpListener,
) -> std::io::Result<Infallible> {
    std::fs::metadata(www.join("index.html"))?;
    let site = || Site::new(Folder(www.to_owned()));
    // The cluster stays on this thread. HTTP handlers may run on others, so they reach it through channels.
    let (request_sender, requests) = mpsc::channel(PENDING_REQUESTS_MAX);
    let (socket_sender, sockets) = mpsc::channel(PENDING_REQUESTS_MAX);
    let router = Router::new()
        .route("/live", post(handle_request).with_state(request_sender))
        .route("/client-socket", any(handle_clients).with_state(socket_sender))
        .nest_service("/simulator", files(site()))
        .fallback_service(files(site().with_attribute(LIVE_ATTRIBUTE)));
    let refusal = (StatusCode::FORBIDDEN, "Open the whole address that the command has printed.");
    let router =
        Router::new().nest_service(&format!("/{key}"), router).fallback(async move || refusal);
    let listener = tokio::net::TcpListener::from_std(listener)?;
    tokio::select! {
        ended = axum::serve(listener, router) => {
            ended?;
            Err(std::io::Error::other("the HTTP server has stopped"))
        }
        never = answer_requests(Rc::clone(&cluster), requests) => match never {},
        never = serve_clients(cluster, sockets) => match never {},
    }
}

fn files(site: Site<Folder>) -> MethodRouter {
    let answer =
        async |State(site): State<Arc<Site<Folder>>>, request: Request| site.answer(&request);
    any(answer).with_state(Arc::new(site))
}

async fn handle_clients(
    State(sockets): State<mpsc::Sender<WebSocket>>,
    headers: HeaderMap,
    upgrade: WebSocketUpgrade,
) -> Response {
    if !names_this_machine(&headers, HOST) || !names_this_machine(&headers, ORIGIN) {
        return StatusCode::FORBIDDEN.into_response();
    }
    // Sending fails only if the process is stopping.
    upgrade.on_upgrade(async move |socket| drop(sockets.send(socket).await))
}

async fn handle_request(
    State(requests): State<mpsc::Sender<PendingRequest>>,
    headers: HeaderMap,
    body: String,
) -> Response {
    if !is_json(&headers) || !names_this_machine(&headers, HOST) {
        return StatusCode::FORBIDDEN.into_response();
    }
    let request = match serde_json::from_str(&body) {
        Ok(request) => request,
        Err(error) => return (StatusCode::BAD_REQUEST, error.to_string()).into_response(),
    };
    let (reply, response) = oneshot::channel();
    if requests.send((request, reply)).await.is_err() {
        return StatusCode::SERVICE_UNAVAILABLE.into_response();
    }
    match response.await {
        Ok(json) => content("application/json", json).into_response(),
        Err(_) => StatusCode::SERVICE_UNAVAILABLE.into_response(),
    }
}

/// Connects the clients of each page to the cluster.
async fn serve_clients(
    cluster: Rc<LiveCluster>,
    mut sockets: mpsc::Receiver<WebSocket>,
) -> Infallible {
    while let Some(socket) = sockets.recv().await {
        let cluster = Rc::clone(&cluster);
        spawn_local(async move { cluster.serve_clients(socket).await });
    }
    // The HTTP server has stopped, and `serve` is about to return.
    std::future::pending().await
}

/// Handles requests one at a time, so that each sees the effect of the previous one.
async fn answer_requests(
    cluster: Rc<LiveCluster>,
    mut requests: mpsc::Receiver<PendingRequest>,
) -> Infallible {
    loop {
        let Some((request, reply)) = requests.recv().await else {
            // The HTTP server has stopped, and `serve` is about to return.
            return std::future::pending().await;
        };
        let result = match request.command {
            Some(command) => cluster.submit(command).await,
            None => Ok(()),
        };
        let response = match result {
            Ok(()) => {
                // The page draws interruptions and marks, so it needs neither list of the report.
                let report = cluster.report(u64::MAX, u64::MAX);
                PageResponse::Report {
                    report: Box::new(report),
                    interruptions: cluster.interruptions(),
                    requests: cluster.pending_requests(),
                    marks: cluster.marked_events_since(request.last_event),
                }
            }
            Err(refused) => PageResponse::Refused(refused.to_string()),
        };
        // Fails if the page has disconnected.
        drop(reply.send(serde_json::to_string(&response).unwrap_or_default()));
    }
}
