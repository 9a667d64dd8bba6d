//! Recent writes of each node that a crash may still undo.
//!
//! Events report a replica's creation and destruction when the rows are written, not when they are
//! durable. A write waits at most for the flush in progress and its own flush, and for as long as
//! a fault keeps its node from storing. After that it is durable. Used by `S9`, `S10` and `S11`.

use std::time::Duration;

use litemap::LiteMap;

use crate::fault::ActiveFaults;
use crate::options::Options;
use shardscope_core::event::{Event, EventKind};
use shardscope_core::id::NodeId;
use shardscope_core::runtime::Time;

/// The recent writes of each node that may not be flushed yet.
pub(super) struct UnflushedWrites<T> {
    /// The initial flush latency.
    flush: Duration,
    faults: ActiveFaults,
    nodes: LiteMap<NodeId, Recent<T>>,
}

struct Recent<T> {
    /// The longest flush latency so far: a slow flush may still be in progress when the disk gets
    /// faster.
    flush: Duration,
    can_store: bool,
    /// The writes, each with the time until which a crash may undo it.
    written: Vec<(T, Time)>,
}

impl<T> UnflushedWrites<T> {
    pub(super) fn new(options: &Options) -> Self {
        let flush = Duration::from_nanos(options.flush_latency_ns);
        Self { flush, faults: ActiveFaults::default(), nodes: LiteMap::new() }
    }

    /// Records a write on `node`, and forgets those that are durable by now.
    pub(super) fn write(&mut self, node: NodeId, now: Time, what: T) {
        let recent = self.node(node);
        recent.written.retain(|(_, until)| *until >= now);
        let until = recent.durable_at(now);
        recent.written.push((what, until));
    }

    /// Tracks faults. Returns the writes that a crash may have undone.
    pub(super) fn on_event(&mut self, event: &Event) -> Vec<T> {
        let now = event.time;
        let mut undone = Vec::new();
        match event.kind {
            EventKind::DiskSlowed { node, flush_latency_ns } => {
                let flush = Duration::from_nanos(flush_latency_ns);
                self.node(node).change(now, |r| r.flush = r.flush.max(flush));
            }
            EventKind::NodeCrashed { node, .. } => {
                let written = self.node(node).written.drain(..);
                undone.extend(written.filter(|(_, until)| *until >= now).map(|(what, _)| what));
            }
            _ => {}
        }
        if self.faults.note(event)
            && let Some(node) = event.kind.node()
        {
            let can_store = self.faults.health(node).can_store();
            if self.node(node).can_store != can_store {
                self.node(node).change(now, |r| r.can_store = can_store);
            }
        }
        undone
    }

    fn node(&mut self, node: NodeId) -> &mut Recent<T> {
        let flush = self.flush;
        let fresh = || Recent { flush, can_store: true, written: Vec::new() };
        self.nodes.entry(node).or_insert_with(fresh)
    }
}

impl<T> Recent<T> {
    /// The latest time at which a write made now becomes durable.
    fn durable_at(&self, now: Time) -> Time {
        if self.can_store { now + self.flush * 2 } else { Time::MAX }
    }

    /// Applies a change of the node or its disk, which also affects the writes that are not durable
    /// yet.
    fn change(&mut self, now: Time, change: impl FnOnce(&mut Self)) {
        change(self);
        let until = self.durable_at(now);
        for (_, lost_until) in self.written.iter_mut().filter(|(_, at)| *at >= now) {
            *lost_until = until;
        }
    }
}

#[cfg(test)]
mod tests {
    use super::super::test_events::crashed;
    use super::*;

    const NODE: NodeId = NodeId(1);

    fn at(micros: u64, kind: EventKind) -> Event {
        Event { seq: 1, time: Time::from_nanos(micros * 1_000), kind }
    }

    fn written(at_micros: u64) -> UnflushedWrites<u8> {
        let options = Options { flush_latency_ns: 200_000, ..Options::default() };
        let mut unflushed = UnflushedWrites::new(&options);
        unflushed.write(NODE, Time::from_nanos(at_micros * 1_000), 7);
        unflushed
    }

    #[test]
    fn a_crash_undoes_only_writes_within_two_flush_latencies() {
        assert_eq!(written(100).on_event(&at(500, crashed(1))), [7]);
        assert!(written(100).on_event(&at(501, crashed(1))).is_empty());
        assert!(written(100).on_event(&at(500, crashed(2))).is_empty(), "another node");
    }

    #[test]
    fn writes_do_not_become_durable_while_a_node_is_paused() {
        let mut unflushed = written(100);
        unflushed.on_event(&at(200, EventKind::NodePaused { node: NODE }));
        unflushed.on_event(&at(9_000, EventKind::NodeResumed { node: NODE }));
        assert_eq!(unflushed.on_event(&at(9_400, crashed(1))), [7]);
        let mut unflushed = written(100);
        unflushed.on_event(&at(501, EventKind::NodePaused { node: NODE }));
        assert!(unflushed.on_event(&at(600, crashed(1))).is_empty(), "it was durable before");
    }

    #[test]
    fn writes_wait_for_held_full_and_slow_disks() {
        let node = NODE;
        let held = [EventKind::DiskHeld { node }, EventKind::DiskReleased { node }];
        let full = [EventKind::DiskFilled { node }, EventKind::DiskFreed { node }];
        for [begun, ended] in [held, full] {
            let mut unflushed = written(100);
            unflushed.on_event(&at(200, begun.clone()));
            assert_eq!(unflushed.on_event(&at(9_000, crashed(1))), [7]);
            let mut unflushed = written(100);
            unflushed.on_event(&at(200, begun));
            unflushed.on_event(&at(300, ended));
            assert!(unflushed.on_event(&at(701, crashed(1))).is_empty());
        }
        let mut unflushed = written(100);
        unflushed.on_event(&at(200, EventKind::DiskSlowed { node, flush_latency_ns: 1_000_000 }));
        assert_eq!(unflushed.on_event(&at(2_200, crashed(1))), [7]);
    }
}
