//! All sentences of a run as the page gets them, with the headline last.
//!
//! The view has the story, a script's own captions, and the engine's statement if that is more important. The narrator's
//! newest step is the headline instead if it is recent, and no older than all of these.

use std::time::Duration;

use serde::Serialize;

use super::{LessonView, Narrator, Part, SplitEntry, ToldStep, wording};
use crate::close_up::{Board, CloseUp, Remembered, Subject};
use crate::cluster::Cluster;
use crate::command::Command;
use crate::view::{Availability, CaptionView, Obstacle, Statement, Trouble, View};
use shardscope_core::id::{NodeId, ShardId};
use shardscope_core::runtime::Time;

/// A step is the headline for at most this long. Then the state of the cluster matters more.
const HEADLINE_MAX: Duration = Duration::from_secs(1);
/// A phase that takes longer than this is waiting for something.
const PHASE_MAX: Duration = Duration::from_secs(3);

/// What the narrator has told up to now.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
#[cfg_attr(feature = "types", derive(ts_rs::TS))]
#[serde(rename_all = "camelCase")]
#[non_exhaustive]
pub struct Commentary {
    /// The view's captions and the narrator's latest steps. The last one is the headline.
    pub steps: Vec<StepCaption>,
    /// Whether the headline is a step that the view lacks. Otherwise it is the view's newest caption.
    pub has_headline: bool,
    /// Whether a command still lacks the step that says how it ended, or why it is stuck.
    pub owes_answer: bool,
    /// The newest split entry that a leader has proposed.
    pub split_entry: Option<SplitEntry>,
    /// Always `None`.
    #[deprecated(note = "the phases continue from any layout")]
    #[serde(skip)]
    pub move_back: Option<Command>,
    /// The node that is down or paused, and without which the running phase cannot end.
    pub awaited_node: Option<u16>,
    /// The lesson that the run belongs to.
    pub lesson: Option<LessonView>,
    /// Whether it has had no commands but those of that lesson.
    pub follows_lesson: bool,
    /// The label of the rule that is switched off, by a lesson or by a script.
    pub rule_off: Option<&'static str>,
    /// The picture of such a run, if it is small enough to show every value.
    pub board: Option<Board>,
    /// The challenge that the run belongs to.
    pub challenge: Option<ChallengeView>,
}

/// A challenge, as the page shows it.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize)]
#[cfg_attr(feature = "types", derive(ts_rs::TS), ts(rename = "Challenge"))]
pub struct ChallengeView {
    /// Its name in links.
    pub(crate) name: &'static str,
    /// Its task in a few words.
    pub(crate) title: &'static str,
    /// Its task in a sentence.
    pub(crate) goal: &'static str,
    /// How the test measures it.
    pub(crate) method: &'static str,
    /// What helps.
    pub(crate) hint: &'static str,
    /// The name and the title of the next one.
    pub(crate) next: Option<(&'static str, &'static str)>,
}

impl StepCaption {
    /// The first sentence of a challenge.
    pub(crate) fn of_challenge(challenge: &ChallengeView, at: Time) -> Self {
        let sentence = wording::Sentence::new("goal", challenge.goal, challenge.method);
        Self {
            caption: sentence.caption(sentence.topic.into(), 0, at),
            topic: sentence.topic,
            shard: None,
            nodes: Vec::new(),
            holds_ns: Some(at.as_nanos()),
            close_up: None,
            why: None,
        }
    }
}

/// What the running phase waits for.
#[derive(Clone, Copy)]
pub(crate) struct PhaseState {
    /// When the phase began, if a script waits for its end.
    pub(crate) awaited_since: Option<Time>,
    pub(crate) awaits_placement: bool,
    pub(crate) awaited_node: Option<NodeId>,
}

/// The caption of a step.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
#[cfg_attr(feature = "types", derive(ts_rs::TS))]
#[serde(rename_all = "camelCase")]
#[non_exhaustive]
pub struct StepCaption {
    /// Its words and its time.
    #[serde(flatten)]
    pub caption: CaptionView,
    /// The kind of step; empty for the engine's statements and a script's own captions.
    pub topic: &'static str,
    /// The shard that it is about.
    pub shard: Option<u64>,
    /// The nodes that it is about; empty for all.
    pub nodes: Vec<u16>,
    /// When its picture is clearest, such as while its message travels; `None` until that is known.
    pub holds_ns: Option<u64>,
    /// The picture of its subject now. Only the headline has one, and the other steps of its instant.
    pub close_up: Option<CloseUp>,
    /// The name and the question of the lesson that explains it.
    pub why: Option<(&'static str, &'static str)>,
}

