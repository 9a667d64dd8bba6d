//! Carries the layer's messages over TCP. Two processes share one connection for all shards.
//!
//! Of two nodes, the one with the lower id connects. Nodes connect to placement, and clients connect to all others.
//!
//! Messages can be lost: when an outbox is full, and when a connection ends while they are under way. The
//! layer expects this, and its requests time out.

mod admission;
mod cipher;
mod client_calls;
mod connection;
mod history_check;
mod outbox;
mod parts;
mod permissions;
#[cfg(test)]
mod tests;
mod watch_source;

use std::cell::{Cell, RefCell};
use std::collections::{BTreeMap, BTreeSet};
use std::rc::Rc;
use std::time::Duration;

use futures::future::LocalBoxFuture;
use shardscope_core::guard::{Greeter, HistoryOwner};
use shardscope_core::message::Message;
use shardscope_core::network::{CallId, Envelope, Payload, RequestHandler, Wire};
use shardscope_core::traffic::Endpoint;
use tokio::net::TcpListener;
use tokio::sync::{Semaphore, mpsc, oneshot};
use tokio::task::{AbortHandle, spawn_local};
use tracing::{debug, error, info, warn};

use crate::addresses::{Addresses, HostPort};
use crate::blocking::run_blocking;
use crate::frame::Frame;
use crate::frame::admin::{AdminError, AdminRequest, AdminResponse};
use crate::frame::identity::Identity;
use crate::frame::inspection::Inspection;
pub use crate::frame::watch::SentTotals;
use crate::secret::Secret;
pub(crate) use admission::Admission;
use cipher::Side;
pub use connection::CloseReason;
pub(crate) use connection::{Connection, WRITE_TIMEOUT};
use history_check::{Clearance, HistoryCheck};
pub(crate) use outbox::Outbox;
use permissions::is_client;
pub(crate) use watch_source::{WatchSource, expect_heartbeat};

/// The pause before the first attempt to reconnect. It doubles with each attempt.
const RECONNECT_DELAY_MIN: Duration = Duration::from_millis(20);

/// Shorter than an election timeout, so that a restarted node can vote soon.
const RECONNECT_DELAY_MAX: Duration = Duration::from_millis(500);

/// Maximum number of incoming connections. Each needs a file descriptor, and a process has 1,024 by default.
const CONNECTIONS_MAX: usize = 800;

/// Messages whose estimated size exceeds this are encoded on another thread and sent in parts. In practice, these are
/// snapshots. An append must be shorter: if a heartbeat overtook it, its leader would take it for lost.
const LONG_MESSAGE_BYTES: u64 = 64 << 10;

/// Maximum number of refusals that are logged as warnings.
const REFUSALS_MAX: usize = 256;

/// Connects a process to the others. Cheap to clone.
#[derive(Clone)]
pub struct TcpWire(Rc<WireState>);

struct WireState {
    own: Endpoint,
    /// Receives incoming messages.
    port: RequestHandler<Message>,
    links: RefCell<BTreeMap<Endpoint, Link>>,
    sent: RefCell<SentTotals>,
    /// For fault tests: messages to these endpoints are dropped.
    cut_off: RefCell<BTreeSet<Endpoint>>,
    observer: RefCell<MessageObserver>,
    admission: RefCell<Rc<Admission>>,
    history_check: HistoryCheck,
    abandon: RefCell<Option<AbandonCall>>,
}

/// Ends a call whose reply cannot arrive.
type AbandonCall = Rc<dyn Fn(CallId)>;

/// Sees each message that the process sends or receives. It must not send any.
type MessageObserver = Box<dyn Fn(&Envelope<Message>)>;

/// Serves the connection of a backup, for a node of this cluster.
pub(crate) type BackupService =
    Rc<dyn Fn(Connection, Identity) -> LocalBoxFuture<'static, CloseReason>>;

/// A request that placement has received and not answered yet.
pub(crate) struct AdminCall {
    pub(crate) request: AdminRequest,
    /// Sends the answer to the client.
    pub(crate) reply: oneshot::Sender<Result<AdminResponse, AdminError>>,
}

