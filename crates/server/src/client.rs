//! Runs the layer's own client over TCP.
//!
//! Each client that writes has a session from placement, so that a retried write is applied once. A client that has one
//! keeps writing while placement is down. A shard remembers the last write of 65,536 clients. Beyond that, it forgets
//! the client with the smallest id and refuses its writes, because any of them could be a retry. That client must
//! connect again with a new session.

use std::ops::ControlFlow;
use std::time::Duration;

use futures::future::join_all;
use shardscope_core::client::{Client, ClientTask, LoadOptions};
use shardscope_core::event::{EventKind, OperationOutcome};
use shardscope_core::id::ClientId;
use shardscope_core::key::Key;
use shardscope_core::operation::{Answer, Operation};
use shardscope_core::timeouts::Timeouts;
use shardscope_core::traffic::Endpoint;
use thiserror::Error;

use crate::addresses::{Addresses, HostPort};
use crate::admin::{self, AdminRequest, AdminResponse, RequestError};
use crate::host::Host;
use crate::node::MESSAGE_DELAY_MAX;
use crate::wire::{CloseReason, Connection};

/// The first session number. Data of format 1 can contain the ids of smaller ones, which all have 16 bits.
pub(crate) const FIRST_OWN_ID: u64 = 1 << 32;

/// Sessions of clients that only read begin here.
const FIRST_READER: u64 = 1 << 40;

/// Why an operation did not succeed, or may not have.
#[derive(Debug, Error)]
pub enum OperationError {
    /// Placement did not allocate a session, which every write needs.
    #[error("cannot write without a session from placement: {0}")]
    Session(#[from] RequestError),
    /// The system provides no random numbers.
    #[error("the system provides no random numbers: {0}")]
    Random(#[from] getrandom::Error),
    /// No node accepts a connection from this process.
    #[error("cannot use the node at {0}: {1}")]
    Refused(HostPort, CloseReason),
    /// The operation was not carried out.
    #[error("no node served key {0}; nothing was changed. Run `status` to see what is wrong")]
    Failed(Key),
    /// The outcome is unknown.
    #[error(
        "no answer within 30 s: key {0} may or may not have been changed. Read the key to find out"
    )]
    Unknown(Key),
}

/// A client and the host that it runs on.
pub struct ConnectedClient {
    /// Runs the client and reports its events.
    pub host: Host,
    /// Carries out the operations that are given to it.
    pub client: Client,
}

/// Connects a client to the cluster. A client that writes needs a session from [`allocate_session`].
///
/// # Errors
/// If the system provides no random numbers.
pub fn connect(
    addresses: &Addresses,
    session: u64,
    load: LoadOptions,
) -> Result<ConnectedClient, getrandom::Error> {
    let host = Host::new(Endpoint::Client(client_id(session)))?;
    host.wire.connect(addresses);
    let client = add_client(&host, session, load);
    Ok(ConnectedClient { host, client })
}

/// Adds a client with its own session to `host`.
#[must_use]
pub fn add_client(host: &Host, session: u64, load: LoadOptions) -> Client {
    let (runtime, network) = (host.runtime.clone(), host.network.clone());
    Client::new(client_id(session), runtime, network, host.trace.clone(), load, &[])
}

/// The client id of a session. No other session has it.
#[must_use]
pub fn client_id(session: u64) -> ClientId {
    ClientId(session - FIRST_OWN_ID + (1 << 16))
}

/// Carries out one operation. A scan passes each pair that it finds to `on_pair`, in key order.
///
/// # Errors
/// If the operation failed, or if its outcome is unknown.
pub async fn execute(
    addresses: &Addresses,
    key: Key,
    operation: Operation,
    mut on_pair: impl FnMut(Key, u64),
) -> Result<Answer, OperationError> {
    let session = match operation {
        Operation::Write(_) => allocate_session(addresses).await?,
        // Shards do not remember reads, so a random session will do. This way reads work without placement.
        _ => FIRST_READER + u64::from(getrandom::u32()?),
    };
    let load = manual_load(addresses.node_count());
    let ConnectedClient { host, client } = connect(addresses, session, load)?;
    client.enqueue([ClientTask::exactly(key, operation)]);
    // A scan can fail at a later key.
    let mut key = key;
    let completed = host.run(|event| match &event.kind {
        EventKind::Scanned { pairs, next, .. } => {
            key = *next;
            pairs.iter().for_each(|(key, value)| on_pair(*key, *value));
            ControlFlow::Continue(())
        }
        EventKind::Completed { outcome, answer, .. } => ControlFlow::Break((*outcome, *answer)),
        _ => ControlFlow::Continue(()),
    });
    let completed = tokio::select! {
        completed = completed => completed,
        Some(error) = find_refusal(addresses), if !operation.is_write() => return Err(error),
    };
    match completed {
        (OperationOutcome::Ok, Some(answer)) => Ok(answer),
        (OperationOutcome::Unknown, _) => Err(OperationError::Unknown(key)),
        _ => Err(OperationError::Failed(key)),
    }
}

/// If an operation takes a while, finds out whether the nodes have another secret or version.
async fn find_refusal(addresses: &Addresses) -> Option<OperationError> {
    tokio::time::sleep(MESSAGE_DELAY_MAX).await;
    let connect = |address| Connection::connect(address, &addresses.secret);
    let errors = join_all(addresses.nodes.iter().map(connect)).await.into_iter().map(Result::err);
    let mut all = addresses.nodes.iter().zip(errors.collect::<Option<Vec<_>>>()?);
    let (address, reason) = all.find(|(_, reason)| reason.is_permanent())?;
    Some(OperationError::Refused(address.clone(), reason))
}

/// Asks placement for a session number that no client has had. Retries, because placement may still be starting.
///
/// # Errors
/// If placement allocates none within ten seconds.
pub async fn allocate_session(addresses: &Addresses) -> Result<u64, RequestError> {
    match admin::request_with_retry(addresses, AdminRequest::AllocateSession).await? {
        AdminResponse::Session(number) => Ok(number),
        _ => Err(RequestError::NoAnswer(addresses.placement.clone())),
    }
}

/// Options for a client that creates no load of its own and only carries out the tasks given to it.
#[must_use]
pub fn manual_load(nodes: u16) -> LoadOptions {
    LoadOptions::manual(nodes, Timeouts::of(MESSAGE_DELAY_MAX, Duration::ZERO))
}
