//! Orders the functions of a wasm module for compression. Gzip finds repetitions only within 32 KB, so similar functions
//! should be neighbours.

use anyhow::Result;
use wasm_encoder::{NameMap, NameSection, Section};
use wasmparser::{Parser, Payload, TypeRef};

/// Functions are compared by their *fragments*: all sequences of this many bytes.
const FRAGMENT_BYTES: usize = 6;
/// Fragments that occur in more functions compress well in any order.
const USERS_MAX: usize = 200;
/// How much of the preceding code counts: as much as gzip can refer to.
const WINDOW_BYTES: usize = 32_768;

/// Names each function of a module without names by its position in a good order. wasm-opt can then sort them.
pub(crate) fn name_by_position(module: &mut Vec<u8>) -> Result<()> {
    let (mut imported, mut bodies) = (0, Vec::new());
    for payload in Parser::new(0).parse_all(module) {
        match payload? {
            Payload::ImportSection(section) => {
                for import in section.into_imports() {
                    imported += u32::from(matches!(import?.ty, TypeRef::Func(_)));
                }
            }
            Payload::CodeSectionEntry(body) => bodies.push(body.as_bytes()),
            _ => {}
        }
    }
    let mut positions: Vec<(usize, u32)> = order(&bodies).into_iter().zip(0..).collect();
    positions.sort_unstable();
    let mut names = NameMap::new();
    for (index, (_, position)) in (imported..).zip(positions) {
        names.append(index, &format!("f{position:08}"));
    }
    let mut section = NameSection::new();
    section.functions(&names);
    section.append_to(module);
    Ok(())
}

/// The indexes of the functions. Each is the one that has, for its size, the most in common with those just before it.
fn order(bodies: &[&[u8]]) -> Vec<usize> {
    let mut window = Window::new(bodies);
    let (mut left, mut order): (Vec<usize>, _) = ((0..bodies.len()).rev().collect(), Vec::new());
    let (mut oldest, mut bytes) = (0, 0);
    while let Some(best) =
        (0..left.len()).max_by_key(|at| window.scores[left[*at]] / bodies[left[*at]].len())
    {
        let next = left.remove(best);
        order.push(next);
        window.add(next);
        bytes += bodies[next].len();
        while bytes > WINDOW_BYTES && order[oldest] != next {
            window.remove(order[oldest]);
            bytes -= bodies[order[oldest]].len();
            oldest += 1;
        }
    }
    order
}

/// The functions that were placed last.
struct Window {
    fragments: Vec<Fragment>,
    /// For each function, the indexes of its fragments.
    fragments_of: Vec<Vec<usize>>,
    /// For each function, the weight of its fragments that are in the window.
    scores: Vec<usize>,
}

struct Fragment {
    /// The functions that contain it.
    users: Vec<usize>,
    /// How many of them are in the window.
    in_window: usize,
}

impl Fragment {
    /// A rare fragment gets fewer other chances.
    fn weight(&self) -> usize {
        100_000 / self.users.len()
    }
}

impl Window {
    fn new(bodies: &[&[u8]]) -> Self {
        let mut uses = Vec::new();
        for (function, body) in bodies.iter().enumerate() {
            uses.extend(body.windows(FRAGMENT_BYTES).map(|fragment| (fragment, function)));
        }
        uses.sort_unstable();
        uses.dedup();
        let (mut fragments, mut fragments_of) = (Vec::new(), vec![Vec::new(); bodies.len()]);
        for same in
            uses.chunk_by(|a, b| a.0 == b.0).filter(|same| (2..=USERS_MAX).contains(&same.len()))
        {
            let users: Vec<usize> = same.iter().map(|(_, function)| *function).collect();
            for user in &users {
                fragments_of[*user].push(fragments.len());
            }
            fragments.push(Fragment { users, in_window: 0 });
        }
        Self { fragments, fragments_of, scores: vec![0; bodies.len()] }
    }

    fn add(&mut self, function: usize) {
        for index in &self.fragments_of[function] {
            let fragment = &mut self.fragments[*index];
            fragment.in_window += 1;
            if fragment.in_window == 1 {
                for user in &fragment.users {
                    self.scores[*user] += fragment.weight();
                }
            }
        }
    }

    fn remove(&mut self, function: usize) {
        for index in &self.fragments_of[function] {
            let fragment = &mut self.fragments[*index];
            fragment.in_window -= 1;
            if fragment.in_window == 0 {
                for user in &fragment.users {
                    self.scores[*user] -= fragment.weight();
                }
            }
        }
    }
}

#[cfg(test)]
mod tests {
    #[test]
    fn similar_functions_become_neighbours() {
        let bodies = ["append entries", "request a vote", "x", "grant a vote", "apply entries"];
        assert_eq!(super::order(&bodies.map(str::as_bytes)), [0, 4, 1, 3, 2]);
    }
}
