//! Generates [`EventKind`](super::EventKind), with the name and the plain text of each kind, from one table.

/// The value of a field if it has the wanted name, and otherwise `None`.
macro_rules! field {
    (node, node $value:ident) => {
        Some(*$value)
    };
    (shard, shard $value:ident) => {
        Option::from(*$value)
    };
    (traffic, traffic $value:ident) => {
        Some(*$value)
    };
    ($wanted:ident, $other:ident $value:ident) => {
        None
    };
}

/// Defines the enum, and the items that derive from the table.
macro_rules! events {
    ($(
        $(#[$doc:meta])*
        $kind:ident { $($(#[$attribute:meta])* $field:ident: $type:ty),* $(,)? } => $name:literal $(, $text:literal)?;
    )+) => {
        /// The kind of an event, with its data.
        #[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
        #[serde(tag = "name")]
        #[allow(missing_docs, reason = "the names of the fields say what they hold")]
        pub enum EventKind {
            $($(#[$doc])* #[serde(rename = $name)] $kind { $($(#[$attribute])* $field: $type),* },)+
        }

        #[allow(unused_variables, reason = "each arm binds all fields")]
        impl EventKind {
            /// The names of all kinds.
            pub const NAMES: &[&str] = &[$($name),+];

            /// The stable name, as in the serialized form.
            #[must_use]
            pub fn name(&self) -> &'static str {
                Self::NAMES[self.position()]
            }

            /// The position of its name in [`NAMES`](Self::NAMES).
            #[doc(hidden)]
            #[must_use]
            pub fn position(&self) -> usize {
                enum Position {
                    $($kind,)+
                }
                match self {
                    $(Self::$kind { .. } => Position::$kind as usize,)+
                }
            }

            /// The messages whose fault begins or ends, if a link is cut, held, healed or released.
            #[must_use]
            pub fn traffic(&self) -> Option<Traffic> {
                match self {
                    $(Self::$kind { $($field),* } => None$(.or(table::field!(traffic, $field $field)))*,)+
                }
            }

            fn node_field(&self) -> Option<NodeId> {
                match self {
                    $(Self::$kind { $($field),* } => None$(.or(table::field!(node, $field $field)))*,)+
                }
            }

            fn shard_field(&self) -> Option<ShardId> {
                match self {
                    $(Self::$kind { $($field),* } => None$(.or(table::field!(shard, $field $field)))*,)+
                }
            }

            /// Writes the text of the table; `None` if the kind has none there.
            fn write_plain_text(&self, f: &mut std::fmt::Formatter<'_>) -> Option<std::fmt::Result> {
                match self {
                    $(Self::$kind { $($field),* } => None$(.or(Some(write!(f, $text))))?,)+
                }
            }
        }
    };
}

pub(super) use {events, field};
