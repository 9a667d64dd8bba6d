//! Stops a node that has met another history of its cluster (`guard/history.rs`).
//!
//! Only an operator knows which history is wanted. So the node stops its replicas and ignores all messages, even after a
//! restart, until `rows::trust` is applied to its disk.

use super::Node;
use crate::event::EventKind;
use crate::guard::{Greeting, Halt, History, HistoryOwner};
use crate::raft::rows;
use crate::raft::types::{Part, ReplicaRows, Row};
use crate::traffic::Endpoint;

#[doc(hidden)]
impl HistoryOwner for Node {
    fn greeting(&self) -> Greeting {
        Greeting { history: self.history(), is_halted: self.halted().is_some() }
    }

    /// An old copy stores nothing: if an operator accepts that copy, it must not testify against the other ones.
    fn learn(&self, history: &History) {
        if self.disk().get(&rows::NODE.row(Part::Distrusted)).is_none() {
            for (node, stamps) in self.history().news_in(history) {
                drop(self.write_own_row(Part::Stamps(node), Row::Stamps(stamps)));
            }
        }
    }

    fn meet(&self, peer: Endpoint, history: &History, is_fork: bool) -> bool {
        let lineage = rows::lineage(self.disk()).filter(|_| self.halted().is_none());
        let Some(lineage) = lineage else { return false };
        // The peer may have heard it from the original of this very disk.
        let name = |witness| if witness == Endpoint::Node(self.id()) { peer } else { witness };
        match history.find_old_copy(self.id(), &lineage) {
            Some(copy) if !copy.may_have_run && !is_fork => {
                self.distrust_disk(name(copy.witness));
            }
            Some(copy) => self.halt(Halt::UsedOldCopy(name(copy.witness))),
            None if is_fork => self.halt(Halt::OtherHistory(peer)),
            None => return false,
        }
        true
    }
}

impl Node {
    /// Why the node has stopped serving.
    #[doc(hidden)]
    pub fn halted(&self) -> Option<Halt> {
        self.0.disk_check.halt.get()
    }

    pub(super) fn halt(&self, halt: Halt) {
        if let Halt::UsedOldCopy(witness) = halt {
            self.0.context.trace.record(EventKind::OldDiskFound { node: self.id(), witness });
        }
        self.0.disk_check.halt.set(Some(halt));
        drop(self.write_own_row(Part::Halted, Row::Halted(halt)));
        for replica in self.replicas() {
            self.stop_replica(replica.address());
        }
    }
}
