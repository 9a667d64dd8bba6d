//! Clients that increment counters, to detect writes that are lost, repeated or late.

use std::ops::ControlFlow;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::thread::JoinHandle;
use std::time::{Duration, Instant};

use shardscope_core::client::ClientTask;
use shardscope_core::event::EventKind;
use shardscope_core::key::Key;
use shardscope_core::operation::{Answer, Change, Operation, WriteAnswer};
use shardscope_server::addresses::Addresses;
use shardscope_server::client::{ConnectedClient, allocate_session, connect, manual_load};
use tokio::task::spawn_local;

use crate::cluster::run_clients;

/// A client for each of some keys. They run until [`stop`](Self::stop).
pub(crate) struct Counters {
    stop: Arc<AtomicBool>,
    clients: JoinHandle<Vec<Counter>>,
}

/// The final state of one counter.
pub(crate) struct Counter {
    pub(crate) key: u64,
    /// The last value, and the number of writes.
    pub(crate) value: u64,
    pub(crate) longest_write: Duration,
}

impl Counters {
    pub(crate) fn start(addresses: &Addresses, keys: &'static [u64]) -> Self {
        let stop = Arc::new(AtomicBool::new(false));
        let stopped = Arc::clone(&stop);
        let clients = run_clients(addresses, move |addresses| async move {
            let start = |key| spawn_local(count(addresses.clone(), key, Arc::clone(&stopped)));
            let clients: Vec<_> = keys.iter().map(|key| start(*key)).collect();
            let mut counters = Vec::new();
            for client in clients {
                counters.push(client.await.expect("no panic"));
            }
            counters
        });
        Self { stop, clients }
    }

    pub(crate) fn stop(self) -> Vec<Counter> {
        self.stop.store(true, Ordering::Relaxed);
        self.clients.join().expect("every write took effect once")
    }
}

/// Counts up with compare-and-set, which fails if a write is lost or repeated.
async fn count(addresses: Addresses, key: u64, stop: Arc<AtomicBool>) -> Counter {
    let session = allocate_session(&addresses).await.expect("placement answers");
    let load = manual_load(addresses.node_count());
    let ConnectedClient { host, client } =
        connect(&addresses, session, load).expect("random numbers");
    let mut counter = Counter { key, value: 0, longest_write: Duration::ZERO };
    while !stop.load(Ordering::Relaxed) {
        let expected = Some(counter.value).filter(|value| *value > 0);
        counter.value += 1;
        let change = Change::CompareAndSet { expected, value: counter.value };
        client.enqueue([ClientTask::exactly(Key(key), Operation::Write(change))]);
        let started = Instant::now();
        let answer = host.run(|event| match event.kind {
            EventKind::Completed { answer, .. } => ControlFlow::Break(answer),
            _ => ControlFlow::Continue(()),
        });
        let answer = answer.await;
        assert_eq!(answer, Some(Answer::Written(WriteAnswer::Done)), "{key} = {}", counter.value);
        counter.longest_write = counter.longest_write.max(started.elapsed());
    }
    counter
}
