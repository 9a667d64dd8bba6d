//! Shrinks a list while a failure still reproduces.

use std::ops::Range;

/// Removes parts of a list of `length` items: first halves, then ever smaller parts, and finally single items.
///
/// `try_without` runs the list without one part. If the failure reproduces, it keeps the shorter list and returns its
/// length, which may be less than expected, because items after the failure can be dropped too. Otherwise it returns
/// `None`.
pub fn remove_parts(mut length: usize, mut try_without: impl FnMut(Range<usize>) -> Option<usize>) {
    let mut size = length.div_ceil(2);
    while size > 0 {
        let mut from = 0;
        while from < length {
            match try_without(from..length.min(from + size)) {
                Some(shorter) => length = shorter,
                None => from += size,
            }
        }
        size /= 2;
    }
}

#[cfg(test)]
mod tests {
    use super::remove_parts;

    #[test]
    fn only_the_needed_items_remain() {
        for needed in (0..1 << 7).map(|bits: u32| (0..7).filter(move |item| bits >> item & 1 == 1))
        {
            let (needed, mut list): (Vec<u32>, Vec<u32>) = (needed.collect(), (0..7).collect());
            remove_parts(list.len(), |part| {
                let is_needed = list[part.clone()].iter().any(|item| needed.contains(item));
                (!is_needed).then(|| {
                    list.drain(part);
                    list.len()
                })
            });
            assert_eq!(list, needed);
        }
    }
}