/// What a process offers on incoming connections, besides exchanging messages.
#[derive(Clone)]
pub(crate) struct Services {
    /// Streams the state of the process.
    pub(crate) watch: WatchSource,
    /// Describes the process to the command `status`.
    pub(crate) inspect: Rc<dyn Fn() -> Inspection>,
    /// Whether the process accepts the connections of clients.
    pub(crate) serves_clients: Rc<dyn Fn() -> bool>,
    /// Receives administrative requests; `Some` only in placement's process.
    pub(crate) admin: Option<mpsc::Sender<AdminCall>>,
    /// Serves a backup; `Some` only in a node's process.
    pub(crate) backup: Option<BackupService>,
    /// `Some` if clients may cut the links of this process, and slow its disk.
    pub(crate) breakable: Option<Rc<Cell<Duration>>>,
}

/// The link to another process.
#[derive(Clone, Default)]
struct Link {
    outbox: Rc<Outbox>,
    calls: Rc<client_calls::ClientCalls>,
    /// The task that owns the connection. If the other process reconnects, a new task replaces it.
    task: Rc<RefCell<Option<AbortHandle>>>,
    is_connected: Rc<Cell<bool>>,
}

impl TcpWire {
    /// Creates a wire without connections. It passes incoming messages to `port`.
    #[must_use]
    pub fn new(own: Endpoint, port: RequestHandler<Message>) -> Self {
        Self(Rc::new(WireState {
            own,
            port,
            links: RefCell::default(),
            sent: RefCell::default(),
            cut_off: RefCell::default(),
            admission: RefCell::default(),
            history_check: HistoryCheck::default(),
            abandon: RefCell::default(),
            observer: RefCell::new(Box::new(|_| ())),
        }))
    }

    pub(crate) fn set_observer(&self, observer: MessageObserver) {
        *self.0.observer.borrow_mut() = observer;
    }

    pub(crate) fn set_abandon(&self, abandon: AbandonCall) {
        self.0.abandon.replace(Some(abandon));
    }

    fn abandon_calls(&self, link: &Link) {
        if let Some(abandon) = &*self.0.abandon.borrow() {
            link.calls.disconnect().into_iter().for_each(|call| abandon(call));
        }
    }

    pub(crate) fn set_admission(&self, admission: Admission) {
        self.0.admission.replace(Rc::new(admission));
    }

    pub(crate) fn set_history_owner(&self, owner: impl HistoryOwner + 'static) {
        self.0.history_check.greeter.replace(Some(Greeter::new(owner)));
    }

    pub(crate) fn admission(&self) -> Rc<Admission> {
        self.0.admission.borrow().clone()
    }

    /// The messages and bytes sent so far.
    #[must_use]
    pub fn sent(&self) -> SentTotals {
        self.0.sent.borrow().clone()
    }

    /// Creates a link to every process, and maintains the connections that this process initiates. The other links
    /// queue messages until their peer connects.
    pub fn connect(&self, addresses: &Addresses) {
        for (peer, address) in addresses.all().filter(|(peer, _)| *peer != self.0.own) {
            let link = Link::default();
            self.0.links.borrow_mut().insert(peer, link.clone());
            if connects_to(self.0.own, peer) {
                let (address, secret) = (address.clone(), addresses.secret.clone());
                let task = self.clone().stay_connected(peer, address, secret, link.clone());
                link.task.replace(Some(spawn_local(task).abort_handle()));
            }
        }
    }

    /// Closes all connections and discards queued messages.
    pub fn shutdown(&self) {
        for link in self.0.links.take().into_values() {
            if let Some(task) = link.task.take() {
                task.abort();
            }
        }
    }

