//! Chooses the headline of the sharded cluster's page: the first of a ranked list of sentences that applies.

use std::time::Duration;

use serde::Deserialize;

use super::commentary::{Context, Line};
use super::wording::{self, Sentence};
use super::{Narrator, Part, ToldStep};
use crate::course::topic::Topic;
use crate::view::{Availability, View};
use shardscope_core::runtime::Time;

/// A step is the headline for at most this long. Then the state of the cluster matters more.
const HEADLINE_MAX: Duration = Duration::from_secs(1);
/// A phase that takes longer than this is waiting for something.
const PHASE_MAX: Duration = Duration::from_secs(3);

/// What the page knows about its reader, and the run does not.
#[derive(Clone, Debug, Default, PartialEq, Eq, Deserialize)]
#[cfg_attr(feature = "types", derive(ts_rs::TS))]
#[serde(rename_all = "camelCase")]
#[non_exhaustive]
pub struct Reading {
    /// Since when the cluster has only been serving while the page waits for a click. That time ages no sentence.
    waiting_since_ns: Option<u64>,
}

impl Narrator {
    /// `captions` are those of the view, and `steps` the narrator's other ones.
    pub(super) fn headline(
        &self,
        captions: &[Line],
        steps: &[Line],
        holds_timers: bool,
        view: &View,
        context: &Context,
    ) -> Option<Line> {
        let ranked = [
            steps
                .last()
                .filter(|step| self.is_news(step, captions.last(), holds_timers, view, context))
                .cloned(),
            script_waits(view, context),
            // A caption of the story or of a script, unless the engine has a statement that matters more.
            captions.last().cloned(),
            title(view),
        ];
        ranked.into_iter().flatten().next()
    }

    /// Whether a step is recent, and no older than the view's newest caption. While the timers are held, the engine
    /// has no statement that could replace it.
    fn is_news(
        &self,
        step: &Line,
        newest: Option<&Line>,
        holds_timers: bool,
        view: &View,
        context: &Context,
    ) -> bool {
        let Some(ToldStep { at, part, .. }) = step.told else { return false };
        let now = Time::from_nanos(context.reading.waiting_since_ns.unwrap_or(view.time_ns));
        let is_recent = holds_timers
            || now <= at + HEADLINE_MAX
            || part == Part::Waiting && self.elections.is_under_way();
        let newest_ns = newest.and_then(|it| it.caption.shown_ns);
        is_recent && newest_ns.is_none_or(|ns| ns + u64::from(self.is_overtaken) <= at.as_nanos())
    }
}

/// Says why a script does not continue, unless an outage explains it.
fn script_waits(view: &View, Context { phase, .. }: &Context) -> Option<Line> {
    let at = phase.awaited_since? + PHASE_MAX;
    let is_writable = view.shards.iter().all(|shard| shard.availability == Availability::Writable);
    (at.as_nanos() <= view.time_ns && is_writable).then(|| {
        let sentence = wording::script_waits(view, phase.awaits_placement);
        Line::of_sentence(
            format!("script-waits-{}", view.phase.running),
            sentence,
            Part::Setback,
            at,
        )
    })
}

/// The question of a scenario, until its first sentence.
fn title(view: &View) -> Option<Line> {
    let scenario = view.scenario.as_ref()?;
    let sentence = Sentence::new(Topic::None, &scenario.title, &scenario.about);
    Some(Line::of_sentence(
        format!("opening-{}", scenario.name),
        sentence,
        Part::Unlisted,
        Time::ZERO,
    ))
}
