//! Formats times, lists and counts.

use std::fmt::Display;

use crate::timeline::MS;

pub(crate) const DAY_NS: u64 = 86_400_000 * MS;

/// `05:12:09.250`, in UTC.
pub(crate) fn time_of_day(since_1970_ns: u64) -> String {
    let ms = since_1970_ns % DAY_NS / MS;
    format!(
        "{:02}:{:02}:{:02}.{:03}",
        ms / 3_600_000,
        ms / 60_000 % 60,
        ms / 1_000 % 60,
        ms % 1_000
    )
}

/// `2026-12-23`, in UTC.
pub(crate) fn date(since_1970_ns: u64) -> String {
    let days = i32::try_from(since_1970_ns / DAY_NS).ok();
    days.and_then(chrono::NaiveDate::from_epoch_days).unwrap_or_default().to_string()
}

/// `n1, n2 and n3`.
pub(crate) fn list(items: &[impl Display]) -> String {
    let items: Vec<String> = items.iter().map(ToString::to_string).collect();
    shardscope_engine::words::list(&items, "and")
}

/// Capitalizes the first letter. The text must not begin with the name of a node.
pub(crate) fn capitalized(text: &str) -> String {
    let mut chars = text.chars();
    chars.next().into_iter().flat_map(char::to_uppercase).chain(chars).collect()
}

/// `1 restart`, `2 restarts`.
pub(crate) fn counted(count: u64, one: &str, many: &str) -> String {
    format!("{count} {}", if count == 1 { one } else { many })
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn times_are_in_utc() {
        let ns = 1_709_251_199_250_000_000;
        assert_eq!((date(ns), time_of_day(ns)), ("2024-02-29".into(), "23:59:59.250".into()));
    }
}
