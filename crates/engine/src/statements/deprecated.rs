//! Deprecated functions, kept for compatibility. They ignore what clients observed.
#![allow(missing_docs, reason = "the notes name the documented items")]

use super::circumstances::{Circumstances, Writes};
use super::headline::{self, Present, Story, current_state, place_headline};
use crate::runtime::Time;
use crate::view::{CaptionView, Interruption, Outage, Statement, View};

fn inferred(view: &View, outages: &[Outage]) -> Vec<Interruption> {
    let counts = |outage: &&Outage| outage.leader_before.is_some() || !view.incidents.is_empty();
    let outages = outages.iter().filter(counts);
    outages.map(|outage| Interruption::inferred(*outage, view.time_ns)).collect()
}

#[deprecated(note = "use `set_headline`")]
pub fn add_headline(view: &mut View, outages: &[Outage]) {
    let interruptions = inferred(view, outages);
    place_headline(view, &interruptions, Writes::Unknown, Story::default());
}

#[deprecated(note = "use `set_headline`")]
#[must_use]
pub fn caption(began_ns: u64, time_ns: u64, statement: Statement, view: &View) -> CaptionView {
    let present = Present { view, interruptions: &[] };
    let circumstances = Circumstances::of(&statement, &present, Writes::Unknown, None);
    headline::caption(began_ns, time_ns, statement, &circumstances)
}

#[deprecated(note = "use `set_headline`")]
#[must_use]
pub fn newest_statement(
    view: &View,
    outages: &[Outage],
    newest: Option<(u64, usize)>,
    script_ended: Option<Time>,
) -> Option<(u64, Statement)> {
    Present { view, interruptions: &inferred(view, outages) }.after(newest, script_ended)
}

#[deprecated(note = "use `current_state`")]
#[must_use]
pub fn present(view: &View, outages: &[Outage]) -> Statement {
    current_state(view, &inferred(view, outages))
}

#[deprecated(note = "use `set_headline`")]
#[allow(deprecated, reason = "it is part of the same old interface")]
#[must_use]
pub fn texts(statement: &Statement, view: &View) -> (String, String) {
    let CaptionView { say, more, .. } = caption(0, 0, statement.clone(), view);
    (say, more)
}
