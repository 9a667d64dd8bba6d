//! The commands that are newer than the variants of [`Command`].
//!
//! Another variant would break a user's `match`. So each of these is a constant: a variant with a value that no run
//! accepts otherwise. Scripts, recordings and the page know it only by its own name in the table of commands.

use super::Command;
use crate::id::NodeId;
use crate::traffic::Traffic;

/// No node has the number 0.
const TIMERS: Traffic = Traffic { from: NodeId(0), to: NodeId(0), shard: None, kind: None };

impl Command {
    /// Hold the election timers of all nodes: no replica campaigns because of a timeout. [`Elect`](Self::Elect) still
    /// works.
    pub const HOLD_TIMERS: Self = Self::Hold(TIMERS);
    /// Undo [`HOLD_TIMERS`](Self::HOLD_TIMERS). Timers that have run out meanwhile fire at once.
    pub const RELEASE_TIMERS: Self = Self::Release(TIMERS);

    /// Whether it is one of the constants. These have no fields.
    pub(crate) fn is_extra(&self) -> bool {
        matches!(*self, Self::HOLD_TIMERS | Self::RELEASE_TIMERS)
    }
}
