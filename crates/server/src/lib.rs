//! Runs the sharding layer as real processes, on tokio, TCP and files.
//!
//! It must not depend on the simulator.
//!
//! Keys and values are integers. Another state machine would replace `core/src/raft/state.rs`, which applies an entry,
//! splits the state at a key, and makes a snapshot.
//!
//! ```text
//! command_line              the commands of the programs
//! cluster                   starts a whole cluster on one machine
//! processes                 the child processes of such a cluster
//! slow_link                 a slow network for fault tests
//! node, placement, client   the three kinds of process
//! create                    writes the data folders of a new cluster
//! backup                    writes a backup file, from a running cluster or from stopped folders
//! host                      runs the layer's runtime as a tokio task, on the machine's clock
//! wire                      carries the layer's messages over TCP, encrypted
//! admin                     requests to placement: status, split, move, transfer
//! status                    asks all processes, and judges the health of the cluster
//! histories                 sorts processes by the history of the cluster that they have
//! watch                     watches the events and the status of a process
//! metrics                   serves metrics to Prometheus
//! process                   startup code that node and placement share
//! frame                     the format of everything sent over TCP
//! formats                   tests that a changed format gets a new number
//! blocking                  work on other threads
//! pieces                    encodes and decodes snapshots piece by piece
//! stopped_folder            reads the folder of a stopped process
//! store                     keeps the layer's rows in a redb file
//! private                   keeps other accounts out of the files
//! addresses, secret         where the processes listen, and the secret that they share
//! ```

#![forbid(unsafe_code)]

pub mod addresses;
pub mod admin;
mod backup;
mod blocking;
pub mod client;
pub mod cluster;
pub mod command_line;
mod copies;
pub mod create;
mod durable;
mod flight;
#[cfg(test)]
mod formats;
pub mod frame;
mod histories;
pub mod host;
mod metrics;
pub mod node;
mod pieces;
pub mod placement;
mod private;
mod process;
pub mod processes;
pub mod secret;
pub mod slow_link;
mod status;
mod stopped_folder;
pub mod store;
pub mod watch;
pub mod wire;
