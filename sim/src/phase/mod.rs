//! The four phases as people see them: their plan and their captions. `scenario` carries them out.

mod caption_times;
mod captions;
mod plan;

pub use caption_times::CaptionTimes;
#[cfg(test)]
pub(crate) use captions::CAPTIONS;
pub(crate) use captions::{Caption, phase_caption};
pub use plan::{ExpectedReplica, ObservedReplica, PhasePlan, PlacementMismatch};
