//! Requests and replies between nodes, clients and placement.
//!
//! A host implements [`Wire`] to carry the messages, for example over sockets, and passes each message that arrives to
//! a [`Dispatcher`]. A [`Network`] combines the two. Peers are [`Endpoint`]s, and a message is any [`Payload`].

mod call;
mod message;

use std::cell::{Cell, RefCell};
use std::collections::BTreeMap;
use std::rc::Rc;

pub use message::{CallId, Envelope, HEADER_BYTES, Payload};

use futures::channel::oneshot;
use litemap::LiteMap;

use crate::event::DropReason;
use crate::id::ShardId;
use crate::runtime::Time;
use crate::traffic::Endpoint;

/// Handles the requests to one endpoint.
pub type RequestHandler<P> = Rc<dyn Fn(Envelope<P>)>;

/// Carries messages between endpoints. It may delay, lose or duplicate them.
pub trait Wire<P> {
    /// Sends a message. On arrival, it goes to the receiver's [`Dispatcher`].
    fn carry(&self, envelope: Envelope<P>);
}

/// A handle on the network; cheap to clone.
pub struct Network<P>(Rc<Inner<P>>);

impl<P> Clone for Network<P> {
    fn clone(&self) -> Self {
        Self(Rc::clone(&self.0))
    }
}

struct Inner<P> {
    wire: Rc<dyn Wire<P>>,
    dispatcher: Rc<Dispatcher<P>>,
    next_call: Cell<u64>,
}

/// Passes each message that arrives to a request handler or to a waiting call.
pub struct Dispatcher<P> {
    handlers: RefCell<LiteMap<Endpoint, RequestHandler<P>>>,
    calls: RefCell<BTreeMap<CallId, oneshot::Sender<P>>>,
    /// Number of messages received from other processes.
    remote_count: Cell<u64>,
    #[cfg(feature = "plants")]
    mixes_up_replies: Cell<bool>,
}

impl<P> Default for Dispatcher<P> {
    fn default() -> Self {
        Self {
            handlers: RefCell::default(),
            calls: RefCell::default(),
            remote_count: Cell::new(0),
            #[cfg(feature = "plants")]
            mixes_up_replies: Cell::new(false),
        }
    }
}

/// The receiver of a message that has arrived.
pub enum Recipient<P> {
    /// The handler of requests to the endpoint.
    RequestHandler(RequestHandler<P>),
    /// The call that waits for this reply.
    Caller(oneshot::Sender<P>),
}

impl<P> Recipient<P> {
    /// Passes the message on.
    pub fn deliver(self, envelope: Envelope<P>) {
        match self {
            Self::RequestHandler(handler) => handler(envelope),
            Self::Caller(waiting) => drop(waiting.send(envelope.payload)),
        }
    }
}

impl<P> Dispatcher<P> {
    /// Finds the receiver of a message, or the reason to drop it. If the message is a reply, this unregisters its call.
    pub fn recipient(&self, envelope: &Envelope<P>) -> Result<Recipient<P>, DropReason> {
        let Some(call) = envelope.in_reply_to else {
            let handler = self.handlers.borrow().get(&envelope.to).cloned();
            return handler.map(Recipient::RequestHandler).ok_or(DropReason::NobodyThere);
        };
        let mut calls = self.calls.borrow_mut();
        #[cfg(feature = "plants")]
        let call = if self.mixes_up_replies.get() && envelope.id.is_multiple_of(32) {
            calls.keys().copied().find(|other| *other != call).unwrap_or(call)
        } else {
            call
        };
        calls.remove(&call).map(Recipient::Caller).ok_or(DropReason::TooLate)
    }

    /// Lets a call time out now, because its reply can no longer arrive.
    #[doc(hidden)]
    pub fn abandon(&self, call: CallId) {
        let waiting = self.calls.borrow_mut().remove(&call);
        drop(waiting);
    }

    /// Plants a bug: some replies go to a call that waits for another one.
    #[cfg(feature = "plants")]
    #[doc(hidden)]
    pub fn mix_up_replies(&self) {
        self.mixes_up_replies.set(true);
    }

    /// Receives a message from another process. The message gets a new id and new times, because those of other
    /// processes mean nothing here, and a restarted sender would reuse its ids.
    pub fn deliver_remote(&self, now: Time, mut envelope: Envelope<P>) -> Result<(), DropReason> {
        self.remote_count.set(self.remote_count.get() + 1);
        (envelope.id, envelope.sent, envelope.due) = (self.remote_count.get(), now, now);
        self.recipient(&envelope)?.deliver(envelope);
        Ok(())
    }
}

impl<P: Payload> Network<P> {
    /// A network that sends through `wire` and receives through `dispatcher`.
    pub fn new(wire: Rc<dyn Wire<P>>, dispatcher: Rc<Dispatcher<P>>) -> Self {
        Self(Rc::new(Inner { wire, dispatcher, next_call: Cell::new(1) }))
    }

    /// Sets the id of the next call. If other processes outlive this network, each new one needs a
    /// different range: a late reply to an old call must not match a new one.
    pub fn set_first_call_id(&self, first: CallId) {
        self.0.next_call.set(first.0);
    }

    /// Registers the handler for requests to `at`. Replies need no handler.
    #[doc(hidden)]
    pub fn attach(&self, at: Endpoint, handler: RequestHandler<P>) {
        let before = self.0.dispatcher.handlers.borrow_mut().insert(at, handler);
        drop(before);
    }

    /// Unregisters the handler of `at`.
    #[doc(hidden)]
    pub fn detach(&self, at: Endpoint) {
        let handler = self.0.dispatcher.handlers.borrow_mut().remove(&at);
        drop(handler);
    }

    /// Drops all handlers and calls. They hold handles on their owners, which would otherwise leak.
    pub fn shutdown(&self) {
        let handlers = self.0.dispatcher.handlers.take();
        let calls = self.0.dispatcher.calls.take();
        drop((handlers, calls));
    }

    /// Sends a one-way message or a reply.
    #[doc(hidden)]
    pub fn send(&self, envelope: Envelope<P>) {
        self.0.wire.carry(envelope);
    }

    /// Replies to a request.
    #[doc(hidden)]
    pub fn reply(&self, request: &ReplyTo, payload: P) {
        self.send(
            Envelope::new(request.to, request.from, request.shard, payload)
                .in_reply_to(request.call),
        );
    }
}

/// Where to send the reply to a request.
#[derive(Clone, Copy, Debug)]
#[doc(hidden)]
pub struct ReplyTo {
    from: Endpoint,
    to: Endpoint,
    shard: Option<ShardId>,
    call: Option<CallId>,
}

impl ReplyTo {
    /// The endpoint that sent the request.
    #[must_use]
    pub fn requester(&self) -> Endpoint {
        self.from
    }
}

impl<P> From<&Envelope<P>> for ReplyTo {
    fn from(e: &Envelope<P>) -> Self {
        Self { from: e.from, to: e.to, shard: e.shard, call: e.call }
    }
}
