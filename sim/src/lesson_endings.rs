//! Plays both runs of a lesson, so that the page can show their endings side by side.

use std::time::Duration;

use crate::error::Error;
use crate::options::Options;
use crate::scenario::{Lesson, Scenario};
use crate::script::Script;
use crate::simulation::Simulation;

/// No lesson waits this long for an event.
const WAIT_MAX: Duration = Duration::from_secs(30);

impl Lesson {
    /// What the client gets in the lesson of these options, with its rule and without it, for their seed. Empty for
    /// other runs.
    ///
    /// # Errors
    /// If the script cannot run with this seed.
    pub fn endings(options: &Options) -> Result<Vec<String>, Error> {
        let Some((scenario, without)) =
            Scenario::named(options.scenario_name()).zip(Self::without_rule(options))
        else {
            return Ok(Vec::new());
        };
        let play = |options: Options| {
            let mut run = Simulation::without_checkers(&options)?;
            Script::parse(scenario.script)?.run(&mut run, WAIT_MAX)?;
            Ok(run.last_result())
        };
        [scenario.options(options.seed), without].into_iter().map(play).collect()
    }
}
