//! Keeps processes apart that belong to one cluster, but to different histories of it.
//!
//! Each end of a new connection sends all that it knows or has heard, before any message. So the evidence against an old
//! copy always arrives before an order that follows from the other history.

use std::cell::RefCell;
use std::io;

use shardscope_core::guard::History;
use shardscope_core::traffic::Endpoint;
use tokio::sync::watch;

use super::permissions::is_client;
use super::{CloseReason, Connection};
use crate::frame::supplement::Greeting;

/// A node or placement.
pub(crate) trait HistoryOwner {
    /// What its own folder says.
    fn greeting(&self) -> Greeting;

    /// Stores what a process with the same history knows.
    fn learn(&self, history: &History);

    /// Judges its folder by the history of `peer`. Returns whether it has given up its data.
    fn meet(&self, _peer: Endpoint, _history: &History, _is_fork: bool) -> bool {
        false
    }
}

#[derive(Default)]
pub(super) struct HistoryCheck {
    pub(super) owner: RefCell<Option<Box<dyn HistoryOwner>>>,
    /// All that other processes have said. An old copy passes it on, although it does not store it.
    heard: RefCell<History>,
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
        connection.send_supplement(&self.greeting()).await?;
        let theirs: Greeting = connection.receive_supplement().await?.unwrap_or_default();
        let known = self.greeting().history;
        let is_fork = known.forks_from(&theirs.history);
        if self.owner.borrow().as_ref().is_some_and(|it| it.meet(peer, &theirs.history, is_fork)) {
            self.news.send_replace(());
        }
        if is_fork || theirs.is_halted || self.greeting().is_halted {
            return Err(reason(
                "two histories of the cluster have met: run `status` to see what to do",
            ));
        }
        // Such a node may be an old copy that cannot reach the witness.
        let mut restarted = known.nodes_restarted_in(&theirs.history).map(Endpoint::Node);
        if restarted.any(|node| node != peer && is_connected(node)) {
            self.news.send_replace(());
        }
        self.heard.borrow_mut().absorb(&theirs.history);
        if let Some(owner) = &*self.owner.borrow() {
            owner.learn(&theirs.history);
        }
        Ok(clearance)
    }

    fn greeting(&self) -> Greeting {
        let mut greeting = self.owner.borrow().as_ref().map(|it| it.greeting()).unwrap_or_default();
        greeting.history.absorb(&self.heard.borrow());
        greeting
    }
}

fn reason(text: &str) -> CloseReason {
    io::Error::other(text).into()
}
