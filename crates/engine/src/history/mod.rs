//! What follows from the events of a cluster, simulated or real: which keys can be written, faults and the outages that
//! they caused, votes, and traffic.

mod activities;
mod availability;
mod faults;
mod incidents;
mod traffic;
mod votes;

pub use activities::Activities;
pub use availability::{Availability, Segment};
pub(crate) use incidents::INCIDENTS_MAX;
pub use incidents::Incidents;
pub use traffic::TrafficCounts;
pub use votes::VoteCounts;

use crate::event::Event;
use crate::id::{NodeId, ShardId};
use crate::key::KeyRange;
use crate::runtime::Time;
use crate::view::{IncidentView, OutcomeView};

/// The outages of a run, and the faults that caused them.
pub struct OutageHistory {
    /// Which keys could be written, and when.
    pub availability: Availability,
    /// The elections, splits and snapshots.
    pub activities: Activities,
    faults: Incidents,
}

impl OutageHistory {
    /// The empty history of a cluster with these keys. `initial_term` is the term of leaders that were never elected, if
    /// there are such.
    #[must_use]
    pub fn new(space: KeyRange, initial_term: Option<u64>) -> Self {
        let availability = Availability::new(space, initial_term);
        Self { availability, activities: Activities::default(), faults: Incidents::default() }
    }

    /// Adds the next event.
    pub fn note(&mut self, event: &Event) {
        self.availability.note(event);
        self.activities.note(event);
        self.faults.note(event);
    }

    /// Updates the availability of keys, if an event may have changed it. `range` returns the keys of a leader that
    /// reaches a quorum. It is called for each leader that has committed an entry in its own term.
    pub fn update(&mut self, now: Time, range: impl Fn(NodeId, ShardId) -> Option<KeyRange>) {
        self.availability.update(now, range);
    }

    /// The last faults, and for how long they stopped writes.
    #[must_use]
    pub fn incidents(&self, now: Time) -> Vec<IncidentView> {
        self.faults.views(&self.availability.outages(), now)
    }

    /// What became of the run so far, without the results of clients and checkers.
    #[must_use]
    pub fn outcome(&self) -> OutcomeView {
        let outages = self.availability.outages();
        let open = outages.iter().filter(|outage| outage.to_ns.is_none());
        OutcomeView {
            longest_outage_ns: Some(self.availability.longest_ended_gap()).filter(|ns| *ns > 0),
            unwritable_since_ns: open.map(|outage| outage.from_ns).min(),
            ..OutcomeView::default()
        }
    }
}
