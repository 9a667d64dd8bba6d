//! Which commands begin and end faults.

use super::{Button, Fault, Row};
use crate::command::Command;
use crate::id::NodeId;

impl Command {
    /// The command that ends this fault. Scripts issue it after `for 3 s`, and a replay that omits the fault omits it
    /// too.
    pub fn inverse(&self) -> Option<Self> {
        Some(match *self {
            Self::Isolate { node } => Self::HealNode { node },
            Self::Cut(traffic) => Self::HealLink(traffic),
            Self::Hold(traffic) => Self::Release(traffic),
            Self::SlowLink { from, to, .. } => Self::SlowLink { from, to, by_ns: 0 },
            Self::LossyLink { from, to, .. } => {
                Self::LossyLink { from, to, loss_permille: 0, duplicate_permille: 0, reorder_ns: 0 }
            }
            Self::HoldTimers => Self::ReleaseTimers,
            Self::Drain { node } => Self::Undrain { node },
            // These replace a value, and do not know what it was before.
            Self::SlowDisk { .. } | Self::SetClock { .. } => return None,
            _ => self.rows().find(|row| self.is_of(row.inject.as_ref()))?.repair?.command,
        })
    }

    /// The node on which the command injects a fault.
    pub fn harmed_node(&self) -> Option<NodeId> {
        match self {
            Self::Isolate { node }
            | Self::SlowDisk { node, .. }
            | Self::RestoreDisk { node }
            | Self::FlipBit { node, .. } => Some(*node),
            Self::SetClock { .. } => None,
            _ => self.node().filter(|_| self.rows().any(|row| self.is_of(row.inject.as_ref()))),
        }
    }

    /// Whether the command breaks a node, a link or a clock.
    pub(crate) fn is_fault(&self) -> bool {
        self.harmed_node().is_some()
            || self.inverse().is_some() && !matches!(self, Self::Drain { .. })
            || matches!(
                self,
                Self::Separate { .. }
                    | Self::SetClock { .. }
                    | Self::LosePlacement
                    | Self::RestorePlacement
            )
    }

    /// Whether it ends a fault.
    #[doc(hidden)]
    pub fn is_repair(&self) -> bool {
        match *self {
            Self::Undrain { .. }
            | Self::HealNode { .. }
            | Self::Release(_)
            | Self::ReleaseTimers
            | Self::HealLink(_)
            | Self::Heal => true,
            Self::SlowDisk { flush_latency_ns, .. } => flush_latency_ns <= Self::FAST_FLUSH_NS,
            Self::SlowLink { .. } | Self::LossyLink { .. } => self.inverse().as_ref() == Some(self),
            _ => self.rows().any(|row| self.is_of(row.repair.as_ref())),
        }
    }

    /// The rows of all faults at the node and the shard that the command names.
    fn rows(&self) -> impl Iterator<Item = Row> {
        let (node, shard) = (self.node().unwrap_or_default(), self.shard().unwrap_or_default());
        Fault::all_at(node, shard).map(|fault| fault.row())
    }

    fn is_of(&self, button: Option<&Button>) -> bool {
        button.is_some_and(|button| button.command == *self)
    }
}
