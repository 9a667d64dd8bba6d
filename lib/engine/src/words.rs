//! Small parts of English sentences.

/// Lists all of some things: `n1, n2 and n3`.
pub fn names(all: impl IntoIterator<Item = impl ToString>) -> String {
    list(&all.into_iter().map(|it| it.to_string()).collect::<Vec<_>>(), "and")
}

/// Lists names as in a sentence: `n1, n2 or n3`.
#[must_use]
pub fn list(names: &[String], conjunction: &str) -> String {
    match names.split_last() {
        Some((last, others)) if !others.is_empty() => {
            format!("{} {conjunction} {last}", others.join(", "))
        }
        _ => names.concat(),
    }
}
