//! The clients of a page that is attached to real processes. They are the layer's own client and router, compiled to
//! wasm, with the browser's clock and a WebSocket to `shardscope-live`.
//!
//! They run in a worker (`www/clients/worker.js`), because browsers slow down the timers of pages in the background.
//! `shardscope-live` forwards their messages to the nodes. Both ends are built together, and exchange JSON.

#![forbid(unsafe_code)]

use serde::{Deserialize, Serialize};
use shardscope_core::client::{ClientStatus, ClientTask, LoadOptions};
use shardscope_core::event::Event;
use shardscope_core::id::ClientId;
use shardscope_core::message::Message;
use shardscope_core::network::Envelope;

#[cfg(target_arch = "wasm32")]
mod browser_clients;
#[cfg(target_arch = "wasm32")]
mod clock;
#[cfg(target_arch = "wasm32")]
mod socket;

/// Connects to the WebSocket at `address` and runs the clients that it configures, until the connection ends.
///
/// # Errors
/// If the connection fails.
#[cfg(target_arch = "wasm32")]
#[wasm_bindgen::prelude::wasm_bindgen]
pub async fn serve(address: String) -> Result<(), wasm_bindgen::JsValue> {
    console_error_panic_hook::set_once();
    browser_clients::serve(&address).await
}

/// What `shardscope-live` sends to the worker.
#[derive(Debug, Serialize, Deserialize)]
pub enum ToWorker {
    /// Always the first message.
    Config(WorkerConfig),
    /// An operation that a client carries out before its own load.
    Task {
        /// The client's position in [`WorkerConfig::clients`].
        client: usize,
        /// The operation.
        task: ClientTask,
    },
    /// A message from a node.
    Message(Envelope<Message>),
}

/// The clients to run.
#[derive(Debug, Serialize, Deserialize)]
pub struct WorkerConfig {
    /// The settings of each client.
    pub clients: Vec<ClientConfig>,
    /// The load that each client creates.
    pub load: LoadOptions,
    /// A random number. Call ids are derived from it, so that they differ from those of other clients.
    pub seed: u64,
}

/// The settings of one client.
#[derive(Debug, Serialize, Deserialize)]
pub struct ClientConfig {
    /// Its id.
    pub id: ClientId,
    /// What the client does before it creates load.
    pub tasks: Vec<ClientTask>,
}

/// What the worker sends to `shardscope-live`.
#[derive(Debug, Serialize, Deserialize)]
#[expect(clippy::large_enum_variant, reason = "each value is serialized at once")]
pub enum FromWorker {
    /// Events of the clients. The event of a request is sent before the request itself.
    Events(Vec<Event>),
    /// The state of all clients, in the order of [`WorkerConfig::clients`].
    Status(Vec<ClientStatus>),
    /// A message to a node.
    Message(Envelope<Message>),
}
