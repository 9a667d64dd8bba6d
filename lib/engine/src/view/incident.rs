//! The faults of a run, and their impact.

use serde::{Deserialize, Serialize};

use super::Fault;

/// A fault and its impact. Simultaneous faults count as one, such as the cut links of an isolated node.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "types", derive(ts_rs::TS), ts(rename = "Incident"))]
#[serde(rename_all = "camelCase")]
pub struct IncidentView {
    /// Its text in the event list.
    pub text: String,
    /// What failed.
    pub fault: Fault,
    /// The node that it affected, if it was a single one.
    pub node: Option<u16>,
    /// When it happened.
    pub at_ns: u64,
    /// When it ended, such as when the node restarted; `None` while it is active.
    pub ended_ns: Option<u64>,
    /// The first key range that it made unavailable for writes: first key, and last key inclusive.
    pub affected_keys: Option<(u64, u64)>,
    /// Time from the fault until a replica asked for votes, in an outage that it caused.
    pub noticed_after_ns: Option<u64>,
    /// Time until all keys were writable again.
    pub recovered_after_ns: Option<u64>,
    /// The length of the longest outage that it caused; `None` while one lasts, or if there was none.
    pub outage_ns: Option<u64>,
    /// The nodes that ended these outages.
    pub elected: Vec<u16>,
}
