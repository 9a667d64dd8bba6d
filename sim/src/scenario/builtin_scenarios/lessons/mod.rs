//! The lessons. Each runs one script with a rule and without it, and ends on what its client got.
//!
//! A script waits for fixed times where the two runs differ, so that both get the same requests and faults. Its last
//! line changes nothing. That line is the cue of the verdict, also in a recording, which has only the commands.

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

mod one_write;
mod splits;
mod voters;
mod writes;

use super::Scenario;
use crate::narrator::{Commentary, Ending, LessonView, RuleView, Topic, Words};
use crate::options::Options;
use shardscope_core::id::NodeId;
use shardscope_core::plant::Plant;

/// All lessons, in the order of a course.
pub const LESSONS: &[Lesson] = &[
    one_write::ONE_WRITE,
    writes::MAJORITY,
    writes::FLUSH,
    writes::READ,
    writes::SERIAL,
    voters::THREE,
    voters::PRE_VOTE,
    voters::JOINT,
    splits::ROUTE,
    splits::EPOCH,
    splits::ATOMIC,
];

/// Ends the name of a lesson in the link to its run without the rule.
const OFF: &str = "-off";

/// A scenario that shows why a rule exists.
#[derive(Debug)]
pub struct Lesson {
    pub(super) scenario: Scenario,
    rule: Option<Rule>,
    /// The topics of the narrator's sentences that link to it.
    explains: &'static [Topic],
}

#[derive(Debug)]
pub(crate) struct Rule {
    pub(crate) label: &'static str,
    switch: Switch,
    instead: &'static str,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Switch {
    Plant(Plant),
    NoPreVote,
    TwoVoters,
}

impl Lesson {
    /// The options for a name such as `why-flush-off`.
    #[must_use]
    pub fn options_without_rule(name: &str, seed: u64) -> Option<Options> {
        let lesson = Self::named(name.strip_suffix(OFF)?)?;
        Some(lesson.rule.as_ref()?.switch.apply(lesson.scenario.options(seed)))
    }

    /// What the page shows of it.
    #[must_use]
    pub fn view(&self) -> LessonView {
        let Scenario { name, title, about, .. } = self.scenario;
        let rule = self.rule.as_ref().map(|&Rule { label, switch, instead }| RuleView {
            label,
            instead,
            option: switch.line(),
            name_without: format!("{name}{OFF}"),
        });
        let next = LESSONS.iter().skip_while(|it| it.scenario.name != name).nth(1);
        LessonView { name, title, about, rule, next: next.map(Self::link) }
    }

    /// The rule that these options switch off. Outside its lesson, an ordinary option is only a setting.
    pub(crate) fn rule_off(options: &Options) -> Option<&'static Rule> {
        LESSONS.iter().find_map(|lesson| {
            lesson.rule.as_ref().filter(|rule| match rule.switch {
                Switch::Plant(plant) => options.plant == Some(plant),
                setting => {
                    lesson.scenario.name == options.scenario
                        && setting.apply(options.clone()) == *options
                }
            })
        })
    }

    /// Whether the run is a lesson, or lacks the rule of one.
    pub(crate) fn applies_to(options: &Options) -> bool {
        Self::named(&options.scenario).is_some() || Self::rule_off(options).is_some()
    }

    /// Adds the lesson of a run, and the links from its sentences to other lessons.
    pub(crate) fn annotate(commentary: &mut Commentary, options: &Options) {
        commentary.lesson = Self::named(&options.scenario).map(Self::view);
        commentary.rule_off = Self::rule_off(options).map(|rule| rule.label);
        for step in &mut commentary.steps {
            let mut others = LESSONS.iter().filter(|it| it.scenario.name != options.scenario);
            step.why = others
                .find(|it| it.explains.iter().any(|topic| topic.name() == step.topic))
                .map(Self::link);
        }
    }

    fn named(name: &str) -> Option<&'static Self> {
        LESSONS.iter().find(|lesson| lesson.scenario.name == name)
    }

    fn link(&self) -> (&'static str, &'static str) {
        (self.scenario.name, self.scenario.title)
    }
}

impl Switch {
    fn apply(self, options: Options) -> Options {
        match self {
            Self::Plant(plant) => Options { plant: Some(plant), ..options },
            Self::NoPreVote => Options { pre_vote: false, ..options },
            Self::TwoVoters => Options { voters: 2, ..options },
        }
    }

    fn line(self) -> String {
        match self {
            Self::Plant(plant) => format!("option plant = {}", plant.name()),
            Self::NoPreVote => "option pre_vote = false".into(),
            Self::TwoVoters => "option voters = 2".into(),
        }
    }
}

const N1: NodeId = NodeId(1);
const N3: NodeId = NodeId(3);

/// What the scenarios of all lessons have in common.
const COMMON: Scenario = Scenario {
    name: "",
    title: "",
    about: "",
    property: "",
    finds: None,
    speeds_up: false,
    script: "",
    options: small_cluster,
    stops: &[],
    ending: Ending::LastStop,
};

/// Links and flushes take about equally long, so that each can be seen, and a script can aim between them on any seed.
fn small_cluster() -> Options {
    Options {
        nodes: 3,
        clients: 1,
        last_key: 4,
        node_capacity: 0,
        link_latency_ns: (2_000_000, 2_400_000),
        link_jitter_ns: 100_000,
        flush_latency_ns: 2_000_000,
        ..Options::default()
    }
}

/// The first stop of most lessons.
const FIRST_WRITE: Words = Words::Own(
    "The client has written **10** to key 3, through the leader n1.",
    "Each replica has its own copy of the keys. Below them is the end of its log, the list of writes that it applies \
     in order. Each entry begins with its term, and is filled once it is committed. A number such as #1 names the \
     client's request.",
);
