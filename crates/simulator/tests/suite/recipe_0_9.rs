//! The guide's recipe for a `RaftStorage` in memory, with a store that is not `Clone`.

use openraft::BasicNode;
use openraft::storage::Adaptor;
use openraft_simulator::Simulation;

use crate::app::in_memory::{Disk, Variant};
use crate::app::{Add, Store};

impl Store {
    fn new(disk: Disk) -> Self {
        disk.store(Variant::Usual)
    }
}

#[test]
fn the_recipe_for_raft_storage_in_memory_works_as_printed() {
    let open = |disk: &Disk| Adaptor::new(Store::new(disk.clone()));
    Simulation::new((1..=3).map(|id| (id, BasicNode::default())), open, Add::random).check(1);

    let guide = include_str!("../../../../docs/applications.md");
    let recipe = guide.lines().find_map(|line| line.split_once("// With `RaftStorage`: "));
    let (_, recipe) = recipe.expect("the guide has the recipe");
    assert!(
        include_str!("recipe_0_9.rs").contains(&format!("|disk: &Disk| {recipe};")),
        "{recipe}"
    );
}
