//! The problems that a run can find.

use serde::{Deserialize, Serialize};
use shardscope_runtime::runtime::Time;

use crate::rule::DefectId;

/// A failed check, or another reason why a run fails.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct Problem {
    pub(crate) time: Time,
    pub(crate) id: DefectId,
    /// A sentence without a full stop.
    pub(crate) text: String,
}
