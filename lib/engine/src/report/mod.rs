//! A report of an incident, for people who were not there: its impact, what happened, what caused it, and what would
//! have helped.
//!
//! It is data: sections with sentences, a table or a picture. [`Report::to_markdown`] and [`Report::to_html`] write it
//! as a file.

mod causes;
mod context;
mod events;
mod facts;
mod files;
mod impact;
mod own_test;
mod preventions;
mod steps;
mod text;
mod timeline;

use base64::prelude::{BASE64_URL_SAFE_NO_PAD, Engine as _};
use serde::{Deserialize, Serialize};

use crate::cluster::{RunOptions as _, SimulatedCluster};
use crate::replay::{CauseSearch, Countermeasure, MeasuredReplay};
use crate::script::ScriptFile;
use crate::view::{IncidentView, Interruption, Outage};
use facts::Facts;

/// The longest script that gets a link, in bytes. Chats and issue trackers cut off longer links.
const LINKED_MAX: u16 = 4_000;

/// A report of an incident.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
#[cfg_attr(feature = "types", derive(ts_rs::TS), ts(rename = "ReportText"))]
pub struct Report {
    /// The impact, in a few words.
    pub title: String,
    /// The sections, in reading order.
    pub sections: Vec<ReportSection>,
}

/// A section of a report.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize)]
#[cfg_attr(feature = "types", derive(ts_rs::TS))]
pub struct ReportSection {
    /// The section's heading.
    pub heading: String,
    /// The section's paragraphs.
    pub text: Vec<String>,
    /// The table's header and its rows; empty without a table.
    pub table: Vec<Vec<String>>,
    /// A picture as SVG; empty without one.
    pub picture: String,
    /// The same picture as text.
    pub sketch: String,
    /// A URL that opens the run; empty without one.
    pub link: String,
    /// A script or the source of a test; empty without one.
    pub code: String,
}

/// A report as the page shows it, and as files.
#[derive(Clone, Debug, Serialize)]
#[cfg_attr(feature = "types", derive(ts_rs::TS), ts(rename = "IncidentReport"))]
pub struct ReportView {
    /// What the page shows.
    #[serde(flatten)]
    pub report: Report,
    /// [`Report::to_markdown`].
    pub markdown: String,
    /// [`Report::to_html`].
    pub html: String,
}

impl From<Report> for ReportView {
    fn from(report: Report) -> Self {
        Self { markdown: report.to_markdown(), html: report.to_html(), report }
    }
}

/// The findings from replays of a run with other seeds.
#[derive(Clone, Debug, Default, Serialize, Deserialize)]
#[cfg_attr(feature = "types", derive(ts_rs::TS))]
pub struct ReplayFindings {
    /// The search for the commands that caused the failure, as [`CauseSearch::to_text`] writes it; empty if there was
    /// none.
    pub causes: String,
    /// The changes that were tried to prevent the failure.
    pub preventions: Vec<Prevention>,
}

/// A change that was tried with many seeds.
#[derive(Clone, Debug, Serialize, Deserialize)]
#[cfg_attr(feature = "types", derive(ts_rs::TS))]
pub struct Prevention {
    /// The change.
    pub measure: Countermeasure,
    /// The replays without it.
    pub before: Vec<MeasuredReplay>,
    /// The same seeds with it.
    pub after: Vec<MeasuredReplay>,
}

impl Report {
    /// The report for a recording of real nodes, given its length in nanoseconds. `notes` say what the recordings lack.
    #[must_use]
    pub fn of_recording(
        length_ns: u64,
        outages: &[Outage],
        faults: &[IncidentView],
        notes: &[String],
    ) -> Self {
        // The time before the first leader is not an outage.
        let outages = outages.iter().filter(|outage| outage.leader_before.is_some());
        let all: Vec<_> = outages.map(|one| Interruption::inferred(*one, length_ns)).collect();
        let facts = Facts::of_recording(length_ns, &all, faults);
        let test = own_test::section(&own_test::commands_of_recording(faults), Vec::new(), &facts);
        let mut impact = facts.impact();
        impact.text.extend(notes.iter().map(|note| format!("Note: {note}.")));
        let sections = [Some(impact), facts.events(), test];
        Self { title: facts.title(), sections: sections.into_iter().flatten().collect() }
    }

    /// The outages, inferred interruptions and slowdowns of a run so far, each with its start in nanoseconds.
    #[must_use]
    pub fn observations(run: &impl SimulatedCluster) -> Vec<(u64, String)> {
        Facts::of(run).observations()
    }

    /// The report of a run so far. `page` is the address of a page that can repeat the run.
    #[must_use]
    pub fn of(run: &impl SimulatedCluster, findings: &ReplayFindings, page: Option<&str>) -> Self {
        let facts = Facts::of(run);
        let search = CauseSearch::from_text(&findings.causes).ok();
        let regression_test = |code| {
            ReportSection {
            heading: "Keep it as a test".into(),
            text: vec!["This test repeats the seed with the faults that it began with. kv() is your Simulation.".into()],
            code,
            ..ReportSection::default()
        }
        };
        let mut impact = facts.impact();
        impact.text.splice(..0, run.options().warning());
        let sections = [
            Some(impact),
            facts.events(),
            context::section(run),
            search.as_ref().map(ReportSection::of_causes),
            preventions::section(&findings.preventions, search.as_ref(), &facts),
            run.options().test_of_planned_faults().map(regression_test),
            own_test::of_run(run, &facts),
            Some(repeat(run, page)),
        ];
        Self { title: facts.title(), sections: sections.into_iter().flatten().collect() }
    }
}

/// The section that says how to reproduce the run.
fn repeat(run: &impl SimulatedCluster, page: Option<&str>) -> ReportSection {
    let last_ns = run.log().commands().last().map_or(0, |timed| timed.time_ns);
    let rest_ms = (run.log().time().as_nanos() - last_ns).div_ceil(1_000_000);
    let code = ScriptFile::format_recording(&run.recording()) + &format!("wait {rest_ms} ms\n");
    ReportSection {
        heading: "Reproduce it".into(),
        text: vec![
            "This script repeats the run: pass it to shardscope run, or run it from the start in the tab \"Script\".".into(),
        ],
        link: page.and_then(|page| link(page, &code)).unwrap_or_default(),
        code,
        ..ReportSection::default()
    }
}

/// A link to a script. Links hold deflated text. One stored block needs no compressor in the page's module.
fn link(page: &str, script: &str) -> Option<String> {
    let length = u16::try_from(script.len()).ok().filter(|length| *length <= LINKED_MAX)?;
    let block =
        [&[1][..], &length.to_le_bytes(), &(!length).to_le_bytes(), script.as_bytes()].concat();
    Some(format!("{page}#script={}", BASE64_URL_SAFE_NO_PAD.encode(block)))
}
