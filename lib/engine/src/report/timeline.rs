//! The timeline of a report: a row for each range of keys, marked during its interruptions, and the faults above.

use std::ops::Range;

use super::facts::Facts;
use super::files::escape;
use crate::time_text::clock;
use crate::view::{IncidentView, Interruption};
use shardscope_runtime::order::Order;

const WIDTH: u64 = 720;
/// The width of the labels on the left.
const LEFT: u64 = 96;
const ROW: u64 = 18;
const TOP: u64 = 22;
/// An upper bound on the average width of a letter.
const LETTER: u64 = 6;
/// The width of the timeline as text, in characters.
const COLUMNS: u64 = 60;
/// Maximum number of key ranges. The least affected ones are left out.
const ROWS_MAX: usize = 8;

/// How a kind of period is drawn: its character, its colour, and its name.
type Look = (char, &'static str, &'static str);
const OUTAGE: Look = ('#', "#c8372d", "outage");
const NO_LEADER: Look = ('=', "#d99089", "no working leader");
const SLOW: Look = ('~', "#c98a1b", "low throughput");

/// A name, and the periods that are marked beside it.
type Row = (String, Vec<(Range<u64>, Look)>);

/// The outages and the faults of a run, from shortly before the first of them.
pub(super) struct Timeline<'a> {
    period: Range<u64>,
    faults: &'a [IncidentView],
    rows: Vec<Row>,
    /// How many key ranges were left out.
    pub(super) omitted_rows: usize,
}

impl<'a> Timeline<'a> {
    pub(super) fn new(facts: &'a Facts) -> Self {
        let Facts { failures, faults, slowdowns, now_ns, .. } = facts;
        // The keys of a row have the same outages, also if a shard was split between two of them.
        let mut borders: Vec<u64> =
            failures.iter().flat_map(|o| [o.first, o.last.saturating_add(1)]).collect();
        borders.sort_unstable();
        borders.dedup();
        let on = |key: u64| failures.iter().filter(move |one| one.touches(key, key));
        let mut ranges: Vec<(u64, u64)> = borders.windows(2).map(|k| (k[0], k[1] - 1)).collect();
        ranges.retain(|(first, _)| on(*first).next().is_some());
        let harm = |first| {
            Interruption::worst(on(first), *now_ns).map(|o| (o.is_measured(), o.lasted_ns(*now_ns)))
        };
        let omitted_rows = ranges.len().saturating_sub(ROWS_MAX);
        let mut harms: Vec<_> = ranges.into_iter().map(|range| (harm(range.0), range)).collect();
        harms.order_by_key(|(harm, _)| *harm);
        harms[omitted_rows..].order_by_key(|(_, range)| *range);
        let row = |&(_, (first, last)): &(_, (u64, u64))| {
            let name = if facts.has_keys { format!("{first}–{last}") } else { "writes".into() };
            let look = |one: &Interruption| if one.is_measured() { OUTAGE } else { NO_LEADER };
            // Outages are drawn last.
            let periods =
                on(first).rev().map(|one| (one.from_ns..one.to_ns.unwrap_or(*now_ns), look(one)));
            (name, periods.collect())
        };
        let mut rows: Vec<Row> = harms[omitted_rows..].iter().map(row).collect();
        if !slowdowns.is_empty() || rows.is_empty() {
            let periods = slowdowns.iter().map(|one| (one.from_ns..one.to_ns, SLOW));
            rows.push(("clients".into(), periods.collect()));
        }
        let starts = rows.iter().flat_map(|row| &row.1).map(|(period, _)| period.start);
        let first_ns = starts.chain(faults.iter().map(|fault| fault.at_ns)).min().unwrap_or(0);
        let period = first_ns.saturating_sub((now_ns - first_ns) / 20)..*now_ns;
        Self { period, faults, rows, omitted_rows }
    }

    /// The styles that the timeline uses.
    fn legend(&self) -> impl Iterator<Item = Look> {
        let occurs =
            |look: &Look| self.rows.iter().flat_map(|row| &row.1).any(|one| one.1 == *look);
        [OUTAGE, NO_LEADER, SLOW].into_iter().filter(occurs)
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
            svg.extend(outages.iter().map(|outage| bar(&outage.0, y + 2, 12, outage.1.1)));
        }
        // A name that would cover the one before it is left out.
        let mut free = 0;
        for fault in self.faults {
            let at = x(fault.at_ns);
            svg += &format!(
                "<path d=\"M{at} 14V{bottom}\" stroke=\"currentColor\" stroke-dasharray=\"2 2\"/>"
            );
            let name = fault.text.split([',', ':']).next().unwrap_or_default();
            let width = LETTER * name.chars().count() as u64;
            let start = at.min(WIDTH.saturating_sub(width));
            if start >= free {
                svg += &text(start, 11, "start", name);
                free = start + width + LETTER;
            }
        }
        for (x, (_, colour, name)) in (LEFT + 110..).step_by(130).zip(self.legend()) {
            let y = height - 12;
            svg += &format!("<path d=\"M{x} {y}h10v10h-10z\" fill=\"{colour}\"/>");
            svg += &text(x + 14, height - 3, "start", name);
        }
        svg += &text(LEFT, height - 3, "start", &clock(self.period.start));
        svg + &text(WIDTH, height - 3, "end", &clock(self.period.end)) + "</svg>"
    }

    /// The timeline as text, for a monospaced font.
    pub(super) fn to_text(&self) -> String {
        let line = |name: &str, periods: &[(Range<u64>, Look)], other: char| {
            let sign = |column| {
                let has = |(period, _): &&(Range<u64>, Look)| {
                    (self.position(period.start, COLUMNS)..=self.position(period.end, COLUMNS))
                        .contains(&column)
                };
                periods.iter().rfind(has).map_or(other, |(_, look)| look.0)
            };
            let line = format!("{name:<12} {}", (0..COLUMNS).map(sign).collect::<String>());
            line.trim_end().to_owned() + "\n"
        };
        let faults: Vec<_> =
            self.faults.iter().map(|f| (f.at_ns..f.at_ns, ('v', "", ""))).collect();
        let mut text = line("faults", &faults, ' ');
        text.extend(self.rows.iter().map(|(name, periods)| line(name, periods, '-')));
        let (start, end) = (clock(self.period.start), clock(self.period.end));
        let legend: Vec<String> =
            self.legend().map(|(sign, _, name)| format!("{sign} {name}")).collect();
        text + &format!("{:12} {start:<9}{:^42}{end:>9}", "", legend.join("  "))
    }
}
