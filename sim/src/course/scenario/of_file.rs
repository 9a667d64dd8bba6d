//! One run of a lesson's file: how links name it, and how options say which one they belong to.

use std::rc::Rc;

use super::units::rule_of;
use super::{CourseUnit, NUMBERED, OFF};
use crate::course::lesson::{Goal, Lesson, Style, random_logs};
use crate::error::ScriptError;
use crate::options::{Given, Options};
use crate::view::ScenarioView;

/// The name of a lesson that is not built in.
const OWN: &str = "lesson";
/// The heading in the contents of the scenarios that show a benefit of sharding.
const BENEFITS: &str = "Speed it up";

/// A run with its options, commands and words, as a Markdown file describes it. The built-in ones are in `course/`.
#[derive(Clone, Debug)]
pub struct Scenario {
    pub(crate) lesson: Rc<Lesson>,
    /// Its position among the runs of that file.
    pub(crate) run: usize,
    /// Its line in the contents; `None` if it is not built in.
    unit: Option<CourseUnit>,
}

impl Scenario {
    /// The built-in scenario with this name, such as `leader-crash` or `why-flush-off`.
    #[must_use]
    pub fn named(name: &str) -> Option<Self> {
        let unit = CourseUnit::of_run(name)?;
        let lesson = Rc::new(Lesson::parse(&unit.text()?).ok()?);
        Self { lesson, run: 0, unit: Some(unit) }.with_name(name)
    }

    fn with_name(&self, name: &str) -> Option<Self> {
        self.runs().find(|it| it.name() == name)
    }

    /// All runs of the same file.
    pub(crate) fn runs(&self) -> impl Iterator<Item = Self> {
        (0..).map_while(|run| self.with_run(run))
    }

    /// The first run of a lesson's file.
    ///
    /// # Errors
    /// [`ScriptError`] names a line with a mistake.
    pub fn parse(text: &str) -> Result<Self, ScriptError> {
        Ok(Self { lesson: Rc::new(Lesson::parse(text)?), run: 0, unit: None })
    }

    /// The scenario that these options follow. The page's module knows only those whose files it has been given.
    #[must_use]
    pub fn of(options: &Options) -> Option<Self> {
        let scenario = match options.lesson.as_str() {
            "" => Self::named(&options.scenario)?,
            text => Self::parse(text).ok()?.with_name(&options.scenario)?,
        };
        // Some recordings name the first run, and differ from it only by their options.
        if scenario.lesson.lacks_rule(options) { scenario.with_run(1) } else { Some(scenario) }
    }

    /// The built-in scenarios of the gallery, without the content of their files.
    pub fn gallery() -> impl Iterator<Item = ScenarioView> {
        let has_card = |it: &CourseUnit| it.path.starts_with("scenarios/") && !it.about.is_empty();
        CourseUnit::listed().filter(has_card).map(|it| ScenarioView {
            name: it.name.into(),
            title: it.title.into(),
            about: it.about.into(),
            shows_benefit: it.chapter == BENEFITS,
            ..ScenarioView::default()
        })
    }

    /// Another run of the same file. The first one is 0.
    #[must_use]
    pub fn with_run(&self, run: usize) -> Option<Self> {
        (run < self.lesson.runs.len()).then(|| Self { run, ..self.clone() })
    }

    /// Its name in links.
    #[must_use]
    pub fn name(&self) -> String {
        let first = self.unit.map_or(OWN, |it| it.name);
        match self.unit.and_then(CourseUnit::second_name) {
            _ if self.run == 0 => first.into(),
            _ if self.lesson.switch.is_none() => format!("{first}{NUMBERED}{}", self.run + 1),
            Some(second) => second.into(),
            None => format!("{first}{OFF}"),
        }
    }

    /// The options of its run.
    #[must_use]
    pub fn options(&self, seed: u64) -> Options {
        let setup = self.lesson.setup_of(self.run);
        self.options_with(seed, &|options| random_logs(options, setup))
    }

    /// `draw` is called if the run has random logs.
    pub(crate) fn options_with(&self, seed: u64, draw: &dyn Fn(&Options) -> Vec<Given>) -> Options {
        let Lesson { runs, shared_text, .. } = &*self.lesson;
        let mut options =
            self.lesson.options(self.run, seed).expect("they were checked with the file");
        if runs[self.lesson.setup_of(self.run)].has_random_logs {
            options.given = draw(&options);
        }
        let lesson = if self.unit.is_some() { String::new() } else { shared_text.clone() };
        Options { scenario: self.name(), lesson, ..options }
    }

    /// Its file as others get it. For a homework, that is the students' copy.
    #[must_use]
    #[doc(hidden)]
    pub fn shared_text(&self) -> &str {
        &self.lesson.shared_text
    }

    /// Whether its tasks are handed in.
    #[must_use]
    pub fn is_homework(&self) -> bool {
        self.lesson.is_homework
    }

    pub(crate) fn goal(&self) -> Option<&Goal> {
        self.lesson.runs[self.run].goal.as_ref()
    }

    /// Its commands: see [`Script`](crate::Script).
    #[must_use]
    pub fn script(&self) -> &str {
        &self.lesson.runs[self.run].script
    }

    /// Its script, if that only prepares the cluster for a teacher's own commands; otherwise empty.
    #[must_use]
    #[doc(hidden)]
    pub fn setup_script(&self) -> String {
        let is_command = |line: &&str| !line.is_empty() && *line != "mark";
        let lines = self.script().lines().filter(|_| self.lesson.style == Style::Classroom);
        lines.filter(is_command).collect::<Vec<_>>().join("\n")
    }

    /// The id of the property that it violates; `None` if all hold.
    #[must_use]
    pub fn finds(&self) -> Option<&str> {
        Some(self.lesson.violates.as_str()).filter(|it| !it.is_empty())
    }

    /// What the page shows of it.
    #[must_use]
    pub fn view(&self) -> ScenarioView {
        ScenarioView {
            name: self.name(),
            title: self.lesson.title.clone(),
            about: self.lesson.about.clone(),
            property: self.lesson.properties.clone(),
            violates_property: self.finds().is_some(),
            shows_benefit: self.unit.is_some_and(|it| it.chapter == BENEFITS),
            script: self.script().into(),
        }
    }

    /// The label of the rule that a run lacks. Outside its lesson, an ordinary option is only a setting.
    pub(crate) fn rule_off(scenario: Option<&Self>, options: &Options) -> Option<String> {
        let switch = scenario.filter(|it| it.run == 1).and_then(|it| it.lesson.switch.as_ref());
        let own = switch.filter(|it| it.is_rule).map(|it| it.label.as_str());
        own.or_else(|| rule_of(options.plant?)).map(Into::into)
    }

    /// Whether the stage follows every entry and message of a run from its start.
    pub(crate) fn is_detailed(scenario: Option<&Self>, options: &Options) -> bool {
        scenario.is_some_and(|it| it.lesson.style != Style::Story)
            || !options.given.is_empty()
            || options.plant.and_then(rule_of).is_some()
    }
}
