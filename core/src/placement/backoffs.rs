//! Exponential backoff for nodes that failed to take a replica or a leadership.

use std::time::Duration;

use litemap::LiteMap;

use crate::id::NodeId;
use crate::runtime::Time;

/// The pause after the first failure. It doubles with each further failure, up to the maximum. After a pause,
/// a node that has no failure for `PAUSE_MAX` starts again with the first pause.
const PAUSE: Duration = Duration::from_secs(2);
const PAUSE_MAX: Duration = Duration::from_secs(60);

/// The nodes that recently failed, with their pauses.
#[derive(Default)]
pub(super) struct Backoffs(LiteMap<NodeId, Backoff>);

struct Backoff {
    pause: Duration,
    until: Time,
}

impl Backoffs {
    /// Records that `node` failed to take a replica or a leadership. Failures within a pause count once.
    pub(super) fn record_failure(&mut self, node: NodeId, now: Time) {
        let pause = match self.0.get(&node) {
            Some(last) if now < last.until => return,
            Some(last) if now.since(last.until) < PAUSE_MAX => (last.pause * 2).min(PAUSE_MAX),
            _ => PAUSE,
        };
        self.0.insert(node, Backoff { pause, until: now + pause });
    }

    /// Records that `node` has taken a replica or a leadership.
    pub(super) fn record_success(&mut self, node: NodeId) {
        self.0.remove(&node);
    }

    /// Whether placement must not try `node` now.
    pub(super) fn is_backing_off(&self, node: NodeId, now: Time) -> bool {
        self.0.get(&node).is_some_and(|last| now < last.until)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_pause_grows_until_the_node_succeeds() {
        let (mut backoffs, node) = (Backoffs::default(), NodeId(3));
        let mut now = Time::default();
        let mut pauses = Vec::new();
        for _ in 0..7 {
            backoffs.record_failure(node, now);
            backoffs.record_failure(node, now);
            let since = now;
            while backoffs.is_backing_off(node, now) {
                now = now + Duration::from_secs(1);
            }
            pauses.push(now.since(since).as_secs());
        }
        assert_eq!(pauses, [2, 4, 8, 16, 32, 60, 60]);
        backoffs.record_success(node);
        backoffs.record_failure(node, now);
        assert!(!backoffs.is_backing_off(node, now + PAUSE));
        let later = now + PAUSE + PAUSE_MAX;
        backoffs.record_failure(node, later);
        assert!(!backoffs.is_backing_off(node, later + PAUSE));
    }
}
