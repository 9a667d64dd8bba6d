//! Exchanges the greetings by which processes compare their histories. They follow the identities.

use std::cell::RefCell;
use std::io;

use shardscope_core::guard::Greeter;
use shardscope_core::traffic::Endpoint;
use tokio::sync::watch;

use super::permissions::is_client;
use super::{CloseReason, Connection};

#[derive(Default)]
pub(super) struct HistoryCheck {
    pub(super) greeter: RefCell<Option<Greeter>>,
    /// Ends the connections whose greetings lacked something important.
    news: watch::Sender<()>,
}

/// The permission to exchange messages over one connection.
pub(super) struct Clearance(Option<watch::Receiver<()>>);

impl Clearance {
    /// Waits until the two processes must compare their histories again.
    pub(super) async fn expired(self) -> CloseReason {
        let Some(mut news) = self.0 else { return std::future::pending().await };
        drop(news.changed().await);
        reason("the two processes must compare their folders again")
    }
}

impl HistoryCheck {
    /// Exchanges greetings with `peer`.
    pub(super) async fn run(
        &self,
        connection: &mut Connection,
        (own, peer): (Endpoint, Endpoint),
        is_connected: impl Fn(Endpoint) -> bool,
    ) -> Result<Clearance, CloseReason> {
        if is_client(own) || is_client(peer) {
            return Ok(Clearance(None));
        }
        let clearance = Clearance(Some(self.news.subscribe()));
        let greeting = self.greeter.borrow().as_ref().map(Greeter::greeting).unwrap_or_default();
        let theirs = connection.exchange_greetings(greeting).await?;
        let Some(greeter) = &*self.greeter.borrow() else { return Ok(clearance) };
        let handshake = greeter.receive(peer, &theirs, &is_connected);
        if handshake.has_news {
            self.news.send_replace(());
        }
        let refusal = "two histories of the cluster have met: run `status` to see what to do";
        handshake.is_accepted.then_some(clearance).ok_or_else(|| reason(refusal))
    }
}

fn reason(text: &str) -> CloseReason {
    io::Error::other(text).into()
}
