//! Golden files: the expected output of a test, stored in the repository.

/// Asserts that `text` equals the golden file `name`. If `UPDATE_GOLDEN` is set, replaces the file
/// instead. `cargo xtask renew` does so for all tests whose names contain `_up_to_date`.
pub(crate) fn compare_with_golden(name: &str, text: &str) {
    let path = format!("{}/golden/{name}", env!("CARGO_MANIFEST_DIR"));
    let test = std::thread::current().name().unwrap_or_default().to_owned();
    assert!(test.contains("_up_to_date"), "`cargo xtask renew` would not find the test {test}");
    if is_renewing() && std::fs::read_to_string(&path).ok().as_deref() != Some(text) {
        std::fs::write(&path, text).expect("the golden folder can be written");
    }
    let golden =
        std::fs::read_to_string(&path).expect("the golden trace is part of the repository");
    let differs = golden.lines().zip(text.lines()).position(|(g, t)| g != t);
    if let Some(at) =
        differs.or((golden != text).then_some(golden.lines().count().min(text.lines().count())))
    {
        panic!(
            "the text differs from {path} at line {}:\n golden: {}\n    now: {}\n\
             if the new text is correct, run `cargo xtask renew`",
            at + 1,
            golden.lines().nth(at).unwrap_or("(its end)"),
            text.lines().nth(at).unwrap_or("(its end)")
        );
    }
}

/// Whether outdated files should be regenerated.
pub(crate) fn is_renewing() -> bool {
    std::env::var_os("UPDATE_GOLDEN").is_some()
}
