//! Connects the clients that run in a page to the cluster.
//!
//! The clients themselves are in `shardscope-clients`; this forwards their messages to the nodes and back. Only one
//! page runs clients. When it is closed, the next page takes over.

use std::cell::RefCell;
use std::rc::Rc;
use std::time::Duration;

use axum::extract::ws::{Message as Frame, WebSocket};
use futures::{SinkExt, StreamExt};
use shardscope_clients::{ClientConfig, FromWorker, ToWorker, WorkerConfig};
use shardscope_core::client::{ClientTask, LoadOptions};
use shardscope_core::id::ClientId;
use shardscope_core::key::Key;
use shardscope_core::network::Wire;
use shardscope_core::traffic::Endpoint;
use shardscope_server::addresses::Addresses;
use shardscope_server::client::{allocate_session, client_id, manual_load};
use shardscope_server::wire::TcpWire;
use shardscope_sim::Options;
use tokio::sync::mpsc;
use tokio::time::sleep;

use crate::page_clients::PageClients;
use crate::state::ClusterState;

const POLL_INTERVAL: Duration = Duration::from_millis(50);

/// Connects the clients behind `socket` to the cluster until the page is closed. Returns `None` at once if another page
/// has clients.
pub(crate) async fn serve(
    state: &Rc<RefCell<ClusterState>>,
    addresses: &Addresses,
    socket: WebSocket,
) -> Option<()> {
    while !state.borrow().accepts_clients {
        sleep(POLL_INTERVAL).await;
    }
    let other_page_has_clients = || state.borrow().clients.is_some();
    if other_page_has_clients() {
        return None;
    }
    let config = configure(state, addresses).await?;
    // Another page may have connected meanwhile.
    if other_page_has_clients() {
        return None;
    }
    let ids: Vec<ClientId> = config.clients.iter().map(|client| client.id).collect();
    let worker_run = config.seed;
    let (to_worker, mut outgoing) = mpsc::unbounded_channel();
    let from_nodes = to_worker.clone();
    // Sending fails if the page has just been closed.
    let port = Rc::new(move |envelope| drop(from_nodes.send(ToWorker::Message(envelope))));
    let wire = TcpWire::new(Endpoint::Client(*ids.first()?), port);
    drop(to_worker.send(ToWorker::Config(config)));
    wire.connect(addresses);
    let clients =
        PageClients { worker_run, ids, statuses: Vec::new(), wire: wire.clone(), to_worker };
    state.borrow_mut().clients = Some(clients);
    let (mut sink, mut stream) = socket.split();
    let send = async {
        while let Some(message) = outgoing.recv().await {
            let text = serde_json::to_string(&message).unwrap_or_default();
            if sink.send(Frame::Text(text.into())).await.is_err() {
                return;
            }
        }
    };
    let receive = async {
        while let Some(Ok(Frame::Text(text))) = stream.next().await {
            match serde_json::from_str(&text) {
                Ok(FromWorker::Events(events)) => {
                    events.iter().for_each(|event| state.borrow_mut().note_client(event));
                }
                Ok(FromWorker::Status(statuses)) => state.borrow_mut().update_clients(statuses),
                Ok(FromWorker::Message(envelope)) => wire.carry(envelope),
                Err(_) => return,
            }
        }
    };
    tokio::select! {
        () = send => {}
        () = receive => {}
    }
    wire.shutdown();
    state.borrow_mut().remove_clients();
    Some(())
}

/// Configures as many clients as the simulator has by default, with the same load. The first page's clients write every
/// key once before that, so that the history checker knows all values.
async fn configure(state: &RefCell<ClusterState>, addresses: &Addresses) -> Option<WorkerConfig> {
    let defaults = Options::default();
    let keys = state.borrow().phases.plan.space;
    let mut clients = Vec::new();
    for _ in 0..defaults.clients {
        let session = allocate_session(addresses).await.ok()?;
        let id = client_id(session);
        state.borrow_mut().history_checker.add_client(id);
        clients.push(ClientConfig { id, tasks: Vec::new() });
    }
    if !state.borrow().all_keys_written {
        for key in keys.start.0..keys.end.0 {
            let client = usize::try_from(key).unwrap_or_default() % clients.len();
            clients[client].tasks.push(ClientTask::put_unique(Key(key)));
        }
    }
    let load = LoadOptions {
        key_space: keys,
        think_ns: defaults.think_ns,
        write_percent: defaults.write_percent,
        ..manual_load(addresses.node_count())
    };
    Some(WorkerConfig { clients, load, seed: getrandom::u64().ok()? })
}
