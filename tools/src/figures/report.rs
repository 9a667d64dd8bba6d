//! Figures, and how they are written: as tables and as JSON.

use std::fmt;
use std::fs::{self, File};
use std::io;
use std::path::Path;

use crate::date::today;
use serde::Serialize;
use shardscope_sim::OPENRAFT_VERSION;

use super::document::Document;
use super::machine;

/// The block of the document that says when and where the last complete run was made.
const RUN_BLOCK: &str = "run";

/// A measured value.
#[derive(Serialize)]
pub struct Figure {
    /// What was measured, in a few words.
    name: String,
    unit: &'static str,
    median: f64,
    min: f64,
    max: f64,
    /// All values, in the order of the measurements.
    runs: Vec<f64>,
    target: Option<Target>,
    /// Whether the median meets the target; `None` without a target.
    ok: Option<bool>,
    /// Whether tables show the value as a whole number.
    #[serde(skip)]
    is_count: bool,
}

/// The target of a figure.
#[derive(Clone, Copy, Serialize)]
#[serde(rename_all = "snake_case")]
pub enum Target {
    /// The value must not be smaller.
    AtLeast(f64),
    /// The value must not be larger.
    AtMost(f64),
}

impl Figure {
    /// A figure without a target. `runs` must not be empty.
    pub fn new(name: impl Into<String>, unit: &'static str, runs: Vec<f64>) -> Self {
        let mut sorted = runs.clone();
        sorted.sort_unstable_by(f64::total_cmp);
        let (low, high) = (sorted[(sorted.len() - 1) / 2], sorted[sorted.len() / 2]);
        Self {
            name: name.into(),
            unit,
            median: f64::midpoint(low, high),
            min: sorted[0],
            max: sorted[sorted.len() - 1],
            runs,
            target: None,
            ok: None,
            is_count: false,
        }
    }

    /// A count without a target. It has no unit, so its name says what is counted.
    pub fn count(name: impl Into<String>, count: f64) -> Self {
        Self { is_count: true, ..Self::new(name, "", vec![count]) }
    }

    /// Adds a target.
    pub fn with_target(mut self, target: Target) -> Self {
        self.ok = Some(match target {
            Target::AtLeast(bound) => self.median >= bound,
            Target::AtMost(bound) => self.median <= bound,
        });
        self.target = Some(target);
        self
    }

    fn cells(&self) -> [String; 7] {
        let number = |value: f64| if self.is_count { format!("{value:.0}") } else { number(value) };
        let target = match self.target {
            Some(Target::AtLeast(bound)) => format!("at least {}", number(bound)),
            Some(Target::AtMost(bound)) => format!("at most {}", number(bound)),
            None => String::new(),
        };
        let verdict = match self.ok {
            Some(true) => "ok",
            Some(false) => "MISSED",
            None => "",
        };
        let once = self.runs.len() == 1;
        let spread = |value| if once { String::new() } else { number(value) };
        [
            self.name.clone(),
            number(self.median),
            self.unit.to_owned(),
            spread(self.min),
            spread(self.max),
            target,
            verdict.to_owned(),
        ]
    }
}

/// All measured figures.
#[derive(Default, Serialize)]
pub struct Report {
    sections: Vec<Section>,
}

#[derive(Serialize)]
struct Section {
    name: String,
    figures: Vec<Figure>,
    /// The reasons why figures are missing.
    missing: Vec<String>,
}

impl Section {
    /// Formats the figures that the table `before` has, or all of them if it has none. Targets are only printed.
    fn text(&self, before: &str) -> String {
        let is_shown = |figure: &Figure| before.contains(&format!("| {} |", figure.name));
        let is_new = !self.figures.iter().any(is_shown);
        let mut text = String::from("| figure | value |\n|---|---|");
        for figure in self.figures.iter().filter(|figure| is_new || is_shown(figure)) {
            let [name, median, unit, min, max, ..] = figure.cells();
            let spread = if min == max { String::new() } else { format!(" ({min}–{max})") };
            let median = if unit.is_empty() { median } else { format!("{median} {unit}") };
            text += &format!("\n| {name} | {median}{spread} |");
        }
        for why in &self.missing {
            text += &format!("\n\nNot measured: {why}");
        }
        text
    }
}

impl Report {
    /// Adds the figures of a section, and the reasons why others are missing.
    pub fn add(&mut self, name: &str, figures: Vec<Figure>, missing: Vec<String>) {
        let name = name.to_owned();
        self.sections.push(Section { name, figures, missing });
    }

    /// Whether something could not be measured.
    pub fn is_incomplete(&self) -> bool {
        self.sections.iter().any(|section| !section.missing.is_empty())
    }

    /// Updates the tables of the document. A section that lacks figures stays as it is, so that it loses no rows.
    pub fn write_document(&self, path: &Path) -> io::Result<()> {
        let before = if path.exists() { fs::read_to_string(path)? } else { String::new() };
        let mut document = Document::new(before)?;
        self.update(&mut document);
        fs::write(path, document.text)
    }

