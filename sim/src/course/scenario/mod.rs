//! Scenarios: the runs of the lessons' files, the four phases with their load, and the course.

mod load;
mod manual_changes;
mod of_file;
mod phases;
mod units;

pub use load::{HotKeys, Load};
pub use of_file::Scenario;
pub(crate) use phases::Phases;
pub use units::CourseUnit;
pub(crate) use units::lesson_about;

/// Ends the name of a lesson in the link to its second run.
const OFF: &str = "-off";
/// Stands between the name of a file and the number of a run that has its own setup.
const NUMBERED: char = '.';
