//! The bug that is planted in a run.
//!
//! It is the extension of the run's runtime. So runs in one process can have different bugs.

use super::Plant;
use crate::runtime::Runtime;

/// The bug that is planted in a run.
pub struct Planted(Option<Plant>);

impl Planted {
    /// To be set as the extension of the run's runtime.
    pub fn new(plant: Option<Plant>) -> Self {
        Self(plant)
    }
}

pub(crate) fn is_on(plant: Plant) -> bool {
    current() == Some(plant)
}

pub(crate) fn is_any() -> bool {
    current().is_some()
}

fn current() -> Option<Plant> {
    Runtime::with_extension(|run: &Planted| run.0)?.filter(|_| !Runtime::has_real_clock())
}

#[cfg(test)]
mod tests {
    use std::rc::Rc;

    use super::*;
    use crate::runtime::{Clock, Owner, Time, WakeOrder};

    struct HostClock;

    impl Clock for HostClock {
        fn now(&self) -> Time {
            Time::ZERO
        }
    }

    #[test]
    fn only_a_simulated_run_can_have_a_bug() {
        let has_bug = |runtime: Runtime| {
            runtime.set_extension(Rc::new(Planted::new(Some(Plant::RetryAppliedAgain))));
            runtime.enter(Owner::WORLD, || is_on(Plant::RetryAppliedAgain))
        };
        assert!(has_bug(Runtime::new(1, WakeOrder::Fifo)));
        assert!(!has_bug(Runtime::with_clock(Box::new(HostClock), 1)));
    }
}
