//! The table of all test suites: when each runs, and which builds it needs.

use anyhow::Result;

use super::tally::Tally;
use super::{
    Context, browser, declarations, dependencies, installation, native, old_programs, packaged,
    versions,
};

/// Tests that one runner runs.
pub(super) struct Suite {
    pub(super) name: &'static str,
    pub(super) level: Level,
    pub(super) part: Part,
    pub(super) needs: &'static [Build],
    pub(super) run: fn(&Context<'_>) -> Result<Tally>,
}

/// Something that is built once, for all suites that need it.
pub(super) struct Build {
    pub(super) name: &'static str,
    pub(super) run: fn(&Context<'_>) -> Result<()>,
}

/// When a suite runs.
#[derive(Clone, Copy, PartialEq)]
pub(super) enum Level {
    /// With `cargo xtask test`.
    Usual,
    /// With `--ci`.
    Ci,
    /// Only with `--all`, or with the name of its part.
    Nightly,
}

/// What a suite tests.
#[derive(Clone, Copy, Debug, PartialEq)]
pub(crate) enum Part {
    Native,
    /// What `wasm-pack` runs.
    Wasm,
    Page,
}

const PAGE_CRATES: Build =
    Build { name: "build: the page's crates", run: native::build_page_crates };
const NATIVE: Build = Build { name: "build: native", run: native::build };
const SIMULATOR: Build = Build { name: "build: openraft-simulator", run: native::build_simulator };
const EXAMPLE: Build = Build { name: "build: the example", run: native::build_example };
const DATABASES: Build = Build { name: "build: the databases", run: native::build_databases };
const OLD_SERVER: Build = Build { name: "build: the old servers", run: native::build_old_servers };
const ENGINE: Build = Build { name: "build: the page's engine", run: browser::build_engine };
const PAGE: Build = Build { name: "build: the rest of the page", run: browser::build_rest_of_page };
const WASM: Build = Build { name: "build: wasm tests", run: browser::build_wasm_tests };

const fn suite(
    name: &'static str,
    (level, part): (Level, Part),
    needs: &'static [Build],
    run: fn(&Context<'_>) -> Result<Tally>,
) -> Suite {
    Suite { name, level, part, needs, run }
}

/// What `--only` runs.
pub(super) const NAMED: Suite =
    suite("the named tests", (Level::Usual, Part::Native), &[NATIVE], native::named);

/// All suites, in the order in which they run.
#[rustfmt::skip]
pub(super) const SUITES: [Suite; 29] = {
    use Level::{Ci, Nightly, Usual};
    use Part::{Native, Page, Wasm};
    [
        suite("native tests of the page's crates", (Usual, Native), &[PAGE_CRATES], native::page_crates),
        suite("the four phases in a browser", (Usual, Page), &[ENGINE], browser::four_phases),
        suite("native tests of the server and tools", (Ci, Native), &[NATIVE], native::other_crates),
        suite("long tests and planted bugs", (Ci, Native), &[NATIVE], native::long),
        suite("TypeScript declarations", (Ci, Native), &[], declarations::test),
        suite("wasm tests in Chrome", (Ci, Wasm), &[WASM], browser::wasm_in_chrome),
        suite("page tests", (Ci, Page), &[NATIVE, ENGINE, PAGE], browser::page),
        suite("the longest tests", (Nightly, Native), &[NATIVE], native::longest),
        suite("shifted seeds", (Nightly, Native), &[NATIVE, SIMULATOR], native::shifted_seeds),
        suite("wasm tests in Firefox", (Nightly, Wasm), &[WASM], browser::wasm_in_firefox),
        suite("faults on real processes", (Nightly, Native), &[NATIVE], native::torture),
        suite("the simulator for other applications", (Nightly, Native), &[SIMULATOR], native::simulator),
        suite("right and wrong stores", (Nightly, Native), &[SIMULATOR], native::stores),
        suite("an application with tonic", (Nightly, Native), &[SIMULATOR], native::whole_nodes),
        suite("an application with files", (Nightly, Native), &[EXAMPLE], native::example),
        suite("power losses with real databases", (Nightly, Native), &[DATABASES], native::databases),
        suite("the recorder on each version", (Nightly, Native), &[NATIVE], versions::recorder),
        suite("the simulator on each version", (Nightly, Native), &[], versions::simulator),
        suite("the simulator without tokio", (Nightly, Native), &[], native::portable_simulator),
        suite("old programs", (Nightly, Native), &[], old_programs::test),
        suite("the packaged libraries", (Nightly, Native), &[], packaged::test),
        suite("upgrades", (Nightly, Native), &[NATIVE, OLD_SERVER], native::upgrades),
        suite("the long swarm", (Nightly, Native), &[NATIVE], native::long_swarm),
        suite("the swarm finds planted bugs", (Nightly, Native), &[NATIVE], native::verify),
        suite("licences and advisories", (Nightly, Native), &[], dependencies::test),
        suite("doctests", (Nightly, Native), &[NATIVE, SIMULATOR], native::doctests),
        suite("rustdoc", (Nightly, Native), &[], native::rustdoc),
        suite("the size of the page", (Nightly, Page), &[], browser::size),
        suite("the installed program", (Nightly, Page), &[], installation::test),
    ]
};
