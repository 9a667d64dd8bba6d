//! Compares the states of all nodes.

use std::cell::RefCell;
use std::collections::BTreeMap;
use std::fmt::{self, Write as _};
use std::hash::{Hash, Hasher};

use shardscope_runtime::id::NodeId;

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
}

impl Value {
    /// Of many bytes, it shows only those around this offset.
    fn text(&self, offset: usize) -> String {
        let bytes = match self {
            Self::Number(number) => return number.clone(),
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

    fn add(&mut self, number: impl fmt::Display + Copy) {
        self.end_text();
        self.list.push(Value::Number(number.to_string()));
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

    /// The length of a list, or which variant of an enum a value is.
    fn write_usize(&mut self, _: usize) {
        self.end_text();
    }

    fn write_isize(&mut self, _: isize) {
        self.end_text();
    }

    fn finish(&self) -> u64 {
        0
    }
}

/// The first state that a node reached after each entry.
#[derive(Default)]
pub(crate) struct States(RefCell<BTreeMap<u64, (NodeId, State)>>);

impl States {
    /// Whether the state after some entry differs from that after another one.
    pub(crate) fn has_changed(&self) -> bool {
        let states = self.0.borrow();
        let mut digests = states.values().map(|(_, state)| state.digest);
        digests.next().is_some_and(|first| digests.any(|other| other != first))
    }

    /// Compares the state of `node` after the entry at `index` with the first one there.
    pub(crate) fn compare(&self, index: u64, node: NodeId, state: &State) -> Option<Difference> {
        let mut states = self.0.borrow_mut();
        let (first_node, first) = states.entry(index).or_insert_with(|| (node, state.clone()));
        (first.digest != state.digest).then(|| {
            let (from, label) = match *first_node == node {
                true => {
                    ("its earlier state at the same index".to_owned(), format!("{node} before"))
                }
                false => (format!("that of {first_node}"), first_node.to_string()),
            };
            Difference { from, values: difference((&label, first), (&node.to_string(), state)) }
        })
    }
}

/// How a state differs from the first one that was recorded after the same entry.
#[derive(Debug, PartialEq)]
pub(crate) struct Difference {
    /// The first one, such as "that of n1".
    pub(crate) from: String,
    /// One line for each of the two states.
    pub(crate) values: String,
}

/// Shows both states, without most of what is equal. It is empty if the listed values do not differ.
fn difference(one: (&str, &State), other: (&str, &State)) -> String {
    let (a, b) = (&one.1.values, &other.1.values);
    if a == b {
        return String::new();
    }
    let same = |(a, b): &(&Value, &Value)| a == b;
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
    for (node, State { values, .. }) in [one, other] {
        let from = before.saturating_sub(EQUAL_SHOWN);
        let to = (values.len() - after + EQUAL_SHOWN).min(values.len()).min(from + VALUES_SHOWN);
        let shown: Vec<_> = (from..to)
            .map(|at| values[at].text(offset.filter(|_| at == before).unwrap_or(0)))
            .collect();
        let (start, end) =
            (if from > 0 { "… " } else { "" }, if to < values.len() { " …" } else { "" });
        write!(text, "\n  {node}: {start}{}{end}", shown.join(" "))
            .expect("writing to a String cannot fail");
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
    fn a_difference_shows_both_states() {
        let states = States::default();
        let state = |changed: u64| {
            let values = (1_u64..20).map(|n| (format!("c{n}"), if n == 7 { changed } else { n }));
            State::new(&values.collect::<Vec<_>>(), true)
        };
        assert_eq!(states.compare(5, NodeId(1), &state(7)), None);
        assert_eq!(states.compare(5, NodeId(2), &state(7)), None);
        let difference = states.compare(5, NodeId(3), &state(70)).expect("they differ");
        let expected = "\n  n1: … 6 \"c7\" 7 \"c8\" 8 …\n  n3: … 6 \"c7\" 70 \"c8\" 8 …";
        assert_eq!((&*difference.from, &*difference.values), ("that of n1", expected));
        let own = states.compare(5, NodeId(1), &state(70)).expect("they differ");
        assert_eq!(own.from, "its earlier state at the same index");
        assert!(own.values.starts_with("\n  n1 before: "), "{own:?}");
    }
}
