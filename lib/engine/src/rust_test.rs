//! Writes a recording as a Rust test.

use serde::{Deserialize, Serialize};

use crate::cluster::{Recording, RunOptions};
use crate::moment::RunOutcome;
use crate::script::Script;

/// What the Rust test of a recording asserts.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "types", derive(ts_rs::TS))]
#[serde(rename_all = "camelCase")]
pub struct TestAssertions {
    /// No property is violated.
    pub no_violation: bool,
    /// No shard is unavailable for longer than this.
    pub max_outage_ms: Option<u64>,
    /// No client operation fails.
    pub no_failure: bool,
    /// This operation gets a reply. It is identified by its client, and by its number among that client's operations.
    pub answered: Option<(u64, u64)>,
    /// The digest is unchanged. This holds only for the build that made the recording.
    pub same_digest: bool,
}

impl TestAssertions {
    /// Asserts that no property is violated. With the run's `outcome`, also asserts that no outage is much longer, and
    /// that no operation fails if none did.
    #[must_use]
    pub fn from_outcome(outcome: Option<RunOutcome>) -> Self {
        // Leave a margin, because another version draws different random delays.
        let max_outage_ms =
            |outage_ns: u64| 1_000 * (outage_ns * 3 / 2).div_ceil(1_000_000_000).max(1);
        Self {
            no_violation: true,
            max_outage_ms: outcome.map(|outcome| max_outage_ms(outcome.outage_ns)),
            no_failure: outcome.is_some_and(|outcome| outcome.not_done == 0),
            answered: None,
            same_digest: false,
        }
    }

    /// The statements of the test, for a `run` that has been replayed. `digest` is that of the recording.
    fn to_rust(self, library: &str, digest: &str) -> String {
        let mut code = String::new();
        if self.no_violation {
            code += r#"
    let violations = run.simulation().violations();
    assert!(violations.is_empty(), "{violations:#?}");"#;
        }
        if let Some(most) = self.max_outage_ms {
            code += &format!(
                r#"
    let outage = std::time::Duration::from_nanos(run.simulation().outcome().outage_ns);
    assert!(outage.as_millis() <= {most}, "a shard was unavailable for {{outage:?}}");"#
            );
        }
        if self.no_failure {
            code += r#"
    assert_eq!(run.simulation().outcome().not_done, 0, "operations failed");"#;
        }
        if let Some((client, serial)) = self.answered {
            code += &format!(
                r#"
    let operations = run.simulation().operations(u64::MAX).operations;
    let operation = operations.iter().find(|o| (o.client, o.serial) == ({client}, {serial}));
    let status = operation.map(|operation| operation.fate);
    assert_eq!(status, Some({library}::view::OperationStatus::Done), "{{operation:#?}}");"#
            );
        }
        if self.same_digest {
            code += &format!(
                r#"
    assert_eq!(run.simulation().digest().to_string(), "{digest}", "another build?");"#
            );
        }
        code
    }
}

impl<O: RunOptions> Recording<O> {
    /// The source code of a Rust test that replays the recording and makes these assertions.
    #[must_use]
    pub fn to_rust_test_with(&self, assertions: TestAssertions) -> String {
        let (library, dependency) = O::LIBRARY;
        let script = Script::format_recording(self);
        let commands: String = script.lines().map(|line| format!("/// {line}\n")).collect();
        let warning =
            self.options.warning().map(|it| format!("/// {it}\n///\n")).unwrap_or_default();
        let (text, seed) = (self.to_text(), self.options.seed());
        let assertions = assertions.to_rust(library, &self.end.digest.to_string());
        // Without assertions, the test still checks that no command is refused.
        let run = if assertions.is_empty() { "_run" } else { "run" };
        format!(
            r##"// Needs this in Cargo.toml, with a clone of ShardScope beside your project:
// [dev-dependencies]
// {dependency}
use {library}::{{Recording, Run}};

{warning}/// ```text
{commands}/// ```
#[test]
fn the_run_of_seed_{seed}() {{
    let recording = r#"{text}"#;
    let recording = Recording::from_text(recording).expect("the recording is intact");
    let {run} = Run::replay(&recording).expect("no command is refused");{assertions}
}}
"##
        )
    }

    /// The source code of a Rust test that replays the recording and asserts that no property is violated. With the
    /// run's `outcome`, it also asserts that no outage is longer and that no more operations fail, on later versions
    /// too.
    #[must_use]
    pub(crate) fn to_rust_test_of(&self, outcome: Option<RunOutcome>) -> String {
        self.to_rust_test_with(TestAssertions::from_outcome(outcome))
    }

    /// The source code of a Rust test that replays the recording and asserts that no property is violated.
    #[must_use]
    pub fn to_rust_test(&self) -> String {
        self.to_rust_test_of(None)
    }
}
