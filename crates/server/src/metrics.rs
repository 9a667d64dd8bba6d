//! Serves the metrics of a process to Prometheus, on an address of their own. They contain neither keys nor values.

use axum::Router;
use axum::extract::State;
use axum::http::StatusCode;
use axum::http::header::CONTENT_TYPE;
use axum::response::{IntoResponse, Response};
use axum::routing::get;
use prometheus_client::encoding::text::encode;
use prometheus_client::metrics::counter::Counter;
use prometheus_client::metrics::family::Family;
use prometheus_client::metrics::gauge::Gauge;
use prometheus_client::registry::Registry;
use shardscope_core::event::Role;
use shardscope_core::node::status::NodeReport;
use shardscope_core::replica::ReplicaStatus;
use tokio::net::TcpListener;
use tokio::sync::{mpsc, oneshot};
use tokio::task::spawn_local;
use tracing::{error, info};

use crate::process::{ProcessConfig, ServeError, bind};
use crate::watch::ProcessStatus;
use crate::wire::{SentTotals, TcpWire, WatchSource};

const OPENMETRICS: &str = "application/openmetrics-text; version=1.0.0; charset=utf-8";

/// Maximum number of waiting requests.
const PENDING_REQUESTS_MAX: usize = 16;

type Labels = Vec<(&'static str, String)>;

/// A gauge of each replica: its name, its help text, and how to read it.
type ReplicaGauge = (&'static str, &'static str, fn(&ReplicaStatus) -> Option<u64>);

const REPLICA_GAUGES: &[ReplicaGauge] = &[
    ("replica_leads", "1 if the replica leads its shard", |r| {
        r.raft.as_ref().map(|status| u64::from(status.role == Role::Leader))
    }),
    ("replica_term", "Raft term of the replica", |r| Some(r.raft.as_ref()?.term)),
    ("replica_last_log_index", "Index of the last entry in the log", |r| {
        Some(r.raft.as_ref()?.last_log)
    }),
    ("replica_committed_index", "Index of the last entry known to be committed", |r| {
        Some(r.raft.as_ref()?.committed)
    }),
    ("replica_applied_index", "Index of the last applied entry", |r| {
        Some(r.raft.as_ref()?.applied)
    }),
    ("replica_snapshot_index", "Index of the last entry in the snapshot", |r| {
        Some(r.raft.as_ref()?.snapshot)
    }),
    ("replica_keys", "Number of keys in the replica", |r| Some(r.keys)),
    (
        "replica_leader_silent_milliseconds",
        "Time since the replica last heard from a leader",
        |r| u64::try_from(r.since_leader_message?.as_millis()).ok(),
    ),
    (
        "replica_quorum_silent_milliseconds",
        "Time since a quorum last acknowledged the leader",
        |r| u64::try_from(r.since_quorum_ack?.as_millis()).ok(),
    ),
];

/// Starts to serve metrics, if the process has an address for them.
pub(crate) async fn start(
    config: &ProcessConfig,
    wire: &TcpWire,
    watch: &WatchSource,
) -> Result<(), ServeError> {
    let Some(address) = &config.metrics else { return Ok(()) };
    let (wire, watch) = (wire.clone(), watch.clone());
    let measure = move || render(&watch.status(), &wire.sent());
    spawn_local(serve(bind(address).await?, measure));
    info!("metrics are at http://{address}/metrics");
    Ok(())
}

/// Serves the text that `measure` returns. HTTP handlers may run on any thread, so they ask this task for it.
async fn serve(listener: TcpListener, measure: impl Fn() -> String) {
    let (sender, mut requests) = mpsc::channel::<oneshot::Sender<String>>(PENDING_REQUESTS_MAX);
    let router = Router::new().route("/metrics", get(handle)).with_state(sender);
    let answer_requests = async {
        while let Some(reply) = requests.recv().await {
            // Fails if the client has disconnected.
            drop(reply.send(measure()));
        }
    };
    tokio::select! {
        result = axum::serve(listener, router) => error!("metrics are no longer served: {result:?}"),
        () = answer_requests => {}
    }
}

async fn handle(State(requests): State<mpsc::Sender<oneshot::Sender<String>>>) -> Response {
    let (reply, text) = oneshot::channel();
    // Both calls fail only if the process is stopping.
    if requests.send(reply).await.is_err() {
        return StatusCode::SERVICE_UNAVAILABLE.into_response();
    }
    match text.await {
        Ok(text) => ([(CONTENT_TYPE, OPENMETRICS)], text).into_response(),
        Err(_) => StatusCode::SERVICE_UNAVAILABLE.into_response(),
    }
}

fn render(status: &ProcessStatus, sent: &SentTotals) -> String {
    let mut registry = Registry::with_prefix("shardscope");
    match status {
        ProcessStatus::Node(node) => register_node(&mut registry, node),
        ProcessStatus::Placement { unsettled, .. } => {
            let help = "Shards that placement is still changing";
            register_gauge(&mut registry, "unsettled_shards", help, unsettled.len() as u64);
        }
    }
    let (messages, bytes) = <(Family<Labels, Counter>, Family<Labels, Counter>)>::default();
    registry.register("messages_sent", "Messages sent to other processes", messages.clone());
    registry.register("bytes_sent", "Bytes of these messages", bytes.clone());
    for (kind, (count, size)) in sent {
        let labels = vec![("kind", kind.to_string())];
        messages.get_or_create(&labels).inc_by(*count);
        bytes.get_or_create(&labels).inc_by(*size);
    }
    let mut text = String::new();
    // Writing to a string cannot fail.
    _ = encode(&mut text, &registry);
    text
}

fn register_node(registry: &mut Registry, node: &NodeReport) {
    for (name, help, read) in REPLICA_GAUGES {
        let family = Family::<Labels, Gauge>::default();
        registry.register(*name, *help, family.clone());
        for replica in &node.replicas {
            let Some(value) = read(replica) else { continue };
            let (shard, id) =
                (replica.address.shard.to_string(), replica.address.replica.to_string());
            family.get_or_create(&vec![("shard", shard), ("replica", id)]).set(value.cast_signed());
        }
    }
    let help = "Client operations that wait to be served";
    register_gauge(registry, "waiting_operations", help, node.queued.into());
    let help = "Client operations served in the last second";
    register_gauge(registry, "operations_in_last_second", help, node.operations_per_second.into());
}

fn register_gauge(registry: &mut Registry, name: &str, help: &str, value: u64) {
    let gauge = Gauge::<i64>::default();
    gauge.set(value.cast_signed());
    registry.register(name, help, gauge);
}
