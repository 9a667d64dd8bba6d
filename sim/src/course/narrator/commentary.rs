//! All sentences of a run as the page gets them, with the headline last.

use serde::Serialize;

use super::wording::Sentence;
use super::{Narrator, Part, Reading, SplitEntry, ToldStep};
use crate::cluster::Cluster;
use crate::course::deviation::Deviation;
use crate::course::stage::{ClientHistory, Focus, OpenRequest, Subject};
use crate::course::topic::Topic;
use crate::view::{Availability, CaptionView, Obstacle, Statement, Trouble, View};
use shardscope_core::id::{NodeId, ShardId};
use shardscope_core::runtime::Time;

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
    /// Whether the narrator chooses the events that playback stops at. If a script has captions, it stops at every major event.
    pub is_narrated: bool,
    /// Whether a command still lacks the step that says how it ended, or why it is stuck.
    pub owes_answer: bool,
    /// The newest split entry that a leader has proposed.
    pub split_entry: Option<SplitEntry>,
    /// The node that is down or paused, and without which the running phase cannot end.
    pub awaited_node: Option<u16>,
    /// The place of the run in a lesson that has an article.
    pub lesson: Option<LessonView>,
    /// The label of the rule that is switched off, by a lesson or by a script.
    pub rule_off: Option<String>,
    /// Whether the page offers what a teacher needs: requests, walls and timers.
    pub has_classroom_tools: bool,
    /// Whether the election timers are held.
    pub holds_timers: bool,
    /// The requests of a lesson or of commands, unless the run has a load.
    pub client: Option<ClientHistory>,
    /// The latest attempts of the requests that commands have given to clients.
    pub attempts: Vec<OpenRequest>,
    /// Whether the run belongs to a lesson in which shards change.
    pub is_about_shards: bool,
}

/// Which run of a lesson this is.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize)]
#[cfg_attr(feature = "types", derive(ts_rs::TS), ts(rename = "Lesson"))]
#[serde(rename_all = "camelCase")]
#[non_exhaustive]
pub struct LessonView {
    /// Its position among the runs of the lesson's file.
    pub run: usize,
    /// Whether it has had no commands but those of the lesson, and has not reached a goal.
    pub is_followed: bool,
    /// Whether it has reached its goal, so that the reader makes the moves.
    pub is_turn: bool,
}

/// What the commentary depends on, besides the cluster.
pub(crate) struct Context {
    /// Before this time, a script has its own captions, so the narrator adds only setbacks.
    pub(crate) authored_until: Time,
    pub(crate) phase: PhaseState,
    pub(crate) reading: Reading,
    /// The run of a lesson that has an article.
    pub(crate) lesson_run: Option<usize>,
    pub(crate) rule_off: Option<String>,
    pub(crate) is_about_shards: bool,
    /// Finds the lesson that explains a topic.
    pub(crate) lesson_about: fn(Topic) -> Option<(&'static str, &'static str)>,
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
    #[cfg_attr(feature = "types", ts(as = "Topic"))]
    pub topic: &'static str,
    /// The item in OpenRaft's documentation that its call belongs to.
    pub call_item: &'static str,
    /// Whether it belongs in the list of sentences.
    pub is_listed: bool,
    /// The shard that it is about.
    pub shard: Option<u64>,
    /// The nodes that it is about; empty for all.
    pub nodes: Vec<u16>,
    /// The client whose map it is about.
    pub client: Option<u64>,
    /// When its picture is clearest, such as while its message travels; `None` until that is known.
    pub holds_ns: Option<u64>,
    /// Whether playback stops at that moment, because the reader may want to act.
    pub awaits_reader: bool,
    /// A sentence to add if the reader may time a node out; empty for none.
    pub election_hint: &'static str,
    /// What the stage shows of its subject now. Only the headline has this, and the other steps of its instant.
    pub focus: Option<Focus>,
    /// The name and the question of the lesson that explains it.
    pub why: Option<(&'static str, &'static str)>,
    /// Where it would be false of the Raft paper or of TiKV.
    pub deviation: Option<Deviation>,
}

/// A caption, and its step if the narrator has told it.
#[derive(Clone)]
pub(super) struct Line {
    pub(super) caption: CaptionView,
    pub(super) told: Option<ToldStep>,
}

