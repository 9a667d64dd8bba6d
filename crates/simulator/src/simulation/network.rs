//! The options with which the application's own network layer, server and client take part.

use std::fmt::Display;
use std::sync::Arc;
use std::time::{Duration, SystemTime};

use openraft::storage::{RaftLogStorage, RaftStateMachine};

use super::{Simulation, instance};
use crate::adapter::version::{NetworkFor, SimulatedRaft, SimulatedTypes};
use crate::adapter::{OwnNetwork, Server};
use crate::application::kept_or_error;
use crate::links::Links;
use crate::world::STATE_BYTES;

/// The years 2000 to 2199. The simulated C library tells the two clocks apart by their values.
const DATES_S: std::ops::Range<u64> = 946_684_800..7_258_118_400;

impl<C: SimulatedTypes, D: 'static, L: RaftLogStorage<C>, S: RaftStateMachine<C>>
    Simulation<C, D, L, S>
{
    /// Runs the application's own network layer and server, unchanged, over [simulated sockets](crate#sockets). The
    /// simulator still creates `Raft` and forms the cluster.
    ///
    /// * `address` returns the `host:port` of a node. Each node needs its own.
    /// * `factory` creates the `RaftNetworkFactory` of the node with this id.
    /// * `serve` runs a node's server. It gets the node's [`SimulatedRaft`], its id and its address.
    ///
    /// `serve` may run for ever. If it returns a value, the node keeps that until it crashes. If it returns an error,
    /// the node exits and restarts a second later, as under a supervisor.
    #[must_use]
    pub fn sockets<N: NetworkFor<C, S>, T: 'static, E: Display>(
        self,
        address: impl Fn(&C::Node) -> String + Send + Sync + 'static,
        factory: impl Fn(C::NodeId) -> N + Send + Sync + 'static,
        serve: impl AsyncFn(SimulatedRaft<C, S>, C::NodeId, String) -> Result<T, E>
        + Send
        + Sync
        + 'static,
    ) -> Self {
        let serve = Arc::new(serve);
        let server = Server::Sockets(Arc::new(move |raft, id, address| {
            let serve = Arc::clone(&serve);
            Box::pin(async move { kept_or_error(serve(raft, id, address).await) })
        }));
        Self { network: Some(OwnNetwork::new(address, move |id, _| factory(id), server)), ..self }
    }

    /// Lets one in nine seeds of [`check`](Self::check) write about `bytes` of data while a node is down. That node then
    /// needs a large snapshot, or large batches of entries, which finds the size limits of servers and clients.
    ///
    /// `request` gets a number and a size, and returns a request that stores that many bytes under a key with that
    /// number. It is called 64 times. If your application compresses data, make it random.
    ///
    /// # Panics
    /// If `bytes` is less than 64, or more than 256 MiB.
    #[must_use]
    #[track_caller]
    pub fn large_state(
        self,
        bytes: usize,
        request: impl Fn(u64, usize) -> C::D + Send + Sync + 'static,
    ) -> Self {
        assert!(
            STATE_BYTES.contains(&(bytes as u64)),
            "a large state can have 64 bytes to 256 MiB"
        );
        Self { large_state: Some((bytes as u64, Arc::new(request))), ..self }
    }

    /// Sets the wall clock at the start of each run, instead of 2027-01-01 00:00:00 UTC. Your TLS certificates must be
    /// valid at that time.
    ///
    /// # Panics
    /// If the date is not in the years 2000 to 2199.
    #[must_use]
    #[track_caller]
    pub fn date(self, date: SystemTime) -> Self {
        let date = date.duration_since(SystemTime::UNIX_EPOCH).unwrap_or(Duration::ZERO);
        assert!(DATES_S.contains(&date.as_secs()), "the date must be in the years 2000 to 2199");
        Self { date, ..self }
    }

    /// Uses a network layer of the application that sends through [`Links`]. Unlike [`sockets`](Self::sockets), this
    /// works on every system, and messages can be lost, duplicated and reordered one by one.
    ///
    /// * `address` returns the address of a node. Each node needs its own.
    /// * `factory` creates a node's `RaftNetworkFactory`, which must send through the given [`Links`] instead of
    ///   sockets.
    /// * `serve` handles a request on the receiving node. It gets that node's [`SimulatedRaft`], the path and the body,
    ///   and returns the body of the response. On OpenRaft 0.10, it must be generic over the state machine.
    ///
    /// A run then fails if a request goes to the wrong node. It also fails if the network layer returns
    /// `StreamingError::Closed` for a snapshot that was not cancelled, because OpenRaft does not resend that snapshot.
    /// The check that data is durable before a node acknowledges it is turned off.
    #[must_use]
    pub fn network<N: NetworkFor<C, S>>(
        self,
        address: impl Fn(&C::Node) -> String + Send + Sync + 'static,
        factory: impl Fn(Links) -> N + Send + Sync + 'static,
        serve: impl AsyncFn(SimulatedRaft<C, S>, String, Vec<u8>) -> Vec<u8> + Send + Sync + 'static,
    ) -> Self {
        let serve = Arc::new(serve);
        let server = Server::Handler(Arc::new(move |raft, path, body| {
            let serve = Arc::clone(&serve);
            Box::pin(async move { serve(raft, path, body).await })
        }));
        Self {
            network: Some(OwnNetwork::new(address, move |_, links| factory(links), server)),
            ..self
        }
    }

    /// Sends the requests of [`check`](Self::check) through the application's own client.
    ///
    /// `client` creates a client, and `write` sends one request with it and returns the response if there is one. With
    /// [`network`](Self::network), the client must send through the given [`Links`]. With [`sockets`](Self::sockets) or
    /// [`whole_nodes`](Self::whole_nodes), it ignores them and connects as it always does.
    ///
    /// # With a model
    ///
    /// Responses are checked only if there is a [`model`](Self::model), and each request must then take effect only
    /// once. The simulator finds requests in the log by their `Debug` text. If the log has a text more often than the
    /// test made that request, the extra entries count as retries, and the model skips them. If the log has the text at
    /// all, one of its entries must explain the response.
    ///
    /// A correct application can fail unless it follows these rules:
    ///
    /// * The `Debug` text shows the whole request.
    /// * Each request has a unique id, drawn from the [`Rng`](crate::Rng). It can do without one only if it always goes
    ///   through the log, and is either a read or never retried.
    /// * The client and the server put a request into the log unchanged. Either all of its attempts go through the log,
    ///   or none does.
    /// * Writes that the server makes by itself, such as an expiry, differ from all requests of the test.
    /// * A retried write changes nothing, and gets the same response as the first time. If the state machine responds
    ///   with "duplicate" instead, `write` returns `None`.
    ///
    /// The model assumes that the first entry of a retried request takes effect. If that does not explain a response,
    /// it tries up to 1,000 other choices, such as a later entry of the same request. It does not try every
    /// linearizable choice.
    ///
    /// A response is compared only if a node has already applied an equal request. So if requests have ids, the model
    /// cannot find a stale read that bypasses the log, or a write that is acknowledged too early or lost. The test
    /// prints how many responses were not compared, and `check` fails if none was compared.
    ///
    /// # Panics
    /// If the nodes have no server of the application yet.
    #[must_use]
    pub fn client<K: 'static>(
        self,
        client: impl Fn(Links) -> K + Send + Sync + 'static,
        write: impl AsyncFn(&K, C::D) -> Option<C::R> + Send + Sync + 'static,
    ) -> Self {
        assert!(
            self.network.is_some() || self.has_whole_nodes(),
            "call `sockets` or `network` before `client`: its nodes answer the client"
        );
        Self { client: Some(instance::make_client::<C, K>(client, write)), ..self }
    }
}