    async fn stay_connected(self, peer: Endpoint, address: HostPort, secret: Secret, link: Link) {
        let mut delay = RECONNECT_DELAY_MIN;
        // An unreachable peer is logged once, and once more if it is refused; later attempts appear only in debug logs.
        let mut logged = None;
        loop {
            let opened = self.open(peer, &address, &secret).await;
            self.admission().note_attempt(peer);
            match opened {
                Ok(connection) => {
                    let reason = self.exchange(connection, peer, &link, &mut delay).await;
                    info!("the connection to {peer} at {address} ended: {reason}");
                    logged = None;
                }
                Err(reason) if logged >= Some(reason.is_permanent()) => {
                    debug!("cannot reach {peer} at {address}: {reason}");
                }
                Err(reason) if reason.is_permanent() => {
                    error!("cannot connect to {peer} at {address}: {reason}");
                    logged = Some(true);
                }
                Err(reason) => {
                    warn!("cannot reach {peer} at {address}, retrying: {reason}");
                    logged = Some(false);
                }
            }
            self.abandon_calls(&link);
            tokio::time::sleep(delay).await;
            delay = (delay * 2).min(RECONNECT_DELAY_MAX);
        }
    }

    async fn open(
        &self,
        peer: Endpoint,
        address: &HostPort,
        secret: &Secret,
    ) -> Result<(Connection, Clearance), CloseReason> {
        let mut connection = Connection::connect(address, secret).await?;
        connection.send(&Frame::Hello { from: self.0.own, to: peer }).await?;
        self.admit(connection, peer).await
    }

    async fn admit(
        &self,
        mut connection: Connection,
        peer: Endpoint,
    ) -> Result<(Connection, Clearance), CloseReason> {
        let admission = self.admission();
        let claimed = connection.exchange_identities(admission.identity()).await?;
        admission.admit(self.0.own, peer, claimed).await?;
        let is_connected =
            |other| self.0.links.borrow().get(&other).is_some_and(|link| link.is_connected.get());
        let clearance =
            self.0.history_check.run(&mut connection, (self.0.own, peer), is_connected).await?;
        Ok((connection, clearance))
    }

    /// Exchanges messages with `peer` until the connection ends. The first frame that arrives resets the reconnect
    /// delay.
    async fn exchange(
        &self,
        (connection, clearance): (Connection, Clearance),
        peer: Endpoint,
        link: &Link,
        delay: &mut Duration,
    ) -> CloseReason {
        link.is_connected.set(true);
        link.calls.connect();
        let on_frame = |frame| {
            *delay = RECONNECT_DELAY_MIN;
            self.receive(peer, link, frame)
        };
        let reason = tokio::select! {
            biased;
            reason = clearance.expired() => reason,
            reason = connection.run(&link.outbox, !is_client(peer), on_frame) => reason,
        };
        link.is_connected.set(false);
        self.abandon_calls(link);
        reason
    }

    /// Handles a frame from `peer`. One process can run many clients, which share its connection.
    fn receive(&self, peer: Endpoint, link: &Link, frame: Frame) -> Result<(), CloseReason> {
        let runs =
            |process, endpoint| process == endpoint || (is_client(process) && is_client(endpoint));
        match frame {
            Frame::Heartbeat => Ok(()),
            Frame::Message(envelope)
                if runs(peer, envelope.from) && runs(self.0.own, envelope.to) =>
            {
                permissions::check(peer, &envelope.payload)?;
                if envelope.from != peer {
                    self.0.links.borrow_mut().insert(envelope.from, link.clone());
                }
                self.0.observer.borrow()(&envelope);
                (self.0.port)(envelope);
                Ok(())
            }
            Frame::AdminRequest(_) => Err(CloseReason::Forbidden {
                sender: peer,
                what: "an administrative request",
                allowed: "commands such as `status` and `move`",
            }),
            _ => Err(CloseReason::UnexpectedFrame),
        }
    }

