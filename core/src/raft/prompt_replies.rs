//! Records when each follower last answered its leader promptly.
//!
//! OpenRaft only reports whether a follower answers. On a slow link it does, but too late for clients.

use std::cell::RefCell;
use std::rc::Rc;
use std::time::Duration;

use litemap::LiteMap;
use openraft::Config;
use openraft::type_config::TypeConfigExt;

use super::message::C;
use crate::id::ReplicaId;
use crate::runtime::LocalInstant;

/// The followers that have recently answered promptly.
#[derive(Clone)]
pub(super) struct PromptReplies {
    last: Rc<RefCell<LiteMap<ReplicaId, LocalInstant>>>,
    /// The longest round trip that counts as prompt.
    round_trip_max: Duration,
    /// How long a prompt reply counts.
    memory: Duration,
}

impl PromptReplies {
    pub(super) fn new(config: &Config, round_trip_max: Duration) -> Self {
        let memory = Duration::from_millis(config.election_timeout_min);
        Self { last: Rc::default(), round_trip_max, memory }
    }

    /// Records that `follower` has just answered a request that was sent at the time `sent`.
    pub(super) fn record(&self, follower: ReplicaId, sent: LocalInstant) {
        let now = C::now();
        if now - sent <= self.round_trip_max {
            let mut last = self.last.borrow_mut();
            if last.insert(follower, now).is_none() {
                last.retain(|_, at| now - *at <= self.memory);
            }
        }
    }

    /// Whether `follower` has given a prompt reply since the time `since`.
    pub(super) fn was_prompt(&self, follower: ReplicaId, since: LocalInstant) -> bool {
        self.last.borrow().get(&follower).is_some_and(|at| *at >= since)
    }

    /// Whether `follower` has given no prompt reply recently. `since` is when this replica became leader.
    pub(super) fn is_slow(&self, follower: ReplicaId, since: Option<LocalInstant>) -> bool {
        let last = self.last.borrow().get(&follower).copied().max(since);
        last.is_some_and(|at| C::now() - at > self.memory)
    }
}
