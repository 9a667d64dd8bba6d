//! The four phases as people see them: their plan and their captions. `scenario` carries them out.

mod captions;
mod plan;

#[cfg(test)]
pub(crate) use captions::CAPTIONS;
pub(crate) use captions::{Caption, phase_caption};
pub use plan::{CaptionTimes, ExpectedReplica, ObservedReplica, PhasePlan, PlacementMismatch};
