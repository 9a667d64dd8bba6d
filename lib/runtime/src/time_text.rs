//! Formats times and durations for display. Scripts have an exact form of their own.

const MICROSECOND: (u64, &str) = (1_000, "µs");
const MILLISECOND: (u64, &str) = (1_000_000, "ms");
const SECOND: (u64, &str) = (1_000_000_000, "s");

/// Seconds with the given number of decimals, rounded down: `12.402 s`.
#[must_use]
pub fn seconds(ns: u64, decimals: u32) -> String {
    in_unit(ns, SECOND, decimals)
}

/// Milliseconds with the given number of decimals, rounded down: `1.50 ms`.
#[must_use]
pub fn milliseconds(ns: u64, decimals: u32) -> String {
    in_unit(ns, MILLISECOND, decimals)
}

/// Whole microseconds, rounded down: `250 µs`.
#[must_use]
pub fn microseconds(ns: u64) -> String {
    in_unit(ns, MICROSECOND, 0)
}

/// A point in time, as on the page: `12.402 s`, with a no-break space.
#[must_use]
pub fn clock(ns: u64) -> String {
    on_one_line(&seconds(ns, 3))
}

/// A duration with two or three significant digits, as on the page: `2.07 s`, with a no-break space.
#[must_use]
pub fn span(ns: u64) -> String {
    let (unit, decimals) = match ns {
        0..999_500 => (MICROSECOND, 0),
        999_500..9_950_000 => (MILLISECOND, 1),
        9_950_000..999_500_000 => (MILLISECOND, 0),
        999_500_000..9_995_000_000 => (SECOND, 2),
        _ => (SECOND, 1),
    };
    let half_of_last_digit = unit.0 / 10_u64.pow(decimals) / 2;
    on_one_line(&in_unit(ns.saturating_add(half_of_last_digit), unit, decimals))
}

fn in_unit(ns: u64, (unit_ns, symbol): (u64, &str), decimals: u32) -> String {
    let (whole, fraction) = (ns / unit_ns, ns % unit_ns * 10_u64.pow(decimals) / unit_ns);
    match decimals as usize {
        0 => format!("{whole} {symbol}"),
        width => format!("{whole}.{fraction:0width$} {symbol}"),
    }
}

fn on_one_line(text: &str) -> String {
    text.replace(' ', "\u{a0}")
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn fixed_decimals_are_rounded_down() {
        assert_eq!(seconds(12_002_999_999, 3), "12.002 s");
        assert_eq!(seconds(999_999_999, 0), "0 s");
        assert_eq!(milliseconds(1_059_999, 2), "1.05 ms");
    }

    #[test]
    fn a_span_changes_its_unit_where_rounding_would_add_a_digit() {
        for (ns, text) in [
            (999_499, "999 µs"),
            (999_500, "1.0 ms"),
            (9_949_999, "9.9 ms"),
            (9_950_000, "10 ms"),
            (999_499_999, "999 ms"),
            (999_500_000, "1.00 s"),
            (2_065_000_000, "2.07 s"),
            (9_995_000_000, "10.0 s"),
        ] {
            assert_eq!(span(ns), on_one_line(text));
        }
    }
}
