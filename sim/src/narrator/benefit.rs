//! Measures a scenario's figure before its change, and again at its end.

use super::step::Step;
use crate::observer::ClusterHistory;
use crate::scenario::{Benefit, Figure};
use shardscope_core::runtime::Time;

pub(super) struct Measurement {
    benefit: Benefit,
    before: Option<u64>,
}

impl Measurement {
    pub(super) fn new(benefit: Benefit) -> Self {
        Self { benefit, before: None }
    }

    pub(super) fn update(&mut self, history: &ClusterHistory, now: Time) {
        let due = Time::ZERO + self.benefit.measured_at;
        if self.before.is_none() && now > due {
            self.before = Some(self.figure(history, due));
        }
    }

    /// `None` if no request succeeded in one of the two seconds.
    pub(super) fn finish(self, history: &ClusterHistory, now: Time) -> Option<Step> {
        let (before, after) = (self.before?, self.figure(history, now));
        (before > 0 && after > 0).then_some(Step::Benefit {
            figure: self.benefit.figure,
            before,
            after,
        })
    }

    fn figure(&self, history: &ClusterHistory, at: Time) -> u64 {
        match self.benefit.figure {
            Figure::Throughput => history.load.all(at).0.into(),
            Figure::Latency(client) => history.load.latency_of(client, at).median_ns,
        }
    }
}
