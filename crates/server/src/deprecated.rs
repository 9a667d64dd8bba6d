//! Deprecated names, kept so that existing code still compiles.
//!
//! Each module here holds the old names of one public module, which re-exports them.
#![allow(missing_docs, reason = "the notes name the documented items")]
#![allow(deprecated, reason = "deprecated items use each other")]

use std::io;
use std::path::PathBuf;
use std::process::ExitStatus;

use shardscope_core::disk::Disk;
use shardscope_core::runtime::Owner;
use shardscope_core::traffic::Endpoint;

use crate::admin::AdminRequest;
use crate::frame::Frame;
use crate::host::RuntimeHandle;
use crate::node::NodeConfig;
use crate::processes::Processes;
use crate::store::{DiskFailure, Store, StoreError, Stored};
use crate::wire::CloseReason;

#[allow(non_upper_case_globals, reason = "they stand for variants")]
impl AdminRequest {
    #[deprecated(note = "renamed to `AllocateSession`")]
    pub const Session: Self = Self::AllocateSession;
}

#[allow(non_upper_case_globals, reason = "they stand for variants")]
impl Frame {
    #[deprecated(note = "renamed to `Heartbeat`")]
    pub const Alive: Self = Self::Heartbeat;
}

#[allow(non_upper_case_globals, reason = "they stand for variants")]
impl CloseReason {
    #[deprecated(note = "renamed to `ClosedByPeer`")]
    pub const Closed: Self = Self::ClosedByPeer;
    #[deprecated(note = "renamed to `TimedOut`")]
    pub const Silent: Self = Self::TimedOut;
    #[deprecated(note = "renamed to `UnexpectedFrame`")]
    pub const OutOfPlace: Self = Self::UnexpectedFrame;
    #[deprecated(note = "renamed to `WrongSecret`")]
    pub const Stranger: Self = Self::WrongSecret;
}

impl RuntimeHandle {
    #[deprecated(note = "renamed to `run_as`")]
    pub fn bring(&self, owner: Owner, work: impl FnOnce()) {
        self.run_as(owner, work);
    }
}

impl Processes {
    #[deprecated(note = "renamed to `set_node_config`")]
    pub fn behave(&mut self, config: NodeConfig) {
        self.set_node_config(config);
    }
    #[deprecated(note = "renamed to `resume`")]
    pub fn thaw(&self, process: Endpoint) -> io::Result<()> {
        self.resume(process)
    }
    #[deprecated(note = "renamed to `pid`")]
    pub fn id(&self, process: Endpoint) -> Option<u32> {
        self.pid(process)
    }
    #[deprecated(note = "renamed to `take_exited`")]
    pub fn ended(&mut self) -> Vec<(Endpoint, ExitStatus)> {
        self.take_exited()
    }
    #[deprecated(note = "renamed to `data_folder`")]
    pub fn data(&self, process: Endpoint) -> PathBuf {
        self.data_folder(process)
    }
    #[deprecated(note = "renamed to `log_file`")]
    pub fn log(&self, process: Endpoint) -> PathBuf {
        self.log_file(process)
    }
}

impl Store {
    #[deprecated(note = "renamed to `open_disk`")]
    pub fn disk<K: Stored + Ord + Copy, V: Stored>(
        &self,
        handle: RuntimeHandle,
        owner: Owner,
    ) -> Result<(Disk<K, V>, DiskFailure), StoreError> {
        self.open_disk(handle, owner)
    }
}

impl DiskFailure {
    #[deprecated(note = "renamed to `wait`")]
    pub async fn why(&self) -> StoreError {
        self.wait().await
    }
}

pub(crate) mod root {
    #[deprecated(note = "renamed to `admin`")]
    pub mod wish {
        use crate::addresses::Addresses;
        use crate::admin;

        #[deprecated(
            note = "renamed to `RequestError`, which calls the variant `Refused` `Rejected`"
        )]
        pub type AskError = admin::RequestError;
        #[deprecated(note = "renamed to `PendingRequest`")]
        pub type Asked = crate::wire::PendingRequest;
        #[deprecated(note = "renamed to `AdminResponse`")]
        pub type Granted = admin::AdminResponse;
        #[deprecated(note = "renamed to `AdminError`")]
        pub type Refused = admin::AdminError;
        #[deprecated(note = "renamed to `ClusterStatus`")]
        pub type Status = admin::ClusterStatus;
        #[deprecated(note = "renamed to `AdminRequest`")]
        pub type Wish = admin::AdminRequest;
        #[deprecated(note = "renamed to `request`")]
        pub async fn ask(addresses: &Addresses, request: Wish) -> Result<Granted, AskError> {
            admin::request(addresses, request).await
        }
        #[deprecated(note = "renamed to `request_with_retry`")]
        pub async fn ask_patiently(
            addresses: &Addresses,
            request: Wish,
        ) -> Result<Granted, AskError> {
            admin::request_with_retry(addresses, request).await
        }
    }
}

