//! Generates the names of the commands, their reference and their JSON reader from one table.

use serde::Serialize;

/// A command with an example.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize)]
#[cfg_attr(feature = "types", derive(ts_rs::TS))]
#[serde(rename_all = "camelCase")]
pub struct CommandReference {
    /// What it is about.
    pub topic: &'static str,
    /// A line of a script.
    pub example: &'static str,
    /// What the line does.
    pub does: &'static str,
}

/// Builds one command from its fields. Fields after the semicolon are optional.
macro_rules! command {
    ($from:ident, $command:ident { $($field:ident),* $(; $($optional:ident),*)? }) => {
        Command::$command {
            $($field: $from.take(stringify!($field))?,)*
            $($($optional: $from.or_default(stringify!($optional))?,)*)?
        }
    };
    ($from:ident, $command:ident (rest)) => {
        Command::$command($from.rest()?)
    };
}

/// Defines the items that derive from the table. The code does not compile if a command is missing.
macro_rules! commands {
    ($($topic:ident {
        $($name:literal: $command:ident $fields:tt => $example:literal, $does:literal;)*
    })*) => {
        impl Command {
            /// The names of all commands.
            pub const NAMES: &[&str] = &[$($($name,)*)*];

            /// An example of each command, in the order of the names. The page and `docs/scripts.md` show them.
            pub(crate) const REFERENCE: &[CommandReference] =
                &[$($(CommandReference { topic: $topic, example: $example, does: $does },)*)*];

            /// Its name, as in scripts.
            pub fn name(&self) -> &'static str {
                match *self {
                    $($(Self::$command { .. } => $name,)*)*
                }
            }

            fn topic(&self) -> &'static str {
                match *self {
                    $($(Self::$command { .. })|* => $topic,)*
                }
            }

            fn read(name: &str, from: &mut json::Fields) -> Result<Self, serde_json::Error> {
                Ok(match name {
                    $($($name => table::command!(from, $command $fields),)*)*
                    _ => return Err(serde::de::Error::unknown_variant(name, Self::NAMES)),
                })
            }
        }
    };
}

pub(super) use {command, commands};
