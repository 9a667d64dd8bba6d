//! The lessons. Each has two runs, and ends on what the clients got. Most run one script with a rule and without it. The
//! others compare two choices under load.
//!
//! A script waits for fixed times where the two runs differ, so that both get the same requests and faults. Its last
//! line changes nothing. That line is the cue of the verdict, also in a recording, which has only the commands. Under
//! load, a short wait follows it, so that a reader's next fault is newer than the verdict.

mod elections;
mod keys;
mod logs;
mod members;
mod one_write;
mod replicas;
mod sites;
mod splits;
mod writes;

use super::Scenario;
use super::classroom::CLASSROOM;
use crate::narrator::{
    Claim, Commentary, Deviation, Ending, Guess, LessonView, Measurements, Narrator, Prediction,
    RuleView, SwitchView, Topic, Variant, Words,
};
use crate::options::Options;
use crate::stage::Exchange;
use shardscope_core::client::KeyPattern;
use shardscope_core::id::NodeId;
use shardscope_core::plant::Plant;
pub(in crate::scenario) use sites::in_sites;

/// All lessons, in the order of a course.
pub const LESSONS: &[Lesson] = &[
    one_write::ONE_WRITE,
    writes::MAJORITY,
    writes::FLUSH,
    writes::SERIAL,
    elections::RANDOM,
    elections::VOTE,
    elections::PRE_VOTE,
    writes::READ,
    logs::LOG_CHECK,
    logs::OLD_TERM,
    members::THREE,
    members::JOINT,
    splits::ROUTE,
    splits::EPOCH,
    splits::ATOMIC,
    keys::INCREASING_KEYS,
    replicas::MORE_REPLICAS,
    sites::DATA_CENTRES,
];

/// The stops whose own words depend on a difference from the Raft paper: lesson, stop and difference.
const DEVIATIONS: [(&str, &str, Deviation); 5] = [
    ("why-pre-vote", "asks", Deviation::PreVote),
    ("why-pre-vote", "back", Deviation::RefusalTerm),
    ("why-pre-vote", "deposed", Deviation::RefusalTerm),
    ("why-random", "crash", Deviation::Lease),
    ("why-vote", "ending", Deviation::OneLeader),
];

/// Ends the name of a lesson in the link to its run without the rule.
const OFF: &str = "-off";

/// A scenario that shows why a rule exists, or what a choice costs.
#[derive(Debug)]
pub struct Lesson {
    scenario: Scenario,
    rule: Option<Rule>,
    choice: Option<Choice>,
    /// One for both runs, or one for each.
    predictions: &'static [Prediction],
    /// The topics of the narrator's sentences that link to it.
    explains: &'static [Topic],
}

#[derive(Debug)]
pub(crate) struct Rule {
    pub(crate) label: &'static str,
    switch: Switch,
    instead: &'static str,
}

/// Another way to use the cluster. Both ways are safe, and each has its price.
#[derive(Debug)]
struct Choice {
    label: &'static str,
    about: &'static str,
    /// The second run.
    scenario: Scenario,
    headings: [&'static str; 2],
    /// The lines that stand below each heading.
    results: [fn(&Measurements) -> Vec<String>; 2],
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Switch {
    Plant(Plant),
    NoPreVote,
    EqualTimeouts,
    FourVoters,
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
        LessonView { name, title, about, rule }
    }

    pub(super) fn scenarios(&self) -> impl Iterator<Item = &Scenario> {
        [&self.scenario].into_iter().chain(self.choice.as_ref().map(|it| &it.scenario))
    }

    /// The options of its two runs; `None` for the introduction.
    pub(crate) fn runs(&self, seed: u64) -> Option<[Options; 2]> {
        let first = self.scenario.options(seed);
        let second = match &self.choice {
            Some(choice) => choice.scenario.options(seed),
            None => self.rule.as_ref()?.switch.apply(first.clone()),
        };
        Some([first, second])
    }

    /// What the clients have got at the end of its first or its second run.
    pub(crate) fn results(&self, run: usize, narrator: &Narrator) -> Vec<String> {
        match self.choice.as_ref().zip(narrator.measurements()) {
            Some((choice, measurements)) => choice.results[run](measurements),
            None => narrator.last_request().iter().map(Exchange::result).collect(),
        }
    }

    /// Which run of its lesson has these options. Any other run counts as a first one.
    pub(super) fn variant_of(options: &Options) -> Variant {
        let name = options.scenario.as_str();
        let is_second = Self::named(name).is_some_and(|it| it.scenario.name != name);
        if is_second || Self::rule_off(options).is_some() {
            Variant::Without
        } else {
            Variant::With
        }
    }

    pub(super) fn prediction(&self, variant: Variant) -> Option<&'static Prediction> {
        self.predictions.iter().find(|it| [variant, Variant::Both].contains(&it.variant))
    }

