//! The bank under simulated faults.

use std::collections::BTreeMap;

use bank::store::{self, Bank, LogStore};
use bank::{ACCOUNTS, FIRST_BALANCE, Request, Response};
use openraft::BasicNode;
use openraft_simulator::{RaftRuntime, Simulation};
use tempfile::TempDir;

openraft::declare_raft_types!(pub Simulated: D = Request, R = Response, AsyncRuntime = RaftRuntime);

/// The folder of a node.
struct Disk(TempDir);

impl Default for Disk {
    fn default() -> Self {
        Self(TempDir::new().expect("the system has a temporary folder"))
    }
}

/// What the bank should answer.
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

fn simulation() -> Simulation<Simulated, Disk, LogStore<Simulated>, Bank<Simulated>> {
    Simulation::new(
        (1..=3).map(|n| (n, BasicNode::default())),
        |disk: &Disk| store::open(disk.0.path()).expect("the file can be opened"),
        |rng| {
            let mut account = || rng.below(ACCOUNTS.into()) as u32;
            let (from, to) = (account(), account());
            Request { from, to, amount: rng.below(60) }
        },
    )
    .joining([(4, BasicNode::default())])
    .same_state(async |bank: &Bank<Simulated>| bank.balances().expect("the file can be read"))
    .invariant("the balances add up to what there was at first", async |bank: &Bank<Simulated>| {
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

/// A power loss takes what was not flushed.
#[test]
fn the_bank_survives_power_losses() {
    simulation().power_loss().check(3);
}
