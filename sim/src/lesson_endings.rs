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
    /// What the clients get in each run of the lesson of these options, for their seed. Empty for other runs.
    ///
    /// # Errors
    /// If the script cannot run with this seed.
    pub fn endings(options: &Options) -> Result<Vec<Vec<String>>, Error> {
        let Some(lesson) = Self::named(&options.scenario) else { return Ok(Vec::new()) };
        let play = |(number, options): (usize, Options)| {
            let script = Scenario::named(&options.scenario).map_or("", |it| it.script);
            let mut run = Simulation::without_checkers(&options)?;
            Script::parse(script)?.run(&mut run, WAIT_MAX)?;
            Ok(lesson.results(number, run.narrator()))
        };
        lesson.runs(options.seed).into_iter().flatten().enumerate().map(play).collect()
    }
}
