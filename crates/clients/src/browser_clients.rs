//! The clients in a worker, and the loop that runs them.

use std::cell::RefCell;
use std::rc::Rc;
use std::time::Duration;

use futures::StreamExt;
use futures::future::{Either, select};
use shardscope_core::client::Client;
use shardscope_core::message::Message;
use shardscope_core::network::{CallId, Dispatcher, Envelope, Network, Wire};
use shardscope_core::runtime::{Owner, Runtime, Time};
use shardscope_core::trace::Trace;
use wasm_bindgen::prelude::*;
use web_sys::WorkerGlobalScope;

use crate::clock::{BrowserClock, sleep};
use crate::socket::Socket;
use crate::{ClientConfig, FromWorker, ToWorker, WorkerConfig};

/// How often the clients report their state.
const STATUS_INTERVAL: Duration = Duration::from_millis(50);

/// Holds messages back until the events that explain them have been sent.
#[derive(Default)]
struct Outbox(RefCell<Vec<Envelope<Message>>>);

impl Wire<Message> for Outbox {
    fn carry(&self, envelope: Envelope<Message>) {
        self.0.borrow_mut().push(envelope);
    }
}

struct BrowserClients {
    runtime: Runtime,
    arrivals: Rc<Dispatcher<Message>>,
    outbox: Rc<Outbox>,
    trace: Trace,
    clients: Vec<Client>,
}

/// Runs the clients that the other end of the WebSocket configures, until the connection ends.
pub(crate) async fn serve(address: &str) -> Result<(), JsValue> {
    let scope: WorkerGlobalScope = js_sys::global().unchecked_into();
    let mut socket = Socket::connect(address)?;
    let Some(ToWorker::Config(config)) = socket.received.next().await else { return Ok(()) };
    let performance = scope.performance().ok_or("this browser has no performance clock")?;
    let clients = BrowserClients::new(config, BrowserClock::new(performance));
    let mut last_status = Time::ZERO;
    loop {
        let until_next_timer = clients.turn(&socket)?;
        let now = clients.runtime.now();
        if now.since(last_status) >= STATUS_INTERVAL {
            last_status = now;
            let status = clients.clients.iter().map(Client::status).collect();
            socket.send(&FromWorker::Status(status))?;
        }
        let pause = until_next_timer.map_or(STATUS_INTERVAL, |pause| pause.min(STATUS_INTERVAL));
        let timer = Box::pin(sleep(&scope, pause));
        if let Either::Left((received, _)) = select(socket.received.next(), timer).await {
            let Some(message) = received else { return Ok(()) };
            clients.receive(message);
        }
    }
}

impl BrowserClients {
    fn new(config: WorkerConfig, clock: BrowserClock) -> Self {
        let WorkerConfig { clients, load, seed } = config;
        let runtime = Runtime::with_clock(Box::new(clock), seed);
        let (arrivals, outbox) = (Rc::new(Dispatcher::default()), Rc::new(Outbox::default()));
        let network =
            Network::new(Rc::clone(&outbox) as Rc<dyn Wire<Message>>, Rc::clone(&arrivals));
        // The shift leaves half of all ids for later calls.
        network.set_first_call_id(CallId(seed >> 1));
        let trace = Trace::observed();
        let start = |(position, ClientConfig { id, tasks })| {
            let (runtime, network) = (runtime.clone(), network.clone());
            let client = Client::new(id, runtime, network, trace.clone(), load.clone(), &[]);
            client.enqueue(tasks);
            client.use_half_of_keys(position);
            client.set_background_load(true);
            client
        };
        let clients = clients.into_iter().enumerate().map(start).collect();
        Self { runtime, arrivals, outbox, trace, clients }
    }

    /// Runs everything that is due, and sends the resulting events and messages. Returns the time until the next timer.
    fn turn(&self, socket: &Socket) -> Result<Option<Duration>, JsValue> {
        self.trace.set_time(self.runtime.now());
        let until_next_timer = self.runtime.run_due();
        let mut events = Vec::new();
        self.trace.observe(|event| events.push(event.clone()));
        if !events.is_empty() {
            socket.send(&FromWorker::Events(events))?;
        }
        for envelope in self.outbox.0.take() {
            socket.send(&FromWorker::Message(envelope))?;
        }
        Ok(until_next_timer)
    }

    fn receive(&self, message: ToWorker) {
        match message {
            ToWorker::Config(_) => {}
            ToWorker::Task { client, task } => {
                if let Some(client) = self.clients.get(client) {
                    self.runtime.enter(Owner::WORLD, || client.enqueue([task]));
                }
            }
            ToWorker::Message(envelope) => {
                let now = self.runtime.now();
                // A reply that is no longer awaited is dropped.
                _ = self
                    .runtime
                    .enter(Owner::WORLD, || self.arrivals.deliver_remote(now, envelope));
            }
        }
    }
}

impl Drop for BrowserClients {
    fn drop(&mut self) {
        // Breaks reference cycles: tasks hold the runtime, and the runtime holds the tasks.
        self.runtime.shutdown();
    }
}
