//! Scenarios: the four phases, and the built-in scenarios.

mod builtin_scenarios;
mod phases;

pub use builtin_scenarios::{SCENARIOS, Scenario};
pub(crate) use phases::Phases;
