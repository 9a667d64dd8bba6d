//! Splits a stream of appends over sockets into calls: each request, with the next response.

use std::collections::VecDeque;
use std::fmt::Display;
use std::task::{Context, Poll, ready};

use futures::channel::{mpsc, oneshot};
use futures::stream::{self, Stream, StreamExt};
use futures::{FutureExt, future};
use shardscope_runtime::traffic::MessageKind;

use super::{AppendRequest, SimulatedTypes};
use crate::adapter::own_network::Calls;
use crate::adapter::transport::indices_in;
use crate::message::Content;
use crate::network_calls::OpenCall;
use crate::system::InRun;

const METHOD: &str = "stream_append";

/// The requests of one stream that have no response yet.
pub(super) struct AppendStream<'s, C: SimulatedTypes> {
    calls: &'s Calls<C>,
    /// The indices in each request that the network layer has taken. It may take them in another task or thread.
    taken: mpsc::UnboundedReceiver<Option<(u64, u64)>>,
    open: VecDeque<InRun<OpenCall>>,
}

impl<'s, C: SimulatedTypes> AppendStream<'s, C> {
    /// Also returns the requests for the network layer.
    pub(super) fn new<I: Stream<Item = AppendRequest<C>> + Unpin>(
        calls: &'s Calls<C>,
        requests: I,
    ) -> (Self, impl Stream<Item = AppendRequest<C>> + Unpin + use<C, I>) {
        let (sender, taken) = mpsc::unbounded();
        let sender = calls.uses_sockets().then_some(sender);
        let requests = requests.inspect(move |request| {
            // It fails only if OpenRaft has dropped the responses.
            let _ = sender.as_ref().map(|sender| sender.unbounded_send(indices_in::<C>(request)));
        });
        (Self { calls, taken, open: VecDeque::new() }, requests)
    }

    /// Polls a part of the network layer, and begins a call for each request that it has taken.
    fn poll<T>(
        &mut self,
        context: &mut Context<'_>,
        poll: impl FnOnce(&mut Context<'_>) -> T,
    ) -> T {
        let polled = self.calls.during(MessageKind::Append, || poll(context));
        while let Poll::Ready(Some(indices)) = self.taken.poll_next_unpin(context) {
            self.open.extend(self.calls.begin(METHOD, Some(Content::of_append(indices))));
        }
        polled
    }

    /// Completes the call that opens the stream.
    pub(super) async fn open<T, E: Display>(
        &mut self,
        mut call: impl Future<Output = Result<T, E>> + Unpin,
    ) -> Result<T, E> {
        let opening = self.calls.begin(METHOD, None);
        let result =
            future::poll_fn(|context| self.poll(context, |own| call.poll_unpin(own))).await;
        if let (Err(error), Some(failed)) = (&result, self.open.front().or(opening.as_ref())) {
            failed.end(Some(error));
        }
        opening.inspect(|opening| opening.dismiss());
        result
    }

    pub(super) fn responses<T, E: Display>(
        mut self,
        mut responses: impl Stream<Item = Result<T, E>> + Unpin,
    ) -> impl Stream<Item = Result<T, E>> {
        let mut arriving: Option<(oneshot::Receiver<()>, Result<T, E>)> = None;
        stream::poll_fn(move |context| {
            if arriving.is_none() {
                let Some(response) =
                    ready!(self.poll(context, |own| responses.poll_next_unpin(own)))
                else {
                    let unanswered = self.open.pop_front();
                    unanswered
                        .and_then(|call| call.end(Some(&"the stream ended without a response")));
                    return Poll::Ready(None);
                };
                let error = response.as_ref().err();
                let call = self
                    .open
                    .pop_front()
                    .or_else(|| error.and_then(|_| self.calls.begin(METHOD, None)));
                match call.and_then(|call| call.end(error)) {
                    Some(reply) => arriving = Some((reply, response)),
                    None => return Poll::Ready(Some(response)),
                }
            }
            if let Some((reply, _)) = &mut arriving {
                let _ = ready!(reply.poll_unpin(context));
            }
            Poll::Ready(arriving.take().map(|(_, response)| response))
        })
    }
}
