//! The names of earlier versions. They keep existing code working.
//!
//! Each module here holds the old names of one public module, which re-exports them. Some methods take types of the
//! crates above this one. These crates implement the traits here.
#![allow(missing_docs, reason = "the notes name the documented items")]
#![allow(deprecated, reason = "deprecated items use each other")]

use std::time::Duration;

pub use shardscope_types::deprecated::{HasRows, StoresReplicas};

use crate::event::DropReason;
use crate::network::{CallId, Dispatcher, Envelope, Network, Payload, Recipient, ReplyTo};
use crate::probe::{Fact, Probe, ProofKind};
use crate::runtime::{Clock, Owner, Rng, Runtime, Time};
use crate::trace::Trace;
use crate::traffic::{Endpoint, Traffic};
use crate::wire::SimulatedWire;

pub trait CarriesOut<P> {
    type Error;

    fn carry_out(&self, wire: &SimulatedWire<P>, nodes: u16) -> Option<Result<(), Self::Error>>;
}

impl<P: Payload> SimulatedWire<P> {
    #[deprecated(note = "moved to `shardscope_engine::link_commands::carry_out`")]
    pub fn carry_out<C: CarriesOut<P>>(
        &self,
        nodes: u16,
        command: &C,
    ) -> Option<Result<(), C::Error>> {
        command.carry_out(self, nodes)
    }
}

#[doc(hidden)]
impl<P> Dispatcher<P> {
    #[deprecated(note = "renamed to `deliver_remote`")]
    pub fn bring(&self, now: Time, envelope: Envelope<P>) -> Result<(), DropReason> {
        self.deliver_remote(now, envelope)
    }
}

#[doc(hidden)]
impl<P> Envelope<P> {
    #[deprecated(note = "renamed to `matches`")]
    pub fn is_of(&self, traffic: &Traffic) -> bool
    where
        P: Payload,
    {
        self.matches(traffic)
    }
}

#[doc(hidden)]
impl<P: Payload> Network<P> {
    #[deprecated(note = "renamed to `set_first_call_id`")]
    pub fn number_calls_from(&self, first: CallId) {
        self.set_first_call_id(first);
    }
}

#[doc(hidden)]
impl<P> Recipient<P> {
    #[deprecated(note = "renamed to `deliver`")]
    pub fn hand(self, envelope: Envelope<P>) {
        self.deliver(envelope);
    }
}

impl ReplyTo {
    #[deprecated(note = "renamed to `requester`")]
    pub fn asker(&self) -> Endpoint {
        self.requester()
    }
}

#[doc(hidden)]
impl Probe {
    #[deprecated(note = "renamed to `attached_to`")]
    pub fn beside(trace: &Trace) -> Self {
        Self::attached_to(trace)
    }
    #[deprecated(note = "renamed to `record`")]
    pub fn tell(&self, fact: impl FnOnce() -> Fact) {
        self.record(fact);
    }
}

#[allow(non_upper_case_globals, reason = "they stand for variants")]
impl ProofKind {
    #[deprecated(note = "renamed to `AppliedEntry`")]
    pub const Entry: Self = Self::AppliedEntry;
    #[deprecated(note = "renamed to `RetriedWrite`")]
    pub const Outcome: Self = Self::RetriedWrite;
}

#[doc(hidden)]
impl Owner {
    #[deprecated(note = "renamed to `current`")]
    pub fn running() -> Self {
        Self::current()
    }
}

#[doc(hidden)]
impl Runtime {
    #[deprecated(note = "renamed to `with_clock`")]
    pub fn by(clock: Box<dyn Clock>, seed: u64) -> Self {
        Self::with_clock(clock, seed)
    }
    #[deprecated(note = "renamed to `run_due`")]
    pub fn turn(&self) -> Option<Duration> {
        self.run_due()
    }
    #[deprecated(note = "renamed to `rng`")]
    pub fn luck(&self, kind: &str, which: &[u64]) -> Rng {
        self.rng(kind, which)
    }
    #[deprecated(note = "renamed to `reseed`")]
    pub fn turn_luck(&self, salt: u64) {
        self.reseed(salt);
    }
    #[deprecated(note = "replaced by `next_timer` and `registered_timers`")]
    pub fn timer_numbers(&self) -> (Option<u64>, u64) {
        (self.next_timer().map(|(serial, _)| serial), self.registered_timers())
    }
}

