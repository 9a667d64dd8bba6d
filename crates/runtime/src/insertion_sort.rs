//! An insertion sort for short lists.
//!
//! The standard library's sort adds 2 to 10 KB to the wasm module for each type. This one is for
//! lists as long as the number of nodes, shards or replicas.

/// Sorts `list` by `key`. The sort is stable.
pub fn by_key<T, K: Ord>(list: &mut [T], key: impl Fn(&T) -> K) {
    for end in 1..list.len() {
        let mut at = end;
        while at > 0 && key(&list[at]) < key(&list[at - 1]) {
            list.swap(at, at - 1);
            at -= 1;
        }
    }
}

/// Collects a B-tree item by item. `Iterator::collect` would use the standard library's sort.
pub fn collect<T, C: Default + Extend<T>>(items: impl Iterator<Item = T>) -> C {
    let mut all = C::default();
    all.extend(items);
    all
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_sort_is_stable() {
        for list in [&[][..], &[5], &[31, 20, 12, 30, 11, 10, 22]] {
            let (mut sorted, mut expected) = (list.to_vec(), list.to_vec());
            by_key(&mut sorted, |n| n / 10);
            expected.sort_by_key(|n| n / 10);
            assert_eq!(sorted, expected);
        }
    }
}