    fn switch_view(&self, variant: Variant) -> Option<SwitchView> {
        let is_flipped = variant == Variant::Without;
        let first = self.scenario.name.to_owned();
        let (label, second, invitation, headings) = match (&self.choice, &self.rule) {
            (Some(it), _) => (it.label, it.scenario.name.into(), (it.label, it.about), it.headings),
            (None, rule) => (
                rule.as_ref()?.label,
                format!("{first}{OFF}"),
                ("Switch it off", "The same run, without the rule"),
                ["With the rule", "Without it"],
            ),
        };
        let (this_run, other_run) = if is_flipped { (second, first) } else { (first, second) };
        let is_on = is_flipped == self.choice.is_some();
        Some(SwitchView { label, is_on, is_flipped, this_run, other_run, invitation, headings })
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

    /// Whether the run is a lesson or the classroom, has given logs, or lacks the rule of a lesson.
    pub(crate) fn applies_to(options: &Options) -> bool {
        options.scenario == CLASSROOM.name
            || !options.given.is_empty()
            || Self::named(&options.scenario).is_some()
            || Self::rule_off(options).is_some()
    }

    /// Adds the lesson of a run, and the links from its sentences to other lessons.
    pub(crate) fn annotate(commentary: &mut Commentary, options: &Options) {
        let lesson = Self::named(&options.scenario);
        commentary.lesson = lesson.map(Self::view);
        commentary.lesson_switch = lesson.and_then(|it| it.switch_view(Self::variant_of(options)));
        commentary.rule_off = Self::rule_off(options).map(|rule| rule.label);
        for step in &mut commentary.steps {
            let own =
                DEVIATIONS.iter().find(|it| (it.0, it.1) == (&options.scenario, &step.caption.id));
            step.deviation = own.map(|it| it.2).or(step.deviation);
            let mut others = LESSONS.iter().filter(|it| it.scenario.name != options.scenario);
            step.why = others
                .find(|it| it.explains.iter().any(|topic| topic.name() == step.topic))
                .map(Self::link);
        }
    }

    /// The lesson that has a scenario with this name.
    pub(crate) fn named(name: &str) -> Option<&'static Self> {
        LESSONS.iter().find(|lesson| lesson.scenarios().any(|it| it.name == name))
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
            // The upper bound is exclusive.
            Self::EqualTimeouts => Options { election_timeout_ms: (1_199, 1_200), ..options },
            Self::FourVoters => Options { voters: 4, ..options },
        }
    }

    fn line(self) -> String {
        match self {
            Self::Plant(plant) => format!("option plant = {}", plant.name()),
            Self::NoPreVote => "option pre_vote = false".into(),
            Self::EqualTimeouts => "option election_timeout_ms = 1199, 1200".into(),
            Self::FourVoters => "option voters = 4".into(),
        }
    }
}

const N1: NodeId = NodeId(1);
const N3: NodeId = NodeId(3);

/// What the scenarios of all lessons have in common.
pub(super) const COMMON: Scenario = Scenario {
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

/// So many clients write that every leader has a queue. Equal links keep the seed from deciding the result.
fn busy_cluster(key_pattern: KeyPattern) -> Options {
    Options {
        clients: 12,
        write_percent: 100,
        link_latency_ns: (1_500_000, 1_500_000),
        key_pattern,
        ..Options::default()
    }
}

/// Five voters, whose leader can copy an old entry without its own.
pub(super) fn one_entry_at_a_time() -> Options {
    Options { nodes: 5, voters: 5, replace_after_ms: 0, entries_per_append: 1, ..small_cluster() }
}

const fn guess(
    text: &'static str,
    claim: Claim,
    if_right: &'static str,
    if_wrong: &'static str,
) -> Guess {
    Guess { text, claim, if_right, if_wrong }
}

/// An answer that neither run bears out.
const fn trap(text: &'static str, claim: Claim, if_wrong: &'static str) -> Guess {
    guess(text, claim, "", if_wrong)
}

/// The first stop of most lessons.
const FIRST_WRITE: Words = Words::Own(
    "The client has written **10** to key 3, through the leader n1.",
    "Each replica has its own copy of the keys. Below them is the end of its log, the list of writes that it applies \
     in order. Each entry begins with its term, and is filled once it is committed. A number such as #1 names the \
     client's request.",
);
