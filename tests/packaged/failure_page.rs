//! A test of the bank, which `xtask/src/test/packaged.rs` runs outside the checkout, against the packaged crates.

use std::panic::{AssertUnwindSafe, catch_unwind};

use bank::store::{self, Bank, LogStore};
use bank::{Request, TypeConfig};
use openraft::BasicNode;
use openraft_simulator::{Folder, Simulation};

#[test]
fn a_failure_writes_its_page() {
    let simulation: Simulation<TypeConfig, Folder, LogStore<TypeConfig>, Bank<TypeConfig>> =
        Simulation::with_folders(
            (1..=3).map(|id| (id, BasicNode::default())),
            async |_id, folder| store::open(folder).expect("the file can be opened"),
            |_| Request { from: 0, to: 1, amount: 1 },
        );
    let simulation = simulation.invariant("it never holds", async |_: &Bank<TypeConfig>| false);

    let panic =
        catch_unwind(AssertUnwindSafe(|| simulation.check(1))).expect_err("the check fails");

    let report = panic.downcast_ref::<String>().expect("it panics with a report");
    let path = report.lines().find_map(|line| Some(line.split_once("file://")?.1));
    let path = path.unwrap_or_else(|| panic!("the report names no page:\n{report}"));
    let page = std::fs::read_to_string(path).expect("the page was written");
    for part in ["<title>Seed 1", "\"page/main.js\"", "id=\"film\""] {
        assert!(page.contains(part), "{path} lacks {part}");
    }
}