    /// Accepts connections forever.
    pub(crate) async fn listen(self, listener: TcpListener, secret: Secret, services: Services) {
        let free = Rc::new(Semaphore::new(CONNECTIONS_MAX));
        let refusals = Rc::new(RefCell::new(BTreeSet::new()));
        loop {
            let semaphore = Rc::clone(&free);
            let (stream, address) = match (semaphore.acquire().await, listener.accept().await) {
                (Ok(permit), Ok((stream, address))) => {
                    // The task returns it when the connection ends.
                    permit.forget();
                    (stream, address.ip())
                }
                (_, Err(error)) => {
                    warn!("cannot accept a connection: {error}");
                    tokio::time::sleep(RECONNECT_DELAY_MAX).await;
                    continue;
                }
                // The semaphore is never closed.
                (Err(_), _) => return,
            };
            let (wire, free) = (self.clone(), Rc::clone(&free));
            let (secret, services, refusals) =
                (secret.clone(), services.clone(), Rc::clone(&refusals));
            spawn_local(async move {
                let reason = match Connection::authenticate(stream, &secret, Side::Responder).await
                {
                    Ok(connection) => wire.serve(connection, services).await,
                    Err(reason) => reason,
                };
                // A refused process tries again several times a second. Only the first time is worth a warning.
                let is_new = |refusals: &mut BTreeSet<_>| {
                    refusals.len() < REFUSALS_MAX && refusals.insert((address, reason.to_string()))
                };
                if reason.is_refusal() && is_new(&mut refusals.borrow_mut()) {
                    warn!("refused a connection from {address}: {reason}");
                } else {
                    debug!("an incoming connection from {address} ended: {reason}");
                }
                free.add_permits(1);
            });
        }
    }

    /// Serves an incoming connection. Its first frame says what it is for.
    async fn serve(&self, mut connection: Connection, services: Services) -> CloseReason {
        let Services { watch, inspect, serves_clients, admin, backup, breakable } = services;
        match (connection.receive().await, admin) {
            (Err(reason), _) => reason,
            (Ok(Frame::Hello { from, .. }), _) if is_client(from) && !serves_clients() => {
                CloseReason::Answered
            }
            // Placement's orders count only on a connection that this process has opened to placement's address.
            (Ok(Frame::Hello { from, to }), _) if to == self.0.own && connects_to(from, to) => {
                match self.admit(connection, from).await {
                    Ok(connection) => self.accept_peer(connection, from).await,
                    Err(reason) => reason,
                }
            }
            (Ok(Frame::Hello { from, to }), _) if to == self.0.own => CloseReason::Forbidden {
                sender: from,
                what: "messages over a connection that it opened itself",
                allowed: "clients and nodes with a smaller number",
            },
            (Ok(Frame::Hello { from, to }), _) => {
                warn!(
                    "{from} expected {to} at this address, but this is {}: check the addresses",
                    self.0.own
                );
                CloseReason::UnexpectedFrame
            }
            (Ok(Frame::Watch(cursor)), _) => watch.serve(connection, cursor, &|| self.sent()).await,
            (Ok(Frame::Inspect), _) => {
                let identity = self.admission().identity();
                let inspection = Box::new(Inspection { identity, ..inspect() });
                connection.reply(&Frame::Inspection(self.0.own, inspection)).await
            }
            (Ok(Frame::Backup), _) if let Some(serve) = backup => {
                serve(connection, self.admission().identity()).await
            }
            (Ok(Frame::CutLinks(cut_off)), _) if breakable.is_some() => {
                self.0.cut_off.replace(cut_off);
                connection.reply(&Frame::Heartbeat).await
            }
            (Ok(Frame::SlowDisk(by)), _) if let Some(delay) = breakable => {
                delay.set(by);
                connection.reply(&Frame::Heartbeat).await
            }
            (Ok(Frame::AdminRequest(request)), Some(placement)) => {
                connection.answer(request, &placement).await
            }
            (Ok(_), _) => CloseReason::UnexpectedFrame,
        }
    }

