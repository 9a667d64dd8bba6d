//! A bounded list of past interruptions, which never forgets the longest one.

use crate::view::{Interruption, Outage};

/// Maximum number of items, which bounds the cost of comparing two such lists for a view.
const KEPT_MAX: usize = 1_024;

/// Interruptions that have ended, sorted by their end times.
pub(super) struct Kept<T> {
    pub(super) items: Vec<T>,
    /// How many short ones were removed to make room.
    pub(super) omitted: u64,
}

pub(super) trait HasLength {
    fn length(&self) -> u64;
}

impl HasLength for Outage {
    fn length(&self) -> u64 {
        self.length_ns().unwrap_or_default()
    }
}

impl HasLength for Interruption {
    fn length(&self) -> u64 {
        self.lasted_ns(0)
    }
}

impl<T> Default for Kept<T> {
    fn default() -> Self {
        Self { items: Vec::new(), omitted: 0 }
    }
}

impl<T: HasLength> Kept<T> {
    /// Adds an item, if there is one. A full list drops the shortest item of its older half.
    pub(super) fn extend(&mut self, item: Option<T>) {
        self.items.extend(item);
        if self.items.len() > KEPT_MAX {
            let shortest = (0..KEPT_MAX / 2).min_by_key(|at| self.items[*at].length());
            self.items.remove(shortest.unwrap_or_default());
            self.omitted += 1;
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_longest_and_the_newest_stay_and_the_others_are_counted() {
        let lasting = |ns| Some(Outage { to_ns: Some(ns), ..Outage::default() });
        let mut kept = Kept::default();
        kept.extend(lasting(9));
        (0..2_000).for_each(|_| kept.extend(lasting(5)));
        kept.extend(lasting(1));
        assert_eq!((kept.items.first().copied(), kept.items.pop()), (lasting(9), lasting(1)));
        assert_eq!(kept.omitted, 2_002 - KEPT_MAX as u64);
    }
}
