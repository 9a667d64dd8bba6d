//! The tests of the tools, and those that need the swarm, the server or the analysis of incidents.

// The test runner captures what the standard macros print.
#![allow(clippy::print_stdout)]

mod command_line;
mod flights;
mod hostile;
mod summary;
mod swarm;