pub(crate) mod addresses {
    #[deprecated(note = "renamed to `HostPort`")]
    pub type Address = crate::addresses::HostPort;
    #[deprecated(note = "renamed to `InvalidHostPort`")]
    pub type NoAddress = crate::addresses::InvalidHostPort;
}

pub(crate) mod admin {
    #[deprecated(note = "moved to `wire::PendingRequest`")]
    pub type PendingRequest = crate::wire::PendingRequest;
}

pub(crate) mod client {
    use shardscope_core::client::{Client, LoadOptions};
    use shardscope_core::id::ClientId;
    use shardscope_core::key::Key;
    use shardscope_core::operation::{Answer, Operation};

    use crate::addresses::Addresses;
    use crate::admin::RequestError;
    use crate::client;
    use crate::host::Host;

    #[deprecated(note = "renamed to `ConnectedClient`")]
    pub type Connected = client::ConnectedClient;
    #[deprecated(note = "renamed to `OperationError`")]
    pub type OperateError = client::OperationError;
    #[deprecated(note = "replaced by `last_serial`")]
    pub const SERIALS_EACH: u64 = client::SERIALS_PER_SESSION;
    #[deprecated(note = "renamed to `add_client`")]
    pub fn another(host: &Host, session: u64, load: LoadOptions) -> Client {
        client::add_client(host, session, load)
    }
    #[deprecated(note = "renamed to `client_id`")]
    pub fn id_of(session: u64) -> ClientId {
        client::client_id(session)
    }
    #[deprecated(note = "renamed to `manual_load`")]
    pub fn load(nodes: u16) -> LoadOptions {
        client::manual_load(nodes)
    }
    #[deprecated(note = "renamed to `execute`")]
    pub async fn operate(
        addresses: &Addresses,
        key: Key,
        operation: Operation,
        on_pair: impl FnMut(Key, u64),
    ) -> Result<Answer, OperateError> {
        client::execute(addresses, key, operation, on_pair).await
    }
    #[deprecated(note = "renamed to `allocate_session`")]
    pub async fn session(addresses: &Addresses) -> Result<u64, RequestError> {
        client::allocate_session(addresses).await
    }
}

pub(crate) mod cluster {
    #[deprecated(note = "renamed to `stop_signal`")]
    pub async fn interrupted() -> std::io::Result<()> {
        crate::cluster::stop_signal().await
    }
}

pub(crate) mod frame {
    #[deprecated(note = "renamed to `HANDSHAKE_FRAME_BYTES_MAX`")]
    pub const STRANGERS_BYTES_MAX: usize = crate::frame::HANDSHAKE_FRAME_BYTES_MAX;
}

pub(crate) mod host {
    #[deprecated(note = "renamed to `RuntimeHandle`")]
    pub type Door = crate::host::RuntimeHandle;
}

pub(crate) mod node {
    #[deprecated(note = "renamed to `NodeConfig`")]
    pub type Habits = crate::node::NodeConfig;
    #[deprecated(note = "renamed to `ProcessConfig`")]
    pub type Home = crate::node::ProcessConfig;
    #[deprecated(note = "renamed to `MESSAGE_DELAY_MAX`")]
    pub const LONGEST_WAY: std::time::Duration = crate::node::MESSAGE_DELAY_MAX;
}

pub(crate) mod store {
    #[deprecated(note = "renamed to `DiskFailure`")]
    pub type Failed = crate::store::DiskFailure;
}

pub(crate) mod watch {
    #[deprecated(note = "renamed to `WatchCursor`")]
    pub type Known = crate::watch::WatchCursor;
    #[deprecated(note = "renamed to `WatchUpdate`")]
    pub type News = crate::watch::WatchUpdate;
    #[deprecated(note = "renamed to `ProcessStatus`")]
    pub type Standing = crate::watch::ProcessStatus;
}

pub(crate) mod wire {
    use std::collections::BTreeSet;

    use shardscope_core::traffic::Endpoint;

    use crate::addresses::HostPort;
    use crate::admin::{AdminError, AdminRequest, AdminResponse};
    use crate::secret::Secret;

    #[deprecated(note = "no public function takes or returns it")]
    pub struct PendingRequest {
        pub request: AdminRequest,
        pub reply: tokio::sync::oneshot::Sender<Result<AdminResponse, AdminError>>,
    }
    #[deprecated(note = "renamed to `CloseReason`")]
    pub type Ended = crate::wire::CloseReason;
    #[deprecated(note = "renamed to `SentTotals`")]
    pub type Sent = crate::wire::SentTotals;
    #[deprecated(note = "renamed to `cut_links`")]
    pub async fn cut(
        address: &HostPort,
        secret: &Secret,
        cut_off: BTreeSet<Endpoint>,
    ) -> Result<(), Ended> {
        crate::wire::cut_links(address, secret, cut_off).await
    }
}
