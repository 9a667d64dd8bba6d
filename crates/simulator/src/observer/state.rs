//! What a test compares of a node's state, and how a report shows two that differ.

use std::fmt::{self, Write as _};
use std::hash::{Hash, Hasher};

/// Number of equal values that a report shows before and after a difference.
const EQUAL_SHOWN: usize = 2;
/// How many values it shows at most, and how many bytes of each.
const VALUES_SHOWN: usize = 12;
const BYTES_SHOWN: usize = 64;

/// What a test compares of a node's state.
#[derive(Clone)]
pub(crate) struct State {
    pub(crate) digest: u64,
    /// The values in it. Empty if no report will show them.
    values: Vec<Value>,
}

#[derive(Clone, PartialEq)]
enum Value {
    Number(String),
    Bytes(Vec<u8>),
    /// A `usize`, which is usually the length of a list. Lengths would hide where two lists first differ.
    Size(usize),
    /// Which variant of an enum a value is.
    Variant(isize),
}

impl Value {
    /// Of many bytes, it shows only those around this offset.
    fn text(&self, offset: usize) -> String {
        let bytes = match self {
            Self::Number(number) => return number.clone(),
            Self::Size(size) => return size.to_string(),
            Self::Variant(0) => return "(None or variant 0)".to_owned(),
            Self::Variant(number) => return format!("(variant {number})"),
            Self::Bytes(bytes) => bytes,
        };
        let from =
            offset.saturating_sub(BYTES_SHOWN / 2).min(bytes.len().saturating_sub(BYTES_SHOWN));
        let to = bytes.len().min(from + BYTES_SHOWN);
        let shown = match str::from_utf8(&bytes[from..to]) {
            Ok(text) => format!("{text:?}"),
            Err(_) => format!("b\"{}\"", bytes[from..to].escape_ascii()),
        };
        format!(
            "{}{shown}{}",
            if from > 0 { "…" } else { "" },
            if to < bytes.len() { "…" } else { "" }
        )
    }
}

impl State {
    /// Reads the state from what it hashes. `has_reader` is whether a report will show it.
    pub(crate) fn new(value: &impl Hash, has_reader: bool) -> Self {
        let digest = shardscope_runtime::trace::digest_of(value);
        let mut values = Values::default();
        if has_reader {
            value.hash(&mut values);
            values.end_text();
        }
        Self { digest, values: values.list }
    }
}

/// Lists the values that are hashed.
#[derive(Default)]
struct Values {
    list: Vec<Value>,
    text: Vec<u8>,
}

impl Values {
    fn end_text(&mut self) {
        if !self.text.is_empty() {
            self.list.push(Value::Bytes(std::mem::take(&mut self.text)));
        }
    }

    fn push(&mut self, value: Value) {
        self.end_text();
        self.list.push(value);
    }

    fn add(&mut self, number: impl fmt::Display + Copy) {
        self.push(Value::Number(number.to_string()));
    }
}

impl Hasher for Values {
    fn write(&mut self, bytes: &[u8]) {
        self.text.extend(bytes);
    }

    fn write_u8(&mut self, byte: u8) {
        // A hashed string ends with this byte.
        if byte == 0xff && !self.text.is_empty() { self.end_text() } else { self.add(byte) }
    }

    fn write_u16(&mut self, number: u16) {
        self.add(number);
    }

    fn write_u32(&mut self, number: u32) {
        self.add(number);
    }

    fn write_u64(&mut self, number: u64) {
        self.add(number);
    }

    fn write_u128(&mut self, number: u128) {
        self.add(number);
    }

    fn write_i8(&mut self, number: i8) {
        self.add(number);
    }

    fn write_i16(&mut self, number: i16) {
        self.add(number);
    }

    fn write_i32(&mut self, number: i32) {
        self.add(number);
    }

    fn write_i64(&mut self, number: i64) {
        self.add(number);
    }

    fn write_i128(&mut self, number: i128) {
        self.add(number);
    }

    fn write_usize(&mut self, size: usize) {
        self.push(Value::Size(size));
    }

    fn write_isize(&mut self, variant: isize) {
        self.push(Value::Variant(variant));
    }

    fn finish(&self) -> u64 {
        0
    }
}

/// Leaves out sizes and variants, unless the difference is in them.
fn shown_values(states: [&State; 2]) -> [Vec<&Value>; 2] {
    let all = states.map(|state| Vec::from_iter(&state.values));
    let is_data = |value: &&Value| matches!(value, Value::Number(_) | Value::Bytes(_));
    let data = states.map(|state| Vec::from_iter(state.values.iter().filter(is_data)));
    let first_difference = all[0].iter().zip(&all[1]).find(|(one, other)| one != other);
    let is_other_variant = matches!(first_difference, Some((Value::Variant(_), _)));
    if is_other_variant || data[0] == data[1] { all } else { data }
}

/// Shows both states, without most of what is equal. It is empty if the listed values do not differ.
pub(super) fn difference(one: (&str, &State), other: (&str, &State)) -> String {
    let [a, b] = &shown_values([one.1, other.1]);
    if a == b {
        return String::new();
    }
    let same = |(a, b): &(&&Value, &&Value)| a == b;
    let before = a.iter().zip(b).take_while(same).count();
    let rest = a.len().min(b.len()) - before;
    let after = a.iter().rev().zip(b.iter().rev()).take(rest).take_while(same).count();
    let offset = match (a.get(before), b.get(before)) {
        (Some(Value::Bytes(a)), Some(Value::Bytes(b))) if a.len().max(b.len()) > BYTES_SHOWN => {
            Some(a.iter().zip(b).take_while(|(a, b)| a == b).count())
        }
        _ => None,
    };
    let mut text = offset
        .map_or(String::new(), |at| format!("\n  They first differ at byte {at} of a value:"));
    for (node, values) in [(one.0, a), (other.0, b)] {
        let from = before.saturating_sub(EQUAL_SHOWN);
        let to = (values.len() - after + EQUAL_SHOWN).min(values.len()).min(from + VALUES_SHOWN);
        let shown: Vec<_> = (from..to)
            .map(|at| values[at].text(offset.filter(|_| at == before).unwrap_or(0)))
            .collect();
        let (start, end) =
            (if from > 0 { "… " } else { "" }, if to < values.len() { " …" } else { "" });
        let shown = if values.is_empty() { "(empty)".to_owned() } else { shown.join(" ") };
        write!(text, "\n  {node}: {start}{shown}{end}").expect("writing to a String cannot fail");
    }
    text
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn long_values_are_shown_where_they_first_differ() {
        let state =
            |middle: &[u8]| State::new(&[&[b'a'; 5_000], middle, &[b'z'; 5_000]].concat(), true);
        let text = difference(("n1", &state(b"old")), ("n2", &state(b"\xfe")));
        for part in ["first differ at byte 5000", "aaoldzz", "aa\\xfezz"] {
            assert!(text.contains(part) && text.len() < 250, "{text}");
        }
    }

    #[test]
    fn a_difference_shows_what_has_no_values() {
        fn lines<T: Hash>(one: T, other: T) -> String {
            difference(("n1", &State::new(&one, true)), ("n2", &State::new(&other, true)))
        }
        assert_eq!(lines(Some(7_u8), None), "\n  n1: (variant 1) 7\n  n2: (None or variant 0)");
        assert_eq!(lines(vec!["a"], vec![]), "\n  n1: \"a\"\n  n2: (empty)");
        assert_eq!(lines(3_usize, 4), "\n  n1: 3\n  n2: 4");
    }
}
