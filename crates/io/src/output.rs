//! Printing without panics. The macros of the standard library panic if nobody reads the output any more, as after
//! `… | head`. The ones here have the same names, so `use shardscope_io::println;` is enough.

use std::fmt::Arguments;
use std::io::{self, ErrorKind, Write};
use std::process::exit;

/// The exit code of a program that ended because nobody reads its output any more. Shells report the same code for
/// programs that the signal SIGPIPE ends.
pub const OUTPUT_CLOSED: i32 = 141;

/// Prints to the standard output. Ends the process if nobody reads it any more, or if it cannot be written.
pub fn print_or_exit(text: Arguments<'_>) {
    let Err(error) = io::stdout().write_fmt(text) else { return };
    if error.kind() == ErrorKind::BrokenPipe {
        exit(OUTPUT_CLOSED);
    }
    print_error(format_args!("error: cannot print: {error}\n"));
    exit(1);
}

/// Prints to the standard output, if somebody reads it.
pub fn print_if_read(text: Arguments<'_>) {
    drop(io::stdout().write_fmt(text));
}

/// Prints to the standard error output, if somebody reads it.
pub fn print_error(text: Arguments<'_>) {
    drop(io::stderr().write_fmt(text));
}

/// Prints to the standard output. Ends the process if nobody reads it any more.
#[macro_export]
macro_rules! print {
    ($($text:tt)*) => { $crate::print_or_exit(::std::format_args!($($text)*)) };
}

/// Prints a line to the standard output. Ends the process if nobody reads it any more.
#[macro_export]
macro_rules! println {
    () => { $crate::print_or_exit(::std::format_args!("\n")) };
    ($($text:tt)*) => {
        $crate::print_or_exit(::std::format_args!("{}\n", ::std::format_args!($($text)*)))
    };
}

/// Prints a line to the standard output, if somebody reads it. This is for programs that must go on or clean up: they
/// have started other processes.
#[macro_export]
macro_rules! println_if_read {
    ($($text:tt)*) => {
        $crate::print_if_read(::std::format_args!("{}\n", ::std::format_args!($($text)*)))
    };
}

/// Prints a line to the standard error output, if somebody reads it.
#[macro_export]
macro_rules! eprintln {
    () => { $crate::print_error(::std::format_args!("\n")) };
    ($($text:tt)*) => {
        $crate::print_error(::std::format_args!("{}\n", ::std::format_args!($($text)*)))
    };
}
