//! What the command-line programs share: printing, and reading text files.

#![forbid(unsafe_code)]

mod output;
mod text_file;

pub use output::{OUTPUT_CLOSED, harmless, print_error, print_if_read, print_or_exit};
pub use text_file::{read_at_most, read_text};
