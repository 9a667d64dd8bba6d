//! Scenarios: the four phases with their load, the lessons, the challenges, the course, and the other built-in scenarios.

mod builtin_scenarios;
mod challenges;
mod course;
mod load;
mod manual_changes;
mod phases;

pub use builtin_scenarios::{LESSONS, Lesson, SCENARIOS, Scenario};
pub(crate) use challenges::Requirement;
pub use challenges::{CHALLENGES, Challenge};
pub use course::CourseUnit;
pub use load::{HotKeys, Load};
pub(crate) use phases::Phases;
