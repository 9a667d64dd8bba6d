//! Keeps processes apart that belong to one cluster, but to different histories of it.
//!
//! Each end of a new connection sends all that it knows or has heard, before any message. So the evidence against an old
//! copy always arrives before an order that follows from the other history.

use std::cell::RefCell;

use serde::{Deserialize, Serialize};

use super::History;
use crate::traffic::Endpoint;

/// What each end of a connection sends first, unless one of them is a client.
#[derive(Clone, Debug, Default, Serialize, Deserialize)]
pub struct Greeting {
    /// The past of the cluster's disks.
    pub history: History,
    /// Whether the process has met another history, and exchanges no messages any more.
    pub is_halted: bool,
}

/// A node or placement.
pub trait HistoryOwner {
    /// What its own disk says.
    fn greeting(&self) -> Greeting;

    /// Stores what a process with the same history knows.
    fn learn(&self, history: &History);

    /// Judges its disk by the history of `peer`. Returns whether it has given up its data.
    fn meet(&self, _peer: Endpoint, _history: &History, _is_fork: bool) -> bool {
        false
    }
}

/// One process's side of all its handshakes, from its start to its crash.
pub struct Greeter {
    owner: Box<dyn HistoryOwner>,
    /// All that other processes have said. An old copy passes it on, although it does not store it.
    heard: RefCell<History>,
}

/// What a process must do after a handshake.
pub struct Handshake {
    /// Whether the two processes may exchange messages.
    pub is_accepted: bool,
    /// Whether the process must greet all its peers again, because its earlier greetings lacked something important.
    pub has_news: bool,
}

impl Greeter {
    /// The greeter of a process that has just started.
    pub fn new(owner: impl HistoryOwner + 'static) -> Self {
        Self { owner: Box::new(owner), heard: RefCell::default() }
    }

    /// The greeting to send.
    pub fn greeting(&self) -> Greeting {
        let mut greeting = self.owner.greeting();
        greeting.history.absorb(&self.heard.borrow());
        greeting
    }

    /// Receives the greeting of `peer`.
    pub fn receive(
        &self,
        peer: Endpoint,
        theirs: &Greeting,
        is_connected: &dyn Fn(Endpoint) -> bool,
    ) -> Handshake {
        let known = self.greeting().history;
        let is_fork = known.forks_from(&theirs.history);
        let has_given_up = self.owner.meet(peer, &theirs.history, is_fork);
        if is_fork || theirs.is_halted || self.owner.greeting().is_halted {
            return Handshake { is_accepted: false, has_news: has_given_up };
        }
        self.heard.borrow_mut().absorb(&theirs.history);
        self.owner.learn(&theirs.history);
        // Such a node may be an old copy that cannot reach the witness.
        let mut restarted = known.nodes_restarted_in(&theirs.history).map(Endpoint::Node);
        let has_news = has_given_up || restarted.any(|node| node != peer && is_connected(node));
        Handshake { is_accepted: true, has_news }
    }
}
