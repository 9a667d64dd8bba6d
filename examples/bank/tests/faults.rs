//! The bank under simulated faults.

use std::collections::BTreeMap;

use bank::store::{self, Bank, LogStore};
use bank::{ACCOUNTS, FIRST_BALANCE, Request, Response, TypeConfig};
use openraft::BasicNode;
use openraft_simulator::{Folder, Simulation};

/// The response that the bank should give.
fn model(paid: &mut BTreeMap<u32, i64>, request: &Request, _index: u64) -> Response {
    let amount = i64::try_from(request.amount).ok()?;
    let balance = |paid: &BTreeMap<u32, i64>, account| {
        u64::try_from(FIRST_BALANCE as i64 + paid.get(&account).unwrap_or(&0)).ok()
    };
    if balance(paid, request.from)? < request.amount {
        return None;
    }
    *paid.entry(request.from).or_default() -= amount;
    *paid.entry(request.to).or_default() += amount;
    balance(paid, request.from)
}

fn simulation() -> Simulation<TypeConfig, Folder, LogStore<TypeConfig>, Bank<TypeConfig>> {
    Simulation::with_folders(
        (1..=3).map(|n| (n, BasicNode::default())),
        async |_id, folder| store::open(folder).expect("the file can be opened"),
        |rng| {
            let mut account = || rng.below(ACCOUNTS.into()) as u32;
            let (from, to) = (account(), account());
            Request { from, to, amount: rng.below(60) }
        },
    )
    .joining([(4, BasicNode::default())])
    .same_state(async |bank: &Bank<TypeConfig>| bank.balances().expect("the file can be read"))
    .invariant("the balances add up to what there was at first", async |bank: &Bank<TypeConfig>| {
        let balances = bank.balances().expect("the file can be read");
        let total: u64 = balances.iter().map(|(_, balance)| balance).sum();
        total == FIRST_BALANCE * u64::from(ACCOUNTS)
    })
    .model(model)
}

#[test]
fn the_bank_survives_faults() {
    simulation().check(3);
}

/// A power loss can lose or tear any unflushed write.
#[test]
fn the_bank_survives_power_losses() {
    simulation().strict_directories().torn_writes().check(3);
}
