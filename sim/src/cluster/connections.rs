//! Runs the handshake in which nodes and placement compare their histories. A simulated link has no connection to open,
//! so the handshake happens at the first delivery, and needs no time.

use std::cell::RefCell;

use shardscope_core::guard::Greeter;
use shardscope_core::node::{Node, NodeStatus};
use shardscope_core::placement::Placement;
use shardscope_core::traffic::Endpoint;

pub(super) struct Connections {
    nodes: Vec<Node>,
    placement: Placement,
    /// That of placement, and then those of the nodes.
    greeters: RefCell<Vec<Greeter>>,
    /// For each pair of processes, whether they have greeted each other. Those of a new cluster have nothing to compare.
    is_open: RefCell<Vec<Vec<bool>>>,
}

impl Connections {
    pub(super) fn new(nodes: Vec<Node>, placement: Placement) -> Self {
        let is_open = RefCell::new(vec![vec![true; nodes.len() + 1]; nodes.len() + 1]);
        let connections = Self { nodes, placement, greeters: RefCell::default(), is_open };
        connections
            .greeters
            .replace((0..=connections.nodes.len()).map(|at| connections.new_greeter(at)).collect());
        connections
    }

    /// Closes the connections of a process that starts again, and forgets what it has only heard.
    pub(super) fn restart(&self, process: Endpoint) {
        if let Some(at) = position(process) {
            self.greeters.borrow_mut()[at] = self.new_greeter(at);
            self.close(at);
        }
    }

    /// Whether a message may pass. Lets its two ends greet each other first, if they have not.
    pub(super) fn admit(&self, from: Endpoint, to: Endpoint) -> bool {
        let (Some(one), Some(other)) = (position(from), position(to)) else { return true };
        let is_open = |one: usize, other: usize| self.is_open.borrow()[one][other];
        if is_open(one, other) || !self.runs(one) || !self.runs(other) {
            return is_open(one, other);
        }
        let greeters = self.greeters.borrow();
        let mut is_accepted = true;
        for (own, peer, greeting) in
            [(one, to, greeters[other].greeting()), (other, from, greeters[one].greeting())]
        {
            let is_connected = |third| position(third).is_some_and(|it| is_open(own, it));
            let handshake = greeters[own].receive(peer, &greeting, &is_connected);
            is_accepted &= handshake.is_accepted;
            if handshake.has_news {
                self.close(own);
            }
        }
        self.set_open(one, other, is_accepted);
        is_accepted
    }

    fn close(&self, at: usize) {
        (0..=self.nodes.len())
            .filter(|other| *other != at)
            .for_each(|other| self.set_open(at, other, false));
    }

    fn set_open(&self, one: usize, other: usize, is_open: bool) {
        let mut pairs = self.is_open.borrow_mut();
        (pairs[one][other], pairs[other][one]) = (is_open, is_open);
    }

    fn runs(&self, at: usize) -> bool {
        if at == 0 { self.placement.is_up() } else { self.nodes[at - 1].status() == NodeStatus::Up }
    }

    fn new_greeter(&self, at: usize) -> Greeter {
        if at == 0 {
            Greeter::new(self.placement.clone())
        } else {
            Greeter::new(self.nodes[at - 1].clone())
        }
    }
}

fn position(process: Endpoint) -> Option<usize> {
    match process {
        Endpoint::Placement => Some(0),
        Endpoint::Node(node) => Some(node.0.into()),
        Endpoint::Client(_) => None,
    }
}