impl Narrator {
    /// Before `authored_until`, a script has its own captions, so the narrator adds only setbacks.
    pub(crate) fn commentary(
        &self,
        cluster: &Cluster,
        view: &View,
        authored_until: Time,
        phase: PhaseState,
    ) -> Commentary {
        // The engine's statements would interrupt a lesson.
        let lesson = self.is_in_lesson().then(|| self.story());
        let captions = lesson.as_ref().unwrap_or(&view.captions);
        let of_view = captions.iter().map(|caption| {
            let told =
                self.told.iter().find(|it| it.id == caption.id && caption.statement.is_none());
            (caption.clone(), told)
        });
        let others = self.told.iter().filter(|told| {
            !told.is_story() && (told.at >= authored_until || told.part == Part::Setback)
        });
        let newest_ns = captions.last().and_then(|caption| caption.told_ns);
        let mut has_headline = others.clone().next_back().is_some_and(|last| {
            self.is_recent(last, cluster.runtime.now())
                && newest_ns
                    .is_none_or(|ns| ns + u64::from(self.is_overtaken) <= last.at.as_nanos())
        });
        let others = others.map(|told| (told.caption(), Some(told)));
        let mut all: Vec<_> = of_view.chain(others).collect();
        if !has_headline {
            all.rotate_left(captions.len());
        }
        let waiting = script_waits(view, &phase).filter(|_| !has_headline);
        has_headline |= waiting.is_some();
        all.extend(waiting.iter().map(|told| (told.caption(), Some(told))));

        let headline_ns = all.last().and_then(|(caption, _)| caption.told_ns);
        let steps = all.into_iter().map(|(caption, told)| StepCaption {
            topic: told.map_or("", |told| told.sentence.topic),
            shard: told.and_then(|told| told.sentence.shard).map(|shard| shard.0),
            nodes: told.iter().flat_map(|told| told.sentence.nodes.iter()).map(|it| it.0).collect(),
            holds_ns: told.map_or(caption.told_ns, |told| told.holds_at.map(Time::as_nanos)),
            close_up: match told {
                _ if caption.told_ns != headline_ns => None,
                Some(told) => told.subject().close_up(&told.sentence.past, cluster, view),
                None => subject_of(&caption, view).close_up(&Remembered::default(), cluster, view),
            },
            why: None,
            caption,
        });
        #[allow(deprecated)]
        Commentary {
            steps: steps.collect(),
            has_headline,
            owes_answer: self.owes_answer(),
            split_entry: self.changes.split_entry.clone(),
            move_back: None,
            challenge: None,
            awaited_node: phase.awaited_node.map(|node| node.0),
            lesson: None,
            rule_off: None,
            board: self.board(cluster, view),
            follows_lesson: self.is_in_lesson(),
        }
    }

    fn is_recent(&self, told: &ToldStep, now: Time) -> bool {
        now <= told.at + HEADLINE_MAX || told.part == Part::Waiting && self.elections.is_under_way()
    }
}

/// Says why a script does not continue, unless an outage explains it.
fn script_waits(view: &View, phase: &PhaseState) -> Option<ToldStep> {
    let at = phase.awaited_since? + PHASE_MAX;
    let is_writable = view.shards.iter().all(|shard| shard.availability == Availability::Writable);
    (at.as_nanos() <= view.time_ns && is_writable).then(|| ToldStep {
        id: format!("script-waits-{}", view.phase.running),
        part: Part::Setback,
        at,
        holds_at: Some(at),
        sentence: wording::script_waits(view, phase.awaits_placement),
    })
}

/// The subject of one of the engine's statements. The scene itself draws faults of links.
fn subject_of(caption: &CaptionView, view: &View) -> Subject {
    match &caption.statement {
        Some(Statement::NotWritable {
            keys, obstacle: Obstacle::NoQuorum { missing, .. }, ..
        }) if missing.iter().all(|it| matches!(it.trouble, Trouble::Down | Trouble::Paused)) => {
            let shard = view.shards.iter().find(|shard| keys.iter().any(|it| it.0 == shard.first));
            shard.map_or(Subject::Load, |shard| Subject::Voters(ShardId(shard.id)))
        }
        _ => Subject::Load,
    }
}
