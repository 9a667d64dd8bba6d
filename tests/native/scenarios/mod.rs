//! Scenarios with splits, moves and faults. Many are taken from the tests of TiKV, CockroachDB,
//! etcd or MadRaft, which are named in parentheses.

mod crash;
mod lost_disk;
mod migration;
mod placement;
mod quorum;
mod split;
mod split_races;
mod stuck;
mod transfer;
mod votes;
mod wrong_disks;
