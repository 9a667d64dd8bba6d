//! What counts as a majority.
//!
//! The checkers do not use this module. They count for themselves, so that they would notice a mistake here.

/// The smallest majority of this many voters.
#[must_use]
pub const fn majority_of(voters: usize) -> usize {
    voters / 2 + 1
}

/// Whether `count` of this many voters are a majority.
#[must_use]
pub const fn is_majority(count: usize, voters: usize) -> bool {
    count >= majority_of(voters)
}

/// Whether the voters for which `counts` holds are a majority. A joint configuration needs one in each of its two sets.
pub fn has_majority<T>(
    voters: impl IntoIterator<Item = T>,
    mut counts: impl FnMut(T) -> bool,
) -> bool {
    let (mut count, mut all) = (0, 0);
    for voter in voters {
        count += usize::from(counts(voter));
        all += 1;
    }
    is_majority(count, all)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn half_of_the_voters_are_no_majority() {
        assert_eq!([1, 2, 3, 4, 5].map(majority_of), [1, 2, 2, 3, 3]);
        assert!(has_majority(1..=5, |voter| voter <= 3));
        assert!(!has_majority(1..=4, |voter| voter <= 2));
        assert!(!has_majority(0..0, |_| true));
    }
}
