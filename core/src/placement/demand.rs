//! Notices when the load that shards serve says little about the demand. While all clients wait for one shard, the
//! others look cold (cockroach#62700).

use std::time::Duration;

use crate::key::Key;
use crate::runtime::Time;
use crate::traffic::Endpoint;

/// A client is stuck if it looks up the same key again within this range of time.
const REPEATED_AFTER: (Duration, Duration) = (Duration::from_secs(1), Duration::from_secs(8));
/// The load has collapsed if it is below this fraction of its peak.
const COLLAPSED_PART: u64 = 4;
/// The peak halves after this time, so that a load that stays low becomes the norm.
const PEAK_HALF_LIFE: Duration = Duration::from_secs(120);

#[derive(Default)]
pub(super) struct Demand {
    /// One client that has recently looked up a key. If many are stuck, any of them will do.
    watched: Option<(Endpoint, Key, Time)>,
    has_stuck_client: bool,
    peak: (u64, Time),
}

impl Demand {
    /// Records that a client asks for the shard of `key`. It does so when no node that it knows serves the key.
    pub(super) fn record_lookup(&mut self, client: Endpoint, key: Key, now: Time) {
        match self.watched.filter(|(.., at)| now.since(*at) <= REPEATED_AFTER.1) {
            Some((watched, sought, at)) if (watched, sought) == (client, key) => {
                self.has_stuck_client |= now.since(at) >= REPEATED_AFTER.0;
            }
            Some((watched, ..)) if watched != client => {}
            _ => self.watched = Some((client, key, now)),
        }
    }

    /// Records the load of the whole cluster. Returns whether clients may have been held up since the last call.
    pub(super) fn check(&mut self, operations_per_second: u64, now: Time) -> bool {
        let (peak, since) = self.peak;
        if operations_per_second > peak {
            self.peak = (operations_per_second, now);
        } else if now.since(since) >= PEAK_HALF_LIFE {
            self.peak = (peak / 2, now);
        }
        // Clients that wait keep retrying. Without any load, they have left.
        std::mem::take(&mut self.has_stuck_client)
            || (1..peak / COLLAPSED_PART).contains(&operations_per_second)
    }
}
