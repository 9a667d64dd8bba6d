//! A major event together with the facts that the page acts on, so that it never reads them from the text.

use serde::{Deserialize, Serialize};

use super::{Effect, EventView, Fault};
use crate::event::{Event, EventKind, Role};

/// An event as the page gets it.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
#[cfg_attr(feature = "types", derive(ts_rs::TS))]
#[doc(hidden)]
#[non_exhaustive]
pub struct MarkedEvent {
    /// Its time, name and text.
    #[serde(flatten)]
    pub event: EventView,
    /// What it means for the timeline, if its name does not say that.
    pub milestone: Option<Milestone>,
}

/// An event that the timeline draws in its own way.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "types", derive(ts_rs::TS))]
#[serde(tag = "kind", rename_all = "camelCase")]
#[doc(hidden)]
#[non_exhaustive]
pub enum Milestone {
    /// The event's node has become the leader of its shard.
    Elected,
    /// A phase is complete.
    PhaseCompleted {
        /// The phase, from 1 to 4.
        phase: u8,
    },
    /// A fault has begun.
    Fault {
        /// What it does.
        effects: Vec<Effect>,
    },
    /// A fault has ended.
    Repair,
}

impl Milestone {
    pub(crate) fn of(event: &Event) -> Option<Self> {
        match event.kind {
            EventKind::RoleChanged { role: Role::Leader, .. } => Some(Self::Elected),
            EventKind::PhaseCompleted { phase } => Some(Self::PhaseCompleted { phase }),
            ref kind => match Fault::of(kind) {
                Some(fault) => Some(Self::Fault { effects: fault.effects().to_vec() }),
                None => Fault::is_repair(kind).then_some(Self::Repair),
            },
        }
    }
}

impl From<&Event> for MarkedEvent {
    fn from(event: &Event) -> Self {
        Self { event: event.into(), milestone: Milestone::of(event) }
    }
}
