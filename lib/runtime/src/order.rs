//! Sorts with one copy of the algorithm for all types. Each use of `sort_by_key` would add 5 kB to the page's module.

use std::cmp::Ordering;

/// Sorts a slice.
pub trait Order<T> {
    /// Like `sort_by_key`: items with equal keys keep their order.
    fn order_by_key<K: Ord>(&mut self, key: impl Fn(&T) -> K);

    /// Like `sort`.
    fn order(&mut self)
    where
        T: Ord + Copy,
    {
        self.order_by_key(|it| *it);
    }
}

impl<T> Order<T> for [T] {
    fn order_by_key<K: Ord>(&mut self, key: impl Fn(&T) -> K) {
        let compare = |one: usize, other: usize| key(&self[one]).cmp(&key(&self[other]));
        for (one, other) in swaps_to_sort(self.len(), &compare) {
            self.swap(one, other);
        }
    }
}

/// Builds a B-tree by inserting each item. `collect` would add a sorting routine to the WebAssembly module.
pub fn inserted<T, Tree: Default + Extend<T>>(items: impl Iterator<Item = T>) -> Tree {
    let mut tree = Tree::default();
    tree.extend(items);
    tree
}

#[inline(never)]
fn swaps_to_sort(length: usize, compare: &dyn Fn(usize, usize) -> Ordering) -> Vec<(usize, usize)> {
    if (1..length).all(|at| compare(at - 1, at).is_le()) {
        return Vec::new();
    }
    let mut sources: Vec<usize> = (0..length).collect();
    sources.sort_by(|one, other| compare(*one, *other));
    let mut swaps = Vec::new();
    for start in 0..length {
        // Follows one cycle of the permutation. Each swap puts one item in its place.
        let mut at = start;
        while sources[at] != start {
            let source = std::mem::replace(&mut sources[at], at);
            swaps.push((at, source));
            at = source;
        }
        sources[at] = at;
    }
    swaps
}

#[cfg(test)]
mod tests {
    use super::Order;

    #[test]
    fn it_agrees_with_the_standard_library() {
        for (length, factor) in (0..40_usize).flat_map(|length| (0..40).map(move |it| (length, it)))
        {
            let mut items: Vec<_> =
                (0..length).map(|at| ((at * at + at * factor) % 11, at)).collect();
            let mut expected = items.clone();
            expected.sort_by_key(|item| item.0);
            items.order_by_key(|item| item.0);
            assert_eq!(items, expected);
        }
    }
}
