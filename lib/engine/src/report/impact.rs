//! The section of a report about what clients observed.

use super::ReportSection;
use super::facts::{Clients, Facts};
use super::text::{ROWS_MAX, VIOLATIONS_MAX, counted, left_out, table};
use crate::history::OperationCounts;
use crate::time_text::{clock, span};
use crate::view::Interruption;
use shardscope_runtime::order::Order;

/// First and last key, whether it was measured, and all such interruptions.
type Row<'a> = ((u64, u64, bool), Vec<&'a Interruption>);

impl Facts {
    pub(super) fn impact(&self) -> ReportSection {
        let violations =
            self.violations.iter().take(VIOLATIONS_MAX).map(|(_, text)| format!("{text}."));
        let mut text: Vec<String> = violations.collect();
        text.extend(left_out(self.violations.len().saturating_sub(VIOLATIONS_MAX), "violation"));
        text.push(match &self.clients {
            None => "The results of clients were not recorded.".into(),
            Some(Clients { counts: OperationCounts { succeeded, failed, unknown }, longest_wait_ns, .. }) => format!(
                "Up to {}, {} succeeded, {failed} failed, and {unknown} timed out with an unknown outcome. The longest wait \
                 of a client was {}.",
                clock(self.now_ns),
                counted(*succeeded, "operation"),
                span(*longest_wait_ns)
            ),
        });
        if let Some(clients) = &self.clients {
            let shortest = span(clients.outage_min_ns);
            text.push(match (clients.has_written, self.failures.iter().any(Interruption::is_measured)) {
                (false, _) => "No writes were attempted, so no outage could be measured.".into(),
                (_, false) => format!("No outage was measured: no write waited for {shortest} while its range acknowledged none."),
                (_, true) => format!(
                    "An outage is a time of {shortest} or more in which a write to a range was waiting, and none was acknowledged. \
                     It counts from the last acknowledgement, or from the next write if none was waiting then, so it can begin shortly before its fault."
                ),
            });
        }
        if self.failures.iter().any(|one| !one.is_measured()) {
            text.push(match self.clients {
                Some(_) => "\"No working leader\" is inferred from roles, links, disks and frozen shards. It is listed where writes were not \
                            waiting for all of that time.".into(),
                None => "\"No working leader\" means that no entry could be committed, as far as the recordings show.".into(),
            });
        }
        let mut rows: Vec<Row<'_>> = Vec::new();
        for one in &self.failures {
            let key = (one.first, one.last, one.is_measured());
            match rows.iter_mut().find(|row| row.0 == key) {
                Some(row) => row.1.push(one),
                None => rows.push((key, vec![one])),
            }
        }
        let lengths = |all: &[&Interruption]| -> Vec<u64> {
            all.iter().map(|one| one.lasted_ns(self.now_ns)).collect()
        };
        rows.order_by_key(|((_, _, is_measured), all)| {
            (!is_measured, u64::MAX - lengths(all).into_iter().sum::<u64>())
        });
        let row = |((first, last, is_measured), all): &Row<'_>| {
            let so_far = if all.iter().any(|one| one.is_open()) { " so far" } else { "" };
            vec![
                if self.has_keys { format!("{first}–{last}") } else { "all".into() },
                if *is_measured { "write outage" } else { "no working leader" }.into(),
                all.len().to_string(),
                span(lengths(all).into_iter().max().unwrap_or(0)),
                span(lengths(all).into_iter().sum()) + so_far,
            ]
        };
        text.extend(left_out(rows.len().saturating_sub(ROWS_MAX), "row"));
        let table = table(
            &["keys", "what", "times", "longest", "total"],
            rows.iter().take(ROWS_MAX).map(row),
        );
        ReportSection { heading: "Impact".into(), text, table, ..ReportSection::default() }
    }
}
