//! The narrator's steps as the page gets them, and whether one of them is the headline.

use std::time::Duration;

use serde::Serialize;

use super::step::{ElectionStep, Step};
use super::wording::{self, Sentence};
use super::{Narrator, SplitEntry, ToldStep};
use crate::command::Command;
use crate::view::{Availability, CaptionView, View};
use shardscope_core::runtime::Time;
use shardscope_engine::statements::newest_caption;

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
    /// The latest steps, oldest first.
    pub steps: Vec<StepCaption>,
    /// Whether the last step is the headline. Otherwise the view's newest caption is.
    pub has_headline: bool,
    /// Whether a command still lacks the step that says how it ended, or why it is stuck.
    pub owes_answer: bool,
    /// The newest split entry that a leader has proposed.
    pub split_entry: Option<SplitEntry>,
    /// If the running phase cannot end because a command has moved a shard, the command that moves it back.
    pub move_back: Option<Command>,
}

/// The phase that a script is waiting for.
#[derive(Clone, Copy)]
pub(crate) struct AwaitedPhase {
    pub(crate) since: Time,
    pub(crate) awaits_placement: bool,
}

/// The caption of a step.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
#[cfg_attr(feature = "types", derive(ts_rs::TS))]
#[non_exhaustive]
pub struct StepCaption {
    /// Its words and its time.
    #[serde(flatten)]
    pub caption: CaptionView,
    /// The kind of step. If the four phases or the merge scenario have the same step, this is the id of their caption.
    pub topic: &'static str,
    /// The shard that it is about.
    pub shard: Option<u64>,
}

impl Narrator {
    /// Before `authored_until`, a script has its own captions, so the narrator reports only setbacks and results.
    pub(crate) fn commentary(
        &self,
        now: Time,
        authored_until: Time,
        awaited_phase: Option<AwaitedPhase>,
        move_back: Option<Command>,
        view: impl FnOnce() -> View,
    ) -> Commentary {
        let told = self.told.iter().filter(|told| {
            told.at >= authored_until
                || matches!(told.step, Step::Setback(..) | Step::Benefit { .. })
        });
        let mut steps: Vec<_> = told
            .clone()
            .map(|told| caption(wording::of(&told.step), told.number, told.at))
            .collect();
        // Most frames need no second view.
        let view = std::cell::LazyCell::new(view);
        let mut has_headline = told.clone().next_back().is_some_and(|last| {
            self.is_recent(last, now)
                && newest_caption(&view)
                    .is_none_or(|(ns, _)| ns + u64::from(self.is_overtaken) <= last.at.as_nanos())
        });
        if let Some(AwaitedPhase { since, awaits_placement }) = awaited_phase
            && let due = since + PHASE_MAX
            && due <= now
            && !has_headline
            && view.shards.iter().all(|shard| shard.availability == Availability::Writable)
        {
            steps.push(caption(
                wording::script_waits(&view, awaits_placement),
                view.phase.running.into(),
                due,
            ));
            has_headline = true;
        }
        let split_entry = self.changes.split_entry.clone();
        Commentary { steps, has_headline, owes_answer: self.owes_answer(), split_entry, move_back }
    }

    fn is_recent(&self, told: &ToldStep, now: Time) -> bool {
        let waits_for_timeout = matches!(told.step, Step::Election(_, ElectionStep::Silence(_)));
        now <= told.at + HEADLINE_MAX || waits_for_timeout && self.elections.is_under_way()
    }
}

fn caption(sentence: Sentence, number: u64, at: Time) -> StepCaption {
    let Sentence { topic, shard, text, details, call, tikv } = sentence;
    let caption = CaptionView {
        id: format!("{topic}-{number}"),
        phase: 0,
        say: text,
        more: details,
        call: call.into(),
        tikv: tikv.into(),
        told_ns: Some(at.as_nanos()),
        statement: None,
    };
    StepCaption { caption, topic, shard: shard.map(|shard| shard.0) }
}
