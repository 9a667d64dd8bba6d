//! What the command-line programs share: printing, and reading files.

#![forbid(unsafe_code)]

mod bounded_read;
mod output;

pub use bounded_read::read_at_most;
pub use output::{OUTPUT_CLOSED, harmless, print_error, print_if_read, print_or_exit};
