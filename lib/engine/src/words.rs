//! Small parts of English sentences.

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