    /// A run that has measured every section is described once. Otherwise each new table says where it comes from.
    fn update(&self, document: &mut Document) {
        let run =
            format!("on {} with OpenRaft {OPENRAFT_VERSION}: {}.", today(), machine::describe());
        let measured = self.sections.iter().filter(|section| section.missing.is_empty());
        let is_whole = measured.count() == super::Section::ALL.len();
        if is_whole {
            document.set_block(RUN_BLOCK, &format!("Measured in one run {run}"));
        }
        let origin =
            if is_whole { String::new() } else { format!("\n\nMeasured separately {run}") };
        for section in &self.sections {
            let before = document.block(&section.name);
            if section.missing.is_empty() || before.is_none() {
                let text = section.text(before.unwrap_or_default()) + &origin;
                document.set_block(&section.name, &text);
            }
        }
    }

    /// Writes all figures as JSON, with the value of each run.
    pub fn write_json(&self, path: &Path) -> io::Result<()> {
        serde_json::to_writer_pretty(File::create(path)?, self)?;
        Ok(())
    }
}

const HEADINGS: [&str; 7] = ["figure", "median", "", "min", "max", "target", ""];

impl fmt::Display for Report {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let mut widths = HEADINGS.map(str::len);
        for figure in self.sections.iter().flat_map(|s| &s.figures) {
            for (width, cell) in widths.iter_mut().zip(figure.cells()) {
                *width = cell.chars().count().max(*width);
            }
        }
        row(f, widths, &HEADINGS.map(String::from))?;
        for section in &self.sections {
            writeln!(f, "{}", section.name)?;
            for figure in &section.figures {
                row(f, widths, &figure.cells())?;
            }
            for why in &section.missing {
                writeln!(f, "  not measured: {why}")?;
            }
        }
        Ok(())
    }
}

/// Formats a number of clients for the name of a figure: `1 client`, `64 clients`.
#[must_use]
pub fn clients_label(clients: u32) -> String {
    if clients == 1 { "1 client".to_owned() } else { format!("{clients} clients") }
}

/// Formats a row: names to the left, numbers to the right.
fn row(f: &mut fmt::Formatter<'_>, widths: [usize; 7], cells: &[String; 7]) -> fmt::Result {
    let mut line = String::new();
    for (column, (cell, width)) in cells.iter().zip(widths).enumerate() {
        // A unit follows its number closely.
        let gap = if column == 2 { " " } else { "  " };
        if matches!(column, 1 | 3 | 4) {
            line += &format!("{gap}{cell:>width$}");
        } else {
            line += &format!("{gap}{cell:<width$}");
        }
    }
    writeln!(f, "{}", line.trim_end())
}

/// Formats a number with about three significant digits.
fn number(value: f64) -> String {
    match value.abs() {
        v if v >= 100.0 => format!("{value:.0}"),
        v if v >= 10.0 => format!("{value:.1}"),
        _ => format!("{value:.2}"),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn report(name: &str, figure: Figure) -> Report {
        let mut report = Report::default();
        report.add(name, vec![figure], Vec::new());
        report
    }

    fn speed(value: f64) -> Figure {
        Figure::new("speed", "x", vec![value])
    }

    fn updated(before: &str, report: &Report) -> String {
        let mut document = Document::new(before.to_owned()).expect("every block has an end");
        report.update(&mut document);
        document.text
    }

    #[test]
    fn a_new_measurement_replaces_only_its_own_section() {
        let first = updated("# Figures\n", &report("writes", speed(1.0)));
        let both = updated(&first, &report("idle", speed(2.0)));
        let again = updated(&both, &report("writes", speed(3.0)));
        let medians = |text: &str| {
            let rows = text.lines().filter_map(|line| line.strip_prefix("| speed | "));
            rows.map(|row| row[..4].to_owned()).collect::<Vec<_>>()
        };
        assert_eq!(medians(&both), ["1.00", "2.00"]);
        assert_eq!(medians(&again), ["3.00", "2.00"]);
        assert!(again.starts_with("# Figures\n"));
    }

    #[test]
    fn figures_stay_if_they_cannot_be_measured_again() {
        let first = updated("", &report("etcd", speed(1.0)));
        let mut without = Report::default();
        without.add("etcd", Vec::new(), vec!["etcd is not installed".into()]);
        assert!(without.is_incomplete());
        assert_eq!(updated(&first, &without), first);
    }

    #[test]
    fn a_table_keeps_its_choice_of_rows() {
        let mut both = Report::default();
        both.add(
            "idle",
            vec![Figure::count("top speed", 9.0), Figure::new("speed", "x", vec![2.0, 4.0])],
            Vec::new(),
        );
        let text = updated(&updated("", &report("idle", speed(1.0))), &both);
        assert!(text.contains("|---|\n| speed | 3.00 x (2.00–4.00) |\n\n"), "{text}");
        assert!(updated("", &both).contains("| top speed | 9 |"));
    }

    #[test]
    fn a_count_is_a_whole_number() {
        let failed = Figure::count("failed", 0.0).with_target(Target::AtMost(0.0));
        assert!(updated("", &report("phases", failed)).contains("| failed | 0 |\n"));
    }

    #[test]
    fn a_table_says_if_it_is_not_from_the_last_whole_run() {
        let mut whole = Report::default();
        for section in crate::figures::Section::ALL {
            whole.add(&section.name(), vec![speed(1.0)], Vec::new());
        }
        let counts = |text: &str| ["in one run", "separately"].map(|s| text.matches(s).count());
        let first = updated("", &whole);
        let mixed = updated(&first, &report("idle", speed(2.0)));
        assert_eq!([counts(&first), counts(&mixed)], [[1, 0], [1, 1]]);
        assert_eq!(updated(&mixed, &whole), first);
    }
}
