//! Attaches the page to a cluster of real processes on this machine.
//!
//! It starts the processes, watches them, and answers the page in the simulator's format. The simulator's own code
//! makes the view, so the page looks the same. Everything runs on one thread.
//!
//! A crash is a SIGKILL, a pause is a SIGSTOP, and a cut link drops its messages. Seeking back, scripts, and faults of
//! disks, clocks and single messages need the simulator.
//!
//! The clients run in the browser and connect through a WebSocket, so the cluster has no load while no page is open.
//! Their histories are checked for linearizability, except for keys that another client has written.
//!
//! ```text
//! page              the HTTP server: the page's files, its commands and its clients
//! cluster           starts the processes and carries out the page's commands
//! startup           prepares the cluster before clients may use it
//! clients           connects the clients that run in the page
//! state             the reported state of all processes, and the page's view of it
//! page_clients      the reported state of those clients
//! phases            the progress of the four phases
//! history_checker   checks that the clients' answers are linearizable
//! ```

#![forbid(unsafe_code)]

mod clients;
pub mod cluster;
mod history_checker;
pub mod page;
mod page_clients;
mod phases;
mod startup;
mod state;
