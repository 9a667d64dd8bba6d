//! Futures for OpenRaft's `select` and `spawn` that are no larger than their parts.
//!
//! An `async` block stores its arguments next to the future that it builds from them. That doubles its size, and
//! OpenRaft copies these futures at every wait.

use std::future::Future;
use std::pin::Pin;
use std::task::{Context, Poll};

use futures::channel::oneshot;
use openraft::rt::{Select2, Select3, Select4};
use pin_project_lite::pin_project;

macro_rules! first_of {
    ($name:ident, $select:ident, $($future:ident: $variant:ident),+) => {
        pin_project! {
            /// Completes with the first future that is ready. They are polled in this order.
            pub(super) struct $name<$($variant),+> {
                $(#[pin] pub(super) $future: $variant),+
            }
        }

        impl<$($variant: Future),+> Future for $name<$($variant),+> {
            type Output = $select<$($variant::Output),+>;

            fn poll(self: Pin<&mut Self>, cx: &mut Context<'_>) -> Poll<Self::Output> {
                let this = self.project();
                $(if let Poll::Ready(value) = this.$future.poll(cx) {
                    return Poll::Ready($select::$variant(value));
                })+
                Poll::Pending
            }
        }
    };
}

first_of!(FirstOf2, Select2, a: First, b: Second);
first_of!(FirstOf3, Select3, a: First, b: Second, c: Third);
first_of!(FirstOf4, Select4, a: First, b: Second, c: Third, d: Fourth);

pin_project! {
    /// Sends the future's output to a channel.
    pub(super) struct SendOutput<F: Future> {
        #[pin]
        pub(super) future: F,
        pub(super) to: Option<oneshot::Sender<F::Output>>,
    }
}

impl<F: Future> Future for SendOutput<F> {
    type Output = ();

    fn poll(self: Pin<&mut Self>, cx: &mut Context<'_>) -> Poll<()> {
        let this = self.project();
        let Poll::Ready(output) = this.future.poll(cx) else { return Poll::Pending };
        if let Some(to) = this.to.take() {
            // Fails if nobody waits for the output.
            let _ = to.send(output);
        }
        Poll::Ready(())
    }
}
