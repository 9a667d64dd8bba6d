//! Scenarios: the runs of the lessons' files, the four phases with their load, the challenges, and the course.

mod challenges;
mod course;
mod load;
mod manual_changes;
mod of_file;
mod phases;

pub(crate) use challenges::Requirement;
pub use challenges::{CHALLENGES, Challenge};
pub use course::CourseUnit;
pub(crate) use course::lesson_about;
pub use load::{HotKeys, Load};
pub use of_file::Scenario;
pub(crate) use phases::Phases;

/// Ends the name of a lesson in the link to its second run.
const OFF: &str = "-off";
