//! The course: lessons and scenarios, their narration, and the tasks of their readers.
//!
//! The cluster, the checkers and the observer import nothing from here. [`Simulation`](crate::Simulation) joins both
//! sides, so it stands between the modules of the course:
//!
//! | above it | |
//! | --- | --- |
//! | `homework` | marks what students hand in |
//! | `article` | plays the runs of a lesson, and completes its text |
//! | `exercise` | judges a reader's moves against a goal |
//!
//! | below it | |
//! | --- | --- |
//! | `scenario` | carries out the four phases, and finds the files of scenarios |
//! | `narrator` | turns what happens into sentences |
//! | `lesson` | reads the file of a lesson or a scenario |
//! | `stage` | reads what the page draws beside a sentence |
//! | `run_history` | keeps what has happened, as far as claims ask about it |

pub(crate) mod article;
pub(crate) mod deviation;
pub(crate) mod exercise;
pub(crate) mod homework;
pub(crate) mod lesson;
pub(crate) mod narrator;
pub(crate) mod run_history;
pub(crate) mod scenario;
pub(crate) mod stage;
pub(crate) mod topic;
