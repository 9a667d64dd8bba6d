//! The simulated links, for an application's own network layer and client.

use std::cell::Cell;
use std::fmt;
use std::future::Future;
use std::rc::Rc;
use std::time::Duration;

use futures::future::LocalBoxFuture;
use shardscope_runtime::runtime::{OnThread, on_thread};
use shardscope_runtime::traffic::MessageKind;

/// Carries the requests of a node or a client to nodes, in place of sockets. Cheap to clone.
///
/// See [`Simulation::network`](crate::Simulation::network).
#[derive(Clone)]
pub struct Links {
    carry: OnThread<Rc<Carry>>,
    /// `None` while OpenRaft does not call the network layer.
    purpose: OnThread<Rc<Cell<Option<Purpose>>>>,
}

/// What OpenRaft sends right now, and to which node.
#[derive(Clone, Copy)]
pub(crate) struct Purpose {
    pub(crate) kind: MessageKind,
    pub(crate) to: u16,
}

type Carry = dyn Fn(Request) -> LocalBoxFuture<'static, Result<Vec<u8>, RequestError>>;

/// A request to the node with this address.
pub(crate) struct Request {
    pub(crate) address: String,
    pub(crate) path: String,
    pub(crate) body: Vec<u8>,
    pub(crate) timeout: Duration,
    pub(crate) purpose: Option<Purpose>,
}

/// Why a request got no answer.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
pub enum RequestError {
    /// No node runs at this address. So none has got the request.
    #[error("no node listens at {0:?}")]
    Refused(String),
    /// No answer came in time. A node may have carried out the request.
    #[error("no answer within {0:?}")]
    TimedOut(Duration),
}

impl Links {
    pub(crate) fn new(
        carry: impl Fn(Request) -> LocalBoxFuture<'static, Result<Vec<u8>, RequestError>> + 'static,
    ) -> Self {
        Self { carry: OnThread::new(Rc::new(carry)), purpose: OnThread::new(Rc::default()) }
    }

    /// Runs a part of the network layer for this purpose.
    pub(crate) fn during<T>(&self, purpose: Purpose, run: impl FnOnce() -> T) -> T {
        let before = self.purpose.replace(Some(purpose));
        let result = run();
        self.purpose.set(before);
        result
    }

    /// Sends a request to the node with this address, and waits for its answer at most until `timeout`.
    ///
    /// # Errors
    /// If no answer comes. Only after [`RequestError::Refused`] is it sure that the request had no effect.
    pub fn request(
        &self,
        address: &str,
        path: &str,
        body: Vec<u8>,
        timeout: Duration,
    ) -> impl Future<Output = Result<Vec<u8>, RequestError>> + use<> {
        let (address, path) = (address.to_owned(), path.to_owned());
        on_thread((self.carry)(Request {
            address,
            path,
            body,
            timeout,
            purpose: self.purpose.get(),
        }))
    }
}

impl fmt::Debug for Links {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("Links")
    }
}