    /// Exchanges messages with `peer` over this connection, which replaces an older one.
    async fn accept_peer(
        &self,
        connection: (Connection, Clearance),
        peer: Endpoint,
    ) -> CloseReason {
        if is_client(peer) {
            self.0.links.borrow_mut().entry(peer).or_default();
        }
        let Some(link) = self.0.links.borrow().get(&peer).cloned() else {
            warn!("{peer} has connected, but it is not in this process's --peers");
            return CloseReason::UnexpectedFrame;
        };
        let (wire, peer_link) = (self.clone(), link.clone());
        let task = spawn_local(async move {
            let mut delay = RECONNECT_DELAY_MIN;
            wire.exchange(connection, peer, &peer_link, &mut delay).await
        });
        if let Some(previous) = link.task.replace(Some(task.abort_handle())) {
            previous.abort();
        }
        let Ok(reason) = task.await else { return CloseReason::Replaced };
        if is_client(peer) {
            // A client process does not reconnect under the same id, so all links of that process can go.
            self.0.links.borrow_mut().retain(|_, other| !Rc::ptr_eq(&other.task, &link.task));
        }
        reason
    }

    /// Passes a message of this process to itself, in a task of its own: the sender may still hold borrows that the
    /// receiver needs.
    fn deliver(&self, envelope: Envelope<Message>) {
        let wire = self.clone();
        spawn_local(async move { (wire.0.port)(envelope) });
    }
}

/// Whether `from` opens the connection between these two processes.
fn connects_to(from: Endpoint, to: Endpoint) -> bool {
    is_client(from) || from < to
}

/// Tells the process at `address` to drop its messages to exactly the endpoints in `cut_off`. The process must run with
/// `--breakable`.
///
/// # Errors
/// If it does not answer or refuses.
pub async fn cut_links(
    address: &HostPort,
    secret: &Secret,
    cut_off: BTreeSet<Endpoint>,
) -> Result<(), CloseReason> {
    inject_fault(address, secret, &Frame::CutLinks(cut_off)).await
}

/// Tells the process at `address` to wait for `by` before each flush of its disk. The process must run with
/// `--breakable`.
///
/// # Errors
/// If it does not answer or refuses.
pub async fn slow_disk(
    address: &HostPort,
    secret: &Secret,
    by: Duration,
) -> Result<(), CloseReason> {
    inject_fault(address, secret, &Frame::SlowDisk(by)).await
}

async fn inject_fault(
    address: &HostPort,
    secret: &Secret,
    fault: &Frame,
) -> Result<(), CloseReason> {
    let mut connection = Connection::connect(address, secret).await?;
    connection.send(fault).await?;
    match connection.receive().await? {
        Frame::Heartbeat => Ok(()),
        _ => Err(CloseReason::UnexpectedFrame),
    }
}

impl Wire<Message> for TcpWire {
    fn carry(&self, envelope: Envelope<Message>) {
        let to = envelope.to;
        if to == self.0.own {
            return self.deliver(envelope);
        }
        self.0.observer.borrow()(&envelope);
        if self.0.cut_off.borrow().contains(&to) {
            return debug!("dropped a message: the link to {to} is cut");
        }
        let Some(link) = self.0.links.borrow().get(&to).cloned() else {
            return debug!("dropped a message: there is no link to {to}");
        };
        if let Some(call) = link.calls.note(&envelope)
            && let Some(abandon) = self.0.abandon.borrow().clone()
        {
            return drop(spawn_local(async move { abandon(call) }));
        }
        let (wire, kind) = (self.clone(), envelope.payload.kind());
        let count = move |bytes: usize| {
            let mut sent = wire.0.sent.borrow_mut();
            let (messages, total) = sent.entry(kind).or_default();
            (*messages, *total) = (*messages + 1, *total + bytes as u64);
        };
        let is_long = envelope.payload.bytes() > LONG_MESSAGE_BYTES;
        let frame = Frame::Message(envelope);
        if is_long {
            spawn_local(async move {
                let measure = move || (frame.encoded_length(), frame);
                match run_blocking(measure).await {
                    (Ok(bytes), frame) => {
                        count(bytes);
                        link.outbox.push_long(frame, bytes);
                    }
                    (Err(error), _) => warn!("dropped a message to {to}: {error}"),
                }
            });
            return;
        }
        match frame.to_bytes() {
            Ok(frame) => {
                count(frame.len());
                link.outbox.push(frame);
            }
            Err(error) => warn!("dropped a message to {to}: {error}"),
        }
    }
}
