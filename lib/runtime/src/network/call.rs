//! Requests that wait for a reply. Each has a timeout, so a lost reply cannot block the caller.

use std::time::Duration;

use futures::channel::oneshot;
use futures::future::{Either, select};

use super::{CallId, Envelope, Network, Payload};
use crate::id::ShardId;
use crate::runtime::Runtime;
use crate::traffic::Endpoint;

/// Why a call returned no reply.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum CallError {
    /// No reply arrived in time. The receiver may have handled the request.
    TimedOut,
}

impl<P: Payload> Network<P> {
    /// Sends a request to `to` and waits at most `ttl` for the reply.
    #[doc(hidden)]
    pub async fn call(
        &self,
        from: Endpoint,
        to: Endpoint,
        shard: Option<ShardId>,
        payload: P,
        ttl: Duration,
    ) -> Result<P, CallError> {
        let (tx, rx) = oneshot::channel();
        let call = CallId(self.0.next_call.replace(self.0.next_call.get() + 1));
        self.0.dispatcher.calls.borrow_mut().insert(call, tx);
        let _pending = PendingCall { network: self, call };
        self.send(Envelope { call: Some(call), ..Envelope::new(from, to, shard, payload) });
        let deadline = Runtime::current().sleep(ttl);
        match select(rx, std::pin::pin!(deadline)).await {
            Either::Left((Ok(answer), _)) => Ok(answer),
            Either::Left((Err(_), _)) | Either::Right(_) => Err(CallError::TimedOut),
        }
    }
}

/// Unregisters the call when its future ends or is dropped.
struct PendingCall<'a, P: Payload> {
    network: &'a Network<P>,
    call: CallId,
}

impl<P: Payload> Drop for PendingCall<'_, P> {
    fn drop(&mut self) {
        let waiting = self.network.0.dispatcher.calls.borrow_mut().remove(&self.call);
        drop(waiting);
    }
}
