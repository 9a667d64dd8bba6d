//! The table of headline figures at the top of `docs/figures.md`.
//!
//! Its values come from the other tables of the document, so it stays current when a run measures only some sections.

use super::Section;
use super::document::Document;

/// A row of the table.
struct Headline {
    label: &'static str,
    section: Section,
    /// The text of the value. Each `{}` stands for the next one of `figures`.
    template: &'static str,
    /// The name and the unit of each figure, as in the table of the section.
    figures: &'static [(&'static str, &'static str)],
}

const HEADLINES: [Headline; 8] = [
    Headline {
        label: "Download size of the page, gzipped",
        section: Section::Sizes,
        template: "{} of wasm and {} of other files",
        figures: &[("wasm module", "kB"), ("other files, loaded at the start", "kB")],
    },
    Headline {
        label: "Time until the page is ready",
        section: Section::Frames,
        template: "{} from a local server",
        figures: &[("time until ready, empty cache", "ms")],
    },
    Headline {
        label: "Simulation speed, four phases and load",
        section: Section::Wasm,
        template: "{} in wasm, {} native",
        figures: &[
            ("four phases and load, wasm", "virtual s/s"),
            ("four phases and load, native", "virtual s/s"),
        ],
    },
    Headline {
        label: "Time to step back, p95",
        section: Section::Moments,
        template: "{}",
        figures: &[("step back, p95", "ms")],
    },
    Headline {
        label: "Real processes, 1 client",
        section: Section::Etcd,
        template: "{} (etcd: {})",
        figures: &[
            ("writes, 1 client, ShardScope", "writes/s"),
            ("writes, 1 client, etcd", "writes/s"),
        ],
    },
    Headline {
        label: "Real processes, 64 clients",
        section: Section::Etcd,
        template: "{} (etcd: {})",
        figures: &[
            ("writes, 64 clients, ShardScope", "writes/s"),
            ("writes, 64 clients, etcd", "writes/s"),
        ],
    },
    Headline {
        label: "Real processes, 1024 clients",
        section: Section::Etcd,
        template: "{} (etcd: {})",
        figures: &[
            ("writes, 1024 clients, ShardScope", "writes/s"),
            ("writes, 1024 clients, etcd", "writes/s"),
        ],
    },
    Headline {
        label: "Cost of the flight recorder, 64 clients",
        section: Section::Recorder,
        template: "{} the throughput without a recorder",
        figures: &[("64 clients, throughput relative to no recorder", "x")],
    },
];

/// The name of the table's block in the document.
const BLOCK: &str = "headlines";
/// Stands for a figure that the document lacks.
const MISSING: &str = "(not measured)";

/// Rewrites the table from the other tables of the document.
pub(super) fn update(document: &mut Document) {
    let mut table = String::from("| figure | value |\n|---|---|");
    for headline in &HEADLINES {
        table += &headline.row(document);
    }
    document.set_block(BLOCK, &table);
}

impl Headline {
    /// Formats the row, with a line break before it. The label links to the section.
    fn row(&self, document: &Document) -> String {
        let section = self.section.name();
        let table = document.block(&section).unwrap_or_default();
        let mut value = self.template.to_owned();
        for (name, unit) in self.figures {
            value = value.replacen("{}", median(table, name, unit).unwrap_or(MISSING), 1);
        }
        match document.anchor(&section) {
            Some(anchor) => format!("\n| [{}](#{anchor}) | {value} |", self.label),
            None => format!("\n| {} | {value} |", self.label),
        }
    }
}

/// The median of a figure with its unit, such as `790 kB`.
fn median<'a>(table: &'a str, name: &str, unit: &str) -> Option<&'a str> {
    table.lines().find_map(|row| {
        let mut cells = row.split('|').skip(1).map(str::trim);
        let (figure, median) = (cells.next()?, cells.next()?);
        (figure == name && median.split_once(' ')?.1 == unit).then_some(median)
    })
}

#[cfg(test)]
mod tests {
    use super::*;

    fn committed() -> Document {
        let text = include_str!("../../../docs/figures.md").replace("\r\n", "\n");
        Document::new(text).expect("every block has an end")
    }

    #[test]
    fn the_committed_headlines_match_the_tables() {
        let mut updated = committed();
        update(&mut updated);
        assert_eq!(committed().block(BLOCK), updated.block(BLOCK));
        assert!(!updated.text.contains(MISSING), "a headline names a figure that the page lacks");
    }

    #[test]
    fn the_committed_page_has_markers_for_every_section() {
        let document = committed();
        for section in Section::ALL {
            assert!(document.block(&section.name()).is_some(), "{section:?} has no markers");
        }
    }

    #[test]
    fn a_figure_is_found_by_its_name_and_unit() {
        let table = "| outage | 16.9 ms |  |  |\n| outage | 10.5 write latencies |  |  |";
        assert_eq!(median(table, "outage", "write latencies"), Some("10.5 write latencies"));
        assert_eq!(median(table, "outage", "s"), None);
    }
}
