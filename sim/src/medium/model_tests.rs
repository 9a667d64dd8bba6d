//! Compares a disk on the simulated medium with a simple model, under any writes, waits and
//! crashes.

use std::collections::BTreeMap;
use std::ops::{Bound, RangeBounds};

use proptest::collection::vec;
use proptest::prelude::*;

use super::*;
use shardscope_core::disk::Batch;
use shardscope_core::runtime::WakeOrder;

fn rows(disk: &Disk<u64, u64>) -> Vec<(u64, u64)> {
    disk.scan(.., |rows| rows.map(|(k, v)| (*k, *v)).collect())
}

/// A step of a test. Keys are from a small range, so that steps overlap.
#[derive(Clone, Debug)]
enum Action {
    Write(Vec<Step>),
    /// Waits this many microseconds.
    Wait(u64),
    Crash,
}

#[derive(Clone, Debug)]
enum Step {
    Put(u64, u64),
    Delete(Bound<u64>, Bound<u64>),
}

const KEYS: u64 = 12;
const LATENCY_US: u64 = 100;

/// The model: all batches, and how many of them are durable.
#[derive(Default)]
struct Model {
    batches: Vec<Vec<Step>>,
    durable: usize,
    /// When the flush in progress ends, and how many batches are durable then.
    flush: Option<(u64, usize)>,
    now_us: u64,
}

impl Model {
    fn rows(&self, batches: usize) -> Vec<(u64, u64)> {
        let mut rows = BTreeMap::new();
        for step in self.batches[..batches].iter().flatten() {
            match *step {
                Step::Put(key, value) => _ = rows.insert(key, value),
                Step::Delete(from, to) => rows.retain(|key, _| !(from, to).contains(key)),
            }
        }
        rows.into_iter().collect()
    }

    fn start_flush(&mut self) {
        if self.flush.is_none() && self.batches.len() > self.durable {
            self.flush = Some((self.now_us + LATENCY_US, self.batches.len()));
        }
    }

    fn wait(&mut self, us: u64) {
        let end = self.now_us + us;
        while let Some((due, durable)) = self.flush.take_if(|(due, _)| *due <= end) {
            (self.now_us, self.durable) = (due, durable);
            self.start_flush();
        }
        self.now_us = end;
    }

    fn crash(&mut self) -> usize {
        self.flush = None;
        let lost = self.batches.len() - self.durable;
        self.batches.truncate(self.durable);
        lost
    }
}

fn bounds() -> impl Strategy<Value = (Bound<u64>, Bound<u64>)> {
    let bound = |at| {
        prop_oneof![Just(Bound::Unbounded), Just(Bound::Included(at)), Just(Bound::Excluded(at))]
    };
    // The end is greater than the start: `BTreeMap::range` panics otherwise.
    (0..KEYS, 1..=KEYS).prop_flat_map(move |(from, width)| (bound(from), bound(from + width)))
}

fn action() -> impl Strategy<Value = Action> {
    let step = prop_oneof![
        3 => (0..KEYS, any::<u64>()).prop_map(|(key, value)| Step::Put(key, value)),
        1 => bounds().prop_map(|(from, to)| Step::Delete(from, to)),
    ];
    prop_oneof![
        6 => vec(step, 0..6).prop_map(Action::Write),
        4 => (0..2 * LATENCY_US).prop_map(Action::Wait),
        1 => Just(Action::Crash),
    ]
}

proptest! {
    /// Given any writes, waits and crashes, then the disk always shows all written rows, counts the
    /// durable ones, and keeps exactly the durable batches after a crash.
    #[test]
    fn a_disk_matches_the_model(
        actions in vec(action(), 0..60),
    ) {
        let runtime = Runtime::new(1, WakeOrder::Fifo);
        let owner = Owner { node: 1, scope: 0 };
        let latency = Duration::from_micros(LATENCY_US);
        let disk = Disk::with_medium(Rc::new(SimulatedMedium::new(runtime.clone(), owner, latency)));
        let mut model = Model::default();
        for action in actions {
            match action {
                Action::Write(steps) => {
                    let mut batch = Batch::default();
                    for step in &steps {
                        match *step {
                            Step::Put(key, value) => batch.put(key, value),
                            Step::Delete(from, to) => batch.delete_range((from, to)),
                        };
                    }
                    drop(disk.write_durable(batch));
                    model.batches.push(steps);
                    model.start_flush();
                }
                Action::Wait(us) => {
                    let end = runtime.now() + Duration::from_micros(us);
                    while runtime.fire_next(end).is_some() {}
                    model.wait(us);
                }
                Action::Crash => {
                    prop_assert_eq!(disk.crash() as usize, model.crash());
                }
            }
            let (written, durable) =
                (model.rows(model.batches.len()), model.rows(model.durable));
            prop_assert_eq!(disk.row_counts(), (written.len(), durable.len()));
            prop_assert_eq!(rows(&disk), written);
        }
        runtime.shutdown();
    }
}
