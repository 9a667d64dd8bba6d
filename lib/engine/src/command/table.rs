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

/// Returns the field `node` or `shard` from the calling function, if `$from` is this command and has that field.
macro_rules! return_field {
    (node, $from:ident, $command:ident { $(shard,)? node $($rest:tt)* }) => {
        if let Command::$command { node, .. } = $from {
            return Some(node);
        }
    };
    (shard, $from:ident, $command:ident { $(node,)? shard $($rest:tt)* }) => {
        if let Command::$command { shard, .. } = $from {
            return Some(*shard);
        }
    };
    ($wanted:ident, $from:ident, $command:ident $fields:tt) => {};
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

            /// The node that the command is about.
            pub fn node_mut(&mut self) -> Option<&mut NodeId> {
                $($(table::return_field!(node, self, $command $fields);)*)*
                None
            }

            pub(crate) fn node(&self) -> Option<NodeId> {
                self.clone().node_mut().copied()
            }

            pub(crate) fn shard(&self) -> Option<ShardId> {
                $($(table::return_field!(shard, self, $command $fields);)*)*
                None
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

pub(super) use {command, commands, return_field};
