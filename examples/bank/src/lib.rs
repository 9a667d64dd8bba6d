//! A small bank on OpenRaft. It keeps its log and its accounts in files.

#![forbid(unsafe_code)]

use std::fmt;

use serde::{Deserialize, Serialize};

pub mod network;
pub mod store;

openraft::declare_raft_types!(pub TypeConfig: D = Request, R = Response);

/// Number of accounts.
pub const ACCOUNTS: u32 = 4;
/// The initial balance of each account.
pub const FIRST_BALANCE: u64 = 100;

/// Moves money from one account to another.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub struct Request {
    pub from: u32,
    pub to: u32,
    pub amount: u64,
}

/// The new balance of the paying account; `None` if it has insufficient funds.
pub type Response = Option<u64>;

impl fmt::Display for Request {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{} from account {} to account {}", self.amount, self.from, self.to)
    }
}
