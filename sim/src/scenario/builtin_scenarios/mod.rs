//! The built-in scenarios: a question, a script, the steps to tell, and an answer. The page's gallery lists them, and
//! links name them.
//!
//! This is data only: the narrator finds and words the steps. To add a scenario, define it in one of the files of this
//! folder and add it to [`SCENARIOS`]; a native test runs each of them.

/// The stops of a scenario: the id of each caption, and the pattern of its step. `?` marks an optional one.
macro_rules! stops {
    ($($id:literal $mark:tt $step:pat $(if $guard:expr)?,)*) => {
        &[$(crate::narrator::Stop {
            id: $id,
            matches: |cue| matches!(cue, crate::narrator::Cue::Step($step) $(if $guard)?),
            is_optional: stops!(@is_optional $mark),
            variant: crate::narrator::Variant::Both,
            words: crate::narrator::Words::OfStep,
        }),*]
    };
    (@is_optional ?) => { true };
    (@is_optional :) => { false };
}

/// The stops of a lesson: the runs that have it, the id of its caption, the pattern of its cue, and its words.
macro_rules! lesson_stops {
    ($($variant:ident $id:literal: $cue:pat => $words:expr,)*) => {
        &[$(crate::narrator::Stop {
            id: $id,
            matches: |cue| matches!(cue, $cue),
            is_optional: false,
            variant: crate::narrator::Variant::$variant,
            words: $words,
        }),*]
    };
}

mod classroom;
mod faults;
mod lessons;
mod merge;
mod reads;
mod use_cases;

use crate::narrator::{Ending, Impact, Outline, Stop, Variant};
use crate::options::Options;
use crate::view::ScenarioView;
pub(super) use lessons::in_sites;
pub use lessons::{LESSONS, Lesson};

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
    /// The steps that it tells, in order.
    stops: &'static [Stop],
    ending: Ending,
}

impl Scenario {
    /// The built-in scenario with this name.
    #[must_use]
    pub fn named(name: &str) -> Option<&'static Self> {
        Self::all().find(|scenario| scenario.name == name)
    }

    pub(crate) fn all() -> impl Iterator<Item = &'static Self> {
        LESSONS.iter().flat_map(Lesson::scenarios).chain([&classroom::CLASSROOM]).chain(SCENARIOS)
    }

    /// The options of its run.
    #[must_use]
    pub fn options(&self, seed: u64) -> Options {
        Options { seed, ..(self.options)() }.with_scenario(self.name)
    }

    /// The script that prepares the classroom, if these are its options; otherwise empty.
    #[must_use]
    #[doc(hidden)]
    pub fn setup_script(options: &Options) -> &'static str {
        let Self { name, script, .. } = classroom::CLASSROOM;
        if options.scenario == name { script } else { "" }
    }

    pub(crate) fn outline(&self, options: &Options) -> Outline {
        let variant = Lesson::variant_of(options);
        let stops = self.stops.iter().filter(|it| [variant, Variant::Both].contains(&it.variant));
        let prediction = Lesson::named(self.name).and_then(|it| it.prediction(variant));
        Outline::new(self.script, stops.collect(), self.ending, self.about, prediction)
    }
}

impl From<&Scenario> for ScenarioView {
    fn from(s: &Scenario) -> Self {
        Self {
            name: s.name.into(),
            title: s.title.into(),
            about: s.about.into(),
            property: s.property.into(),
            violates_property: s.finds.is_some(),
            shows_benefit: s.speeds_up,
            script: s.script.into(),
        }
    }
}

fn failures(impact: &Impact) -> String {
    match impact.failed {
        0 => "**no request failed**".into(),
        failed => format!("**{failed}** of the requests failed"),
    }
}

/// The built-in scenarios of the gallery. [`Scenario::named`] also finds the lessons and the classroom.
pub const SCENARIOS: &[Scenario] = &[
    faults::LEADER_CRASH,
    faults::SPLIT_UNDER_LOAD,
    faults::STALE_ROUTE,
    faults::LAGGING_LEARNER,
    faults::LOST_DISK,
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
