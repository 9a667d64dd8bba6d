//! Printing without panics. The standard library's macros panic if the output is closed, as after `… | head`. The
//! macros here have the same names, so `use shardscope_io::println;` is enough.
//!
//! The text may quote a file from somebody else, so control characters are printed as escapes.

use std::fmt::Arguments;
use std::io::{self, ErrorKind, Write};
use std::process::exit;

/// The exit code of a program whose output was closed. Shells report the same code for a program killed by SIGPIPE.
pub const OUTPUT_CLOSED: i32 = 141;

/// Escapes what a terminal would take for a command. JSON stays valid, because it has the same escapes.
#[must_use]
pub fn harmless(text: &str) -> String {
    let mut plain = String::new();
    for c in text.chars() {
        let reverses = matches!(c, '\u{202a}'..='\u{202e}' | '\u{2066}'..='\u{2069}');
        match reverses || c.is_control() && !matches!(c, '\n' | '\t') {
            true => plain += &format!("\\u{:04x}", u32::from(c)),
            false => plain.push(c),
        }
    }
    plain
}

/// Prints to stdout. Exits the process if stdout is closed or cannot be written.
pub fn print_or_exit(text: Arguments<'_>) {
    let Err(error) = io::stdout().write_all(harmless(&text.to_string()).as_bytes()) else { return };
    if error.kind() == ErrorKind::BrokenPipe {
        exit(OUTPUT_CLOSED);
    }
    print_error(format_args!("error: cannot print: {error}\n"));
    exit(1);
}

/// Prints to stdout, and ignores errors.
pub fn print_if_read(text: Arguments<'_>) {
    drop(io::stdout().write_all(harmless(&text.to_string()).as_bytes()));
}

/// Prints to stderr, and ignores errors.
pub fn print_error(text: Arguments<'_>) {
    drop(io::stderr().write_all(harmless(&text.to_string()).as_bytes()));
}

/// Prints to stdout. Exits the process if stdout is closed.
#[macro_export]
macro_rules! print {
    ($($text:tt)*) => { $crate::print_or_exit(::std::format_args!($($text)*)) };
}

/// Prints a line to stdout. Exits the process if stdout is closed.
#[macro_export]
macro_rules! println {
    () => { $crate::print_or_exit(::std::format_args!("\n")) };
    ($($text:tt)*) => {
        $crate::print_or_exit(::std::format_args!("{}\n", ::std::format_args!($($text)*)))
    };
}

/// Prints a line to stdout, and ignores errors. This is for programs that must keep running or clean up, because they
/// have started other processes.
#[macro_export]
macro_rules! println_if_read {
    ($($text:tt)*) => {
        $crate::print_if_read(::std::format_args!("{}\n", ::std::format_args!($($text)*)))
    };
}

/// Prints a line to stderr, and ignores errors.
#[macro_export]
macro_rules! eprintln {
    () => { $crate::print_error(::std::format_args!("\n")) };
    ($($text:tt)*) => {
        $crate::print_error(::std::format_args!("{}\n", ::std::format_args!($($text)*)))
    };
}