pub mod insertion_sort {
    #[deprecated(note = "use `sort_by_key`")]
    pub fn by_key<T, K: Ord>(list: &mut [T], key: impl Fn(&T) -> K) {
        list.sort_by_key(key);
    }

    #[deprecated(note = "use `Iterator::collect`")]
    pub fn collect<T, C: Default + Extend<T>>(items: impl Iterator<Item = T>) -> C {
        let mut all = C::default();
        all.extend(items);
        all
    }
}

pub(crate) mod network {
    #[deprecated(note = "renamed to `Dispatcher`")]
    #[doc(hidden)]
    pub type Arrivals<P> = crate::network::Dispatcher<P>;
    #[deprecated(note = "renamed to `RequestHandler`")]
    #[doc(hidden)]
    pub type Port<P> = crate::network::RequestHandler<P>;
    #[deprecated(note = "renamed to `ReplyTo`")]
    #[doc(hidden)]
    pub type Route = crate::network::ReplyTo;
}

pub(crate) mod probe {
    use crate::id::{ReplicaId, ShardId};
    use crate::probe::{RowFact, created_replicas};

    #[deprecated(note = "renamed to `ProofKind`")]
    #[doc(hidden)]
    pub type Basis = crate::probe::ProofKind;
    #[deprecated(note = "renamed to `ReplyProof`")]
    #[doc(hidden)]
    pub type Grounds = crate::probe::ReplyProof;
    #[deprecated(note = "renamed to `StateContents`")]
    #[doc(hidden)]
    pub type Holds = crate::probe::StateContents;
    #[deprecated(note = "renamed to `created_replicas`")]
    #[doc(hidden)]
    pub fn births(rows: &[RowFact]) -> Vec<(ReplicaId, ShardId)> {
        created_replicas(rows)
    }
}

pub(crate) mod channel {
    #[deprecated(note = "replaced by `futures::channel::oneshot`")]
    pub mod oneshot {
        use std::fmt;
        use std::pin::Pin;
        use std::task::{Context, Poll};

        use futures::channel::oneshot;

        use crate::runtime::channel::Closed;

        pub struct Sender<T>(oneshot::Sender<T>);

        pub struct Receiver<T>(oneshot::Receiver<T>);

        pub fn channel<T>() -> (Sender<T>, Receiver<T>) {
            let (sender, receiver) = oneshot::channel();
            (Sender(sender), Receiver(receiver))
        }

        impl<T> Sender<T> {
            pub fn send(self, value: T) -> Result<(), T> {
                self.0.send(value)
            }
        }

        #[cfg(feature = "openraft")]
        impl<T: openraft::OptionalSend> openraft::rt::OneshotSender<T> for Sender<T> {
            fn send(self, value: T) -> Result<(), T> {
                self.0.send(value)
            }
        }

        impl<T> fmt::Debug for Sender<T> {
            fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
                f.debug_struct("oneshot::Sender").finish_non_exhaustive()
            }
        }

        impl<T> Future for Receiver<T> {
            type Output = Result<T, Closed>;

            fn poll(mut self: Pin<&mut Self>, cx: &mut Context<'_>) -> Poll<Self::Output> {
                Pin::new(&mut self.0).poll(cx).map_err(|_| Closed)
            }
        }

        impl<T> fmt::Debug for Receiver<T> {
            fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
                f.debug_struct("oneshot::Receiver").finish_non_exhaustive()
            }
        }
    }
}
