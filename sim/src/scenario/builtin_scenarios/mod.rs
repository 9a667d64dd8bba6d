//! The built-in scenarios: a script with captions each. The page's gallery lists them, and links
//! name them.
//!
//! This is data only. The captions of a scenario are shown in order, each once its event has
//! happened. To add a scenario, define it in one of the files of this folder and add it to
//! [`SCENARIOS`]; a native test runs each of them.

mod faults;
mod merge;
mod reads;
mod use_cases;

use std::time::Duration;

use crate::options::Options;
use crate::phase::Caption;
use crate::view::ScenarioView;
use shardscope_core::event::{EventKind, Role};
use shardscope_core::id::ClientId;

/// A built-in scenario.
#[derive(Debug)]
pub struct Scenario {
    /// Its name in links.
    pub name: &'static str,
    /// The question that it answers.
    pub title: &'static str,
    /// The answer, in a sentence or two.
    pub about: &'static str,
    /// The properties that it shows: the id and name of each, as the checkers list them.
    pub property: &'static str,
    /// The id of the property that it violates; `None` if all hold.
    pub finds: Option<&'static str>,
    /// Whether it shows a benefit of sharding. Otherwise it shows how the cluster handles a fault.
    pub speeds_up: bool,
    /// Its script: see [`Script`](crate::Script).
    pub script: &'static str,
    /// The options of its run, without seed and scenario name.
    pub(crate) options: fn() -> Options,
    /// Its captions, in order.
    pub(crate) captions: &'static [Caption],
    /// The figure that it improves, and with which it ends.
    pub(crate) benefit: Option<Benefit>,
}

/// A figure to compare before and after the change of a scenario.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Benefit {
    pub(crate) figure: Figure,
    /// When it is first measured.
    pub(crate) measured_at: Duration,
}

#[derive(Clone, Copy, Debug)]
pub(crate) enum Figure {
    /// Requests per second.
    Throughput,
    /// The median latency of a client, in nanoseconds.
    Latency(ClientId),
}

impl Scenario {
    /// The built-in scenario with this name.
    #[must_use]
    pub fn named(name: &str) -> Option<&'static Self> {
        SCENARIOS.iter().find(|scenario| scenario.name == name)
    }

    /// The options of its run.
    #[must_use]
    pub fn options(&self, seed: u64) -> Options {
        Options { seed, scenario: self.name.into(), ..(self.options)() }
    }
}

impl From<&Scenario> for ScenarioView {
    fn from(s: &Scenario) -> Self {
        Self {
            name: s.name.into(),
            title: s.title.into(),
            about: s.about.into(),
            property: s.property.into(),
            is_found_false: s.finds.is_some(),
            speeds_up: s.speeds_up,
            script: s.script.into(),
        }
    }
}

/// A caption: its sentence and details, the OpenRaft call and TiKV's term, and the event that shows
/// it.
const fn caption(
    id: &'static str,
    [say, more]: [&'static str; 2],
    [call, tikv]: [&'static str; 2],
    is_shown_by: fn(&EventKind) -> bool,
) -> Caption {
    Caption { id, say, more, call, tikv, is_shown_by, ..Caption::BLANK }
}

/// The caption of the merge scenario with this id.
pub(crate) fn merge_caption(id: &str) -> Option<&'static Caption> {
    merge::MERGE.captions.iter().find(|caption| caption.id == id)
}

/// Whether a replica became the leader.
fn is_elected(e: &EventKind) -> bool {
    matches!(e, EventKind::RoleChanged { role: Role::Leader, .. })
}

/// All built-in scenarios, in the order of the gallery.
pub const SCENARIOS: &[Scenario] = &[
    faults::LEADER_CRASH,
    faults::SPLIT_UNDER_LOAD,
    faults::STALE_ROUTE,
    faults::LAGGING_LEARNER,
    faults::MINORITY,
    faults::MOVE_BACK,
    faults::CRASH_IN_SPLIT,
    merge::MERGE,
    reads::READ_AFTER_RESTART,
    reads::STALE_LEASE_READ,
    use_cases::HORIZONTAL_SCALING,
    use_cases::LOAD_BALANCING,
    use_cases::DATA_LOCALITY,
    use_cases::RESOURCE_ISOLATION,
    use_cases::THOUSAND_ASLEEP,
];
