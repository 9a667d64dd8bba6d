//! Compares values by their `Debug` text.
//!
//! The order of elements in braces is ignored, because two copies of a `HashMap` list their entries in different
//! orders.

use std::fmt::{Debug, Write as _};

/// Initial buffer size for the text of an entry, enough for most.
const TEXT_BYTES: usize = 512;
/// The constants of the hash function FNV-1a.
const START: u64 = 0xcbf2_9ce4_8422_2325;
const PRIME: u64 = 0x0100_0000_01b3;

/// The part of a text between two brackets, as far as it has been read.
#[derive(Clone, Copy)]
struct Group {
    /// Whether it is in braces.
    is_set: bool,
    /// The sum of the hashes of all elements so far, if their order is ignored.
    sum: u64,
    /// The hash of the current element, or of the whole group.
    hash: u64,
}

impl Group {
    fn new(bracket: u8) -> Self {
        Self { is_set: bracket == b'{', sum: 0, hash: START }
    }

    fn add(&mut self, value: u64) {
        self.hash = (self.hash ^ value).wrapping_mul(PRIME);
    }

    /// Adds eight bytes at a time, which is much faster than one by one.
    fn add_text(&mut self, text: &[u8]) {
        let (words, rest) = text.as_chunks();
        for word in words {
            self.add(u64::from_le_bytes(*word));
            // Multiplication never mixes high bits into low ones.
            self.hash ^= self.hash >> 32;
        }
        rest.iter().for_each(|byte| self.add((*byte).into()));
    }

    fn end_element(&mut self) {
        self.sum = self.sum.wrapping_add(self.hash ^ (self.hash >> 32));
        self.hash = START;
    }

    fn finish(mut self) -> u64 {
        self.end_element();
        self.sum
    }
}

/// A digest of the value's `Debug` text.
pub(crate) fn debug_digest(value: &impl Debug) -> u64 {
    let mut text = String::with_capacity(TEXT_BYTES);
    write!(text, "{value:?}").expect("writing to a String cannot fail");
    digest_of_text(text.as_bytes())
}

fn digest_of_text(text: &[u8]) -> u64 {
    let mut outer = Vec::new();
    let mut group = Group::new(b'(');
    let mut at = 0;
    while let Some(&byte) = text.get(at) {
        let mut length = 1;
        match byte {
            b'{' | b'[' | b'(' => {
                outer.push(group);
                group = Group::new(byte);
            }
            b'}' | b']' | b')' if !outer.is_empty() => {
                let inner = group.finish();
                group = outer.pop().expect("it is not empty");
                group.add(inner);
            }
            b',' if group.is_set => {
                group.end_element();
                // The last element of a group has no comma.
                length += usize::from(text.get(at + 1) == Some(&b' '));
            }
            b'"' | b'\'' => {
                length = quoted_length(&text[at..]);
                group.add_text(&text[at..at + length]);
            }
            _ => {
                let plain = text[at + 1..].iter().position(|byte| has_meaning(*byte));
                length = plain.map_or(text.len() - at, |plain| plain + 1);
                group.add_text(&text[at..at + length]);
            }
        }
        at += length;
    }
    outer.into_iter().rev().fold(group.finish(), |inner, mut outer| {
        outer.add(inner);
        outer.finish()
    })
}

/// Whether this byte can begin or end an element.
const fn has_meaning(byte: u8) -> bool {
    matches!(byte, b'{' | b'[' | b'(' | b'}' | b']' | b')' | b',' | b'"' | b'\'')
}

/// The length of the quoted string or character at the start of `text`, or 1 for a lone apostrophe.
fn quoted_length(text: &[u8]) -> usize {
    let quote = text[0];
    let mut at = 1;
    while let Some(&byte) = text.get(at) {
        match byte {
            b'\\' => at += 2,
            _ if byte == quote => return at + 1,
            // No character is longer than `'\u{10ffff}'`.
            _ if quote == b'\'' && at > 10 => return 1,
            _ => at += 1,
        }
    }
    1
}

#[cfg(test)]
mod tests {
    use std::collections::HashMap;

    use super::*;

    #[test]
    fn copies_of_a_map_are_equal_in_any_order() {
        let map = |names: &[&str]| -> HashMap<String, Vec<usize>> {
            names.iter().map(|name| ((*name).to_owned(), vec![name.len(), 7])).collect()
        };
        let names = ["a", "b{", "c}, \"", "dd", "eee", "'", "{", "ffff"];
        let reversed: Vec<&str> = names.iter().rev().copied().collect();
        for _ in 0..20 {
            assert_eq!(debug_digest(&map(&names)), debug_digest(&map(&reversed)));
        }
        assert_ne!(debug_digest(&map(&names)), debug_digest(&map(&names[1..])));
    }

    #[test]
    fn other_orders_and_pairs_differ() {
        assert_ne!(debug_digest(&[1, 2]), debug_digest(&[2, 1]));
        assert_ne!(debug_digest(&(1, "a")), debug_digest(&("a", 1)));
        let pairs = |one, other| HashMap::from([("a", one), ("b", other)]);
        assert_ne!(debug_digest(&pairs(1, 2)), debug_digest(&pairs(2, 1)));
        assert_ne!(debug_digest(&'{'), debug_digest(&'}'));
    }
}
