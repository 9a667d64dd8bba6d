//! Attaches the page to a cluster of real processes on this machine.
//!
//! It starts the processes, watches them, and answers the page in the simulator's format. The simulator's own code
//! makes the view, so the page looks the same. Everything runs on one thread.
//!
//! ```text
//! page              the HTTP server: the page's files, its commands and its clients
//! cluster           starts the processes and carries out the page's commands
//! startup           prepares the cluster before clients may use it
//! clients           connects the clients that run in the page
//! state             what is known of all processes, and the view made from it
//! page_clients      what is known of those clients
//! phases            the progress of the four phases
//! history_checker   checks that the clients' answers are linearizable
//! ```

#![forbid(unsafe_code)]

mod clients;
pub mod cluster;
mod deprecated;
mod history_checker;
pub mod page;
mod page_clients;
mod phases;
mod startup;
mod state;

#[doc(hidden)]
pub use deprecated::*;
