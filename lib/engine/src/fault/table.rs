//! Generates the functions of [`Fault`](super::Fault) from its table.

use serde::Serialize;

use crate::command::Command;

/// The names, sentences and commands of a fault. In a sentence, `**…**` marks important words.
pub struct Row {
    /// The badge on its node, in a word or two. No other kind has this name.
    pub name: &'static str,
    /// The headline while it is active, without a full stop.
    pub active: String,
    /// The headline after its end, without a full stop.
    pub over: String,
    /// The button that begins it. Links have the page's own tools instead.
    pub inject: Option<Button>,
    /// The button that ends it.
    pub repair: Option<Button>,
    /// The label of the main button while the fault can block a phase. That button gives the command of `repair`.
    pub remedy: Option<String>,
}

/// A button of the page.
#[derive(Serialize)]
pub struct Button {
    /// Its text.
    pub label: &'static str,
    /// Its tooltip.
    pub title: &'static str,
    /// What it does.
    pub command: Command,
}

pub(super) fn button(command: Command, label: &'static str, title: &'static str) -> Option<Button> {
    Some(Button { label, title, command })
}

/// Expands to `$then` if a fault has these fields, and otherwise to `None`.
macro_rules! if_fields {
    (node, { node $($rest:tt)* }, $then:expr) => {
        Some($then)
    };
    (shard, { node, shard $($rest:tt)* }, $then:expr) => {
        Some($then)
    };
    (place, { $(node $($rest:tt)*)? }, $then:expr) => {
        Some($then)
    };
    ($wanted:ident, $fields:tt, $then:expr) => {
        None
    };
}

/// Builds the fault that the head of a row names, from variables that hold ids.
macro_rules! new {
    (@ $id:ident) => { $id.0 };
    (@ $field:ident $value:path) => { $value };
    ($kind:ident { $($field:ident $(: $value:path)?),* }) => {
        Self::$kind { $($field: table::new!(@ $field $($value)?)),* }
    };
}

/// Defines the functions that derive from the table. The code does not compile if a kind has no row.
///
/// The head of a row is both a pattern and an expression, so the table passes in the names of its variables.
macro_rules! faults {
    (given $node:ident, $shard:ident, $usual_flush_ns:ident; $($kind:ident $fields:tt {
        $(begins: [$($begins:pat $(if $guard:expr)?),+],)?
        $(ends: $ends:pat,)?
        effects: [$($effect:ident),*],
        $($field:ident: $value:expr,)*
    })+) => {
        #[allow(unused_variables, reason = "each arm binds all fields")]
        impl Fault {
            /// Its names, sentences and commands.
            #[must_use]
            pub fn row(&self) -> Row {
                let ids = (self.node().unwrap_or_default(), self.shard().unwrap_or_default());
                match self {
                    $(Self::$kind $fields => {
                        let ($node, $shard) = ids;
                        Row { $($field: $value),* }
                    })+
                }
            }

            /// What it does to the cluster.
            #[must_use]
            pub fn effects(&self) -> &'static [Effect] {
                match self {
                    $(Self::$kind $fields => &[$(Effect::$effect),*],)+
                }
            }

            /// The node that it affects, if it is a single one.
            #[must_use]
            pub fn node(&self) -> Option<NodeId> {
                match self {
                    $(Self::$kind $fields => table::if_fields!(node, $fields, NodeId(*$node)),)+
                }
            }

            /// The shard, if it affects a single replica.
            #[must_use]
            pub fn shard(&self) -> Option<ShardId> {
                match self {
                    $(Self::$kind $fields => table::if_fields!(shard, $fields, ShardId(*$shard)),)+
                }
            }

            /// Every fault that this node, its replica of this shard, or placement can have, in the order of the table.
            pub fn all_at($node: NodeId, $shard: ShardId) -> impl Iterator<Item = Self> {
                [$(table::if_fields!(place, $fields, table::new!($kind $fields))),+].into_iter().flatten()
            }

            /// The position of its row in the table.
            pub(crate) fn position(&self) -> usize {
                [$(matches!(self, Self::$kind $fields)),+].iter().take_while(|is_it| !**is_it).count()
            }

            /// The fault that an event begins, where a flush usually takes up to `usual_flush_ns`.
            fn begun_by(event: &E, $usual_flush_ns: u64) -> Option<Self> {
                match *event {
                    $($($($begins $(if $guard)? => Some(table::new!($kind $fields)),)+)?)+
                    _ => None,
                }
            }

            /// Whether the event can repair a fault of any kind.
            pub(crate) fn is_repair(event: &E) -> bool {
                $($(matches!(event, $ends) ||)?)+ false
            }

            /// Whether the event repairs a fault of this kind, anywhere.
            fn is_repaired_by(&self, event: &E) -> bool {
                match self {
                    $(Self::$kind $fields => $(matches!(event, $ends) ||)? false,)+
                }
            }
        }
    };
}

pub(super) use {faults, if_fields, new};
