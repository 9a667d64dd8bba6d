//! The timeline of a report: a row for each range of keys, marked while it could not be written, and the faults above.

use std::ops::Range;

use super::files::escape;
use crate::time_text::clock;
use crate::view::{IncidentView, Outage};

const WIDTH: u64 = 720;
/// The room for names on the left.
const LEFT: u64 = 96;
const ROW: u64 = 18;
const TOP: u64 = 22;
/// At most this wide is a letter, on average.
const LETTER: u64 = 6;
/// The width of the timeline as text, in characters.
const COLUMNS: u64 = 60;
/// Most rows. Ranges with higher keys are left out.
const ROWS_MAX: usize = 8;

/// The outages and the faults of a run, from shortly before the first of them.
pub(super) struct Timeline<'a> {
    period: Range<u64>,
    faults: &'a [IncidentView],
    /// The name of each range of keys, and when it could not be written.
    rows: Vec<(String, Vec<Range<u64>>)>,
}

impl<'a> Timeline<'a> {
    pub(super) fn new(
        outages: &[Outage],
        faults: &'a [IncidentView],
        now_ns: u64,
        has_keys: bool,
    ) -> Self {
        let starts = outages.iter().map(|outage| outage.from_ns);
        let first_ns = starts.chain(faults.iter().map(|fault| fault.at_ns)).min().unwrap_or(0);
        // The keys of a row have the same outages, also if a shard was split between two of them.
        let mut borders: Vec<u64> =
            outages.iter().flat_map(|o| [o.first, o.last.saturating_add(1)]).collect();
        borders.sort_unstable();
        borders.dedup();
        let row = |keys: &[u64]| {
            let name =
                if has_keys { format!("{} to {}", keys[0], keys[1] - 1) } else { "writes".into() };
            let own = outages.iter().filter(|outage| outage.has_key(keys[0]));
            (name, own.map(|outage| outage.from_ns..outage.to_ns.unwrap_or(now_ns)).collect())
        };
        let rows = match outages {
            [] => vec![("writes".into(), Vec::new())],
            _ => borders.windows(2).take(ROWS_MAX).map(row).collect(),
        };
        Self { period: first_ns.saturating_sub((now_ns - first_ns) / 20)..now_ns, faults, rows }
    }

    /// The position of a time on an axis of this length.
    fn position(&self, ns: u64, length: u64) -> u64 {
        let Range { start, end } = self.period;
        let part = u128::from(ns.saturating_sub(start)) * u128::from(length - 1);
        u64::try_from(part / u128::from((end - start).max(1))).unwrap_or(0)
    }

    pub(super) fn to_svg(&self) -> String {
        let x = |ns: u64| LEFT + self.position(ns, WIDTH - LEFT);
        let bottom = TOP + ROW * self.rows.len() as u64;
        let height = bottom + 16;
        let mut svg = format!(
            "<svg xmlns=\"http://www.w3.org/2000/svg\" viewBox=\"0 0 {WIDTH} {height}\" width=\"{WIDTH}\" \
             height=\"{height}\" font-family=\"system-ui, sans-serif\" font-size=\"11\" fill=\"currentColor\">"
        );
        let text = |x: u64, y: u64, anchor: &str, text: &str| {
            format!("<text x=\"{x}\" y=\"{y}\" text-anchor=\"{anchor}\">{}</text>", escape(text))
        };
        let bar = |period: &Range<u64>, y: u64, height: u64, colour: &str| {
            let (x, width) = (x(period.start), (x(period.end) - x(period.start)).max(1));
            format!(
                "<rect x=\"{x}\" y=\"{y}\" width=\"{width}\" height=\"{height}\" fill=\"{colour}\"/>"
            )
        };
        for (row, (name, outages)) in (0..).zip(&self.rows) {
            let y = TOP + row * ROW;
            svg += &text(0, y + 12, "start", name);
            svg += &bar(&self.period, y + 6, 4, "#2f8f5b");
            svg.extend(outages.iter().map(|outage| bar(outage, y + 2, 12, "#c8372d")));
        }
        // A name that would cover the one before it is left out.
        let mut free = 0;
        for fault in self.faults {
            let at = x(fault.at_ns);
            svg += &format!(
                "<path d=\"M{at} 14V{bottom}\" stroke=\"currentColor\" stroke-dasharray=\"2 2\"/>"
            );
            let name = fault.what.split([',', ':']).next().unwrap_or_default();
            let width = LETTER * name.chars().count() as u64;
            let start = at.min(WIDTH.saturating_sub(width));
            if start >= free {
                svg += &text(start, 11, "start", name);
                free = start + width + LETTER;
            }
        }
        svg += &text(LEFT, height - 3, "start", &clock(self.period.start));
        svg + &text(WIDTH, height - 3, "end", &clock(self.period.end)) + "</svg>"
    }

    /// The same for a font in which all characters are equally wide.
    pub(super) fn to_text(&self) -> String {
        let line = |name: &str, periods: &[Range<u64>], marked: char, other: char| {
            let has = |period: &Range<u64>, column| {
                (self.position(period.start, COLUMNS)..=self.position(period.end, COLUMNS))
                    .contains(&column)
            };
            let sign = |column| {
                if periods.iter().any(|period| has(period, column)) { marked } else { other }
            };
            format!("{name:<12} {}", (0..COLUMNS).map(sign).collect::<String>())
                .trim_end()
                .to_owned()
                + "\n"
        };
        let faults: Vec<Range<u64>> =
            self.faults.iter().map(|fault| fault.at_ns..fault.at_ns).collect();
        let mut text = line("faults", &faults, 'v', ' ');
        text.extend(self.rows.iter().map(|(name, outages)| line(name, outages, '#', '-')));
        let (start, end) = (clock(self.period.start), clock(self.period.end));
        text + &format!("{:12} {start:<20}{:^20}{end:>20}", "", "# not writable")
    }
}
