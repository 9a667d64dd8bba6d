//! Connections with processes that have another version, claim a false identity, or have stalled.

use std::sync::Arc;

use shardscope_core::id::{ClientId, NodeId, ReplicaId, ShardId};
use shardscope_core::key::{Epoch, Key, KeyRange};
use shardscope_core::raft::message::{RaftMessage, Rpc};
use shardscope_core::raft::state::{ShardState, Value};
use shardscope_core::raft::types::{SnapshotMeta, Vote};
use shardscope_core::trace::Trace;
use tokio::io::AsyncWriteExt;
use tokio::net::TcpStream;
use tokio::task::LocalSet;

use super::*;
use crate::frame::VERSION;
use crate::secret::tests::secret;
use crate::watch::{ProcessStatus, WatchCursor};

const N1: Endpoint = Endpoint::Node(NodeId(1));
const CLIENT: Endpoint = Endpoint::Client(ClientId(7));

/// Runs a test, and gives up after a minute.
pub(super) fn block_on<T>(work: impl Future<Output = T>) -> T {
    let runtime = tokio::runtime::Builder::new_current_thread().enable_all().build();
    let work = async { tokio::time::timeout(Duration::from_secs(60), work).await };
    let ended = runtime.expect("a tokio runtime").block_on(LocalSet::new().run_until(work));
    ended.expect("the test still waits for a connection or a frame after a minute")
}

async fn listener() -> (TcpListener, HostPort) {
    let listener = TcpListener::bind("127.0.0.1:0").await.expect("a free port");
    let address = listener.local_addr().expect("it is bound").to_string();
    (listener, address.parse().expect("an address"))
}

/// Given a process that speaks version 3, when it connects or is connected to, then the error names both versions.
#[test]
fn the_error_names_the_version_of_the_other_process() {
    block_on(async {
        for side in [Side::Initiator, Side::Responder] {
            let (listener, address) = listener().await;
            let mut old = TcpStream::connect(address.as_str()).await.expect("it listens");
            let (stream, _) = listener.accept().await.expect("a connection");
            old.write_all(&greeting(3)).await.expect("it is connected");
            let connection = Connection::authenticate(stream, &secret(), side).await;
            let reason = connection.err().expect("the versions differ");
            assert!(reason.is_permanent());
            let expected =
                format!("uses version 3 of the protocol, and this one version {VERSION}");
            assert!(reason.to_string().contains(&expected), "{reason}");
        }
    });
}

/// The first frame of an older process: its length, the version, the kind of frame, and a challenge.
fn greeting(version: u8) -> Vec<u8> {
    [&[0, 0, 0, 34, version, 0][..], &[7; 32]].concat()
}

/// A node that keeps what it receives.
async fn start_node() -> (HostPort, Rc<RefCell<Vec<Message>>>) {
    let received = Rc::new(RefCell::new(Vec::new()));
    let keep = Rc::clone(&received);
    let wire = TcpWire::new(N1, Rc::new(move |envelope| keep.borrow_mut().push(envelope.payload)));
    let (listener, address) = listener().await;
    spawn_local(wire.listen(listener, secret(), services()));
    (address, received)
}

fn services() -> Services {
    let status = || ProcessStatus::Placement { note: String::new(), unsettled: Vec::new() };
    let watch = WatchSource::new(Trace::observed(), status).expect("random numbers");
    let (inspect, serves_clients) = (Rc::new(Inspection::default), Rc::new(|| true));
    Services { watch, inspect, serves_clients, admin: None, backup: None, breakable: None }
}

/// Connects to the node, sends `frames`, and waits until the node closes the connection.
async fn send_until_closed(address: &HostPort, frames: &[Frame]) {
    let mut connection = Connection::connect(address, &secret()).await.expect("it listens");
    for frame in frames {
        // Fails if the node has already closed the connection.
        drop(connection.send(frame).await);
    }
    while connection.receive().await.is_ok() {}
}

/// Given a node: it accepts a client's requests but not its orders, and no process can connect to it as placement.
#[test]
fn only_placement_gives_orders() {
    block_on(async {
        let (address, received) = start_node().await;
        let message = |from, payload| Frame::Message(Envelope::new(from, N1, None, payload));
        let order = || Message::DestroyReplicas(vec![(ShardId(1), ReplicaId(1))]);
        for from in [CLIENT, Endpoint::Placement] {
            let hello = Frame::Hello { from, to: N1 };
            let question = message(from, Message::Locate(Key(1)));
            send_until_closed(
                &address,
                &[hello, Frame::Identity(Identity::Empty), question, message(from, order())],
            )
            .await;
        }
        let received = received.take();
        assert!(matches!(received[..], [Message::Locate(Key(1))]), "{received:?}");

        let reason = permissions::check(CLIENT, &order()).expect_err("it is an order");
        assert_eq!(reason.to_string(), "c7 may not send an order to a node: only placement may");
        assert!(permissions::check(Endpoint::Placement, &order()).is_ok());
    });
}

/// Given a watcher that is frozen, so that it sends no heartbeats: it is disconnected.
#[test]
fn a_frozen_watcher_is_disconnected() {
    block_on(async {
        let (address, _) = start_node().await;
        send_until_closed(&address, &[Frame::Watch(WatchCursor::default())]).await;
    });
}

/// Given a snapshot of a large shard: another thread encodes it, and it arrives unchanged.
#[test]
fn a_large_snapshot_is_encoded_on_another_thread() {
    block_on(async {
        let (first, second, placement) = (listener().await, listener().await, listener().await);
        let nodes = vec![first.1, second.1];
        let addresses = Addresses { nodes, placement: placement.1, secret: secret() };
        let (sender, mut arrived) = mpsc::unbounded_channel();
        let port = Rc::new(move |envelope: Envelope<Message>| drop(sender.send(envelope.payload)));
        let n2 = Endpoint::Node(NodeId(2));
        let (from, to) = (TcpWire::new(N1, Rc::new(|_| {})), TcpWire::new(n2, port));
        from.connect(&addresses);
        to.connect(&addresses);
        spawn_local(to.listen(second.0, secret(), services()));

        let mut state =
            ShardState::empty(ShardId(1), KeyRange::inclusive(0, 9_999), Epoch::default());
        Arc::make_mut(&mut state.data)
            .extend((0..10_000).map(|key| (Key(key), Value { value: key, index: 1 })));
        let state = Arc::new(state);
        let (vote, meta) = (Vote::new(1, ReplicaId(1)), SnapshotMeta::default());
        let rpc = Rpc::Snapshot { vote, meta, state: Arc::clone(&state) };
        let message = Message::Raft(RaftMessage { to: ReplicaId(1), from: None, rpc });
        from.carry(Envelope::new(N1, n2, Some(ShardId(1)), message));
        assert!(from.0.links.borrow()[&n2].outbox.is_empty(), "it is already encoded");

        let Some(Message::Raft(RaftMessage { rpc: Rpc::Snapshot { state: received, .. }, .. })) =
            arrived.recv().await
        else {
            panic!("another message arrived");
        };
        assert!(received == state);
    });
}
