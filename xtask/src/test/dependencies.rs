//! Checks the licences, sources and bans of `deny.toml`; also known vulnerabilities, if their database can be fetched.

use std::time::Duration;

use anyhow::Result;
use duct::{Expression, cmd};

use super::Context;
use super::tally::Tally;
use crate::setup::cargo_tools;

/// The advisory database is a small repository, so a longer download means that the network is blocked.
const ADVISORIES_TIMEOUT: Duration = Duration::from_secs(60);

pub(super) fn test(&Context { project, .. }: &Context<'_>) -> Result<Tally> {
    let program = cargo_tools::cargo_deny(project)?;
    let deny = |arguments: &[&str]| cmd(&program, arguments).dir(&project.root);
    let has_advisories = succeeds_within(&deny(&["fetch", "db"]), ADVISORIES_TIMEOUT)?;
    let mut arguments = vec!["check"];
    if has_advisories {
        arguments.extend(["--disable-fetch", "advisories"]);
    } else {
        println!("    cannot fetch the advisory database: known vulnerabilities are not checked");
    }
    arguments.extend(["bans", "licenses", "sources"]);
    Tally::of_program(&deny(&arguments), "cargo deny")
}

fn succeeds_within(command: &Expression, limit: Duration) -> Result<bool> {
    let handle = command.stdin_null().stdout_null().stderr_null().unchecked().start()?;
    if let Some(output) = handle.wait_timeout(limit)? {
        return Ok(output.status.success());
    }
    handle.kill()?;
    Ok(false)
}
