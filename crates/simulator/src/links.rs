//! The simulated links, for an application's own network layer and client.

use std::cell::Cell;
use std::fmt;
use std::future::Future;
use std::rc::Rc;
use std::time::Duration;

use futures::future::LocalBoxFuture;
use shardscope_runtime::traffic::MessageKind;

use crate::system::{InRun, in_run};

/// Carries requests from a node or a client to the simulated nodes, in place of sockets. It is cheap to clone.
///
/// Like an HTTP request, each has an address, a path and a body.
/// [`Simulation::network`](crate::Simulation::network) passes them to your network layer.
#[derive(Clone)]
pub struct Links {
    carry: InRun<Rc<Carry>>,
}

thread_local! {
    /// `None` unless OpenRaft is calling the network layer.
    static PURPOSE: Cell<Option<Purpose>> = const { Cell::new(None) };
}

/// The kind of message that OpenRaft is sending, and its target node.
#[derive(Clone, Copy)]
pub(crate) struct Purpose {
    pub(crate) kind: MessageKind,
    pub(crate) to: u16,
}

impl Purpose {
    /// Calls `run`, and attributes the requests that it sends to this purpose.
    pub(crate) fn during<T>(self, run: impl FnOnce() -> T) -> T {
        struct Restore(Option<Purpose>);
        impl Drop for Restore {
            fn drop(&mut self) {
                PURPOSE.set(self.0);
            }
        }
        let _restore = Restore(PURPOSE.replace(Some(self)));
        run()
    }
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

/// Why a request got no response.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
pub enum RequestError {
    /// No node is running at this address, so the request had no effect.
    #[error("no node listens at {0:?}")]
    Refused(String),
    /// No response arrived in time. The request may still have taken effect.
    #[error("no answer within {0:?}")]
    TimedOut(Duration),
}

impl Links {
    pub(crate) fn new(
        carry: impl Fn(Request) -> LocalBoxFuture<'static, Result<Vec<u8>, RequestError>> + 'static,
    ) -> Self {
        Self { carry: InRun::new(Rc::new(carry)) }
    }

    /// Sends a request to the node with this address, and waits up to `timeout` for the body of its response.
    ///
    /// # Errors
    /// If no response arrives. Only [`RequestError::Refused`] guarantees that the request had no effect.
    pub fn request(
        &self,
        address: &str,
        path: &str,
        body: Vec<u8>,
        timeout: Duration,
    ) -> impl Future<Output = Result<Vec<u8>, RequestError>> + use<> {
        let (address, path) = (address.to_owned(), path.to_owned());
        in_run((self.carry)(Request { address, path, body, timeout, purpose: PURPOSE.get() }))
    }
}

impl fmt::Debug for Links {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("Links")
    }
}