impl Narrator {
    pub(crate) fn commentary(
        &self,
        cluster: &Cluster,
        view: &View,
        context: &Context,
    ) -> Commentary {
        // The engine's statements would interrupt a lesson, and expect timers that run.
        let holds_timers = cluster.holds_timers();
        let mut captions = if self.is_in_lesson() { self.story() } else { view.captions.clone() };
        captions.retain(|it| !holds_timers || it.statement.is_none());
        let with_step = |caption: CaptionView| {
            let told =
                self.told.iter().find(|it| it.id == caption.id && caption.statement.is_none());
            Line { caption, told: told.cloned() }
        };
        let captions: Vec<_> = captions.into_iter().map(with_step).collect();
        let steps = self.told.iter().filter(|told| {
            !told.is_story() && (told.at >= context.authored_until || told.part == Part::Setback)
        });
        let steps: Vec<_> = steps.cloned().map(Line::of_step).collect();
        let headline = self.headline(&captions, &steps, holds_timers, view, context);
        let id = headline.as_ref().map(|it| it.caption.id.clone());
        let has_headline = id.as_ref() != captions.last().map(|it| &it.caption.id);
        let is_narrated =
            headline.as_ref().is_none_or(|it| it.told.is_some() || it.caption.statement.is_some());

        let earlier = captions.into_iter().chain(steps);
        let headline_ns = headline.as_ref().and_then(|it| it.caption.shown_ns);
        let all = earlier.filter(|it| Some(&it.caption.id) != id.as_ref()).chain(headline);
        let requests = self.requests.history();
        let past = self.past.as_ref().filter(|_| requests.is_some());
        let focus = |line: &Line| {
            let told = line.told.as_ref();
            let entries = told.map_or(&[][..], |told| &told.sentence.entries);
            let call = told.and_then(|told| told.call.as_ref());
            let subject = told.map_or_else(|| subject_of(&line.caption, view), ToldStep::subject);
            // A person who runs the cluster by hand always wants to see what is committed.
            let has_band = subject.counts_voters() || !self.is_in_lesson();
            (line.caption.shown_ns == headline_ns)
                .then(|| subject.focus(entries, call, has_band, past, cluster, view))?
        };
        let finish = |line: Line| {
            let sentence = line.told.as_ref().map(|it| &it.sentence);
            StepCaption {
                awaits_reader: holds_timers && sentence.is_some_and(|it| it.is_decisive),
                why: sentence.and_then(|it| (context.lesson_about)(it.topic)),
                ..line.finish(focus)
            }
        };
        Commentary {
            steps: all.map(finish).collect(),
            has_classroom_tools: past.is_some(),
            holds_timers,
            has_headline,
            is_narrated,
            owes_answer: self.owes_answer(cluster),
            split_entry: self.changes.split_entry.clone(),
            awaited_node: context.phase.awaited_node.map(|node| node.0),
            lesson: context.lesson_run.map(|run| LessonView {
                run,
                is_followed: self.is_in_lesson(),
                is_turn: self.turn.is_some(),
            }),
            rule_off: context.rule_off.clone(),
            is_about_shards: context.is_about_shards,
            attempts: self.requests.opened(),
            client: requests
                .filter(|it| past.is_some() || !it.is_empty())
                .map(|it| ClientHistory::of(&it, view)),
        }
    }
}

impl Line {
    pub(super) fn of_sentence(id: String, sentence: Sentence, part: Part, at: Time) -> Self {
        Self::of_step(ToldStep { id, part, at, holds_at: Some(at), call: None, sentence })
    }

    fn of_step(told: ToldStep) -> Self {
        Self { caption: told.caption(), told: Some(told) }
    }

    fn finish(self, focus: impl Fn(&Self) -> Option<Focus>) -> StepCaption {
        let (told, focus) = (self.told.as_ref(), focus(&self));
        let sentence = told.map(|told| &told.sentence);
        StepCaption {
            topic: sentence.map_or(Topic::None, |it| it.topic).name(),
            call_item: sentence.map_or("", |it| it.names.0.1),
            is_listed: told.is_none_or(|told| told.part != Part::Unlisted),
            shard: sentence.and_then(|it| it.shard).map(|shard| shard.0),
            nodes: sentence.iter().flat_map(|it| it.nodes.iter()).map(|it| it.0).collect(),
            client: sentence.and_then(|it| it.client).map(|it| it.0),
            holds_ns: told.map_or(self.caption.shown_ns, |told| told.holds_at.map(Time::as_nanos)),
            awaits_reader: false,
            election_hint: sentence.map_or("", |it| it.election_hint),
            focus,
            why: None,
            deviation: sentence.and_then(|it| it.deviation),
            caption: self.caption,
        }
    }
}

/// The subject of a statement or of a script's caption. While a fault lasts, its shard's log stays open.
fn subject_of(caption: &CaptionView, view: &View) -> Subject {
    let has_fault = view.incidents.iter().any(|fault| fault.ended_ns.is_none());
    let mut affected = view.shards.iter().filter(|it| match &caption.statement {
        _ if view.shards.len() == 1 => has_fault,
        Some(Statement::WasNotWritable { keys, .. }) => {
            has_fault && keys.iter().any(|key| key.0 == it.first)
        }
        _ => has_fault && it.availability == Availability::Unavailable,
    });
    let (Some(shard), None) = (affected.next(), affected.next()) else { return Subject::Load };
    match &caption.statement {
        Some(Statement::NotWritable { obstacle: Obstacle::NoQuorum { missing, .. }, .. })
            if missing.iter().all(|it| matches!(it.trouble, Trouble::Down | Trouble::Paused)) =>
        {
            Subject::Voters(ShardId(shard.id))
        }
        _ => Subject::Log(ShardId(shard.id)),
    }
}
