//! Tables and counts, as all sections of a report write them.

/// Maximum number of rows in a table. A sentence says how many are left out.
pub(super) const ROWS_MAX: usize = 24;
/// Maximum number of violations that are named. Later ones mostly repeat them.
pub(super) const VIOLATIONS_MAX: usize = 3;

/// A table with its header; empty if there are no rows.
pub(super) fn table(heads: &[&str], rows: impl Iterator<Item = Vec<String>>) -> Vec<Vec<String>> {
    let mut table: Vec<Vec<String>> = rows.collect();
    if !table.is_empty() {
        table.insert(0, heads.iter().map(|head| (*head).into()).collect());
    }
    table
}

pub(super) fn counted(count: u64, noun: &str) -> String {
    format!("{count} {noun}{}", if count == 1 { "" } else { "s" })
}

pub(super) fn left_out(count: usize, noun: &str) -> Option<String> {
    (count > 0).then(|| format!("Not shown: {}.", counted(count as u64, &format!("more {noun}"))))
}

/// The remark on a requested split, move, merge or drain that some replays did not complete.
pub(super) fn unfinished(command: &str, runs: u32) -> String {
    format!("\"{command}\" was not completed in {}", counted(runs.into(), "run"))
}

pub(super) fn with_remarks(text: &str, remarks: &[String]) -> String {
    if remarks.is_empty() { text.into() } else { format!("{text} ({})", remarks.join("; ")) }
}
